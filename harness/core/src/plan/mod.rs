//! Defines the plan, which is plain data that fully determines a run. [`crate::plan::case::Case`] generates a plan from
//! a seed and validates it.

mod backoff;
pub mod case;
pub mod default_mix;
mod deploy;
mod events;
pub mod faults;
mod generate;
pub mod latency;
pub mod limits;
pub mod logins;
mod max_length;
pub mod schedule;
pub mod seeds;
pub mod shutdown;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use netsplit_checker::specification::is_quiet;
use netsplit_nemesis::swarm::SwarmMember;
use netsplit_nemesis::target::{LEADER, NEXT_LEADER, RECEIVER, SENDER};
use netsplit_nemesis::{Cluster, Schedule};
use netsplit_workloads::{Op, Script, quiet};
use serde::{Deserialize, Serialize};

use crate::deployment::{NodeSettings, PlannedDeployment};
use crate::model::Model;
use crate::registry::{Registry, UnknownNameError, UnsupportedWorkloadError};
pub use latency::LinkLatency;

/// The version of a plan's layout. [`crate::capsule::migration`] converts the stored plans of earlier formats.
pub const FORMAT: u32 = 13;

/// The nemesis name of a plan with a hand-written schedule. The fault families of such a plan are derived from its
/// faults.
pub const MANUAL_NEMESIS: &str = "schedule";

pub use netsplit_nemesis::CLIENTS;

/// The fsync latency of a host's disk, unless the plan overrides it.
pub const DEFAULT_SYNC_LATENCY: Duration = Duration::from_millis(6);

/// Converts a duration to whole milliseconds, saturating at the maximum.
pub fn to_millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// The Redis implementation that a run uses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum RedisKind {
    /// A simulated Redis.
    #[default]
    Embedded,
    /// A real `redis-server` process, started for each run.
    Server,
}

/// The user's settings for a run. The seed determines everything else.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// The name of the system, with any parameters, as in `quorum:r=1`.
    pub system: String,
    /// The model to check in place of the system's own guarantee.
    pub model: Option<Model>,
    /// The name of the workload.
    pub workload: String,
    /// The names of the nemeses, joined by `+` or `,`.
    pub nemesis: String,
    /// The number of nodes.
    pub nodes: usize,
    /// The number of clients.
    pub clients: usize,
    /// The length of the main phase.
    pub time_limit: Duration,
    /// The total number of operations per second, across all clients.
    pub rate: u32,
    /// The Redis implementation to use.
    pub redis: RedisKind,
    /// Whether a swarm may include faults that the system does not claim to tolerate.
    pub beyond: bool,
    /// Whether only a majority of the nodes is healed at the end of the run. The remaining nodes stay down.
    pub core: bool,
    /// The base latency of network links, without any fault.
    pub latency: LinkLatency,
}

