//! The sections that follow the summary of a report.

pub(super) mod counterexample;
mod events;
pub(super) mod experiments;
pub(super) mod frequency;
pub(super) mod glossary;
pub(super) mod mechanism;
pub(crate) mod messages;
pub(crate) mod model;
mod node_states;
mod order_picker;
pub(super) mod run_setup;
pub(super) mod statistics;
