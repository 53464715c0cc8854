//! Decides whether the values of a history are `[key value]` tuples, as in `jepsen.independent`, and splits them.

use std::collections::BTreeMap;

use super::inference::{self, is_read};
use crate::formats::independent::{self, is_independent, reads_return_tuples};
use crate::{Event, History, Kind, Value};

/// Returns whether the values in `history` are `[key value]` tuples that `model` treats as one object per key. In such
/// a history, reads are invoked with `[key nil]`, as in `jepsen.independent`.
pub fn splits_by_key(model: &str, history: &History) -> bool {
    let Some(operations) = inference::model_operations(model) else { return false };
    if operations.contains(&"txn") || model == "independent-register" {
        return false;
    }
    // The elements of a set may themselves be pairs. In that case, a read that returns other elements has lost them.
    let is_set = matches!(model, "set" | "set-full" | "set-lin");
    has_keyed_reads(history) && (!is_set || reads_return_tuples(history))
        || inference::is_counter(model) && counts_by_key(history)
}

/// Returns whether any read is invoked with `[key nil]`.
pub(super) fn has_keyed_reads(history: &History) -> bool {
    let is_keyed_read = |event: Event<'_>| {
        is_read(event.f)
            && event.key.is_nil()
            && matches!(event.value.as_list(), Some([key, Value::Nil]) if !key.is_nil())
    };
    is_independent(history) || invocations(history).any(is_keyed_read)
}

/// Returns whether every update adds `[key amount]` and some read returns `[key sum]`. A set of such pairs would return
/// a list of pairs instead.
pub(super) fn counts_by_key(history: &History) -> bool {
    let is_keyed_number = |event: Event<'_>| {
        event.key.is_nil() && matches!(event.value.as_list(), Some([Value::Int(_) | Value::Text(_), Value::Int(_)]))
    };
    let mut updates = invocations(history).filter(|event| !is_read(event.f)).peekable();
    updates.peek().is_some()
        && updates.all(|event| inference::is_counter_update(event.f) && is_keyed_number(event))
        && history.events().any(|event| is_read(event.f) && event.kind == Kind::Ok && is_keyed_number(event))
}

/// Returns whether there is a `write`, and every written value is a pair.
pub(super) fn writes_only_pairs(history: &History) -> bool {
    let mut writes = invocations(history).filter(|event| event.f == "write").peekable();
    writes.peek().is_some() && writes.all(|event| event.value.as_list().is_some_and(|pair| pair.len() == 2))
}

/// Returns whether any compare-and-set is written as `[key old new]`.
pub(super) fn has_cas_triples(history: &History) -> bool {
    invocations(history).any(|event| as_cas_triple(event).is_some())
}

/// Moves the key of each tuple into [`Event::key`].
///
/// Besides Jepsen's tuples, this accepts `[key old new]` for a compare-and-set, and a read that is invoked with the
/// bare key or that has its key only in the result.
pub(super) fn split(mut history: History) -> History {
    let mut keyless_reads: BTreeMap<u64, usize> = BTreeMap::new();
    for position in 0..history.len() {
        let event = history.event(position);
        let Some(process) = event.client_process() else { continue };
        if let Some([key, old, new]) = as_cas_triple(event) {
            history.set_value(position, &Value::list([key.clone(), Value::list([old.clone(), new.clone()])]));
        } else if event.kind != Kind::Invoke {
            if let (Some(invoked_at), Kind::Ok, Some([key, _])) =
                (keyless_reads.remove(&process), event.kind, event.value.as_list())
            {
                history.set_value(invoked_at, &Value::list([key.clone(), Value::Nil]));
            }
        } else if is_read(event.f) && event.key.is_nil() {
            match event.value {
                Value::Nil => drop(keyless_reads.insert(process, position)),
                Value::List(_) => {}
                key => history.set_value(position, &Value::list([key.clone(), Value::Nil])),
            }
        }
    }
    independent::split(history)
}

fn as_cas_triple(event: Event<'_>) -> Option<&[Value; 3]> {
    event.value.as_list().filter(|_| event.f == "cas" && event.key.is_nil())?.try_into().ok()
}

pub(super) fn invocations(history: &History) -> impl Iterator<Item = Event<'_>> {
    history.client_events().filter(|event| event.kind == Kind::Invoke)
}
