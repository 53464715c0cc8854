//! Combines the runs of one design into its table of situations, and into the facts that follow from that table.
//!
//! | Module | Purpose |
//! |---|---|
//! | `profile` | Holds the runs, and combines their verdicts. |
//! | `figures` | Names the figures that requirements and baselines use. |
//! | `situations` | Computes the same figures for every situation. |
//! | `overall` | Derives the requirements and the CSV columns that name no situation. |
//! | `service`, `sightings` | Classify what a design serves under faults, and when it has each anomaly. |
//! | `scorecard` | Collects the facts from which every statement is derived. |

pub(crate) mod figures;
pub(crate) mod overall;
mod profile;
pub(crate) mod scorecard;
pub(crate) mod service;
pub(crate) mod sightings;
pub(crate) mod situations;

pub use profile::{Occurrence, Profile};
pub use scorecard::Scorecard;
