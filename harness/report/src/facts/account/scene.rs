//! Selects the part of a recording that concerns an anomaly: a few keys on each replica, and the messages until then.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_runtime::annotations::Role;
use netsplit_runtime::annotations::storage::{LogEntry, StoredValue};
use netsplit_runtime::causes::Parents;
use netsplit_runtime::node::monitor::states::StateChange;

use super::Origin;
use super::lineage::{CausedMessage, Lineage};
use super::operations::{includes, text, written_value};
use crate::facts::context::ReportContext;
use crate::facts::message_trace::{TracedMessage, host_name};
use crate::facts::replicas::{Replica, ValueCopy, contains_word};
use crate::plan::CLIENTS;

/// A longer list is the final read of a set. Searching it for every key would take quadratic time.
const MAX_STEPS: usize = 100;

/// The part of a link that an anomaly concerns.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Aspect {
    Value,
    Count,
}

/// The recording, reduced to some keys.
pub(super) struct Scene<'s, 'r> {
    pub(super) context: &'s ReportContext<'r>,
    /// The keys as clients name them.
    pub(super) keys: BTreeSet<String>,
    pub(super) replicas: Vec<Replica<'r>>,
    pub(super) messages: Lineage<'r>,
}

impl<'s, 'r> Scene<'s, 'r> {
    pub(super) fn new(context: &'s ReportContext<'r>, keys: BTreeSet<String>, aspect: Aspect) -> Scene<'s, 'r> {
        // Redis has a key for each part of a link.
        let is_wanted = |key: &str| match key.split_once(':') {
            _ if !keys.contains(key) && !keys.contains(client_key(key)) => false,
            Some(("version", _)) => false,
            Some(("redirects", _)) => aspect == Aspect::Count,
            Some(("link", _)) => aspect == Aspect::Value,
            _ => true,
        };
        let mut replicas = Replica::all(context, &is_wanted);
        for replica in &mut replicas {
            replica.map_values(|value| aspect.select(value));
        }

        Scene { context, keys, replicas, messages: Lineage::new(context) }
    }

    pub(super) fn replica(&self, host: &str) -> Option<&Replica<'r>> {
        self.replicas.iter().find(|replica| replica.name == host)
    }

    pub(super) fn sender(&self, message: &TracedMessage<'_>) -> &'r str {
        host_name(self.context, message.from)
    }

    pub(super) fn receiver(&self, message: &TracedMessage<'_>) -> &'r str {
        host_name(self.context, message.to)
    }

    /// Returns the message to which a host reacted.
    pub(super) fn trigger(&self, parents: Parents) -> Option<&CausedMessage<'r>> {
        self.messages.get(parents.trigger()?)
    }

    /// Returns the operation and the peer's message to which a host reacted.
    pub(super) fn origin(&self, parents: Parents) -> Origin {
        let message = self.trigger(parents).filter(|message| self.sender(message) != CLIENTS);
        Origin {
            operation: parents.operation,
            sender: message.map(|message| self.sender(message).to_owned()),
            delayed_since: message.filter(|message| message.is_late).map(|message| message.sent_at),
            is_belated: false,
        }
    }

    /// Returns the operations that wrote a value. Only a repeated request has the value of another.
    pub(super) fn authors(&self, key: &str, value: &StoredValue) -> Vec<&'s Operation<'r>> {
        let is_author =
            |write: &&Operation<'_>| names_key(write, key) && written_value(write).as_ref() == Some(&value.text);
        self.context.operations.iter().filter(is_author).collect()
    }

    /// Returns each time that a host became the leader, in order.
    pub(super) fn elections(&self, end: Duration) -> Vec<(Duration, &Replica<'r>, &Role)> {
        let mut elections = Vec::new();
        for replica in &self.replicas {
            let terms = replica.roles.iter().filter(|(period, role)| role.is_leader && period.start <= end);
            elections.extend(terms.map(|(period, role)| (period.start, replica, role)));
        }
        elections.sort_by_key(|(at, ..)| *at);
        elections
    }
}

impl Aspect {
    /// Reduces a value to this aspect. A count of zero is like no value, and the visits of a link have no text.
    fn select(self, value: &StoredValue) -> Option<StoredValue> {
        if self == Aspect::Value {
            return Some(value.without_visits());
        }
        let count = value.text.parse().unwrap_or(value.visits);
        let mut selected = StoredValue::new(if value.visits == 0 { value.text.as_str() } else { "" });
        selected.visits = count;
        selected.visits_by_node.clone_from(&value.visits_by_node);
        (count > 0).then_some(selected)
    }
}

/// Removes a prefix such as Redis's `link:`.
pub(crate) fn client_key(stored_key: &str) -> &str {
    stored_key.split_once(':').map_or(stored_key, |(_, key)| key)
}

/// Returns whether a copy belongs to the key that clients call `key`.
pub(super) fn is_copy_of(copy: &ValueCopy<'_>, key: &str) -> bool {
    copy.key == key || client_key(copy.key) == key
}

/// Returns whether an operation has a key as its own key, or among the keys of its transaction.
pub(super) fn names_key(operation: &Operation<'_>, stored_key: &str) -> bool {
    let invocation = operation.invocation;
    let key = client_key(stored_key);
    let is_listed =
        invocation.value.as_list().is_some_and(|steps| steps.len() <= MAX_STEPS) && includes(&invocation.value, key);
    is_listed || includes(&invocation.key, key) || text(&invocation.key) == stored_key
}

/// Returns the keys under which a node reported a value for which `is_match` returns true.
pub(super) fn reported_keys(context: &ReportContext<'_>, is_match: impl Fn(&str, &str) -> bool) -> BTreeSet<String> {
    let values = context.recording.states.iter().filter_map(|state| match &state.says {
        StateChange::Holds(key, Some(value)) => Some((key, value)),
        _ => None,
    });
    let entries = &context.recording.contents.annotations.storage.log_entries;
    let logged_values = entries.iter().flat_map(LogEntry::values).map(|(key, value)| (key, value));
    let matches = values.chain(logged_values).filter(|(key, value)| is_match(key, value));
    matches.map(|(key, _)| client_key(key).to_owned()).collect()
}

/// Returns the keys under which the nodes store the value that clients wrote to `key`.
pub(super) fn keys_of_write(context: &ReportContext<'_>, key: &str, value: &str) -> BTreeSet<String> {
    let keys = reported_keys(context, |stored_key, _| stored_key == key || client_key(stored_key) == key);
    if keys.is_empty() { reported_keys(context, |_, stored_value| contains_word(stored_value, value)) } else { keys }
}
