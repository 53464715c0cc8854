//! Parses and writes JSON values (RFC 8259), preserving the text of non-integer numbers.
//!
//! JSON only allows strings as map keys, so netsplit's native formats write any other map as
//! `{"$map":[[key,value],…]}`. They write a number that JSON cannot represent, such as an EDN ratio, as
//! `{"$number":"1/2"}`. A map whose only key is `$map` or `$number` is also escaped with `$map`, so that every value
//! round-trips. These escapes are not recognized in third-party JSON.

use std::borrow::Cow;
use std::io::{self, Write};

use super::Token;
use super::cursor::{Cursor, ParseError};
use super::decimal::is_digits;
use crate::Value;
use crate::excerpt::truncate_for_display;

const MAP_ESCAPE_KEY: &str = "$map";
const NUMBER_ESCAPE_KEY: &str = "$number";
const INFINITY: &str = "Infinity";

#[inline]
fn skip_whitespace(cursor: &mut Cursor<'_, '_>) {
    while matches!(cursor.peek(), Some(b' ' | b'\t' | b'\r' | b'\n')) {
        cursor.offset += 1;
    }
}

/// Parses the next value and skips the whitespace around it.
pub(super) fn parse_value(cursor: &mut Cursor<'_, '_>) -> Result<Value, ParseError> {
    skip_whitespace(cursor);
    let value = match cursor.peek() {
        Some(b'{') => parse_object(cursor)?,
        Some(b'[') => parse_array(cursor)?,
        Some(b'"') => {
            let text = parse_string(cursor)?;
            cursor.text_value(&text)?
        }
        Some(b'-' | b'0'..=b'9') => match parse_number(cursor)? {
            Ok(integer) => Value::Int(integer),
            Err(text) => cursor.number_value(text)?,
        },
        _ => parse_literal(cursor)?,
    };
    skip_whitespace(cursor);
    Ok(value)
}

/// Like [`parse_value`], for the cell of a record.
#[inline(always)]
pub(super) fn parse_token<'t>(cursor: &mut Cursor<'t, '_>) -> Result<Token<'t>, ParseError> {
    skip_whitespace(cursor);
    Ok(match cursor.peek() {
        Some(b'"') => Token::Text(match cursor.take_plain_string() {
            Some(text) => text.into(),
            None => parse_string(cursor)?,
        }),
        Some(b'n') if cursor.rest().starts_with(b"null") => {
            cursor.offset += "null".len();
            Token::Value(Value::Nil)
        }
        Some(b'-' | b'0'..=b'9') => match cursor.take_simple_int(is_number_byte) {
            Some(integer) => Token::Value(Value::Int(integer)),
            None => parse_number(cursor)?.map_or_else(Token::Number, |integer| Token::Value(Value::Int(integer))),
        },
        _ => Token::Value(parse_value(cursor)?),
    })
}

/// Fails if any input remains.
pub(super) fn expect_end(cursor: &Cursor<'_, '_>) -> Result<(), ParseError> {
    if cursor.peek().is_none() { Ok(()) } else { cursor.fail_expecting("the end of the value") }
}

fn parse_literal(cursor: &mut Cursor<'_, '_>) -> Result<Value, ParseError> {
    for (literal, value) in [("null", Value::Nil), ("true", Value::Bool(true)), ("false", Value::Bool(false))] {
        if cursor.rest().starts_with(literal.as_bytes()) {
            cursor.offset += literal.len();
            return Ok(value);
        }
    }
    // Python writes an infinite float as a bare word.
    if !cursor.decode_escapes && cursor.rest().starts_with(INFINITY.as_bytes()) {
        cursor.offset += INFINITY.len();
        return Ok(Value::Number(INFINITY.into()));
    }
    if let Some(constructor) = MONGO_SHELL_CONSTRUCTORS
        .iter()
        .find(|constructor| !cursor.decode_escapes && cursor.rest().starts_with(constructor.as_bytes()))
    {
        cursor.offset += constructor.len();
        cursor.enter_nested()?;
        let argument = parse_value(cursor)?;
        cursor.leave_nested();
        if cursor.peek() == Some(b')') {
            cursor.offset += 1;
            let number = argument.as_text().filter(|_| constructor.starts_with("Number") || *constructor == "Long(");
            return Ok(number.and_then(|text| text.parse().ok()).map_or(argument, Value::Int));
        }
    }
    cursor.fail_expecting("a JSON value")
}

