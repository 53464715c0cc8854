//! Defines the kinds of runs in a comparison, and generates their plans.

use std::time::Duration;

use netsplit_checker::data::DataType;
use netsplit_nemesis::{NONE, Step};

use super::attack;
use super::client_view::ClientRegions;
use super::conditions;
use super::failures::{self, Failure, power_loss, whole_ms};
use super::load::Load;
use super::probes::{self, cut_off, set_faults};
use super::regions::Placement;
use super::requests::{self, DEFAULT_RATE, Mix, SET_WORKLOAD};
use super::settings::{ComparedSystem, Settings};
use super::situation::{Interest, Situation};
use super::traffic::{Planner, has_registers};
use crate::plan::case::Case;
use crate::plan::{BadConfig, Config, MANUAL_NEMESIS, schedule};

/// Explains to a reader which hosts the faults affect.
pub const PLACEMENT_DEFINITION: &str = "Availability is measured in long partitions that cut off the largest minority \
    of the nodes, while clients can still reach every node. Each seed repeats the partition until every host, including the \
    leader or the Redis server, has been on the minority side. A range sums each seed's worst run and each seed's best run.";

/// The shortest period without faults before a host fails.
const MIN_WARM_UP: Duration = Duration::from_millis(1500);

/// The length of a blackout. It ends the run, so no later write hides a loss.
const BLACKOUT_MS: u64 = 100;

/// The factor by which a fault is extended if a system with unknown timeouts has not failed over in time.
const EXTENSION: u32 = 4;

/// The time by which the faults of a schedule file must end, unless the runs are longer anyway.
const MAX_SCHEDULE_LENGTH: Duration = Duration::from_mins(10);

/// The name of [`Scenario::Attack`].
pub(crate) const ATTACK_NAME: &str = "attack";

/// The faults and the purpose of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "each variant describes its only field")]
pub enum Scenario {
    /// Measures latency.
    NoFaults,
    /// Measures availability while these hosts are partitioned from the rest.
    Partition { minority: Vec<String> },
    /// Measures the pause in steady reads and updates while this host is powered off. The run has no verdict.
    HostFailure { host: String },
    /// The same for a system without keys to read and update. The run has only the writes of its workload.
    WriteOutage { host: String },
    /// Looks for lost writes after all hosts lose power at once.
    Blackout,
    /// Looks for anomalies under one nemesis.
    RandomFaults { nemesis: String },
    /// Tries to refute the system's claim at a high request rate. Each system gets its own workloads, so the run
    /// contributes only a verdict.
    Stress { nemesis: String },
    /// Measures how stale reads are at each time after a write.
    Staleness,
    /// Measures whether clients see their own writes: those of one region without nodes, or else those of all others.
    OwnWrites { distant_region: Option<usize> },
    /// Looks for lost writes when two nodes update a key in quick succession.
    Overwrites,
    /// The same while one clock is ahead. The run has no verdict, and only shows whether the design relies on clocks.
    SkewedOverwrites,
    /// Measures how long nodes are outdated after these hosts were partitioned from the rest.
    Convergence { minority: Vec<String> },
    /// Measures the recovery from the loss of all hosts of a region. The run has no verdict.
    RegionLoss { hosts: Vec<String> },
    /// Measures the recovery from the loss of these two hosts. The run has no verdict.
    DoubleFailure { hosts: Vec<String> },
    /// Measures a study's workload under one nemesis.
    Nemesis { nemesis: String },
    /// Measures a study's workload under the faults of the schedule file with this path.
    Schedule { path: String },
    /// Tries to refute a required property of a study's winner, with the links and the faults of `netsplit run`.
    Attack { nemesis: String },
}

