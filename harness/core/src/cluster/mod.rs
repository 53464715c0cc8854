//! The contents of a config file for real programs, as plain data.
//!
//! A [`Plan`](crate::plan::Plan) stores the whole config, so these types belong to the core. The crate
//! `netsplit-programs` parses and validates config files and implements their clients. The core calls that crate
//! through the interface in [`plugin`].
//!
//! | Module | Contents |
//! |---|---|
//! | [`template`], [`words`] | Strings and commands with placeholders |
//! | [`request`], [`request_config`] | A request and its serialized form |
//! | [`clients`] | The workload tables, the client program and the retry settings |
//! | [`maelstrom`] | The options for Maelstrom nodes |
//! | [`ready_made`] | The description of a built-in server |
//! | [`nodes`], [`node_program`] | The names, addresses and programs of the nodes |
//! | `mounts` | The host directories that nodes see |
//! | `identity` | The hashes of programs and files, which a capsule stores |
//! | `version` | The client behavior of each plan format |

pub mod clients;
mod identity;
pub mod maelstrom;
mod mounts;
pub mod node_program;
pub mod nodes;
pub mod plugin;
pub mod ready_made;
pub mod request;
pub mod request_config;
pub mod template;
mod version;
pub mod words;

use std::collections::BTreeMap;
use std::num::NonZeroU16;
use std::time::Duration;

use netsplit_runtime::system::Level;
use serde::{Deserialize, Serialize};

use clients::{ClientProgram, Counter, Discover, Lists, Registers, Retry, Set, Transactions};
pub use identity::{
    ProgramDigests, describe_program_changes, file_digest, file_digests, find_installed_program, list_recursively,
};
use maelstrom::Maelstrom;
pub use mounts::Mounts;
use request::Request;
use template::{NodeContext, PeerContext, Template};
pub use version::{ClientVersion, PROGRAMS_FORMAT};
use words::Words;

use crate::date;

/// The maximum number of nodes, including those of `[services.*]` tables.
pub const MAX_NODES: u64 = 128;

/// A cluster of real programs. A plan that has one runs them in the place of its system's nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ProgramCluster {
    /// The file that it was read from, which doesn't say so itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// What reports call it: the program's name if left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// How many nodes clients ask: n1, n2, ….
    #[serde(default = "three")]
    pub nodes: usize,
    /// The program of a node and its arguments.
    pub command: Words<NodeContext>,
    /// A program that runs to its end before the first start of a node, and makes what that needs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prepare: Option<Words<NodeContext>>,
    /// Variables of its environment.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub environment: BTreeMap<String, Template<NodeContext>>,
    /// Files in the folder in which it starts, by their names.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub files: BTreeMap<String, Template<NodeContext>>,
    /// Files and folders beside its file, of which each node gets a copy.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub copy: Vec<String>,
    /// Host directories that nodes can really modify. A relative path starts at the config file's directory.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub share: Vec<String>,
    /// Nodes that are started otherwise, by their names.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub node: BTreeMap<String, NodeOverride>,
    /// The `services` key: supporting programs that get no client requests. `[services.guard]` runs on guard1, guard2, ….
    #[serde(alias = "services", default, skip_serializing_if = "BTreeMap::is_empty")]
    pub also: BTreeMap<String, ExtraNodes>,
    /// How a node is shown in `{peers}` and `{cluster}`.
    #[serde(default = "host_and_port")]
    pub peer: Template<PeerContext>,
    /// What is between two of them.
    #[serde(default = "comma")]
    pub separator: String,
    /// The port that clients ask.
    #[serde(default = "http")]
    pub port: u16,
    /// The `health_check` key: the request that succeeds once a node is ready. By default, a node only has to accept connections.
    #[serde(alias = "health_check", default, skip_serializing_if = "Option::is_none")]
    pub ready: Option<Request>,
    /// The `startup_timeout` key: when the main phase begins, in simulated time. Every node must be ready by then.
    #[serde(alias = "startup_timeout", default = "three_seconds", with = "duration")]
    pub start: Duration,
    /// The day that the clocks of its machines show when a run begins: that of the run, if left out.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "crate::date::deserialize_optional")]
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
    /// The request by which a node says who leads. Without it, faults that aim at the leader hit whoever last acknowledged a write.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader: Option<Request>,
    /// Numbers that never go down while a node's process lives, by their names: the requests that ask for them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub monotonic: BTreeMap<String, Request>,
    /// The operations a second of seed 0, around which other seeds draw theirs: 70, if left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rate: Option<u32>,
    /// So many keys are in use for the whole run. If left out, new ones come all the time, as each seed draws it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keys: Option<NonZeroU16>,
    /// After how long it reacts to a fault: by a failover, or by the end of a lease. Many faults last a little longer than one of these.
    /// If left out, the program `netsplit` looks for them in a run without faults.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeouts: Option<Vec<Timeout>>,
    /// Its programs run in real time, where they can't be traced: nothing is replayed or shrunk, and only their network, their processes
    /// and whole disks can fail.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub real_time: bool,
    /// The consistency that it promises.
    #[serde(default)]
    pub promises: ConsistencyGuarantee,
    /// The fault families under which it does: all that every system has to live with, if left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tolerates: Option<Vec<String>>,
    /// Where a request is sent again that had no effect: to any node, if left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry: Option<Retry>,
    /// How clients find the node to ask.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub discover: Option<Discover>,
    /// A program that does what clients are to do, in the place of requests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client: Option<ClientProgram>,
    /// Registers that are read and written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub registers: Option<Registers>,
    /// A set that numbers are added to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set: Option<Set>,
    /// Counters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counter: Option<Counter>,
    /// Lists that numbers are appended to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lists: Option<Lists>,
    /// Transactions on such lists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub transactions: Option<Transactions>,
    /// Its nodes speak Maelstrom's protocol, and clients do what that says; the tables above are for others.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub maelstrom: Option<Maelstrom>,
}

