//! Selects the part of a recording that concerns an anomaly: a few operations, their keys on each replica, and a period.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_runtime::annotations::storage::{LogEntry, StoredValue};
use netsplit_runtime::causes::{MessageId, Parents};
use netsplit_runtime::node::monitor::states::StateChange;
use netsplit_runtime::node::monitor::{Invariant, Violation};
use netsplit_runtime::system::Offer;

use super::lineage::Lineage;
use super::operations::{MAX_STEPS, MissedWrite, includes, is_read, last_event_time, order_witnesses, precedes};
use super::{Entry, Fact, HostState};
use crate::report::facts::context::ReportContext;
use crate::report::facts::counterexample::{counterexample_operations, find_violation};
use crate::report::facts::replicas::{Durability, Replica, ValueCopy, overlaps};
use crate::report::facts::transactions;

const COUNT_ANOMALIES: [&str; 3] = ["above-upper-bound", "below-lower-bound", "inexact-final-read"];
const MAX_KEYS: usize = 4;

/// A larger counterexample gets no account, because a figure with a part of it would show a legal history.
const MAX_OPERATIONS: usize = 24;

/// The most operations that a scene adds to the counterexample.
const MAX_OTHER_WRITERS: usize = 4;

/// The recording, reduced to one anomaly.
pub(super) struct Scene<'s, 'r> {
    pub(super) context: &'s ReportContext<'r>,
    pub(super) violation: Option<&'r Violation>,
    pub(super) operations: Vec<&'s Operation<'r>>,
    /// The transactions that are in the scene only because they read the order of other appends.
    pub(super) witnesses: Vec<u64>,
    pub(super) missed: Option<MissedWrite<'r>>,
    pub(super) anomaly: &'r str,
    /// The keys as clients name them.
    pub(super) keys: BTreeSet<String>,
    pub(super) is_about_counts: bool,
    pub(super) period: RangeInclusive<Duration>,
    pub(super) replicas: Vec<Replica<'r>>,
    pub(super) messages: Lineage<'r>,
}

impl<'s, 'r> Scene<'s, 'r> {
    pub(super) fn new(context: &'s ReportContext<'r>) -> Option<Scene<'s, 'r>> {
        let (_, evidence) = context.counterexample()?;
        let operations = counterexample_operations(context, evidence);
        if context.recording.states.is_empty() || operations.len() > MAX_OPERATIONS {
            return None;
        }

        let mut scene = Scene {
            context,
            violation: find_violation(context, evidence),
            witnesses: order_witnesses(context, &operations),
            is_about_counts: COUNT_ANOMALIES.contains(&evidence.anomaly.as_str())
                || evidence.anomaly == "lost" && operations.iter().any(|operation| operation.f() == "increment")
                || context.case.workload.needs.contains(&Offer::Pings),
            operations,
            missed: MissedWrite::find(context, evidence),
            anomaly: &evidence.anomaly,
            keys: BTreeSet::new(),
            period: Duration::ZERO..=context.end,
            replicas: Vec::new(),
            messages: Lineage::default(),
        };

        let disputed_step =
            transactions::steps(context).into_iter().find(|step| Some(step.id) == scene.disputed_item());
        let missed_indexes = scene.missed.as_ref().map(|missed| [missed.write.index(), missed.observer.index()]);
        scene.add_operations(missed_indexes.into_iter().flatten().chain(disputed_step.map(|step| step.operation)));
        scene.keys = scene.find_keys();
        scene.add_operations(scene.witnesses.clone());
        scene.messages = Lineage::new(context, scene.requests_for_keys());
        scene.load_replicas();
        Some(scene)
    }

    /// Returns the chain of requests that led to each read of the scene's keys.
    fn requests_for_keys(&self) -> BTreeSet<MessageId> {
        let messages = &self.context.annotations().causes.messages;
        let parent = |id: &MessageId| messages.get(id.position())?.parents.request;
        let reads = self.context.storage().reads.iter().filter(|read| self.has_key(&read.key));
        reads.flat_map(|read| std::iter::successors(read.parents.trigger(), parent)).collect()
    }

    /// Adds operations, and makes the period cover all operations.
    fn add_operations(&mut self, indexes: impl IntoIterator<Item = u64>) {
        self.operations.extend(indexes.into_iter().filter_map(|index| self.context.operation(index)));
        self.operations.sort_by_key(|operation| operation.index());
        self.operations.dedup_by_key(|operation| operation.index());

        let commit_time = self.disputed_index().and(self.violation).map(|violation| violation.first.at);
        let start = self.operations.first().map(|first| first.invocation().time).or(commit_time);
        let ends = self.operations.iter().map(|operation| last_event_time(operation));
        let end = self.violation.map(|violation| violation.second.at).or(ends.max());
        self.period = start.unwrap_or_default()..=end.unwrap_or(self.context.end);
    }