impl Scenario {
    /// Returns the name of the scenario's kind in files.
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Scenario::NoFaults => "no-faults",
            Scenario::Partition { .. } => "partition",
            Scenario::HostFailure { .. } | Scenario::WriteOutage { .. } => "host-failure",
            Scenario::Overwrites => "overwrites",
            Scenario::SkewedOverwrites => "skewed-overwrites",
            Scenario::Blackout => "blackout",
            Scenario::RandomFaults { .. } => "random-faults",
            Scenario::Stress { .. } => "stress",
            Scenario::Staleness => "staleness",
            Scenario::OwnWrites { .. } => "own-writes",
            Scenario::Convergence { .. } => "convergence",
            Scenario::RegionLoss { .. } => "region-loss",
            Scenario::DoubleFailure { .. } => "two-node-loss",
            Scenario::Nemesis { .. } => "nemesis",
            Scenario::Schedule { .. } => "schedule",
            Scenario::Attack { .. } => ATTACK_NAME,
        }
    }

    /// Returns whether the run's requests are chosen to provoke anomalies, so that they must not enter the counts.
    pub(crate) fn is_uncounted(&self) -> bool {
        matches!(
            self,
            Scenario::Stress { .. }
                | Scenario::Attack { .. }
                | Scenario::Staleness
                | Scenario::OwnWrites { .. }
                | Scenario::Convergence { .. }
        )
    }

    /// Returns whether the run measures times that a coarse tick or a constant latency would distort.
    fn needs_exact_times(&self, settings: &Settings) -> bool {
        let has_latencies = *self != Scenario::Blackout && self.situation(settings).is_some();
        has_latencies || matches!(self, Scenario::Staleness | Scenario::OwnWrites { .. })
    }

    /// Returns the situation that the run measures. Other runs probe for one figure or search for anomalies.
    pub(crate) fn situation(&self, settings: &Settings) -> Option<Situation> {
        match self {
            Scenario::NoFaults => Some(Situation::Healthy),
            Scenario::Partition { .. } => Some(Situation::Partition),
            Scenario::HostFailure { .. } | Scenario::WriteOutage { .. } => Some(Situation::NodeLoss),
            Scenario::DoubleFailure { .. } => Some(Situation::TwoNodeLoss),
            Scenario::RegionLoss { .. } => Some(Situation::RegionLoss),
            Scenario::Blackout => Some(Situation::PowerLoss),
            Scenario::Nemesis { nemesis } => Some(Situation::Nemesis(nemesis.clone())),
            Scenario::Schedule { path } => Some(Situation::Schedule(path.clone())),
            Scenario::RandomFaults { nemesis } => match Situation::from_name(nemesis) {
                Situation::PowerLoss => Some(Situation::PowerLoss),
                // The run has the standard mix, which is the workload unless a study has its own.
                situation @ Situation::Nemesis(_) if settings.traffic.is_none() => Some(situation),
                _ => None,
            },
            _ => None,
        }
    }

    /// Returns whether the run queries the remaining hosts for the writes from before a failure.
    pub(super) fn looks_for_vanished_writes(&self, settings: &Settings) -> bool {
        match self {
            Scenario::HostFailure { .. } => settings.interest_in(&Situation::NodeLoss).is_some(),
            Scenario::DoubleFailure { .. } | Scenario::RegionLoss { .. } => true,
            _ => false,
        }
    }

    /// Returns whether the run powers off a host or a region to measure the pause.
    pub fn is_failure(&self) -> bool {
        matches!(
            self,
            Scenario::HostFailure { .. }
                | Scenario::WriteOutage { .. }
                | Scenario::DoubleFailure { .. }
                | Scenario::RegionLoss { .. }
        )
    }

    /// Returns the nemesis that generates the scenario's random faults.
    pub(crate) fn nemesis(&self) -> &str {
        match self {
            Scenario::RandomFaults { nemesis }
            | Scenario::Stress { nemesis }
            | Scenario::Nemesis { nemesis }
            | Scenario::Attack { nemesis } => nemesis,
            _ => NONE.name,
        }
    }

    /// Returns the hosts that are partitioned off or powered off.
    pub(crate) fn hosts(&self) -> &[String] {
        match self {
            Scenario::Partition { minority } | Scenario::Convergence { minority } => minority,
            Scenario::RegionLoss { hosts } | Scenario::DoubleFailure { hosts } => hosts,
            Scenario::HostFailure { host } | Scenario::WriteOutage { host } => std::slice::from_ref(host),
            _ => &[],
        }
    }

    /// Returns the long partitions. Actions get none, because their requests can go to any service.
    pub(super) fn partitions(case: &Case) -> Vec<Scenario> {
        if case.runs_actions() {
            return Vec::new();
        }
        [Scenario::minority_partitions(case), Scenario::service_partitions(case)].concat()
    }

    /// Returns a partition for each host of an application that does not serve clients, such as its database.
    fn service_partitions(case: &Case) -> Vec<Scenario> {
        let Some(cluster) = case.plan.cluster.as_ref().filter(|cluster| cluster.is_application()) else {
            return Vec::new();
        };
        let nodes = case.client_facing_nodes();
        let mut hosts = case.cluster().hosts();
        hosts.retain(|host| !nodes.contains(host) && !cluster.is_job_node(host));

        // Two nodes have no minority, but one of them can lose the other hosts.
        if nodes.len() == 2 && !hosts.is_empty() {
            hosts.push(nodes[0].clone());
        }
        hosts.into_iter().map(|host| Scenario::Partition { minority: vec![host] }).collect()
    }

    /// Returns partitions that together put every host on the minority side, including the leader, whichever node that
    /// is. A cluster of fewer than three nodes has no minority.
    fn minority_partitions(case: &Case) -> Vec<Scenario> {
        let nodes = case.client_facing_nodes();
        let minority_size = nodes.len().saturating_sub(1) / 2;
        if minority_size == 0 {
            return Vec::new();
        }
        // Supporting hosts, such as Redis or the Sentinels, are spread over the sites of the nodes.
        let mut sites: Vec<Vec<String>> = nodes.iter().map(|node| vec![node.clone()]).collect();
        for (index, host) in case.cluster().hosts().into_iter().filter(|host| !nodes.contains(host)).enumerate() {
            sites[index % nodes.len()].push(host);
        }
        let first_sites = (0..nodes.len()).step_by(minority_size).map(|first| first.min(nodes.len() - minority_size));
        first_sites
            .map(|first| Scenario::Partition { minority: sites[first..first + minority_size].concat() })
            .collect()
    }

    /// Returns the hosts that can lose power. There are none if the system does not support power loss.
    pub fn fallible_hosts(case: &Case) -> Vec<String> {
        if case.node_kind().unsupported_reason("power-loss").is_some() {
            return Vec::new();
        }
        let is_job = |host: &str| case.plan.cluster.as_ref().is_some_and(|config| config.is_job_node(host));
        case.cluster().hosts().into_iter().filter(|host| !is_job(host)).collect()
    }
}

