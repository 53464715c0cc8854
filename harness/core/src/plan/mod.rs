//! Defines the plan, which is plain data that fully determines a run. [`crate::plan::case::Case`] generates a plan from
//! a seed and validates it.

mod backoff;
pub mod case;
mod config;
pub mod default_mix;
mod deploy;
mod events;
pub mod faults;
mod generate;
mod hosts;
pub mod latency;
pub mod limits;
pub mod logins;
mod max_length;
pub mod schedule;
pub mod seeds;
pub mod shutdown;

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use netsplit_nemesis::swarm::SwarmMember;
use netsplit_nemesis::{NONE, Schedule};
use netsplit_runtime::node::skipped_time::PastTraffic;
use netsplit_workloads::{Op, Script};
use serde::{Deserialize, Serialize};

use crate::deployment::{NodeSettings, PlannedDeployment};
use crate::model::Model;
use crate::registry::{UnknownNameError, UnsupportedWorkloadError};
pub use config::{Config, RedisKind, Setting};
pub use latency::{Delay, Latency, LinkLatency};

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

/// The complete input of a run. All times are in milliseconds of simulated time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// The format version. See [`FORMAT`].
    pub format: u32,
    /// The seed that the plan was generated from. All RNGs inside the run are labeled streams derived from this seed.
    pub seed: u64,
    /// The settings from which the plan was generated, if they are known. They stay when the plan is shrunk or edited, and
    /// do not affect the run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config: Option<Config>,
    /// The name of the system under test, with any parameters.
    pub system: String,
    /// The model to check in place of the system's own guarantee.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub model: Option<Model>,
    /// The name of the workload.
    pub workload: String,
    /// The names of the nemeses that generated the faults.
    pub nemesis: String,
    /// The value of each threshold that the seed has made small.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub thresholds: BTreeMap<String, usize>,
    /// The Redis implementation to use.
    pub redis: RedisKind,
    /// The software that runs on the nodes.
    #[serde(rename = "cluster", default, skip_serializing_if = "PlannedDeployment::has_no_config")]
    pub deployment: PlannedDeployment,
    /// The names of the nodes.
    pub nodes: Vec<String>,
    /// The length of one simulation step.
    pub tick_ms: u64,
    /// The latency of every link.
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
    /// Whether a scripted request that certainly had no effect goes to another node, as it would behind a load balancer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub retries_requests: bool,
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
    /// The requests before the main phase that have filled the caches. They are not simulated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub past_traffic: Option<PastTraffic>,
    /// The time at which the main phase starts.
    #[serde(default)]
    pub start_ms: u64,
    /// The operations of each client.
    pub scripts: Vec<Script>,
    /// The final reads, which every node of `finale_nodes` receives.
    pub finale: Vec<Op>,
    /// The requests of the [quiet phase](netsplit_workloads::quiet), which follows the final reads.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub quiet_phase: Vec<Op>,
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

/// The delay before a client retries a final read.
pub(crate) const FINAL_READ_RETRY_MS: u64 = 100;

impl Plan {
    /// Returns the period in which the clients run their scripts.
    pub fn main_phase(&self) -> Range<Duration> {
        Duration::from_millis(self.start_ms)..Duration::from_millis(self.length_ms)
    }

    /// Returns how long a client waits for a response.
    pub fn request_timeout(&self) -> Duration {
        Duration::from_millis(self.deadline_ms)
    }

    /// Returns the length of a simulation step.
    pub fn tick(&self) -> Duration {
        Duration::from_millis(self.tick_ms)
    }

    /// Returns the operations of the scripts and of the final phase.
    pub fn ops(&self) -> impl Iterator<Item = &Op> {
        self.scripted_ops().chain(self.final_ops())
    }

    /// Returns the final reads, followed by the requests of the quiet phase.
    pub fn final_ops(&self) -> impl Iterator<Item = &Op> {
        self.finale.iter().chain(&self.quiet_phase)
    }

    /// Returns whether any request follows the main phase.
    pub fn has_final_ops(&self) -> bool {
        self.final_ops().next().is_some()
    }

    /// Keeps only the final reads and the requests of the quiet phase that satisfy `condition`.
    pub fn retain_final_ops(&mut self, condition: impl Fn(&Op) -> bool) {
        self.finale.retain(&condition);
        self.quiet_phase.retain(&condition);
    }

    /// Removes the final reads and the quiet phase.
    pub fn clear_final_ops(&mut self) {
        self.retain_final_ops(|_| false);
    }

    /// Returns the nemeses and the small thresholds, separated by commas, as `--nemesis` would select them.
    pub fn nemeses_and_thresholds(&self) -> String {
        let nemeses = Some(self.nemesis.clone()).filter(|names| names != NONE.name || self.thresholds.is_empty());
        let thresholds = self.thresholds.iter().map(|(name, value)| format!("{name}={value}"));
        nemeses.into_iter().chain(thresholds).collect::<Vec<_>>().join(",")
    }

    /// Returns every client operation in the plan, paired with the node that it is sent to.
    pub fn requests(&self) -> impl Iterator<Item = (&str, &Op)> {
        let scripted_requests =
            self.scripts.iter().flatten().map(|planned_op| (planned_op.node.as_str(), &planned_op.op));
        let on_final_read_nodes = |op| self.finale_nodes.iter().map(move |node| (node.as_str(), op));
        scripted_requests.chain(self.final_ops().flat_map(on_final_read_nodes))
    }

    /// Returns whether the clients perform the actions of a config.
    pub fn runs_actions(&self) -> bool {
        self.deployment.runs_actions(&self.workload)
    }

    /// Returns the properties of the plan's nodes.
    pub fn settings(&self) -> NodeSettings {
        self.deployment.node_kind().settings()
    }
}
