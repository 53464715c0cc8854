//! Parses Jepsen's EDN histories: a sequence of maps, optionally wrapped in a vector or list.

use std::borrow::Cow;

use super::cursor::{Cursor, ParseError};
use super::edn_value::{for_each_entry, parse_token};
use super::input::{Input, Syntax};
use super::{FormatError, Sink, Token};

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
    input.parse_form(|text| {
        sink.context.restore_memory_used(used_bytes);
        let mut cursor = Cursor::new(text, &mut sink.context);
        if text.starts_with('#') {
            // Skip the tag of a record such as `#jepsen.history.Op{…}`.
            cursor.take_while(|byte| !matches!(byte, b'{' | b'"' | b'[' | b'('));
        }

        let mut cells = Vec::with_capacity(sink.field_order.len());
        for_each_entry(&mut cursor, |cursor| {
            cells.extend(parse_entry(cursor)?);
            Ok(())
        })?;
        let length = cursor.offset;
        let is_discarded = text.starts_with("#_");
        Ok((if is_discarded { Ok(()) } else { sink.add(line, cells) }, length))
    })?
}

/// Parses the name and the cell of a field. Returns `None` for the stack traces and debugging data that Jepsen adds.
fn parse_entry<'t>(cursor: &mut Cursor<'t, '_>) -> Result<Option<(Cow<'t, str>, Token<'t>)>, ParseError> {
    cursor.is_data = false;
    let name = match parse_token(cursor)? {
        Token::Text(name) => name,
        Token::Number(name) => name.into(),
        Token::Value(name) => name.as_text().map_or_else(|| name.to_string(), str::to_owned).into(),
    };

    let used_bytes = cursor.context.memory_used();
    cursor.is_data = matches!(&*name, "key" | "value");
    let cell = parse_token(cursor)?;
    if matches!((&*name, &cell), ("exception" | "debug", Token::Value(value)) if value.as_map().is_some()) {
        cursor.context.restore_memory_used(used_bytes);
        return Ok(None);
    }
    Ok(Some((name, cell)))
}
