//! Parses JSON histories: an array of objects, optionally nested in an object, or a stream of objects.

use super::input::{Input, Syntax};
use super::json_scan::{HISTORY_FIELD_NAMES, find_array};
use super::json_value::{parse_member_name, parse_sequence, parse_token};
use super::{FormatError, Sink, dbcop, logfmt};

const EXPECTED_OBJECT: &str = "expected an object for an operation";

/// Parses an array of objects, or an object that holds such an array in a field listed in [`HISTORY_FIELD_NAMES`].
pub(super) fn parse_array(input: &mut Input<'_>, sink: &mut Sink) -> Result<(), FormatError> {
    if dbcop::is_dbcop_history(input.rest()) {
        return dbcop::parse(input, sink);
    }
    match input.next_token(Syntax::Json)? {
        Some('[') => parse_elements(input, sink)?,
        Some('{') => {
            find_array(input, &HISTORY_FIELD_NAMES)?;
            return parse_elements(input, sink);
        }
        Some(_) => return Err(input.error("expected the `[` that opens the history")),
        None => {}
    }
    match input.peek_token(Syntax::Json)? {
        Some(_) => Err(input.error("unexpected text after the closing `]` of the history")),
        None => Ok(()),
    }
}

/// Parses the objects of an array, and its closing bracket.
fn parse_elements(input: &mut Input<'_>, sink: &mut Sink) -> Result<(), FormatError> {
    const UNCLOSED: &str = "the file ends before the closing `]`";
    if input.peek_token(Syntax::Json)? == Some(']') {
        return input.consume(1, 0);
    }
    loop {
        match input.peek_token(Syntax::Json)? {
            Some('{') => parse_object(input, sink)?,
            Some(_) => return Err(input.error(EXPECTED_OBJECT)),
            None => return Err(input.error(UNCLOSED)),
        }
        match input.next_token(Syntax::Json)? {
            Some(',') => {}
            Some(']') => return Ok(()),
            Some(_) => return Err(input.error("expected `,` or `]` after an operation")),
            None => return Err(input.error(UNCLOSED)),
        }
    }
}

/// Parses a stream of JSON objects or logfmt lines. An object may span several lines.
pub(super) fn parse_lines(input: &mut Input<'_>, sink: &mut Sink) -> Result<(), FormatError> {
    while let Some(token) = input.peek_token(Syntax::Json)? {
        match token {
            '{' => parse_object(input, sink)?,
            // An array that has lost its brackets still has commas.
            ',' if sink.records.len() > 0 => input.consume(1, 0)?,
            // This is a comment or a Markdown code fence.
            '/' | '`' => _ = input.next_line()?,
            _ if token.is_ascii_alphanumeric() || token == '[' => {
                let line = input.next_line()?.expect("the line has a token");
                if token == '[' && !logfmt::is_record(line.text) {
                    return Err(FormatError::new(line.number, EXPECTED_OBJECT));
                }
                logfmt::parse(&line, sink)?;
            }
            _ => return Err(input.error(EXPECTED_OBJECT)),
        }
    }
    Ok(())
}

fn parse_object(input: &mut Input<'_>, sink: &mut Sink) -> Result<(), FormatError> {
    let line = input.line;
    let used_bytes = sink.context.memory_used();
    input.parse_form(|text| {
        sink.context.restore_memory_used(used_bytes);
        let (mut cursor, mut members) = sink.start_record(text);
        parse_sequence(&mut cursor, b'}', |cursor| {
            let field = members.take_name(cursor, |cursor| Ok((parse_member_name(cursor)?, true)))?;
            let cell = parse_token(cursor)?;
            members.push(cursor, field, cell)
        })?;
        Ok(((), cursor.offset))
    })?;
    sink.finish_record(line)
}
