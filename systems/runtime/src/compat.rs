//! Names and paths of earlier releases.
//!
//! The crate root re-exports the top-level items. Each `*_aliases` module is re-exported by the module that it names.

use std::sync::Arc;

use crate::net::conditions::{LinkConditions, MessageFaultCounts};
use crate::node::Node;
use crate::node::journal::BadJournal;
use crate::node::monitor::{InvariantMonitor, Violation};

pub use crate::net::{call, conditions as weather, http, json, message_log as wire, peers, rpc};
pub use crate::node::{clock, dice, disk, journal, monitor, pause as gate};
pub use crate::redis::host as redis_host;
pub use crate::system::story;

/// Earlier names in `net::conditions`.
pub(crate) mod conditions_aliases {
    use crate::net::conditions::{LinkConditions, MessageFaultCounts};

    /// The earlier name of [`LinkConditions`].
    #[deprecated(since = "0.2.0", note = "renamed to `LinkConditions`")]
    pub type Weather = LinkConditions;

    /// The earlier name of [`MessageFaultCounts`].
    #[deprecated(since = "0.2.0", note = "renamed to `MessageFaultCounts`")]
    pub type Mishaps = MessageFaultCounts;
}

/// Earlier names in `net::message_log`.
pub(crate) mod message_log_aliases {
    use crate::net::message_log::{MessageEvent, MessageLog};

    /// The earlier name of [`MessageLog`].
    #[deprecated(since = "0.2.0", note = "renamed to `MessageLog`")]
    pub type Record = MessageLog;

    /// The earlier name of [`MessageEvent`].
    #[deprecated(since = "0.2.0", note = "renamed to `MessageEvent`")]
    pub type What = MessageEvent;
}

/// Earlier names in `node::disk`.
pub(crate) mod disk_aliases {
    use crate::node::disk::SimulatedDisk;

    /// The earlier name of [`SimulatedDisk`].
    #[deprecated(since = "0.2.0", note = "renamed to `SimulatedDisk`")]
    pub type Platter = SimulatedDisk;
}

/// Earlier names in `node::monitor`.
pub(crate) mod monitor_aliases {
    use crate::node::monitor::{Invariant, InvariantMonitor, Observation, Violation};

    /// The earlier name of [`InvariantMonitor`].
    #[deprecated(since = "0.2.0", note = "renamed to `InvariantMonitor`")]
    pub type Board = InvariantMonitor;

    /// The earlier name of [`Observation`].
    #[deprecated(since = "0.2.0", note = "renamed to `Observation`")]
    pub type Notice = Observation;

    /// The earlier name of [`Invariant`].
    #[deprecated(since = "0.2.0", note = "renamed to `Invariant`")]
    pub type Promise = Invariant;

    /// The earlier name of [`Violation`].
    #[deprecated(since = "0.2.0", note = "renamed to `Violation`")]
    pub type Contradiction = Violation;
}

/// Earlier names in `node::pause`.
pub(crate) mod pause_aliases {
    use crate::node::pause::PauseGate;

    /// The earlier name of [`PauseGate`].
    #[deprecated(since = "0.2.0", note = "renamed to `PauseGate`")]
    pub type Gate = PauseGate;
}

impl LinkConditions {
    /// The earlier name of [`LinkConditions::perfect`].
    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "renamed to `perfect`")]
    pub fn fair(seed: u64) -> LinkConditions {
        LinkConditions::perfect(seed)
    }

    /// The earlier name of [`LinkConditions::fault_counts`].
    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "renamed to `fault_counts`")]
    pub fn mishaps(&self, from: &str, to: &str) -> MessageFaultCounts {
        self.fault_counts(from, to)
    }
}

impl Node {
    /// The earlier name of [`Node::begin_incarnation`].
    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "renamed to `begin_incarnation`")]
    pub async fn begin_life(&self, journal: &'static str) -> Result<u64, BadJournal> {
        self.begin_incarnation(journal).await
    }
}

impl InvariantMonitor {
    /// The earlier name of [`InvariantMonitor::begin_incarnation`].
    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "renamed to `begin_incarnation`")]
    pub fn live(&self, node: &Arc<str>, journal: &'static str, life: u64) {
        self.begin_incarnation(node, journal, life);
    }

    /// The earlier name of [`InvariantMonitor::violations`].
    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "renamed to `violations`")]
    pub fn contradictions(&self) -> Vec<Violation> {
        self.violations()
    }
}
