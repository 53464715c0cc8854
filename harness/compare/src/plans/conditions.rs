//! Gives all simulated systems the same link latencies and faults for a seed.
//!
//! A nemesis makes other random choices if a cluster has a Redis server or a leader. The conditions are therefore
//! generated for a reference cluster that has both. A fault that targets one of them then hits the system's *central
//! host*: its Redis server, or else its leader, or else its first node.

use std::time::Duration;

use netsplit_core::variant::Variant;
use netsplit_nemesis::partition::{BRIDGE, MAJORITIES_RING};
use netsplit_nemesis::{Fault, Target};
use netsplit_runtime::node::REDIS_HOST;
use netsplit_runtime::system::{BASELINE_FAULTS, Claim, Level, System};
use netsplit_systems::shortener::redis::REDIS;
use netsplit_workloads::set::SET;

use super::{Probe, Scenario};
use crate::inputs::ComparisonSettings;
use crate::inputs::regions::{Jitter, Placement};
use crate::plan::case::Case;
use crate::plan::{BadConfig, Config, LinkLatency, Plan};

static REFERENCE: System = System {
    name: "comparison-reference",
    leads: true,
    claims: &[Claim { level: Level::Linearizable, under: BASELINE_FAULTS, weakened: false }],
    ..REDIS
};

static REFERENCE_WITHOUT_REDIS: System = System { redis: None, ..REFERENCE };

/// The jitter that lets a read overtake the replication of a write.
const ADDED_JITTER: Duration = Duration::from_millis(2);

/// Replaces the link latencies and the faults of `case`, which was generated from `config`.
pub(super) fn apply(case: &mut Case, config: &Config) -> Result<(), BadConfig> {
    let mut reference = generate_reference(case, config, &REFERENCE)?;
    // These partitions give each host a role. Without the host in its middle, a bridge would be a complete partition.
    let nemeses = case.registry.parse_nemesis_list(&config.nemesis)?;
    let needs_all_hosts = nemeses.iter().any(|nemesis| [BRIDGE.name, MAJORITIES_RING.name].contains(&nemesis.name));
    if needs_all_hosts && case.system.redis.is_none() {
        let mut without_redis = generate_reference(case, config, &REFERENCE_WITHOUT_REDIS)?;
        without_redis.move_main_phase(reference.start_ms);
        reference.schedule = without_redis.schedule;
    }

    let variant = case.variant();
    let Case { plan, system, .. } = case;
    copy_timing(plan, &reference, &variant);
    reference.move_main_phase(plan.start_ms);
    plan.latencies = reference.latencies;
    plan.syncs_ms = reference.syncs_ms;
    plan.swarm = reference.swarm;
    plan.schedule = reference.schedule;
    for step in &mut plan.schedule {
        // A fault that waits for an fsync would start later, and so be shorter, on nodes that store nothing.
        step.mid_sync &= step.fault.targets().iter().any(Target::is_message_endpoint);
        step.fault = step.fault.with_targets(adapt_targets(step.fault.targets(), system, &plan.nodes[0]));
    }
    if system.redis.is_none() {
        plan.latencies.retain(|link| link.a != REDIS_HOST && link.b != REDIS_HOST);
        plan.syncs_ms.remove(REDIS_HOST);
        plan.schedule.iter_mut().for_each(|step| remove_redis_from_sides(&mut step.fault, &plan.nodes[0]));
        plan.schedule.retain(|step| !step.fault.is_noop());
    }
    Ok(())
}

fn generate_reference(case: &Case, config: &Config, system: &'static System) -> Result<Plan, BadConfig> {
    let registry = case.registry.clone().with_system(system).with_only_workload(&SET);
    let config = Config { system: system.name.into(), workload: SET.name.into(), rate: 1, ..config.clone() };
    Ok(Case::generate(case.seed, &config, &registry)?.plan)
}

/// Copies the timeouts and the lengths of the phases, which follow the slowest link. A system's parameters can lengthen
/// the phases and set the timeout.
fn copy_timing(plan: &mut Plan, reference: &Plan, variant: &Variant) {
    let needed = |own_ms: u64| if variant.parameters.is_empty() { 0 } else { own_ms };
    let unscaled_setup_ms = if plan.setup.is_empty() { 0 } else { plan.start_ms / u64::from(plan.timeout_scale()) };
    plan.move_main_phase(reference.start_ms.max(unscaled_setup_ms).max(needed(plan.start_ms)));
    plan.quiet_ms = reference.quiet_ms.max(needed(plan.quiet_ms));
    plan.recovery_ms = reference.recovery_ms.max(needed(plan.recovery_ms));
    if variant.request_timeout().is_none() {
        plan.deadline_ms = reference.deadline_ms;
    }
}

