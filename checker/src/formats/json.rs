//! JSON operations of others: elle-cli's array of them, by itself or inside another object, and a stream of objects such as
//! the lines of jepsen-in-java.

use std::sync::Arc;

use super::columns::{Column, OutcomeColumn, parse_column, parse_kind};
use super::cursor::{Cursor, ParseError, ReadContext, decode_utf8, to_format_error};
use super::input::{Input, Syntax};
use super::json_scan::{HISTORY_FIELD_NAMES, fail, find_array};
use super::json_value::{expect_end, for_each_member, parse_value};
use super::rows::Row;
use super::third_party::Importer;
use super::{FormatError, dbcop, logfmt};
use crate::{History, Value};

/// One array of operations, or an object that holds it under a name of [`HISTORY_FIELD_NAMES`].
pub(super) fn read_array(
    input: &mut Input<'_>,
    shared: &mut ReadContext,
) -> Result<(History, Vec<String>), FormatError> {
    let mut importer = Importer::default();
    input.skip_byte_order_mark()?;
    if dbcop::is_dbcop_history(&String::from_utf8_lossy(input.prefix()?)) {
        return dbcop::read(input, shared);
    }
    match input.next_token(Syntax::Json)? {
        Some(b'[') => read_operations(input, shared, &mut importer)?,
        Some(b'{') => {
            let name = find_array(input, &HISTORY_FIELD_NAMES)?;
            read_operations(input, shared, &mut importer)?;
            importer.warn(format!("reading the history from `{name}` and ignoring the rest of the file"));
            return importer.finish(shared);
        }
        None => return importer.finish(shared),
        Some(_) => return fail(input, "expected the `[` that opens the history"),
    }
    if input.next_token(Syntax::Json)?.is_some() {
        return fail(input, "unexpected text after the closing `]` of the history");
    }
    importer.finish(shared)
}

/// Takes all operations, and the bracket after them.
fn read_operations(
    input: &mut Input<'_>,
    shared: &mut ReadContext,
    importer: &mut Importer,
) -> Result<(), FormatError> {
    let mut form = Vec::new();
    let mut token = input.next_token(Syntax::Json)?;
    while token != Some(b']') {
        let line = input.line;
        match token {
            Some(b'{') => input.read_form(b'{', Syntax::Json, &mut form)?,
            Some(_) => return fail(input, "expected an object for an operation"),
            None => return fail(input, "the file ends before the closing `]`"),
        }
        import_operation(&form, line, shared, importer)?;
        token = input.next_token(Syntax::Json)?;
        if token == Some(b',') {
            token = input.next_token(Syntax::Json)?;
            if token == Some(b']') {
                return fail(input, "expected an object for an operation after the `,`");
            }
        } else if token == Some(b'{') {
            return fail(input, "expected `,` or `]` after an operation");
        }
    }
    Ok(())
}

/// Appends the operation whose object begins at `line`.
fn import_operation(
    object: &[u8],
    line: u64,
    shared: &mut ReadContext,
    importer: &mut Importer,
) -> Result<(), FormatError> {
    let text = decode_utf8(object, line)?;
    let row = parse_row(text, shared, importer).map_err(|error| to_format_error(error, text, line))?;
    row.import(line, importer, shared).map_err(|reason| FormatError { line, reason })
}

fn parse_row(text: &str, shared: &mut ReadContext, importer: &mut Importer) -> Result<Row, ParseError> {
    let mut cursor = Cursor::new(text, shared);
    let mut row = Row::default();
    // under names that are not ours: they count where ours are not there
    let mut aliased_fields: Vec<(Column, Value, Arc<str>)> = Vec::new();
    for_each_member(&mut cursor, |cursor, name| {
        let memory_before = cursor.shared.memory_used();
        let value = parse_value(cursor)?;
        match row.fields.field_mut(name) {
            Some(Value::Nil) | None if value.is_nil() => {}
            Some(field @ Value::Nil) => *field = value,
            Some(_) => return cursor.fail(format!("duplicate field `{name}`")),
            None => {
                if let Some((column, unit)) = parse_column(name) {
                    importer.record_time_unit(column, unit, name);
                    aliased_fields.push((column, value, cursor.shared.intern(name)));
                } else {
                    cursor.shared.restore_memory_used(memory_before);
                    cursor.shared.ignored_fields.record(name);
                }
            }
        }
        Ok(())
    })?;
    expect_end(&cursor)?;
    for (column, value, name) in aliased_fields {
        // `type` names the operation where another member says what happened to it
        if column == Column::Kind && row.fields.f.is_nil() && is_kind(&value) && !is_kind(&row.fields.kind) {
            row.fields.f = std::mem::take(&mut row.fields.kind);
        }
        // beside a `type` another word for what happened says more of the end
        let is_outcome_detail = column == Column::Kind && !row.fields.kind.is_nil();
        let cell = row.cell_mut(if is_outcome_detail { Column::Outcome(OutcomeColumn::Status) } else { column });
        if cell.is_nil() {
            *cell = value;
        } else if *cell != value {
            shared.ignored_fields.record(&name);
        }
    }
    Ok(row)
}

fn is_kind(value: &Value) -> bool {
    value.as_text().and_then(parse_kind).is_some()
}

/// One object after another, each on a line of its own or on several.
pub(super) fn read_lines(
    input: &mut Input<'_>,
    shared: &mut ReadContext,
) -> Result<(History, Vec<String>), FormatError> {
    let mut importer = Importer::default();
    let mut form = Vec::new();
    input.skip_byte_order_mark()?;
    let mut ignored_lines = 0_u64;
    while let Some(token) = input.next_token(Syntax::Json)? {
        let line = input.line;
        match token {
            b'{' => input.read_form(b'{', Syntax::Json, &mut form)?,
            _ if token.is_ascii_alphanumeric() || token == b'[' => {
                input.next_line(&mut form)?;
                form.insert(0, token);
                let text = decode_utf8(&form, line)?;
                if !logfmt::is_operation_line(text) {
                    if token == b'[' {
                        return fail(input, "expected an object for an operation");
                    }
                    ignored_lines += 1;
                    continue;
                }
                form = logfmt::to_json_object(text);
            }
            // between the lines of an array whose brackets were lost
            b',' if !form.is_empty() => continue,
            // a note, or the fence of a quotation
            b'/' | b'`' => {
                input.next_line(&mut form)?;
                continue;
            }
            _ => return fail(input, "expected an object for an operation"),
        }
        import_operation(&form, line, shared, &mut importer)?;
    }
    if ignored_lines > 0 {
        importer.warn(format!("ignored lines that do not describe an operation: {ignored_lines}"));
    }
    importer.finish(shared)
}
