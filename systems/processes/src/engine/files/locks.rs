//! File locks. The kernel manages the locks, and the engine translates the holder's PID and schedules retries.

use std::time::Duration;

use nix::libc;
use syscalls::Sysno as S;

use crate::engine::{Call, CallResult, Engine};

/// The minimum delay before a blocked thread retries a lock. The delay grows up to `MAX_RETRY_DELAY`, so that a standby
/// server waiting for the lock does not slow down the whole simulation.
const MIN_RETRY_DELAY: Duration = Duration::from_millis(1);
const MAX_RETRY_DELAY: Duration = Duration::from_millis(100);

/// The time at which a thread started waiting for a lock, and the time of its next attempt.
#[derive(Debug)]
pub(crate) struct LockWait {
    waiting_since: Duration,
    next_attempt: Duration,
}

/// The commands of `fcntl` that take or test a lock or a lease.
const LOCK_COMMANDS: [i32; 7] = [
    libc::F_GETLK,
    libc::F_SETLK,
    libc::F_SETLKW,
    libc::F_OFD_GETLK,
    libc::F_OFD_SETLK,
    libc::F_OFD_SETLKW,
    libc::F_SETLEASE,
];

/// The offset of `l_pid` in `struct flock`.
const L_PID_OFFSET: u64 = 24;

impl Engine {
    pub(crate) fn handle_lock(&mut self, call: &Call) -> CallResult {
        let command = (call.number == S::fcntl).then(|| call.int_arg(1));
        if command.is_none_or(|command| LOCK_COMMANDS.contains(&command)) {
            self.reopen_for_lock(call)?;
        }
        match command {
            Some(libc::F_GETLK) => Ok(call.pass_then(translate_lock_owner)),
            _ => self.handle_fd_table_call(call),
        }
    }

    /// Returns the time at which a thread that failed to get a lock should retry.
    pub(crate) fn next_lock_attempt(&mut self, call: &Call) -> Duration {
        let now = self.nodes[call.node.0].clock.time_since_run_start();
        let waiters = &mut self.node(call).disk.lock_waiters;
        // A stale entry means that the thread has since acquired the lock or given up, so restart the backoff.
        let current_wait =
            waiters.get(&call.thread).filter(|wait| now.saturating_sub(wait.next_attempt) < MIN_RETRY_DELAY);
        let waiting_since = current_wait.map_or(now, |wait| wait.waiting_since);
        let next_attempt = now + (now.saturating_sub(waiting_since) / 16).clamp(MIN_RETRY_DELAY, MAX_RETRY_DELAY);
        waiters.retain(|_, wait| wait.next_attempt >= now);
        waiters.insert(call.thread, LockWait { waiting_since, next_attempt });
        next_attempt
    }
}

/// Replaces the host PID in the result of `F_GETLK` with the virtual PID.
fn translate_lock_owner(engine: &mut Engine, call: &Call, result: i64) -> CallResult<i64> {
    let (memory, l_pid_address) = (call.memory(), call.args[2] + L_PID_OFFSET);
    if result == 0 {
        let host_pid = memory.read_u32(l_pid_address)? as i32;
        if let Some(process) = engine.tasks.processes.values().find(|process| process.pid.as_raw() == host_pid) {
            memory.write(l_pid_address, &process.virtual_pid.to_le_bytes())?;
        }
    }
    Ok(result)
}
