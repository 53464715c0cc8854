//! Reads and writes the canonical format: one JSON object per line, with the fields in [`native::FIELDS`].
//!
//! `node`, `key`, `value` and `error` may be omitted if they are empty. `time` is only informational, and may be
//! omitted if it is 0. The reader also accepts `final?`, which a user may add to mark the final reads.

use std::io::{self, Write};

use super::cursor::{Cursor, ParseError, ReadContext};
use super::input::Input;
use super::json_value::{
    expect_end, for_each_member, parse_single_value, parse_value, write as write_value, write_string,
};
use super::native::{Fields, kind_name};
use super::outcomes::parse_bool;
use super::owned::Event;
use super::{ReadResult, native};
use crate::{Actor, History, Value};

pub(super) fn read(input: &mut Input<'_>, context: &mut ReadContext) -> ReadResult {
    context.is_native = true;
    let mut events = Vec::new();
    input.for_each_line(|text| {
        events.push(parse_event(text, events.len(), context).map_err(|error| error.reason)?);
        Ok(())
    })?;
    Ok((events, Vec::new()))
}

/// Returns whether the line is a valid event in the canonical format.
pub(super) fn is_event(line: &str, context: &mut ReadContext) -> bool {
    parse_event(line.trim_ascii(), 0, context).is_ok()
}

fn parse_event(text: &str, position: usize, context: &mut ReadContext) -> Result<Event, ParseError> {
    let mut cursor = Cursor::new(text, context);
    cursor.decode_escapes = true;
    let mut fields = Fields::default();
    let mut seen_fields = [false; native::FIELDS.len()];
    for_each_member(&mut cursor, |cursor, name| {
        if let Some(field) = native::FIELDS.iter().position(|&field| field == name)
            && std::mem::replace(&mut seen_fields[field], true)
        {
            return cursor.fail(format!("duplicate field `{name}`"));
        }
        let value = parse_value(cursor)?;
        if name == "final?" {
            cursor.context.final_positions.extend((parse_bool(&value) == Some(true)).then_some(position));
            return Ok(());
        }
        fields.set(name, value).or_else(|reason| {
            cursor.context.has_rejected_field = true;
            cursor.fail(reason)
        })
    })?;
    expect_end(&cursor)?;
    fields.into_event(cursor.context).map_err(|reason| ParseError { offset: 0, reason })
}

/// Parses a CSV cell as a single JSON value, with the `$map` and `$number` escapes.
pub(super) fn parse_json_cell(text: &str, context: &mut ReadContext) -> Result<Value, ParseError> {
    let mut cursor = Cursor::new(text, context);
    cursor.decode_escapes = true;
    parse_single_value(&mut cursor)
}

pub(super) fn write(history: &History, out: impl Write) -> io::Result<()> {
    let mut out = io::BufWriter::new(out);
    for event in history.events() {
        write!(out, "{{\"index\":{},\"time\":{},\"process\":", event.index, event.time.as_nanos())?;
        match &event.process {
            Actor::Process(process) => write!(out, "{process}")?,
            Actor::Other(name) => write_string(&mut out, name)?,
        }
        if let Some(node) = &event.node {
            out.write_all(b",\"node\":")?;
            write_string(&mut out, node)?;
        }
        write!(out, ",\"type\":\"{}\",\"f\":", kind_name(event.kind))?;
        write_string(&mut out, event.f)?;
        out.write_all(b",\"key\":")?;
        write_value(&mut out, event.key)?;
        out.write_all(b",\"value\":")?;
        write_value(&mut out, event.value)?;
        if let Some(error) = &event.error {
            out.write_all(b",\"error\":")?;
            write_string(&mut out, error)?;
        }
        out.write_all(b"}\n")?;
    }
    out.flush()
}
