//! What an operation wrote and what it saw, according to the history alone.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::data::transaction_steps;
use netsplit_checker::{Evidence, Operation, Outcome, Value};

use crate::report::facts::context::ReportContext;
use crate::report::facts::counterexample::counterexample_operations;

/// A longer list is the final read of a set, and not a transaction.
pub(super) const MAX_STEPS: usize = 100;

/// The anomalies that can be a missed write. The writes of other anomalies, such as increments, have no unique values.
const MISSED_WRITE_ANOMALIES: [&str; 5] = ["lost", "stale-read", "non-linearizable", "lost-update", "overwritten"];

/// A write that an operation had to see, but did not.
#[derive(Clone)]
pub(crate) struct MissedWrite<'r> {
    pub(crate) write: Operation<'r>,
    pub(crate) key: String,
    pub(crate) value: String,
    /// The first operation whose response proved that the write took effect: the write itself, or a read of its value.
    pub(crate) witness: Operation<'r>,
    /// The operation that missed the write.
    pub(crate) observer: Operation<'r>,
}

impl<'r> MissedWrite<'r> {
    /// Returns the latest write that the anomalous operation of `evidence` missed.
    pub(crate) fn find(context: &ReportContext<'r>, evidence: &Evidence) -> Option<MissedWrite<'r>> {
        let operations = counterexample_operations(context, evidence);
        let all_operations: Vec<&Operation<'r>> = context.operations.iter().collect();
        // Two conflicting versions of a list do not include the transaction that appended the missing element.
        let list = (evidence.anomaly == "incompatible-order").then_some(evidence.key.as_str());
        let writers = if list.is_some() { &all_operations } else { &operations };
        if let Some(append) = MissedWrite::between_transactions(writers, &operations, list) {
            return Some(append);
        }
        // A cycle can result from a lost append that only a later transaction reveals.
        let lost_append = MissedWrite::between_transactions(&operations, &all_operations, None);
        if let Some(append) = lost_append.filter(|append| precedes(&append.write, &append.observer)) {
            return Some(append);
        }
        if !MISSED_WRITE_ANOMALIES.contains(&evidence.anomaly.as_str()) {
            return None;
        }

        let culprit = context.operation(evidence.culprit?)?;
        let rivals = evidence.typed.as_ref().and_then(|anomaly| anomaly.rivals());
        if rivals.is_some() || evidence.anomaly == "lost-update" {
            return MissedWrite::between_updates(&operations, rivals);
        }

        let seen = seen_value(culprit)?;
        // A write that ended before the returned value was written has been replaced legitimately. A conditional
        // write that causes a loss did not build on it.
        let seen_write = operations.iter().find(|write| written_value(write).is_some_and(|value| value == text(seen)));
        let replacement = seen_write.filter(|write| evidence.anomaly != "lost" || expected_value(write).is_none());
        let is_replaced = |write: &Operation<'_>| replacement.is_some_and(|replacement| precedes(write, replacement));
        let may_be_deleted = |write: &Operation<'_>| {
            let is_between = |delete: &Operation<'_>| !precedes(delete, write) && !precedes(culprit, delete);
            seen.is_nil()
                && operations.iter().any(|other| other.f() == "delete" && !only_observes(other) && is_between(other))
        };
        // A create also succeeds if it finds its own value.
        let repeats = |value: &str| culprit.f() == "create" && written_value(culprit).is_some_and(|own| own == value);
        let candidates =
            operations.iter().filter(|write| !is_replaced(write) && !may_be_deleted(write)).filter_map(|&write| {
                let value = written_value(write).filter(|value| !includes(seen, value) && !repeats(value))?;
                let witness = find_witness(&operations, write, &value).filter(|witness| precedes(witness, culprit))?;
                Some(MissedWrite { write: *write, key: text(write.key()), value, witness, observer: *culprit })
            });
        candidates.max_by_key(|missed| missed.witness.completed_at())
    }

