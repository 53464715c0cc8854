//! The inputs of a comparison: the systems, and the conditions that they share.

use std::time::Duration;

use netsplit_core::config::ProgramCluster;
use netsplit_core::system_name::SystemName;
use netsplit_core::variant::Variant;
use netsplit_runtime::system::System;
use netsplit_runtime::system::parameters::{REGIONS, Value};

use super::metrics::pause;
use super::regions::{Placement, Regions};
use super::situation::{Interest, NamedSituation, Situation};
use super::traffic::{Traffic, has_cache};
use crate::plan::{BadConfig, LinkLatency};
use crate::registry::Registry;

/// A shorter partition or host failure would leave too few requests to measure.
const MIN_FAULT_LENGTH: Duration = Duration::from_secs(4);

/// The conditions that all systems are compared under.
#[derive(Clone, Debug)]
pub struct Settings {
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

impl Default for Settings {
    fn default() -> Settings {
        Settings {
            nemeses: Vec::new(),
            situations: Vec::new(),
            seeds: 1,
            duration: Settings::DEFAULT_DURATION,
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

impl Settings {
    /// The default length of a run with random faults, for simulated systems.
    pub const DEFAULT_DURATION: Duration = Duration::from_secs(10);

    /// Returns the length of the long partition and of each host failure.
    pub fn fault_length(&self) -> Duration {
        // Timeouts grow with the latency, and a fault must outlast a failover.
        let scaled_length = MIN_FAULT_LENGTH * u32::try_from(self.timeout_scale()).unwrap_or(u32::MAX);
        // The regions share the requests, and each needs some during the fault.
        let region_count = self.regions.as_ref().map_or(0, |regions| regions.list.len());
        let scaled_length = scaled_length.max(Duration::from_secs(region_count as u64));
        (self.duration / 2).max(scaled_length).max(self.min_fault_length)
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

    /// Returns the most that the user asks about a situation.
    pub(crate) fn interest_in(&self, situation: &Situation) -> Option<Interest> {
        self.situations.iter().filter(|named| named.situation == *situation).map(|named| named.interest).max()
    }

    /// Returns the time between the steady requests during a failure.
    pub(crate) fn request_interval(&self) -> Duration {
        pause::request_interval(self.fault_length())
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
    pub(super) fn for_variant(&self, variant: &Variant) -> Settings {
        let failover_delay = self.regions.as_ref().map(|regions| regions.failover_delay).unwrap_or_default();
        let max_timeout = variant.request_timeout().unwrap_or_default().max(variant.election_time).max(failover_delay);
        Settings { nodes: variant.node_count().or(self.nodes), min_fault_length: 4 * max_timeout, ..self.clone() }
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
    pub fn is_real(&self) -> bool {
        self.registry.cluster().is_some()
    }

    /// Returns whether the system is one of netsplit's simulated examples, whose timeouts and caches are known.
    pub(crate) fn is_example(&self) -> bool {
        let name = SystemName::parse(self.system.name).base;
        !self.is_real() && self.registry.own_systems().all(|system| system.name != name)
    }

    /// Returns whether the nodes cache the links of a Redis server.
    pub(crate) fn has_cache(&self) -> bool {
        let variant = self.registry.variant(self.system.name, None);
        variant.is_ok_and(|variant| has_cache(&variant))
    }

    /// Gives a real program the time that slow links need, and its clients at least the timeout of the simulated systems.
    /// A config's times are written for a local network.
    pub(super) fn with_timeout_scale(self, timeout_scale: u64) -> ComparedSystem {
        let Some(cluster) = self.registry.cluster().filter(|_| timeout_scale > 1) else { return self };
        let factor = u32::try_from(timeout_scale).unwrap_or(u32::MAX);
        let cluster = ProgramCluster {
            start: cluster.start.saturating_mul(factor),
            deadline: cluster.deadline.max(Duration::from_secs(timeout_scale)),
            ..cluster.clone()
        };
        ComparedSystem { registry: self.registry.with_cluster(&cluster), ..self }
    }

    /// Tells a design with regional quorums which of its nodes share a region, unless its name already does.
    pub(super) fn with_regions(self, placement: &Placement) -> Result<ComparedSystem, BadConfig> {
        let parameters = self.registry.variant(self.system.name, None)?.parameters.0;
        let is_regional =
            parameters.iter().any(|(name, value)| matches!((*name, value), ("r" | "w", Value::Word("local" | "each"))));
        let regions = placement.nodes.chunk_by(|(_, a), (_, b)| a == b);
        let sizes: Vec<String> = regions.map(|nodes| nodes.len().to_string()).collect();
        if !is_regional || sizes.len() == 1 || parameters.iter().any(|(name, _)| *name == REGIONS.name) {
            return Ok(self);
        }
        let name = format!("{}:regions={}", self.system.name, sizes.join("-"));
        Ok(ComparedSystem { system: self.registry.variant(&name, Some(placement.nodes.len()))?.system, ..self })
    }

    /// Returns whether the system can have a leader whose region differs from run to run.
    pub(crate) fn can_lead_anywhere(&self) -> bool {
        let Ok(variant) = self.registry.variant(self.system.name, None) else { return false };
        let design = self.registry.design(SystemName::parse(self.system.name).base);
        let has_initial_leader = design.is_some_and(|design| design.has_initial_leader);
        self.is_real() || self.system.leads && variant.region().is_none() && !has_initial_leader
    }

    /// Returns whether a simulated system loses its guarantee if the clocks differ.
    pub(crate) fn needs_synchronized_clocks(&self) -> bool {
        let level_under = |families| self.system.claim_under(families).map(|claim| claim.level);
        !self.is_real() && level_under(&[]).is_some() && level_under(&["skew"]) != level_under(&[])
    }

    /// Returns whether the system's design accepts a parameter.
    pub(crate) fn has_parameter(&self, name: &str) -> bool {
        let design = self.registry.design(SystemName::parse(self.system.name).base);
        design.is_some_and(|design| design.parameters.iter().any(|parameter| parameter.name == name))
    }

    /// Returns whether the system's name has parameters.
    pub fn has_parameters(&self) -> bool {
        self.registry.variant(self.system.name, None).is_ok_and(|variant| !variant.parameters.is_empty())
    }

    /// Returns whether the system can run the workload with this name.
    pub(crate) fn supports(&self, workload: &str) -> bool {
        let workload = self.registry.workload(workload);
        workload.is_ok_and(|workload| self.registry.check_supported(workload, self.system).is_ok())
    }
}
