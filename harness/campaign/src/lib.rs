//! Campaigns: batches of runs that use all cores of one or more machines.
//!
//! This crate is internal. It implements `netsplit campaign` and `netsplit merge`.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`mod@file`] | Reads the options from a campaign file or from flags. |
//! | [`cell`], [`scenarios`] | Define and select cells. A cell combines a system, a workload and a nemesis. |
//! | [`spec`] | Holds the full configuration, with all defaults applied. |
//! | [`mod@run`] | Executes a campaign from the first run to the outcome. |
//! | [`shard`], [`tasks`] | Number the runs and divide them among machines. |
//! | `run_order` | Interleaves the canary with the scenarios. |
//! | `clock` | Divides the time budget among the phases. |
//! | [`canary`] | Checks that the campaign finds a deliberate bug. |
//! | [`pool`], [`worker`], [`serve`], [`protocol`] | Manage and implement the worker processes. |
//! | `memory` | Measures the memory usage of a worker. |
//! | [`jobs`] | Runs work items in parallel and delivers the results in order. |
//! | [`record`], [`journal`] | Store the result of each run. |
//! | `code`, `settings` | Identify the code under test and its variables. |
//! | [`findings`], [`triggers`], `finalize` | Deduplicate and shrink the failures, and write the output files. |
//! | [`regressions`] | Replays the stored runs of earlier bugs. |
//! | [`known_issues`] | Lists the known issues, which do not fail a campaign until they expire. |
//! | [`tally`], [`outcome`], `verdict` | Compute the totals, the verdict and the exit code. |
//! | [`assessments`] | Adds up the assessments of each system's runs. |
//! | [`directory`], `lock`, `archives` | Manage and lock the output directory, and archive earlier campaigns. |
//! | [`merge`] | Combines the results of several shards. |
//! | [`changes`], `commits` | Compare the findings with those of an earlier campaign. |
//! | [`summary`], `page`, `coverage`, [`junit`], [`github`] | Render the results for readers and for CI. |
//! | `next_steps` | Lists the suspect commits of a finding, and the commands to replay, bisect and keep it. |
//! | [`exercises`] | Defines the campaign of each stage of a student's exercise. |
//! | [`counterexamples`], [`statistics`] | Provide shrinking and statistics, also for `netsplit-compare`. |
//!
//! ```text
//! campaign ─▶ runs ─▶ runs.jsonl ─▶ shrunk findings ─▶ results.json ─▶ summaries
//! ```
//!
//! All later stages depend only on `runs.jsonl`. Merging shards therefore combines their `runs.jsonl` files and repeats
//! the later stages.

mod archives;
pub mod assessments;
pub mod canary;
pub mod cell;
pub mod changes;
mod clock;
mod code;
mod compat;
pub mod counterexamples;
mod coverage;
pub mod directory;
mod event;
pub mod exercises;
mod finalize;
mod finding;
pub mod findings;
pub mod github;
pub mod jobs;
pub mod journal;
pub mod junit;
pub mod known_issues;
mod lock;
mod memory;
pub mod merge;
pub mod next_steps;
#[cfg(test)]
mod nightly_simulation;
mod occurrences;
pub mod options;
pub mod outcome;
mod page;
pub mod pool;
pub mod protocol;
pub mod record;
pub mod run;
mod run_order;
#[doc(hidden)]
pub mod runs_table;
pub mod scenarios;
mod seed_load;
pub mod serve;
mod settings;
pub mod shard;
pub mod spec;
pub mod statistics;
pub mod summary;
mod sweep_error;
pub mod tally;
pub mod tasks;
#[cfg(test)]
mod tests;
mod totals;
pub mod triggers;
mod verdict;
pub mod worker;

use std::io;
use std::path::PathBuf;

use netsplit_core::{
    builtin, capsule, config, date, deployment, judge, pipeline, plan, real_duration, registry, rerun_command, shrink,
    simulate, suggestions, untrusted,
};
pub use netsplit_core::{commits, regressions};
#[cfg(test)]
use netsplit_host as _;
use netsplit_report as report;
#[cfg(test)]
use netsplit_systems as _;

use journal::JournalError;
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
