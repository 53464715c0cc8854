//! One design of a comparison, and what is known about it before any run.

use std::time::Duration;

use netsplit_core::variant::Variant;
use netsplit_programs::config_types::{ProgramCluster, ProgramConfig};
use netsplit_runtime::system::System;
use netsplit_runtime::system::parameters::{REGIONS, Value};
use netsplit_workloads::Workload;
use netsplit_workloads::read_write::REGISTERS;
use netsplit_workloads::retarget::RETARGET;
use netsplit_workloads::set::SET;

use super::Operation;
use super::regions::Placement;
use crate::plan::BadConfig;
use crate::registry::Registry;

/// Returns whether the clients of a workload can read and update any key.
pub(crate) fn has_registers(workload: &Workload) -> bool {
    workload.name == RETARGET.name || workload.needs.contains(&REGISTERS)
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
        self.registry.program_config().is_some()
    }

    /// Returns the system with its parameters applied, at its default size.
    pub(crate) fn variant(&self) -> Option<Variant> {
        self.registry.variant(self.system.name, None).ok()
    }

    /// Returns the TTL of the caches of an example system, or zero if it has none.
    pub(crate) fn cache_lifetime(&self) -> Duration {
        self.variant().map_or_default(|variant| variant.cache_lifetime)
    }

    /// Returns whether the system is one of netsplit's simulated examples, whose timeouts and caches are known.
    pub(crate) fn is_example(&self) -> bool {
        let name = self.system.base_name();
        !self.is_real() && self.registry.own_systems().all(|system| system.name != name)
    }

    /// Returns whether the system receives the standard mix of requests for links.
    pub fn is_shortener(&self) -> bool {
        self.supports(RETARGET.name)
    }

    /// Returns the workload whose clients send the requests of every situation.
    pub(crate) fn workload(&self) -> Option<&'static Workload> {
        let supported = self.registry.workloads().iter().copied().filter(|workload| self.supports(workload.name));
        supported.min_by_key(|workload| {
            (workload.name != RETARGET.name, !has_registers(workload), workload.name != SET.name)
        })
    }

    /// Gives a real program the time that slow links need, and its clients at least the timeout of the simulated systems.
    /// A config's times are written for a local network.
    pub(crate) fn with_timeout_scale(self, timeout_scale: u64) -> ComparedSystem {
        let Some(cluster) = self.registry.program_config().filter(|_| timeout_scale > 1) else { return self };
        let factor = u32::try_from(timeout_scale).unwrap_or(u32::MAX);
        let cluster = ProgramCluster {
            start: cluster.start.saturating_mul(factor),
            deadline: cluster.deadline.max(Duration::from_secs(timeout_scale)),
            ..cluster.clone()
        };
        ComparedSystem { registry: self.registry.with_cluster(&cluster), ..self }
    }

    /// Tells a design with regional quorums which of its nodes share a region, unless its name already does.
    pub(crate) fn with_regions(self, placement: &Placement) -> Result<ComparedSystem, BadConfig> {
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
        let Some(variant) = self.variant() else { return false };
        let design = self.registry.design(self.system.base_name());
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
        let design = self.registry.design(self.system.base_name());
        design.is_some_and(|design| design.parameters.iter().any(|parameter| parameter.name == name))
    }

    /// Returns whether the system's name has parameters.
    pub fn has_parameters(&self) -> bool {
        self.variant().is_some_and(|variant| !variant.parameters.is_empty())
    }

    /// Returns whether the system can run the workload with this name.
    pub fn supports(&self, workload: &str) -> bool {
        let workload = self.registry.workload(workload);
        workload.is_ok_and(|workload| self.registry.check_supported(workload, self.system).is_ok())
    }

    /// Returns whether the system claims a guarantee during `operation`.
    pub(crate) fn claims(&self, operation: Operation) -> bool {
        self.system.claim_under(operation.nemesis().families).is_some()
    }
}
