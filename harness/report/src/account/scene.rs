//! Selects the part of a recording that concerns an anomaly: a few keys on each replica, and the messages until then.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::time::Duration;

use netsplit_checker::{Evidence, Operation};
use netsplit_runtime::annotations::storage::{LogEntry, StoredValue};
use netsplit_runtime::annotations::{ProtocolEvent, ProtocolStep, Role, TransactionStep};
use netsplit_runtime::node::monitor::Violation;
use netsplit_runtime::node::monitor::states::StateChange;

use super::Origin;
use super::operations::{includes, is_read, text, written_value};
use crate::context::ReportContext;
use crate::formatting::format_count;
use crate::judge::invariants;
use crate::message_trace::{self, TracedMessage, host_name};
use crate::plan::CLIENTS;
use crate::replicas::{Replica, ValueCopy, contains_word};
use crate::transaction_trace;

/// The longest time from the arrival of a message to the change that it causes. It allows for a normal sync.
const MAX_REACTION_TIME: Duration = Duration::from_millis(12);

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
    messages: Vec<TracedMessage<'r>>,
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

        let mut messages = message_trace::trace_messages(context, |_, _| true);
        messages.retain(|message| !message.is_connection_attempt());
        Scene { context, keys, replicas, messages }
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

    pub(super) fn sent_during(&self, period: RangeInclusive<Duration>) -> impl Iterator<Item = &TracedMessage<'r>> {
        self.messages.iter().filter(move |message| period.contains(&message.sent_at))
    }

    /// Returns the message about `key` that reached `host` just before it changed the key to `value`, unless
    /// several hosts sent such a message.
    pub(super) fn trigger(
        &self,
        host: &str,
        key: &str,
        value: Option<&StoredValue>,
        at: Duration,
    ) -> Option<&TracedMessage<'r>> {
        // A node can compute a count or a list, but it must receive a URL.
        let url = value.map(|value| &value.text).filter(|text| text.contains("://"));
        let reaction_period = at.saturating_sub(MAX_REACTION_TIME)..=at;
        let mut arrivals = self.messages.iter().filter(|message| {
            message.arrival_time().is_some_and(|arrival| reaction_period.contains(&arrival))
                && self.receiver(message) == host
                && message.mentions(client_key(key))
                && url.is_none_or(|url| message.mentions(url) || self.sender(message) == CLIENTS)
        });
        let rank = |message: &TracedMessage<'_>| {
            (value.is_some_and(|value| message.mentions(&value.text)), message.arrival_time())
        };
        let best = arrivals.clone().max_by_key(|message| rank(message))?;
        let is_ambiguous = arrivals.any(|other| other.from != best.from && rank(other) == rank(best));
        (!is_ambiguous).then_some(best)
    }

    /// Returns what preceded the change of `key` to `value` on `host`.
    pub(super) fn origin(&self, host: &str, key: &str, value: Option<&StoredValue>, at: Duration) -> Origin {
        let is_commit = |event: &ProtocolEvent| {
            let is_applied = matches!(event.step, ProtocolStep::Transaction { step: TransactionStep::Applied, .. });
            is_applied && event.at == at && *event.node == *host
        };
        if self.context.recording.contents.annotations.protocol_events.iter().any(is_commit) {
            return self.origin_of_commit(host, key, at);
        }

        let sender = self.trigger(host, key, value, at).map(|message| self.sender(message));
        let is_candidate =
            |write: &&Operation<'_>| write.invocation.time <= at && !is_read(write) && names_key(write, key);
        let mut writes: Vec<&Operation<'_>> = self.context.operations.iter().filter(is_candidate).collect();
        let author = writes.iter().copied().rfind(|write| {
            written_value(write).is_some_and(|written| value.is_some_and(|value| value.text == written))
        });

        writes.retain(|write| at <= self.context.end_time(write));
        if writes.len() > 1 {
            let entry_node = sender.filter(|sender| *sender != CLIENTS).unwrap_or(host);
            writes.retain(|write| write.invocation.node.as_deref() == Some(entry_node));
        }
        let only_write = writes.first().copied().filter(|_| writes.len() == 1);
        Origin {
            operation: author.or(only_write).map(Operation::index),
            sender: sender.filter(|sender| *sender != CLIENTS).map(str::to_owned),
        }
    }

    /// Returns the transaction that changed a key, according to the steps that the host reported.
    fn origin_of_commit(&self, host: &str, key: &str, at: Duration) -> Origin {
        let mut commits = transaction_trace::steps_at(self.context, host);
        commits.retain(|(time, index, step)| {
            let has_key = self.context.operation(*index).is_some_and(|operation| names_key(operation, key));
            *time == at && *step == TransactionStep::Applied && has_key
        });
        let operation = if let [(_, index, _)] = commits[..] { Some(index) } else { None };
        Origin { operation, sender: None }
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
    /// Reduces a value to this aspect. A count of zero is like no value.
    fn select(self, value: &StoredValue) -> Option<StoredValue> {
        if self == Aspect::Value {
            return Some(value.without_visits());
        }
        let count = value.text.parse().unwrap_or(value.visits);
        let shares: Vec<String> =
            value.visits_by_node.iter().map(|(node, share)| format!("{share} at {node}")).collect();
        let mut selected = StoredValue::new(match (value.visits, shares.is_empty()) {
            (0, _) => format!("a count of {count}"),
            (_, true) => format_count(count, "visit"),
            (_, false) => format!("{} ({})", format_count(count, "visit"), shares.join(", ")),
        });
        selected.visits = count;
        (count > 0).then_some(selected)
    }
}

/// Removes a prefix such as Redis's `link:`.
pub(super) fn client_key(stored_key: &str) -> &str {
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
    let is_listed = invocation.value.as_list().is_some() && includes(&invocation.value, key);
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

/// Returns the contradiction between nodes that `evidence` describes, if it describes one.
pub(crate) fn find_violation<'r>(context: &ReportContext<'r>, evidence: &Evidence) -> Option<&'r Violation> {
    context.recording.contradictions.iter().find(|violation| {
        let verdict = invariants::violation_to_result(violation).verdict;
        matches!(verdict, netsplit_checker::Verdict::Invalid(all) if all.iter().any(|own| own.summary == evidence.summary))
    })
}
