//! Generates the faults of a plan, either from the requested nemeses or from a swarm of the nemeses that the system
//! tolerates.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_nemesis::family::Family;
use netsplit_nemesis::leader::LEADER;
use netsplit_nemesis::message_faults::{DUPLICATION, LOSS, REORDERING};
use netsplit_nemesis::single_host::partition_from_clients;
use netsplit_nemesis::swarm::{self, SWARM, SwarmMember};
use netsplit_nemesis::target::sample_hosts;
use netsplit_nemesis::uneven_disks::{self, BUSY_DISKS, UNEVEN_DISKS};
use netsplit_nemesis::{Cluster, Nemesis, Phase, Schedule, durations};
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::System;
use rand::seq::IndexedRandom;

use super::application::SeedScenario;
use super::targeting::Targeting;
use super::{BadConfig, Config, outages, program_faults, to_millis};
use crate::builtin::APPLICATION;
use crate::deployment::Server;
use crate::registry::Registry;

/// The minimum time during which clients write data that must survive the first fault.
const DURABLE_WRITES_TIME: Duration = Duration::from_secs(5);

/// The faults generated for a plan.
pub(crate) struct GeneratedFaults {
    /// The nemeses selected for the swarm. Empty if the plan has no swarm.
    pub(crate) swarm: Vec<SwarmMember>,
    /// The fault schedule, with times relative to the start of the main phase.
    pub(crate) schedule: Schedule,
    /// The nodes that crash and never restart.
    pub(crate) dead_nodes: Vec<String>,
    /// The fsync latency of each node whose disk is slower than the default, in milliseconds.
    pub(crate) fsync_latencies_ms: BTreeMap<String, u64>,
}

impl GeneratedFaults {
    /// Generates the faults for `seed`.
    pub(crate) fn generate(
        seed: u64,
        config: &Config,
        system: &System,
        cluster: &Cluster,
        registry: &Registry,
    ) -> Result<GeneratedFaults, BadConfig> {
        let requested_nemeses = registry.parse_nemesis_list(&config.nemesis)?;
        let has_swarm = requested_nemeses.iter().any(|nemesis| nemesis.name == SWARM.name);
        let swarm = if has_swarm { generate_swarm(seed, system, config.beyond, registry) } else { Vec::new() };
        let fault_gap_permille = registry.deployment().settings().fault_gap_permille;
        let with_default_rate = |nemesis: &&'static Nemesis| (*nemesis, fault_gap_permille);
        let member = |member: &SwarmMember| {
            let nemesis = registry.nemesis(&member.nemesis).expect("the swarm only has registered nemeses");
            (nemesis, member.calm_permille)
        };
        let nemeses: Vec<(&Nemesis, u32)> =
            requested_nemeses.iter().map(with_default_rate).chain(swarm.iter().map(member)).collect();
        let timeouts = registry.deployment().server().map(Server::timeouts);
        let min_fault_time = Config::default().time_limit.min(config.time_limit / 4);
        let lead_in = lead_in(registry).min(config.time_limit.saturating_sub(min_fault_time));
        let phase_length = config.time_limit.saturating_sub(lead_in);
        let mut schedule = generate_schedule(seed, &nemeses, cluster, phase_length, timeouts.as_deref());
        if let Some(programs) = registry.cluster().filter(|_| timeouts.is_some()) {
            outages::fill_empty_sides(&mut schedule, &cluster.hosts(), &mut labeled_rng(seed, "empty sides"));
            // The built-in servers keep the faults with which their published results were measured.
            if programs.file.is_some() && programs.application.topology.is_none() {
                outages::limit_outages(&mut schedule, &cluster.hosts(), phase_length);
                outages::leave_time_to_serve(&mut schedule, &cluster.hosts(), phase_length, programs.start);
            }
        }
        for step in &mut schedule {
            step.at_ms += to_millis(lead_in);
        }
        if requested_nemeses.iter().any(|nemesis| nemesis.name == APPLICATION.name) {
            let programs = registry.cluster().filter(|_| timeouts.is_some()).ok_or_else(|| {
                BadConfig::Inconsistent("the nemesis `application` needs a config file; choose another nemesis".into())
            })?;
            let scenario = SeedScenario::choose(seed, programs, system, &cluster.nodes);
            schedule.extend(scenario.schedule(config.time_limit, cluster, registry));
        }
        program_faults::add_configured(
            &mut schedule,
            seed,
            &requested_nemeses,
            config.time_limit,
            registry,
            &cluster.nodes,
        )
        .map_err(BadConfig::Inconsistent)?;
        let targeting = Targeting::new(registry.cluster(), &cluster.nodes);
        let schedule = number_steps(targeting.restrict(schedule, &mut labeled_rng(seed, "targets")));
        let mut dead_nodes = if config.core { choose_dead_nodes(seed, cluster) } else { Vec::new() };
        dead_nodes.retain(|node| targeting.may_stop(node));
        let disk_nemesis =
            requested_nemeses.iter().find(|nemesis| [UNEVEN_DISKS.name, BUSY_DISKS.name].contains(&nemesis.name));
        let generate_sync_latencies = |disk_nemesis: &&Nemesis| {
            uneven_disks::generate_sync_times(&mut labeled_rng(seed, disk_nemesis.name), cluster, disk_nemesis)
        };
        let mut fsync_latencies_ms = disk_nemesis.map(generate_sync_latencies).unwrap_or_default();
        fsync_latencies_ms.retain(|node, _| targeting.may_target(node));
        Ok(GeneratedFaults { swarm, schedule, dead_nodes, fsync_latencies_ms })
    }
}

