//! The interactive lessons, the playground and the pages in `results/`.
//!
//! This crate is internal. Its figures come from [`netsplit_compare`].
//!
//! | Module | Purpose |
//! |---|---|
//! | [`matrix`] | Runs every system under every fault family, with a counterexample for each anomaly. |
//! | [`planted_bugs`] | Checks that netsplit finds the bug in every buggy variant. |
//! | [`servers`] | Checks whether the published findings about real servers reproduce. |
//! | [`costs`] | Measures the machine count, downtime and latency of a real server. |
//! | [`speed`] | Measures how fast runs execute. |
//! | [`lessons`] | Generates interactive lessons from runs. |
//! | [`playground`] | Runs the steps that a student chooses, and renders the page of `netsplit playground`. |

mod costs;
pub mod lessons;
pub mod matrix;
pub mod planted_bugs;
pub mod playground;
pub mod servers;
pub mod speed;

use netsplit_core::{capsule, date, judge, pipeline, plan, recording, registry, rerun_command, shrink, simulate};
// The tests of the servers page need the built-in servers.
use netsplit_core::report;
