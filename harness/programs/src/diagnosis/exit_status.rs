//! The wording of a process's exit status, which findings and startup errors share.

/// Describes how a process ended, such as `exited with status 1`. A negative `status` is a signal.
pub fn describe_status(status: i32) -> String {
    match status {
        ..0 => format!("was killed by signal {}", status.unsigned_abs()),
        _ => format!("exited with status {status}"),
    }
}
