//! Comparisons of the example systems and the built-in servers, and the interactive lessons.
//!
//! This crate is internal. It implements the `netsplit` commands that generate the pages in `results/`.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`measure`] | Plans the runs of a comparison, and defines every metric. |
//! | `terms`, `cell` | Put the facts about a design into words, for both the tables and the decisions. |
//! | [`side_by_side`] | Presents the measurements as the table and the page of `netsplit compare`. |
//! | [`study`] | Reads a study file, decides which designs meet its requirements, and compares with a baseline. |
//! | [`matrix`] | Runs every system under every fault family, with a counterexample for each anomaly. |
//! | [`planted_bugs`] | Checks that netsplit finds the bug in every buggy variant. |
//! | [`servers`] | Checks whether the published findings about real servers reproduce. |
//! | [`costs`] | Measures the machine count, downtime and latency of a real server. |
//! | [`speed`] | Measures how fast runs execute. |
//! | [`lessons`] | Generates interactive lessons from runs. |
//! | [`playground`] | Runs the steps that a student chooses, and renders the page of `netsplit playground`. |

mod cell;
mod compat;
pub mod costs;
pub mod lessons;
pub mod matrix;
pub mod measure;
pub mod planted_bugs;
pub mod playground;
pub mod servers;
pub mod side_by_side;
pub mod speed;
pub mod study;
mod terms;

#[doc(hidden)]
pub use {compat::compare, matrix as comparison};

use netsplit_core::{capsule, date, judge, pipeline, plan, recording, registry, rerun_command, shrink, simulate};
use netsplit_report as report;
