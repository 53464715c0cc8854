//! Hides the details that differ between hosts, users and checkouts, so that a run can be replayed elsewhere.
//!
//! All of this is off until [`Engine::hide_host_details`] is called, because it changes what programs observe, and
//! runs that were recorded without it must still replay.
//!
//! | Module | Hides |
//! |---|---|
//! | `limits` | Resource limits, scheduling priorities and the permission to lock memory |
//! | `baseline_cpu` | The CPU features that language runtimes and libraries use |
//! | `initial_stack` | The auxiliary vector. This module also applies the settings of `baseline_cpu`. |
//! | `host_identity` | The inode numbers and timestamps of host files, and their paths in `/proc/<pid>/maps` |
//!
//! The file system's `project_files` module hides the traces that a checkout's location leaves in Python projects.

mod baseline_cpu;
pub(crate) mod host_identity;
mod initial_stack;
pub(crate) mod limits;

use syscalls::Sysno as S;

use crate::Error;
use crate::engine::dispatch::Handler;
use crate::engine::{Action, Engine};

/// The system calls that the engine emulates only while it hides the host's details.
const HANDLERS: [(Handler, &[S]); 3] = [
    (Engine::handle_resource_limit, &[S::getrlimit, S::setrlimit, S::prlimit64]),
    (Engine::handle_nice_value, &[S::getpriority, S::setpriority]),
    // Whether memory can be locked depends on the user and on the host's limit, and locking has no visible effect.
    (|_, _| Ok(Action::Return(0)), &[S::mlock, S::mlock2, S::mlockall]),
];

impl Engine {
    /// Makes runs independent of the host's resource limits, CPU features, user and checkout. Call this before adding
    /// a node.
    ///
    /// Returns a description of each limit of the host that is lower than the limit that programs see. Fails if a
    /// limit is too low to start any program.
    pub fn hide_host_details(&mut self) -> Result<Vec<String>, Error> {
        self.hides_host_details = true;
        for (handler, calls) in HANDLERS {
            for call in calls {
                self.handlers[call.id() as usize] = Some(handler);
            }
        }
        self.check_host_limits()
    }
}

/// Returns whether the system call with this number must trap while the engine hides the host's details.
pub(crate) fn is_emulated(number: i64) -> bool {
    HANDLERS.iter().flat_map(|(_, calls)| *calls).any(|call| i64::from(call.id()) == number)
}
