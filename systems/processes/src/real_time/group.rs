//! Unix process groups. The functions do nothing on Windows, where [`RealTime::new`](super::RealTime::new) fails.

#![cfg_attr(not(unix), allow(unused_variables, reason = "the function bodies are specific to Unix"))]

use std::process::{Command, ExitStatus};

/// A signal for every process of a group.
#[derive(Clone, Copy, Debug)]
pub(super) enum Signal {
    Kill,
    Stop,
    Continue,
}

/// Makes the command's process the leader of a new group.
pub(super) fn lead_new_group(command: &mut Command) {
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(command, 0);
}

/// Sends a signal to the process group whose leader is `leader_pid`.
pub(super) fn send_signal(leader_pid: u32, signal: Signal) {
    #[cfg(unix)]
    {
        use nix::sys::signal::{Signal::SIGCONT, Signal::SIGKILL, Signal::SIGSTOP, killpg};

        let signal = match signal {
            Signal::Kill => SIGKILL,
            Signal::Stop => SIGSTOP,
            Signal::Continue => SIGCONT,
        };
        let group_id = i32::try_from(leader_pid).expect("process IDs fit in an i32");
        // This fails if every process of the group has already exited.
        let _ = killpg(nix::unistd::Pid::from_raw(group_id), signal);
    }
}

/// Returns the exit code, or the negated number of the signal that killed the process.
pub(super) fn exit_code(status: ExitStatus) -> i32 {
    #[cfg(unix)]
    if let Some(signal) = std::os::unix::process::ExitStatusExt::signal(&status) {
        return -signal;
    }
    status.code().unwrap_or_default()
}
