//! Why a run ended before its time.

use std::io;

/// Why a cluster can't run, or can't run on.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The [`Platform`](crate::Platform) does not support this kind of cluster.
    #[error("running real programs needs native x86-64 Linux, but this is {}", crate::Platform::current())]
    WrongSystem,
    /// The kernel, or the rules of a container, forbid to trace processes.
    #[error("running real programs needs ptrace, which this machine or container forbids: {0}")]
    TracingForbidden(io::Error),
    /// A program did not start.
    #[error("`{program}` did not start: {error}")]
    NotStarted {
        /// Its path.
        program: String,
        /// What the system said.
        error: io::Error,
    },
    /// A program did what can't be repeated, and what no program that was tried needs.
    #[error("{program} on `{node}` called `{call}`, which the engine cannot run deterministically")]
    NotRepeatable {
        /// The node's name.
        node: String,
        /// The file name of the program.
        program: String,
        /// The name of the system call, with what was special about it.
        call: String,
    },
    /// A program exceeded one of its limits and was killed.
    // This message, including `excess`, is hashed into the run's digest. Rewording it breaks the replay of stored runs.
    #[error("{program} on `{node}` {excess}; it was ended")]
    Excess {
        /// The node's name.
        node: String,
        /// The file name of the program.
        program: String,
        /// Which bound, with its size.
        excess: String,
    },
    /// The machine failed the engine.
    #[error("error while {what}: {error}")]
    System {
        /// What the engine tried.
        what: &'static str,
        /// What the system said.
        error: io::Error,
    },
}

impl Error {
    /// For `map_err`: the machine failed the engine at `operation`.
    pub(crate) fn system<E: Into<io::Error>>(operation: &'static str) -> impl FnOnce(E) -> Error {
        move |error| Error::System { what: operation, error: error.into() }
    }
}
