//! Extracts the values from responses that also carry a version, such as `{:value "red" :version 1}` or `["red" 1]`.

use std::collections::BTreeMap;

use super::columns::{self, Column};
use super::owned::Event;
use super::responses::{self, ResponseKind};
use super::write_results::{find_successes, has_data, is_unconditional_write};
use crate::judge::inference::is_read;
use crate::{Kind, Value};

/// The location of the value in a response.
#[derive(Clone, Debug, PartialEq, Eq)]
enum ValueLocation {
    /// A field of a map.
    Field(Value),
    /// The element of a two-element list at this index.
    PairElement(usize),
}

impl ValueLocation {
    /// Returns the value in `response`, or `None` if the response has another shape.
    fn extract(&self, response: &Value) -> Option<Value> {
        match (self, response) {
            // The response for an absent key may omit the field.
            (ValueLocation::Field(name), Value::Map(fields)) if response.as_refused().is_none() => {
                Some(fields.get(name).cloned().unwrap_or_default())
            }
            (ValueLocation::PairElement(index), Value::List(pair)) if pair.len() == 2 => Some(pair[*index].clone()),
            _ => None,
        }
    }

    /// Returns every location of `value` in `response`. Fields with a name such as `value` come first, so that they
    /// take precedence over a version that happens to be equal.
    fn find_all(value: &Value, response: &Value) -> Vec<ValueLocation> {
        match response {
            Value::Map(fields) => {
                let names = fields.iter().filter(|(_, field)| *field == value).map(|(name, _)| name);
                let (value_fields, other_fields): (Vec<&Value>, Vec<&Value>) =
                    names.partition(|name| is_value_field(name));
                value_fields.into_iter().chain(other_fields).cloned().map(ValueLocation::Field).collect()
            }
            Value::List(pair) if pair.len() == 2 => {
                (0..2).filter(|index| pair[*index] == *value).map(ValueLocation::PairElement).collect()
            }
            _ => Vec::new(),
        }
    }
}

fn is_value_field(name: &Value) -> bool {
    matches!(name.as_text().and_then(columns::parse_column), Some((Column::Value, _)))
}

/// Replaces versioned responses with their values, and returns a warning if there were any.
///
/// Only a history whose writes return something other than their argument is changed, and only if no written value has
/// the shape of such a response. In any other history, a read of a map is a read of that map.
pub(super) fn strip_versions(events: &mut [Event]) -> Option<String> {
    let location = find_value_location(events)?;
    let is_write_invocation = |event: &&Event| event.kind == Kind::Invoke && is_unconditional_write(&event.f);
    let has_response_shape = |event: &Event| match &location {
        ValueLocation::Field(name) => event.value.as_map().is_some_and(|fields| fields.contains_key(name)),
        ValueLocation::PairElement(_) => location.extract(&event.value).is_some(),
    };
    if events.iter().filter(is_write_invocation).any(has_response_shape) {
        return None;
    }
    let (mut written_values, mut first_index) = (BTreeMap::new(), None);
    for event in events {
        let Some(process) = event.client_process() else { continue };
        if event.kind == Kind::Invoke {
            written_values.insert(process, event.value.clone());
        } else if let Some(value) = location.extract(&event.value).filter(|_| event.kind == Kind::Ok) {
            let is_read = is_read(&event.f);
            let is_echo = is_unconditional_write(&event.f) && written_values.get(&process) == Some(&value);
            if responses::classify(&event.value) == ResponseKind::Error {
                event.kind = if is_read { Kind::Fail } else { event.kind };
            } else if is_read || is_echo {
                first_index = first_index.or(Some(event.index));
                event.value = value;
            }
        }
    }
    first_index.map(|index| format!("event {index} returns a version together with its value; only values are checked"))
}

fn find_value_location(events: &[Event]) -> Option<ValueLocation> {
    let (mut candidates, mut writes_return_data): (Option<Vec<ValueLocation>>, bool) = (None, false);
    for (invoke_index, position) in find_successes(events, is_unconditional_write) {
        let (written_value, response) = (&events[invoke_index].value, &events[position].value);
        if written_value.is_nil() || !has_data(written_value, response) {
            continue;
        }
        writes_return_data = true;
        let locations = ValueLocation::find_all(written_value, response);
        if !locations.is_empty() {
            candidates.get_or_insert_with(|| locations.clone()).retain(|slot| locations.contains(slot));
        }
    }
    if !writes_return_data {
        return None;
    }
    // Writes may return only the version. In that case, the value must be in a field of the read response with a name
    // such as `value`.
    let reads = events.iter().filter(|event| event.kind == Kind::Ok && is_read(&event.f));
    let value_field =
        reads.filter_map(|event| event.value.as_map()).find_map(|map| map.keys().find(|name| is_value_field(name)));
    value_field.cloned().map(ValueLocation::Field).or_else(|| candidates?.into_iter().next())
}
