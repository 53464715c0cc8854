//! The core of netsplit: generates a plan from a seed, simulates it, checks the history and shrinks failures.
//!
//! ```text
//! seed ─▶ plan ─▶ simulate ─▶ history ─▶ checkers ─▶ verdicts
//! ```
//!
//! This crate is internal. Depend on `netsplit` or `netsplit-testing`, which re-export the supported API.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`regressions`], [`commits`] | Replay the stored runs of earlier bugs, and record their Git commits. |
//! | [`shrink`] | Reduces a failing plan to a minimal example. |
//! | [`pipeline`] | Performs a single run by calling each stage in order. |
//! | [`simulate`] | Executes a plan and records what happens. |
//! | [`capsule`] | Reads and writes the files of a run. |
//! | `output_dir`, `secrets` | Protect the user's files in output directories, and mask the user's secrets. |
//! | [`judge`] | Runs the checkers and computes the verdict. |
//! | [`plan`] | Generates a plan from a seed, and parses fault schedule files. |
//! | [`registry`], [`builtin`] | Look up systems, workloads and nemeses by name. |
//! | [`deployment`], [`stdio_protocol`] | Define the interface to Rust nodes, real programs and Maelstrom nodes. |
//! | [`recording`] | Stores the history and the network traffic, and computes the digest. |
//! | [`rerun_command`], [`notice`], [`text`], [`suggestions`] | Format commands, notices, counts and suggestions. |
//!
//! # Link-time registration
//!
//! The core does not depend on the example systems, the protocol clients or the reports. However, a plan can contain a
//! config for real programs, and [`Trial::write`](pipeline::Trial::write) stores reports. The core therefore defines
//! interfaces, and other crates register their implementations at link time with [`inventory::submit!`].
//!
//! | Interface | Registered by | If that crate is not linked |
//! |---|---|---|
//! | [`config::plugin::ProgramPlugin`] | `netsplit-programs` | There are no built-in servers. |
//! | [`deployment::DeploymentFactory`] | `netsplit-programs` | Running a config panics. |
//! | [`pipeline::ReportRenderer`] | `netsplit-report` | Writing a run returns an error. |
//! | [`netsplit_runtime::catalog::Catalog`] | `netsplit-systems` | There are no example systems. |
//!
//! `netsplit` links all three crates, and `netsplit-testing` links the first two. Rust links a dependency only if the
//! code names it, so a crate that needs only the registration has a line such as `use netsplit_report as _;`.

#![expect(clippy::unnested_or_patterns, reason = "macros for groups of faults expand to or-patterns")]

pub mod builtin;
pub mod capsule;
pub mod commits;
mod compat;
pub mod deployment;
#[cfg(test)]
#[expect(dead_code, reason = "the file is shared with the tests of other crates")]
mod fuzz;
pub mod judge;
pub mod notice;
#[doc(hidden)]
pub mod output_dir;
pub mod pipeline;
pub mod plan;
pub mod real_duration;
pub mod recording;
pub mod registry;
pub mod regressions;
pub mod rerun_command;
pub mod shrink;
pub mod simulate;
pub mod text;
#[doc(hidden)]
pub mod variant;

#[doc(hidden)]
pub use config as cluster;
pub use netsplit_config as config;
pub use netsplit_config::{date, suggestions, untrusted};
#[cfg(test)]
use netsplit_systems as _;
