//! The event fields shared by the two native formats, JSONL and CSV, with strict type checks.

use std::sync::Arc;
use std::time::Duration;

use super::cursor::ReadContext;
use super::owned::{Actor, Event};
use super::third_party::checked_duration;
use super::times;
use crate::excerpt::truncate_for_display;
use crate::{Kind, Value};

/// The names of an event's fields, in CSV column order.
pub(super) const FIELDS: [&str; 9] = ["index", "time", "process", "node", "type", "f", "key", "value", "error"];

/// Returns the name of an event type.
pub(super) fn kind_name(kind: Kind) -> &'static str {
    match kind {
        Kind::Invoke => "invoke",
        Kind::Ok => "ok",
        Kind::Fail => "fail",
        Kind::Info => "info",
    }
}

/// Parses the exact name of an event type.
pub(super) fn parse_kind(name: &str) -> Option<Kind> {
    Some(match name {
        "invoke" => Kind::Invoke,
        "ok" => Kind::Ok,
        "fail" => Kind::Fail,
        "info" => Kind::Info,
        _ => return None,
    })
}

/// The fields of an event that is being parsed.
#[derive(Default)]
pub(super) struct Fields {
    index: Option<u64>,
    time: Duration,
    process: Option<Actor>,
    node: Option<Arc<str>>,
    kind: Option<Kind>,
    /// The name of the operation, such as `read` or `write`.
    f: Option<Arc<str>>,
    key: Value,
    value: Value,
    error: Option<Arc<str>>,
}

impl Fields {
    /// Sets the field `name` to `value`. Fails if the field is unknown or the value has the wrong type.
    pub(super) fn set(&mut self, name: &str, value: Value) -> Result<(), String> {
        match name {
            "index" => {
                self.index = Some(parse_u64(&value).ok_or_else(|| type_error(name, "a non-negative integer", &value))?);
            }
            "time" => {
                self.time = parse_nanoseconds(&value)
                    .ok_or_else(|| type_error(name, "a non-negative number of nanoseconds", &value))?;
            }
            "process" => {
                self.process = Some(match value {
                    Value::Text(name) => Actor::Other(name),
                    number => Actor::Process(
                        parse_u64(&number)
                            .ok_or_else(|| type_error(name, "a non-negative integer or a name", &number))?,
                    ),
                });
            }
            "node" => self.node = optional_text(name, value)?,
            "type" => {
                let parsed_kind = value.as_text().and_then(parse_kind);
                self.kind = Some(parsed_kind.ok_or_else(|| type_error(name, "invoke, ok, fail or info", &value))?);
            }
            "f" => {
                let Value::Text(f) = value else { return Err(type_error(name, "a string", &value)) };
                self.f = Some(f);
            }
            "key" => self.key = value,
            "value" => self.value = value,
            "error" => self.error = optional_text(name, value)?,
            _ => return Err(format!("unknown field `{}`", truncate_for_display(name))),
        }
        Ok(())
    }

    /// Builds the event. Fails if a required field is missing or the memory limit is exceeded.
    pub(super) fn into_event(self, context: &mut ReadContext) -> Result<Event, String> {
        context.charge_memory(size_of::<Event>())?;
        let missing_error = |field: &str| format!("`{field}` is missing");
        Ok(Event {
            index: self.index.ok_or_else(|| missing_error("index"))?,
            time: self.time,
            process: self.process.ok_or_else(|| missing_error("process"))?,
            node: self.node,
            kind: self.kind.ok_or_else(|| missing_error("type"))?,
            f: self.f.ok_or_else(|| missing_error("f"))?,
            key: self.key,
            value: self.value,
            error: self.error,
        })
    }
}

fn type_error(field: &str, expected: &str, actual: &Value) -> String {
    format!("`{field}` must be {expected}, found {}", truncate_for_display(actual))
}

fn optional_text(field: &str, value: Value) -> Result<Option<Arc<str>>, String> {
    match value {
        Value::Nil => Ok(None),
        Value::Text(text) => Ok(Some(text)),
        other => Err(type_error(field, "a string or null", &other)),
    }
}

/// Returns the value as a non-negative integer, if it is one.
pub(super) fn parse_u64(value: &Value) -> Option<u64> {
    match value {
        Value::Int(n) => u64::try_from(*n).ok(),
        Value::Number(n) => u64::try_from(times::parse_integer(n)?).ok(),
        _ => None,
    }
}

fn parse_nanoseconds(value: &Value) -> Option<Duration> {
    checked_duration(match value {
        Value::Int(n) => (*n).into(),
        Value::Number(n) => n.parse().ok()?,
        _ => return None,
    })
}
