//! The options of a Maelstrom test, as stored in a plan or a config file. The names and defaults match Maelstrom's own
//! options.

use std::time::Duration;

use netsplit_runtime::system::Level;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};
use serde_json::json;

pub use super::topology::Topology;
use crate::config_types::ProgramCluster;
use crate::config_types::template::{NodeContext, Template};

/// The Maelstrom workload to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum WorkloadKind {
    /// Each response must repeat the value in the request.
    Echo,
    /// Generated IDs must be unique across all nodes.
    UniqueIds,
    /// Every broadcast message must eventually reach every node.
    Broadcast,
    /// An eventually consistent, grow-only set.
    GSet,
    /// An eventually consistent, grow-only counter.
    GCounter,
    /// An eventually consistent counter with increments and decrements.
    PnCounter,
    /// A linearizable key-value store with read, write and compare-and-set.
    LinKv,
    /// Transactions that read lists and append to them.
    TxnListAppend,
    /// Transactions that read and write registers.
    TxnRwRegister,
    /// Append-only logs in the style of Kafka.
    Kafka,
}

/// The distribution of message latencies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum LatencyDistribution {
    /// Every message has the same latency.
    #[default]
    Constant,
    /// Latencies range from zero to twice the mean.
    Uniform,
    /// Most latencies are short, and a few are long.
    Exponential,
}

/// The options for testing nodes that implement the Maelstrom protocol.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Maelstrom {
    /// The workload that the clients run.
    pub workload: WorkloadKind,
    /// The mean latency between nodes, in milliseconds.
    #[serde(default)]
    pub latency_ms: u64,
    /// The distribution of message latencies.
    #[serde(default)]
    pub latency_dist: LatencyDistribution,
    /// The topology that determines each node's neighbors in the `broadcast` workload.
    #[serde(default)]
    pub topology: Topology,
    /// The minimum fraction of requests that must succeed, in parts per million.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub availability_ppm: Option<u32>,
    /// The isolation levels that transactions are checked against.
    #[serde(default = "default_consistency_models")]
    pub consistency_models: Vec<String>,
    /// The number of keys in use at a time, in the transaction and Kafka workloads.
    #[serde(default = "default_key_count")]
    pub key_count: usize,
    /// The maximum number of operations in a transaction.
    #[serde(default = "default_max_txn_length")]
    pub max_txn_length: usize,
    /// The number of writes after which a key is replaced by a new key, in the transaction and Kafka workloads.
    #[serde(default = "default_max_writes_per_key")]
    pub max_writes_per_key: usize,
    /// The mean time between fault events, in milliseconds.
    #[serde(default = "default_nemesis_interval_ms")]
    pub nemesis_interval_ms: u64,
    /// Whether to log every message that a node sends.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub log_net_send: bool,
    /// Whether to log every message that a node receives.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub log_net_recv: bool,
}

fn default_consistency_models() -> Vec<String> {
    vec!["strict-serializable".into()]
}

fn default_key_count() -> usize {
    10
}

fn default_max_txn_length() -> usize {
    4
}

fn default_max_writes_per_key() -> usize {
    16
}

fn default_nemesis_interval_ms() -> u64 {
    10_000
}

/// The default interval between faults, which netsplit's built-in nemeses are tuned for.
const DEFAULT_NEMESIS_INTERVAL_MS: u64 = 10_000;

/// The maximum random extra delay for a message between nodes. The jitter can reorder messages, because the network
/// does not guarantee ordering.
const JITTER_MS: u64 = 10;

/// The maximum number of requests per second that one client can make with the default tick length.
const MAX_RATE_PER_CLIENT: u64 = 30;

/// The minimum latency of a link between nodes, which equals the default tick length.
const MIN_LATENCY_MS: u64 = 5;

/// The fault families that Maelstrom nodes must tolerate. The network never duplicates or corrupts a message, and nodes
/// never crash.
pub const TOLERATED_FAMILIES: &[&str] =
    &["none", "partition", "one-way", "flapping", "slow", "loss", "reordering", "pause"];

impl WorkloadKind {
    /// Returns whether the workload is checked by final reads, after the nodes have had time to converge.
    pub fn needs_convergence(self) -> bool {
        matches!(
            self,
            WorkloadKind::Broadcast
                | WorkloadKind::GSet
                | WorkloadKind::GCounter
                | WorkloadKind::PnCounter
                | WorkloadKind::Kafka
        )
    }

    /// Returns the time that nodes are given to converge before the final reads.
    pub fn quiet_period(self) -> Duration {
        Duration::from_secs(if self.needs_convergence() { 10 } else { 0 })
    }
}

impl Maelstrom {
    /// Creates the default options for `workload`.
    pub fn new(workload: WorkloadKind) -> Maelstrom {
        Maelstrom {
            workload,
            latency_ms: 0,
            latency_dist: LatencyDistribution::Constant,
            topology: Topology::Grid,
            availability_ppm: None,
            consistency_models: default_consistency_models(),
            key_count: default_key_count(),
            max_txn_length: default_max_txn_length(),
            max_writes_per_key: default_max_writes_per_key(),
            nemesis_interval_ms: default_nemesis_interval_ms(),
            log_net_send: false,
            log_net_recv: false,
        }
    }

