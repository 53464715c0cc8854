//! Plans: everything that a run depends on, as plain data. A [`crate::plan::case::Case`] draws one from a seed and runs it.

mod backoff;
pub mod case;
pub mod default_mix;
pub(crate) mod faults;
pub mod latency;
pub(crate) mod limits;
pub mod schedule;
pub mod seeds;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_nemesis::swarm::Member;
use netsplit_nemesis::target::{LEADER, NEXT_LEADER, RECEIVER, SENDER};
use netsplit_nemesis::{Cluster, Schedule};
use netsplit_workloads::{Op, Script};
use serde::{Deserialize, Serialize};

use crate::cluster::ProgramCluster;
use crate::deployment::Settings;
use crate::registry::{Registry, Unknown, UnsupportedWorkloadError};
pub use latency::LinkLatency;

/// The format version of plans for simulated systems. Plans for real programs have format 5, or this format in older capsules.
pub const FORMAT: u32 = 4;

/// The nemesis of a plan whose schedule was not drawn but given: its fault families are those of the faults themselves.
pub const MANUAL_NEMESIS: &str = "schedule";

pub use netsplit_nemesis::CLIENTS;

/// How long a host's disk takes to sync where its plan does not say otherwise.
pub(crate) const DEFAULT_SYNC_LATENCY: Duration = Duration::from_millis(6);

/// Which Redis a run uses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum RedisKind {
    /// A simulated Redis.
    #[default]
    Embedded,
    /// A real `redis-server` process, started for each run.
    Server,
}

/// What a person chooses of a run; the seed decides the rest.
#[derive(Clone, Debug)]
pub struct Config {
    /// The name of the system.
    pub system: String,
    /// The name of the workload.
    pub workload: String,
    /// The names of the nemeses, joined by `+` or `,`.
    pub nemesis: String,
    /// How many nodes.
    pub nodes: usize,
    /// How many clients.
    pub clients: usize,
    /// Length of the main phase.
    pub time_limit: Duration,
    /// Operations per second, of all clients together.
    pub rate: u32,
    /// Which Redis.
    pub redis: RedisKind,
    /// Whether a swarm leaves what the system tolerates.
    pub beyond: bool,
    /// Whether only a majority of the nodes is healed at the end, and the others stay dead.
    pub core: bool,
    /// How long links take where no fault makes messages late.
    pub latency: LinkLatency,
}

impl Default for Config {
    fn default() -> Config {
        Config {
            system: "redis".into(),
            workload: "register".into(),
            nemesis: "partition,crash".into(),
            nodes: Settings::RUST_NODES.default_nodes,
            clients: 10,
            time_limit: Duration::from_secs(30),
            rate: 70,
            redis: RedisKind::Embedded,
            beyond: false,
            core: false,
            latency: LinkLatency::default(),
        }
    }
}

impl Config {
    /// The default, but of the first system of `registry` and the first workload that it serves; `None` if there is none.
    pub fn for_first_system(registry: &Registry) -> Option<Config> {
        let system = registry.systems().first()?;
        let workload = registry.workload_for(system)?;
        let nodes = Config::default_nodes(registry);
        Some(Config { system: system.name.into(), workload: workload.name.into(), nodes, ..Config::default() })
    }

    /// With the clients and the rate that `seed` has where nobody names them.
    #[doc(hidden)]
    #[must_use]
    pub fn with_default_load(self, seed: u64, registry: &Registry) -> Config {
        let defaults = Config::default();
        let defaults = (defaults.clients, defaults.rate);
        let (clients, rate) =
            registry.deployment().server().map_or(defaults, |server| server.clients_and_rate(seed, defaults));
        Config { clients, rate, ..self }
    }

    /// How many nodes there are if nobody says it.
    #[doc(hidden)]
    pub fn default_nodes(registry: &Registry) -> usize {
        registry.deployment().settings().default_nodes
    }

    /// What a command says of it beside its names: a flag for all that is not as usual, each with a space before it.
    #[doc(hidden)]
    pub fn flags(&self, registry: &Registry) -> String {
        let defaults = Config { nodes: Config::default_nodes(registry), ..Config::default() };
        let length = humantime::format_duration(self.time_limit).to_string().replace(' ', "");
        let load_varies = registry.deployment().server().is_some();
        [
            (self.nodes != defaults.nodes, format!(" --nodes {}", self.nodes)),
            (load_varies || self.clients != defaults.clients, format!(" --clients {}", self.clients)),
            (self.time_limit != defaults.time_limit, format!(" --duration {length}")),
            (load_varies || self.rate != defaults.rate, format!(" --rate {}", self.rate)),
            (self.redis == RedisKind::Server, " --redis server".to_owned()),
            (!self.latency.is_default(), format!(" --latency {}", self.latency)),
            (self.core, " --core".to_owned()),
            (self.beyond, " --unclaimed-faults".to_owned()),
        ]
        .into_iter()
        .filter_map(|(is_needed, flag)| is_needed.then_some(flag))
        .collect()
    }
}

/// The latency between two hosts, both ways.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Latency {
    /// One host.
    pub a: String,
    /// The other.
    pub b: String,
    /// One way, in milliseconds: a multiple of the tick.
    pub ms: u64,
}

