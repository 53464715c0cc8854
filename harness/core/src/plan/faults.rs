//! Generates the faults of a plan, either from the requested nemeses or from a swarm of the nemeses that the system
//! tolerates.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_nemesis::application::{APPLICATION, CALLS, COMMAND, RESET, UPGRADE};
use netsplit_nemesis::family::Family;
use netsplit_nemesis::hooks::generate_actions;
use netsplit_nemesis::leader::LEADER;
use netsplit_nemesis::message_faults::{DUPLICATION, REORDERING};
use netsplit_nemesis::operations::drop_reckless_operations;
use netsplit_nemesis::single_host::partition_from_clients;
use netsplit_nemesis::swarm::{self, SWARM, SwarmMember};
use netsplit_nemesis::target::sample_hosts;
use netsplit_nemesis::uneven_disks::{self, BUSY_DISKS, UNEVEN_DISKS};
use netsplit_nemesis::{Cluster, Nemesis, Phase, Schedule, Step, durations};
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::System;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use super::case::Case;
use super::default_mix::ScenarioLoad;
use super::{BadConfig, Config, Latency, Setting, to_millis};
use crate::deployment::Timing;
use crate::registry::Registry;

/// Ends the search for a swarm with faults, which a system that claims no faults never gets.
const MAX_SWARM_DRAWS: usize = 100;

/// The part of a deployment that plans the faults of a run, and the load and the links that suit them.
pub trait Planner {
    /// Generates the faults of a plan.
    fn generate_faults(&self, request: FaultRequest<'_>) -> Result<GeneratedFaults, BadConfig> {
        request.reject_configured_nemeses()?;
        Ok(request.generate(request.config.time_limit, None))
    }

    /// Returns whether the default faults are the scenarios of the `application` nemesis.
    fn uses_application_faults(&self) -> bool {
        false
    }

    /// Returns whether `nemesis` uses the seed as an index into its own list of scenarios, instead of drawing random faults.
    fn enumerates_scenarios(&self, nemesis: &str) -> bool {
        nemesis == APPLICATION.name
    }

    /// Returns whether the deployment has its own default for `setting`, so that a command must always state the value.
    fn varies_default(&self, _setting: Setting) -> bool {
        false
    }

    /// Returns the default nemeses of `seed`. `mix` has the nemeses that a Rust system gets, and `visit_index` is the
    /// number of earlier seeds with the same workload.
    fn default_nemeses(&self, _: &System, _seed: u64, _visit_index: u64, mix: String) -> String {
        mix
    }

    /// Returns the load that suits the `nemeses` of `seed`.
    fn default_load(&self, _: &Registry, _: &System, _seed: u64, _nemeses: &str) -> ScenarioLoad {
        let Config { time_limit, clients, rate, .. } = Config::default();
        ScenarioLoad { duration: time_limit, clients, rate }
    }

    /// Replaces the generated latency of each link that has a fixed one.
    fn fix_latencies(&self, _: &FaultRequest<'_>, _: &Timing, _: &mut [Latency]) {}

    /// Returns the number of seeds that cover every scenario, if the faults of the case are one of a list of scenarios.
    fn count_scenarios(&self, _: &Case) -> Option<u64> {
        None
    }

    /// Makes the last changes to a generated case, for scenarios that plan their requests and faults together.
    fn finish_case(&self, case: Case) -> Result<Case, BadConfig> {
        Ok(case)
    }
}

/// The faults generated for a plan.
pub struct GeneratedFaults {
    /// The nemeses selected for the swarm. Empty if the plan has no swarm.
    pub swarm: Vec<SwarmMember>,
    /// The fault schedule, with times relative to the start of the main phase.
    pub schedule: Schedule,
    /// The nodes that crash and never restart.
    pub dead_nodes: Vec<String>,
    /// The fsync latency of each node whose disk is slower than the default, in milliseconds.
    pub fsync_latencies_ms: BTreeMap<String, u64>,
}

/// Everything that the faults of a plan are generated from.
#[derive(Clone)]
pub struct FaultRequest<'a> {
    /// The seed of the run.
    pub seed: u64,
    /// The user's settings.
    pub config: &'a Config,
    /// The system under test.
    pub system: &'a System,
    /// The hosts that faults can target.
    pub cluster: Cluster,
    /// The registry in which names are resolved.
    pub registry: &'a Registry,
    /// The nemeses that the settings name.
    pub nemeses: Vec<&'static Nemesis>,
}

