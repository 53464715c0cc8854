//! Normalizes the responses in third-party histories.
//!
//! Some clients report the written value only on completion, some return an acknowledgment such as `OK`, and some
//! return numbers as strings.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::guesses::Guesses;
use super::owned::Event;
use super::responses::{self, ResponseKind};
use crate::excerpt::truncate_for_display;
use crate::judge::inference::is_counter_update;
use crate::{Kind, Value};

/// The operations whose value is their argument rather than their result.
const OPS_WITH_ARGUMENT: [&str; 13] = [
    "write",
    "cas",
    "add",
    "inc",
    "increment",
    "dec",
    "decrement",
    "enqueue",
    "push",
    "put",
    "append",
    "set",
    "broadcast",
];

/// Returns whether `op_name` is an operation that stores its argument.
pub(super) fn is_write(op_name: &str) -> bool {
    OPS_WITH_ARGUMENT.contains(&op_name)
        || is_unconditional_write(op_name)
        || matches!(op_name, "claim" | "create" | "insert")
}

/// Returns whether `op_name` replaces a register's value regardless of its state.
pub(super) fn is_unconditional_write(op_name: &str) -> bool {
    matches!(op_name, "write" | "put" | "set" | "store" | "update")
}

/// Returns whether `op_name` writes to a register only if the register is in a certain state.
pub(super) fn is_conditional_write(op_name: &str) -> bool {
    matches!(op_name, "cas" | "claim" | "create")
}

/// Returns whether `op_name` deletes a key.
pub(super) fn is_delete(op_name: &str) -> bool {
    matches!(op_name, "delete" | "del" | "remove")
}

/// Returns the positions of the invocation and the completion of each `ok` operation whose name satisfies `has_name`.
pub(super) fn find_successes(events: &[Event], has_name: fn(&str) -> bool) -> Vec<(usize, usize)> {
    let (mut pending_invocations, mut position_pairs) = (BTreeMap::new(), Vec::new());
    for (position, event) in events.iter().enumerate().filter(|(_, event)| has_name(&event.f)) {
        let Some(process) = event.client_process() else { continue };
        if event.kind == Kind::Invoke {
            pending_invocations.insert(process, position);
        } else if let Some(invoke_index) = pending_invocations.remove(&process).filter(|_| event.kind == Kind::Ok) {
            position_pairs.push((invoke_index, position));
        }
    }
    position_pairs
}

/// Returns whether the response to a write is something other than nil, its argument or a refusal.
pub(super) fn has_data(argument: &Value, response: &Value) -> bool {
    !response.is_nil() && response != argument && response.as_refused().is_none()
}

/// Turns writes and deletes that returned an error into `info`, and normalizes the results of deletes: `true` if the
/// key existed, and a refusal if it was absent. Returns a warning if an outcome changed.
fn interpret_responses(events: &mut [Event]) -> Option<String> {
    let mut position_pairs = find_successes(events, |name| is_write(name) || is_delete(name));
    position_pairs.retain(|&(invoke_index, position)| has_data(&events[invoke_index].value, &events[position].value));
    if position_pairs.is_empty() {
        return None;
    }
    let writes_of_kind = |kind: Kind| events.iter().filter(move |event| event.kind == kind && is_write(&event.f));
    // Some stores return the previous value, which can be any text.
    let written_values: BTreeSet<Value> = writes_of_kind(Kind::Invoke).map(|event| event.value.clone()).collect();
    // A response that every write returns is the store's acknowledgment.
    let common_ack = writes_of_kind(Kind::Ok).next().map(|event| event.value.clone());
    let common_ack = common_ack.filter(|common_ack| writes_of_kind(Kind::Ok).all(|event| event.value == *common_ack));
    // If writes return `true` or an exit code, deletes do too, so the result of a delete does not show whether the key
    // existed.
    let is_returned_by_a_write = |response: &Value| {
        let mut write_events = position_pairs
            .iter()
            .map(|(_, position)| &events[*position])
            .filter(|event| is_unconditional_write(&event.f));
        write_events.any(|event| event.value == *response)
    };
    let (writes_return_true, writes_return_exit_codes) =
        (is_returned_by_a_write(&Value::Bool(true)), is_returned_by_a_write(&Value::Int(0)));
    let mut first_indeterminate = None;
    for (invoke_index, position) in position_pairs {
        let (argument, event) = (events[invoke_index].value.clone(), &mut events[position]);
        let response = &event.value;
        let mut is_indeterminate = match responses::classify(response) {
            ResponseKind::Success => false,
            ResponseKind::Error => true,
            // An append may return the whole string.
            ResponseKind::Unrecognized => common_ack.as_ref() != Some(response) && &*event.f != "append",
        } && (matches!(response, Value::Bool(_) | Value::Int(_))
            || !written_values.contains(response));
        if is_delete(&event.f) {
            let key_existed = match response {
                Value::Bool(_) if writes_return_true => None,
                Value::Int(code) if writes_return_exit_codes => {
                    is_indeterminate = *code != 0;
                    None
                }
                _ => responses::key_existed(response),
            };
            if key_existed.is_some() || !is_indeterminate {
                // Only a register's delete has no argument. The result of a set's `remove` is not checked.
                event.value = match key_existed.filter(|_| argument.is_nil() || &*event.f != "remove") {
                    Some(true) => Value::Bool(true),
                    Some(false) => Value::refused(Value::Nil),
                    None => argument,
                };
                continue;
            }
        } else if argument.is_nil() && !responses::is_error_message(response) {
            continue;
        }
        if is_indeterminate {
            let text = response.to_string();
            first_indeterminate = first_indeterminate.or_else(|| Some((event.index, truncate_for_display(&text))));
            (event.kind, event.value) = (Kind::Info, argument);
            event.error.get_or_insert_with(|| text.into());
        }
    }
    first_indeterminate.map(|(index, text)| {
        format!(
            "event {index} returned {text}, which is not an acknowledgment, so the outcome of such operations is \
             treated as unknown (`info`)"
        )
    })
}

