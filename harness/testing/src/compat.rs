//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

/// Old names of items in `crate::direct`.
pub(crate) mod in_direct {
    pub use crate::direct::{DriveError as NotDriven, DriveOutcome as Driven, FaultConfig as Trouble};
    #[expect(deprecated, reason = "the name is released")]
    pub use netsplit_core::simulate::direct::Scribe;
}

/// Old names of items in `crate::explore`.
pub(crate) mod in_explore {
    pub use crate::explore::{ExplorationResult as Explored, TestFailure as Found};
}

/// Old names of items in `crate::prelude`.
pub(crate) mod in_prelude {
    pub use crate::prelude::{ConsistencyGuarantee as Promise, to_history_value as shown};
    pub use crate::prelude::{PlannedOp as Planned, RpcClient as Caller, WorkloadShape as Shape};
}
