//! What the user chose for a run. [`Case::generate`](super::case::Case::generate) combines it with a seed.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::LinkLatency;
use crate::deployment::NodeSettings;
use crate::model::Model;
use crate::registry::Registry;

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
///
/// A capsule stores them, and an earlier capsule gets the default of a setting that it lacks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// The name of the system, with any parameters, as in `quorum:r=1`.
    pub system: String,
    /// The model to check in place of the system's own guarantee.
    #[serde(skip_serializing_if = "Option::is_none")]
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
    #[serde(rename = "duration_ms", with = "milliseconds")]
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
    #[must_use]
    pub fn with_default_load(self, seed: u64, registry: &Registry) -> Config {
        let defaults = Config::default();
        let defaults = (defaults.clients, defaults.rate);
        let (clients, rate) =
            registry.node_kind().server().map_or(defaults, |server| server.clients_and_rate(seed, defaults));
        Config { clients, rate, ..self }
    }

    /// Returns the default number of nodes.
    pub fn default_nodes(registry: &Registry) -> usize {
        registry.node_kind().settings().default_nodes
    }

    /// Returns the command-line flags for all settings that differ from the defaults, excluding the system, workload
    /// and nemesis names. Each flag has a leading space.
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

/// Stores a duration as whole milliseconds, like the other times of a plan.
mod milliseconds {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(duration: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_u64(crate::plan::to_millis(*duration))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
        u64::deserialize(deserializer).map(Duration::from_millis)
    }
}
