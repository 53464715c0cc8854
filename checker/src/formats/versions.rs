//! Extracts the values from responses that also carry a version, such as `{:value "red" :version 1}` or `["red" 1]`.

use std::collections::BTreeMap;

use super::columns::{self, Column};
use crate::{Event, Kind, Value};

const WRITES: [&str; 5] = ["write", "put", "set", "store", "update"];
const READS: [&str; 3] = ["read", "get", "load"];

/// The location of the value in a response.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Slot {
    /// A field of a map.
    Field(Value),
    /// One half of a pair.
    Half(usize),
}

impl Slot {
    /// Returns the value in `response`, or `None` if the response has another shape.
    fn extract(&self, response: &Value) -> Option<Value> {
        match (self, response) {
            // The response for an absent key may omit the field.
            (Slot::Field(name), Value::Map(fields)) if response.as_refused().is_none() => {
                Some(fields.get(name).cloned().unwrap_or_default())
            }
            (Slot::Half(half), Value::List(pair)) if pair.len() == 2 => Some(pair[*half].clone()),
            _ => None,
        }
    }

    /// Finds `value` in `response`. A field with a name such as `value` wins over a version that happens to be equal.
    fn find_all(value: &Value, response: &Value) -> Vec<Slot> {
        match response {
            Value::Map(fields) => {
                let names = fields.iter().filter(|(_, field)| *field == value).map(|(name, _)| name);
                let (value_fields, others): (Vec<&Value>, Vec<&Value>) = names.partition(|name| is_value_field(name));
                value_fields.into_iter().chain(others).cloned().map(Slot::Field).collect()
            }
            Value::List(pair) if pair.len() == 2 => {
                (0..2).filter(|half| pair[*half] == *value).map(Slot::Half).collect()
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
pub(super) fn strip(events: &mut [Event]) -> Option<String> {
    let slot = find_slot(events)?;
    let is_write_invocation = |event: &&Event| event.kind == Kind::Invoke && WRITES.contains(&&*event.f);
    let has_response_shape = |event: &Event| match &slot {
        Slot::Field(name) => event.value.as_map().is_some_and(|fields| fields.contains_key(name)),
        Slot::Half(_) => slot.extract(&event.value).is_some(),
    };
    if events.iter().filter(is_write_invocation).any(has_response_shape) {
        return None;
    }
    let (mut written_values, mut first_index) = (BTreeMap::new(), None);
    for event in events {
        let Some(process) = event.client() else { continue };
        if event.kind == Kind::Invoke {
            written_values.insert(process, event.value.clone());
        } else if let Some(value) = slot.extract(&event.value).filter(|_| event.kind == Kind::Ok) {
            let is_read = READS.contains(&&*event.f);
            let is_echo = WRITES.contains(&&*event.f) && written_values.get(&process) == Some(&value);
            if super::responses::classify(&event.value) == super::responses::Response::Error {
                event.kind = if is_read { Kind::Fail } else { event.kind };
            } else if is_read || is_echo {
                first_index = first_index.or(Some(event.index));
                event.value = value;
            }
        }
    }
    first_index.map(|index| format!("event {index} returns a version together with its value; only values are checked"))
}

fn find_slot(events: &[Event]) -> Option<Slot> {
    let mut open = BTreeMap::new();
    let (mut candidates, mut writes_return_data): (Option<Vec<Slot>>, bool) = (None, false);
    for event in events.iter().filter(|event| WRITES.contains(&&*event.f)) {
        let Some(process) = event.client() else { continue };
        if event.kind == Kind::Invoke {
            open.insert(process, &event.value);
            continue;
        }
        let Some(written_value) = open.remove(&process).filter(|written_value| !written_value.is_nil()) else {
            continue;
        };
        let response = &event.value;
        if event.kind != Kind::Ok || response.is_nil() || response == written_value || response.as_refused().is_some() {
            continue;
        }
        writes_return_data = true;
        let slots = Slot::find_all(written_value, response);
        if !slots.is_empty() {
            candidates.get_or_insert_with(|| slots.clone()).retain(|slot| slots.contains(slot));
        }
    }
    if !writes_return_data {
        return None;
    }
    // Writes may return only the version. Then the reads must name their value.
    let reads = events.iter().filter(|event| event.kind == Kind::Ok && READS.contains(&&*event.f));
    let value_field =
        reads.filter_map(|event| event.value.as_map()).find_map(|map| map.keys().find(|name| is_value_field(name)));
    value_field.cloned().map(Slot::Field).or_else(|| candidates?.into_iter().next())
}