/// Everything that a run depends on. Times are milliseconds of simulated time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// See [`FORMAT`].
    pub format: u32,
    /// The seed that it was drawn from, and that the dice inside the run are labelled streams of.
    pub seed: u64,
    /// The system under test.
    pub system: String,
    /// What its clients do.
    pub workload: String,
    /// Where the faults come from.
    pub nemesis: String,
    /// Which Redis.
    pub redis: RedisKind,
    /// The programs that its nodes run, if they are real ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster: Option<ProgramCluster>,
    /// The names of the nodes.
    pub nodes: Vec<String>,
    /// The simulation's step.
    pub tick_ms: u64,
    /// The latency of every link.
    pub latencies: Vec<Latency>,
    /// How long a sync takes on the hosts whose disks are slower than usual.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub syncs_ms: BTreeMap<String, u64>,
    /// When the main phase ends.
    pub length_ms: u64,
    /// Between the heal and the final reads.
    pub quiet_ms: u64,
    /// How long the final reads may take; a node that does not answer by then is stuck.
    pub recovery_ms: u64,
    /// How long a client waits for an answer.
    pub deadline_ms: u64,
    /// The nemeses that a swarm drew, with their rates.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub swarm: Vec<Member>,
    /// The faults.
    pub schedule: Schedule,
    /// The nodes that die when the main phase ends and never come back.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub dead: Vec<String>,
    /// What is done once before the main phase; empty if nothing is.
    #[serde(default)]
    pub setup: Vec<Op>,
    /// When the main phase begins.
    #[serde(default)]
    pub start_ms: u64,
    /// What each client does.
    pub scripts: Vec<Script>,
    /// What is asked at the end.
    pub finale: Vec<Op>,
    /// The nodes that it is asked of: all, unless the plan was shrunk.
    pub finale_nodes: Vec<String>,
}

/// Why there is no plan for a configuration.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BadConfig {
    /// A name that the registry does not have.
    #[error(transparent)]
    Unknown(#[from] Unknown),
    /// A system that can't serve a workload.
    #[error(transparent)]
    NotServed(#[from] UnsupportedWorkloadError),
    /// A size beyond what a run may have.
    #[error("{what} is {value}; it must be from {least} to {most}")]
    Size {
        /// What.
        what: &'static str,
        /// How much was asked for.
        value: u64,
        /// The least.
        least: u64,
        /// The most.
        most: u64,
    },
    /// A plan that names hosts that it does not have, or hosts under names that no host can have.
    #[error("{0}")]
    Inconsistent(String),
}

/// How long a client waits before it asks again for a final read.
pub(crate) const FINAL_READ_RETRY_MS: u64 = 100;

/// As many answers may a client await in vain after the time for recovery, beside one for each final read.
const EXTRA_TIMEOUTS: u64 = 100;

impl Plan {
    /// When its run has ended at the latest: once the time for recovery is over each final read is asked once more at most, or twice
    /// the first time that a node is asked, and may get no answer.
    pub(crate) fn latest_end_ms(&self) -> u64 {
        let reads_per_client = self.finale.len() * self.finale_nodes.len() / self.scripts.len().max(1);
        let timeouts_ms = (EXTRA_TIMEOUTS + reads_per_client as u64).saturating_mul(self.deadline_ms);
        let retries_ms =
            (self.finale_nodes.len() as u64).saturating_mul(self.deadline_ms.saturating_add(FINAL_READ_RETRY_MS));
        (self.settled_ms() + self.recovery_ms).saturating_add(timeouts_ms).saturating_add(retries_ms)
    }

    /// Checks that its names are those of hosts of `cluster`, each meant once.
    pub(crate) fn validate_hosts(&self, cluster: &Cluster) -> Result<(), BadConfig> {
        let inconsistent = |text: String| Err(BadConfig::Inconsistent(text));
        let hosts = cluster.hosts();
        for (index, node) in self.nodes.iter().enumerate() {
            let is_valid_name =
                node.len() <= 32 && node.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
            if node.is_empty()
                || !is_valid_name
                || [CLIENTS, LEADER, NEXT_LEADER, SENDER, RECEIVER].contains(&node.as_str())
                || hosts[index + 1..].contains(node)
            {
                return inconsistent(format!("`{}` is not a valid node name", node.escape_debug()));
            }
        }
        let is_known = |host: &String| host == CLIENTS || hosts.contains(host);
        if let Some(node) = self.dead.iter().find(|node| !self.nodes.contains(node) || self.finale_nodes.contains(node))
        {
            return inconsistent(format!(
                "`{}` cannot be listed as dead: it is not a node, or it gets final reads",
                node.escape_debug()
            ));
        }
        let mut ids = BTreeSet::new();
        for step in &self.schedule {
            if let Some(error) = step.fault.validation_error(cluster) {
                return inconsistent(format!("fault {} {error}", step.id));
            }
            if !ids.insert(step.id) {
                return inconsistent(format!("two faults have the id {}", step.id));
            }
        }
        for link in &self.latencies {
            if !is_known(&link.a) || !is_known(&link.b) || link.ms > 60_000 {
                return inconsistent(format!(
                    "the latency of the link {}–{} is invalid: both hosts must exist, and the limit is 60 s",
                    link.a.escape_debug(),
                    link.b.escape_debug()
                ));
            }
        }
        if let Some((host, ms)) = self.syncs_ms.iter().find(|(host, ms)| !hosts.contains(host) || **ms > 60_000) {
            return inconsistent(format!(
                "the fsync latency of {ms} ms on `{}` is invalid: the host must exist, and the limit is 60 s",
                host.escape_debug()
            ));
        }
        let mut final_read_nodes = self.finale_nodes.clone();
        final_read_nodes.sort_unstable();
        if final_read_nodes.windows(2).any(|pair| pair[0] == pair[1]) {
            return inconsistent("a node is listed twice for the final reads".into());
        }
        let mut target_nodes = self.scripts.iter().flatten().map(|planned| &planned.node).chain(&self.finale_nodes);
        match target_nodes.find(|node| !self.nodes.contains(node)) {
            Some(node) => {
                inconsistent(format!("an operation is sent to `{}`, which is not a node", node.escape_debug()))
            }
            None => Ok(()),
        }
    }
}
