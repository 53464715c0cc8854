//! Parses the text of a cell, in the formats that do not distinguish text from other values.

use super::Token;
use super::cursor::{Cursor, ParseError, ReadContext};
use super::{edn_value, json_value};
use crate::Value;

/// Parses a cell as JSON, EDN or a Python literal if it starts like one, and as plain text otherwise. Fails for a
/// structure that is malformed.
pub(super) fn parse_cell<'t>(text: &'t str, context: &mut ReadContext) -> Result<Token<'t>, String> {
    if let Some(integer) = Cursor::new(text, context).take_simple_int(|_| true) {
        return Ok(Token::Value(Value::Int(integer)));
    }

    let is_structure = text.starts_with(['[', '{', '(']) || text.starts_with("#{");
    if !is_structure && !text.starts_with(|first: char| first.is_ascii_digit() || matches!(first, '"' | '-')) {
        return Ok(parse_word(text));
    }

    match parse_json_cell(text, false, context) {
        Ok(token) => Ok(token),
        // Plain text can also start with a digit or a bracket.
        Err(_) if !is_structure || !is_single_structure(text) => Ok(Token::Text(text.into())),
        Err(_) => parse_edn_cell(&python_to_edn(text), context).map(Token::Value).map_err(|error| error.reason),
    }
}

fn parse_word(text: &str) -> Token<'_> {
    let is = |word: &str| text.eq_ignore_ascii_case(word);
    if ["", "null", "nil", "none", "<nil>", "\\N"].into_iter().any(is) {
        Token::Value(Value::Nil)
    } else if is("true") || is("false") {
        Token::Value(Value::Bool(is("true")))
    } else {
        Token::Text(text.into())
    }
}

/// Parses a cell that is a single JSON value. `is_native` enables the escapes of netsplit's own formats.
pub(super) fn parse_json_cell<'t>(
    text: &'t str,
    is_native: bool,
    context: &mut ReadContext,
) -> Result<Token<'t>, ParseError> {
    let mut cursor = Cursor::new(text, context);
    cursor.decode_escapes = is_native || text.starts_with(['[', '{']) && text.contains("\"$");
    let token = json_value::parse_token(&mut cursor)?;
    json_value::expect_end(&cursor)?;
    Ok(token)
}

fn python_to_edn(text: &str) -> String {
    if !text.contains('\'') || text.contains('"') {
        return text.to_owned();
    }
    text.replace('\'', "\"")
        .replace("\":", "\" ")
        .replace("None", "nil")
        .replace("True", "true")
        .replace("False", "false")
}

/// Returns whether the opening bracket is matched by the last character or is never closed. Brackets inside strings are
/// ignored.
fn is_single_structure(text: &str) -> bool {
    let (mut depth, mut in_string, mut is_escaped) = (0_u64, false, false);
    for (index, byte) in text.bytes().enumerate() {
        match byte {
            _ if is_escaped => is_escaped = false,
            b'\\' => is_escaped = true,
            b'"' => in_string = !in_string,
            b'[' | b'{' | b'(' if !in_string => depth += 1,
            b']' | b'}' | b')' if !in_string => {
                depth = depth.saturating_sub(1);
                if depth == 0 {
                    return index + 1 == text.len();
                }
            }
            _ => {}
        }
    }
    // An unclosed bracket indicates a truncated structure rather than plain text.
    true
}

fn parse_edn_cell(text: &str, context: &mut ReadContext) -> Result<Value, ParseError> {
    let mut cursor = Cursor::new(text, context);
    let value = edn_value::parse_value(&mut cursor)?;
    edn_value::skip_whitespace(&mut cursor)?;
    json_value::expect_end(&cursor)?;
    Ok(value)
}
