//! Lists the runs of one design, executes them, and adds samples.
//!
//! | Module | Purpose |
//! |---|---|
//! | `listing`, `seeds` | List the runs of one seed. |
//! | `follow_up` | Chooses further runs for the figures that need more evidence. |
//! | `search` | Looks for each anomaly in every placement of one fault. |
//! | `example` | Shrinks an example of an anomaly. |
//!
//! The results of a design depend neither on the other designs in a comparison nor on the number of jobs.

pub mod example;
pub(crate) mod follow_up;
mod listing;
mod search;
mod seeds;

use std::io;
use std::time::Duration;

use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_checker::History;
use netsplit_core::exhaustive::SearchError;
use netsplit_core::exhaustive::placements::Placements;
use netsplit_core::judge::assessment::DISAGREEMENT;
use netsplit_core::registry::Registry;
use netsplit_programs::config_types::ProgramConfig;

use crate::inputs::regions::Placement;
use crate::inputs::{ComparedSystem, ComparisonSettings, has_registers};
use crate::judge::Overall;
use crate::metrics::CompletedRun;
use crate::metrics::observation::Observation;
use crate::metrics::stream::Downtime;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::plan::{BadConfig, Config, to_millis};
use crate::plans::{Run, Scenario};
use crate::simulate::SimulationError;
use crate::table::Profile;
pub(crate) use search::Goal;

/// The factor by which a fault is extended if a system with unknown timeouts has not failed over in time.
const EXTENSION: u32 = 4;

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
    /// The search for anomalies could not start.
    #[error(transparent)]
    Search(#[from] SearchError),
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
    settings: ComparisonSettings,
    /// A run without faults, which shows the workload and the hosts of the cluster.
    sample: Case,
    placement: Placement,
    runs: Vec<Run>,
}

impl Experiment {
    /// Lists all runs, with seeds from `first_seed`. Invalid settings are reported here, before any run starts.
    pub fn plan(
        first_seed: u64,
        compared_system: ComparedSystem,
        settings: &ComparisonSettings,
    ) -> Result<Experiment, BadConfig> {
        let compared_system = compared_system.with_timeout_scale(settings.timeout_scale());
        let settings = settings.for_variant(&compared_system.registry.variant(compared_system.system.name, None)?);

        let Some(workload) = compared_system.workload() else {
            return Err(BadConfig::Inconsistent("none of the registered workloads can run on this system".to_owned()));
        };
        if settings.traffic.is_some() && !has_registers(workload) {
            let reason = "regions and a workload need reads and writes of keys; use a link shortener, or add `[registers]` \
                          to the config";
            return Err(BadConfig::Inconsistent(reason.to_owned()));
        }

        // The runs with random faults are the longest.
        let sample_run = Run::new(Scenario::HEALTHY, workload.name, 0, 0);
        let config = Config { time_limit: settings.duration, ..sample_run.config(&compared_system, &settings) };
        check_limits(&config, &settings.nemeses, &compared_system.registry)?;

        let sample = sample_run.plan(&compared_system, &settings)?;
        let placement = Placement::new(&sample, settings.regions.as_ref())?;
        // A claim can depend on the number of nodes.
        let compared_system = ComparedSystem { system: sample.system, ..compared_system }.with_regions(&placement)?;
        let mut experiment = Experiment { compared_system, settings, sample, placement, runs: Vec::new() };

        let runs = (first_seed..first_seed + experiment.settings.seeds).flat_map(|seed| experiment.runs_of_seed(seed));
        experiment.runs = runs.map(|run| Run { has_first_seed: run.seed == first_seed, ..run }).collect();

        // The plans are not kept, because many seeds would fill the memory.
        for run in experiment.runs.iter().take_while(|run| run.has_first_seed) {
            run.plan(&experiment.compared_system, &experiment.settings)?;
        }
        Ok(experiment)
    }

    /// Keeps only some of the runs.
    #[must_use]
    pub fn filter(mut self, is_wanted: impl Fn(&Run) -> bool) -> Experiment {
        self.runs.retain(is_wanted);
        self
    }

    /// Returns the heading of the system's column.
    pub fn label(&self) -> &str {
        &self.compared_system.label
    }

    /// Returns the planned runs.
    pub fn runs(&self) -> &[Run] {
        &self.runs
    }

    /// Executes the runs, and passes the number and the history of each run to `save`.
    pub fn run(&self, jobs: &Jobs<'_>, save: Save<'_>) -> Result<Profile, JobsError<MeasureError>> {
        let mut profile = self.empty_profile();
        self.add_runs(&mut profile, &self.runs, jobs, save)?;
        Ok(profile)
    }

