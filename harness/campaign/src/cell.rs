//! What a sweep runs: cells, each of a system, a workload and a nemesis, with the same seeds for all of them.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::SweepError;
use crate::cluster::ProgramCluster;
#[doc(hidden)]
pub use crate::compat::in_cell::*;
use crate::deployment;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::plan::{BadConfig, Config, LinkLatency};
use crate::registry::Registry;
use crate::rerun_command::Launcher;

/// A system, a workload and a nemesis: what is run for every seed.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Cell {
    /// The system.
    pub system: String,
    /// What its clients do.
    pub workload: String,
    /// Where the faults come from: names joined by commas.
    pub nemesis: String,
}

impl Cell {
    /// The cell of these names.
    pub fn new(system: &str, workload: &str, nemesis: &str) -> Cell {
        Cell { system: system.into(), workload: workload.into(), nemesis: nemesis.into() }
    }
}

/// `raft/register/swarm`
impl fmt::Display for Cell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.system, self.workload, self.nemesis)
    }
}

/// How large every run is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RunSize {
    /// How many nodes.
    pub nodes: usize,
    /// How many clients.
    pub clients: usize,
    /// Length of the main phase, in milliseconds of simulated time.
    pub length_ms: u64,
    /// Operations per second, of all clients together.
    pub rate: u32,
    /// Whether a swarm leaves what the system tolerates.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub beyond: bool,
    /// How long links take.
    #[serde(default, skip_serializing_if = "LinkLatency::is_default")]
    pub latency: LinkLatency,
}

impl Default for RunSize {
    fn default() -> RunSize {
        RunSize::with_length(Config::default().time_limit)
    }
}

impl RunSize {
    /// That of a usual run, but with a main phase of this length.
    pub fn with_length(length: Duration) -> RunSize {
        let Config { nodes, clients, rate, beyond, latency, .. } = Config::default();
        RunSize {
            nodes,
            clients,
            length_ms: u64::try_from(length.as_millis()).unwrap_or(u64::MAX),
            rate,
            beyond,
            latency,
        }
    }
}

/// One run: the same arguments give the same plan, everywhere.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunParams {
    /// What is run.
    pub cell: Cell,
    /// How large.
    pub size: RunSize,
    /// The seed.
    pub seed: u64,
    /// The programs that it runs, if its system is a cluster of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster: Option<ProgramCluster>,
}

impl RunParams {
    /// Its case.
    pub fn case(&self, registry: &Registry) -> Result<Case, BadConfig> {
        Case::generate(self.seed, &self.config(), &registry.with_optional_cluster(self.cluster.as_ref()))
    }

    /// Runs and judges it.
    pub fn run(&self, registry: &Registry) -> Result<Trial, SweepError> {
        Ok(Trial::run(self.case(registry)?)?)
    }

    fn config(&self) -> Config {
        let RunParams { cell, size, .. } = self.clone();
        Config {
            system: cell.system,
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

    /// The command that makes the same run.
    pub fn command(&self) -> String {
        self.command_for(&self.seed.to_string())
    }

    /// The command that makes the runs of these seeds.
    pub fn command_for(&self, seeds: &str) -> String {
        let RunParams { cell, size, cluster, .. } = self;
        let length = humantime::format_duration(Duration::from_millis(size.length_ms)).to_string().replace(' ', "");
        let latency = if size.latency.is_default() { String::new() } else { format!(" --latency {}", size.latency) };
        let args = format!(
            "run {} --workload {} --nemesis {} --nodes {} --clients {} --duration {length} --rate {}{}{latency}",
            deployment::format_system_flags(cluster.as_ref(), &cell.system),
            cell.workload,
            cell.nemesis.replace(',', "+"),
            size.nodes,
            size.clients,
            size.rate,
            if size.beyond { " --unclaimed-faults" } else { "" },
        );
        Launcher::for_system(&cell.system).run_command(&args, seeds)
    }
}