    /// Returns a config that runs `command` on `nodes` nodes. Panics if `command` is empty.
    pub fn into_cluster(self, command: &[String], nodes: usize) -> ProgramCluster {
        let quiet_period = humantime::format_duration(self.workload.quiet_period()).to_string();
        let command: Vec<Template<NodeContext>> = command.iter().map(|word| Template::literal(word)).collect();
        let cluster =
            json!({ "command": command, "nodes": nodes, "start": "1s", "quiet": quiet_period, "maelstrom": self });
        serde_json::from_value(cluster).expect("only `command` is required")
    }

    /// Returns the consistency level that the nodes must provide.
    pub fn consistency_level(&self) -> Level {
        let default_models = default_consistency_models();
        match self.workload {
            WorkloadKind::TxnListAppend | WorkloadKind::TxnRwRegister if self.consistency_models != default_models => {
                Level::Serializable
            }
            kind if kind.needs_convergence() => Level::Eventual,
            _ => Level::Linearizable,
        }
    }

    /// The tick length for runs with a high request rate.
    pub const SHORT_TICK_MS: u64 = 1;

    /// Returns the tick length. A shorter tick is used if the request rate is so high that the default tick would
    /// throttle the clients.
    pub fn tick_ms(rate: u32, clients: usize) -> u64 {
        if u64::from(rate) > MAX_RATE_PER_CLIENT * clients as u64 { Self::SHORT_TICK_MS } else { MIN_LATENCY_MS }
    }

    /// Returns the client's request timeout.
    pub fn request_timeout(&self) -> Duration {
        match self.workload {
            WorkloadKind::LinKv => Duration::from_millis((10 * self.latency_ms).max(1000)),
            _ => Duration::from_secs(5),
        }
    }

    /// Returns the base latency of a link between two nodes.
    pub fn link_latency_ms(&self) -> u64 {
        match self.latency_dist {
            LatencyDistribution::Constant => self.latency_ms.next_multiple_of(MIN_LATENCY_MS).max(MIN_LATENCY_MS),
            _ => MIN_LATENCY_MS,
        }
    }

    /// Returns the length of the healthy periods between faults, in thousandths of the default length.
    pub fn healthy_period_permille(&self) -> u32 {
        u32::try_from(self.nemesis_interval_ms * 1000 / DEFAULT_NEMESIS_INTERVAL_MS).unwrap_or(u32::MAX)
    }

    /// Returns a random delay to apply before a message enters its link, which is the sampled latency minus the link's
    /// base latency. `is_to_node` is false for services, whose links have the minimum latency.
    pub fn sample_send_delay(&self, rng: &mut ChaCha8Rng, is_to_node: bool) -> Duration {
        let mean_us = self.latency_ms * 1000;
        let latency_us = match self.latency_dist {
            LatencyDistribution::Constant if is_to_node => self.link_latency_ms() * 1000,
            LatencyDistribution::Constant => mean_us,
            LatencyDistribution::Uniform => rng.random_range(0..=2 * mean_us),
            LatencyDistribution::Exponential => sample_exponential(rng, mean_us),
        };
        let jitter_us = if is_to_node { rng.random_range(0..=JITTER_MS * 1000) } else { 0 };
        let link_ms = if is_to_node { self.link_latency_ms() } else { MIN_LATENCY_MS };
        Duration::from_micros((latency_us + jitter_us).saturating_sub(link_ms * 1000))
    }
}

/// Samples an approximately exponential value with the given mean, capped at ten times the mean.
///
/// Logarithms are not reproducible across machines. Instead, this function counts steps of `mean / 100` until an event
/// with probability 1/100 occurs.
fn sample_exponential(rng: &mut ChaCha8Rng, mean: u64) -> u64 {
    let step_count = (0..1000).take_while(|_| !rng.random_ratio(1, 100)).count() as u64;
    mean * step_count / 100
}

#[cfg(test)]
mod tests {
    use netsplit_runtime::node::rng::labeled_rng;

    use super::*;

    #[test]
    fn latencies_match_the_mean_and_allow_reordering() {
        for latency_dist in
            [LatencyDistribution::Constant, LatencyDistribution::Uniform, LatencyDistribution::Exponential]
        {
            let options = Maelstrom { latency_ms: 100, latency_dist, ..Maelstrom::new(WorkloadKind::Broadcast) };
            let mut rng = labeled_rng(1, "latency");
            let link_latency = Duration::from_millis(options.link_latency_ms());
            let latencies: Vec<Duration> =
                (0..2000).map(|_| link_latency + options.sample_send_delay(&mut rng, true)).collect();
            let mean_ms = latencies.iter().sum::<Duration>().as_millis() / 2000;
            assert!((95..=115).contains(&mean_ms), "{latency_dist:?}: {mean_ms} ms");
            assert!(latencies.windows(2).any(|pair| pair[1] + Duration::from_millis(5) < pair[0]), "{latency_dist:?}");
        }
    }
}
