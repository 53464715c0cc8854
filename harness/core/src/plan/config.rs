//! The options of a run. [`Case::generate`](super::case::Case::generate) combines them with a seed.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::LinkLatency;
use super::schedule::ScheduleFile;
use crate::deployment::NodeSettings;
use crate::model::Model;
use crate::registry::{Registry, UnknownNameError};
use crate::variant::Variant;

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

/// A setting that the user can leave to the seed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Setting {
    /// [`Config::workload`]
    Workload,
    /// [`Config::nemesis`]
    Nemesis,
    /// [`Config::nodes`]
    Nodes,
    /// [`Config::time_limit`]
    Duration,
    /// [`Config::clients`]
    Clients,
    /// [`Config::rate`]
    Rate,
}

impl Setting {
    /// Returns the flag that fixes the setting.
    pub fn flag(self) -> &'static str {
        match self {
            Setting::Workload => "--workload",
            Setting::Nemesis => "--nemesis",
            Setting::Nodes => "--nodes",
            Setting::Duration => "--duration",
            Setting::Clients => "--clients",
            Setting::Rate => "--rate",
        }
    }
}

/// The user's settings for a run, from flags, a campaign or a `#[test]`. The seed determines everything else.
///
/// A capsule stores them with the choices of its seed. An earlier capsule gets the default of a setting that it lacks.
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
    /// Hand-written faults, which replace those of the nemeses. A capsule has them as its schedule.
    #[serde(skip)]
    pub schedule: Option<ScheduleFile>,
    /// The settings that [each seed chooses](Config::for_seed) in place of the values above.
    #[serde(skip)]
    pub left_to_seed: BTreeSet<Setting>,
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
            schedule: None,
            left_to_seed: BTreeSet::new(),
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

    /// Resolves the system. A name such as `quorum:nodes=3` overrides the number of nodes.
    pub fn variant(&self, registry: &Registry) -> Result<Variant, UnknownNameError> {
        let named_count = registry.variant(&self.system, None)?.node_count();
        registry.variant(&self.system, Some(named_count.unwrap_or(self.nodes)))
    }

    /// Lets each seed choose `settings`.
    #[must_use]
    pub fn leaving_to_seed(mut self, settings: impl IntoIterator<Item = Setting>) -> Config {
        self.left_to_seed.extend(settings);
        self
    }

    /// Returns whether each seed chooses `setting`.
    pub fn is_left_to_seed(&self, setting: Setting) -> bool {
        self.left_to_seed.contains(&setting)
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

    /// Returns the flags that repeat the run, apart from its system, model, workload and nemeses. Each has a leading space.
    /// A flag is omitted if a command without it has the same value, or if the seed chooses the value.
    pub fn non_default_flags(&self, registry: &Registry) -> String {
        let defaults = Config { nodes: Config::default_nodes(registry), ..Config::default() };
        self.flags(|setting| {
            let differs =
                self.value(setting) != defaults.value(setting) || registry.deployment().varies_default(setting);
            differs && !self.is_left_to_seed(setting)
        })
    }

    /// Like [`Config::non_default_flags`], but always includes the size and the load.
    pub fn explicit_flags(&self) -> String {
        self.flags(|_| true)
    }

    fn flags(&self, is_needed: impl Fn(Setting) -> bool) -> String {
        let size = [Setting::Nodes, Setting::Clients, Setting::Duration, Setting::Rate];
        let size_flags = size.map(|setting| is_needed(setting).then(|| self.flag(setting)));
        let other_flags = [
            (self.redis == RedisKind::Server).then(|| "--redis server".to_owned()),
            (!self.latency.is_default()).then(|| format!("--latency {}", self.latency)),
            self.core.then(|| "--core".to_owned()),
            self.beyond.then(|| "--unclaimed-faults".to_owned()),
        ];
        size_flags.into_iter().chain(other_flags).flatten().flat_map(|flag| [" ".to_owned(), flag]).collect()
    }

    /// Returns the flag that fixes `setting` at its value, such as `--nodes 3`.
    pub fn flag(&self, setting: Setting) -> String {
        format!("{} {}", setting.flag(), self.value(setting))
    }

    fn value(&self, setting: Setting) -> String {
        match setting {
            Setting::Workload => self.workload.clone(),
            Setting::Nemesis => self.nemesis.replace(',', "+"),
            Setting::Nodes => self.nodes.to_string(),
            Setting::Duration => humantime::format_duration(self.time_limit).to_string().replace(' ', ""),
            Setting::Clients => self.clients.to_string(),
            Setting::Rate => self.rate.to_string(),
        }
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
