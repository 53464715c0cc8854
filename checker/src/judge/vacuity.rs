//! Finds histories in which nothing was written or read. Reads of an object that never changed agree with every model,
//! so such a history shows nothing about the system.

use std::collections::BTreeMap;

use super::Interpretation;
use super::inference::{self, is_counter_update, returns_value};
use crate::data::transaction_steps;
use crate::facts::{Facts, UNREAD_WRITES};
use crate::{Operation, Outcome, Value};

/// The operations that store their argument.
const VALUE_WRITES: [&str; 13] =
    ["write", "cas", "claim", "create", "put", "append", "add", "enqueue", "push", "transfer", "swap", "bid", "submit"];

/// The writes whose response says nothing about earlier writes.
pub(super) const BLIND_WRITES: [&str; 7] = ["write", "put", "append", "add", "enqueue", "push", "transfer"];

/// The transaction steps that return a value.
const READ_STEPS: [&str; 3] = ["r", "read", "poll"];

/// The transaction steps that store their last item.
const WRITE_STEPS: [&str; 5] = ["w", "write", "append", "insert", "send"];

/// Returns the reason if too few operations succeeded for the model to compare them.
pub(super) fn find_shortfall(interpretation: &Interpretation<'_>, facts: &Facts<'_>) -> Option<&'static str> {
    let model = interpretation.model;
    let workload = model.split(['/', '(']).next().unwrap_or(model);
    let has_steps = matches!(workload, "list-append" | "rw-register" | "multi-register" | "long-fork" | "kafka");
    let names = inference::model_operations(model).or(inference::model_operations(workload)).unwrap_or_default();
    if !has_steps && !names.iter().any(|name| VALUE_WRITES.contains(name)) {
        let successes = facts.operations.iter().filter(|operation| operation.is_ok());
        return (successes.count() == 1).then_some("only one operation succeeded");
    }

    // With a data type, the facts relate the reads to the writes.
    let is_unread = || facts.schema.data_type.is_none() && !reads_written_key(&facts.operations, has_steps);
    missing_writes(interpretation, &facts.operations, has_steps).or_else(|| is_unread().then_some(UNREAD_WRITES))
}

/// Returns whether a response could have depended on a write, because it came later and is about the same key.
fn reads_written_key(operations: &[Operation<'_>], has_steps: bool) -> bool {
    let mut first_writes: BTreeMap<&Value, usize> = BTreeMap::new();
    for write in operations.iter().filter(|operation| operation.outcome() != Outcome::Fail) {
        let steps = WRITE_STEPS.into_iter().flat_map(|name| transaction_steps(write.argument(), name));
        let own_key = (!has_steps && VALUE_WRITES.contains(&write.f())).then_some(write.key());
        for key in steps.map(|(key, _)| key).chain(own_key) {
            first_writes.entry(key).or_insert(write.invoked_at());
        }
    }

    operations.iter().any(|read| {
        let Some(response) = read.response() else { return false };
        let is_earlier = |&time: &usize| Some(time) < read.completed_at() && time != read.invoked_at();
        let is_written = |key: &Value| first_writes.get(key).is_some_and(is_earlier);
        if has_steps {
            // Some formats have no order between sessions, so a value counts wherever it was read.
            return step_values(response, &READ_STEPS).any(has_value)
                || READ_STEPS
                    .into_iter()
                    .flat_map(|name| transaction_steps(response, name))
                    .any(|(key, _)| is_written(key));
        }

        let key = read.key();
        !BLIND_WRITES.contains(&read.f()) && (is_written(key) || key.is_nil() && first_writes.values().any(is_earlier))
    })
}

/// Returns the reason if no write of a value is known to have taken effect.
fn missing_writes(
    interpretation: &Interpretation<'_>,
    operations: &[Operation<'_>],
    has_steps: bool,
) -> Option<&'static str> {
    let is_counter = inference::is_counter(interpretation.model);
    let initial = interpretation.initial_value();
    let initial = if is_counter && initial.is_nil() { Value::Int(0) } else { initial };
    let is_new = |value: &Value| has_value(value) && *value != initial;
    let writes_value = |operation: &Operation<'_>| {
        let argument = operation.argument();
        if has_steps {
            let completed_steps = operation.completion().map_or(&Value::Nil, |completion| completion.value);
            return [argument, completed_steps].into_iter().any(|steps| step_values(steps, &WRITE_STEPS).any(is_new));
        }
        if is_counter {
            is_counter_update(operation.f())
        } else {
            VALUE_WRITES.contains(&operation.f()) && is_new(argument)
        }
    };
    let mut writes = operations.iter().filter(|operation| writes_value(operation));
    if writes.clone().any(|write| write.accepted_response().is_some()) {
        return None;
    }

    // A write with an unknown outcome took effect if a read of a valid history returned something new.
    let observes_write = |operation: &Operation<'_>| match operation.outcome() {
        Outcome::Ok(steps) if has_steps => step_values(steps, &READ_STEPS).any(is_new),
        Outcome::Ok(result) if returns_value(operation.f()) || operation.f() == "drain" => is_new(result),
        Outcome::Ok(result) => result.as_refused().is_some_and(is_new),
        Outcome::Fail | Outcome::Info => false,
    };
    if writes.clone().any(|write| write.outcome() == Outcome::Info) && operations.iter().any(observes_write) {
        return None;
    }
    Some(if writes.next().is_some() {
        "no write succeeded"
    } else if initial.is_nil() || is_counter {
        "no operation wrote a value"
    } else {
        "no operation changed the initial value"
    })
}

/// Returns whether `value` holds anything but nil and empty strings.
fn has_value(value: &Value) -> bool {
    match value {
        Value::Nil => false,
        Value::Text(text) => !text.is_empty(),
        Value::List(items) => items.iter().any(has_value),
        Value::Map(entries) => entries.values().any(has_value),
        Value::Bool(_) | Value::Int(_) | Value::Number(_) => true,
    }
}

/// Returns the value of each step that has one of `names`. The value follows the key, except in a poll, which has no key.
fn step_values<'v>(steps: &'v Value, names: &'v [&str]) -> impl Iterator<Item = &'v Value> {
    steps.as_list().unwrap_or_default().iter().filter_map(|step| {
        let (name, arguments) = step.as_list()?.split_first()?;
        let name = name.as_text().filter(|name| names.contains(name))?;
        let values = if name == "poll" { arguments } else { arguments.get(1..)? };
        values.last()
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::parse_history;

    #[test]
    fn only_a_returned_value_shows_that_an_unknown_write_took_effect() {
        for (step, expected) in
            [("[r x 1]", None), ("[r x nil]", Some("no write succeeded")), ("[r x]", Some("no write succeeded"))]
        {
            let history = parse_history(&format!(
                "1 invoke txn [[w x 1]]\n1 info txn [[w x 1]]\n0 invoke txn [[r x nil]]\n0 ok txn [{step}]"
            ));
            let interpretation = Interpretation::new("rw-register", None, &history);
            assert_eq!(interpretation.find_shortfall(&interpretation.facts(None)), expected, "{step}");
        }
    }
}
