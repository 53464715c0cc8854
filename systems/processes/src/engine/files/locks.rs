//! Locks by `fcntl`: the kernel keeps them, and the engine says who has one.

use std::time::Duration;

use nix::libc;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::tasks::After;

/// Who waits for a lock tries to get it after this time, and ever more seldom, up to the longest one: a server that stands by for one
/// that has the lock would else hold up the time of all.
const FIRST_TRY: Duration = Duration::from_millis(1);
const LONGEST: Duration = Duration::from_millis(100);

/// Since when a thread has waited for a lock, and when it tries again.
#[derive(Debug)]
pub(crate) struct Trying {
    since: Duration,
    next: Duration,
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

/// Where a `struct flock` has the process that holds the lock.
const OWNER: u64 = 24;

impl Engine {
    pub(crate) fn handle_lock(&mut self, call: &Call) -> Result<Action, Fault> {
        let command = (call.number == S::fcntl).then(|| call.int(1));
        if command.is_none_or(|command| LOCK_COMMANDS.contains(&command)) {
            self.reopen_for_lock(call)?;
        }
        match command {
            Some(libc::F_GETLK) => Ok(Action::Then(call.entry, After::Follow(found))),
            _ => self.handle_descriptor(call),
        }
    }

    /// When a thread tries again that did not get its lock.
    pub(crate) fn next_try(&mut self, call: &Call) -> Duration {
        let now = self.nodes[call.node.0].clock.since_start();
        let tries = &mut self.node(call).disk.tries;
        // Whoever got the lock since, or gave up, begins anew.
        let known = tries.get(&call.thread).filter(|trying| now.saturating_sub(trying.next) < FIRST_TRY);
        let since = known.map_or(now, |trying| trying.since);
        let next = now + (now.saturating_sub(since) / 16).clamp(FIRST_TRY, LONGEST);
        tries.retain(|_, trying| trying.next >= now);
        tries.insert(call.thread, Trying { since, next });
        next
    }
}

/// The kernel says which process has the lock, by its real number.
fn found(engine: &mut Engine, call: &Call, result: i64) -> Result<i64, Fault> {
    let (memory, owner) = (call.memory(), call.args[2] + OWNER);
    if result == 0 {
        let real = memory.half(owner)? as i32;
        if let Some(process) = engine.tasks.processes.values().find(|process| process.pid.as_raw() == real) {
            memory.write(owner, &process.number.to_le_bytes())?;
        }
    }
    Ok(result)
}
