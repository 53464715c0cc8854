//! Generates a plan from a seed: its operations, its network, its timing and its faults.
//!
//! Each part draws from its own labeled random stream, so a change to one part leaves the others as they are.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::data::DataType;
use netsplit_nemesis::hooks::THRESHOLDS;
use netsplit_nemesis::idle_periods::{IDLE_PERIODS, generate_idle_periods};
use netsplit_nemesis::{NONE, Nemesis};
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::{Level, Offer};
use netsplit_workloads::link_api::{self, LINK_API};
use netsplit_workloads::op::keys;
use netsplit_workloads::retarget::WITHOUT_CLICK;
use netsplit_workloads::{Script, Workload, WorkloadShape, quiet};
use rand::RngExt;

use super::case::build_cluster;
use super::default_mix::{describe_untestable_model, is_example};
use super::faults::FaultRequest;
use super::latency::{required_timeout_scale, scale_for_timeout};
use super::{BadConfig, Config, Latency, Plan, limits, to_millis};
use crate::deployment::{OuterPhases, Timing};
use crate::hooks::Threshold;
use crate::registry::Registry;
use crate::variant::Variant;

/// The share of reads that take a separate read path. The others test that it agrees with the path of the writes.
const READS_WITHOUT_CLICK_PERCENT: u32 = 80;

/// The chance that a seed makes a threshold small. One small threshold can keep a run from crossing another.
const SMALL_THRESHOLD_PERCENT: u32 = 75;

/// More than the longest round trip between two nodes, in which a batch can carry a single key.
const CATCH_UP_TIME_PER_KEY: Duration = Duration::from_millis(40);

/// The number of links that one client can create in the normal setup time.
const LINKS_IN_SETUP_TIME: usize = 9;

/// Two round trips between the nodes, and a sync of a slow disk.
const TIME_PER_EXTRA_LINK: Duration = Duration::from_millis(400);

pub(super) fn generate_plan(seed: u64, config: &Config, registry: &Registry) -> Result<Plan, BadConfig> {
    // A name such as `quorum:nodes=3` overrides the number of nodes.
    let named_count = registry.variant(&config.system, None)?.node_count();
    let config = &Config { nodes: named_count.unwrap_or(config.nodes), ..config.clone() };
    config.validate(registry)?;

    let variant = registry.variant(&config.system, Some(config.nodes))?;
    let workload = registry.workload(&config.workload)?;
    if let Some(model) = config.model.filter(|model| !model.is_refutable_by(workload)) {
        return Err(BadConfig::Inconsistent(describe_untestable_model(registry, variant.system, workload, model)));
    }

    let nodes = registry.deployment().node_names(config.nodes);
    let cluster = build_cluster(variant.system, &nodes);
    let requested = registry.parse_nemesis_list(&config.nemesis)?;
    let generator = Generator { seed, config, registry, variant, workload, nemeses: &requested };

    let shape = WorkloadShape {
        nodes: registry.deployment().client_facing_nodes(&nodes),
        clients: config.clients,
        length: config.time_limit,
        rate: config.rate,
    };
    let mut latencies = config.latency.generate(seed, &cluster);

    // The operations of a long run take the most time to plan, so the other limits are checked first.
    let tick_ms = generator.timing(&latencies, &OuterPhases::default()).tick_ms;
    limits::check_host_ticks(to_millis(config.time_limit) / tick_ms, nodes.len())?;
    let request = FaultRequest { seed, config, system: variant.system, cluster, registry, nemeses: requested.clone() };
    let faults = registry.deployment().generate_faults(request.clone())?;
    limits::check_fault_count(&faults.schedule)?;

    let scripts = generator.scripts(&shape);
    let phases = generator.outer_phases(&shape, &scripts);
    let thresholds = generator.small_thresholds();
    let mut timing = generator.timing(&latencies, &phases);
    timing.settle_time += generator.catch_up_time(&thresholds, &scripts);
    if let Some(time) = config.model.and_then(|model| registry.node_kind().settle_time_for(model.level()?)) {
        timing.settle_time = timing.settle_time.max(time);
    }

    registry.deployment().fix_latencies(&request, &timing, &mut latencies);

    let mut plan = Plan {
        format: super::FORMAT,
        seed,
        config: Some(Config { system: variant.system.name.into(), nemesis: join_names(&requested), ..config.clone() }),
        system: variant.system.name.into(),
        model: config.model,
        workload: workload.name.into(),
        nemesis: generator.fault_names(),
        thresholds,
        redis: config.redis,
        deployment: registry.deployment().clone(),
        nodes,
        tick_ms: timing.tick_ms,
        latencies,
        start_ms: 0,
        length_ms: to_millis(config.time_limit),
        quiet_ms: to_millis(timing.settle_time),
        recovery_ms: to_millis(timing.recovery_time),
        deadline_ms: to_millis(timing.request_timeout),
        retries_requests: workload.can_use_any_node() && !registry.node_kind().settings().may_redirect_requests,
        setup: phases.setup,
        past_traffic: None,
        scripts,
        finale: phases.final_ops,
        quiet_phase: phases.quiet_phase,
        finale_nodes: phases.final_nodes,
        swarm: faults.swarm,
        schedule: faults.schedule,
        normal_sync_ms: None,
        syncs_ms: faults.fsync_latencies_ms,
        dead: faults.dead_nodes,
    };
    plan.finale_nodes.retain(|node| !plan.dead.contains(node));
    // A cluster that has lost nodes for good need not accept every request.
    if !plan.dead.is_empty() {
        plan.quiet_phase.clear();
    }
    plan.move_main_phase(to_millis(timing.startup_time));
    Ok(plan)
}

