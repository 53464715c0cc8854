//! The units of work in a sweep. A cell combines a system, a workload and a nemesis, and every cell runs with the same
//! seeds.

use std::fmt;
use std::time::Duration;

use netsplit_core::plan::Setting;
use netsplit_core::system_name::split_model;
use netsplit_programs::ProgramRegistry;
use netsplit_programs::config_types::ProgramCluster;
use serde::{Deserialize, Serialize};

use crate::SweepError;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::plan::{BadConfig, Config, LinkLatency, to_millis};
use crate::registry::Registry;
use crate::rerun_command::Launcher;

/// A combination of a system, a workload and a nemesis, which is run once per seed.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Cell {
    /// The name of the system, followed by the model if one was chosen, as in `crdt@linearizable`.
    pub system: String,
    /// The name of the workload.
    pub workload: String,
    /// The comma-separated names of the nemeses that inject faults.
    pub nemesis: String,
}

impl Cell {
    /// Creates a cell from the names of its parts.
    pub fn new(system: &str, workload: &str, nemesis: &str) -> Cell {
        Cell { system: system.into(), workload: workload.into(), nemesis: nemesis.into() }
    }

    /// Returns the name of the system, without a model.
    pub fn system_name(&self) -> &str {
        split_model(&self.system).0
    }
}

/// Formats the cell as, for example, `raft/register/swarm`.
impl fmt::Display for Cell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.system, self.workload, self.nemesis.replace(',', "+"))
    }
}

/// The part of a [`Config`] that the cells of a campaign share, as its files store it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RunSize {
    /// The number of nodes.
    pub nodes: usize,
    /// The number of clients.
    pub clients: usize,
    /// The length of the main phase, in milliseconds of simulated time.
    pub length_ms: u64,
    /// The total number of operations per second across all clients.
    pub rate: u32,
    /// Whether the `swarm` nemesis also injects faults that the system does not claim to tolerate.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub beyond: bool,
    /// The latency of the network links.
    #[serde(default, skip_serializing_if = "LinkLatency::is_default")]
    pub latency: LinkLatency,
}

impl Default for RunSize {
    fn default() -> RunSize {
        RunSize::with_length(Config::default().time_limit)
    }
}

impl RunSize {
    /// Returns the number of operations that the rate and the length call for.
    pub(super) fn operation_count(self) -> u64 {
        self.length_ms.saturating_mul(self.rate.into()) / 1000
    }

    /// Returns the default size with a main phase of the given length.
    pub fn with_length(length: Duration) -> RunSize {
        RunSize::from(&Config { time_limit: length, ..Config::default() })
    }
}

impl From<&Config> for RunSize {
    fn from(config: &Config) -> RunSize {
        let Config { nodes, clients, time_limit, rate, beyond, latency, .. } = *config;
        RunSize { nodes, clients, length_ms: to_millis(time_limit), rate, beyond, latency }
    }
}

/// The parameters of one run. The same parameters generate the same plan on every machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunParams {
    /// The system, workload and nemesis.
    pub cell: Cell,
    /// The size and load of the run.
    pub size: RunSize,
    /// The seed from which the plan is generated.
    pub seed: u64,
    /// The cluster configuration, if the system consists of real programs.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "ProgramCluster::deserialize_optional"
    )]
    pub cluster: Option<ProgramCluster>,
}

impl RunParams {
    /// Generates the test case for these parameters.
    pub fn generate_case(&self, registry: &Registry) -> Result<Case, BadConfig> {
        Case::generate(self.seed, &self.config(), &registry.with_optional_cluster(self.cluster.as_ref()))
    }

    /// Executes the run and checks its history.
    pub fn run(&self, registry: &Registry) -> Result<Trial, SweepError> {
        Ok(Trial::run(self.generate_case(registry)?)?)
    }

    pub(super) fn config(&self) -> Config {
        let RunParams { cell, size, .. } = self.clone();
        let (variant, model) = split_model(&cell.system);
        Config {
            system: variant.to_owned(),
            model,
            workload: cell.workload,
            nemesis: cell.nemesis,
            nodes: size.nodes,
            clients: size.clients,
            time_limit: Duration::from_millis(size.length_ms),
            rate: size.rate,
            beyond: size.beyond,
            latency: size.latency,
            ..Config::default()
        }
    }

    /// Returns the command that reproduces this run.
    pub fn rerun_command(&self) -> String {
        self.rerun_command_for_seeds(&self.seed.to_string())
    }

    /// Returns the command that runs these parameters with the given seed or seed range.
    pub fn rerun_command_for_seeds(&self, seeds: &str) -> String {
        let config = self.config();
        let system = netsplit_programs::deployment_of(self.cluster.as_ref()).system_flags(&config.system, config.model);
        let [workload, nemesis] = [Setting::Workload, Setting::Nemesis].map(|setting| config.flag(setting));
        let args = format!("run {system} {workload} {nemesis}{}", config.explicit_flags());
        Launcher::for_system(&config.system).run_command(&args, seeds)
    }
}
