//! Detects programs that crashed, panicked or threw an uncaught exception without being killed by a fault.
//!
//! Exiting is often correct. A server that cannot trust its disk, has lost its lease, or finds no peer at startup
//! relies on its supervisor to restart it. An exit therefore counts as a crash only if it was unintentional, the
//! program had started successfully, its storage was intact, and the faults were within its fault model. A worker may
//! also leave a lost dependency to its restart policy.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::recording::action_record::is_response;
use netsplit_core::recording::{Exit, NodeFailure, Recording};

use crate::config_types::ProgramConfig;
use crate::config_types::application::service::RestartPolicy;
use crate::diagnosis::disturbances::{Disturbances, exit_status};
use crate::diagnosis::exits::may_exit;
use crate::diagnosis::records::node_errors::{CRASH_ERROR_KIND, describe_crash};

/// SIGILL, SIGBUS, SIGFPE and SIGSEGV. SIGABRT is excluded because some servers exit deliberately by calling `abort`.
const CRASH_SIGNALS: [i32; 4] = [4, 7, 8, 11];

/// Text that language runtimes print for a panic, a failed assertion or an uncaught exception.
const CRASH_MARKERS: &[&str] = &[
    "Traceback (most recent call last)",
    "panicked at",
    "has overflowed its stack",
    "panic: ",
    "[running]:",
    "Exception in thread \"main\"",
    "Node.js v",
    "Unhandled exception",
    "Uncaught ",
    "<main>'",
    "terminate called",
    "Assertion ",
    "ASSERTION FAILED",
    "Crash dump is being written",
];

/// The maximum time between a stack trace and the exit. An older trace belongs to an error that the program survived.
pub const EXIT_WINDOW: Duration = Duration::from_millis(100);

/// Returns the first crash of each node.
pub fn find_crashes(case: &Case, recording: &Recording) -> Vec<NodeFailure> {
    let disturbances = Disturbances::from_run(case, recording);
    let mut crashes: Vec<NodeFailure> = Vec::new();
    for Exit { at_ms, host, .. } in recording.exits.iter().filter(|exit| exit.at_ms >= case.start_ms) {
        let exited_at = Duration::from_millis(*at_ms);
        let has_responded_since = |start_time| {
            let mut responses = recording.history.events().filter(|event| is_response(*event));
            responses.any(|event| event.node == Some(host) && (start_time..=exited_at).contains(&event.time))
        };
        let had_started = || {
            if let Some(previous_exit_time) = disturbances.last_exit_time(host, exited_at) {
                // A response from the previous process may still have been in flight.
                return has_responded_since(previous_exit_time + EXIT_WINDOW);
            }
            let is_first_exit = !recording.exits.iter().any(|exit| exit.host == *host && exit.at_ms < *at_ms);
            case.start_ms > 0 && is_first_exit || has_responded_since(Duration::ZERO)
        };
        let Some(status) = exit_status(recording, host, exited_at) else { continue };
        let may_rely_on_restart = || {
            may_exit(case, host)
                || is_restarted_worker(case, recording, host)
                    && Disturbances::from_run(case, recording)
                        .affecting(host, &recording.record)
                        .may_have_lost_dependency(host, exited_at)
        };
        let last_lines =
            recording.log.host_lines().filter(|line| line.host == host && line.time.abs_diff(exited_at) <= EXIT_WINDOW);
        if !crashes.iter().any(|crash| crash.node == *host)
            && !disturbances.may_see_storage_failure(host, exited_at)
            && had_started()
            && (is_crash_signal(status) || !may_rely_on_restart())
            && is_crash(status, last_lines.map(|line| line.text))
        {
            crashes.push(NodeFailure {
                at: exited_at,
                node: host.clone(),
                kind: CRASH_ERROR_KIND,
                text: describe_crash(status),
            });
        }
    }
    crashes
}

/// Returns the names of the services that crashed.
pub fn crashed_services(case: &Case, recording: &Recording) -> BTreeSet<String> {
    let find_service = |crash: &NodeFailure| Some(case.program_config()?.find_service(&crash.node)?.name);
    find_crashes(case, recording).iter().filter_map(find_service).collect()
}

/// Returns whether `node` has a restart policy and has served no request of a client.
fn is_restarted_worker(case: &Case, recording: &Recording, node: &str) -> bool {
    let service = case.service(node);
    let has_served = || recording.history.events().any(|event| event.node == Some(node) && is_response(event));
    service.is_some_and(|service| service.restart != RestartPolicy::No) && !has_served()
}

fn is_crash_signal(status: i32) -> bool {
    // A shell exits with status 128 + N when its child is killed by signal N.
    CRASH_SIGNALS.contains(&if status < 0 { -status } else { status - 128 })
}

fn is_crash<'l>(status: i32, mut last_lines: impl Iterator<Item = &'l str>) -> bool {
    is_crash_signal(status)
        || status != 0 && last_lines.any(|line| CRASH_MARKERS.iter().any(|marker| line.contains(marker)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deliberate_exit_is_not_a_crash() {
        for (status, line, expected) in [
            (-11, "", true),
            (139, "", true),
            (2, "panic: index out of range", true),
            (101, "thread 'main' panicked at src/main.rs", true),
            (1, "Node.js v18.19.0", true),
            (-6, "Assertion `term > 0' failed.", true),
            (-6, "Need to abort.", false),
            (1, "FATAL: the lease is lost", false),
            (0, "Traceback (most recent call last):", false),
        ] {
            assert_eq!(is_crash(status, [line].into_iter()), expected, "{status}: {line}");
        }
    }
}