/// One run of an experiment.
#[derive(Clone, Debug)]
pub struct Run {
    pub(crate) scenario: Scenario,
    pub(crate) workload: String,
    /// The repetition of the experiment that the run belongs to.
    pub(crate) seed: u64,
    /// Whether the run belongs to the first repetition, which the charts show.
    pub(crate) has_first_seed: bool,
    /// The seed of the run's plan.
    pub(crate) plan_seed: u64,
    /// The length of the failure, if the run only repeats a failover and therefore ends early.
    pub(crate) short_fault: Option<Duration>,
    /// Whether the fault lasts longer than usual, because the usual length showed no failover.
    pub(crate) is_extended: bool,
}

impl Run {
    /// Creates a run of repetition `seed`, whose plan is generated from `plan_seed`.
    pub fn new(scenario: Scenario, workload: &str, seed: u64, plan_seed: u64) -> Run {
        Run {
            scenario,
            workload: workload.to_owned(),
            seed,
            has_first_seed: seed == 0,
            plan_seed,
            short_fault: None,
            is_extended: false,
        }
    }

    /// Returns the length of the run's long fault.
    pub(super) fn fault_length(&self, settings: &Settings) -> Duration {
        if self.is_extended {
            return EXTENSION * settings.fault_length();
        }
        self.short_fault.unwrap_or_else(|| settings.fault_length())
    }

