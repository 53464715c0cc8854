//! The contents of a config file for real programs, as plain data. [`config`](crate::config) reads and validates it.
//!
//! | Module | Contents |
//! |---|---|
//! | [`placeholders`], [`template`], [`words`] | Strings and commands with placeholders |
//! | [`request`], [`request_config`] | A request and its serialized form |
//! | [`clients`] | The workload tables, the client program and the retry settings |
//! | [`application`] | The services, actions and checks of an application |
//! | [`maelstrom`] | The options for Maelstrom nodes |
//! | `access` | Finds the config in a plan or a registry. |
//! | [`nodes`], [`node_program`] | The names, addresses and programs of the nodes |
//! | `external` | The values from the environment, which stored files omit |
//! | `mounts` | The host directories that nodes see |
//! | `identity` | The hashes of programs and files, which a capsule stores |
//! | [`drills`] | The names of the short runs that grade a config with an `api` |

mod access;
pub mod application;
pub mod clients;
mod context;
pub mod drills;
pub mod external;
mod identity;
pub mod maelstrom;
mod mounts;
pub mod node_program;
pub mod nodes;
mod optional_keys;
pub mod placeholders;
pub mod request;
pub mod request_config;
mod secret_names;
mod string_or_list;
pub mod template;
pub mod words;

use std::collections::BTreeMap;
use std::num::NonZeroU16;
use std::time::Duration;

use netsplit_core::date;
use netsplit_runtime::system::Level;
use serde::{Deserialize, Deserializer, Serialize};

use clients::{ClientProgram, Counter, Discover, Lists, Registers, Retry, Set, Transactions};
pub use identity::{describe_program_changes, file_digest, find_installed_program, list_recursively};
use maelstrom::Maelstrom;
pub use mounts::Mounts;
use optional_keys::{is_unset, with_optional_keys};
use template::PeerContext;
use words::Words;

/// The message that explains why a real-time run cannot be replayed.
pub const NO_REPLAY_REASON: &str =
    "a real-time run cannot be replayed or shrunk; see the history and the logs in its run directory";

pub(crate) use self::application::actions::{ACTIONS_WORKLOAD, Action, MAX_RETRY_DELAY};
pub(crate) use self::application::checks::{Check, Condition, DELAYED_WORK_TIME, Keys, MAX_SETTLE_EXTENSION, Query};
pub(crate) use self::application::command::UserCommand;
pub(crate) use self::application::links::Links;
pub(crate) use self::application::lookup::ServiceInfo;
pub(crate) use self::application::recovery::RecoverySettings;
pub(crate) use self::application::request::{RequestKeys, split_url};
pub(crate) use self::application::service::{
    DatabaseAccess, DatabaseProtocol, HealthCheck, Port, RestartPolicy, Service, SharedVolume, StartCondition,
};
pub(crate) use self::application::test_commands::{TEST_COMMANDS_WORKLOAD, TestCommand, TestCommandKind, TestCommands};
pub(crate) use self::application::{Api, Application};
pub(crate) use self::node_program::{CLIENTS_ADDRESS, NodeProgram, listening_address, node_address};
pub(crate) use self::nodes::{CLIENT_FACING_PREFIX, split_node_name};
pub(crate) use self::request::{ProtocolCall, Request, VALUE_PLACEHOLDER};
pub(crate) use self::request_config::{Login, Matchers, RequestOptions};
pub(crate) use self::template::{NodeContext, RequestContext, Template, is_placeholder_name};
pub use access::{ProgramConfig, ProgramPlan};
pub(crate) use context::{RunContext, ValidationError, new_error};
pub(crate) use netsplit_core::capsule::ProgramDigests;
pub(crate) use netsplit_core::deployment::MAX_NODES;
pub(crate) use netsplit_core::recording::action_record::{
    ActionRecord, CLIENT_SETUP, MAX_EXCERPT_CHARS, PlannedAction, SETUP,
};

