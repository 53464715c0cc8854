//! The recorded events that an account consists of.

use std::time::Duration;

use netsplit_runtime::annotations::storage::{LogEntry, StoredValue};
use netsplit_runtime::annotations::{Role, TransactionStep};

use crate::report::facts::replicas::Durability;

/// A recorded event on one host, or the same event on several hosts.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Fact {
    /// The time of the event on the first host.
    pub at: Duration,
    /// The time of the event on the last host.
    pub until: Duration,
    /// The hosts, in the order of their events.
    pub hosts: Vec<String>,
    /// The event.
    pub kind: FactKind,
    /// The client operation for which the first host worked.
    pub operation: Option<u64>,
    /// The other hosts that the event is about, such as the receivers of a message.
    pub peers: Vec<String>,
    /// The states of the hosts at the time.
    pub states: Vec<HostState>,
    /// Whether this is the event that decided the anomaly.
    pub is_deciding: bool,
    /// The position in the lineage of the message to which the first host reacted, or which a fault stopped.
    pub(crate) trigger: Option<usize>,
    /// The positions of all messages that belong to the event.
    pub(crate) messages: Vec<usize>,
    /// The order among the events of one instant.
    pub(super) order: usize,
}

/// What a host did.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the comment of each variant describes its fields")]
pub enum FactKind {
    /// It looked up a key for the operation.
    Read,
    /// It responded to the operation. The states are those of all hosts.
    Responded,
    /// It stored a value under a key, or removed the key.
    Changed { key: String, value: Option<StoredValue> },
    /// It received a value, but kept its own value.
    Rejected { offered: StoredValue, kept: StoredValue },
    /// It appended an entry to its log.
    Logged(Entry),
    /// It removed an entry from its log.
    Unlogged(Entry),
    /// It committed the entry with this index. The states are those of all hosts.
    Committed(u64),
    /// It became the leader.
    Elected(Role),
    /// It took a step in the transaction of the operation.
    Transaction(TransactionStep),
    /// It replied in place of the peers.
    StoodIn,
    /// It reported a decision with this text.
    Decided(String),
    /// A fault of this family stopped it.
    Stopped(&'static str),
    /// It restarted with another state.
    Restarted,
    /// It sent a message to the peers, and a fault of this family stopped the message.
    Blocked(&'static str),
    /// It changed nothing more until the run ended.
    Settled,
}

/// Identifies an entry of a replicated log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Entry {
    /// The position in the log.
    pub index: u64,
    /// The term of the leader that created the entry.
    pub term: u64,
    /// The operation that proposed the entry.
    pub operation: Option<u64>,
}

/// What a host held under a key at one time.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct HostState {
    /// The host.
    pub host: String,
    /// The time.
    pub at: Duration,
    /// The key as the host stores it, or `None` if the anomaly concerns only the log.
    pub key: Option<String>,
    /// The value, or `None` if the host did not have the key.
    pub value: Option<StoredValue>,
    /// Where the value was.
    pub durability: Durability,
    /// The entries that the host had in its log, but that had not changed the value.
    pub entries: Vec<(Entry, Durability)>,
}

impl Fact {
    pub(super) fn new(at: Duration, host: &str, kind: FactKind) -> Fact {
        Fact {
            at,
            until: at,
            hosts: vec![host.to_owned()],
            kind,
            operation: None,
            peers: Vec::new(),
            states: Vec::new(),
            is_deciding: false,
            trigger: None,
            messages: Vec::new(),
            order: 0,
        }
    }

    pub(super) fn with_trigger(self, trigger: Option<usize>) -> Fact {
        Fact { trigger, messages: Vec::from_iter(trigger), ..self }
    }
}

impl From<&LogEntry> for Entry {
    fn from(entry: &LogEntry) -> Entry {
        Entry { index: entry.index, term: entry.term, operation: entry.parents.operation }
    }
}

impl HostState {
    pub(crate) fn is_empty(&self) -> bool {
        self.value.is_none() && self.entries.is_empty()
    }
}