impl FaultRequest<'_> {
    /// Generates the faults for a phase of `length`. See [`generate_schedule`] for `timeouts`.
    pub fn generate(&self, length: Duration, timeouts: Option<&[Duration]>) -> GeneratedFaults {
        let (swarm, schedule) = self.generate_swarm_and_schedule(length, timeouts);

        let dead_nodes = if self.config.core { choose_dead_nodes(self.seed, &self.cluster) } else { Vec::new() };

        GeneratedFaults { swarm, schedule, dead_nodes, fsync_latencies_ms: self.generate_slow_disks() }
    }

    /// Draws the swarm again while its faults could not affect the run. A mix can have no member, or gaps that exceed the
    /// phase.
    fn generate_swarm_and_schedule(
        &self,
        length: Duration,
        timeouts: Option<&[Duration]>,
    ) -> (Vec<SwarmMember>, Schedule) {
        let default_gap = self.registry.node_kind().settings().fault_gap_permille;
        let nemeses: Vec<_> = self.nemeses.iter().map(|nemesis| (*nemesis, default_gap)).collect();
        let requested = generate_schedule(self.seed, &nemeses, &self.cluster, length, timeouts);
        let requested = number_steps([requested, self.action_schedule(length)].concat());
        if !self.includes(&SWARM) {
            return (Vec::new(), requested);
        }

        // Nodes talk to Redis over TCP, which hides duplicated and reordered packets.
        let can_take_effect = |step: &Step| {
            self.system.redis.is_none() || ![DUPLICATION.name, REORDERING.name].contains(&step.fault.family())
        };

        let mut rng = labeled_rng(self.seed, SWARM.name);
        let mut last_draw = (Vec::new(), Schedule::new());
        for _ in 0..MAX_SWARM_DRAWS {
            let swarm = self.generate_swarm(&mut rng);
            let schedule = number_steps([requested.clone(), self.swarm_schedule(&swarm, length, timeouts)].concat());
            if schedule.iter().any(can_take_effect) {
                return (swarm, schedule);
            }
            if !schedule.is_empty() {
                last_draw = (swarm, schedule);
            }
        }
        last_draw
    }

    fn action_schedule(&self, length: Duration) -> Schedule {
        let actions = &self.registry.hooks(self.system).actions;
        if !self.includes(&COMMAND) || actions.is_empty() {
            return Schedule::new();
        }
        let phase = Phase { length, calm_permille: 1000 };
        generate_actions(&mut labeled_rng(self.seed, COMMAND.name), &self.cluster, phase, actions)
    }

    fn swarm_schedule(&self, swarm: &[SwarmMember], length: Duration, timeouts: Option<&[Duration]>) -> Schedule {
        let with_gap = |member: &SwarmMember| {
            let nemesis = self.registry.nemesis(&member.nemesis).expect("the swarm only has registered nemeses");
            (nemesis, member.calm_permille)
        };
        let nemeses: Vec<_> = swarm.iter().map(with_gap).collect();

        let lead_in = swarm::lead_in(swarm, length);
        let mut schedule =
            generate_schedule(self.seed, &nemeses, &self.cluster, length.saturating_sub(lead_in), timeouts);
        for step in &mut schedule {
            step.at_ms += to_millis(lead_in);
        }
        schedule
    }

    /// Returns whether the settings name `nemesis`.
    pub fn includes(&self, nemesis: &Nemesis) -> bool {
        self.nemeses.iter().any(|requested| requested.name == nemesis.name)
    }

    /// Fails for a nemesis that gets its faults from a config file. Without one, it would silently inject nothing.
    pub fn reject_configured_nemeses(&self) -> Result<(), BadConfig> {
        if self.includes(&APPLICATION) {
            let reason = format!("the nemesis `{}` needs a config file; choose another nemesis", APPLICATION.name);
            return Err(BadConfig::Inconsistent(reason));
        }

        let has_actions = !self.registry.hooks(self.system).actions.is_empty();
        for nemesis in self.nemeses.iter().filter(|nemesis| nemesis.name != COMMAND.name || !has_actions) {
            if [CALLS.name, COMMAND.name, UPGRADE.name].contains(&nemesis.name)
                && let Some(family) = nemesis.families.first()
                && let Some(reason) = self.registry.node_kind().unsupported_reason(family)
            {
                return Err(BadConfig::Inconsistent(reason));
            }
        }
        Ok(())
    }

    fn generate_slow_disks(&self) -> BTreeMap<String, u64> {
        let names = [UNEVEN_DISKS.name, BUSY_DISKS.name];
        let Some(nemesis) = self.nemeses.iter().find(|nemesis| names.contains(&nemesis.name)) else {
            return BTreeMap::new();
        };

        let mut rng = labeled_rng(self.seed, nemesis.name);
        uneven_disks::generate_sync_times(&mut rng, &self.cluster, nemesis)
    }

    /// Selects the nemeses of a swarm from the families of one of the system's claims, or from all families if
    /// [`Config::beyond`] is set.
    fn generate_swarm(&self, rng: &mut ChaCha8Rng) -> Vec<SwarmMember> {
        let FaultRequest { config, system, registry, .. } = self;
        let mut allowed_families: BTreeSet<&str> = BTreeSet::new();
        if config.beyond {
            allowed_families.extend(registry.nemeses().iter().flat_map(|nemesis| nemesis.families));
        } else if let Some(claim) = system.claims.choose(rng) {
            allowed_families.extend(claim.under);
            allowed_families.extend(RESET.families.iter().filter(|family| claim.covers(family)));
        }
        allowed_families.retain(|family| *family != "none" && is_mixed_by_default(registry, family));

        swarm::generate_mix(rng, &allowed_families, &registry.swarm_nemeses())
    }
}

