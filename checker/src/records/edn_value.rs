//! Parses and writes the subset of EDN (edn-format.org) that Jepsen, Knossos and Elle print.
//!
//! Keywords, symbols, strings and characters become [`Value::Text`]. Lists and sets become [`Value::List`], and sets
//! are sorted in ascending order.
//!
//! Tags are dropped, so `#jepsen.history.Op{…}` is parsed as a map. The exception is `#netsplit/number "…"`, which
//! holds a number that EDN cannot represent.

use std::io::{self, Write};

use super::Token;
use super::cursor::{Cursor, EdnTextKind, ParseError};
use super::decimal::is_digits;
use super::json_value::parse_quoted;
use crate::Value;
use crate::excerpt::truncate_for_display;
use crate::vocabulary::operations::STEP_NAMES;

const NUMBER_TAG: &str = "netsplit/number";

/// Skips whitespace, commas, comments and discarded forms.
#[inline]
pub(crate) fn skip_whitespace(cursor: &mut Cursor<'_, '_>) -> Result<(), ParseError> {
    loop {
        match cursor.rest() {
            [b' ' | b'\t' | b'\r' | b'\n' | b',' | 0x0c, ..] => cursor.offset += 1,
            [b';', ..] | [b'#', b'_', ..] => skip_comment(cursor)?,
            _ => return Ok(()),
        }
    }
}

/// Skips the comment or the discarded form at the cursor.
#[cold]
pub(super) fn skip_comment(cursor: &mut Cursor<'_, '_>) -> Result<(), ParseError> {
    if cursor.peek() == Some(b';') {
        cursor.take_while(|byte| byte != b'\n');
        return Ok(());
    }

    cursor.offset += "#_".len();
    cursor.enter_nested()?;
    let memory_before = cursor.context.memory_used();
    parse_value(cursor)?;
    cursor.context.restore_memory_used(memory_before);
    cursor.leave_nested();
    Ok(())
}

/// Parses the next value.
pub(crate) fn parse_value(cursor: &mut Cursor<'_, '_>) -> Result<Value, ParseError> {
    skip_whitespace(cursor)?;
    match cursor.peek() {
        Some(b'{') => parse_map(cursor),
        Some(b'[') => parse_list(cursor, b']'),
        Some(b'(') => parse_list(cursor, b')'),
        Some(b'"') => {
            let text = parse_quoted(cursor, |_| false, b'\'')?;
            cursor.edn_text_value(&text, EdnTextKind::String)
        }
        Some(b'#') => parse_dispatch(cursor),
        Some(b'\\') => parse_character(cursor),
        Some(b'}' | b']' | b')') | None => cursor.fail_expecting("a value"),
        Some(b'-' | b'0'..=b'9') => match cursor.take_simple_int(is_token_byte) {
            Some(n) => Ok(Value::Int(n)),
            None => parse_atom(cursor),
        },
        Some(_) => parse_atom(cursor),
    }
}

/// Like [`parse_value`], for the name or the cell of a record's field.
#[inline(always)]
pub(super) fn parse_token<'t>(cursor: &mut Cursor<'t, '_>) -> Result<Token<'t>, ParseError> {
    skip_whitespace(cursor)?;
    match cursor.rest() {
        [b':', first, ..] if is_token_byte(*first) => {
            let name = &take_token(cursor)[1..];
            if !cursor.is_data {
                return Ok(Token::Text(name.into()));
            }
            return cursor.distinguish_edn_text(name, EdnTextKind::Keyword).map(Token::Text);
        }
        [b'"', ..] if let Some(text) = cursor.take_plain_string() => {
            return cursor.distinguish_edn_text(text, EdnTextKind::String).map(Token::Text);
        }
        [b'0'..=b'9', ..] if let Some(integer) = cursor.take_simple_int(is_token_byte) => {
            return Ok(Token::Value(Value::Int(integer)));
        }
        [b'n', b'i', b'l', next, ..] if !is_token_byte(*next) => {
            cursor.offset += "nil".len();
            return Ok(Token::Value(Value::Nil));
        }
        _ => {}
    }
    parse_value(cursor).map(Token::Value)
}

fn parse_list(cursor: &mut Cursor<'_, '_>, closing_bracket: u8) -> Result<Value, ParseError> {
    let mut items = Vec::new();
    cursor.offset += 1;
    cursor.enter_nested()?;
    loop {
        skip_whitespace(cursor)?;
        if cursor.peek() == Some(closing_bracket) {
            break;
        }
        cursor.charge_list_item()?;
        items.push(parse_value(cursor)?);
    }
    cursor.offset += 1;
    cursor.leave_nested();
    cursor.list_value(items)
}

fn parse_map(cursor: &mut Cursor<'_, '_>) -> Result<Value, ParseError> {
    let mut entries = Vec::new();
    for_each_entry(cursor, |cursor| {
        cursor.charge_map_entry()?;
        // Map keys are field names, so a keyword and a string with the same text are the same key.
        let was_data = std::mem::replace(&mut cursor.is_data, false);
        let key = parse_value(cursor)?;
        cursor.is_data = was_data;
        entries.push((key, parse_value(cursor)?));
        Ok(())
    })?;
    cursor.map_value(entries)
}

