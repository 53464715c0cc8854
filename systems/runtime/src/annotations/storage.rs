//! What the nodes of a run stored: values with their versions, log entries and disk writes. Reports explain an anomaly
//! from this data.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use crate::causes::Parents;
use crate::node::clock::START_TIME;

/// The storage events of all hosts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct StorageLog {
    /// The hosts that report all of their values, even if they never have any.
    pub reporting_hosts: BTreeSet<Arc<str>>,
    /// The parts of stored values, keyed by the index of the node state that reports the value.
    pub values: BTreeMap<usize, StoredValue>,
    /// The place of each reported state, in the same order.
    pub places: Vec<Place>,
    /// The reads that nodes performed for client operations, in order.
    pub reads: Vec<Read>,
    /// The entries that nodes appended to a replicated log, in order.
    pub log_entries: Vec<LogEntry>,
    /// The values that replicas received but did not store, in order.
    pub rejections: Vec<Rejection>,
    /// The decisions that the values alone do not show, in order.
    pub decisions: Vec<Decision>,
    /// The reads that consulted a quorum, in order.
    pub quorum_reads: Vec<QuorumRead>,
    /// The writes to the disk of each host, in order.
    pub disk_writes: BTreeMap<String, Vec<DiskWrite>>,
    /// Whether the run was too long to keep its values or the writes of some disk.
    pub is_incomplete: bool,
}

/// Where a node has put a value or a log entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Place {
    /// The node did not say.
    #[default]
    Unknown,
    /// Only the memory of the process has it.
    Memory,
    /// The node has loaded it from a synced file.
    Recovered,
    /// The host's [`DiskWrite`] with this index has it. The disk records the sync, so a node cannot be wrong about it.
    DiskWrite(usize),
}

/// A lookup of a key in a node's own state.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Read {
    /// The time of the read.
    pub at: Duration,
    /// The node.
    pub node: Arc<str>,
    /// The key.
    pub key: String,
    /// The number of states that all nodes had reported. It orders the read among the changes of the same instant.
    pub state_count: usize,
    /// The work that the node was doing.
    pub parents: Parents,
}

/// A value as a replica stores it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct StoredValue {
    /// The value that a read returns.
    pub text: String,
    /// The concurrent values that the replica also keeps.
    pub siblings: Vec<String>,
    /// The version by which the replica resolves conflicts.
    pub version: Option<Version>,
    /// How often the link was followed.
    pub visits: u64,
    /// The nodes that counted the visits, if the replica keeps a count for each node.
    pub visits_by_node: Vec<(String, u64)>,
    /// Whether the value is a cached copy of another host's value.
    pub is_cached: bool,
}

impl StoredValue {
    /// Creates a value without a version.
    pub fn new(text: impl Into<String>) -> StoredValue {
        StoredValue { text: text.into(), ..StoredValue::default() }
    }

    /// Returns the value without the counts that every read changes.
    #[must_use]
    pub fn without_visits(&self) -> StoredValue {
        StoredValue { visits: 0, visits_by_node: Vec::new(), ..self.clone() }
    }
}

/// Formats the value with all its parts, as in `https://a (v7 by n2)`.
impl fmt::Display for StoredValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_cached {
            f.write_str("a copy of ")?;
        }
        f.write_str(&self.text)?;
        if let Some(version) = &self.version {
            write!(f, " ({version})")?;
        }
        if !self.siblings.is_empty() {
            write!(f, ", with siblings {}", self.siblings.join(", "))?;
        }
        if self.visits > 0 {
            write!(f, ", followed {} times", self.visits)?;
        }
        Ok(())
    }
}

/// The version of a stored value. The higher version wins a conflict.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Version {
    /// A counter, and the writer whose name breaks ties.
    Counter(u64, Option<Arc<str>>),
    /// The time on the writer's wall clock.
    Timestamp(Duration),
}

impl Version {
    /// Returns the counter, or the timestamp in nanoseconds.
    pub(crate) fn number(&self) -> u64 {
        match self {
            Version::Counter(number, _) => *number,
            Version::Timestamp(time) => u64::try_from(time.as_nanos()).unwrap_or(u64::MAX),
        }
    }
}

/// Formats the version as `v7 by n2` or `timestamp 1.250 s`. A correct clock shows 0 s at the start of the run.
impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Version::Counter(number, None) => write!(f, "v{number}"),
            Version::Counter(number, Some(writer)) => write!(f, "v{number} by {writer}"),
            Version::Timestamp(time) => {
                let sign = if *time < START_TIME { "−" } else { "" };
                let offset = time.abs_diff(START_TIME);
                write!(f, "timestamp {sign}{}.{:03} s", offset.as_secs(), offset.subsec_millis())
            }
        }
    }
}

/// An entry that a node put into its replicated log. It replaces the entries at the same and at higher indexes.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LogEntry {
    /// The time at which the node appended the entry, or loaded it after a restart.
    pub at: Duration,
    /// The node whose log has the entry.
    pub node: Arc<str>,
    /// The position in the log, starting at 1.
    pub index: u64,
    /// The term of the leader that created the entry.
    pub term: u64,
    /// The key and the value, if the entry writes a value.
    pub write: Option<(String, String)>,
    /// The keys and the elements that the entry appends to lists.
    pub appends: Vec<(String, String)>,
    /// Where the node has put the entry.
    pub place: Place,
    /// The work that the node was doing.
    pub parents: Parents,
}

impl LogEntry {
    /// Returns each key with the value that the entry writes or appends.
    pub fn values(&self) -> impl Iterator<Item = &(String, String)> {
        self.write.iter().chain(&self.appends)
    }
}

/// A conflict that a replica decided in favor of its own value.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Rejection {
    /// The time of the decision.
    pub at: Duration,
    /// The replica.
    pub node: Arc<str>,
    /// The key.
    pub key: String,
    /// The value that the replica received.
    pub offered: StoredValue,
    /// The value that the replica kept.
    pub kept: StoredValue,
    /// The work that the node was doing.
    pub parents: Parents,
}

/// Something unusual that a node did, in its own words.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Decision {
    /// The time of the decision.
    pub at: Duration,
    /// The node.
    pub node: Arc<str>,
    /// The key that the decision concerns, or `None` if it concerns all keys.
    pub key: Option<String>,
    /// A phrase that follows the node's name, such as `counted chunk 2 again`.
    pub text: String,
    /// The work that the node was doing.
    pub parents: Parents,
}

/// A read of a key that has received the replies of a quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct QuorumRead {
    /// The key.
    pub key: String,
    /// The replicas whose replies counted.
    pub replicas: Vec<Arc<str>>,
    /// The work that the node was doing.
    pub parents: Parents,
}

/// A write to a file.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DiskWrite {
    /// The time of the write.
    pub at: Duration,
    /// The time at which the bytes became durable, or `None` if they never did.
    pub synced_at: Option<Duration>,
}