    /// Returns whether the observer saw a value that certainly preceded the acknowledged write.
    pub(crate) fn is_stale_read(&self, context: &ReportContext<'_>) -> bool {
        let Some(seen) = seen_value(&self.observer).filter(|_| precedes(&self.write, &self.observer)) else {
            return false;
        };
        let is_source = |other: &&Operation<'_>| {
            let writes_seen = if seen.is_nil() {
                other.f() == "delete" && !only_observes(other)
            } else {
                written_value(other) == Some(text(seen))
            };
            writes_seen && other.key() == self.write.key() && !precedes(&self.observer, other)
        };
        let sources: Vec<&Operation<'_>> = context.operations.iter().filter(is_source).collect();
        // A claim takes effect only while the key is absent, so it cannot follow a write unless a delete intervenes.
        let has_deletes = context.operations.iter().any(|other| other.f() == "delete");
        let is_older = |source: &&Operation<'_>| {
            precedes(source, &self.write) || (!has_deletes && expected_value(source) == Some(&Value::Nil))
        };
        (seen.is_nil() || !sources.is_empty()) && sources.iter().all(is_older)
    }

    /// Finds an append that a transaction did not see, although the writer committed first. `list` limits the keys.
    fn between_transactions(
        writers: &[&Operation<'r>],
        readers: &[&Operation<'r>],
        list: Option<&str>,
    ) -> Option<MissedWrite<'r>> {
        let mut candidates = Vec::new();
        for &&write in writers.iter().filter(|write| write.is_ok()) {
            let appends = transaction_steps(write.argument(), "append");
            for (key, element) in appends.filter(|(key, _)| list.is_none_or(|list| list == key.to_string())) {
                let observers = readers.iter().filter(|other| other.index() != write.index() && other.is_ok());
                for &&observer in observers.filter(|observer| may_miss(observer, &write, key, element)) {
                    candidates.push(MissedWrite {
                        write,
                        key: text(key),
                        value: text(element),
                        witness: write,
                        observer,
                    });
                }
            }
        }
        candidates.into_iter().max_by_key(|MissedWrite { write, observer, key, .. }| {
            let has_read = transaction_steps(observer.argument(), "r").any(|(own_key, _)| text(own_key) == *key);
            (has_read && precedes(write, observer), has_read, write.completed_at() < observer.completed_at())
        })
    }

    /// Finds two conditional writes that both replaced the same value. The later write missed the earlier write.
    /// `rivals` are their indexes, if the finding names them.
    fn between_updates(operations: &[&Operation<'r>], rivals: Option<[u64; 2]>) -> Option<MissedWrite<'r>> {
        let is_rival = |update: &Operation<'_>| rivals.is_none_or(|rivals| rivals.contains(&update.index()));
        let updates: Vec<_> = operations.iter().filter(|own| written_value(own).is_some() && is_rival(own)).collect();
        updates.iter().enumerate().find_map(|(position, write)| {
            let expected = expected_value(write)?;
            let observer = updates[position + 1..].iter().find(|other| expected_value(other) == Some(expected))?;
            let value = written_value(write)?;
            let witness = find_witness(operations, write, &value)?;
            Some(MissedWrite { write: ***write, key: text(write.key()), value, witness, observer: ***observer })
        })
    }
}

/// Returns whether a transaction read a list without `element`, or else appended to the list after `write`.
fn may_miss(observer: &Operation<'_>, write: &Operation<'_>, key: &Value, element: &Value) -> bool {
    let Some(result) = observer.response() else { return false };
    match transaction_steps(result, "r").find(|(own_key, _)| *own_key == key) {
        Some((_, list)) => !precedes(observer, write) && !list.as_list().unwrap_or_default().contains(element),
        None => precedes(write, observer) && transaction_steps(result, "append").any(|(own_key, _)| own_key == key),
    }
}

/// Returns the other transactions that show in which order two of the transactions appended to a list.
pub(super) fn order_witnesses(context: &ReportContext<'_>, transactions: &[&Operation<'_>]) -> Vec<u64> {
    let mut appends: BTreeMap<&Value, BTreeMap<u64, &Value>> = BTreeMap::new();
    for transaction in transactions {
        for (key, element) in transaction_steps(transaction.argument(), "append") {
            appends.entry(key).or_default().insert(transaction.index(), element);
        }
    }

    let witnesses = appends.iter().filter(|(_, elements)| elements.len() > 1).filter_map(|(key, elements)| {
        let seen_count = |reader: &&Operation<'_>| {
            let Some(result) = reader.response() else { return 0 };
            let list = transaction_steps(result, "r").filter(|(own_key, _)| own_key == key).last();
            let list = list.and_then(|(_, list)| list.as_list()).unwrap_or_default();
            elements.values().filter(|element| list.contains(element)).count()
        };
        let readers = transactions.iter().copied().chain(&context.operations);
        readers.filter(|reader| seen_count(reader) > 0).min_by_key(|reader| Reverse(seen_count(reader)))
    });
    witnesses.map(Operation::index).filter(|index| transactions.iter().all(|own| own.index() != *index)).collect()
}

