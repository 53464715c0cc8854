//! Paths of earlier releases that are not part of the documented API. The crate root re-exports them.

pub use netsplit_campaign as campaign;
pub use netsplit_campaign::{counterexamples as gallery, statistics};
pub use netsplit_compare::{comparison as matrix, planted_bugs as zoo, speed};
pub use netsplit_core::judge::{convergence, coverage, effects, signature};
pub use netsplit_core::plan::{case, default_mix as suited, schedule, seeds};
pub use netsplit_core::recording::{digest, transcript};
pub use netsplit_core::simulate::{direct, redis_kind, redis_server};
pub use netsplit_programs::maelstrom;
pub use netsplit_report::table as sheet;
pub use netsplit_testing::explore;

pub use crate::{capsule as store, cli as program, pipeline as trial};

/// The modules that execute batches of runs.
pub mod sweep {
    pub use netsplit_campaign as campaign;
    pub use netsplit_campaign::{NotRun, cell, counterexamples, jobs, statistics};
    pub use netsplit_compare::{comparison, planted_bugs, servers, speed};
    pub use netsplit_report::table;
    pub use netsplit_testing::explore;
}

/// Earlier names in [`crate::registry`].
pub(crate) mod registry_aliases {
    pub use netsplit_systems::catalog::WEAKENED as ZOO;
}