    /// Returns the settings from which the run's plan starts.
    pub fn config(&self, compared_system: &ComparedSystem, settings: &Settings) -> Config {
        let ComparedSystem { system, registry, .. } = compared_system;
        let fault_length = self.fault_length(settings);
        let configured_rate = registry.cluster().and_then(|cluster| cluster.rate);
        Config {
            system: system.name.to_owned(),
            workload: self.workload.clone(),
            nemesis: self.scenario.nemesis().to_owned(),
            nodes: settings.nodes.unwrap_or_else(|| Config::default_nodes(registry)),
            time_limit: match self.scenario {
                Scenario::NoFaults => fault_length,
                // A probe sets its own length.
                Scenario::Staleness
                | Scenario::OwnWrites { .. }
                | Scenario::Overwrites
                | Scenario::SkewedOverwrites
                | Scenario::Convergence { .. }
                | Scenario::HostFailure { .. }
                | Scenario::DoubleFailure { .. }
                | Scenario::Schedule { .. }
                | Scenario::RegionLoss { .. } => Duration::from_secs(1),
                // The seeds hit different phases of a periodic fsync.
                Scenario::Blackout => fault_length / 3 + Duration::from_millis(BLACKOUT_MS + self.seed * 370 % 1000),
                Scenario::Partition { .. } => fault_length.saturating_add(fault_length / 2),
                Scenario::WriteOutage { .. } => fault_length.saturating_add(MIN_WARM_UP.max(fault_length / 5)),
                Scenario::RandomFaults { .. }
                | Scenario::Stress { .. }
                | Scenario::Nemesis { .. }
                | Scenario::Attack { .. } => settings.duration,
            },
            rate: match self.scenario {
                Scenario::WriteOutage { .. } => write_only_rate(&self.workload),
                Scenario::Stress { .. } => configured_rate.unwrap_or(Config::default().rate),
                _ => configured_rate.unwrap_or(DEFAULT_RATE),
            },
            latency: settings.latency,
            ..Config::default()
        }
    }

    /// Generates the run's plan.
    pub fn plan(&self, compared_system: &ComparedSystem, settings: &Settings) -> Result<Case, BadConfig> {
        self.plan_with_clients(compared_system, settings).map(|(case, _)| case)
    }

    /// Generates the run's plan, and returns the regions of its clients too.
    pub(super) fn plan_with_clients(
        &self,
        compared_system: &ComparedSystem,
        settings: &Settings,
    ) -> Result<(Case, ClientRegions), BadConfig> {
        let config = self.config(compared_system, settings);
        if matches!(self.scenario, Scenario::Attack { .. }) {
            return Ok((attack::plan(compared_system, self.plan_seed, config)?, ClientRegions::default()));
        }

        let mut case = Case::generate(self.plan_seed, &config, &compared_system.registry)?;
        let is_stress = matches!(self.scenario, Scenario::Stress { .. });
        // A real program keeps the clients of its config, and faults that suit its timeouts.
        if !is_stress && !compared_system.is_real() {
            conditions::apply(&mut case, &config)?;
        }
        if let Scenario::Schedule { path } = &self.scenario {
            apply_schedule(&mut case, path, settings)?;
        }
        let placement = Placement::new(&case, settings.regions.as_ref())?;
        if settings.regions.is_some() {
            let client_region = match self.scenario {
                Scenario::OwnWrites { distant_region } => distant_region,
                _ => None,
            };
            placement.set_latencies(&mut case.plan, self.scenario.needs_exact_times(settings), client_region);
        }
        if (settings.regions.is_some() || settings.disk_sync.is_some()) && self.scenario.needs_exact_times(settings) {
            case.plan.tick_ms = 1;
        }
        if let Some(sync_ms) = settings.sync_ms() {
            for host in case.cluster().hosts() {
                case.plan.syncs_ms.entry(host).or_insert(sync_ms);
            }
        }
        let clients = if is_stress {
            ClientRegions::default()
        } else {
            self.plan_requests(&mut case, &placement, compared_system, settings)
        };
        if requests::lacks_updates(&case) {
            requests::replace_updates(&mut case.plan);
        }
        if settings.regions.is_some() && !is_stress && !compared_system.is_real() {
            conditions::shorten_setup(&mut case);
        }
        Ok((Case::from_plan(case.plan, &case.registry)?, clients))
    }

