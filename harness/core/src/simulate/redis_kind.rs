//! The simulated Redis server of a run.

use netsplit_runtime::behavior::Behavior;
use netsplit_runtime::node::clock::Clock;
use netsplit_runtime::node::disk::SimulatedDisk;
use netsplit_runtime::node::monitor::InvariantMonitor;
use netsplit_runtime::node::{NodeError, REDIS_HOST};
use netsplit_runtime::redis::EmbeddedRedis;
use netsplit_runtime::redis::aof::TornTransactionPolicy;
use netsplit_runtime::system::FsyncPolicy;

use crate::plan::case::Case;

/// A former name of [`SimulationError`](super::SimulationError), kept for compatibility.
pub use super::SimulationError as NoRedis;

/// The simulated Redis of a run, whose append-only file is on a simulated disk. Clones share the disk.
#[derive(Clone)]
pub(crate) struct Redis {
    pub(crate) disk: SimulatedDisk,
    /// How Redis handles a torn transaction in its append-only file.
    on_torn_transaction: TornTransactionPolicy,
    /// Whether the plan was recorded with a Redis that had no expiry.
    is_legacy: bool,
}

impl Redis {
    /// Creates the simulated Redis for `case`.
    pub(crate) fn new(case: &Case) -> Redis {
        let torn_transaction_policy =
            case.system.redis.map_or(TornTransactionPolicy::CutOff, FsyncPolicy::torn_transaction_policy);
        Redis {
            disk: SimulatedDisk::with_sync_latency(case.sync_latency(REDIS_HOST)),
            on_torn_transaction: torn_transaction_policy,
            is_legacy: !case.has(Behavior::RedisExpiry),
        }
    }

    /// Starts a Redis instance from the contents of the append-only file.
    pub(crate) fn start(&self, monitor: &InvariantMonitor, clock: Clock) -> Result<EmbeddedRedis, NodeError> {
        let redis = EmbeddedRedis::load_with_policy(self.disk.disk(), self.on_torn_transaction)?
            .with_clock(clock)
            .with_monitor(monitor, &REDIS_HOST.into());
        Ok(if self.is_legacy { redis.with_legacy_commands() } else { redis })
    }
}