    /// Returns the key or the transaction on which nodes contradicted each other.
    fn disputed_item(&self) -> Option<&'r str> {
        let (Invariant::Agreed(_, item) | Invariant::Kept(_, _, item)) = &self.violation?.invariant else {
            return None;
        };
        Some(item)
    }

    /// Returns the index of the log entry on which nodes contradicted each other.
    pub(super) fn disputed_index(&self) -> Option<u64> {
        match self.violation?.invariant {
            Invariant::Committed(index) | Invariant::Complete(index) | Invariant::Removed(_, index) => Some(index),
            _ => None,
        }
    }

    /// Returns the keys of the counterexample. If it names none, a service with very few keys shows them all.
    fn find_keys(&self) -> BTreeSet<String> {
        if self.disputed_index().is_some() {
            return BTreeSet::new();
        }
        if let Some(missed) = self.missed.as_ref().filter(|missed| precedes(&missed.witness, &missed.observer)) {
            return keys_of_write(self.context, missed);
        }

        let user_count = |key: &str| {
            let is_disputed = self
                .violation
                .is_some_and(|violation| self.disputed_item() == Some(key) || *violation.second.node == *key);
            self.operations.iter().filter(|operation| concerns_key(operation, key)).count() + usize::from(is_disputed)
        };
        let mut keys = Vec::from_iter(reported_keys(self.context, |_, _| true));
        keys.sort_by_cached_key(|key| Reverse(user_count(key)));

        // Transactions conflict only on the keys that several of them use.
        let min_users = keys.first().map_or(0, |key| user_count(key).min(2));
        if min_users == 0 && keys.len() > MAX_KEYS {
            return BTreeSet::new();
        }
        keys.into_iter().take(MAX_KEYS).filter(|key| user_count(key) >= min_users).collect()
    }

    /// Loads the values of the keys and the log entries of the operations, including the other writers of the keys.
    fn load_replicas(&mut self) {
        let mut replicas = Replica::all(self.context, &|key| self.has_key(key));
        let mut writers = BTreeSet::new();
        for replica in &mut replicas {
            replica
                .map_values(|value| if self.is_about_counts { count_of(value) } else { Some(value.without_visits()) });
            for copy in replica.copies.iter().filter(|copy| overlaps(&copy.period, &self.period)) {
                if copy.value.is_cached {
                    writers.extend(copy.stored_by.operation);
                } else if self.period.contains(&copy.period.start) {
                    writers.extend(self.running_operation(copy.stored_by, copy.period.start));
                }
            }
        }

        // The counterexample of a divergence can consist only of reads.
        if self.operations.iter().all(|operation| is_read(operation)) {
            let has_key =
                |write: &&Operation<'_>| !is_read(write) && self.keys.iter().any(|key| concerns_key(write, key));
            writers.extend(self.context.operations.iter().filter(has_key).map(Operation::index));
        }

        writers.retain(|index| self.operation(Some(*index)).is_none());
        if writers.len() <= MAX_OTHER_WRITERS {
            self.add_operations(writers);
        }

        for replica in &mut replicas {
            replica.log.retain(|(_, entry)| {
                let is_write = self.operation(entry.parents.operation).is_some_and(|own| !is_read(own));
                let has_key = self.context.is_small()
                    && !self.is_about_counts
                    && entry.values().any(|(key, _)| self.has_key(key));
                is_write || has_key || self.disputed_index() == Some(entry.index)
            });
        }
        self.replicas = replicas;
    }

    /// Returns whether a stored key belongs to the scene. Redis has a key for each part of a link.
    pub(super) fn has_key(&self, key: &str) -> bool {
        match key.split_once(':') {
            _ if !self.keys.contains(client_key(key)) => false,
            Some(("version", _)) => false,
            Some(("redirects", _)) => self.is_about_counts,
            Some(("link", _)) => !self.is_about_counts,
            Some(("lock" | "token", _)) => !self.missed.as_ref().is_some_and(|missed| is_url(&missed.value)),
            _ => true,
        }
    }

    pub(super) fn copies(&self) -> impl Iterator<Item = &ValueCopy<'r>> {
        self.replicas.iter().flat_map(|replica| &replica.copies)
    }

    /// Returns whether the state of a host is one value or a few log entries, which fit into a sentence.
    pub(super) fn has_one_item(&self) -> bool {
        let has_entries = self.replicas.iter().any(|replica| !replica.log.is_empty());
        self.keys.len() == 1 || self.keys.is_empty() && has_entries
    }

    pub(super) fn names_keys(&self) -> bool {
        let is_used = |key: &&String| self.context.operations.iter().any(|operation| concerns_key(operation, key));
        self.keys.iter().filter(is_used).count() > 1 || self.operations.iter().any(|operation| operation.f() == "txn")
    }

    /// Returns an operation if it belongs to the scene.
    pub(super) fn operation(&self, index: Option<u64>) -> Option<&'s Operation<'r>> {
        self.operations.iter().copied().find(|operation| Some(operation.index()) == index)
    }

    /// Returns whether another operation of the scene overlaps `operation`.
    pub(super) fn is_concurrent(&self, operation: &Operation<'_>) -> bool {
        let overlapping =
            self.operations.iter().filter(|other| !precedes(other, operation) && !precedes(operation, other));
        overlapping.count() > 1
    }

    /// Returns the operation among the parents, unless it was over. A task can outlive its operation and work for others.
    pub(super) fn running_operation(&self, parents: Parents, at: Duration) -> Option<u64> {
        let operation = self.context.operation(parents.operation)?;
        let is_duplicate = self.messages.trigger(parents).is_some_and(|message| message.is_duplicate);
        (at <= self.context.end_time(operation) || is_duplicate).then(|| operation.index())
    }

    /// Adds the operation and the message that led to an event.
    pub(super) fn with_parents(&self, fact: Fact, parents: Parents) -> Fact {
        let trigger = self.messages.trigger(parents).map(|message| message.position);
        Fact { operation: self.running_operation(parents, fact.at), ..fact.with_trigger(trigger) }
    }

    /// Returns what a replica held after the changes of the instant `at`. There is at least one state.
    pub(super) fn states(&self, replica: &Replica<'_>, at: Duration) -> Vec<HostState> {
        let mut states: Vec<_> = replica.copies_at(at).map(|copy| host_state(replica, at, None, Some(copy))).collect();
        if states.is_empty() {
            states.push(host_state(replica, at, self.keys.first().map(String::as_str), None));
        }
        states.sort_by_key(|state| state.key.clone());
        states
    }

    /// Returns the states of all hosts that held anything.
    pub(super) fn all_states(&self, at: Duration) -> Vec<HostState> {
        self.replicas.iter().flat_map(|replica| self.states(replica, at)).filter(|state| !state.is_empty()).collect()
    }
}

