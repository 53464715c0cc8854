//! The system call routing table, grouped by family. A call that is in no list ends the run with an error that names
//! the call.
#![allow(
    clippy::enum_glob_use,
    reason = "the tables use about 200 variants; `expect` would fail because the lint is off in test builds"
)]

mod files;
mod processes;
mod sockets;

use syscalls::Sysno as S;

use crate::engine::{Call, CallResult, Engine};

/// A function that emulates a system call or decides to pass it to the kernel.
pub(crate) type Handler = fn(&mut Engine, &Call) -> CallResult;

/// The system calls that go directly to the kernel without stopping the program. These calls never block and are
/// deterministic.
pub(crate) const PASSTHROUGH_SYSCALLS: [&[S]; 3] =
    [processes::PASSTHROUGH_SYSCALLS, files::PASSTHROUGH_SYSCALLS, sockets::PASSTHROUGH_SYSCALLS];

/// The system calls that the engine emulates or observes, with their handlers.
pub(crate) const HANDLERS: [&[(Handler, &[S])]; 3] = [processes::HANDLERS, files::HANDLERS, sockets::HANDLERS];

/// Builds a table of handlers indexed by system call number.
pub(crate) fn build_handler_table() -> Vec<Option<Handler>> {
    let mut table = vec![None; 512];
    for &(handler, calls) in HANDLERS.into_iter().flatten() {
        for call in calls {
            table[call.id() as usize] = Some(handler);
        }
    }
    table
}
