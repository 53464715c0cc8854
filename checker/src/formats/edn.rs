//! Reads and writes Jepsen's EDN histories.
//!
//! A history is a sequence of maps, optionally wrapped in a vector or list. The maps are parsed one at a time,
//! regardless of line breaks.

use std::io::{self, Write};

use super::cursor::{Cursor, ParseError, ReadContext, decode_utf8, to_format_error};
use super::edn_value::{for_each_entry, parse_value, skip_whitespace, write as write_value, write_name, write_string};
use super::fields::Fields;
use super::input::{Input, Syntax};
use super::native::kind_name;
use super::third_party::Importer;
use super::{FormatError, ReadResult};
use crate::{Actor, History, Value};

pub(super) fn read(input: &mut Input<'_>, context: &mut ReadContext) -> ReadResult {
    let mut importer = Importer::for_jepsen();
    let mut form_bytes = Vec::new();
    let is_test_map = starts_with_test_map(&String::from_utf8_lossy(input.prefix()));
    if is_test_map {
        skip_to_history(input)?;
        importer.warn("reading the history from `:history` and ignoring the rest of the file");
    }
    let mut closing_bracket = None;
    let mut is_first_token = true;
    while let Some(byte) = input.next_token(Syntax::Edn)? {
        let line = input.line;
        match byte {
            b'[' if is_first_token => closing_bracket = Some(b']'),
            b'(' if is_first_token => closing_bracket = Some(b')'),
            _ if Some(byte) == closing_bracket => {
                if !is_test_map && input.next_token(Syntax::Edn)?.is_some() {
                    return Err(input.error("unexpected text after the closing bracket of the history"));
                }
                return importer.finish(context);
            }
            b'{' | b'#' => {
                input.read_form(byte, Syntax::Edn, &mut form_bytes)?;
                let text = decode_utf8(&form_bytes, line)?;
                if let Some(fields) = parse_fields(text, context).map_err(|error| to_format_error(error, text, line))? {
                    importer.push(fields, line, context).map_err(|reason| FormatError { line, reason })?;
                }
            }
            other => {
                let reason = format!("expected a map for an operation, found `{}`", char::from(other).escape_debug());
                return Err(FormatError { line, reason });
            }
        }
        is_first_token = false;
    }
    let Some(closing_bracket) = closing_bracket else { return importer.finish(context) };
    Err(input.error(format!("the file ends before the closing `{}`", char::from(closing_bracket))))
}

const HISTORY_KEYWORD: &str = ":history";

/// Returns whether the file starts with a map that has a `:history` field, such as a Jepsen test map, rather than with
/// an operation.
fn starts_with_test_map(prefix: &str) -> bool {
    let Some((before, after)) = prefix.split_once(HISTORY_KEYWORD) else { return false };
    prefix.trim_start().starts_with('{') && !before.contains(":type") && after.trim_start().starts_with(['[', '('])
}

/// Consumes the input up to the bracket that opens the history.
fn skip_to_history(input: &mut Input<'_>) -> Result<(), FormatError> {
    let mut matched_len = 0;
    while let Some(byte) = input.next_token(Syntax::Edn)? {
        matched_len = match HISTORY_KEYWORD.as_bytes().get(matched_len) {
            Some(expected) if *expected == byte => matched_len + 1,
            _ => usize::from(byte == b':'),
        };
        if matched_len == HISTORY_KEYWORD.len() {
            return Ok(());
        }
    }
    Ok(())
}

/// Parses the fields of the operation in `text`. Returns `None` for a discarded form (`#_`).
fn parse_fields(text: &str, context: &mut ReadContext) -> Result<Option<Fields>, ParseError> {
    let mut cursor = Cursor::new(text, context);
    skip_whitespace(&mut cursor)?;
    if cursor.peek().is_none() {
        return Ok(None);
    }
    if cursor.peek() == Some(b'#') {
        // Skip the tag of a record such as `#jepsen.history.Op{…}`, and parse its map.
        cursor.take_while(|byte| !matches!(byte, b'{' | b'"' | b'[' | b'('));
    }
    let mut fields = Fields::default();
    for_each_entry(&mut cursor, |cursor, name| {
        let memory_before = cursor.context.memory_used();
        cursor.is_data = matches!(name.as_text(), Some("key" | "value"));
        let value = parse_value(cursor)?;
        match name.as_text().and_then(|name| fields.field_mut(name)) {
            Some(Value::Nil) | None if value.is_nil() => {}
            Some(field @ Value::Nil) => *field = value,
            Some(_) => return cursor.fail(format!("duplicate field `{name}`")),
            None => {
                cursor.context.restore_memory_used(memory_before);
                cursor.context.ignored_fields.record_jepsen_field(name.as_text().unwrap_or_default());
            }
        }
        Ok(())
    })?;
    skip_whitespace(&mut cursor)?;
    match cursor.peek() {
        None => Ok(Some(fields)),
        Some(_) => cursor.fail_expecting("nothing after the operation"),
    }
}

pub(super) fn write(history: &History, out: impl Write) -> io::Result<()> {
    let mut out = io::BufWriter::new(out);
    for event in history.events() {
        write!(out, "{{:index {}, :time {}, :process ", event.index, event.time.as_nanos())?;
        match &event.process {
            Actor::Process(process) => write!(out, "{process}")?,
            Actor::Other(name) => write_name(&mut out, name)?,
        }
        if let Some(node) = &event.node {
            out.write_all(b", :node ")?;
            write_string(&mut out, node)?;
        }
        write!(out, ", :type :{}, :f ", kind_name(event.kind))?;
        write_name(&mut out, event.f)?;
        if !event.key.is_nil() {
            out.write_all(b", :key ")?;
            write_value(&mut out, event.key)?;
        }
        out.write_all(b", :value ")?;
        write_value(&mut out, event.value)?;
        if let Some(error) = &event.error {
            out.write_all(b", :error ")?;
            write_string(&mut out, error)?;
        }
        out.write_all(b"}\n")?;
    }
    out.flush()
}
