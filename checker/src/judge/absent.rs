//! Converts the ways in which tests record a missing key to the form that a model expects.
//!
//! A Go or Rust map returns `""` for a missing key, and a counter often does not exist before its first increment.

use std::borrow::Cow;
use std::collections::BTreeSet;

use super::assumptions::is_word;
use super::inference::{is_counter, returns_value};
use crate::models::register::CLEAR_OPERATION;
use crate::{Event, History, Kind, Value};

/// Returns whether an operation observed `""` on a key to which nothing had written `""` since its last delete.
pub(super) fn observes_unwritten_empty_string(history: &History) -> bool {
    let has_empty_string = |event: Event<'_>| match event.value.as_list() {
        Some([old, _]) if event.f == "cas" => is_empty_string(old),
        _ => is_empty_string(event.value),
    };
    if !history.events().any(has_empty_string) {
        return false;
    }

    let operations = history.operations().unwrap_or_default();
    let mut written_keys = BTreeSet::new();
    operations.iter().any(|operation| {
        let Event { f, key, value, .. } = operation.invocation();
        let written_value = value.as_list().filter(|_| f == "cas").and_then(<[Value]>::last).unwrap_or(value);
        // A Go struct gives a delete the value `""` too.
        if matches!(f, "delete" | CLEAR_OPERATION) {
            written_keys.remove(key);
        } else if !returns_value(f) && is_empty_string(written_value) {
            written_keys.insert(key);
        }
        let is_observation = |completion: Event<'_>| {
            completion.kind == Kind::Ok && (returns_value(f) || f == "cas") && has_empty_string(completion)
        };
        operation.completion().is_some_and(is_observation) && !written_keys.contains(key)
    })
}

/// Returns whether an initial value is a word in brackets, such as `(nil)`, which stands for a missing key. Any other
/// unquoted text is probably a typo.
pub(super) fn is_marker(init: &str) -> bool {
    init.starts_with(['(', '<']) && init.ends_with([')', '>']) && is_word(&Value::text(init))
}

/// Returns the text of a result. A CSV cell with redis-cli's `(nil)` is parsed as a list.
pub(super) fn result_text(result: &Value) -> Option<&str> {
    if result.as_list() == Some(&[Value::Nil]) { Some("(nil)") } else { result.as_text() }
}

/// Replaces the text `marker` with nil wherever it is read, written or compared.
pub(super) fn replace_with_nil(history: &mut History, marker: &str) {
    let convert = |value: &Value| if result_text(value) == Some(marker) { Value::Nil } else { value.clone() };
    for position in 0..history.len() {
        let event = history.event(position);
        let value = match event.value.as_list() {
            Some(pair) if event.f == "cas" => Value::list(pair.iter().map(convert)),
            _ => convert(event.value),
        };
        if value != *event.value {
            history.set_value(position, &value);
        }
    }
}

/// Returns the value that `model` has for a missing key, if that value is not nil.
pub(super) fn value_of_missing_key(model: &str) -> Option<Value> {
    if is_counter(model) { Some(Value::Int(0)) } else { (model == "kv").then(|| Value::text("")) }
}

/// Applies `change` to the position of the completion of each read that returned nil. Returns whether there was such a read.
pub(super) fn change_nil_reads(history: &mut Cow<'_, History>, change: impl Fn(&mut History, usize)) -> bool {
    let is_nil_read = |event: Event<'_>| {
        event.kind == Kind::Ok && event.is_client() && returns_value(event.f) && event.value.is_nil()
    };
    let positions: Vec<usize> = (0..history.len()).filter(|&position| is_nil_read(history.event(position))).collect();
    for &position in &positions {
        change(history.to_mut(), position);
    }
    !positions.is_empty()
}

fn is_empty_string(value: &Value) -> bool {
    value.as_text() == Some("")
}
