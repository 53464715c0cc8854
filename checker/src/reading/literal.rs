//! Reads the files that netsplit writes, whose every cell has exactly one meaning.

use std::time::Duration;

use super::timestamps::parse_integer;
use crate::records::{Field, NATIVE_FIELDS, Records};
use crate::vocabulary::outcomes::parse_kind;
use crate::{Actor, Event, History, Kind, Value};

/// Returns `None` if `records` has other fields or cells than netsplit writes.
pub(super) fn history(records: &Records) -> Option<History> {
    if !records.fields.iter().all(|field| NATIVE_FIELDS.contains(&&*field.name)) {
        return None;
    }
    let empty = Field::new("");
    let [index, time, process, node, kind, f, key, value, error] =
        NATIVE_FIELDS.map(|name| records.field(name).unwrap_or(&empty));

    let mut history = History::with_capacity(records.len());
    for row in 0..records.len() {
        let kind = parse_kind(kind.text(row)?)?;
        let nanoseconds = if time.is_nil(row) { 0 } else { integer(time, row)? };
        history.push(Event {
            index: integer(index, row)?.try_into().ok()?,
            time: (nanoseconds <= Duration::MAX.as_nanos()).then(|| Duration::from_nanos_u128(nanoseconds))?,
            process: match process.text(row) {
                Some(name) => (kind == Kind::Info).then_some(Actor::Other(name))?,
                None => Actor::Process(integer(process, row)?.try_into().ok()?),
            },
            node: node.text(row).map(Some).or(node.is_nil(row).then_some(None))?,
            kind,
            f: f.text(row)?,
            key: &key.value(row),
            value: &value.value(row),
            error: error.text(row).map(Some).or(error.is_nil(row).then_some(None))?,
        });
    }
    Some(history)
}

fn integer(field: &Field, row: usize) -> Option<u128> {
    match &*field.value(row) {
        Value::Int(number) => (*number).try_into().ok(),
        Value::Number(number) => number.parse().ok().or_else(|| parse_integer(number)?.try_into().ok()),
        _ => None,
    }
}
