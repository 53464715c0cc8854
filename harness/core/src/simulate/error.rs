//! The errors that prevent a run from finishing. A run with only Rust nodes never has one.

use std::error::Error;

/// An error that prevented a case from running to completion, and that is unrelated to the correctness of the system.
#[derive(Debug, thiserror::Error)]
#[error("{cause}")]
pub struct SimulationError {
    /// The runs that the error affects.
    pub scope: ErrorScope,
    /// The deployment's own error.
    pub cause: Box<dyn Error + Send + Sync>,
}

impl SimulationError {
    /// Wraps the error of a deployment.
    pub fn new(scope: ErrorScope, cause: impl Into<Box<dyn Error + Send + Sync>>) -> SimulationError {
        SimulationError { scope, cause: cause.into() }
    }
}

/// The runs that an error affects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorScope {
    /// Another plan may finish.
    OneRun,
    /// The nodes did not start in time. They may do so in another plan.
    Startup,
    /// No run of this system can finish on this machine.
    AllRuns,
    /// No run can finish unless the user changes a flag.
    Flags,
}

/// The error of a run that did not finish, together with its partial log.
#[derive(Debug)]
pub struct UnfinishedRun {
    /// The reason that the run did not finish.
    pub reason: SimulationError,
    /// The log of the nodes. Empty if no node had started.
    pub log: String,
}
