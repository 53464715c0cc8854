//! Checks transaction isolation: detects the anomalies described by Adya and Elle, and determines the consistency
//! models that they rule out.
//!
//! [`definitions`] has a table of what each level forbids, with sources.
//!
//! [`analyze_list_append`] and [`analyze_rw_register`] build a dependency graph of the transactions and search it for
//! cycles. [`levels_up_to`] decides which levels sessions of reads and writes satisfy when no real-time information is
//! available. [`bank`], [`swap`], [`long_fork`] and [`causal_reverse`] each detect one anomaly, in a workload designed
//! to expose it.

mod analysis;
#[cfg(test)]
mod anomalies_tests;
mod append;
mod append_cases;
mod axioms;
pub mod bank;
pub mod causal_reverse;
mod components;
pub(crate) mod cycles;
mod decode;
mod definitions;
#[cfg(test)]
mod definitions_oracle_tests;
mod exact;
mod findings;
pub(crate) mod graph;
#[cfg(test)]
mod levels_oracle_tests;
pub mod long_fork;
mod lost_update;
mod model;
mod observations;
#[cfg(test)]
mod oracle_tests;
mod order_search;
pub(crate) mod predicates;
#[cfg(test)]
mod predicates_oracle_tests;
#[cfg(test)]
mod random_cases_tests;
mod register;
pub(crate) mod register_levels;
mod relation;
mod rows;
mod session;
#[cfg(test)]
mod small_tests;
pub mod swap;
#[cfg(test)]
mod tests;
mod versions;

pub use analysis::Analysis;
pub use append::{ListAppend, analyze as analyze_list_append};
pub use model::{Anomaly, Model, Scope, models_ruled_out, strongest_models};
pub use register::{Assumptions, UnwrittenValuePolicy, analyze as analyze_rw_register};
#[cfg(test)]
use register_levels::check_register_levels;
pub use session::{SESSION_LEVELS, levels_up_to};