fn parse_array(cursor: &mut Cursor<'_, '_>) -> Result<Value, ParseError> {
    let mut items = Vec::new();
    parse_sequence(cursor, b']', |cursor| {
        cursor.charge_list_item()?;
        items.push(parse_value(cursor)?);
        Ok(())
    })?;
    cursor.list_value(items)
}

fn parse_object(cursor: &mut Cursor<'_, '_>) -> Result<Value, ParseError> {
    let mut entries = Vec::new();
    for_each_member(cursor, |cursor, key| {
        cursor.charge_map_entry()?;
        let key = cursor.text_value(&key)?;
        entries.push((key, parse_value(cursor)?));
        Ok(())
    })?;
    if !cursor.decode_escapes
        && let [(name, value)] = &entries[..]
        && let Some(value) = unwrap_extended_json(name, value)
    {
        return Ok(value);
    }
    if cursor.decode_escapes
        && let [(name, value)] = &entries[..]
    {
        match (name.as_text(), value) {
            (Some(MAP_ESCAPE_KEY), pairs) => return decode_escaped_map(cursor, pairs),
            (Some(NUMBER_ESCAPE_KEY), Value::Text(number)) => return Ok(Value::Number(number.clone())),
            (Some(NUMBER_ESCAPE_KEY), _) => return cursor.fail("`$number` needs a string"),
            _ => {}
        }
    }
    cursor.map_value(entries)
}

/// Unwraps a value in `MongoDB` Extended JSON, such as `{"$numberLong": "1"}`.
fn unwrap_extended_json(name: &Value, value: &Value) -> Option<Value> {
    match name.as_text()?.strip_prefix('$')? {
        "date" | "oid" | "uuid" => Some(value.clone()),
        "numberLong" | "numberInt" => value.as_text()?.parse().ok().map(Value::Int),
        "numberDouble" | "numberDecimal" => {
            let number = value.as_text().filter(|text| is_json_number(text))?;
            Some(number.parse().map_or_else(|_| Value::Number(number.into()), Value::Int))
        }
        _ => None,
    }
}

/// The constructors that the `MongoDB` shell prints around typed values.
const MONGO_SHELL_CONSTRUCTORS: [&str; 8] =
    ["ISODate(", "new Date(", "NumberLong(", "NumberInt(", "NumberDecimal(", "ObjectId(", "UUID(", "Long("];

fn decode_escaped_map(cursor: &mut Cursor<'_, '_>, pairs: &Value) -> Result<Value, ParseError> {
    let pair = |pair: &Value| match pair.as_list() {
        Some([key, value]) => Some((key.clone(), value.clone())),
        _ => None,
    };
    match pairs.as_list().and_then(|pairs| pairs.iter().map(pair).collect()) {
        Some(entries) => cursor.map_value(entries),
        None => cursor.fail("`$map` needs an array of [key,value] pairs"),
    }
}

