//! The core of netsplit: generates a plan from a seed, simulates it, checks the history, shrinks failures
//! and renders reports.
//!
//! ```text
//! seed ─▶ plan ─▶ simulate ─▶ check ─▶ judge ─▶ report
//! ```
//!
//! This crate is internal. Depend on `netsplit` or `netsplit-testing`, which re-export the supported API.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`pipeline`] | Lists the stages of a run. Start reading here. |
//! | `trial`, [`report`], `run_files` | Hold a completed run, explain it, and build its output files. |
//! | [`registry`], [`builtin`] | Look up systems, workloads and nemeses by name. |
//! | [`design`], [`variant`] | Declare the parameters of a system, and parse their values. |
//! | [`hooks`] | Finds the thresholds, marks and actions in the code of a system. |
//! | [`selection`] | Reduces the system that a user names to one form. |
//! | [`model`] | Names the consistency models that a run can be checked against. |
//! | [`plan`] | Generates a plan from a seed, and parses fault schedule files. |
//! | [`simulate`] | Executes a plan and records what happens. |
//! | [`recording`] | Stores the history and the network traffic, and computes the digest. |
//! | [`judge`] | Runs the checkers, and computes the verdict and its scope. |
//! | [`pause`] | Measures how long clients got no successful response. |
//! | [`exhaustive`] | Plans one run for every placement of one fault. |
//! | [`shrink`] | Reduces a failing plan to a minimal example. |
//! | [`optional_step`] | Keeps a bug in shrinking or reporting from losing a verdict. |
//! | [`deployment`] | Hides the kind of the nodes from the stages of a run. |
//! | [`capsule`], `output_dir` | Read and write the files of a run, and protect the user's other files. |
//! | [`regressions`], [`commits`] | Replay the stored runs of earlier bugs, and record their Git commits. |
//! | [`rerun_command`], [`notice`], [`text`], [`real_duration`] | Format commands, notices and counts, and parse time limits. |
//! | [`untrusted`], [`suggestions`], [`date`] | Parse and quote users' input. |
//!
//! The core does not depend on the example systems. `netsplit-systems` registers its
//! [`Catalog`](netsplit_runtime::catalog::Catalog) at link time, so a crate that needs only that registration has the line
//! `use netsplit_systems as _;`.

pub mod builtin;
pub mod capsule;
pub mod commits;
pub mod date;
pub mod deployment;
pub mod design;
pub mod exhaustive;
#[cfg(test)]
#[expect(dead_code, reason = "the file is shared with the tests of other crates")]
mod fuzz;
pub mod hooks;
pub mod judge;
pub mod model;
pub mod notice;
pub mod optional_step;
pub mod output_dir;
pub mod pause;
pub mod pipeline;
pub mod plan;
pub mod real_duration;
pub mod recording;
pub mod registry;
pub mod regressions;
pub mod report;
pub mod rerun_command;
mod run_files;
pub mod selection;
pub mod settings;
pub mod shrink;
pub mod simulate;
pub mod suggestions;
pub mod system_name;
pub mod text;
mod trial;
pub mod untrusted;
pub mod variant;

// The extended suite shares some test files, which therefore name this crate.
#[cfg(test)]
extern crate self as netsplit_core;
#[cfg(test)]
use netsplit_systems as _;