impl Default for Config {
    fn default() -> Config {
        Config {
            system: "redis".into(),
            model: None,
            workload: "register".into(),
            nemesis: "partition,crash".into(),
            nodes: NodeSettings::RUST_NODES.default_nodes,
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
    /// Returns the default config for the first system in `registry` and the first workload that it supports. Returns
    /// `None` if there is no such system or workload.
    pub fn for_first_system(registry: &Registry) -> Option<Config> {
        let system = registry.systems().first()?;
        let workload = registry.first_supported_workload(system)?;
        let nodes = Config::default_nodes(registry);
        Some(Config { system: system.name.into(), workload: workload.name.into(), nodes, ..Config::default() })
    }

    /// Sets the number of clients and the rate to their default values for `seed`.
    #[doc(hidden)]
    #[must_use]
    pub fn with_default_load(self, seed: u64, registry: &Registry) -> Config {
        let defaults = Config::default();
        let defaults = (defaults.clients, defaults.rate);
        let (clients, rate) =
            registry.node_kind().server().map_or(defaults, |server| server.clients_and_rate(seed, defaults));
        Config { clients, rate, ..self }
    }

    /// Returns the default number of nodes.
    #[doc(hidden)]
    pub fn default_nodes(registry: &Registry) -> usize {
        registry.node_kind().settings().default_nodes
    }

    /// Returns the command-line flags for all settings that differ from the defaults, excluding the system, workload
    /// and nemesis names. Each flag has a leading space.
    #[doc(hidden)]
    pub fn non_default_flags(&self, registry: &Registry) -> String {
        let defaults = Config { nodes: Config::default_nodes(registry), ..Config::default() };
        let duration_text = humantime::format_duration(self.time_limit).to_string().replace(' ', "");
        let load_varies = registry.node_kind().server().is_some();
        let duration_varies = registry.deployment().varies_duration();
        [
            (self.nodes != defaults.nodes, format!(" --nodes {}", self.nodes)),
            (load_varies || self.clients != defaults.clients, format!(" --clients {}", self.clients)),
            (duration_varies || self.time_limit != defaults.time_limit, format!(" --duration {duration_text}")),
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

/// The latency between two hosts, which is the same in both directions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Latency {
    /// The host at one end of the link.
    pub a: String,
    /// The host at the other end of the link.
    pub b: String,
    /// The one-way latency in milliseconds. It is a multiple of the tick length.
    pub ms: u64,
}

/// The complete input of a run. All times are in milliseconds of simulated time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// The format version. See [`FORMAT`].
    pub format: u32,
    /// The seed that the plan was generated from. All RNGs inside the run are labeled streams derived from this seed.
    pub seed: u64,
    /// The name of the system under test, with any parameters.
    pub system: String,
    /// The model to check in place of the system's own guarantee.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub model: Option<Model>,
    /// The name of the workload.
    pub workload: String,
    /// The names of the nemeses that generated the faults.
    pub nemesis: String,
    /// The Redis implementation to use.
    pub redis: RedisKind,
    /// What runs on the nodes.
    #[serde(rename = "cluster", default, skip_serializing_if = "PlannedDeployment::has_no_config")]
    pub deployment: PlannedDeployment,
    /// The names of the nodes.
    pub nodes: Vec<String>,
    /// The length of one simulation step.
    pub tick_ms: u64,
    /// The latency of every link. If a link has several entries, each message gets a random one of them.
    pub latencies: Vec<Latency>,
    /// The fsync latency of the disks that are not slow, if it is not [`DEFAULT_SYNC_LATENCY`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub normal_sync_ms: Option<u64>,
    /// The fsync latency of each host whose disk is slow. These disks belong to the `slow` fault family.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub syncs_ms: BTreeMap<String, u64>,
    /// The time at which the main phase ends.
    pub length_ms: u64,
    /// The quiet period between healing the faults and starting the final reads.
    pub quiet_ms: u64,
    /// The time allowed for the final reads. A node that has not responded by then has failed to recover.
    pub recovery_ms: u64,
    /// The client's request timeout.
    pub deadline_ms: u64,
    /// The nemeses selected for the swarm, with their rates.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub swarm: Vec<SwarmMember>,
    /// The fault schedule.
    pub schedule: Schedule,
    /// The nodes that crash at the end of the main phase and never restart.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub dead: Vec<String>,
    /// The operations that run once before the main phase. May be empty.
    #[serde(default)]
    pub setup: Vec<Op>,
    /// The time at which the main phase starts.
    #[serde(default)]
    pub start_ms: u64,
    /// The operations of each client.
    pub scripts: Vec<Script>,
    /// The final reads, followed by any requests of the quiet phase, whose names start with `quiet-`.
    pub finale: Vec<Op>,
    /// The nodes that receive the final reads. This is every live node that serves clients, unless the plan was shrunk.
    pub finale_nodes: Vec<String>,
}

/// The reason that a config or plan is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BadConfig {
    /// A name is not in the registry.
    #[error(transparent)]
    Unknown(#[from] UnknownNameError),
    /// The system does not support the workload.
    #[error(transparent)]
    NotServed(#[from] UnsupportedWorkloadError),
    /// A size or time is outside its allowed range.
    #[error("{what} is {value}; it must be from {least} to {most}")]
    Size {
        /// A description of the quantity.
        what: &'static str,
        /// The requested value.
        value: u64,
        /// The minimum allowed value.
        least: u64,
        /// The maximum allowed value.
        most: u64,
    },
    /// The plan is inconsistent. For example, it refers to an unknown host or uses an invalid host name.
    #[error("{0}")]
    Inconsistent(String),
}

/// The limit on the fsync latency of a disk.
const MAX_SYNC_MS: u64 = 60_000;

/// The delay before a client retries a final read.
pub(crate) const FINAL_READ_RETRY_MS: u64 = 100;

impl Plan {
    /// Returns the period in which the clients run their scripts.
    #[doc(hidden)]
    pub fn main_phase(&self) -> Range<Duration> {
        Duration::from_millis(self.start_ms)..Duration::from_millis(self.length_ms)
    }

    /// Returns how long a client waits for a response.
    #[doc(hidden)]
    pub fn request_timeout(&self) -> Duration {
        Duration::from_millis(self.deadline_ms)
    }

    /// Returns the length of a simulation step.
    #[doc(hidden)]
    pub fn tick(&self) -> Duration {
        Duration::from_millis(self.tick_ms)
    }

    /// Returns the operations of the scripts and of the final phase.
    #[doc(hidden)]
    pub fn ops(&self) -> impl Iterator<Item = &Op> {
        self.scripted_ops().chain(&self.finale)
    }

    /// Returns the operations that every final node receives.
    #[doc(hidden)]
    pub fn final_reads(&self) -> &[Op] {
        let has_quiet_phase = quiet::covers_whole_api(&self.workload);
        &self.finale[..self.finale.partition_point(|op| !(has_quiet_phase && is_quiet(&op.f)))]
    }

    /// Returns the requests of the [quiet phase](netsplit_workloads::quiet).
    #[doc(hidden)]
    pub fn quiet_requests(&self) -> &[Op] {
        &self.finale[self.final_reads().len()..]
    }

    /// Returns every client operation in the plan, paired with the node that it is sent to.
    #[doc(hidden)]
    pub fn requests(&self) -> impl Iterator<Item = (&str, &Op)> {
        let scripted_requests =
            self.scripts.iter().flatten().map(|planned_op| (planned_op.node.as_str(), &planned_op.op));
        let on_final_read_nodes = |op| self.finale_nodes.iter().map(move |node| (node.as_str(), op));
        scripted_requests.chain(self.finale.iter().flat_map(on_final_read_nodes))
    }

    /// Returns whether the clients perform the actions of a config.
    #[doc(hidden)]
    pub fn runs_actions(&self) -> bool {
        self.deployment.runs_actions(&self.workload)
    }

    /// Returns the properties of the plan's nodes.
    #[doc(hidden)]
    pub fn settings(&self) -> NodeSettings {
        self.deployment.node_kind().settings()
    }

    /// Checks that every host name in the plan is valid, unambiguous and part of `cluster`.
    pub(crate) fn validate_hosts(&self, cluster: &Cluster) -> Result<(), String> {
        let hosts = cluster.hosts();
        for (index, node) in self.nodes.iter().enumerate() {
            if !self.deployment.is_valid_node_name(node)
                || [CLIENTS, LEADER, NEXT_LEADER, SENDER, RECEIVER].contains(&node.as_str())
                || hosts[index + 1..].contains(node)
            {
                return Err(format!("`{}` is not a valid node name", node.escape_debug()));
            }
        }
        let is_known = |host: &String| host == CLIENTS || hosts.contains(host);
        if let Some(node) = self.dead.iter().find(|node| !self.nodes.contains(node) || self.finale_nodes.contains(node))
        {
            return Err(format!(
                "`{}` cannot be listed as dead: it is not a node, or it gets final reads",
                node.escape_debug()
            ));
        }
        let mut seen_step_ids = BTreeSet::new();
        for step in &self.schedule {
            if let Some(error) = step.fault.validation_error(cluster) {
                return Err(format!("fault {} {error}", step.id));
            }
            if !seen_step_ids.insert(step.id) {
                return Err(format!("two faults have the id {}", step.id));
            }
        }
        for link in &self.latencies {
            if !is_known(&link.a) || !is_known(&link.b) || link.ms > 60_000 {
                return Err(format!(
                    "the latency of the link {}–{} is invalid: both hosts must exist, and the limit is 60 s",
                    link.a.escape_debug(),
                    link.b.escape_debug()
                ));
            }
        }
        if let Some(ms) = self.normal_sync_ms.filter(|ms| *ms > MAX_SYNC_MS) {
            return Err(format!("the fsync latency of {ms} ms is invalid: the limit is 60 s"));
        }
        if let Some((host, ms)) = self.syncs_ms.iter().find(|(host, ms)| !hosts.contains(host) || **ms > MAX_SYNC_MS) {
            return Err(format!(
                "the fsync latency of {ms} ms on `{}` is invalid: the host must exist, and the limit is 60 s",
                host.escape_debug()
            ));
        }
        if BTreeSet::from_iter(&self.finale_nodes).len() < self.finale_nodes.len() {
            return Err("a node is listed twice for the final reads".into());
        }
        match self.destinations().find(|node| !self.nodes.contains(node)) {
            Some(node) => Err(format!("an operation is sent to `{}`, which is not a node", node.escape_debug())),
            None => Ok(()),
        }
    }
}