/// Parses a map. `on_entry` must consume a key and its value.
pub(crate) fn for_each_entry<'t, 's>(
    cursor: &mut Cursor<'t, 's>,
    mut on_entry: impl FnMut(&mut Cursor<'t, 's>) -> Result<(), ParseError>,
) -> Result<(), ParseError> {
    if cursor.peek() != Some(b'{') {
        return cursor.fail_expecting("a map");
    }
    cursor.offset += 1;
    cursor.enter_nested()?;
    loop {
        skip_whitespace(cursor)?;
        if cursor.peek() == Some(b'}') {
            break;
        }
        on_entry(cursor)?;
    }
    cursor.offset += 1;
    cursor.leave_nested();
    Ok(())
}

/// Parses a form that starts with `#`: a set, a symbolic number, a regular expression or a tagged value.
fn parse_dispatch(cursor: &mut Cursor<'_, '_>) -> Result<Value, ParseError> {
    let start = cursor.offset;
    cursor.offset += 1;
    match cursor.peek() {
        // Sort the elements, so that equal sets compare equal regardless of their written order.
        Some(b'{') => parse_list(cursor, b'}').map(|set| match set {
            Value::List(elements) => {
                let mut elements = elements.to_vec();
                elements.sort_unstable();
                Value::list(elements)
            }
            other => other,
        }),
        Some(b'#') => {
            cursor.offset += 1;
            take_token(cursor);
            cursor.number_value(&cursor.text[start..cursor.offset])
        }
        Some(b'"') => parse_value(cursor),
        _ => {
            let tag = take_token(cursor);
            if tag.is_empty() {
                return cursor.fail_expecting("a tag after `#`");
            }
            // Tags can nest without brackets, so they count toward the depth limit.
            cursor.enter_nested()?;
            let value = parse_value(cursor)?;
            cursor.leave_nested();
            match value {
                Value::Text(number) if tag == NUMBER_TAG => Ok(Value::Number(number)),
                value => Ok(value),
            }
        }
    }
}

#[inline(always)]
fn take_token<'t>(cursor: &mut Cursor<'t, '_>) -> &'t str {
    cursor.take_while(is_token_byte)
}

/// Whether each byte can be a part of a keyword, a symbol or a number.
static TOKEN_BYTES: [bool; 256] = {
    let mut table = [true; 256];
    let mut byte = 0_u8;
    while byte <= 0x7f {
        table[byte as usize] =
            !matches!(byte, 0..=b' ' | b',' | b';' | b'"' | b'\\' | b'(' | b')' | b'[' | b']' | b'{' | b'}' | 0x7f);
        byte += 1;
    }
    table
};

#[inline(always)]
fn is_token_byte(byte: u8) -> bool {
    TOKEN_BYTES[usize::from(byte)]
}

fn parse_character(cursor: &mut Cursor<'_, '_>) -> Result<Value, ParseError> {
    cursor.offset += 1;
    let Some(first_char) = cursor.text[cursor.offset..].chars().next() else {
        return cursor.fail("expected a character after `\\`");
    };
    cursor.offset += first_char.len_utf8();
    let tail = take_token(cursor);
    let decoded_char = match (first_char, tail) {
        ('n', "ewline") => "\n",
        ('s', "pace") => " ",
        ('t', "ab") => "\t",
        ('r', "eturn") => "\r",
        ('f', "ormfeed") => "\u{c}",
        ('b', "ackspace") => "\u{8}",
        ('u', hex) if hex.len() == 4 => {
            let decoded_char = u32::from_str_radix(hex, 16).ok().and_then(char::from_u32);
            return match decoded_char {
                Some(decoded_char) => cursor.text_value(decoded_char.encode_utf8(&mut [0; 4])),
                None => cursor.fail(format!("invalid character `\\u{}`", truncate_for_display(hex))),
            };
        }
        (_, "") => return cursor.text_value(first_char.encode_utf8(&mut [0; 4])),
        _ => return cursor.fail(format!("invalid character `\\{first_char}{}`", truncate_for_display(tail))),
    };
    cursor.text_value(decoded_char)
}

fn parse_atom(cursor: &mut Cursor<'_, '_>) -> Result<Value, ParseError> {
    let start = cursor.offset;
    let token = take_token(cursor);
    let error_at_start = |reason| Err(ParseError { offset: start, reason });
    let unsigned_token = token.strip_prefix(['+', '-']).unwrap_or(token);
    match token {
        "" => cursor.fail_expecting("a value"),
        "nil" => Ok(Value::Nil),
        "true" => Ok(Value::Bool(true)),
        "false" => Ok(Value::Bool(false)),
        _ if unsigned_token.starts_with(|first: char| first.is_ascii_digit()) => match parse_number(token) {
            Some(Ok(n)) => Ok(Value::Int(n)),
            Some(Err(literal)) => cursor.number_value(literal),
            None => error_at_start(format!("`{}` is not a valid number", truncate_for_display(token))),
        },
        _ => match token.strip_prefix(':') {
            Some("") => error_at_start("a keyword has no name".to_owned()),
            Some(name) => cursor.edn_text_value(name, EdnTextKind::Keyword),
            None => cursor.edn_text_value(token, EdnTextKind::Symbol),
        },
    }
}

