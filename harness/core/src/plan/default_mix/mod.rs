//! Chooses the workload and the faults for each seed when a command names only the system. The chosen faults are those
//! that the system claims to tolerate. Ping-pong and the link shorteners also get partitions and crashes.
//!
//! A bug often appears only with a specific workload and a specific kind of fault, in a world with slow disks or small
//! thresholds. [`Config::for_seed`](super::Config::for_seed) makes all these choices.

mod choices;
mod nemeses;
mod operations;
mod size;
#[cfg(test)]
mod tests;
mod workloads;

use std::time::Duration;

use netsplit_nemesis::Nemesis;
use netsplit_nemesis::application::{APPLICATION, COMMAND};
use netsplit_nemesis::crash::CRASH;
use netsplit_nemesis::hooks::THRESHOLDS;
use netsplit_nemesis::partition::PARTITION;
use netsplit_nemesis::swarm::SWARM;
use netsplit_runtime::system::{Offer, System};

use crate::hooks::Hooks;
use crate::registry::Registry;
pub use nemeses::join_tolerated_nemeses;
use nemeses::tolerates_all;
pub(crate) use operations::claimed_operations;
pub(crate) use size::is_example;
pub use size::{example_duration, example_nodes};
pub(crate) use workloads::can_confirm;
pub use workloads::{
    describe_untestable_model, rotated_workloads, workload_for_model, workload_rotation, workloads_for_model,
};

/// The load that suits one scenario.
pub struct ScenarioLoad {
    /// The length of the main phase.
    pub duration: Duration,
    /// The number of clients.
    pub clients: usize,
    /// The total number of operations per second.
    pub rate: u32,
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

/// Like [`campaign_nemeses`], with the conditions that a seed adds for a Rust system.
fn rust_campaign_nemeses(system: &System, hooks: &Hooks) -> Vec<String> {
    let scenarios: &[&str] = if system.leads {
        &["depose", "blackout,disk-speeds", "chain"]
    } else {
        &["partition,disk-speeds", "blackout,disk-speeds", "mid-write,late,lull", "chain"]
    };

    let with_hooks = |scenario: &&str| {
        let mut names = vec![*scenario];
        names.extend((!hooks.thresholds.is_empty()).then_some(THRESHOLDS.name));
        names.extend((!hooks.actions.is_empty()).then_some(COMMAND.name));
        names.join(",")
    };
    let mut nemeses: Vec<String> =
        std::iter::once(SWARM.name.to_owned()).chain(scenarios.iter().map(with_hooks)).collect();

    let operations: Vec<&str> = claimed_operations(system).iter().map(|nemesis| nemesis.name).collect();
    if !operations.is_empty() {
        nemeses.push(format!("{},{}", operations.join(","), PARTITION.name));
    }
    nemeses
}

/// Returns the default nemeses of a campaign for `system` in `registry`.
pub fn default_campaign_nemeses(registry: &Registry, system: &System) -> Vec<String> {
    if registry.deployment().uses_application_faults() {
        return vec![APPLICATION.name.to_owned()];
    }

    // A swarm has only the faults that the system claims to tolerate.
    let mut nemeses = if registry.node_kind().settings().varies_default_mix {
        rust_campaign_nemeses(system, registry.hooks(system))
    } else {
        campaign_nemeses(system)
    };
    let required = required_faults(registry, system);
    if !tolerates_all(system, &[], required.iter()) {
        nemeses.push(required.iter().map(|nemesis| nemesis.name).collect::<Vec<_>>().join(","));
    }
    nemeses
}

/// Returns whether the default faults of `system` can include all of `nemeses` in one run.
pub fn allows_nemeses(registry: &Registry, system: &System, nemeses: &[&Nemesis]) -> bool {
    tolerates_all(system, required_faults(registry, system), nemeses.iter().copied())
}

/// Returns the faults that the system gets whatever it claims, because a pass without them would say little about a design.
///
/// A config lists its own faults. A variant that is expected to fail claims the faults that show its flaw, and other faults
/// would hide that flaw.
fn required_faults(registry: &Registry, system: &System) -> &'static [Nemesis] {
    let is_design =
        registry.node_kind().settings().varies_default_mix && system.claims.iter().all(|claim| !claim.weakened);
    if is_design && is_ping_pong_or_shortener(system) { &[PARTITION, CRASH] } else { &[] }
}

/// Returns whether the system has the API of ping-pong or of a link shortener.
pub(crate) fn is_ping_pong_or_shortener(system: &System) -> bool {
    system.offers.iter().any(|offer| matches!(offer, Offer::Links | Offer::Pings))
}