/// Reconciles the values of invocations and their completions. Returns a warning for each assumption made.
///
/// An invocation without a value takes the value of its completion, as in Knossos, because some clients only learn on
/// completion which value they wrote. An invocation that has a value keeps it. A write-only transaction that returned
/// nothing also keeps the value of its invocation. The number that an increment returns is never its amount.
pub(super) fn reconcile_values(events: &mut [Event], guesses: &mut Guesses) -> Vec<String> {
    let indeterminate_warning = interpret_responses(events);
    let (mut first_backfilled, mut first_ignored_response) = (None, None);
    for (invoke_index, position) in find_successes(events, |name| name == "txn" || OPS_WITH_ARGUMENT.contains(&name)) {
        let event = &events[position];
        let (argument, response) = (&events[invoke_index].value, &event.value);
        if &*event.f == "txn" {
            if response.is_nil() && is_write_only_txn(argument) {
                events[position].value = argument.clone();
            }
        } else if !has_data(argument, response) {
        } else if is_counter_result(&event.f, argument, response) {
            guesses.record_counter_result();
        } else if argument.is_nil() {
            first_backfilled = first_backfilled.or(Some(event.index));
            events[invoke_index].value = response.clone();
        } else if !has_different_key(argument, response) && !is_increment_result(argument, response) {
            first_ignored_response =
                first_ignored_response.or_else(|| Some((event.index, truncate_for_display(response))));
            events[position].value = argument.clone();
        }
    }
    let backfill_warning = first_backfilled.map(|position| {
        format!(
            "event {position} (and possibly others) completed with a different value than it was invoked with; using \
             the completion's value for both; if that value is a result, record the argument as the invocation's \
             `value`"
        )
    });
    let ignored_response_warning = first_ignored_response.map(|(position, response)| {
        format!(
            "event {position} (and possibly others) returned {response} for a write; treating it as an \
             acknowledgment, not as the written value"
        )
    });
    indeterminate_warning.into_iter().chain(backfill_warning).chain(ignored_response_warning).collect()
}

/// Returns whether `response` is a number, or a `[key number]` tuple, that an update of a counter returned. An `add`
/// without an argument may instead return the element that it added to a set.
fn is_counter_result(op_name: &str, argument: &Value, response: &Value) -> bool {
    let is_number = matches!(response, Value::Int(_))
        || matches!((argument.as_list(), response.as_list()), (Some([_, _]), Some([_, Value::Int(_)])));
    is_number && is_counter_update(op_name) && (op_name != "add" || !argument.is_nil())
}

fn is_write_only_txn(steps: &Value) -> bool {
    let is_write = |step: &Value| matches!(step.as_list(), Some([f, _, _]) if matches!(f.as_text(), Some("w" | "append" | "write")));
    steps.as_list().is_some_and(|steps| steps.iter().all(is_write))
}

/// Returns whether both values are `[key, value]` pairs with different keys. Such a response is not an acknowledgment.
fn has_different_key(argument: &Value, response: &Value) -> bool {
    matches!((argument.as_list(), response.as_list()), (Some([key, _]), Some([other, _])) if key != other)
}

