//! Decides whether the values of a history are `[key value]` tuples, as in `jepsen.independent`, and splits them.
//!
//! A tuple is printed as a plain vector, so it looks like the `[old new]` argument of a compare-and-set. The reads tell
//! them apart: with tuples, a read is invoked with `[key nil]`.

use super::inference::{self, is_read};
use crate::{History, Operation, Value};

/// Returns whether the values in `history` are `[key value]` tuples that `model` treats as one object per key.
pub(super) fn splits_by_key(model: &str, history: &History) -> bool {
    let Some(operations) = inference::model_operations(model) else { return false };
    if operations.contains(&"txn") || model == "independent-register" {
        return false;
    }
    // The elements of a set may themselves be pairs. In that case, a read that returns other elements has lost them.
    let is_set = matches!(model, "set" | "set-full" | "set-lin");
    has_keyed_reads(history) && (!is_set || reads_return_tuples(history))
        || inference::is_counter(model) && counts_by_key(history)
        || model == "comments" && writes_only_pairs(history)
}

/// Returns whether any read is invoked with `[key nil]`, or every operation with a tuple and one of them with nil.
pub(super) fn has_keyed_reads(history: &History) -> bool {
    let mut has_only_tuples = true;
    let mut has_empty_tuple = false;
    for operation in history.invoked_operations() {
        let tuple = as_tuple(operation.argument()).filter(|(key, _)| !key.is_nil() && operation.key().is_nil());
        let is_empty = tuple.is_some_and(|(_, value)| value.is_nil());
        if is_empty && is_read(operation.f()) {
            return true;
        }
        has_only_tuples &= tuple.is_some();
        has_empty_tuple |= is_empty;
    }
    has_only_tuples && has_empty_tuple
}

/// Returns whether every successful read returned either `nil` or a tuple with the key that it requested.
fn reads_return_tuples(history: &History) -> bool {
    history.invoked_operations().all(|read| match (as_tuple(read.argument()), read.response()) {
        (Some((key, Value::Nil)), Some(result)) => {
            result.is_nil() || as_tuple(result).is_some_and(|(returned_key, _)| returned_key == key)
        }
        _ => true,
    })
}

/// Returns whether every update adds `[key amount]` and some read returns `[key sum]`. A set of such pairs would return
/// a list of pairs instead.
pub(super) fn counts_by_key(history: &History) -> bool {
    let is_keyed_number =
        |value: &Value| matches!(value.as_list(), Some([Value::Int(_) | Value::Text(_), Value::Int(_)]));
    let is_keyed_update = |update: Operation<'_>| {
        inference::is_counter_update(update.f()) && update.key().is_nil() && is_keyed_number(update.argument())
    };
    let mut updates = history.invoked_operations().filter(|operation| !is_read(operation.f())).peekable();
    let mut reads = history.invoked_operations().filter(|operation| is_read(operation.f()));
    updates.peek().is_some()
        && updates.all(is_keyed_update)
        && reads.any(|read| read.response().is_some_and(is_keyed_number))
}

/// Returns whether there is a `write`, and every written value is a pair.
pub(super) fn writes_only_pairs(history: &History) -> bool {
    let mut writes = history.invoked_operations().filter(|operation| operation.f() == "write").peekable();
    writes.peek().is_some() && writes.all(|write| as_tuple(write.argument()).is_some())
}

/// Moves the key of each tuple into [`Event::key`](crate::Event::key).
///
/// Besides Jepsen's tuples, this accepts `[key old new]` for a compare-and-set, and a read that is invoked with the
/// bare key or that has its key only in the result. A completion that is not a tuple with its invocation's key keeps its
/// value, and an operation without a tuple is left unchanged.
pub(super) fn split(history: &History) -> History {
    let mut split_history = history.clone();
    for operation in history.invoked_operations() {
        let Some((key, argument)) = split_invocation(&operation) else { continue };
        split_history.set_key(operation.invoked_at(), key);
        split_history.set_value(operation.invoked_at(), &argument);

        let (Some(position), Some(completion)) = (operation.completed_at(), operation.completion()) else { continue };
        split_history.set_key(position, key);
        if let Some((_, result)) = split_value(operation.f(), completion.value).filter(|(other, _)| *other == key) {
            split_history.set_value(position, &result);
        }
    }
    split_history
}

fn split_invocation<'h>(operation: &Operation<'h>) -> Option<(&'h Value, Value)> {
    match operation.argument() {
        argument if !is_read(operation.f()) || !operation.key().is_nil() => split_value(operation.f(), argument),
        Value::Nil => Some((as_tuple(operation.response()?)?.0, Value::Nil)),
        Value::List(items) if let [key] = &items[..] => Some((key, Value::Nil)),
        argument @ Value::List(_) => split_value(operation.f(), argument),
        key => Some((key, Value::Nil)),
    }
}

fn split_value<'v>(f: &str, value: &'v Value) -> Option<(&'v Value, Value)> {
    match value.as_list()? {
        [key, value] => Some((key, value.clone())),
        [key, old, new] if f == "cas" => Some((key, Value::list([old.clone(), new.clone()]))),
        _ => None,
    }
}

fn as_tuple(value: &Value) -> Option<(&Value, &Value)> {
    let [key, value] = value.as_list()? else { return None };
    Some((key, value))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::parse_history;

    #[test]
    fn tuples_are_split_into_keys() {
        let history = parse_history("0 invoke cas [7 [1 2]]\n0 info cas nil\n1 invoke read [8 nil]\n1 ok read [8 3]");
        let actual: Vec<_> = split(&history).events().map(|event| format!("{}: {}", event.key, event.value)).collect();
        assert_eq!(actual, ["7: [1 2]", "7: nil", "8: nil", "8: 3"]);
    }
}