/// Parses an object. Calls `on_member` with each field name, and `on_member` must consume the corresponding value.
pub(super) fn for_each_member<'t, 's>(
    cursor: &mut Cursor<'t, 's>,
    mut on_member: impl FnMut(&mut Cursor<'t, 's>, Cow<'t, str>) -> Result<(), ParseError>,
) -> Result<(), ParseError> {
    if cursor.peek() != Some(b'{') {
        return cursor.fail_expecting("`{`");
    }
    parse_sequence(cursor, b'}', |cursor| {
        let name = parse_member_name(cursor)?;
        on_member(cursor, name)
    })
}

/// Parses a name and its colon.
pub(super) fn parse_member_name<'t>(cursor: &mut Cursor<'t, '_>) -> Result<Cow<'t, str>, ParseError> {
    let name = parse_string(cursor)?;
    skip_whitespace(cursor);
    if cursor.peek() != Some(b':') {
        return cursor.fail_expecting("`:`");
    }
    cursor.offset += 1;
    Ok(name)
}

/// Parses the items between the bracket at the cursor and `closing_bracket`.
#[inline]
pub(super) fn parse_sequence<'t, 's>(
    cursor: &mut Cursor<'t, 's>,
    closing_bracket: u8,
    mut parse_item: impl FnMut(&mut Cursor<'t, 's>) -> Result<(), ParseError>,
) -> Result<(), ParseError> {
    cursor.offset += 1;
    cursor.enter_nested()?;
    skip_whitespace(cursor);
    if cursor.peek() != Some(closing_bracket) {
        loop {
            skip_whitespace(cursor);
            parse_item(cursor)?;
            skip_whitespace(cursor);
            match cursor.peek() {
                Some(b',') => cursor.offset += 1,
                Some(byte) if byte == closing_bracket => break,
                _ => return cursor.fail_expecting(&format!("`,` or `{}`", char::from(closing_bracket))),
            }
        }
    }
    cursor.offset += 1;
    cursor.leave_nested();
    Ok(())
}

fn is_number_byte(byte: u8) -> bool {
    matches!(byte, b'0'..=b'9' | b'+' | b'-' | b'.' | b'e' | b'E')
}

/// Parses a number. The inner result is `Err` with the text of any number that is not an `i64`.
fn parse_number<'t>(cursor: &mut Cursor<'t, '_>) -> Result<Result<i64, &'t str>, ParseError> {
    if let Some(n) = cursor.take_simple_int(is_number_byte) {
        return Ok(Ok(n));
    }
    let start = cursor.offset;
    let token = cursor.take_while(is_number_byte);
    if !is_json_number(token) {
        return Err(ParseError {
            offset: start,
            reason: format!("`{}` is not a valid JSON number", truncate_for_display(token)),
        });
    }
    // Many third-party writers have only one number type, so `1` and `1.0` are the same value.
    let number_text = match token.split_once('.') {
        Some((number_text, fraction)) if !cursor.decode_escapes && fraction.bytes().all(|digit| digit == b'0') => {
            number_text
        }
        _ => token,
    };
    Ok(number_text.parse().map_err(|_| token))
}

/// Returns whether `token` is a number in JSON's grammar.
fn is_json_number(token: &str) -> bool {
    let (mantissa, exponent) = token.split_once(['e', 'E']).unwrap_or((token, "0"));
    let (integer_part, fraction) = mantissa.split_once('.').unwrap_or((mantissa, "0"));
    let integer_part = integer_part.strip_prefix('-').unwrap_or(integer_part);
    is_digits(integer_part)
        && (integer_part == "0" || !integer_part.starts_with('0'))
        && is_digits(fraction)
        && is_digits(exponent.strip_prefix(['+', '-']).unwrap_or(exponent))
}

/// Parses the string at the cursor.
fn parse_string<'t>(cursor: &mut Cursor<'t, '_>) -> Result<Cow<'t, str>, ParseError> {
    if cursor.peek() != Some(b'"') {
        return cursor.fail_expecting("`\"`");
    }
    parse_quoted(cursor, |byte| byte < 0x20, b'/')
}

/// Parses the JSON or EDN string at the cursor. `is_control` selects the bytes that must be escaped. `extra_escape` is
/// the character, other than `"` and `\`, that a backslash escapes without changing it.
pub(super) fn parse_quoted<'t>(
    cursor: &mut Cursor<'t, '_>,
    is_control: impl Fn(u8) -> bool,
    extra_escape: u8,
) -> Result<Cow<'t, str>, ParseError> {
    cursor.offset += 1;
    let mut text = Cow::Borrowed("");
    loop {
        let part = cursor.take_while(|byte| !matches!(byte, b'"' | b'\\') && !is_control(byte));
        if text.is_empty() {
            text = Cow::Borrowed(part);
        } else {
            text.to_mut().push_str(part);
        }
        match cursor.peek() {
            Some(b'"') => {
                cursor.offset += 1;
                return Ok(text);
            }
            Some(b'\\') => {
                let unescaped_char = parse_escape(cursor, extra_escape)?;
                text.to_mut().push(unescaped_char);
            }
            None => return cursor.fail("unterminated string"),
            Some(_) => return cursor.fail("unescaped control character in a string"),
        }
    }
}

fn parse_escape(cursor: &mut Cursor<'_, '_>, extra_escape: u8) -> Result<char, ParseError> {
    cursor.offset += 1;
    let decoded = match cursor.peek() {
        Some(byte) if [b'"', b'\\', extra_escape].contains(&byte) => char::from(byte),
        Some(b'b') => '\u{8}',
        Some(b'f') => '\u{c}',
        Some(b'n') => '\n',
        Some(b'r') => '\r',
        Some(b't') => '\t',
        Some(b'u') => {
            cursor.offset += 1;
            return parse_unicode_escape(cursor);
        }
        _ => return cursor.fail(format!("invalid escape: `\\` followed by {}", cursor.describe_next())),
    };
    cursor.offset += 1;
    Ok(decoded)
}