fn join_names(nemeses: &[&Nemesis]) -> String {
    let names: Vec<&str> = nemeses.iter().map(|nemesis| nemesis.name).collect();
    if names.is_empty() { NONE.name.to_owned() } else { names.join(",") }
}

/// The inputs that the parts of a plan share.
struct Generator<'a> {
    seed: u64,
    config: &'a Config,
    registry: &'a Registry,
    variant: Variant,
    workload: &'static Workload,
    nemeses: &'a [&'static Nemesis],
}

impl Generator<'_> {
    /// Returns the names of the nemeses, without those that only select thresholds.
    fn fault_names(&self) -> String {
        let thresholds = &self.registry.hooks(self.variant.system).thresholds;
        let mut nemeses = self.nemeses.to_vec();
        nemeses.retain(|nemesis| nemesis.name != THRESHOLDS.name);
        nemeses.retain(|nemesis| thresholds.iter().all(|threshold| threshold.nemesis.name != nemesis.name));
        join_names(&nemeses)
    }

    /// Returns the thresholds that the nemeses name, and a random choice of the others for the nemesis `thresholds`.
    fn small_thresholds(&self) -> BTreeMap<String, usize> {
        let is_requested = |name: &str| self.nemeses.iter().any(|nemesis| nemesis.name == name);
        let rng = &mut labeled_rng(self.seed, THRESHOLDS.name);

        let mut values = BTreeMap::new();
        for threshold in &self.registry.hooks(self.variant.system).thresholds {
            // A value in the system's name takes precedence.
            if self.variant.parameters.get(&threshold.parameter).is_some() {
                continue;
            }
            let is_drawn = is_requested(THRESHOLDS.name) && rng.random_ratio(SMALL_THRESHOLD_PERCENT, 100);
            if is_drawn || is_requested(threshold.nemesis.name) {
                values.insert(threshold.parameter.name.to_owned(), threshold.small);
            }
        }
        values
    }

    /// Generates the operations of each client in the main phase.
    fn scripts(&self, shape: &WorkloadShape) -> Vec<Script> {
        let mut scripts = self.registry.node_kind().generate_scripts(self.workload, self.seed, shape);

        if self.workload.name == LINK_API.name {
            link_api::restrict(&mut scripts, self.variant.system.offers);
        }

        // This nemesis injects no fault. It silences the clients instead.
        if self.nemeses.iter().any(|nemesis| nemesis.name == IDLE_PERIODS.name) {
            let mut rng = labeled_rng(self.seed, IDLE_PERIODS.name);
            let periods = generate_idle_periods(&mut rng, to_millis(shape.length));
            for script in &mut scripts {
                script.retain(|op| !periods.iter().any(|period| period.contains(&op.at_ms)));
            }
        }

        if self.has_separate_read_path() {
            let mut rng = labeled_rng(self.seed, WITHOUT_CLICK);
            let reads = scripts.iter_mut().flatten().filter(|planned| planned.op.f == "read");
            for read in reads.filter(|_| rng.random_ratio(READS_WITHOUT_CLICK_PERCENT, 100)) {
                read.op.args = vec![WITHOUT_CLICK.into()];
            }
        }

        scripts
    }

    /// Returns whether the workload reads links, and the system's name chooses how they are read. A read that counts a
    /// click is also a write, so it would bypass that choice.
    fn has_separate_read_path(&self) -> bool {
        self.workload.data_type() == Some(DataType::Register)
            && self.workload.needs.contains(&Offer::Links)
            && self.variant.system.offers.contains(&Offer::Count)
            && self.variant.parameters.0.iter().any(|(name, _)| *name == "reads")
    }

    fn outer_phases(&self, shape: &WorkloadShape, scripts: &[Script]) -> OuterPhases {
        if let Some(phases) = self.registry.node_kind().generate_outer_phases(self.workload, self.seed, shape) {
            return phases;
        }

        let mut offers = self.variant.system.offers.to_vec();
        offers.extend(is_example(self.registry, self.variant.system.name).then_some(link_api::EXAMPLE_API));
        OuterPhases {
            setup: (self.workload.setup)(scripts),
            final_ops: (self.workload.finale)(scripts),
            quiet_phase: quiet::requests(self.workload, &offers, &shape.nodes, scripts),
            final_nodes: shape.nodes.clone(),
        }
    }

    /// Returns the lengths of the phases and the timeouts, which grow with the latency of the network.
    fn timing(&self, latencies: &[Latency], phases: &OuterPhases) -> Timing {
        let node_kind = self.registry.node_kind();
        let has_setup = !phases.setup.is_empty();
        let local_timing = node_kind.timing(self.config.rate, self.config.clients, has_setup);

        let scale = match self.variant.request_timeout() {
            Some(timeout) => scale_for_timeout(timeout, latencies),
            None => required_timeout_scale(latencies),
        };
        let mut timing = self.variant.adapt_timing(node_kind.scale_timing(local_timing, scale));

        // A longer run has more links, and the clients must create all of them.
        if self.workload.needs.contains(&Offer::Links) {
            let setup_clients = self.config.clients.min(node_kind.settings().max_setup_clients);
            let links_per_client = phases.setup.len().div_ceil(setup_clients);
            let extra_links = u32::try_from(links_per_client.saturating_sub(LINKS_IN_SETUP_TIME)).unwrap_or(u32::MAX);
            timing.startup_time += (TIME_PER_EXTRA_LINK * scale).saturating_mul(extra_links);
        }
        timing
    }

    /// Returns the extra time that replicas need to converge if they exchange their keys in small batches. The final
    /// reads of a linearizable system do not depend on that.
    fn catch_up_time(&self, small_thresholds: &BTreeMap<String, usize>, scripts: &[Script]) -> Duration {
        let is_changed = |threshold: &Threshold| {
            small_thresholds.contains_key(threshold.parameter.name)
                || self.variant.parameters.get(&threshold.parameter).is_some()
        };
        let is_linearizable = self.variant.system.claims.iter().all(|claim| claim.level == Level::Linearizable);
        if is_linearizable || !self.registry.hooks(self.variant.system).thresholds.iter().any(is_changed) {
            return Duration::ZERO;
        }

        // In other workloads, such as a set, each operation can create a small key, and a batch has at least two.
        let has_key_per_object = matches!(self.workload.data_type(), Some(DataType::Register | DataType::Counter));
        let key_count =
            if has_key_per_object { keys(scripts).len() } else { scripts.iter().map(Vec::len).sum::<usize>() / 2 };
        let key_count = u32::try_from(key_count).unwrap_or(u32::MAX);
        CATCH_UP_TIME_PER_KEY.saturating_mul(key_count).min(2 * self.config.time_limit)
    }
}
