//! Reads and writes netsplit's CSV format: `index,time,process,node,type,f,key,value,error`, quoted as in RFC 4180.
//!
//! `key` and `value` are compact JSON, as in the canonical format. The other cells are plain text. An empty cell means
//! no value.
//!
//! Ambiguous text is written as a JSON string. This applies to an empty name, a name that starts with `"`, and a
//! process name that consists of digits. It also applies to text that a terminal, a CI runner or a spreadsheet would
//! act on.

use std::io::{self, Write};

use super::cursor::ReadContext;
use super::input::Input;
use super::json_value::write as write_value;
use super::jsonl::parse_json_cell;
use super::native::{FIELDS, Fields, kind_name};
use super::owned::Event;
use super::records::Record;
use super::spreadsheet::RoundingDetector;
use super::table::{self, Header};
use super::{FormatError, ReadResult, columns, native, times};
use crate::{Actor, History, Value, escape};

/// Reads a CSV file with netsplit's header or any other header.
pub(super) fn read(input: &mut Input<'_>, context: &mut ReadContext) -> ReadResult {
    let prefix = String::from_utf8_lossy(input.prefix());
    if prefix.trim().is_empty() {
        return Err(FormatError::new(1, "expected a header row, found the end of the file"));
    }
    match Header::detect(&prefix) {
        Some(header) if header.is_native() => read_native(input, context),
        Some(header) => table::read(input, &header, context),
        None => Err(FormatError { line: 1, reason: format!("expected a header such as {}", FIELDS.join(",")) }),
    }
}

fn read_native(input: &mut Input<'_>, context: &mut ReadContext) -> ReadResult {
    let mut record = Record::default();
    let (mut events, mut rounding_detector) = (Vec::new(), RoundingDetector::default());
    while record.read(input, b',')? {
        let error_at_line = |reason| FormatError { line: record.line, reason };
        if record.line == 1 || record.is_empty() {
            continue;
        }
        if record.len() != FIELDS.len() {
            return Err(error_at_line(format!("expected {} cells, found {}", FIELDS.len(), record.len())));
        }
        let event = parse_event(&record, context).map_err(error_at_line)?;
        rounding_detector.observe(&event.key, record.line);
        rounding_detector.observe(&event.value, record.line);
        events.push(event);
    }
    context.is_native = true;
    Ok((events, rounding_detector.warning().into_iter().collect()))
}

fn parse_event(record: &Record, context: &mut ReadContext) -> Result<Event, String> {
    let mut fields = Fields::default();
    let kind = record.cells().nth(FIELDS.iter().position(|field| *field == "type").unwrap_or(0));
    // A type that is not spelled as netsplit writes it means that the row was edited or saved by another program. In
    // that case, surrounding whitespace is ignored.
    let is_native = kind.and_then(|kind| std::str::from_utf8(kind).ok()).and_then(native::parse_kind).is_some();
    for (name, bytes) in FIELDS.into_iter().zip(record.cells()) {
        let text =
            std::str::from_utf8(bytes).map_err(|_| format!("`{name}` is not valid UTF-8; save the file as UTF-8"))?;
        let text = if is_native { text } else { text.trim() };
        let is_numeric = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        let is_json = match name {
            "index" | "time" | "key" | "value" => true,
            "process" => is_numeric || text.starts_with('"'),
            _ => text.starts_with('"'),
        };
        let value = match text {
            "" => continue,
            _ if is_json => match parse_json_cell(text, context) {
                Ok(number @ Value::Number(_)) if matches!(name, "index" | "time") => normalize_integer(number),
                Ok(value) => value,
                // Hand-written text has no quotes, and spreadsheets write booleans in uppercase.
                Err(_) if !text.starts_with('"') => table::parse_cell(text, context)?,
                Err(error) => return Err(format!("`{name}`: {}", error.reason)),
            },
            _ if name == "type" && !is_native => {
                columns::parse_kind(text).map_or_else(|| Value::from(text), |kind| Value::from(kind_name(kind)))
            }
            _ => context.text_value(text)?,
        };
        fields.set(name, value)?;
    }
    fields.into_event(context)
}

/// Converts an integer that a spreadsheet wrote with a decimal point or an exponent back to an integer.
fn normalize_integer(number: Value) -> Value {
    let Value::Number(text) = &number else { return number };
    times::parse_integer(text).and_then(|n| i64::try_from(n).ok()).map_or(number, Value::Int)
}

pub(super) fn write(history: &History, out: impl Write) -> io::Result<()> {
    let mut writer = ::csv::WriterBuilder::new().from_writer(out);
    writer.write_record(FIELDS)?;
    for event in history.events() {
        let process = match &event.process {
            Actor::Process(process) => process.to_string(),
            Actor::Other(name) if name.bytes().all(|byte| byte.is_ascii_digit()) => to_json_string(name),
            Actor::Other(name) => format_text_cell(name),
        };
        writer.write_record([
            event.index.to_string(),
            event.time.as_nanos().to_string(),
            process,
            event.node.map_or_else(String::new, format_text_cell),
            kind_name(event.kind).to_owned(),
            format_text_cell(event.f),
            format_json_cell(event.key)?,
            format_json_cell(event.value)?,
            event.error.map_or_else(String::new, format_text_cell),
        ])?;
    }
    writer.flush()
}

fn format_text_cell(text: &str) -> String {
    let is_ambiguous = text.is_empty() || text.starts_with('"');
    if is_ambiguous || escape::is_formula(text) || escape::text(text, &[]) != text {
        to_json_string(text)
    } else {
        text.to_owned()
    }
}

fn to_json_string(text: &str) -> String {
    escape::json(&serde_json::Value::from(text).to_string())
}

fn format_json_cell(value: &Value) -> io::Result<String> {
    let mut cell = Vec::new();
    if !value.is_nil() {
        write_value(&mut cell, value)?;
    }
    Ok(escape::json(std::str::from_utf8(&cell).map_err(io::Error::other)?))
}

#[cfg(test)]
mod tests {

    use crate::formats::{self, Format};
    use crate::{Actor, Event, History, Kind, Value};

    #[test]
    fn hostile_text_is_escaped_and_read_back_unchanged() {
        for text in ["=1+1", " @SUM(A1)", "-2+3", "a\x1b[0m\r\n::error::b", "##[error]", "\u{202e}\u{9b}\x7f", "\t=1"] {
            let event = Event {
                node: Some(text),
                key: &Value::text(text),
                value: &Value::list([Value::text(text)]),
                error: Some(text),
                ..Event::new(Actor::Other(text), Kind::Info, text)
            };
            let (history, mut bytes) = (History::from_iter([event]), Vec::new());
            super::write(&history, &mut bytes).unwrap();
            for cell in &::csv::Reader::from_reader(&bytes[..]).records().next().unwrap().unwrap() {
                assert!(cell.bytes().all(|byte| matches!(byte, b' '..=b'~')) && !cell.contains("##["), "{cell:?}");
                assert!(!cell.trim_start().starts_with(['=', '+', '-', '@']), "{cell:?}");
            }
            assert_eq!(formats::read(&bytes[..], Some(Format::Csv)).unwrap().history, history);
        }
    }
}