/// Parses the four hexadecimal digits of a `\u` escape. A surrogate pair is combined into one character.
fn parse_unicode_escape(cursor: &mut Cursor<'_, '_>) -> Result<char, ParseError> {
    let first_code_unit = parse_hex4(cursor)?;
    let mut second_code_unit = None;
    if (0xd800..0xdc00).contains(&first_code_unit) && cursor.rest().starts_with(b"\\u") {
        cursor.offset += 2;
        second_code_unit = Some(parse_hex4(cursor)?);
    }
    match char::decode_utf16([first_code_unit].into_iter().chain(second_code_unit)).next() {
        Some(Ok(character)) => Ok(character),
        _ => cursor.fail("unpaired surrogate"),
    }
}

fn parse_hex4(cursor: &mut Cursor<'_, '_>) -> Result<u16, ParseError> {
    let digits = cursor.rest().get(..4).filter(|digits| digits.iter().all(u8::is_ascii_hexdigit));
    let Some(digits) = digits.and_then(|digits| std::str::from_utf8(digits).ok()) else {
        return cursor.fail("`\\u` needs four hexadecimal digits");
    };
    cursor.offset += 4;
    Ok(u16::from_str_radix(digits, 16).expect("four hexadecimal digits fit"))
}

/// Writes `text` as a quoted and escaped JSON string.
pub(crate) fn write_string(out: &mut impl Write, text: &str) -> io::Result<()> {
    serde_json::to_writer(out, text).map_err(io::Error::from)
}

/// Writes `value` as compact JSON, using the `$map` and `$number` escapes where needed.
pub(crate) fn write(out: &mut impl Write, value: &Value) -> io::Result<()> {
    match value {
        Value::Nil => out.write_all(b"null"),
        Value::Bool(b) => write!(out, "{b}"),
        Value::Int(n) => write!(out, "{n}"),
        Value::Number(n) => write_number(out, n),
        Value::Text(text) => write_string(out, text),
        Value::List(items) => {
            out.write_all(b"[")?;
            for (i, item) in items.iter().enumerate() {
                out.write_all(if i == 0 { b"" } else { b"," })?;
                write(out, item)?;
            }
            out.write_all(b"]")
        }
        Value::Map(entries) => {
            let mut names = entries.keys().map(Value::as_text);
            let needs_escape = match entries.len() {
                1 => matches!(names.next().flatten(), None | Some(MAP_ESCAPE_KEY | NUMBER_ESCAPE_KEY)),
                _ => names.any(|name| name.is_none()),
            };
            let (opening, key_separator, closing): (&str, &str, &str) =
                if needs_escape { ("{\"$map\":[", ",", "]}") } else { ("{", ":", "}") };
            out.write_all(opening.as_bytes())?;
            for (i, (key, value)) in entries.iter().enumerate() {
                out.write_all(if i == 0 { b"" } else { b"," })?;
                out.write_all(if needs_escape { b"[" } else { b"" })?;
                write(out, key)?;
                out.write_all(key_separator.as_bytes())?;
                write(out, value)?;
                out.write_all(if needs_escape { b"]" } else { b"" })?;
            }
            out.write_all(closing.as_bytes())
        }
    }
}

fn write_number(out: &mut impl Write, number: &str) -> io::Result<()> {
    // An integer that fits in an `i64` must be escaped, or it would be parsed back as `Value::Int`.
    let round_trips = is_json_number(number) && number.parse::<i64>().is_err();
    if round_trips {
        return out.write_all(number.as_bytes());
    }
    write!(out, "{{\"{NUMBER_ESCAPE_KEY}\":")?;
    write_string(out, number)?;
    out.write_all(b"}")
}

#[cfg(test)]
mod tests {
    use crate::records::{Format, Limits, Records};

    #[test]
    fn nested_mongodb_constructors_count_toward_the_depth_limit() {
        let value = format!("{}1{}", "Long(".repeat(50_000), ")".repeat(50_000));
        let line = format!(r#"{{"process": 0, "type": "invoke", "f": "write", "value": {value}}}"#);
        let error = Records::parse(line.as_bytes(), Some(Format::Ndjson), Limits::default())
            .expect_err("the value is nested too deeply");
        assert!(error.reason.contains("levels deep"), "{error}");
    }
}
