//! Campaigns: batches of runs that use all cores of one or more machines.
//!
//! This crate is internal. It implements `netsplit campaign` and `netsplit merge`.
//!
//! | Stage | Purpose |
//! |---|---|
//! | [`specification`] | Turns the options into a numbered list of runs. |
//! | [`execution`] | Executes the runs in worker processes, and stores their records. |
//! | [`findings`] | Turns the records into findings and a verdict. |
//! | [`output`] | Presents the outcome to readers and to CI systems. |
//!
//! Each stage uses only the stages above it, and the tools that other crates share: [`jobs`], [`counterexamples`] and
//! [`statistics`]. These modules drive the stages:
//!
//! | Module | Purpose |
//! |---|---|
//! | [`mod@run`] | Executes a campaign from the first run to the outcome. |
//! | `narrowing` | Repeats each failed run with fewer faults. |
//! | [`merge`] | Combines the results of several shards. |
//! | `finalize`, `event` | Shrink the failures, write the output files and report progress, for a campaign or a merge. |
//! | [`exercises`] | Defines the campaigns that grade a student's exercise. |
//!
//! ```text
//! campaign ─▶ runs ─▶ runs.jsonl ─▶ shrunk findings ─▶ results.json ─▶ summaries
//! ```
//!
//! All later steps depend only on `runs.jsonl`. Merging shards therefore combines their `runs.jsonl` files and repeats
//! the later steps.

pub mod counterexamples;
mod event;
pub mod execution;
pub mod exercises;
mod finalize;
pub mod findings;
pub mod jobs;
pub mod merge;
mod narrowing;
pub mod output;
pub mod run;
pub mod specification;
pub mod statistics;
mod sweep_error;
#[cfg(test)]
mod tests;

use std::fmt::Display;
use std::io;
use std::path::{Path, PathBuf};

use netsplit_core::{
    builtin, capsule, date, judge, pipeline, plan, real_duration, registry, report, rerun_command, shrink, suggestions,
    untrusted,
};
pub use netsplit_core::{commits, regressions};
#[cfg(test)]
use netsplit_systems as _;

use execution::journal::JournalError;
pub use sweep_error::SweepError;

/// An error that prevents a campaign from producing an outcome.
#[derive(Debug, thiserror::Error)]
pub enum CampaignError {
    /// The options or the directory cannot be used. The message describes the problem and how to fix it.
    #[error("{0}")]
    Unusable(String),
    /// A file could not be written.
    #[error("cannot write {path}: {error}", path = .0.display(), error = .1)]
    Files(PathBuf, io::Error),
    /// The journal of finished runs could not be read or written.
    #[error(transparent)]
    Journal(#[from] JournalError),
    /// The campaign was interrupted. The message gives the location of the partial results and explains how to resume.
    #[error("{0}")]
    Stopped(String),
}

type Result<T, E = CampaignError> = std::result::Result<T, E>;

impl CampaignError {
    /// Returns the error for a file or a directory that cannot be used.
    fn at(path: &Path, reason: impl Display) -> CampaignError {
        CampaignError::Unusable(format!("{}: {reason}", path.display()))
    }
}
