//! Lists the runs of one system and executes them.

use std::collections::BTreeSet;
use std::io;
use std::ops::Range;

use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_checker::History;
use netsplit_core::config::application::action_record::ACTIONS_WORKLOAD;
use netsplit_core::judge::assessment::DISAGREEMENT;
use netsplit_nemesis::power::POWER_LOSS;
use netsplit_nemesis::uneven_disks::{BUSY_DISKS, UNEVEN_DISKS};
use netsplit_nemesis::{Fault, NONE, Target};
use netsplit_workloads::crowd::CROWD;
use netsplit_workloads::retarget::RETARGET;

use super::estimate::to_ms;
use super::follow_up::{FollowUp, Source};
use super::observation::{CompletedRun, Observation};
use super::plan_seeds::{Group, HEALTHY_RUNS};
use super::probes::{session_regions, set_faults};
use super::profile::Profile;
use super::regions::Placement;
use super::requests;
use super::scenario::{Run, Scenario, write_only_workload};
use super::settings::{ComparedSystem, Settings};
use super::situation::{Interest, Situation};
use super::traffic::has_registers;
use crate::pipeline::Trial;
use crate::plan::BadConfig;
use crate::plan::case::Case;
use crate::plan::default_mix::choose_workload_and_nemeses;
use crate::simulate::{self, SimulationError};

impl Run {
    /// Returns the run that an experiment performs under the first of its nemeses.
    pub fn under_first_nemesis(nemesis: &str, workload: &str, seed: u64) -> Run {
        Run::new(Scenario::RandomFaults { nemesis: nemesis.into() }, workload, seed, Group::Search(0).plan_seed(seed))
    }
}

/// Stores the history of the run with this number.
pub type Save<'a> = &'a (dyn Fn(usize, &History) -> io::Result<()> + Sync);

