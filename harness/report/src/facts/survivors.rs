//! Decides whether a write that a read missed still exists somewhere, which distinguishes a late write from a lost one.

use netsplit_checker::{Evidence, Operation, Value};

use super::account::operations::{MissedWrite, precedes, text, unnamed_stale_read, written_value};
use super::account::scene::{client_key, keys_of_write};
use super::context::ReportContext;
use super::counterexample::is_stale_at_every_node;
use super::replicas::{FOREVER, Replica, items};

/// Returns whether a node still had the write that the anomalous read missed. The evidence is a state that a node
/// reported, or a final read at another node.
pub(crate) fn is_value_held_elsewhere(context: &ReportContext<'_>, evidence: &Evidence) -> bool {
    let Some(write) = context.missed_write(evidence) else { return false };
    let (key, value) = (&write.invocation.key, &write.invocation.value);
    let settle_time = context.case.settled_at();
    let final_reads =
        context.operations.iter().filter(|read| read.invocation.time >= settle_time && read.invocation.key == *key);
    let mut final_values = final_reads.filter_map(Operation::response);
    final_values.any(|result| result == value || result.as_list().is_some_and(|elements| elements.contains(value)))
        || is_stored_at_end(context, &Value::Nil, value)
}

/// Returns whether a node had `value` under `key` when the run ended. A nil key matches every key.
pub(crate) fn is_stored_at_end(context: &ReportContext<'_>, key: &Value, value: &Value) -> bool {
    let key_text = text(key);
    let value_text = text(value);
    Replica::all(context, &|stored_key| key.is_nil() || client_key(stored_key) == key_text).iter().any(|replica| {
        // A node that the test stops permanently keeps its disk.
        let end = if context.case.dead.contains(&replica.name) { context.heal_time() } else { FOREVER };
        let mut values = replica.copies.iter().filter(|copy| copy.period.end == end).map(|copy| &copy.value);
        values.any(|value| value.siblings.contains(&value_text) || items(value).any(|item| item == value_text))
    })
}

/// Returns whether a replica keeps the missed write, although it returns another value.
pub(crate) fn is_kept_as_sibling(context: &ReportContext<'_>, evidence: &Evidence) -> bool {
    let mut values = context.storage().values.values();
    MissedWrite::find(context, evidence)
        .is_some_and(|missed| values.any(|value| value.siblings.contains(&missed.value)))
}

/// Returns whether an operation that seems merely stale missed an acknowledged write that no host had any longer.
pub(crate) fn is_lost_by_all_replicas(context: &ReportContext<'_>, evidence: &Evidence) -> bool {
    let seems_stale = evidence.anomaly == "stale-read" || unnamed_stale_read(context, evidence).is_some();
    let Some(missed) = seems_stale.then(|| MissedWrite::find(context, evidence)).flatten() else { return false };
    let keys = keys_of_write(context, &missed);
    let replicas = Replica::all(context, &|key| keys.contains(client_key(key)));
    let read_time = context.end_time(&missed.observer);

    let has_lost_it = |replica: &Replica<'_>| {
        let copies = replica.copies.iter().filter(|copy| copy.value.text == missed.value).map(|copy| &copy.period);
        let entries = replica.log.iter().filter(|(_, entry)| entry.parents.operation == Some(missed.write.index()));
        // A replica that stays down may still have the write on its disk.
        let is_gone = |end| end <= read_time && replica.outage_at(end).is_none_or(|outage| outage.period.end < FOREVER);
        replica.is_reporting && copies.chain(entries.map(|(period, _)| period)).all(|period| is_gone(period.end))
    };
    let is_older = |value: &str| {
        let mut copies = replicas.iter().flat_map(|replica| &replica.copies);
        copies.any(|copy| copy.value.text == value && copy.period.start < missed.write.invocation.time)
    };
    let may_be_replaced = context.operations.iter().any(|other| {
        let is_between = !precedes(other, &missed.write) && other.invocation.time <= read_time;
        let is_other = ![missed.write.index(), missed.observer.index()].contains(&other.index());
        let is_write = other.f() == "delete" || written_value(other).is_some_and(|value| !is_older(&value));
        is_write && is_between && is_other && other.invocation.key == missed.write.invocation.key
    });
    missed.write.is_ok() && !keys.is_empty() && !may_be_replaced && replicas.iter().all(has_lost_it)
}

/// Returns whether the evidence shows a lost write, although a checker may call it a stale read.
pub(crate) fn is_lost_write(context: &ReportContext<'_>, evidence: &Evidence) -> bool {
    evidence.anomaly == "lost"
        || is_stale_at_every_node(context, evidence)
        || is_lost_by_all_replicas(context, evidence)
}
