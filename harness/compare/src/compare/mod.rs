//! The measurements behind `netsplit compare`: a few short runs of each system, summarized in one table.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`profile`] | Combines the runs of one system into its figures and anomalies |
//! | [`freshness`] | Counts stale reads and lost writes in one history |
//! | [`tables`] | Formats the figures for the terminal and as CSV |
//! | [`page`] | Renders the HTML page |
//!
//! The runs are measured by the code that `netsplit matrix` uses: [`super::comparison`] and [`super::costs`].

mod freshness;
pub mod page;
pub mod profile;
pub mod tables;

use std::time::Duration;

use netsplit_nemesis::NONE;
use netsplit_runtime::system::System;

use super::comparison::{self, long_partition};
use super::costs;
use crate::plan::case::Case;
use crate::plan::{BadConfig, Config, LinkLatency};
use crate::registry::Registry;
use crate::simulate::SimulationError;
use netsplit_campaign::jobs::{Jobs, JobsError};
use profile::{Observation, Profile};

/// Operations per second, unless a config file sets its own rate.
const DEFAULT_RATE: u32 = 20;

/// A shorter partition or host failure would leave too few requests to measure.
const MIN_FAULT_LENGTH: Duration = Duration::from_secs(4);

/// The conditions that all systems are compared under.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The nemeses. Each one gets its own runs.
    pub nemeses: Vec<String>,
    /// The number of seeds for each nemesis and workload.
    pub seeds: u64,
    /// The length of each run with random faults.
    pub duration: Duration,
    /// The number of nodes, if it overrides each system's default.
    pub nodes: Option<usize>,
    /// The latency of the network links.
    pub latency: LinkLatency,
}

impl Settings {
    /// Returns the length of the long partition and of each host failure.
    pub(crate) fn fault_length(&self) -> Duration {
        (self.duration / 2).max(MIN_FAULT_LENGTH)
    }
}

/// A system to compare.
#[derive(Clone)]
pub struct ComparedSystem {
    /// The heading of the system's column.
    pub label: String,
    /// The system to run.
    pub system: &'static System,
    /// The registry that knows the system. Each real program has its own.
    pub registry: Registry,
}

/// The purpose of a run, which determines the metrics that are taken from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RunPurpose {
    /// Measures latency without faults.
    Baseline,
    /// Looks for anomalies under one nemesis.
    RandomFaults,
    /// Measures availability on each side of a partition.
    LongPartition,
    /// Measures downtime. The run has only writes, so it is not checked.
    HostFailure,
}

/// One planned run.
struct PlannedRun {
    purpose: RunPurpose,
    /// The settings that `netsplit run` needs to repeat the run.
    config: Config,
    case: Case,
    /// Whether the run uses the system's first workload. Latency and availability are measured with that workload.
    has_main_workload: bool,
}

/// The planned runs of one system.
pub struct Experiment {
    compared_system: ComparedSystem,
    runs: Vec<PlannedRun>,
}

impl Experiment {
    /// Plans all runs, so that invalid settings are reported before any run starts.
    pub fn plan(compared_system: ComparedSystem, settings: &Settings) -> Result<Experiment, BadConfig> {
        let ComparedSystem { system, registry, .. } = &compared_system;
        let workloads = comparison::workloads(system, registry);
        let base_config = Config {
            system: system.name.to_owned(),
            nodes: settings.nodes.unwrap_or_else(|| Config::default_nodes(registry)),
            time_limit: settings.duration,
            rate: registry.cluster().and_then(|cluster| cluster.rate).unwrap_or(DEFAULT_RATE),
            latency: settings.latency,
            ..Config::default()
        };
        if workloads.is_empty() {
            return Err(BadConfig::Inconsistent("none of the registered workloads can run on this system".to_owned()));
        }
        let mut runs = Vec::new();
        for (index, workload) in workloads.into_iter().enumerate() {
            let has_main_workload = index == 0;
            let with_nemesis =
                |nemesis: &str| Config { workload: workload.into(), nemesis: nemesis.into(), ..base_config.clone() };
            let mut add_run = |purpose, config: &Config, case| {
                runs.push(PlannedRun { purpose, config: config.clone(), case, has_main_workload });
            };
            let fault_free_config = with_nemesis(NONE.name);
            if has_main_workload {
                add_run(RunPurpose::Baseline, &fault_free_config, Case::generate(0, &fault_free_config, registry)?);
            }
            for config in settings.nemeses.iter().map(|nemesis| with_nemesis(nemesis)) {
                for seed in 0..settings.seeds {
                    add_run(RunPurpose::RandomFaults, &config, Case::generate(seed, &config, registry)?);
                }
            }
            if let Some((config, case)) =
                long_partition::plan_run(&fault_free_config, settings.fault_length(), registry)?
            {
                add_run(RunPurpose::LongPartition, &config, case);
            }
        }
        for case in costs::plan_host_failures(&base_config, settings.fault_length(), registry)? {
            runs.push(PlannedRun {
                purpose: RunPurpose::HostFailure,
                config: base_config.clone(),
                case,
                has_main_workload: false,
            });
        }
        Ok(Experiment { compared_system, runs })
    }

    /// Returns the heading of the system's column.
    pub fn label(&self) -> &str {
        &self.compared_system.label
    }

    /// Returns the number of planned runs.
    pub fn run_count(&self) -> usize {
        self.runs.len()
    }

    /// Executes the runs. The result does not depend on the number of jobs.
    pub fn run(&self, jobs: &Jobs<'_>) -> Result<Profile, JobsError<SimulationError>> {
        let observations = jobs.try_map(&self.runs, Observation::measure)?;
        Ok(Profile::new(&self.compared_system, self.runs.iter().zip(observations)))
    }
}
