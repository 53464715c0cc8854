//! Runs real programs as the nodes of a simulation.
//!
//! This crate is internal. `deployment` fills the [`Slot`](netsplit_core::deployment::Slot) of each stage in the core,
//! and most other modules have the names of those stages.
//!
//! | Module | Purpose |
//! |---|---|
//! | `plan` | Generates the faults that depend on a config. |
//! | [`simulate`] | Advances the engine in step with the simulation, and inspects replays. |
//! | `secrets` | Masks the project's secrets in the recording. |
//! | `shrink` | Shrinks failures with few runs. |
//! | [`project`] | Finds a capsule's project on this machine. |
//! | `regressions` | Applies a regression test to the project's current config. |
//!
//! [`netsplit_programs`] reads configs and implements their clients, and [`netsplit_diagnosis`] judges the recordings.

mod deployment;
#[cfg(test)]
#[path = "../../../core/src/fuzz.rs"]
#[expect(dead_code, reason = "the file is shared with the tests of other crates")]
mod fuzz;
mod plan;
pub mod project;
mod regressions;
mod secrets;
mod shrink;
pub mod simulate;

#[cfg(test)]
use netsplit_systems as _;
