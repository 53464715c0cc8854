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
//! | `increments` | Finds why a count lacks an increment. |
//! | `incidents` | Finds decisions of nodes and repeated requests, for any anomaly. |
//! | `ending` | Finds when the replicas agree again, if the design allows the anomaly. |

mod changes;
mod ending;
mod incidents;
mod increments;
pub(crate) mod lineage;
mod log_entry;
mod missed_write;
pub(crate) mod operations;
mod requests;
mod restarts;
pub(crate) mod scene;

use std::ops::RangeInclusive;
use std::time::Duration;

use netsplit_checker::Evidence;
use netsplit_core::judge::claims::is_trade_off;
use netsplit_runtime::annotations::Role;
use netsplit_runtime::annotations::storage::{StoredValue, Version};
use netsplit_runtime::causes::{MessageId, Parents};

use super::context::ReportContext;
use super::counterexample::is_stale_at_every_node;
use super::replicas::{Durability, Replica};
use lineage::{CausedMessage, Lineage};
use scene::Scene;

/// The facts that led to the first anomaly of a run.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Account<'r> {
    /// The value of the missed write, if the anomaly is a missed write.
    pub missed_value: Option<String>,
    /// The operation of the missed write.
    pub(crate) missed_write: Option<u64>,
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
    /// Whether the values are counts, so that a missing value is a count of zero.
    pub(crate) is_about_counts: bool,
    /// The operations that the facts mention.
    pub(crate) operations: Vec<u64>,
    /// The messages that the facts rest on.
    pub(crate) messages: Vec<CausedMessage<'r>>,
    /// All messages of the run.
    pub(crate) lineage: Lineage<'r>,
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
    /// A message from `sender` brought it to the host after all, but the host did not store it.
    Ignored { sender: String },
    /// The partition ended, but no message brought it to the hosts before they were consulted.
    Reconnected,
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
    /// The sender got no response to a request that the host had received, and sent the request again.
    Resent { sender: String, operation: u64 },
    /// The host had the operation in its log twice, at these indexes.
    LoggedTwice { operation: u64, indexes: [u64; 2] },
    /// The host acknowledged an increment for which no host had stored a count. Exactly `logs` had its log entry.
    Uncounted { operation: u64, logs: Vec<String> },
    /// The network lost a message with this value, on its way to the host. A later message may have replaced it.
    Dropped { sender: String, value: String, resent_at: Option<Duration> },
    /// After the anomaly, the hosts had the same value, and no cache had another. That had been so `since` a time, and
    /// `is_final` if it lasted until the run ended. `claim` is the operation that claimed the key with this value.
    Agreed { value: StoredValue, since: Duration, is_final: bool, claim: Option<u64> },
    /// The hosts reported no change of their outdated cache entries after the anomaly. An expiry is not a change.
    StillCached,
    /// The hosts did not agree between the anomaly and the end of the run.
    StillDiffered,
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
    /// Whether the operation had already completed.
    pub(crate) is_belated: bool,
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
        // The loss of every copy is an ending in itself.
        let has_ended = account.is_write_lost && !account.is_kept_as_sibling();
        if !has_ended && (context.exceeds_guarantee() || is_trade_off(context.case.system.name)) {
            account.facts.extend(ending::find(context, &account));
        }
        (!account.facts.is_empty()).then_some(account)
    }

    /// Returns the time from the first to the last of the facts, operations and messages.
    pub(crate) fn period(&self, context: &ReportContext<'_>) -> RangeInclusive<Duration> {
        let operations = self.operations.iter().filter_map(|index| context.operation(*index));
        let events = operations.flat_map(|operation| [Some(operation.invocation), operation.completion]).flatten();

        let mut times: Vec<Duration> = events.map(|event| event.time).collect();
        times.extend(self.facts.iter().flat_map(|fact| [fact.at, fact.until]));
        times.extend(self.messages.iter().map(|message| message.sent_at));
        times.iter().copied().min().unwrap_or_default()..=times.iter().copied().max().unwrap_or_default()
    }

    /// Returns the values that the operations found at the replicas that they consulted.
    pub(crate) fn readings(&self) -> impl Iterator<Item = &Reading> {
        self.facts.iter().flat_map(|fact| match &fact.kind {
            FactKind::Consulted { readings, .. } => readings.as_slice(),
            _ => &[],
        })
    }

    /// Returns the time by which the hosts had lost or rejected every copy that the account follows.
    pub fn loss_time(&self) -> Option<Duration> {
        let losses = self.facts.iter().filter(|fact| {
            matches!(
                fact.kind,
                FactKind::Stopped { .. }
                    | FactKind::Replaced { .. }
                    | FactKind::Rejected { .. }
                    | FactKind::Forgot { .. }
            )
        });
        losses.map(|fact| fact.until).max()
    }

    /// Returns whether a replica had the missed write next to the value that it returned.
    pub(crate) fn is_kept_as_sibling(&self) -> bool {
        let mut siblings = self.readings().flat_map(|reading| &reading.value).flat_map(|value| &value.siblings);
        siblings.any(|sibling| Some(sibling) == self.missed_value.as_ref())
    }

    /// Keeps the parts of the scene that sentences and figures need.
    fn with_scene(self, scene: Scene<'_, 'r>) -> Account<'r> {
        Account { replicas: scene.replicas, lineage: scene.messages, ..self }
    }

    /// Shows a message in the figure and in the table of events.
    fn add_message(&mut self, message: Option<&CausedMessage<'r>>) {
        let new_message = message.filter(|message| self.messages.iter().all(|known| known.id != message.id));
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

/// Returns whether an operation that seems merely stale missed a write of which the account finds no copy.
pub(crate) fn is_lost_by_all_replicas(context: &ReportContext<'_>, evidence: &Evidence) -> bool {
    let is_described = context.counterexample().is_some_and(|(_, first)| std::ptr::eq(first, evidence));
    let seems_stale = evidence.anomaly == "stale-read" || operations::unnamed_stale_read(context, evidence).is_some();
    is_described
        && seems_stale
        && *context.is_write_lost.get_or_init(|| Account::new(context).is_some_and(|account| account.is_write_lost))
}

/// Returns whether the evidence shows a lost write, although a checker may call it a stale read.
pub(crate) fn is_lost_write(context: &ReportContext<'_>, evidence: &Evidence) -> bool {
    evidence.anomaly == "lost"
        || is_stale_at_every_node(context, evidence)
        || is_lost_by_all_replicas(context, evidence)
}
