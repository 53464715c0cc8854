//! Treats `5` and `"5"` as the same value if requests use one form and responses use the other. Clients and spreadsheets
//! differ in which form they write.

use super::table::Table;
use crate::hash::HashSet;
use crate::vocabulary::operations::Class;
use crate::vocabulary::roles::Role;
use crate::{History, Kind, Value};

/// The number of items that are inspected to infer the type of all items in a list or a map.
const SAMPLE_SIZE: usize = 4;

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Form {
    Number,
    Quoted,
}

pub(super) fn unify_quoted_integers(table: &Table<'_>, history: &mut History) {
    let has_quoted = |role| {
        table.fields.all(role).iter().any(|field| field.stored_values().any(|(_, value)| has_quoted_integer(value)))
    };
    if !has_quoted(Role::Value) && !has_quoted(Role::Result) {
        return;
    }

    // A file that quotes its clients or indices quotes all numbers.
    let quotes_all = has_quoted(Role::Client) || has_quoted(Role::Index);
    let Some(form) = quotes_all.then_some(Form::Number).or_else(|| form_of_requests(history)) else { return };
    for position in 0..history.len() {
        let event = history.event(position);
        if event.is_client() {
            history.set_value(position, &convert(event.value, form));
        }
    }
}

/// Returns the form of all requests, if a response has one of their integers in the other form.
fn form_of_requests(history: &History) -> Option<Form> {
    let mut requests = HashSet::default();
    let mut responses = HashSet::default();
    for event in history.client_events() {
        match event.kind {
            Kind::Invoke => collect_integers(event.value, &mut requests),
            Kind::Ok if !Class::of(event.f).stores_argument() => collect_integers(event.value, &mut responses),
            Kind::Ok | Kind::Fail | Kind::Info => {}
        }
    }

    let (_, form) = *requests.iter().next()?;
    let is_converted = |(integer, other): &(i64, Form)| *other != form && requests.contains(&(*integer, form));
    (requests.iter().all(|(_, other)| *other == form) && responses.iter().any(is_converted)).then_some(form)
}

/// Adds each integer in `value`, with its form.
fn collect_integers(value: &Value, integers: &mut HashSet<(i64, Form)>) {
    match value {
        Value::Int(integer) => drop(integers.insert((*integer, Form::Number))),
        Value::Text(text) => integers.extend(parse_canonical(text).map(|integer| (integer, Form::Quoted))),
        Value::List(items) => items.iter().for_each(|item| collect_integers(item, integers)),
        Value::Map(entries) => entries.values().for_each(|item| collect_integers(item, integers)),
        Value::Nil | Value::Bool(_) | Value::Number(_) => {}
    }
}

fn has_quoted_integer(value: &Value) -> bool {
    match value {
        Value::Text(text) => parse_canonical(text).is_some(),
        Value::List(items) => items.iter().take(SAMPLE_SIZE).any(has_quoted_integer),
        Value::Map(entries) => entries.values().take(SAMPLE_SIZE).any(has_quoted_integer),
        Value::Nil | Value::Bool(_) | Value::Number(_) | Value::Int(_) => false,
    }
}

/// Parses `text` as an integer, but only if formatting the integer gives `text` again.
fn parse_canonical(text: &str) -> Option<i64> {
    text.parse().ok().filter(|integer: &i64| integer.to_string() == text)
}

fn convert(value: &Value, form: Form) -> Value {
    match (value, form) {
        (Value::Text(text), Form::Number) => parse_canonical(text).map_or_else(|| value.clone(), Value::Int),
        (Value::Int(integer), Form::Quoted) => Value::text(integer.to_string()),
        (Value::List(items), _) => Value::list(items.iter().map(|item| convert(item, form))),
        (Value::Map(entries), _) => Value::map(entries.iter().map(|(key, value)| (key.clone(), convert(value, form)))),
        _ => value.clone(),
    }
}