fn find_witness<'r>(operations: &[&Operation<'r>], write: &Operation<'r>, value: &str) -> Option<Operation<'r>> {
    let readers = operations.iter().copied().filter(|read| seen_value(read).is_some_and(|seen| includes(seen, value)));
    readers.chain(write.is_ok().then_some(write)).min_by_key(|witness| witness.completed_at()).copied()
}

/// Returns whether `first` succeeded before `second` started.
pub fn precedes(first: &Operation<'_>, second: &Operation<'_>) -> bool {
    first.is_ok() && first.completed_at().is_some_and(|end| end < second.invoked_at())
}

/// Returns the time of an operation's completion, or of its invocation if it never completed.
pub(crate) fn last_event_time(operation: &Operation<'_>) -> Duration {
    operation.completion().unwrap_or(operation.invocation()).time
}

/// Returns whether an operation only reads.
pub(crate) fn is_read(operation: &Operation<'_>) -> bool {
    matches!(operation.f(), "read" | "snapshot")
}

/// Returns whether an operation is the final read of a large set, which sends a request for each element.
pub(crate) fn reads_whole_set(operation: &Operation<'_>) -> bool {
    let is_long = |value: &Value| value.as_list().is_some_and(|elements| elements.len() > MAX_STEPS);
    is_read(operation) && (is_long(operation.argument()) || operation.response().is_some_and(is_long))
}

/// Returns whether an operation is a read, or a write that was refused.
pub(crate) fn only_observes(operation: &Operation<'_>) -> bool {
    is_read(operation) || operation.response().and_then(Value::as_refused).is_some()
}

/// Returns the single value that an operation wrote or may have written.
pub fn written_value(operation: &Operation<'_>) -> Option<String> {
    let has_no_effect = operation.outcome() == Outcome::Fail || only_observes(operation);
    let argument = operation.argument();
    if has_no_effect || argument.is_nil() {
        return None;
    }
    match (operation.f(), argument.as_list()) {
        ("cas", Some([_, new])) => Some(text(new)),
        (_, Some(_)) => None,
        (_, None) => Some(text(argument)),
    }
}

/// Returns the value that a conditional write must find.
fn expected_value<'r>(operation: &Operation<'r>) -> Option<&'r Value> {
    match operation.f() {
        "cas" => operation.argument().as_list()?.first(),
        "claim" | "create" => Some(&Value::Nil),
        _ => None,
    }
}

/// Returns the value that an operation found, if its response reveals that value.
pub(crate) fn seen_value<'r>(operation: &Operation<'r>) -> Option<&'r Value> {
    let result = operation.response()?;
    if is_read(operation) { Some(result) } else { result.as_refused().or_else(|| expected_value(operation)) }
}

/// Returns whether `whole` is the value `part`, or a collection that has it.
pub fn includes(whole: &Value, part: &str) -> bool {
    match whole {
        Value::List(items) => items.iter().any(|item| includes(item, part)),
        Value::Map(entries) => entries.iter().any(|(key, value)| includes(key, part) || includes(value, part)),
        _ => text(whole) == part,
    }
}

/// Returns a value as a node would report it, without quotes.
pub(crate) fn text(value: &Value) -> String {
    value.as_text().map_or_else(|| value.to_string(), str::to_owned)
}

/// Recognizes a stale read that the checker could only call not linearizable. The operation returned a value from
/// before an acknowledged write, and nothing else can have restored that value.
pub(crate) fn unnamed_stale_read<'r>(context: &ReportContext<'r>, evidence: &Evidence) -> Option<MissedWrite<'r>> {
    if !evidence.typed.as_ref().is_some_and(|anomaly| anomaly.is_fallback()) {
        return None;
    }
    MissedWrite::find(context, evidence).filter(|missed| missed.is_stale_read(context))
}
