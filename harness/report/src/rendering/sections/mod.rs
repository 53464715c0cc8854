//! The sections that follow the summary of a report.

pub(crate) mod counterexample;
mod events;
pub(super) mod frequency;
pub(super) mod glossary;
pub(crate) mod mechanism;
pub(crate) mod model;
mod node_states;
mod order_picker;
pub(super) mod run_setup;
pub(super) mod statistics;