/// The config of a cluster of real programs. If a plan has this config, the programs run instead of the system's Rust
/// nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ProgramCluster {
    /// The path of the config file. netsplit fills this in; it is not written in the file.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub file: Option<String>,
    /// The name shown in reports. Defaults to the name of the program.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub name: Option<String>,
    /// The number of client-facing nodes, which are named n1, n2, and so on.
    #[serde(default = "three")]
    pub nodes: usize,
    /// The program that each node runs, followed by its arguments.
    pub command: Words<NodeContext>,
    /// A setup command that runs to completion before a node's first start.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub prepare: Option<Words<NodeContext>>,
    /// The environment variables of the node's program.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub environment: BTreeMap<String, Template<NodeContext>>,
    /// Files to create in the node's working directory, keyed by file name.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub files: BTreeMap<String, Template<NodeContext>>,
    /// Files and directories next to the config file that are copied to each node.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub copy: Vec<String>,
    /// Host directories in which a node's writes reach the host's file system. A relative path is resolved from the
    /// config file's directory.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub share: Vec<String>,
    /// Overrides for individual nodes, keyed by node name.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub node: BTreeMap<String, NodeOverride>,
    /// The `services` key: supporting programs that get no client requests. For example, `[services.guard]` runs on the
    /// nodes guard1, guard2, and so on.
    #[serde(alias = "services", default, skip_serializing_if = "is_unset")]
    pub also: BTreeMap<String, ExtraNodes>,
    /// The template that formats each node in `{peers}` and `{cluster}`.
    #[serde(default = "host_and_port")]
    pub peer: Template<PeerContext>,
    /// The separator between the nodes in `{peers}` and `{cluster}`.
    #[serde(default = "comma")]
    pub separator: String,
    /// The port that clients connect to.
    #[serde(default = "http")]
    pub port: u16,
    /// The `health_check` key: the request that succeeds once a node is ready. By default, a node only has to accept
    /// connections.
    #[serde(alias = "health_check", default, skip_serializing_if = "is_unset")]
    pub ready: Option<Request>,
    /// The `startup_timeout` key: when the main phase begins, in simulated time. Every node must be ready by then.
    #[serde(alias = "startup_timeout", default = "three_seconds", with = "duration")]
    pub start: Duration,
    /// The date that the nodes' clocks show at the start of a run. Defaults to the date of the run.
    #[serde(default, skip_serializing_if = "is_unset", deserialize_with = "netsplit_core::date::deserialize_optional")]
    pub date: Option<String>,
    /// The `request_timeout` key: how long a client waits for a response.
    #[serde(
        alias = "request_timeout",
        default = "one_second",
        skip_serializing_if = "is_one_second",
        with = "duration"
    )]
    pub deadline: Duration,
    /// The `settle_time` key: how long the nodes have to converge between the main phase and the final reads.
    #[serde(alias = "settle_time", default = "one_second", with = "duration")]
    pub quiet: Duration,
    /// The request that returns the current leader. Without it, faults that target the leader hit the node that last
    /// acknowledged a write.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub leader: Option<Request>,
    /// Requests that each read a number that must never decrease while a node's process is running, keyed by the name
    /// of the number.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub monotonic: BTreeMap<String, Request>,
    /// The number of operations per second for seed 0. Other seeds pick a random rate around this value. Defaults to
    /// 70.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub rate: Option<u32>,
    /// A fixed number of keys to use for the whole run. By default, new keys are introduced throughout the run, as
    /// determined by the seed.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub keys: Option<NonZeroU16>,
    /// The times after which the system reacts to a fault, for example with a failover or a lease expiry. Many faults
    /// last slightly longer than one of these timeouts.
    ///
    /// By default, the `netsplit` command detects the timeouts in a run without faults.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub timeouts: Option<Vec<Timeout>>,
    /// Whether the programs run in real time, for environments where they cannot be traced. Such runs cannot be
    /// replayed or shrunk, and faults can affect only the network, processes and whole disks.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub real_time: bool,
    /// The consistency model that the system guarantees.
    #[serde(default, deserialize_with = "deserialize_promise")]
    pub promises: Level,
    /// The fault families under which the guarantee holds. Defaults to the families that every system must tolerate.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub tolerates: Option<Vec<String>>,
    /// Where a client retries a request that had no effect. Defaults to any node.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub retry: Option<Retry>,
    /// How clients discover the node to send requests to.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub discover: Option<Discover>,
    /// A program that performs the client operations, as an alternative to the request tables.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub client: Option<ClientProgram>,
    /// The requests that read and write registers.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub registers: Option<Registers>,
    /// The requests that add numbers to a set and read the set.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub set: Option<Set>,
    /// The requests that increment and read counters.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub counter: Option<Counter>,
    /// The requests that append numbers to lists and read the lists.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub lists: Option<Lists>,
    /// The requests for transactions on lists.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub transactions: Option<Transactions>,
    /// The options for nodes that implement the Maelstrom protocol. If set, clients use that protocol instead of the
    /// request tables above.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub maelstrom: Option<Maelstrom>,
    /// The services, actions and checks of an application. A config file has these keys at its top level.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub application: Application,
}

impl ProgramCluster {
    /// Deserializes an optional config by way of a JSON value.
    ///
    /// The derived code for a config is large. This function avoids a copy of that code for each kind of deserializer.
    pub fn deserialize_optional<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Option<ProgramCluster>, D::Error> {
        let json = Option::<serde_json::Value>::deserialize(deserializer)?;
        json.map(ProgramCluster::from_json).transpose().map_err(serde::de::Error::custom)
    }

