//! Generates and validates the faults that depend on the config or on the calls between its services.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_nemesis::application::{CALLS, COMMAND, UPGRADE, lasting_faults, spread_over_phase};
use netsplit_nemesis::program_faults::ORIGINAL_VERSION;
use netsplit_nemesis::{CallEffect, CallPhase, Fault, Nemesis, Phase, Schedule, Step, Target};
use netsplit_runtime::node::rng::labeled_rng;
use rand::Rng;
use rand::seq::{IndexedRandom, IteratorRandom};
use rand_chacha::ChaCha8Rng;

use crate::cluster::ProgramCluster;
use crate::cluster::application::calls::{CallKind, ObservedCall};
use crate::deployment::Server;
use crate::plan::Plan;
use crate::registry::Registry;
use crate::suggestions::unknown_name_message;

/// The ways in which each call fails, starting with the way that is most likely to reveal a bug.
const CALL_FAILURES: [(CallPhase, CallEffect); 8] = [
    (CallPhase::Response, CallEffect::Reset),
    (CallPhase::Request, CallEffect::Reset),
    (CallPhase::Response, CallEffect::Crash),
    (CallPhase::Request, CallEffect::Crash),
    (CallPhase::Response, CallEffect::Drop),
    (CallPhase::Request, CallEffect::Delay),
    (CallPhase::Response, CallEffect::Delay),
    (CallPhase::Request, CallEffect::Drop),
];

