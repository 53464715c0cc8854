//! The inputs of a comparison: the systems, and the conditions that they share.

use std::time::Duration;

use netsplit_runtime::system::System;

use crate::plan::LinkLatency;
use crate::registry::Registry;

/// A shorter partition or host failure would leave too few requests to measure.
const MIN_FAULT_LENGTH: Duration = Duration::from_secs(4);

/// The conditions that all systems are compared under.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The nemeses. Each one gets its own runs.
    pub nemeses: Vec<String>,
    /// The number of times that every scenario is repeated with new requests, link latencies and faults.
    pub seeds: u64,
    /// The length of each run with random faults.
    pub duration: Duration,
    /// The number of nodes, if it overrides each system's default.
    pub nodes: Option<usize>,
    /// The latency of the network links.
    pub latency: LinkLatency,
}

impl Settings {
    /// The default length of a run with random faults, for simulated systems.
    pub const DEFAULT_DURATION: Duration = Duration::from_secs(10);

    /// Returns the length of the long partition and of each host failure.
    pub(crate) fn fault_length(&self) -> Duration {
        // Timeouts grow with the latency, and a fault must outlast a failover.
        let timeout_scale = self.latency.most_ms.div_ceil(LinkLatency::default().most_ms);
        (self.duration / 2).max(MIN_FAULT_LENGTH * u32::try_from(timeout_scale).unwrap_or(u32::MAX))
    }
}

/// A system to compare.
#[derive(Clone)]
pub struct ComparedSystem {
    /// The heading of the system's column.
    pub label: String,
    /// The system to run.
    pub system: &'static System,
    /// The registry that knows the system. Each real program has its own.
    pub registry: Registry,
}

impl ComparedSystem {
    /// Returns whether the nodes are real programs.
    pub(crate) fn is_real(&self) -> bool {
        self.registry.cluster().is_some()
    }

    /// Returns whether the system can run the workload with this name.
    pub(crate) fn supports(&self, workload: &str) -> bool {
        let workload = self.registry.workload(workload);
        workload.is_ok_and(|workload| self.registry.check_supported(workload, self.system).is_ok())
    }
}