/// Returns the fault-free time at the start of the main phase. If the config allows the loss of recent writes, an
/// earlier fault could not destroy anything that must survive.
pub(super) fn lead_in(registry: &Registry) -> Duration {
    let max_loss = registry.cluster().and_then(|cluster| cluster.application.recovery.as_ref()?.max_data_loss);
    max_loss.map_or(Duration::ZERO, |max_loss| max_loss + DURABLE_WRITES_TIME.max(max_loss / 3))
}

/// Selects the nemeses of a swarm from the families of one of the system's claims, or from all families if
/// `include_unclaimed` is set.
fn generate_swarm(seed: u64, system: &System, include_unclaimed: bool, registry: &Registry) -> Vec<SwarmMember> {
    let mut rng = labeled_rng(seed, SWARM.name);
    let allowed_families: BTreeSet<&str> = if include_unclaimed {
        registry.nemeses().iter().flat_map(|nemesis| nemesis.families.iter().copied()).collect()
    } else {
        let claim = system.claims.choose(&mut rng);
        claim.into_iter().flat_map(|claim| claim.under.iter().copied()).collect()
    };
    // Swarms have no nemeses for the families that only real programs can have.
    let is_in_swarms = |family: &&str| *family != "none" && !Family::is_program_only(family);
    let allowed_families: BTreeSet<&str> = allowed_families.into_iter().filter(is_in_swarms).collect();
    let mut members = swarm::generate_mix(&mut rng, &allowed_families, &registry.swarm_nemeses());
    let is_hidden_by_tcp = |member: &SwarmMember| HIDDEN_BY_TCP.iter().any(|nemesis| nemesis.name == member.nemesis);
    if system.redis.is_some()
        && !members.is_empty()
        && members.iter().all(is_hidden_by_tcp)
        && allowed_families.contains(LOSS.name)
    {
        members.push(SwarmMember { nemesis: LOSS.name.to_owned(), calm_permille: 1000 });
    }
    members
}

/// The nemeses whose effects TCP hides. Nodes talk to Redis over TCP, so a run with only these nemeses would test
/// nothing.
const HIDDEN_BY_TCP: [Nemesis; 2] = [DUPLICATION, REORDERING];

/// Selects random nodes to kill permanently, leaving the smallest possible majority alive.
fn choose_dead_nodes(seed: u64, cluster: &Cluster) -> Vec<String> {
    let node_count = cluster.nodes.len();
    sample_hosts(&mut labeled_rng(seed, "core"), &cluster.nodes, node_count - (node_count / 2 + 1))
}

/// Generates the combined schedule of `nemeses`. Each nemesis uses its own RNG stream, so adding a nemesis does not
/// change the faults of any other nemesis. If `timeouts` is given, fault durations are adapted to the timeouts of real
/// servers.
pub(crate) fn generate_schedule(
    seed: u64,
    nemeses: &[(&Nemesis, u32)],
    cluster: &Cluster,
    phase_length: Duration,
    timeouts: Option<&[Duration]>,
) -> Schedule {
    let mut schedule: Schedule = nemeses
        .iter()
        .flat_map(|(nemesis, fault_gap_permille)| {
            let phase = Phase { length: phase_length, calm_permille: *fault_gap_permille };
            let rng = &mut labeled_rng(seed, nemesis.name);
            // If a server cannot report its leader, the node that last acknowledged a write counts as the leader.
            let has_leader =
                cluster.leads || timeouts.is_some() && cluster.nodes.len() > 1 && nemesis.name == LEADER.name;
            let steps = (nemesis.schedule)(rng, &Cluster { leads: has_leader, ..cluster.clone() }, phase);
            match timeouts {
                Some(timeouts) => durations::vary_durations(rng, nemesis, steps, timeouts, phase_length),
                None => steps,
            }
        })
        .collect();
    if let [host] = cluster.hosts().as_slice() {
        schedule = partition_from_clients(schedule, host);
    }
    number_steps(schedule)
}