/// Gives the links and the disks the times of the deployment. A run that reports no time keeps coarse ticks and constant
/// latencies, which are cheaper to simulate.
pub(super) fn set_links_and_disks(
    case: &mut Case,
    scenario: &Scenario,
    placement: &Placement,
    settings: &ComparisonSettings,
) {
    let reports_times = match scenario {
        Scenario::Probe(_) => scenario.hosts().is_empty(),
        _ => scenario.is_in_table(settings),
    };

    if settings.regions.is_some() {
        let mut placement = placement.clone();
        if scenario.adds_jitter() {
            placement.regions.jitter = Jitter::Fixed(ADDED_JITTER);
        }
        let client_region = match scenario {
            Scenario::Probe(Probe::OwnWrites { distant_region, .. }) => *distant_region,
            _ => None,
        };
        placement.set_latencies(&mut case.plan, reports_times, client_region);
    } else if reports_times {
        vary_links(case, settings.latency);
    }

    if reports_times && (settings.regions.is_some() || settings.disk_sync.is_some()) {
        case.plan.tick_ms = 1;
    }
    case.plan.normal_sync_ms = settings.sync_ms();
}

/// Gives every link the whole range of latencies, so that a median describes the design and not the links of one seed.
/// A latency that the config of a real program prescribes stays as it is.
fn vary_links(case: &mut Case, range: LinkLatency) {
    if case.node_kind().timing(1, 1, false).node_link_ms.is_some() {
        return;
    }

    let step_ms = usize::try_from(LinkLatency::default().least_ms).expect("a tick is short");
    for link in &mut case.plan.latencies {
        let latencies_ms = if link.ms.max() == 0 { 0..=0 } else { range.least_ms..=range.most_ms };
        link.ms = latencies_ms.step_by(step_ms).collect();
    }
}

/// Starts the main phase earlier. A setup normally leaves time for faults and retries, but in a comparison it needs only a
/// few round trips, and perhaps an election.
pub(super) fn shorten_setup(case: &mut Case) {
    let second_ms = 1000 * u64::from(case.timeout_scale());
    if case.start_ms < 3 * second_ms {
        return;
    }
    let saved_ms = if case.system.leads { second_ms } else { 2 * second_ms };
    case.plan.move_main_phase(case.plan.start_ms - saved_ms);
}

/// Replaces targets that the system does not have with its central host.
pub(super) fn adapt_targets(targets: &[Target], system: &System, first_node: &str) -> Vec<Target> {
    let exists = |target: &&Target| match target {
        Target::Leader | Target::NextLeader => system.leads,
        Target::Host(host) => host != REDIS_HOST || system.redis.is_some(),
        Target::Sender | Target::Receiver => true,
    };
    let existing_targets: Vec<Target> = targets.iter().filter(exists).cloned().collect();
    if !existing_targets.is_empty() {
        existing_targets
    } else if system.redis.is_some() {
        vec![Target::Host(REDIS_HOST.to_owned())]
    } else if system.leads {
        vec![Target::Leader]
    } else {
        vec![Target::Host(first_node.to_owned())]
    }
}

/// Removes the Redis host from a partition. If it was alone on its side, `substitute` takes its place.
fn remove_redis_from_sides(fault: &mut Fault, substitute: &str) {
    let sides: Vec<&mut Vec<String>> = match fault {
        Fault::Cut { sides, .. } | Fault::Flap { sides, .. } => sides.iter_mut().collect(),
        Fault::OneWay { from, to } => vec![from, to],
        Fault::CutLinks { links, .. } => return links.retain(|(a, b)| a != REDIS_HOST && b != REDIS_HOST),
        _ => return,
    };
    let needs_substitute = sides.iter().any(|side| **side == [REDIS_HOST]);
    for side in sides {
        if *side == [REDIS_HOST] {
            *side = vec![substitute.to_owned()];
        } else {
            side.retain(|host| host != REDIS_HOST && !(needs_substitute && host == substitute));
        }
    }
}