    pub(crate) fn empty_profile(&self) -> Profile {
        Profile {
            compared_system: self.compared_system.clone(),
            settings: self.settings.clone(),
            workload: self.sample.workload.name,
            nodes: self.sample.client_facing_nodes().len(),
            hosts: self.sample.cluster().hosts().len(),
            placement: self.placement.clone(),
            searched: Placements::default(),
            observations: Vec::new(),
            skipped_runs: Vec::new(),
            has_skipped_search: false,
        }
    }

    /// Executes further runs, and adds them to `profile`.
    pub(crate) fn add_runs(
        &self,
        profile: &mut Profile,
        runs: &[Run],
        jobs: &Jobs<'_>,
        save: Save<'_>,
    ) -> Result<(), JobsError<MeasureError>> {
        let numbered_runs: Vec<(usize, &Run)> = (profile.observations.len()..).zip(runs).collect();
        let observations = jobs.try_map(&numbered_runs, |&(number, run)| {
            let (mut observation, mut history) = self.observe(run)?;
            while let Some(longer_run) = self.lengthen(&observation) {
                (observation, history) = self.observe(&longer_run)?;
            }
            save(number, &history)?;
            Ok(observation)
        })?;

        profile.observations.extend(observations);

        // A fault can hide the symptoms of a wrong setup, which would then look like anomalies.
        if profile.healthy_runs().map(|run| run.verdict == Some(Overall::Vacuous)).min() == Some(true) {
            profile.observations.iter_mut().for_each(Observation::discard);
        }
        Ok(())
    }

    /// Executes a run, and returns its measurements and its history as the clients saw it.
    fn observe(&self, run: &Run) -> Result<(Observation, History), MeasureError> {
        let Experiment { compared_system, settings, placement, .. } = self;
        let (case, clients) = run.plan_with_clients(compared_system, settings)?;
        let trial = Trial::outline(case)?;

        let completed_run = CompletedRun { run, trial: &trial, placement, settings, clients: &clients };
        let history = completed_run.history().into_owned();

        let observation = Observation::new(&completed_run, &history);
        if observation.cross_checks.disagreed > 0 {
            return Err(MeasureError::Disagreement(Box::new(trial.clone())));
        }
        Ok((observation, history))
    }

    /// Returns the run with a longer fault, if an operation did not complete, or if the failover did not end in the first
    /// half and more time could help.
    fn lengthen(&self, Observation { run, figures, .. }: &Observation) -> Option<Run> {
        let length = run.fault_length(&self.settings);
        let scaled_length = self.settings.scaled_fault_length();
        if figures.catch_up.is_some_and(|time| time.value.is_infinite()) && run.fault_length.is_none() {
            return Some(Run { fault_length: Some(EXTENSION * scaled_length), ..run.clone() });
        }

        let downtime = figures.pause.filter(|_| run.scenario.has_long_fault())?.downtime;

        let needed = match downtime {
            Downtime::Recovered(pause) if pause <= length / 2 => return None,
            Downtime::Recovered(pause) => self.length_for(pause).max(length * 3 / 2).min(2 * scaled_length),
            _ if length < scaled_length => scaled_length,
            // An election can need several rounds.
            _ if self.compared_system.is_example() && self.compared_system.system.leads => 2 * scaled_length,
            _ if self.compared_system.is_example() => return None,
            _ if self.has_substitute(run.scenario.hosts()) => EXTENSION * scaled_length,
            _ => return None,
        };
        (needed > length).then(|| Run { fault_length: Some(needed), ..run.clone() })
    }

    /// Returns the length of a fault whose first half has room for `pause`.
    fn length_for(&self, pause: Duration) -> Duration {
        Duration::from_millis(to_millis(2 * (pause + self.settings.key_cycle())).next_multiple_of(100))
    }

    /// Returns whether another host could take over from `failed_hosts`. An application's only database has no such
    /// host.
    fn has_substitute(&self, failed_hosts: &[String]) -> bool {
        let is_only_server = |host: &String| {
            let image_of = |host: &str| self.sample.service(host)?.image.as_ref();
            image_of(host).is_some()
                && self.sample.nodes.iter().all(|other| other == host || image_of(other) != image_of(host))
        };
        let has_other_node = self.placement.nodes.iter().any(|(node, _)| !failed_hosts.contains(node));
        has_other_node && !self.sample.runs_actions() && !failed_hosts.iter().all(is_only_server)
    }
}

/// Checks the size of `config` under each of the `nemeses`, without planning its many requests.
fn check_limits(config: &Config, nemeses: &[String], registry: &Registry) -> Result<(), BadConfig> {
    config.validate(registry)?;
    for nemesis in nemeses {
        let sparse = Config { nemesis: nemesis.clone(), rate: 1, ..config.clone() };
        if let Err(error @ BadConfig::Size { .. }) = Case::generate(0, &sparse, registry) {
            return Err(error);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
