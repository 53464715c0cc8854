//! The table of all system calls: who answers each, by families. Those that are in no list end the run with their name.
#![allow(
    clippy::enum_glob_use,
    reason = "the tables have two hundred of them; no expectation, since clippy does not mind in tests"
)]

mod files;
mod processes;
mod sockets;

use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, CallError};

/// What answers a call in the kernel's place, or says that the kernel does it.
pub(crate) type Handler = fn(&mut Engine, &Call) -> Result<Action, CallError>;

/// What the kernel does alone: it never waits, and two runs get the same answer. No program stops for these.
pub(crate) const KERNEL: [&[S]; 3] = [processes::KERNEL, files::KERNEL, sockets::KERNEL];

/// What the engine answers or follows.
pub(crate) const ROUTES: [&[(Handler, &[S])]; 3] = [processes::ROUTES, files::ROUTES, sockets::ROUTES];

/// The table by the numbers of the calls.
pub(crate) fn build_handler_table() -> Vec<Option<Handler>> {
    let mut table = vec![None; 512];
    for &(handler, calls) in ROUTES.into_iter().flatten() {
        for call in calls {
            table[call.id() as usize] = Some(handler);
        }
    }
    table
}
