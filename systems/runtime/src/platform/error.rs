//! The errors that end a run early.

use std::io;

/// An error that prevents a cluster from starting or continuing.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The [`Platform`](super::Platform) does not support this kind of cluster.
    #[error("running real programs needs native x86-64 Linux, but this is {}", super::Platform::current())]
    WrongSystem,
    /// The kernel or the container's security policy forbids `ptrace`.
    #[error("running real programs needs ptrace, which this machine or container forbids: {0}")]
    TracingForbidden(io::Error),
    /// A program failed to start.
    #[error("`{program}` did not start: {error}")]
    NotStarted {
        /// The path of the program.
        program: String,
        /// The operating system's error.
        error: io::Error,
    },
    /// A program made a system call that the engine cannot run deterministically. None of the tested programs needs
    /// such a call.
    #[error("{program} on `{node}` called `{call}`, which the engine cannot run deterministically")]
    NotRepeatable {
        /// The node's name.
        node: String,
        /// The file name of the program.
        program: String,
        /// The name of the system call, including the unsupported usage.
        call: String,
    },
    /// A program exceeded one of its limits and was killed.
    // This message, including `excess`, is hashed into the run's digest. Rewording it changes digests.
    #[error("{program} on `{node}` {excess}; it was ended")]
    Excess {
        /// The node's name.
        node: String,
        /// The file name of the program.
        program: String,
        /// A description of the exceeded limit, including its value.
        excess: String,
    },
    /// An operation on the host failed.
    #[error("error while {what}: {error}")]
    System {
        /// The operation that the engine was performing.
        what: &'static str,
        /// The operating system's error.
        error: io::Error,
    },
}

impl Error {
    /// Returns a function for `map_err` that wraps a host error and names the failed `operation`.
    pub fn system<E: Into<io::Error>>(operation: &'static str) -> impl FnOnce(E) -> Error {
        move |error| Error::System { what: operation, error: error.into() }
    }
}
