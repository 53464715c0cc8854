//! JSON operations of others: elle-cli's array of them, by itself or inside another object, and a stream of objects such as
//! the lines of jepsen-in-java.

use std::sync::Arc;

use super::columns::{Column, Ending, column, kind};
use super::cursor::{Cursor, Problem, Shared, located, utf8};
use super::input::{Input, Syntax};
use super::json_scan::{HISTORIES, fail, find_array};
use super::json_value::{end, members, value};
use super::rows::Row;
use super::third_party::Importer;
use super::{FormatError, dbcop, logfmt};
use crate::{History, Value};

/// One array of operations, or an object that holds it under a name of [`HISTORIES`].
pub(super) fn read_array(input: &mut Input<'_>, shared: &mut Shared) -> Result<(History, Vec<String>), FormatError> {
    let mut importer = Importer::default();
    input.skip_byte_order_mark()?;
    if dbcop::is_one(&String::from_utf8_lossy(input.prefix()?)) {
        return dbcop::read(input, shared);
    }
    match input.next_token(Syntax::Json)? {
        Some(b'[') => operations(input, shared, &mut importer)?,
        Some(b'{') => {
            let name = find_array(input, &HISTORIES)?;
            operations(input, shared, &mut importer)?;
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
fn operations(input: &mut Input<'_>, shared: &mut Shared, importer: &mut Importer) -> Result<(), FormatError> {
    let mut form = Vec::new();
    let mut token = input.next_token(Syntax::Json)?;
    while token != Some(b']') {
        let line = input.line;
        match token {
            Some(b'{') => input.form(b'{', Syntax::Json, &mut form)?,
            Some(_) => return fail(input, "expected an object for an operation"),
            None => return fail(input, "the file ends before the closing `]`"),
        }
        operation(&form, line, shared, importer)?;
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
fn operation(object: &[u8], line: u64, shared: &mut Shared, importer: &mut Importer) -> Result<(), FormatError> {
    let text = utf8(object, line)?;
    let row = row(text, shared, importer).map_err(|problem| located(problem, text, line))?;
    row.push(line, importer, shared).map_err(|reason| FormatError { line, reason })
}

fn row(text: &str, shared: &mut Shared, importer: &mut Importer) -> Result<Row, Problem> {
    let mut c = Cursor::new(text, shared);
    let mut row = Row::default();
    // under names that are not ours: they count where ours are not there
    let mut others: Vec<(Column, Value, Arc<str>)> = Vec::new();
    members(&mut c, |c, name| {
        let spent = c.shared.spent();
        let value = value(c)?;
        match row.fields.field(name) {
            Some(Value::Nil) | None if value.is_nil() => {}
            Some(field @ Value::Nil) => *field = value,
            Some(_) => return c.fail(format!("duplicate field `{name}`")),
            None => {
                if let Some((column, unit)) = column(name) {
                    importer.counts_in(column, unit, name);
                    others.push((column, value, c.shared.text(name)));
                } else {
                    c.shared.restore(spent);
                    c.shared.left_out.note(name);
                }
            }
        }
        Ok(())
    })?;
    end(&c)?;
    for (column, value, name) in others {
        // `type` names the operation where another member says what happened to it
        if column == Column::Kind && row.fields.f.is_nil() && is_kind(&value) && !is_kind(&row.fields.kind) {
            row.fields.f = std::mem::take(&mut row.fields.kind);
        }
        // beside a `type` another word for what happened says more of the end
        let is_more = column == Column::Kind && !row.fields.kind.is_nil();
        let cell = row.cell(if is_more { Column::Ending(Ending::Status) } else { column });
        if cell.is_nil() {
            *cell = value;
        } else if *cell != value {
            shared.left_out.note(&name);
        }
    }
    Ok(row)
}

fn is_kind(value: &Value) -> bool {
    value.as_text().and_then(kind).is_some()
}

/// One object after another, each on a line of its own or on several.
pub(super) fn read_lines(input: &mut Input<'_>, shared: &mut Shared) -> Result<(History, Vec<String>), FormatError> {
    let mut importer = Importer::default();
    let mut form = Vec::new();
    input.skip_byte_order_mark()?;
    let mut others = 0_u64;
    while let Some(token) = input.next_token(Syntax::Json)? {
        let line = input.line;
        match token {
            b'{' => input.form(b'{', Syntax::Json, &mut form)?,
            _ if token.is_ascii_alphanumeric() || token == b'[' => {
                input.next_line(&mut form)?;
                form.insert(0, token);
                let text = utf8(&form, line)?;
                if !logfmt::is_one(text) {
                    if token == b'[' {
                        return fail(input, "expected an object for an operation");
                    }
                    others += 1;
                    continue;
                }
                form = logfmt::object(text);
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
        operation(&form, line, shared, &mut importer)?;
    }
    if others > 0 {
        importer.warn(format!("ignored lines that do not describe an operation: {others}"));
    }
    importer.finish(shared)
}