impl ProgramCluster {
    /// Returns the maximum number of reads and writes in one operation, if the config sets it, and otherwise 1.
    pub(crate) fn max_steps_per_operation(&self) -> u64 {
        self.maelstrom.as_ref().map_or(1, |options| options.max_txn_length as u64)
    }

    /// On this day, if it has no date of its own.
    #[must_use]
    #[doc(hidden)]
    pub fn with_default_date(mut self, day: &str) -> ProgramCluster {
        self.date.get_or_insert_with(|| day.to_owned());
        self
    }

    /// What the clocks of its machines show when a run begins, since the epoch; `None` in the runs of earlier versions. It is late on that
    /// day, so that a certificate is valid that was made earlier on it.
    #[doc(hidden)]
    pub fn initial_clock_time(&self) -> Option<Duration> {
        let midnight = self.date.as_deref().and_then(|day| date::parse_date(day).ok())?;
        Some(midnight + Duration::from_hours(23))
    }
}

/// The consistency that a cluster promises.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ConsistencyGuarantee {
    /// As if every operation took effect at one instant between its invocation and its completion.
    #[default]
    Linearizable,
    /// As if in some order that every process agrees with.
    Sequential,
    /// The writes of an object happen in one order; a read may show an earlier state of it.
    Timeline,
    /// Causes before effects, for everyone.
    Causal,
    /// As if transactions ran one after the other.
    Serializable,
    /// The same updates give the same state.
    Eventual,
}

impl ConsistencyGuarantee {
    /// Returns the consistency level that the checkers test.
    pub fn level(self) -> Level {
        match self {
            ConsistencyGuarantee::Linearizable => Level::Linearizable,
            ConsistencyGuarantee::Sequential => Level::Sequential,
            ConsistencyGuarantee::Timeline => Level::Timeline,
            ConsistencyGuarantee::Causal => Level::Causal,
            ConsistencyGuarantee::Serializable => Level::Serializable,
            ConsistencyGuarantee::Eventual => Level::Eventual,
        }
    }
}

/// A cluster that nobody here has chosen.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the capsule would run programs on this machine: {0}; if you trust the capsule, add --run-programs")]
pub struct ProgramsNotAllowedError(#[doc(hidden)] pub String);

/// A time after which a server reacts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timeout(#[serde(with = "duration")] pub Duration);

/// What is other about one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeOverride {
    /// In the place of the others' command.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<Words<NodeContext>>,
    /// In the place of the others' `prepare`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prepare: Option<Words<NodeContext>>,
    /// Beside the others' variables.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub environment: BTreeMap<String, Template<NodeContext>>,
    /// Beside the others' files.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub files: BTreeMap<String, Template<NodeContext>>,
}

/// The earlier name of [`NodeOverride`].
#[deprecated(since = "0.2.0", note = "it is `NodeOverride` now")]
pub type Instead = NodeOverride;

/// The earlier name of [`ExtraNodes`].
#[deprecated(since = "0.2.0", note = "it is `ExtraNodes` now")]
pub type Also = ExtraNodes;

/// A program on nodes of its own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ExtraNodes {
    /// How many nodes.
    #[serde(default = "one")]
    pub nodes: usize,
    /// The program and its arguments.
    pub command: Words<NodeContext>,
    /// A program that runs to its end before the first start of each.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prepare: Option<Words<NodeContext>>,
    /// Variables of its environment.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub environment: BTreeMap<String, Template<NodeContext>>,
    /// Files in the folder in which it starts, by their names.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub files: BTreeMap<String, Template<NodeContext>>,
}

fn one() -> usize {
    1
}

fn three() -> usize {
    3
}

fn host_and_port() -> Template<PeerContext> {
    Template::new("{address}:{port}").expect("the placeholders are valid")
}

fn comma() -> String {
    ",".into()
}

fn http() -> u16 {
    80
}

fn one_second() -> Duration {
    Duration::from_secs(1)
}

/// Plans are then as they were before there was such a key.
fn is_one_second(timeout: &Duration) -> bool {
    *timeout == one_second()
}

fn three_seconds() -> Duration {
    Duration::from_secs(3)
}

/// Durations as people write them.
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

/// The same, where one may be left out.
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
