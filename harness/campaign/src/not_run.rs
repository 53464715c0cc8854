//! The error for a run that could not be performed or stored.

use std::io;
use std::path::{Path, PathBuf};

use crate::plan::BadConfig;
use crate::shrink::ShrinkError;
use crate::simulate::redis_kind::NoRedis;

/// Why there is no run.
#[derive(Debug, thiserror::Error)]
pub enum SweepError {
    /// There is no such plan.
    #[error(transparent)]
    Plan(#[from] BadConfig),
    /// There is no Redis.
    #[error(transparent)]
    Redis(#[from] NoRedis),
    /// It could not be shrunk.
    #[error(transparent)]
    Shrink(#[from] ShrinkError),
    /// Its files can't be written.
    #[error("cannot write {path}: {error}", path = .0.display(), error = .1)]
    Files(PathBuf, io::Error),
}

impl SweepError {
    /// What is at `path` can't be written, for this reason.
    pub fn write_error(path: &Path) -> impl FnOnce(io::Error) -> SweepError {
        let path = path.to_owned();
        |error| SweepError::Files(path, error)
    }
}
