//! Measures systems and compares them side by side.
//!
//! This crate is internal. It implements `netsplit compare`.
//!
//! ```text
//! design × situation ─▶ run ─▶ figures ─▶ table ─▶ screen, page, CSV, requirements
//! ```
//!
//! Each stage uses only the stages above it.
//!
//! | Stage | Purpose |
//! |---|---|
//! | [`statistics`] | Computes shares, percentiles and their confidence intervals. |
//! | [`inputs`] | Describes the designs, the deployment, the workload and the situations. |
//! | [`plans`] | Generates the plan of one run. |
//! | [`metrics`] | Measures one run. |
//! | [`table`] | Combines the runs of one design into its table of situations. |
//! | [`experiment`] | Lists the runs of one design, executes them, and adds samples. |
//! | [`wording`] | Puts the figures into words. |
//! | [`study`] | Reads a study file, decides which designs meet its requirements, and compares with a baseline. |
//! | [`side_by_side`] | Renders the screen, the page and the CSV files. |

pub mod experiment;
pub mod inputs;
pub mod metrics;
pub mod plans;
pub mod side_by_side;
pub mod statistics;
pub mod study;
pub mod table;
pub mod wording;

use netsplit_core::{judge, pipeline, plan, registry, report, shrink, simulate};