    /// Converts a JSON value to a config, without validating the config.
    pub fn from_json(json: serde_json::Value) -> Result<ProgramCluster, serde_json::Error> {
        serde_json::from_value(json)
    }

    /// Sets the date to `date`, unless the config already has a date.
    #[must_use]
    pub fn with_default_date(mut self, date: &str) -> ProgramCluster {
        self.date.get_or_insert_with(|| date.to_owned());
        self
    }

    /// Returns the time that the nodes' clocks show at the start of a run, measured from the Unix epoch. Returns `None`
    /// if the config has no date.
    ///
    /// The time is 23:00 on the config's date, so that a certificate created earlier that day is valid.
    pub fn initial_clock_time(&self) -> Option<Duration> {
        let midnight = self.date.as_deref().and_then(|day| date::parse_date(day).ok())?;
        Some(midnight + Duration::from_hours(23))
    }
}

/// Reads a consistency model that the request tables can test.
fn deserialize_promise<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Level, D::Error> {
    const WORDS: &[&str] = &["linearizable", "sequential", "timeline", "causal", "serializable", "eventual"];

    let word = String::deserialize(deserializer)?;
    if !WORDS.contains(&word.as_str()) {
        return Err(serde::de::Error::unknown_variant(&word, WORDS));
    }
    Level::deserialize(serde::de::IntoDeserializer::into_deserializer(word))
}

/// The error returned when a capsule would run programs that the user has not allowed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the capsule would run programs on this machine: {0}; if you trust the capsule, add --run-programs")]
pub struct ProgramsNotAllowedError(pub String);

/// A timeout after which a server reacts to a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timeout(#[serde(with = "duration")] pub Duration);

with_optional_keys! {
    /// Settings that override the cluster's config for a single node.
    #[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(default, deny_unknown_fields)]
    pub struct NodeOverride {
        /// Replaces the cluster's `command`.
        pub command: Option<Words<NodeContext>>,
        /// Replaces the cluster's `prepare` command.
        pub prepare: Option<Words<NodeContext>>,
        /// Environment variables to set in addition to the cluster's variables.
        pub environment: BTreeMap<String, Template<NodeContext>>,
        /// Files to create in addition to the cluster's files.
        pub files: BTreeMap<String, Template<NodeContext>>,
    }
}

/// A supporting program that runs on its own nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ExtraNodes {
    /// The number of nodes that run the program.
    #[serde(default = "one")]
    pub nodes: usize,
    /// The program and its arguments.
    pub command: Words<NodeContext>,
    /// A setup command that runs to completion before each node's first start.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub prepare: Option<Words<NodeContext>>,
    /// The environment variables of the program.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub environment: BTreeMap<String, Template<NodeContext>>,
    /// Files to create in the program's working directory, keyed by file name.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub files: BTreeMap<String, Template<NodeContext>>,
}

/// Returns the default number of nodes for a supporting program.
fn one() -> usize {
    1
}

/// Returns the default number of client-facing nodes.
fn three() -> usize {
    3
}

/// Returns the default template for a peer.
fn host_and_port() -> Template<PeerContext> {
    Template::new("{address}:{port}").expect("the placeholders are valid")
}

/// Returns the default separator between peers.
fn comma() -> String {
    ",".into()
}

/// Returns the default client port.
fn http() -> u16 {
    80
}

/// Returns the default request timeout and settle time.
fn one_second() -> Duration {
    Duration::from_secs(1)
}

/// Returns whether the request timeout is the default. The default is not serialized, which keeps such plans identical
/// to plans from versions without this key.
fn is_one_second(timeout: &Duration) -> bool {
    *timeout == one_second()
}

/// Returns the default startup timeout.
fn three_seconds() -> Duration {
    Duration::from_secs(3)
}

/// Serializes and deserializes a duration as a human-readable string, such as `3s`.
mod duration {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(duration: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&humantime::format_duration(*duration).to_string())
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
        let text = String::deserialize(deserializer)
            .map_err(|_| serde::de::Error::custom("a duration must be a string with a unit, such as \"5s\""))?;
        humantime::parse_duration(&text).map_err(|error| {
            serde::de::Error::custom(format!(
                "invalid duration `{text}`: {error}; write a number with a unit, such as `3s`"
            ))
        })
    }
}

/// Serializes and deserializes an optional duration as a human-readable string.
mod some_duration {
    use std::time::Duration;

    use serde::{Deserializer, Serializer};

    #[expect(clippy::ref_option, reason = "serde passes a reference to the field")]
    pub(super) fn serialize<S: Serializer>(duration: &Option<Duration>, serializer: S) -> Result<S::Ok, S::Error> {
        super::duration::serialize(&duration.unwrap_or_default(), serializer)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Duration>, D::Error> {
        super::duration::deserialize(deserializer).map(Some)
    }
}
