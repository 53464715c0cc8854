//! Splits out the keys of a `jepsen.independent` history, in which every value is a `[key value]` tuple.
//!
//! A tuple is printed as a plain vector, so it looks the same as the `[old new]` argument of a compare-and-set. The
//! caller must know which of the two the history contains.

use std::collections::BTreeMap;

use crate::{Actor, History, Kind, Value};

/// Moves the key of every client event's tuple into [`Event::key`](crate::Event::key).
///
/// If a completion is not a tuple with its invocation's key, it keeps its value and inherits the invocation's key.
/// Examples are a failure without a value and a read that returns a bare value. An invocation without a tuple is left
/// unchanged, and so is its completion.
pub fn split(mut history: History) -> History {
    let mut pending_keys: BTreeMap<u64, Option<Value>> = BTreeMap::new();
    for position in 0..history.len() {
        let event = history.event(position);
        let Actor::Process(process) = event.process else { continue };
        let tuple = as_tuple(event.value).map(|(key, value)| (key.clone(), value.clone()));
        let key = if event.kind == Kind::Invoke {
            let key = tuple.as_ref().map(|(key, _)| key.clone());
            pending_keys.insert(process, key.clone());
            key
        } else {
            pending_keys.remove(&process).flatten()
        };

        let Some(key) = key else { continue };
        history.set_key(position, &key);
        if let Some((_, value)) = tuple.filter(|(own_key, _)| *own_key == key) {
            history.set_value(position, &value);
        }
    }
    history
}

/// Returns whether every client invocation has a tuple and at least one is a read of the form `[key nil]`.
///
/// The `[old new]` argument of a compare-and-set also looks like a tuple, but the reads in such a history have no
/// argument.
pub fn is_independent(history: &History) -> bool {
    let invocations = history.client_events().filter(|event| event.kind == Kind::Invoke);
    let mut has_read = false;
    for event in invocations {
        match as_tuple(event.value).filter(|(key, _)| !key.is_nil() && event.key.is_nil()) {
            Some((_, value)) => has_read |= value.is_nil(),
            None => return false,
        }
    }
    has_read
}

/// Returns whether every successful read returned either `nil` or a tuple with the key that it requested.
pub fn reads_return_tuples(history: &History) -> bool {
    let mut open_invocations: BTreeMap<u64, &Value> = BTreeMap::new();
    history.events().all(|event| {
        let Actor::Process(process) = event.process else { return true };
        if event.kind == Kind::Invoke {
            open_invocations.insert(process, event.value);
            return true;
        }
        let Some([key, Value::Nil]) = open_invocations.remove(&process).and_then(Value::as_list) else {
            return true;
        };
        event.kind != Kind::Ok
            || event.value.is_nil()
            || as_tuple(event.value).is_some_and(|(returned_key, _)| returned_key == key)
    })
}

fn as_tuple(value: &Value) -> Option<(&Value, &Value)> {
    match value.as_list() {
        Some([key, value]) => Some((key, value)),
        _ => None,
    }
}