/// Returns the state of a replica that has `copy`, or else nothing under `key`.
pub(super) fn host_state(
    replica: &Replica<'_>,
    at: Duration,
    key: Option<&str>,
    copy: Option<&ValueCopy<'_>>,
) -> HostState {
    let is_applied = |entry: &LogEntry| {
        let changes = replica
            .copies
            .iter()
            .flat_map(|copy| [(copy.period.start, copy.stored_by), (copy.period.end, copy.ended_by)]);
        changes
            .filter(|(time, _)| (entry.at..=at).contains(time))
            .any(|(_, parents)| parents.operation == entry.parents.operation)
    };
    let entries = replica.log.iter().filter(|(period, entry)| period.contains(&at) && !is_applied(entry));

    HostState {
        host: replica.name.clone(),
        at,
        key: copy.map(|copy| copy.key).or(key).map(str::to_owned),
        value: copy.map(|copy| copy.value.clone()),
        durability: copy.map_or(Durability::Unknown, |copy| replica.durability(copy.place, at)),
        entries: entries.map(|(_, entry)| (Entry::from(*entry), replica.durability(entry.place, at))).collect(),
    }
}

/// Reduces a value to its count. A count of zero is like no value, and the visits of a link have no text.
fn count_of(value: &StoredValue) -> Option<StoredValue> {
    let mut count = StoredValue::new(if value.visits == 0 { value.text.as_str() } else { "" });
    count.visits = value.text.parse().unwrap_or(value.visits);
    count.visits_by_node.clone_from(&value.visits_by_node);
    (count.visits > 0).then_some(count)
}

/// Removes a prefix such as Redis's `link:`.
pub(crate) fn client_key(stored_key: &str) -> &str {
    stored_key.split_once(':').map_or(stored_key, |(_, key)| key)
}

/// Returns whether an operation has a key as its own key, in its transaction, or in the snapshot that it returned.
fn concerns_key(operation: &Operation<'_>, key: &str) -> bool {
    let argument = operation.argument();
    includes(operation.key(), key)
        || argument.as_list().is_some_and(|steps| steps.len() <= MAX_STEPS && includes(argument, key))
        || operation.response().is_some_and(|result| result.as_map().is_some() && includes(result, key))
}

/// Returns the keys under which a node reported a value for which `is_match` returns true.
fn reported_keys(context: &ReportContext<'_>, is_match: impl Fn(&str, &str) -> bool) -> BTreeSet<String> {
    let storage = context.storage();
    let values = context.recording.states.iter().enumerate().filter_map(|(index, state)| match &state.says {
        StateChange::Holds(key, Some(text)) => {
            Some((key, storage.values.get(&index).map_or(text, |value| &value.text)))
        }
        _ => None,
    });
    let logged_values = storage.log_entries.iter().flat_map(LogEntry::values).map(|(key, value)| (key, value));
    let matches = values.chain(logged_values).filter(|(key, value)| is_match(key, value));
    matches.map(|(key, _)| client_key(key).to_owned()).collect()
}

/// Returns the keys under which the nodes store a write. The service chooses the key for an element of a set, and the
/// link of a lock has another key than the lock.
fn keys_of_write(context: &ReportContext<'_>, write: &MissedWrite<'_>) -> BTreeSet<String> {
    let by_name = reported_keys(context, |key, _| key == write.key || client_key(key) == write.key);
    let by_value = reported_keys(context, |_, value| value == write.value);
    let is_elsewhere = is_url(&write.value) && !by_value.is_empty() && by_value.is_disjoint(&by_name);
    if by_name.is_empty() || is_elsewhere { by_value } else { by_name }
}

fn is_url(value: &str) -> bool {
    value.contains("://")
}
