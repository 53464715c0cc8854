//! The inputs of a comparison: the designs, and the deployment, the workload and the situations that they share.

mod compared_system;
pub(crate) mod regions;
mod settings;
pub(crate) mod situation;
mod traffic;

pub use compared_system::ComparedSystem;
pub(crate) use compared_system::has_registers;
pub use regions::Regions;
pub use settings::ComparisonSettings;
pub use situation::{NamedSituation, Operation, Situation};
pub(crate) use traffic::Popularity;
pub use traffic::Traffic;
