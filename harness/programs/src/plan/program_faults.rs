//! Generates the faults that depend on the config or on the calls between its services.

use std::time::Duration;

use netsplit_core::registry::Registry;
use netsplit_nemesis::application::{CALLS, COMMAND, UPGRADE, fault_per_episode, spread_over_phase};
use netsplit_nemesis::program_faults::ORIGINAL_VERSION;
use netsplit_nemesis::{Fault, Nemesis, Phase, Schedule, Target};
use netsplit_runtime::node::rng::labeled_rng;
use rand::RngExt;
use rand::seq::{IndexedRandom, IteratorRandom};
use rand_chacha::ChaCha8Rng;

use super::call_faults::{CallFailures, call_schedule};
use crate::config_types::{ProgramCluster, ProgramConfig};

/// Adds the faults of the requested nemeses whose own generators are empty, and renumbers the steps. The error names
/// the table that the config lacks.
pub(crate) fn add_configured(
    schedule: &mut Schedule,
    seed: u64,
    nemeses: &[&Nemesis],
    length: Duration,
    registry: &Registry,
    nodes: &[String],
) -> Result<(), String> {
    for nemesis in nemeses {
        let is_configured = [CALLS.name, COMMAND.name, UPGRADE.name].contains(&nemesis.name);
        let Some(family) = nemesis.families.first().filter(|_| is_configured) else { continue };
        if let Some(reason) = registry.node_kind().unsupported_reason(family) {
            return Err(reason);
        }
        let Some(cluster) = registry.program_config() else { continue };
        let (rng, phase) = (&mut labeled_rng(seed, nemesis.name), Phase { length, calm_permille: 1000 });
        schedule.extend(if nemesis.name == CALLS.name {
            call_schedule(CallFailures::All, seed, length, registry, nodes)
        } else if nemesis.name == COMMAND.name {
            command_schedule(rng, phase, cluster, nodes)
                .ok_or("the nemesis `command` needs a `[fault_commands.NAME]` table in the config file")?
        } else {
            upgrade_schedule(rng, phase, cluster, nodes)
                .ok_or("the nemesis `upgrade` needs a `[versions.NAME]` table in the config file")?
        });
        schedule.sort_by_key(|step| step.at_ms);
        (0..).zip(schedule.iter_mut()).for_each(|(id, step)| step.id = id);
    }
    Ok(())
}

/// Runs random fault commands on random nodes of their services. Returns `None` if the config has no fault command.
pub(crate) fn command_schedule(
    rng: &mut ChaCha8Rng,
    phase: Phase,
    cluster: &ProgramCluster,
    nodes: &[String],
) -> Option<Schedule> {
    let commands: Vec<_> = cluster.application.fault_commands.iter().collect();
    let generate = |rng: &mut ChaCha8Rng| {
        let (name, definition) = commands.choose(rng).expect("the list is not empty");
        let node = cluster.service_nodes(&definition.service, nodes).choose(rng).cloned();
        Fault::Exec { hosts: node.into_iter().map(Target::Host).collect(), command: (*name).clone() }
    };
    (!commands.is_empty()).then(|| fault_per_episode(rng, phase, generate))
}

/// Restarts the nodes of a random version one at a time, and rolls them back in half of the runs. Returns `None` if the
/// config has no version.
pub(crate) fn upgrade_schedule(
    rng: &mut ChaCha8Rng,
    phase: Phase,
    cluster: &ProgramCluster,
    nodes: &[String],
) -> Option<Schedule> {
    let (name, version) = cluster.application.versions.iter().choose(rng)?;
    let upgraded_nodes: Vec<String> =
        version.services.iter().flat_map(|service| cluster.service_nodes(service, nodes)).collect();
    let restart = |node: &String, version: &str| Fault::Stop {
        hosts: vec![Target::Host(node.clone())],
        grace_ms: None,
        version: Some(version.to_owned()),
        new_address: false,
    };
    let mut faults: Vec<Fault> = upgraded_nodes.iter().map(|node| restart(node, name)).collect();
    if rng.random() {
        faults.extend(upgraded_nodes.iter().rev().map(|node| restart(node, ORIGINAL_VERSION)));
    }
    Some(spread_over_phase(rng, phase, faults))
}
