//! The error for a run that could not be performed or stored.

use std::io;
use std::path::{Path, PathBuf};

use netsplit_core::simulate::SimulationError;

use crate::plan::BadConfig;
use crate::shrink::ShrinkError;

/// An error that prevented a run of a sweep from being executed, shrunk or saved.
#[derive(Debug, thiserror::Error)]
pub enum SweepError {
    /// The configuration does not produce a valid plan.
    #[error(transparent)]
    Plan(#[from] BadConfig),
    /// The run could not be executed, for example because Redis is not available.
    #[error(transparent)]
    Redis(#[from] SimulationError),
    /// The run could not be shrunk.
    #[error(transparent)]
    Shrink(#[from] ShrinkError),
    /// The run's files could not be written.
    #[error("cannot write {path}: {error}", path = .0.display(), error = .1)]
    Files(PathBuf, io::Error),
}

impl SweepError {
    /// Returns a function that wraps an I/O error from writing to `path`.
    pub fn write_error(path: &Path) -> impl FnOnce(io::Error) -> SweepError {
        let path = path.to_owned();
        |error| SweepError::Files(path, error)
    }
}
