//! Campaigns: many runs of many cells, on all cores of one machine or of several, and what they found.
//!
//! | part | what it is |
//! |---|---|
//! | [`mod@file`] | what a person says of it, as a file or as flags |
//! | [`cells`] | which systems, workloads and nemeses, as a person chooses them |
//! | [`spec`] | a campaign with everything chosen |
//! | [`mod@run`] | all of it, from the first run to the outcome |
//! | [`shard`] | the part of it that one machine does |
//! | [`tasks`] | its runs, by number |
//! | `clock` | how long each of its parts may take |
//! | [`canary`] | the bug that must be found |
//! | [`pool`], [`worker`], [`serve`], [`protocol`] | the processes that do runs, from outside and inside |
//! | [`record`], [`journal`] | what is kept of a run, and where |
//! | [`findings`] | what was found, each once, and shrunk |
//! | [`regressions`] | bugs that are kept, and looked for again |
//! | [`accepted`] | findings that a project knows, and that fail nothing until a day |
//! | [`tally`], [`outcome`] | what it came to, with its verdict |
//! | [`folder`], `lock`, `earlier`, [`merge`] | its folder, for one at a time, those before it, and those of several shards joined |
//! | [`since`], `commits` | what is new since an earlier campaign |
//! | [`summary`], [`junit`], [`github`] | the forms for people and CI |
//! | [`cell`] | a system, a workload and faults, and one run of them |
//! | [`jobs`] | many runs, several at a time, in the order of their seeds |
//! | [`counterexamples`], [`statistics`] | shrinking and statistics that `netsplit-compare` also uses |
//!
//! ```text
//! campaign ─▶ runs, each with a number ─▶ runs.jsonl ─▶ findings, shrunk ─▶ results.json ─▶ the forms for people and CI
//! ```
//!
//! All after `runs.jsonl` is a function of it. So shards are merged by joining that file, and doing the rest once more.

pub mod accepted;
mod archives;
pub mod canary;
pub mod cell;
pub mod cells;
mod clock;
mod compat;
pub mod counterexamples;
pub mod file;
pub mod findings;
mod finish;
pub mod folder;
pub mod github;
pub mod jobs;
pub mod journal;
pub mod junit;
mod lock;
mod memory;
pub mod merge;
#[cfg(test)]
mod month;
mod not_run;
pub mod outcome;
pub mod pool;
pub mod protocol;
pub mod record;
pub mod run;
pub mod serve;
pub mod shard;
pub mod since;
pub mod spec;
pub mod statistics;
pub mod summary;
pub mod tally;
pub mod tasks;
#[cfg(test)]
mod tests;
mod verdict;
pub mod worker;

use std::io;
use std::path::PathBuf;

use netsplit_core::{
    builtin, capsule, cluster, date, deployment, judge, pipeline, plan, real_duration, registry, rerun_command, shrink,
    simulate, unknown, untrusted,
};
pub use netsplit_core::{commits, regressions};
// A campaign runs plans that can contain a config for real programs.
use netsplit_programs as _;
use netsplit_report as report;
#[cfg(test)]
use netsplit_systems as _;

use journal::JournalError;
pub use not_run::SweepError;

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
