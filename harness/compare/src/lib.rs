//! Comparisons of the example systems and the built-in servers, and the interactive lessons.
//!
//! This crate is internal. It implements the `netsplit` commands that generate the pages in `results/`.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`compare`] | Produces the short comparison that `netsplit compare` prints. |
//! | [`comparison`] | Runs every system under every fault family, with a counterexample for each anomaly. |
//! | [`planted_bugs`] | Checks that netsplit finds the bug in every buggy variant. |
//! | [`servers`] | Checks whether the published findings about real servers reproduce. |
//! | [`costs`] | Measures the machine count, downtime and latency of a system. |
//! | [`speed`] | Measures how fast runs execute. |
//! | [`lessons`] | Generates interactive lessons from runs. |

pub mod compare;
pub mod comparison;
mod compat;
pub mod costs;
pub mod lessons;
pub mod planted_bugs;
pub mod servers;
pub mod speed;

use netsplit_core::{capsule, date, judge, pipeline, plan, recording, registry, rerun_command, shrink, simulate};
use netsplit_programs::cluster;
use netsplit_report as report;
use netsplit_systems as _;
