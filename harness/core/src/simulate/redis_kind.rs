//! The Redis inside the simulation.

use netsplit_runtime::node::disk::SimulatedDisk;
use netsplit_runtime::node::monitor::InvariantMonitor;
use netsplit_runtime::node::{NodeError, REDIS};
use netsplit_runtime::redis::Embedded;
use netsplit_runtime::redis::aof::TornTransaction;
use netsplit_runtime::system::Fsync;

use crate::plan::case::Case;

/// The earlier name of [`SimulationError`](super::SimulationError), from the time when only Redis could be missing.
pub use super::SimulationError as NoRedis;

/// The Redis of one run, with its file on a simulated disk; clones are the same.
#[derive(Clone)]
pub(crate) struct Redis {
    pub(crate) disk: SimulatedDisk,
    /// What it makes of a torn transaction in that file.
    on_torn_transaction: TornTransaction,
}

impl Redis {
    /// The Redis of `case`.
    pub(crate) fn new(case: &Case) -> Redis {
        let torn = case.system.redis.map_or(TornTransaction::CutOff, Fsync::torn_transaction_policy);
        Redis { disk: SimulatedDisk::with_sync_latency(case.sync_latency(REDIS)), on_torn_transaction: torn }
    }

    /// What serves the host, from what its file holds.
    pub(crate) fn start(&self, monitor: &InvariantMonitor) -> Result<Embedded, NodeError> {
        Ok(Embedded::load_with(self.disk.disk(), self.on_torn_transaction)?.with_monitor(monitor, &REDIS.into()))
    }
}
