//! Parses third-party JSON histories.
//!
//! A history is either an array of operations as read by elle-cli, optionally nested in an object, or a stream of
//! objects as written by jepsen-in-java.

use std::sync::Arc;

use super::columns::{Column, OutcomeColumn, parse_column, parse_kind};
use super::cursor::{Cursor, ParseError, ReadContext, decode_utf8, to_format_error};
use super::input::{Input, Syntax, cut_off_error};
use super::json_scan::{HISTORY_FIELD_NAMES, find_array};
use super::json_value::{expect_end, for_each_member, parse_value};
use super::rows::Row;
use super::third_party::Importer;
use super::{FormatError, ReadResult, dbcop, logfmt};
use crate::Value;

/// Reads an array of operations, or an object that holds such an array in a field listed in [`HISTORY_FIELD_NAMES`].
pub(super) fn read_array(input: &mut Input<'_>, context: &mut ReadContext) -> ReadResult {
    let mut importer = Importer::default();
    if dbcop::is_dbcop_history(&String::from_utf8_lossy(input.prefix())) {
        return dbcop::read(input, context);
    }
    match input.next_token(Syntax::Json)? {
        Some(b'[') => read_operations(input, context, &mut importer)?,
        Some(b'{') => {
            let name = find_array(input, &HISTORY_FIELD_NAMES)?;
            read_operations(input, context, &mut importer)?;
            importer.warn(format!("reading the history from `{name}` and ignoring the rest of the file"));
            return importer.finish(context);
        }
        None => return importer.finish(context),
        Some(_) => return Err(input.error("expected the `[` that opens the history")),
    }
    if input.next_token(Syntax::Json)?.is_some() {
        return Err(input.error("unexpected text after the closing `]` of the history"));
    }
    importer.finish(context)
}

/// Reads all operations in the array, and its closing bracket.
fn read_operations(
    input: &mut Input<'_>,
    context: &mut ReadContext,
    importer: &mut Importer,
) -> Result<(), FormatError> {
    let mut object_bytes = Vec::new();
    let mut token = input.next_token(Syntax::Json)?;
    while token != Some(b']') {
        let line = input.line;
        match token {
            Some(b'{') => input.read_form(b'{', Syntax::Json, &mut object_bytes)?,
            Some(_) => return Err(input.error("expected an object for an operation")),
            None => return Err(input.error("the file ends before the closing `]`")),
        }
        import_operation(&object_bytes, line, context, importer)?;
        token = input.next_token(Syntax::Json)?;
        if token == Some(b',') {
            token = input.next_token(Syntax::Json)?;
            if token == Some(b']') {
                return Err(input.error("expected an object for an operation after the `,`"));
            }
        } else if token == Some(b'{') {
            return Err(input.error("expected `,` or `]` after an operation"));
        }
    }
    Ok(())
}

/// Parses the JSON object that starts at `line`, and appends its operation to the history.
fn import_operation(
    object: &[u8],
    line: u64,
    context: &mut ReadContext,
    importer: &mut Importer,
) -> Result<(), FormatError> {
    let text = decode_utf8(object, line)?;
    let row = parse_row(text, context, importer).map_err(|error| to_format_error(error, text, line))?;
    row.import(line, importer, context).map_err(|reason| FormatError { line, reason })
}

fn parse_row(text: &str, context: &mut ReadContext, importer: &mut Importer) -> Result<Row, ParseError> {
    let mut cursor = Cursor::new(text, context);
    let mut row = Row::default();
    // Fields with alternative names are used only if the field with the standard name is absent.
    let mut aliased_fields: Vec<(Column, Value, Arc<str>)> = Vec::new();
    for_each_member(&mut cursor, |cursor, name| {
        let memory_before = cursor.context.memory_used();
        let value = parse_value(cursor)?;
        match row.fields.field_mut(name) {
            Some(Value::Nil) | None if value.is_nil() => {}
            Some(field @ Value::Nil) => *field = value,
            Some(_) => return cursor.fail(format!("duplicate field `{name}`")),
            None => {
                if let Some((column, unit)) = parse_column(name) {
                    importer.record_time_unit(column, unit, name);
                    aliased_fields.push((column, value, cursor.context.intern(name)));
                } else {
                    cursor.context.restore_memory_used(memory_before);
                    cursor.context.ignored_fields.record(name);
                }
            }
        }
        Ok(())
    })?;
    expect_end(&cursor)?;
    for (column, value, name) in aliased_fields {
        // If another field holds the event type, `type` holds the name of the operation.
        if column == Column::Kind && row.fields.f.is_nil() && is_kind(&value) && !is_kind(&row.fields.kind) {
            row.fields.f = std::mem::take(&mut row.fields.kind);
        }
        // If `type` is already set, a second type-like field gives more detail about the outcome.
        let is_outcome_detail = column == Column::Kind && !row.fields.kind.is_nil();
        let cell = row.cell_mut(if is_outcome_detail { Column::Outcome(OutcomeColumn::Status) } else { column });
        if cell.is_nil() {
            importer.guesses.record_column(column, &name);
            *cell = value;
        } else if *cell != value {
            context.ignored_fields.record(&name);
        }
    }
    Ok(row)
}

fn is_kind(value: &Value) -> bool {
    value.as_text().and_then(parse_kind).is_some()
}

/// Reads a stream of JSON objects or logfmt lines. An object may span several lines.
pub(super) fn read_lines(input: &mut Input<'_>, context: &mut ReadContext) -> ReadResult {
    let mut importer = Importer::default();
    let mut object_bytes = Vec::new();
    let mut ignored_line_count = 0_u64;
    while let Some(token) = input.next_token(Syntax::Json)? {
        let line = input.line;
        match token {
            b'{' => input.read_form(b'{', Syntax::Json, &mut object_bytes)?,
            _ if token.is_ascii_alphanumeric() || token == b'[' => {
                input.next_line(&mut object_bytes)?;
                object_bytes.insert(0, token);
                let text = decode_utf8(&object_bytes, line)?;
                if input.is_line_unterminated && logfmt::is_cut_off(text) {
                    return Err(cut_off_error(line));
                }
                if !logfmt::is_operation_line(text) {
                    if token == b'[' {
                        return Err(input.error("expected an object for an operation"));
                    }
                    ignored_line_count += 1;
                    continue;
                }
                object_bytes = logfmt::to_json_object(text);
            }
            // Tolerate commas between objects, as in an array that has lost its brackets.
            b',' if !object_bytes.is_empty() => continue,
            // Skip a comment or a Markdown code fence.
            b'/' | b'`' => {
                input.next_line(&mut object_bytes)?;
                continue;
            }
            _ => return Err(input.error("expected an object for an operation")),
        }
        import_operation(&object_bytes, line, context, &mut importer)?;
    }
    if ignored_line_count > 0 {
        importer.warn(format!("ignored lines that do not describe an operation: {ignored_line_count}"));
    }
    importer.finish(context)
}
