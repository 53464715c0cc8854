//! A released path of the error of a run.

/// A former name of [`SimulationError`](super::SimulationError), kept for compatibility.
pub use super::SimulationError as NoRedis;
