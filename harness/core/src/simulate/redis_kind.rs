//! The Redis inside the simulation.

use netsplit_runtime::node::disk::SimulatedDisk;
use netsplit_runtime::node::monitor::InvariantMonitor;
use netsplit_runtime::node::{NodeError, REDIS};
use netsplit_runtime::redis::Embedded;
use netsplit_runtime::redis::aof::TornTransaction;
use netsplit_runtime::system::Fsync;

use crate::plan::case::Case;

/// The earlier name of [`NoRun`](super::NoRun), from the time when only Redis could be missing.
pub use super::NoRun as NoRedis;

/// The Redis of one run, with its file on a simulated disk; clones are the same.
#[derive(Clone)]
pub(crate) struct Redis {
    pub(crate) disk: SimulatedDisk,
    /// What it makes of a torn transaction in that file.
    torn: TornTransaction,
}

impl Redis {
    /// The Redis of `case`.
    pub(crate) fn of(case: &Case) -> Redis {
        let torn = case.system.redis.map_or(TornTransaction::CutOff, Fsync::torn);
        Redis { disk: SimulatedDisk::with_syncs_of(case.sync_takes(REDIS)), torn }
    }

    /// What serves the host, from what its file holds.
    pub(crate) fn start(&self, monitor: &InvariantMonitor) -> Result<Embedded, NodeError> {
        Ok(Embedded::load_with(self.disk.disk(), self.torn)?.shown_on(monitor, &REDIS.into()))
    }
}