/// Parses a number. Returns `Ok` for an integer that fits in an `i64`, `Err` with the text for any other number, and
/// `None` if the token is not a number.
fn parse_number(token: &str) -> Option<Result<i64, &str>> {
    let is_integer = |text: &str| is_digits(text.strip_prefix(['+', '-']).unwrap_or(text));
    let integer_part = token.strip_suffix('N').unwrap_or(token);
    if is_integer(integer_part) {
        return Some(integer_part.parse().map_err(|_| integer_part));
    }
    if let Some((numerator, denominator)) = token.split_once('/') {
        return (is_integer(numerator) && is_digits(denominator)).then_some(Err(token));
    }
    let hex = token.strip_prefix(['+', '-']).unwrap_or(token);
    let hex = hex.strip_prefix("0x").or_else(|| hex.strip_prefix("0X"));
    if let Some(hex) = hex {
        let sign = if token.starts_with('-') { "-" } else { "" };
        let is_valid = !hex.is_empty() && hex.bytes().all(|byte| byte.is_ascii_hexdigit());
        return is_valid.then(|| i64::from_str_radix(&format!("{sign}{hex}"), 16).map_err(|_| token));
    }
    let decimal = token.strip_suffix('M').unwrap_or(token);
    let (mantissa, exponent) = decimal.split_once(['e', 'E']).unwrap_or((decimal, "0"));
    let (integer_part, fraction) = mantissa.split_once('.').unwrap_or((mantissa, "0"));
    let is_valid = is_integer(integer_part) && (fraction.is_empty() || is_digits(fraction)) && is_integer(exponent);
    is_valid.then_some(Err(decimal))
}

/// Writes `text` as a quoted and escaped EDN string.
pub(crate) fn write_string(out: &mut impl Write, text: &str) -> io::Result<()> {
    out.write_all(b"\"")?;
    let mut rest = text;
    while let Some(index) = rest.find(|c: char| c.is_ascii_control() || c == '"' || c == '\\') {
        out.write_all(&rest.as_bytes()[..index])?;
        match rest.as_bytes()[index] {
            byte @ (b'"' | b'\\') => out.write_all(&[b'\\', byte])?,
            b'\n' => out.write_all(b"\\n")?,
            byte => write!(out, "\\u{byte:04x}")?,
        }
        rest = &rest[index + 1..];
    }
    out.write_all(rest.as_bytes())?;
    out.write_all(b"\"")
}

/// Writes `name` as a keyword if the keyword parses back to the same text, and as a string otherwise.
pub(crate) fn write_name(out: &mut impl Write, name: &str) -> io::Result<()> {
    let is_keyword_byte = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'?' | b'.');
    if name.starts_with(|first: char| first.is_ascii_alphabetic()) && name.bytes().all(is_keyword_byte) {
        write!(out, ":{name}")
    } else {
        write_string(out, name)
    }
}

/// Writes `value` as EDN.
///
/// Text is written as a string, except for field names and transaction step names, which Jepsen's checkers expect as
/// keywords. Both forms parse back to the same value.
pub(crate) fn write(out: &mut impl Write, value: &Value) -> io::Result<()> {
    match value {
        Value::Nil => out.write_all(b"nil"),
        Value::Bool(b) => write!(out, "{b}"),
        Value::Int(n) => write!(out, "{n}"),
        Value::Number(n) => write_number(out, n),
        Value::Text(text) => write_string(out, text),
        Value::List(items) => {
            out.write_all(b"[")?;
            for (i, item) in items.iter().enumerate() {
                match item {
                    // Elle expects the names of transaction steps as keywords.
                    Value::Text(step) if i == 0 && STEP_NAMES.contains(&&**step) => write_name(out, step)?,
                    item => {
                        out.write_all(if i == 0 { b"" } else { b" " })?;
                        write(out, item)?;
                    }
                }
            }
            out.write_all(b"]")
        }
        Value::Map(entries) => {
            out.write_all(b"{")?;
            for (i, (key, value)) in entries.iter().enumerate() {
                out.write_all(if i == 0 { b"" } else { b", " })?;
                match key {
                    Value::Text(name) => write_name(out, name)?,
                    key => write(out, key)?,
                }
                out.write_all(b" ")?;
                write(out, value)?;
            }
            out.write_all(b"}")
        }
    }
}

fn write_number(out: &mut impl Write, text: &str) -> io::Result<()> {
    let round_trips = parse_number(text) == Some(Err(text)) || ["##Inf", "##-Inf", "##NaN"].contains(&text);
    // The parser only treats a token as a number if the token starts like a number.
    if round_trips && !text.starts_with('/') {
        return out.write_all(text.as_bytes());
    }
    write!(out, "#{NUMBER_TAG} ")?;
    write_string(out, text)
}
