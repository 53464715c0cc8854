//! Parses Jepsen's EDN histories: a sequence of maps, optionally wrapped in a vector or list.

use std::borrow::Cow;

use super::cursor::{Cursor, ParseError};
use super::edn_value::{for_each_entry, parse_token, skip_comment};
use super::input::{Input, Syntax};
use super::{FormatError, Sink, Token};
use crate::Value;

const HISTORY_KEYWORD: &str = ":history";

pub(super) fn parse(input: &mut Input<'_>, sink: &mut Sink) -> Result<(), FormatError> {
    let is_test_map = starts_with_test_map(input.rest());
    if is_test_map {
        skip_to_history(input)?;
    }
    let closing_bracket = match input.peek_token(Syntax::Edn)? {
        Some('[') => Some(']'),
        Some('(') => Some(')'),
        _ => None,
    };
    input.consume(closing_bracket.is_some().into(), 0)?;

    loop {
        match (input.peek_token(Syntax::Edn)?, closing_bracket) {
            (Some('{' | '#'), _) => parse_map(input, sink)?,
            (None, None) => return Ok(()),
            (None, Some(bracket)) => return Err(input.error(format!("the file ends before the closing `{bracket}`"))),
            (token, _) if token == closing_bracket => break,
            (Some(other), _) => {
                return Err(input.error(format!("expected a map for an operation, found `{}`", other.escape_debug())));
            }
        }
    }

    input.consume(1, 0)?;
    if !is_test_map && input.peek_token(Syntax::Edn)?.is_some() {
        return Err(input.error("unexpected text after the closing bracket of the history"));
    }
    Ok(())
}

/// Returns whether the file starts with a map that has a `:history` field, such as a Jepsen test map, rather than with
/// an operation.
fn starts_with_test_map(prefix: &str) -> bool {
    let Some((before, after)) = prefix.split_once(HISTORY_KEYWORD) else { return false };
    prefix.trim_start().starts_with('{') && !before.contains(":type") && after.trim_start().starts_with(['[', '('])
}

/// Consumes the input up to the bracket that opens the history.
fn skip_to_history(input: &mut Input<'_>) -> Result<(), FormatError> {
    let (before, _) = input.rest().split_once(HISTORY_KEYWORD).expect("the window has the keyword");
    input.consume(before.len() + HISTORY_KEYWORD.len(), before.matches('\n').count() as u64)
}

fn parse_map(input: &mut Input<'_>, sink: &mut Sink) -> Result<(), FormatError> {
    let line = input.line;
    let used_bytes = sink.context.memory_used();
    let is_discarded = input.parse_form(|text| {
        sink.context.restore_memory_used(used_bytes);
        let (mut cursor, mut members) = sink.start_record(text);
        if text.starts_with("#_") {
            skip_comment(&mut cursor)?;
            return Ok((true, cursor.offset));
        }
        if text.starts_with('#') {
            // Skip the tag of a record such as `#jepsen.history.Op{…}`.
            cursor.take_while(|byte| !matches!(byte, b'{' | b'"' | b'[' | b'('));
        }

        for_each_entry(&mut cursor, |cursor| {
            let field = members.take_name(cursor, parse_name)?;
            let cell = parse_cell(cursor, members.name(field))?;
            members.push(cursor, field, cell)
        })?;
        Ok((false, cursor.offset))
    })?;
    if is_discarded { Ok(()) } else { sink.finish_record(line) }
}

/// Parses the name of a field, and returns whether a space ends it.
fn parse_name<'t>(cursor: &mut Cursor<'t, '_>) -> Result<(Cow<'t, str>, bool), ParseError> {
    cursor.is_data = false;
    let name = match parse_token(cursor)? {
        Token::Text(name) => name,
        Token::Number(name) => name.into(),
        Token::Value(name) => name.as_text().map_or_else(|| name.to_string(), str::to_owned).into(),
    };

    let has_space = cursor.peek() == Some(b' ');
    cursor.offset += usize::from(has_space);
    Ok((name, has_space))
}

/// Parses the cell of the field `name`. The stack traces and debugging data that Jepsen adds become nil.
#[inline]
fn parse_cell<'t>(cursor: &mut Cursor<'t, '_>, name: &str) -> Result<Token<'t>, ParseError> {
    let used_bytes = cursor.context.memory_used();
    cursor.is_data = matches!(name, "key" | "value");
    match parse_token(cursor)? {
        Token::Value(Value::Map(_)) if matches!(name, "exception" | "debug") => {
            cursor.context.restore_memory_used(used_bytes);
            Ok(Token::Value(Value::Nil))
        }
        cell => Ok(cell),
    }
}