/// The reason why a run could not be measured.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum MeasureError {
    /// The plan of a run is invalid.
    #[error(transparent)]
    Plan(#[from] BadConfig),
    /// A run could not be executed.
    #[error(transparent)]
    Simulation(#[from] SimulationError),
    /// A history could not be saved.
    #[error("cannot save a history: {0}")]
    Save(#[from] io::Error),
    /// netsplit's checker and porcupine-rs reached opposite verdicts on this run.
    #[error("{DISAGREEMENT}")]
    Disagreement(Box<Trial>),
}

/// The planned runs of one system.
#[derive(Clone)]
pub struct Experiment {
    compared_system: ComparedSystem,
    settings: Settings,
    /// A run without faults, which shows the hosts of the cluster.
    sample: Case,
    placement: Placement,
    /// The workloads of the system. The first one measures latency and availability.
    workloads: Vec<&'static str>,
    runs: Vec<Run>,
}

impl Experiment {
    /// Lists all runs. Invalid settings are reported here, before any run starts.
    pub fn plan(compared_system: ComparedSystem, settings: &Settings) -> Result<Experiment, BadConfig> {
        Experiment::plan_from(0, compared_system, settings)
    }

    /// Like [`Experiment::plan`], but the seeds start at `first_seed`.
    pub fn plan_from(
        first_seed: u64,
        compared_system: ComparedSystem,
        settings: &Settings,
    ) -> Result<Experiment, BadConfig> {
        let compared_system = compared_system.with_timeout_scale(settings.timeout_scale());
        let workloads = choose_workloads(&compared_system, settings)?;
        let settings = &settings.for_variant(&compared_system.registry.variant(compared_system.system.name, None)?);

        let sample_run = Run::new(Scenario::NoFaults, workloads[0], 0, 0);
        let sample = sample_run.plan(&compared_system, settings)?;
        let placement = Placement::new(&sample, settings.regions.as_ref())?;
        // A claim can depend on the number of nodes.
        let compared_system = ComparedSystem { system: sample.system, ..compared_system }.with_regions(&placement)?;

        let mut experiment =
            Experiment { compared_system, settings: settings.clone(), sample, placement, workloads, runs: Vec::new() };
        let runs = (first_seed..first_seed + settings.seeds).flat_map(|seed| experiment.runs_of_seed(seed));
        experiment.runs = runs.map(|run| Run { has_first_seed: run.seed == first_seed, ..run }).collect();
        experiment.validate(first_seed + 1)?;
        Ok(experiment)
    }

    /// Generates the plans of the seeds below `end_seed`. They are not kept, because many seeds would fill the memory.
    pub(crate) fn validate(&self, end_seed: u64) -> Result<(), BadConfig> {
        let mut runs = self.runs.iter().take_while(|run| run.seed < end_seed);
        runs.try_for_each(|run| run.plan(&self.compared_system, &self.settings).map(drop))
    }

    fn runs_of_seed(&self, seed: u64) -> Vec<Run> {
        let workloads = &self.workloads;
        let mut runs = Vec::new();
        let mut add = |group: Group, scenarios: &[Scenario], workloads: &[&str]| {
            for &workload in workloads {
                let new_run = |scenario| Run::new(scenario, workload, seed, group.plan_seed(seed));
                runs.extend(scenarios.iter().cloned().map(new_run));
            }
        };

        for number in 0..HEALTHY_RUNS {
            add(Group::Healthy(number), &[Scenario::NoFaults], &workloads[..1]);
        }
        add(Group::Partitions, &self.partitions(), workloads);

        let hosts = Scenario::fallible_hosts(&self.sample).into_iter();
        if has_registers(workloads[0]) {
            let failures: Vec<Scenario> = hosts.map(|host| Scenario::HostFailure { host }).collect();
            add(Group::HostFailures, &failures, &workloads[..1]);
        } else {
            let outages: Vec<Scenario> = hosts.map(|host| Scenario::WriteOutage { host }).collect();
            add(Group::HostFailures, &outages, &[write_only_workload(&self.compared_system)]);
        }

        let nemeses = &self.settings.nemeses;
        for (number, nemesis) in nemeses.iter().enumerate() {
            add(Group::Search(number), &[Scenario::RandomFaults { nemesis: nemesis.clone() }], workloads);
        }
        for (number, (nemesis, workload)) in (nemeses.len()..).zip(self.stress_tests(seed)) {
            add(Group::Search(number), &[Scenario::Stress { nemesis }], &[&workload]);
        }

        add(Group::Blackout, &[Scenario::Blackout], self.blackout_workload().as_slice());
        if has_registers(workloads[0]) {
            for (scenario, group) in self.probes() {
                add(group, &[scenario], &workloads[..1]);
            }
            add(Group::NamedSituations, &self.named_situations(), &workloads[..1]);
        }
        runs
    }

    /// Returns the nemesis and the workload of each stress run.
    fn stress_tests(&self, seed: u64) -> Vec<(String, String)> {
        let ComparedSystem { system, registry, .. } = &self.compared_system;
        let (rotated_workload, _) = choose_workload_and_nemeses(registry, system, seed, (None, Some(NONE.name)));

        let mut tests = vec![(self.claimed_nemesis(seed).to_owned(), rotated_workload)];
        if self.compared_system.supports(CROWD.name) {
            tests.push((self.crowd_nemesis(seed), CROWD.name.to_owned()));
        }
        tests
    }

    /// Returns the scenarios of the situations that no other run measures.
    fn named_situations(&self) -> Vec<Scenario> {
        let mut scenarios = Vec::new();
        for situation in self.settings.all_situations() {
            match situation {
                Situation::Nemesis(nemesis) if self.settings.traffic.is_some() => {
                    scenarios.push(Scenario::Nemesis { nemesis });
                }
                Situation::Schedule(path) => scenarios.push(Scenario::Schedule { path }),
                Situation::TwoNodeLoss => {
                    let hosts = Scenario::fallible_hosts(&self.sample);
                    for (index, first) in hosts.iter().enumerate() {
                        let pairs = hosts[index + 1..].iter().map(|second| vec![first.clone(), second.clone()]);
                        scenarios.extend(pairs.map(|hosts| Scenario::DoubleFailure { hosts }));
                    }
                }
                _ => {}
            }
        }
        scenarios
    }

    /// Returns the faults for the crowd workload. Slow disks keep a write on only some nodes while the crowd reads it.
    fn crowd_nemesis(&self, seed: u64) -> String {
        let disks = if self.compared_system.system.leads { BUSY_DISKS } else { UNEVEN_DISKS };
        let nemesis = self.claimed_nemesis(seed + 1);
        let with_disks = if nemesis == NONE.name { disks.name.to_owned() } else { format!("{nemesis}+{}", disks.name) };

        if self.is_claimed(&with_disks) { with_disks } else { nemesis.to_owned() }
    }

    /// Returns the workload of the run in which all hosts lose power, if the system gets such a run.
    fn blackout_workload(&self) -> Option<&str> {
        let is_required = self.settings.interest_in(&Situation::PowerLoss) > Some(Interest::Shown)
            && !Scenario::fallible_hosts(&self.sample).is_empty();
        // A parameter that gives up durability must show its cost.
        if !is_required && !self.is_claimed(POWER_LOSS.name) && !self.compared_system.has_parameters() {
            return None;
        }

        let workload = write_only_workload(&self.compared_system);
        let data_type = self.compared_system.registry.workload(workload).ok()?.data_type();
        // The rules of an application decide whether it has lost data.
        (data_type.is_some() || workload == ACTIONS_WORKLOAD).then_some(workload)
    }

    /// Returns the long partitions. If the hosts are in several regions, each region in turn is isolated.
    fn partitions(&self) -> Vec<Scenario> {
        let sites = self.placement.sites();
        if sites.len() == 1 {
            return Scenario::partitions(&self.sample);
        }
        sites.into_iter().map(|minority| Scenario::Partition { minority }).collect()
    }

    /// Returns the scenarios that read and update keys at planned times, each with its group.
    fn probes(&self) -> Vec<(Scenario, Group)> {
        let mut probes = Vec::new();
        if !requests::lacks_updates(&self.sample) {
            probes.push((Scenario::Overwrites, Group::Overwrites));
            if self.sample.node_kind().unsupported_reason("skew").is_none() {
                probes.push((Scenario::SkewedOverwrites, Group::Overwrites));
            }
        }
        if !self.settings.is_detailed {
            return probes;
        }
        probes.push((Scenario::Staleness, Group::Staleness));
        let groups: BTreeSet<_> = session_regions(&self.placement).map(|(_, distant_region)| distant_region).collect();
        probes.extend(
            groups.into_iter().map(|distant_region| (Scenario::OwnWrites { distant_region }, Group::OwnWrites)),
        );
        let minorities = self.partitions().into_iter().map(|partition| partition.hosts().to_vec());
        probes.extend(minorities.map(|minority| (Scenario::Convergence { minority }, Group::Convergence)));
        if self.placement.regions.list.len() > 1 && !Scenario::fallible_hosts(&self.sample).is_empty() {
            probes.extend(
                self.placement.sites().into_iter().map(|hosts| (Scenario::RegionLoss { hosts }, Group::RegionLosses)),
            );
        }
        probes
    }

    /// Rotates through the requested nemeses that the system's claims cover. Other faults cannot refute a claim.
    fn claimed_nemesis(&self, turn: u64) -> &str {
        let claimed: Vec<&String> = self.settings.nemeses.iter().filter(|nemesis| self.is_claimed(nemesis)).collect();
        let index = usize::try_from(turn).ok().and_then(|turn| turn.checked_rem(claimed.len()));
        index.map_or(NONE.name, |index| claimed[index])
    }

    fn is_claimed(&self, nemesis: &str) -> bool {
        let parts = self.compared_system.registry.parse_nemesis_list(nemesis).unwrap_or_default();
        let families: Vec<&str> = parts.iter().flat_map(|nemesis| nemesis.families).copied().collect();
        self.compared_system.system.claim_under(&families).is_some()
    }

    /// Keeps only the runs of some scenarios.
    #[must_use]
    pub fn filter(mut self, is_wanted: impl Fn(&Scenario) -> bool) -> Experiment {
        self.runs.retain(|run| is_wanted(&run.scenario));
        self
    }

    /// Returns the heading of the system's column.
    pub fn label(&self) -> &str {
        &self.compared_system.label
    }

    pub(crate) fn runs(&self) -> &[Run] {
        &self.runs
    }

    /// Returns the number of planned runs.
    pub fn run_count(&self) -> usize {
        self.runs.len()
    }

    /// Executes the runs, and passes the number and the history of each run to `save`.
    pub fn run(&self, jobs: &Jobs<'_>, save: Save<'_>) -> Result<Profile, JobsError<MeasureError>> {
        let mut observations = self.observe_all(&self.runs, 0, jobs, save)?;

        // A fault can hide the symptoms of a wrong setup, which would then look like anomalies.
        let healthy_runs: Vec<&Observation> =
            observations.iter().filter(|observation| observation.run.scenario == Scenario::NoFaults).collect();
        if !healthy_runs.is_empty() && healthy_runs.iter().all(|run| run.inconclusive_reason.is_some()) {
            observations = observations.into_iter().map(Observation::into_inconclusive).collect();
        }

        Ok(Profile {
            compared_system: self.compared_system.clone(),
            settings: self.settings.clone(),
            workload: self.sample.workload.name,
            nodes: self.sample.client_facing_nodes().len(),
            hosts: self.sample.cluster().hosts().len(),
            placement: self.placement.clone(),
            observations,
        })
    }

    /// Adds runs to `profile` for the figures that come from `sources`. The seeds of `round` count from the first seed.
    pub(crate) fn follow_up(
        &self,
        profile: &mut Profile,
        sources: &BTreeSet<Source>,
        round: Range<usize>,
        jobs: &Jobs<'_>,
        save: Save<'_>,
    ) -> Result<(), JobsError<MeasureError>> {
        let follow_up = FollowUp::new(profile, sources);
        if follow_up.is_empty() {
            return Ok(());
        }

        let seeds: Vec<u64> = round.map(|offset| follow_up.first_seed + offset as u64).collect();
        let silent_jobs = Jobs { progress: &|_, _| (), ..*jobs };
        let runs = silent_jobs.try_map(&seeds, |seed| self.select_runs(&follow_up, *seed))?;

        self.add_runs(profile, &runs.concat(), jobs, save)
    }

    /// Executes further runs, and adds them to `profile`.
    pub(crate) fn add_runs(
        &self,
        profile: &mut Profile,
        runs: &[Run],
        jobs: &Jobs<'_>,
        save: Save<'_>,
    ) -> Result<(), JobsError<MeasureError>> {
        let observations = self.observe_all(runs, profile.observations.len(), jobs, save)?;
        profile.observations.extend(observations);
        Ok(())
    }

    /// Returns the runs of `seed` that `follow_up` needs.
    fn select_runs(&self, follow_up: &FollowUp<'_>, seed: u64) -> Result<Vec<Run>, MeasureError> {
        let mut selected_runs = Vec::new();

        // The runs of one plan seed have the same leader.
        for group in self.runs_of_seed(seed).chunk_by(|a, b| a.plan_seed == b.plan_seed) {
            let first = &group[0];
            let needs_leader = follow_up.needs_leader()
                && first.scenario.is_failure()
                && follow_up.select(first.clone(), None).is_some();
            let leader = if needs_leader { self.find_leader(first)? } else { None };

            selected_runs.extend(group.iter().filter_map(|run| follow_up.select(run.clone(), leader.as_ref())));
        }
        Ok(selected_runs)
    }

    /// Simulates the beginning of a run without its requests, and returns the node that then leads.
    fn find_leader(&self, run: &Run) -> Result<Option<String>, MeasureError> {
        const LENGTH_MS: u64 = 100;
        let mut case = run.plan(&self.compared_system, &self.settings)?;
        set_faults(&mut case, vec![Fault::PowerLoss { hosts: vec![Target::Leader], torn_permille: 0 }], 0, LENGTH_MS);
        case.plan.length_ms = case.start_ms + LENGTH_MS;
        case.plan.setup.clear();
        case.plan.scripts = vec![Vec::new()];
        let recording = simulate::run(&Case::from_plan(case.plan, &case.registry)?)?;
        Ok(recording.impacts.values().find_map(|impact| impact.hosts.first().cloned()))
    }

    fn observe_all(
        &self,
        runs: &[Run],
        first_number: usize,
        jobs: &Jobs<'_>,
        save: Save<'_>,
    ) -> Result<Vec<Observation>, JobsError<MeasureError>> {
        let numbered_runs: Vec<(usize, &Run)> = (first_number..).zip(runs).collect();
        jobs.try_map(&numbered_runs, |&(number, run)| {
            let mut observation = self.observe(run, number, save)?;
            while let Some(longer_run) = self.lengthen(&observation) {
                observation = self.observe(&longer_run, number, save)?;
            }
            Ok(observation)
        })
    }

    /// Returns the run with a longer fault, if its fault may have ended too early to show the failover.
    fn lengthen(&self, Observation { run, pause, experience, .. }: &Observation) -> Option<Run> {
        let pause = match run.scenario {
            Scenario::Partition { .. } if self.settings.traffic.is_some() => experience.pause()?,
            _ => pause.as_ref()?.estimate(),
        };
        let length = run.fault_length(&self.settings);
        if run.is_extended || pause.value <= to_ms(length / 2) {
            return None;
        }
        if length < self.settings.fault_length() {
            return Some(Run { short_fault: Some(self.settings.fault_length()), ..run.clone() });
        }

        // The default length outlasts the timeouts of an example.
        let may_fail_over = self.has_substitute(run.scenario.hosts()) && !self.compared_system.is_example();
        may_fail_over.then(|| Run { is_extended: true, ..run.clone() })
    }

    /// Returns whether another host could take over from `failed_hosts`. An application's only database has no such
    /// host.
    fn has_substitute(&self, failed_hosts: &[String]) -> bool {
        let is_only_server = |host: &String| {
            let image_of = |host: &str| self.sample.plan.cluster.as_ref()?.service_definition(host)?.image.as_ref();
            image_of(host).is_some()
                && self.sample.nodes.iter().all(|other| other == host || image_of(other) != image_of(host))
        };
        let has_other_node = self.placement.nodes.iter().any(|(node, _)| !failed_hosts.contains(node));
        has_other_node && !self.sample.runs_actions() && !failed_hosts.iter().all(is_only_server)
    }

    fn observe(&self, run: &Run, number: usize, save: Save<'_>) -> Result<Observation, MeasureError> {
        let (case, clients) = run.plan_with_clients(&self.compared_system, &self.settings)?;
        let trial = Trial::run(case)?;

        let completed_run = CompletedRun {
            run,
            trial: &trial,
            placement: &self.placement,
            settings: &self.settings,
            clients: &clients,
        };

        let history = completed_run.history();
        save(number, &history)?;

        let observation = Observation::new(&completed_run, &history);
        if observation.cross_checks.disagreed > 0 {
            return Err(MeasureError::Disagreement(Box::new(trial.clone())));
        }
        Ok(observation)
    }
}

/// Returns at least one workload for the system. The first workload measures latency and availability.
fn choose_workloads(compared_system: &ComparedSystem, settings: &Settings) -> Result<Vec<&'static str>, BadConfig> {
    let workloads = if requests::is_shortener(compared_system) {
        vec![RETARGET.name]
    } else {
        requests::workloads(compared_system.system, &compared_system.registry)
    };

    let Some(&main_workload) = workloads.first() else {
        return Err(BadConfig::Inconsistent("none of the registered workloads can run on this system".to_owned()));
    };
    if settings.traffic.is_some() && !has_registers(main_workload) {
        let reason = "regions and a workload need reads and writes of keys; use a link shortener, or add `[registers]` \
                          to the config";
        return Err(BadConfig::Inconsistent(reason.to_owned()));
    }
    Ok(workloads)
}

#[cfg(test)]
mod tests {
    use netsplit_runtime::node::REDIS_HOST;

    use super::*;
    use crate::registry::Registry;

    fn plan(system: &str, nodes: usize, nemeses: Vec<String>) -> Experiment {
        let registry = Registry::builtin();
        let compared_system =
            ComparedSystem { label: system.into(), system: registry.system(system).unwrap(), registry };
        let settings = Settings { nemeses, seeds: 3, nodes: Some(nodes), ..Settings::default() };
        Experiment::plan(compared_system, &settings).unwrap()
    }

    #[test]
    fn all_shorteners_get_the_same_requests_links_and_fault_times() {
        let nemeses: Vec<String> =
            Registry::builtin().comparison_nemeses().iter().map(|nemesis| nemesis.name.into()).collect();
        let inputs_of = |system| {
            let is_common =
                |scenario: &Scenario| !matches!(scenario, Scenario::Stress { .. }) && scenario.hosts() != [REDIS_HOST];
            let Experiment { compared_system, settings, runs, .. } = plan(system, 5, nemeses.clone()).filter(is_common);
            let inputs = runs.iter().map(|run| {
                let mut plan = run.plan(&compared_system, &settings).unwrap().plan;
                plan.scripts.iter_mut().for_each(|script| script.retain(|request| request.op.f != "claim"));
                plan.latencies.retain(|link| link.a != REDIS_HOST && link.b != REDIS_HOST);
                let faults: Vec<_> =
                    plan.schedule.iter().map(|step| (step.at_ms, step.lasts_ms, step.fault.family())).collect();
                (faults, plan.latencies, plan.scripts)
            });
            inputs.collect::<Vec<_>>()
        };
        let expected_inputs = inputs_of("redis");
        assert!(expected_inputs.len() > 90);
        for system in ["quorum", "raft"] {
            assert!(inputs_of(system) == expected_inputs, "{system}");
        }
    }

    #[test]
    fn every_host_is_on_each_side_of_some_largest_minority() {
        assert_eq!(Scenario::partitions(&plan("redis", 2, Vec::new()).sample), []);
        for nodes in 3..=9 {
            let sample = plan("redis", nodes, Vec::new()).sample;
            let partitions = Scenario::partitions(&sample);
            for host in sample.cluster().hosts() {
                let count = partitions.iter().filter(|partition| partition.hosts().contains(&host)).count();
                assert!((1..partitions.len()).contains(&count), "{host} of {nodes}");
            }
            for partition in partitions {
                assert_eq!(partition.hosts().iter().filter(|host| *host != REDIS_HOST).count(), (nodes - 1) / 2);
            }
        }
    }
}