    fn load(&self, compared_system: &ComparedSystem, settings: &Settings) -> Load {
        let interest = self.scenario.situation(settings).and_then(|situation| settings.interest_in(&situation));
        let is_requested = interest == Some(Interest::Limited) || self.scenario.hosts().is_empty();
        let may_cache = compared_system.has_cache() || !compared_system.is_example();

        let needs_whole_workload = self.short_fault.is_none() && (is_requested || may_cache);
        Load {
            interval: settings.request_interval(),
            whole_workload: settings.traffic.filter(|_| needs_whole_workload),
        }
    }

    /// Sets the faults and the requests of the scenario.
    fn plan_requests(
        &self,
        case: &mut Case,
        placement: &Placement,
        compared_system: &ComparedSystem,
        settings: &Settings,
    ) -> ClientRegions {
        let failure = Failure { length: self.fault_length(settings), load: self.load(compared_system, settings) };
        let fault_ms = whole_ms(failure.length);
        let planner = Planner::new(case, placement);
        match (&self.scenario, settings.traffic) {
            (Scenario::NoFaults, Some(traffic)) => return traffic.apply(planner, settings.timeout_scale()),
            (Scenario::Staleness, traffic) => {
                return probes::plan_staleness(planner, traffic.unwrap_or_default().rate, settings.timeout_scale());
            }
            (Scenario::OwnWrites { distant_region }, _) => return probes::plan_own_writes(planner, *distant_region),
            (Scenario::Convergence { minority }, _) => return probes::plan_convergence(planner, minority, fault_ms),
            (Scenario::Overwrites, _) => return probes::plan_overwrites(planner, false),
            (Scenario::SkewedOverwrites, _) => return probes::plan_overwrites(planner, true),
            (Scenario::Nemesis { .. } | Scenario::Schedule { .. }, _) => {
                return failures::plan_scheduled_faults(planner, failure.load);
            }
            (scenario, _) if scenario.looks_for_vanished_writes(settings) => {
                return failures::plan_permanent_loss(planner, scenario.hosts(), failure);
            }
            (Scenario::HostFailure { .. }, _) => {
                return failures::plan_host_failure(planner, self.scenario.hosts(), failure);
            }
            (Scenario::Partition { minority }, _) => {
                let partition = cut_off(case, minority);
                set_faults(case, vec![partition], fault_ms / 4, fault_ms);
            }
            (Scenario::WriteOutage { host }, _) => add_write_outage(case, host, fault_ms),
            (Scenario::Blackout, _) => add_blackout(case),
            _ => {}
        }
        replace_compare_and_sets(case);
        let is_latency_run = self.scenario == Scenario::NoFaults;
        if requests::is_shortener(compared_system) && self.workload != SET_WORKLOAD {
            let mix = if is_latency_run { Mix::Latency } else { Mix::Everything };
            mix.apply(&mut case.plan, case.system);
        } else if !compared_system.is_real() && !is_latency_run && requests::has_plain_requests(case) {
            let timeout_ms = case.deadline_ms;
            requests::assign_clients(&mut case.plan, timeout_ms);
        }
        match &self.scenario {
            Scenario::Partition { minority } if settings.traffic.is_some() && has_registers(&self.workload) => {
                failures::plan_partition(Planner::new(case, placement), minority, failure)
            }
            _ => ClientRegions::default(),
        }
    }
}