/// Returns whether swarms and the main faults of a seed can have faults of `family`. A seed adds its operation separately.
pub(super) fn is_mixed_by_default(registry: &Registry, family: &str) -> bool {
    if Family::is_operation(family) {
        false
    } else if registry.node_kind().settings().varies_default_mix {
        !Family::is_program_only(family)
    } else {
        !Family::is_implied(family)
    }
}

/// Selects random nodes to kill permanently, leaving the smallest possible majority alive.
fn choose_dead_nodes(seed: u64, cluster: &Cluster) -> Vec<String> {
    let node_count = cluster.nodes.len();
    sample_hosts(&mut labeled_rng(seed, "core"), &cluster.nodes, node_count - (node_count / 2 + 1))
}

/// Generates the combined schedule of `nemeses`. Each nemesis uses its own RNG stream, so adding a nemesis does not
/// change the faults of any other nemesis. If `timeouts` is given, fault durations are adapted to the timeouts of real
/// servers.
pub fn generate_schedule(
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
    drop_reckless_operations(&mut schedule, cluster);
    number_steps(schedule)
}

/// Sorts the steps by their start times and assigns consecutive IDs.
pub fn number_steps(mut schedule: Schedule) -> Schedule {
    schedule.sort_by_key(|step| step.at_ms);
    for (id, step) in (0..).zip(&mut schedule) {
        step.id = id;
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

    fn redis_swarms(seeds: std::ops::Range<u64>) -> impl Iterator<Item = Case> {
        let config = Config {
            workload: "set".into(),
            nemesis: "swarm".into(),
            time_limit: Duration::from_secs(16),
            rate: 1,
            ..Config::default()
        };
        seeds.map(move |seed| Case::generate(seed, &config, &Registry::builtin()).unwrap())
    }

    #[test]
    fn redis_swarm_never_consists_only_of_faults_hidden_by_tcp() {
        for case in redis_swarms(0..400) {
            let mut families = case.schedule.iter().map(|step| step.fault.family());
            assert!(families.any(|family| !["reordering", "duplication"].contains(&family)), "seed {}", case.seed);
        }
    }

    #[test]
    fn only_a_large_swarm_leaves_the_first_quarter_without_faults() {
        let (large, small): (Vec<_>, Vec<_>) = redis_swarms(0..40).partition(|case| case.swarm.len() > 3);
        let starts_early = |case: &Case| case.schedule[0].at_ms < case.start_ms + 4000;
        assert!(!large.is_empty() && !large.iter().any(starts_early));
        assert!(small.iter().any(starts_early));
    }

    #[test]
    fn every_swarm_has_a_fault() {
        let registry = Registry::builtin();
        for (system, seconds) in [("redis", 15), ("redis", 2), ("tables", 15), ("quorum-sloppy", 15)] {
            let config = Config {
                system: system.into(),
                workload: "set".into(),
                nemesis: "swarm".into(),
                time_limit: Duration::from_secs(seconds),
                rate: 1,
                ..Config::default()
            };
            for seed in 0..60 {
                let case = Case::generate(seed, &config, &registry).unwrap();
                assert!(!case.schedule.is_empty(), "{system} for {seconds} s, seed {seed}");
            }
        }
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
            let add_ops = operations.iter().filter(|operation| operation.f() == "add");
            let latencies = add_ops
                .filter_map(|add| Some(add.completion()?.time.saturating_sub(add.invocation().time).as_millis()));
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
        for operation in operations.iter().filter(|operation| operation.f() == "add") {
            let (Some(node), Some(completion)) = (&operation.invocation().node, operation.completion()) else {
                continue;
            };
            let latency = completion.time.saturating_sub(operation.invocation().time);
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