/// Sorts the steps by their start times and assigns consecutive IDs.
pub(super) fn number_steps(mut schedule: Schedule) -> Schedule {
    schedule.sort_by_key(|step| step.at_ms);
    for (id, step) in schedule.iter_mut().enumerate() {
        step.id = u32::try_from(id).expect("a schedule is short");
    }
    schedule
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::time::Duration;

    use crate::plan::case::Case;
    use crate::plan::{Config, Plan};
    use crate::registry::Registry;
    use crate::simulate;

    #[test]
    fn redis_swarm_never_consists_only_of_faults_hidden_by_tcp() {
        let registry = Registry::builtin();
        let swarms = (0..300)
            .map(|seed| super::generate_swarm(seed, &netsplit_systems::shortener::redis::REDIS, false, &registry));
        let mut loss_added_count = 0;
        for swarm in swarms {
            let names: Vec<&str> = swarm.iter().map(|member| member.nemesis.as_str()).collect();
            let hidden_count = names.iter().filter(|name| ["reordering", "duplication"].contains(name)).count();
            assert!(hidden_count == 0 || hidden_count < names.len(), "{names:?}");
            loss_added_count +=
                u32::from(hidden_count > 0 && hidden_count + 1 == names.len() && names.last() == Some(&"loss"));
        }
        assert!(loss_added_count > 0, "no seed needed the extra `loss` nemesis");
    }

    #[test]
    fn redis_writes_wait_for_fsync() {
        let min_add_latency_ms = |redis_fsync_ms: u64| {
            let config = Config {
                workload: "set".into(),
                nemesis: "none".into(),
                time_limit: Duration::from_secs(2),
                ..Config::default()
            };
            let case = Case::generate(1, &config, &Registry::builtin()).expect("the names are known");
            let fsync_latencies_ms = BTreeMap::from([("redis".to_owned(), redis_fsync_ms)]);
            let case = case
                .with_plan(Plan { syncs_ms: fsync_latencies_ms, ..case.plan.clone() })
                .expect("a slow disk is valid");
            let history = simulate::run(&case).expect("the simulated Redis needs no engine").history;
            let operations = history.operations().expect("every completion has an invocation");
            let add_ops = operations.iter().filter(|operation| &*operation.invocation.f == "add");
            let latencies =
                add_ops.filter_map(|add| Some(add.completion?.time.saturating_sub(add.invocation.time).as_millis()));
            latencies.min().expect("the workload has adds")
        };
        let (fast_ms, slow_ms) = (min_add_latency_ms(6), min_add_latency_ms(50));
        assert!(fast_ms < 50 && slow_ms >= 50, "{fast_ms} and {slow_ms} ms");
    }

    #[test]
    fn slow_disk_delays_writes_only_on_its_own_node() {
        let config = Config {
            system: "crdt".into(),
            workload: "set".into(),
            nemesis: "uneven-disks".into(),
            time_limit: Duration::from_secs(3),
            ..Config::default()
        };
        let case = Case::generate(1, &config, &Registry::builtin()).expect("the names are known");
        assert!(!case.syncs_ms.is_empty(), "`uneven-disks` slows some disks");
        let fsync_latencies_ms = BTreeMap::from([("n2".to_owned(), 60)]);
        let case =
            case.with_plan(Plan { syncs_ms: fsync_latencies_ms, ..case.plan.clone() }).expect("a slow disk is valid");
        let recording = simulate::run(&case).expect("the system needs no engine");
        let operations = recording.history.operations().expect("every completion has an invocation");
        let mut min_latencies: BTreeMap<&str, Duration> = BTreeMap::new();
        for operation in operations.iter().filter(|operation| &*operation.invocation.f == "add") {
            let (Some(node), Some(completion)) = (&operation.invocation.node, operation.completion) else { continue };
            let latency = completion.time.saturating_sub(operation.invocation.time);
            min_latencies.entry(node).and_modify(|min| *min = latency.min(*min)).or_insert(latency);
        }
        for node in &case.nodes {
            let (latency, sync_ms) = (min_latencies[node.as_str()], case.syncs_ms.get(node).copied());
            // A request takes at most three ticks each way.
            let expected_range =
                Duration::from_millis(sync_ms.unwrap_or(6))..Duration::from_millis(sync_ms.unwrap_or(6) + 40);
            assert!(
                expected_range.contains(&latency),
                "{node}, with an fsync latency of {sync_ms:?} ms, responded after {latency:?}"
            );
        }
    }
}
