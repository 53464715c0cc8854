//! The data that only a run of real programs adds to its recording.

pub mod checks;
pub mod crashes;
pub mod node_errors;