/// Returns the workload for runs that have only writes. The set workload spreads its writes over all shards.
pub fn write_only_workload(compared_system: &ComparedSystem) -> &'static str {
    match compared_system.registry.first_supported_workload(compared_system.system) {
        Some(workload) if !compared_system.supports(SET_WORKLOAD) => workload.name,
        _ => SET_WORKLOAD,
    }
}

/// Returns the rate at which a workload generates about [`DEFAULT_RATE`] writes per second.
pub fn write_only_rate(workload: &str) -> u32 {
    if workload == SET_WORKLOAD { DEFAULT_RATE } else { 2 * DEFAULT_RATE }
}

/// Removes all reads, including the final reads. A workload without writes keeps its requests.
pub fn keep_only_writes(Case { plan, workload, .. }: &mut Case) {
    plan.finale.clear();
    plan.quiet_ms = 0;
    if plan.scripts.iter().flatten().all(|request| (workload.pure)(&request.op)) {
        return;
    }
    for script in &mut plan.scripts {
        script.retain(|request| !(workload.pure)(&request.op));
    }
}

/// Replaces the faults with those of a schedule file, whose times count from the start of the main phase.
fn apply_schedule(case: &mut Case, path: &str, settings: &Settings) -> Result<(), BadConfig> {
    let named = settings.situations.iter().find(|named| named.situation.name() == path);
    let text = &named.expect("only a named schedule gets a run").schedule_text;
    let max_length = settings.duration.max(MAX_SCHEDULE_LENGTH);
    let file = schedule::read(text, &case.cluster(), max_length)
        .map_err(|error| BadConfig::Inconsistent(format!("{path}: {error}")))?;

    let plan = &mut case.plan;
    let end_ms = file.schedule.iter().map(Step::ends_ms).max().unwrap_or(whole_ms(settings.duration));
    if end_ms > whole_ms(max_length) {
        let limit = humantime::format_duration(max_length);
        let reason = format!("{path}: a fault ends after {limit}; end it earlier, or increase --duration");
        return Err(BadConfig::Inconsistent(reason));
    }

    plan.length_ms = plan.start_ms + end_ms;
    plan.schedule = file.schedule.into_iter().map(|step| Step { at_ms: plan.start_ms + step.at_ms, ..step }).collect();
    if plan.cluster.is_none() {
        for Step { fault, .. } in &mut plan.schedule {
            *fault = fault.with_targets(conditions::adapt_targets(fault.targets(), case.system, &plan.nodes[0]));
        }
    }
    plan.syncs_ms = file.syncs_ms;
    MANUAL_NEMESIS.clone_into(&mut plan.nemesis);
    Ok(())
}

fn add_write_outage(case: &mut Case, host: &str, length_ms: u64) {
    let fault = power_loss(&[host.to_owned()]);
    set_faults(case, vec![fault], case.length_ms - case.start_ms - length_ms, length_ms);
    keep_only_writes(case);
    let other_nodes = case.plan.finale_nodes.iter().filter(|node| *node != host).cycle();
    for (request, other_node) in
        case.plan.scripts.iter_mut().flatten().filter(|request| request.node == host).zip(other_nodes)
    {
        request.node.clone_from(other_node);
    }
}

fn add_blackout(case: &mut Case) {
    let fault = power_loss(&Scenario::fallible_hosts(case));
    let at_ms = case.length_ms - case.start_ms - BLACKOUT_MS;
    set_faults(case, vec![fault], at_ms, BLACKOUT_MS);
}

/// Turns the compare-and-sets of a register workload into plain writes. A history records a mismatch as a failure,
/// which would count as unavailability. The stress runs keep their compare-and-sets.
fn replace_compare_and_sets(case: &mut Case) {
    if case.workload.data_type() != Some(DataType::Register) {
        return;
    }
    for request in case.plan.scripts.iter_mut().flatten().filter(|request| request.op.f == "cas") {
        "write".clone_into(&mut request.op.f);
        request.op.args = request.op.args.pop().into_iter().collect();
    }
}
