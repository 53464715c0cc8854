//! The account of an anomaly: the recorded facts that led to it.
//!
//! Most anomalies are a *missed write*: an operation did not see a write that it had to see. The account then answers
//! three questions:
//!
//! 1. Which replicas had the write when it was acknowledged, and was it on disk?
//! 2. What happened to those copies?
//! 3. Which replicas did the operation consult, and what did they hold?
//!
//! The account knows no design. It reads only the history, the messages, the disk writes and the states that nodes
//! report, so it works for a user's system too. It connects them by their recorded parents, and says nothing where a parent is
//! unknown.
//!
//! | Module | Purpose |
//! |---|---|
//! | `lineage` | Joins the messages with their parents. |
//! | `scene` | Selects the keys, replicas and messages that concern the anomaly. |
//! | `operations` | Finds what an operation wrote and saw, and which write it missed. |
//! | `requests` | Follows an operation to the replicas that it consulted. |
//! | `missed_write`, `log_entry` | Trace the copies of a write, or of a committed log entry. |
//! | `changes`, `restarts` | List how the replicas changed, for all other anomalies. |
//! | `incidents` | Finds decisions of nodes and duplicated messages, for any anomaly. |

mod changes;
mod incidents;
mod lineage;
mod log_entry;
mod missed_write;
pub(crate) mod operations;
mod requests;
mod restarts;
pub(crate) mod scene;

use std::time::Duration;

use netsplit_runtime::annotations::Role;
use netsplit_runtime::annotations::storage::{StoredValue, Version};
use netsplit_runtime::causes::{MessageId, Parents};

use super::context::ReportContext;
use super::replicas::{Durability, Replica};
use lineage::CausedMessage;
use scene::Scene;

/// The facts that led to the first anomaly of a run.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Account<'r> {
    /// The value of the missed write, if the anomaly is a missed write.
    pub missed_value: Option<String>,
    /// The facts in chronological order.
    pub facts: Vec<Fact>,
    /// Whether the missed write was acknowledged, and the hosts reported that none of them kept it.
    pub(crate) is_write_lost: bool,
    /// The changes that the account attributes to a message.
    pub effects: Vec<Effect>,
    /// The replicas, with only the keys and log entries that concern the anomaly.
    pub(crate) replicas: Vec<Replica<'r>>,
    /// Whether the operations have several keys, so that a value needs the name of its key.
    pub(crate) names_keys: bool,
    /// The operations that the facts mention.
    pub(crate) operations: Vec<u64>,
    /// The messages that the facts rest on.
    pub(crate) messages: Vec<CausedMessage<'r>>,
}

/// A claim that a message caused a change. Without the message, the change would not happen at that time.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Effect {
    /// The message.
    pub message: MessageId,
    /// The host that received it.
    pub host: String,
    /// The time of the change.
    pub at: Duration,
    /// The key that changed, as the host stores it.
    pub key: String,
}

/// A statement that is true for some hosts at one time.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Fact {
    /// The time. If the hosts did the same at different times, this is the first time.
    pub at: Duration,
    /// The time by which the statement was true for all hosts.
    pub until: Duration,
    /// The hosts.
    pub hosts: Vec<String>,
    /// The statement.
    pub kind: FactKind,
}