/// The part of the main phase that is reserved for each call fault and the recovery from it, in milliseconds.
const CALL_SLOT_MS: u64 = 5000;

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
        let deployment = registry.deployment();
        let is_configured = [CALLS.name, COMMAND.name, UPGRADE.name].contains(&nemesis.name);
        let Some(family) = nemesis.families.first().filter(|_| is_configured) else { continue };
        if let Some(reason) = deployment.unsupported_reason(family) {
            return Err(reason);
        }
        let Some(cluster) = registry.cluster() else { continue };
        let (rng, phase) = (&mut labeled_rng(seed, nemesis.name), Phase { length, calm_permille: 1000 });
        schedule.extend(if nemesis.name == CALLS.name {
            call_schedule(seed, length, registry, nodes)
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

/// Returns the kinds of calls between the nodes in a run without faults.
pub(crate) fn observed_calls(registry: &Registry) -> Vec<ObservedCall> {
    registry.deployment().server().map(Server::observed_calls).unwrap_or_default()
}

/// Returns the call faults of one round, with times relative to the main phase. Consecutive rounds try every failure of
/// every kind of call.
pub(crate) fn call_schedule(round: u64, length: Duration, registry: &Registry, nodes: &[String]) -> Schedule {
    let Some(cluster) = registry.cluster() else { return Schedule::new() };
    let tolerates_crashes =
        registry.systems().first().is_some_and(|system| system.claim_under(&["call-crash"]).is_some());
    let faults = call_faults(&observed_calls(registry), cluster, nodes, tolerates_crashes);
    let length_ms = u64::try_from(length.as_millis()).unwrap_or(u64::MAX);
    let slot_ms = CALL_SLOT_MS.min(length_ms);
    let (slot_count, fault_count) = (length_ms / slot_ms.max(1), faults.len() as u64);
    let rng = &mut labeled_rng(round, CALLS.name);
    let steps = (0..slot_count.min(fault_count)).zip(0..).map(|(slot_index, id)| {
        let position = (round % fault_count * slot_count + slot_index) % fault_count;
        let (fault, window_ms) = faults[usize::try_from(position).expect("the position is an index")].clone();
        let at_ms = slot_index * slot_ms + rng.random_range(slot_ms / 20..=slot_ms / 5);
        Step { id, at_ms, lasts_ms: window_ms.min(slot_ms * 7 / 10), mid_sync: false, fault }
    });
    steps.collect()
}

/// Returns every failure of every kind of call, with its duration in milliseconds. The most promising come first.
fn call_faults(
    calls: &[ObservedCall],
    cluster: &ProgramCluster,
    nodes: &[String],
    tolerates_crashes: bool,
) -> Vec<(Fault, u64)> {
    // The replicas of a service make the same calls.
    let mut shortest_intervals: BTreeMap<(CallKind, &str, &str, &str), u64> = BTreeMap::new();
    for call in calls {
        if let (Some(caller), Some(server)) =
            (cluster.service_name_of(&call.caller), cluster.service_name_of(&call.server))
        {
            let interval_ms = shortest_intervals.entry((call.kind, caller, server, &call.request)).or_insert(u64::MAX);
            *interval_ms = call.interval_ms.min(*interval_ms);
        }
    }
    let mut faults = Vec::new();
    for ((kind, caller, server, request), interval_ms) in shortest_intervals {
        let (callers, to) = (cluster.service_nodes(caller, nodes), cluster.service_nodes(server, nodes));
        let mut protected_nodes =
            cluster.application.never_crash.iter().flat_map(|name| cluster.service_nodes(name, nodes));
        let may_crash = tolerates_crashes && !protected_nodes.any(|node| callers.contains(&node));
        let first_rank = match kind {
            CallKind::Commit => 0,
            CallKind::Write => 3,
            CallKind::Read => 7,
        };
        for ((on, effect), rank) in CALL_FAILURES.into_iter().zip(first_rank..) {
            // A lost or late message must outlast the caller's timeout. Other faults only have to wait for the request.
            let lasts_ms = match effect {
                CallEffect::Drop | CallEffect::Delay => u64::MAX,
                CallEffect::Reset | CallEffect::Crash => interval_ms.saturating_mul(5).max(1000),
            };
            let hosts = callers.iter().cloned().map(Target::Host).collect();
            let fault = Fault::Call { hosts, to: to.clone(), request: request.to_owned(), nth: 1, on, effect };
            if !fault.is_noop() && !to.is_empty() && (may_crash || effect != CallEffect::Crash) {
                faults.push((rank, fault, lasts_ms));
            }
        }
    }
    faults.sort_by_key(|(rank, ..)| *rank);
    faults.into_iter().map(|(_, fault, lasts_ms)| (fault, lasts_ms)).collect()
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
    (!commands.is_empty()).then(|| lasting_faults(rng, phase, generate))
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

/// Returns the reason if a fault of `plan` names a command or a version that its config does not define.
pub(crate) fn find_undefined_name(plan: &Plan) -> Option<String> {
    let cluster = plan.cluster.as_ref()?;
    let application = &cluster.application;
    plan.schedule.iter().find_map(|step| match &step.fault {
        Fault::Exec { command, .. } if !application.fault_commands.contains_key(command) => {
            let names: Vec<&str> = application.fault_commands.keys().map(String::as_str).collect();
            let message =
                unknown_name_message(("fault command", "fault commands"), &command.escape_debug().to_string(), &names);
            Some(format!("{message}. Define the command in a `[fault_commands.NAME]` table of the config file"))
        }
        Fault::Stop { hosts, version: Some(name), .. } if name != ORIGINAL_VERSION => {
            let name_text = name.escape_debug().to_string();
            let Some(version) = application.versions.get(name) else {
                let names: Vec<&str> =
                    application.versions.keys().map(String::as_str).chain([ORIGINAL_VERSION]).collect();
                let message = unknown_name_message(("version", "versions"), &name_text, &names);
                return Some(format!("{message}. Define the version in a `[versions.NAME]` table of the config file"));
            };
            let nodes: Vec<String> =
                version.services.iter().flat_map(|service| cluster.service_nodes(service, &plan.nodes)).collect();
            let host = hosts.iter().map(ToString::to_string).find(|host| !nodes.contains(host))?;
            Some(format!(
                "version `{name_text}` cannot run on `{}`; use one of its nodes: {}",
                host.escape_debug(),
                nodes.join(", ")
            ))
        }
        Fault::Reset { .. }
        | Fault::BlackHole { .. }
        | Fault::Stop { .. }
        | Fault::KillChild { .. }
        | Fault::Call { .. }
        | Fault::Exec { .. }
        | Fault::Dns { .. }
        | netsplit_nemesis::machine_fault!() => None,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn every_failure_of_every_call_is_listed_once_and_protected_services_do_not_crash() {
        let also = json!({ "db": { "command": "db", "nodes": 1 } });
        let config = json!({ "command": "api", "also": also, "application": { "never_crash": ["db"] } });
        let cluster: ProgramCluster = serde_json::from_value(config).unwrap();
        let call = |caller: &str, server: &str, request: &str, kind| ObservedCall {
            caller: caller.into(),
            server: server.into(),
            request: request.into(),
            kind,
            interval_ms: 100,
        };
        let calls = [
            call("n1", "db1", "SELECT", CallKind::Read),
            call("n1", "db1", "COMMIT", CallKind::Commit),
            call("n2", "db1", "COMMIT", CallKind::Commit),
            call("db1", "n1", "POST /hook", CallKind::Commit),
        ];
        let faults = call_faults(&calls, &cluster, &["n1", "n2", "db1"].map(str::to_owned), true);
        let texts: Vec<String> = faults.iter().map(|(fault, _)| fault.to_string()).collect();
        assert_eq!(texts.len(), 3 * CALL_FAILURES.len() - 2, "{texts:#?}");
        assert_eq!(texts[1], "connection reset that loses the response to the `COMMIT` request from n1 n2 to db1");
        assert!(texts[..6].iter().all(|text| !text.contains("SELECT")), "{texts:#?}");
        assert!(faults.iter().all(|(fault, _)| !fault.kills_processes() || fault.peers() == ["db1"]));
    }
}
