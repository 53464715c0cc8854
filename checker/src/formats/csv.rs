//! Writes netsplit's CSV format: `index,time,process,node,type,f,key,value,error`, quoted as in RFC 4180.
//!
//! `key` and `value` are compact JSON, as in the canonical format. The other cells are plain text. An empty cell means
//! no value.
//!
//! Ambiguous text is written as a JSON string. This applies to an empty name, a name that starts with `"`, and a
//! process name that consists of digits. It also applies to text that a terminal, a CI runner or a spreadsheet would
//! act on.

use std::io::{self, Write};

use crate::records::NATIVE_FIELDS;
use crate::records::json_value::write as write_value;
use crate::vocabulary::outcomes::kind_name;
use crate::{Actor, History, Value, escape};

pub(super) fn write(history: &History, out: impl Write) -> io::Result<()> {
    let mut writer = ::csv::WriterBuilder::new().from_writer(out);
    writer.write_record(NATIVE_FIELDS)?;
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