/// Returns whether the response is a `[key, count]` pair for the key that was incremented.
fn is_increment_result(argument: &Value, response: &Value) -> bool {
    matches!(response.as_list(), Some([key, Value::Int(_)]) if key == argument)
}

/// The number of list items that are inspected to infer the type of all items.
const SAMPLE_SIZE: usize = 4;

/// Treats `5` and `"5"` as the same value if requests use only one form and responses use the other. Clients and
/// spreadsheets differ in which form they write. Returns a warning if values were converted.
pub(super) fn unify_quoted_numbers(events: &mut [Event]) -> Option<String> {
    if !events.iter().filter(|event| event.is_client()).any(|event| contains_quoted_integer(&event.value)) {
        return None;
    }
    let mut request_integers = IntegerForms::default();
    let mut response_integers = IntegerForms::default();
    for event in events.iter().filter(|event| event.is_client()) {
        match event.kind {
            Kind::Invoke => request_integers.record(&event.value),
            Kind::Ok if !OPS_WITH_ARGUMENT.contains(&&*event.f) => response_integers.record(&event.value),
            Kind::Ok | Kind::Fail | Kind::Info => {}
        }
    }
    let first_common = |a: &BTreeSet<i64>, b: &BTreeSet<i64>| a.intersection(b).next().copied();
    let quoted_response_example = first_common(&response_integers.quoted_numbers, &request_integers.numbers)
        .filter(|_| request_integers.quoted_numbers.is_empty());
    let can_convert_to_strings = request_integers.numbers.is_empty() && response_integers.quoted_numbers.is_empty();
    let example = quoted_response_example.or_else(|| {
        first_common(&response_integers.numbers, &request_integers.quoted_numbers).filter(|_| can_convert_to_strings)
    })?;
    for event in events.iter_mut().filter(|event| event.kind == Kind::Ok && event.is_client()) {
        event.value = convert_integers(&event.value, quoted_response_example.is_some());
    }
    Some(format!(
        "treating `{example}` and `\"{example}\"` as the same value, because writes use one form and reads use the other"
    ))
}

/// The integers found in a set of values, grouped by whether they are written as numbers or as strings.
#[derive(Default)]
struct IntegerForms {
    numbers: BTreeSet<i64>,
    quoted_numbers: BTreeSet<i64>,
}

impl IntegerForms {
    fn record(&mut self, value: &Value) {
        match value {
            Value::Int(n) => drop(self.numbers.insert(*n)),
            Value::Text(text) => drop(parse_canonical_int(text).map(|n| self.quoted_numbers.insert(n))),
            Value::List(items) => items.iter().for_each(|item| self.record(item)),
            Value::Map(entries) => entries.values().for_each(|item| self.record(item)),
            Value::Nil | Value::Bool(_) | Value::Number(_) => {}
        }
    }
}

/// Returns whether `value` is an integer written as a string.
pub(super) fn is_quoted_integer(value: &Value) -> bool {
    value.as_text().and_then(parse_canonical_int).is_some()
}

fn contains_quoted_integer(value: &Value) -> bool {
    match value {
        Value::Text(text) => parse_canonical_int(text).is_some(),
        Value::List(items) => items.iter().take(SAMPLE_SIZE).any(contains_quoted_integer),
        Value::Map(entries) => entries.values().take(SAMPLE_SIZE).any(contains_quoted_integer),
        Value::Nil | Value::Bool(_) | Value::Number(_) | Value::Int(_) => false,
    }
}

/// Parses `text` as an integer, but only if formatting the integer gives `text` again.
fn parse_canonical_int(text: &str) -> Option<i64> {
    if !text.starts_with(|first: char| first.is_ascii_digit() || first == '-') {
        return None;
    }
    text.parse().ok().filter(|n: &i64| n.to_string() == text)
}

/// Returns `value` with all of its integers converted to numbers if `to_numbers` is set, or to strings otherwise.
pub(super) fn convert_integers(value: &Value, to_numbers: bool) -> Value {
    match value {
        Value::Text(text) if to_numbers => parse_canonical_int(text).map_or_else(|| value.clone(), Value::Int),
        Value::Int(n) if !to_numbers => Value::Text(Arc::from(n.to_string())),
        Value::List(items) => Value::list(items.iter().map(|item| convert_integers(item, to_numbers))),
        Value::Map(entries) => {
            Value::map(entries.iter().map(|(key, value)| (key.clone(), convert_integers(value, to_numbers))))
        }
        _ => value.clone(),
    }
}
