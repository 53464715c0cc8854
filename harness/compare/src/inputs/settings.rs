//! The conditions that all designs of a comparison share.

use std::time::Duration;

use netsplit_core::variant::Variant;

use super::{NamedSituation, Regions, Situation, Traffic};
use crate::plan::{LinkLatency, to_millis};

/// A shorter partition or host failure would leave too few requests to measure.
const MIN_FAULT_LENGTH: Duration = Duration::from_secs(4);

/// The conditions that all systems are compared under.
#[derive(Clone, Debug)]
pub struct ComparisonSettings {
    /// The nemeses. Each one gets its own runs.
    pub nemeses: Vec<String>,
    /// The situations that the user has named. A situation can appear more than once.
    pub situations: Vec<NamedSituation>,
    /// The number of times that every scenario is repeated with new requests, link latencies and faults.
    pub seeds: u64,
    /// The length of each run with random faults.
    pub duration: Duration,
    /// The number of nodes, if it overrides each system's default.
    pub nodes: Option<usize>,
    /// The latency of the network links. With regions, it must be [`Regions::equivalent_latency`].
    pub latency: LinkLatency,
    /// Where the nodes and the clients are, unless all are in one place.
    pub regions: Option<Regions>,
    /// The workload of the situations, unless it is the standard mix.
    pub traffic: Option<Traffic>,
    /// The time that every host needs to sync its disk, unless it is the default.
    pub disk_sync: Option<Duration>,
    /// Whether further runs probe for staleness and convergence.
    pub is_detailed: bool,
    /// The shortest length of a long fault. A system with long timeouts needs more than the others.
    pub min_fault_length: Duration,
}

impl Default for ComparisonSettings {
    fn default() -> ComparisonSettings {
        ComparisonSettings {
            nemeses: Vec::new(),
            situations: Vec::new(),
            seeds: 1,
            duration: ComparisonSettings::DEFAULT_DURATION,
            nodes: None,
            latency: LinkLatency::default(),
            regions: None,
            traffic: None,
            disk_sync: None,
            is_detailed: false,
            min_fault_length: Duration::ZERO,
        }
    }
}

impl ComparisonSettings {
    /// The default length of a run with random faults, for simulated systems.
    pub const DEFAULT_DURATION: Duration = Duration::from_secs(10);

    /// The random faults, unless the user names others.
    pub const DEFAULT_NEMESES: [&str; 2] = ["partition", "crash"];

    /// The number of keys that the steady reads rotate through, and also the steady updates. A failure can affect only some.
    pub(crate) const STEADY_KEYS: u32 = 6;

    /// Returns how long the clients send requests during a partition or a host failure, unless a failover needs more time.
    pub fn fault_length(&self) -> Duration {
        // The regions share the requests, and each needs some during the fault.
        let region_count = self.regions.as_ref().map_or(0, |regions| regions.list.len());
        let min_length = MIN_FAULT_LENGTH.max(Duration::from_secs(region_count as u64)).max(self.min_fault_length);
        (self.duration / 5 * 2).max(min_length)
    }

    /// Returns a length that outlasts every failover of an example system, whose timeouts grow with the latency.
    pub(crate) fn scaled_fault_length(&self) -> Duration {
        self.fault_length().max(MIN_FAULT_LENGTH * u32::try_from(self.timeout_scale()).unwrap_or(u32::MAX))
    }

    /// Returns the standard situations and the named situations, each once.
    pub(crate) fn all_situations(&self) -> Vec<Situation> {
        let mut situations: Vec<Situation> = Situation::BUILT_IN.into_iter().filter(Situation::is_standard).collect();
        for NamedSituation { situation, .. } in &self.situations {
            if !situations.contains(situation) {
                situations.push(situation.clone());
            }
        }
        situations
    }

    /// Returns whether the user has named `situation`.
    pub(crate) fn names(&self, situation: &Situation) -> bool {
        self.situations.iter().any(|named| named.situation == *situation)
    }

    /// Returns whether the first screen gets a row for `situation`, because the user has named it and no default row describes it.
    pub(crate) fn adds_row_for(&self, situation: &Situation) -> bool {
        let is_on_page_only = situation.is_operation() && *situation != Situation::REPLACEMENT;
        !situation.is_standard() || is_on_page_only && self.names(situation)
    }

    /// Returns the time between two steady reads, and between two steady updates, of one region's clients.
    pub(crate) fn request_interval(&self) -> Duration {
        let interval = Duration::from_millis(to_millis(self.fault_length() / 50));
        interval.min(Duration::from_millis(200))
    }

    /// Returns the time in which the steady requests visit every key.
    pub(crate) fn key_cycle(&self) -> Duration {
        self.request_interval() * (ComparisonSettings::STEADY_KEYS + 1)
    }

    /// Returns how long the requests run before a fault. A new connection and its first request need a few round trips.
    pub(crate) fn warm_up(&self) -> Duration {
        self.key_cycle() + Duration::from_millis(300 * self.timeout_scale())
    }

    /// Returns the time of a disk sync, rounded up to the resolution of the simulation.
    pub(crate) fn sync_ms(&self) -> Option<u64> {
        self.disk_sync.map(|time| u64::try_from(time.as_nanos().div_ceil(1_000_000).max(1)).unwrap_or(u64::MAX))
    }

    /// Returns the factor by which the timeouts of a simulated system grow on these links.
    pub(crate) fn timeout_scale(&self) -> u64 {
        self.latency.most_ms.div_ceil(LinkLatency::default().most_ms)
    }

    /// Returns the settings for one system, whose parameters can set the number of nodes and need longer faults.
    pub(crate) fn for_variant(&self, variant: &Variant) -> ComparisonSettings {
        let failover_delay = self.regions.as_ref().map_or_default(|regions| regions.failover_delay);
        let max_timeout = variant.request_timeout().unwrap_or_default().max(variant.election_time).max(failover_delay);
        ComparisonSettings {
            nodes: variant.node_count().or(self.nodes),
            min_fault_length: 4 * max_timeout,
            ..self.clone()
        }
    }
}
