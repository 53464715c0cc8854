//! Chooses the workload and the faults for each seed when a command names only the system. The chosen faults are those
//! that the system claims to tolerate. Ping-pong and the link shorteners also get partitions and crashes.
//!
//! A bug often appears only with a specific workload and a specific kind of fault. Consecutive seeds therefore rotate
//! through the workloads and, in a cycle of another length, through the main faults. Late messages, clock skew, slow
//! disks and idle periods are added at random. A real server gets other faults on each *visit* to a workload, and an
//! application gets one scenario of a few faults per seed.

mod nemeses;
mod size;
#[cfg(test)]
mod tests;
mod workloads;

use std::time::Duration;

use netsplit_nemesis::Nemesis;
use netsplit_nemesis::application::APPLICATION;
use netsplit_nemesis::crash::CRASH;
use netsplit_nemesis::partition::PARTITION;
use netsplit_nemesis::swarm::SWARM;
use netsplit_runtime::system::{Offer, System};
use netsplit_workloads::Workload;

use crate::config::{ProgramCluster, drills};
use crate::deployment;
use crate::plan::Config;
use crate::registry::Registry;
use nemeses::{nemeses_for_seed, server_nemeses, tolerates_all, with_interleaving};
#[doc(hidden)]
pub use size::{example_duration, example_nodes};
pub(crate) use workloads::can_confirm;
use workloads::substitute_extended_workload;
pub use workloads::{
    describe_untestable_model, rotated_workloads, workload_for_model, workload_rotation, workloads_for_model,
};

/// Returns the workload name and the comma-separated nemesis names for `seed`. The values in `overrides` override the
/// rotation.
pub fn choose_workload_and_nemeses(
    registry: &Registry,
    system: &System,
    seed: u64,
    overrides: (Option<&str>, Option<&str>),
) -> (String, String) {
    let rotation = workload_rotation(registry, system, overrides.1.is_some());
    let rotation_len = rotation.len().max(1) as u64;
    let slot = usize::try_from(seed % rotation_len).expect("there are few workloads");
    // If the system supports no workload, the error is reported when the plan is generated.
    let workload_name =
        rotation.get(slot).map_or_else(|| Config::default().workload, |workload| workload.name.to_owned());
    let count_slots =
        |rotation: &[&Workload]| rotation.iter().filter(|workload| workload.name == workload_name).count() as u64;
    let (visit_index, workload_count) = if overrides.0.is_some() {
        (seed, 1)
    } else {
        (seed / rotation_len * count_slots(&rotation) + count_slots(&rotation[..slot]), rotation_len)
    };
    let workload_name = substitute_extended_workload(registry, system, &workload_name, visit_index);
    let is_server = registry.node_kind().settings().uses_server_fault_mix;
    let select_nemeses = || {
        if is_server {
            server_nemeses(system, visit_index)
        } else {
            nemeses_for_seed(registry, system, seed, workload_count)
        }
    };
    let default_nemeses = || {
        if uses_application_faults(registry) {
            APPLICATION.name.to_owned()
        } else {
            with_interleaving(system, seed, select_nemeses())
        }
    };
    (overrides.0.map_or(workload_name, str::to_owned), overrides.1.map_or_else(default_nemeses, str::to_owned))
}

/// Returns whether the default faults are the scenarios of the `application` nemesis.
pub fn uses_application_faults(registry: &Registry) -> bool {
    registry.cluster().is_some_and(|cluster| cluster.application.topology.is_some())
}

/// Returns whether `nemesis` uses the seed as an index into its own list of scenarios, instead of drawing random faults.
#[doc(hidden)]
pub fn enumerates_scenarios(nemesis: &str) -> bool {
    nemesis == APPLICATION.name || drills::find(nemesis).is_some()
}

/// The load that suits one scenario.
#[doc(hidden)]
pub struct ScenarioLoad {
    /// The length of the main phase.
    pub duration: Duration,
    /// The number of clients.
    pub clients: usize,
    /// The total number of operations per second.
    pub rate: u32,
}

/// Returns the default length of the main phase for the seed's `nemeses`, which are separated by commas.
pub fn default_duration(registry: &Registry, system: &System, seed: u64, nemeses: &str) -> Duration {
    if let Some(load) = registry.deployment().scenario_load(registry, system, seed, nemeses) {
        return load.duration;
    }

    let lead_in = registry.cluster().map(ProgramCluster::lead_in);
    Config::default().time_limit + lead_in.unwrap_or_default()
}

/// Returns the number of seeds that cover every scenario, if the faults of `case` are a scenario of an application.
#[doc(hidden)]
pub fn count_scenarios(case: &super::case::Case) -> Option<u64> {
    if case.plan.cluster.is_some() { deployment::configured().count_scenarios(case) } else { None }
}

/// Returns the default number of clients and the default rate for the seed's `nemeses`, which are separated by commas.
pub fn default_load(registry: &Registry, system: &System, seed: u64, nemeses: &str) -> (usize, u32) {
    if let Some(load) = registry.deployment().scenario_load(registry, system, seed, nemeses) {
        return (load.clients, load.rate);
    }

    let config = Config::default().with_default_load(seed, registry);
    (config.clients, config.rate)
}

/// Returns the default nemeses under which a campaign runs each workload of `system`: a swarm of the tolerated faults,
/// plus the faults that swarms never select.
pub fn campaign_nemeses(system: &System) -> Vec<String> {
    let non_swarm_nemeses: &[&str] = if system.leads {
        &["depose", "blackout,busy-disks"]
    } else {
        &["partition,uneven-disks", "blackout,uneven-disks", "mid-write,late,lull"]
    };
    [SWARM.name].iter().chain(non_swarm_nemeses).map(|names| (*names).to_owned()).collect()
}

/// Returns the default nemeses of a campaign for `system` in `registry`.
pub fn default_campaign_nemeses(registry: &Registry, system: &System) -> Vec<String> {
    if uses_application_faults(registry) {
        return vec![APPLICATION.name.to_owned()];
    }

    // A swarm has only the faults that the system claims to tolerate.
    let mut nemeses = campaign_nemeses(system);
    let required = required_faults(registry, system);
    if !tolerates_all(system, &[], required.iter()) {
        nemeses.push(required.iter().map(|nemesis| nemesis.name).collect::<Vec<_>>().join(","));
    }
    nemeses
}

/// Returns whether the default faults of `system` can include all of `nemeses` in one run.
#[doc(hidden)]
pub fn allows_nemeses(registry: &Registry, system: &System, nemeses: &[&Nemesis]) -> bool {
    tolerates_all(system, required_faults(registry, system), nemeses.iter().copied())
}

/// Returns the faults that the system gets whatever it claims, because a pass without them would say little about a design.
///
/// A config lists its own faults. A variant that is expected to fail claims the faults that show its flaw, and other faults
/// would hide that flaw.
fn required_faults(registry: &Registry, system: &System) -> &'static [Nemesis] {
    let is_design = registry.cluster().is_none() && system.claims.iter().all(|claim| !claim.weakened);
    if is_design && is_ping_pong_or_shortener(system) { &[PARTITION, CRASH] } else { &[] }
}

/// Returns whether the system has the API of ping-pong or of a link shortener.
pub(crate) fn is_ping_pong_or_shortener(system: &System) -> bool {
    system.offers.iter().any(|offer| matches!(offer, Offer::Links | Offer::Pings))
}

#[doc(hidden)]
pub use choose_workload_and_nemeses as suited;

#[doc(hidden)]
pub use crate::compat::in_plan_default_mix::*;