/// The statements of an account. "It" is the missed write or log entry, and each `u64` identifies an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the comment of each variant describes its fields")]
pub enum FactKind {
    /// The host responded to `operation`, which is `write` or has seen it. Exactly `holders` had it then.
    Acknowledged { write: u64, operation: u64, holders: Vec<Holder> },
    /// The host committed a log entry. Exactly `holders` had it then.
    Committed { index: u64, term: u64, holders: Vec<Holder> },
    /// The hosts received it after the acknowledgment.
    Replicated,
    /// The hosts received it as `offered`, but kept their own value.
    Rejected { offered: StoredValue, kept: StoredValue },
    /// It did not reach the hosts in time.
    Undelivered(Obstacle),
    /// A fault of this family stopped the hosts while they had it, and they did not get it back before the anomaly.
    Stopped { family: &'static str, durability: Durability, has_restarted: bool },
    /// The hosts replaced it with another value, or discarded it.
    Replaced { by: Option<StoredValue>, origin: Origin },
    /// The hosts still had it long after the acknowledgment, but the operation did not consult them.
    Overlooked,
    /// The hosts removed it from their logs, although they had applied it.
    Unlogged,
    /// The host became the leader.
    Elected { role: Role, lacks_write: bool },
    /// The host cleared the key in its cache, before it cached an outdated value.
    Invalidated,
    /// A fault of this family stopped the host, and it restarted without an item that it had acknowledged to a peer.
    BrokePromise { family: &'static str, label: &'static str, item: String },
    /// The host put a value into its cache.
    Cached { value: StoredValue, operation: Option<u64> },
    /// The host served `operation` from these replicas. A quorum of stand-ins has no replica.
    Consulted { operation: u64, readings: Vec<Reading> },
    /// The hosts stored a value under a key, or removed the key.
    Changed { key: String, value: Option<StoredValue>, origin: Origin },
    /// A fault of this family stopped the hosts, and they restarted with another value for the key.
    Forgot {
        family: &'static str,
        key: String,
        before: Option<StoredValue>,
        after: Option<StoredValue>,
        durability: Durability,
    },
    /// The hosts lost power before they had synced their latest writes.
    LostUnsynced,
    /// The host chose the version `lower` for the later write `operation`, which therefore lost to the version `higher`.
    Outranked { operation: u64, lower: Version, higher: Version },
    /// The host committed a transaction that had not seen it.
    CommittedWithout { operation: u64 },
    /// Two operations both found `value` under `key` and stored it elsewhere, although each also replaced it.
    Conflicted { operations: [u64; 2], key: String, value: StoredValue },
    /// The hosts reported a decision with this text.
    Decided(String),
    /// The network delivered a request about the key to the host twice.
    Duplicated { sender: String, operation: u64 },
    /// The network lost a message with this value, on its way to the host. A later message may have replaced it.
    Dropped { sender: String, value: String, resent_at: Option<Duration> },
}

/// A host that has a write.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Holder {
    /// The host.
    pub host: String,
    /// Whether the host had the write on disk.
    pub durability: Durability,
}

/// The reason why a write did not reach a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Obstacle {
    /// The host was down.
    Down,
    /// A partition blocked the link.
    Partition,
    /// The network lost the message.
    Loss,
    /// The host stored the write, but only after the anomaly.
    Delay,
}

/// The operation and the message that led to a change of a replica.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Origin {
    /// The operation that wrote the value, or for which the replica made the change.
    pub operation: Option<u64>,
    /// The peer to whose message the replica reacted.
    pub sender: Option<String>,
    /// The time at which the peer sent that message, if it arrived late.
    pub delayed_since: Option<Duration>,
}

/// What a replica held under a key when an operation consulted it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Reading {
    /// The replica.
    pub host: String,
    /// The key as the replica stores it.
    pub key: String,
    /// The time at which the replica held the value.
    pub at: Duration,
    /// The value, or `None` if the replica did not have the key.
    pub value: Option<StoredValue>,
}

impl<'r> Account<'r> {
    /// Returns the account, or `None` if the run has no anomaly or its nodes reported nothing relevant.
    pub(crate) fn new(context: &ReportContext<'r>) -> Option<Account<'r>> {
        let (_, evidence) = context.counterexample()?;
        if context.recording.states.is_empty() {
            return None;
        }

        let mut account = missed_write::trace(context, evidence)
            .or_else(|| log_entry::trace(context, evidence))
            .or_else(|| changes::trace(context, evidence))?;
        account.facts.sort_by_key(|fact| fact.at);
        account.operations.sort_unstable();
        (!account.facts.is_empty()).then_some(account)
    }

    /// Shows a message in the figure and in the table of events.
    fn add_message(&mut self, message: Option<&CausedMessage<'r>>) {
        let new_message = message.filter(|message| self.messages.iter().all(|shown| shown.id != message.id));
        self.messages.extend(new_message.cloned());
    }

    /// Shows the message that made `host` change `key`, if the change has one among its parents.
    fn add_effect(&mut self, scene: &Scene<'_, 'r>, parents: Parents, host: &str, key: &str, at: Duration) {
        let Some(message) = scene.trigger(parents) else { return };
        self.effects.push(Effect { message: message.id, host: host.to_owned(), at, key: key.to_owned() });
        self.add_message(Some(message));
    }

    /// Adds a fact about one host. Equal statements about different hosts become one fact.
    fn add(&mut self, at: Duration, host: &str, kind: FactKind) {
        let is_same = |fact: &&mut Fact| fact.kind == kind && !fact.hosts.iter().any(|other| other == host);
        match self.facts.iter_mut().find(is_same) {
            Some(fact) => {
                fact.hosts.push(host.to_owned());
                fact.at = fact.at.min(at);
                fact.until = fact.until.max(at);
            }
            None => self.facts.push(Fact { at, until: at, hosts: vec![host.to_owned()], kind }),
        }
    }
}
