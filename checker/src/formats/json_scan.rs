//! Finds the members of a JSON object without parsing their values.

use super::FormatError;
use super::input::{Input, Syntax};

/// The field names under which a JSON object may hold a history.
pub(super) const HISTORY_FIELD_NAMES: [&str; 5] = ["history", "operations", "ops", "events", "entries"];

/// Returns the field names of the first JSON object in `text`, each with the first byte of its value. The object may be
/// truncated.
pub(super) fn top_level_fields(text: &str) -> Vec<(&str, u8)> {
    let bytes = text.as_bytes();
    let (mut members, mut depth, mut offset) = (Vec::new(), 0_u64, 0);
    while let Some(byte) = bytes.get(offset) {
        offset += 1;
        match byte {
            b'{' | b'[' => depth += 1,
            b'}' | b']' if depth <= 1 => break,
            b'}' | b']' => depth -= 1,
            b'"' => {
                let start = offset;
                while !matches!(bytes.get(offset), None | Some(b'"')) {
                    offset += 1 + usize::from(bytes[offset] == b'\\');
                }
                let name = text.get(start..offset).unwrap_or_default();
                offset += 1;
                let rest = text.get(offset..).unwrap_or_default().trim_start();
                if let (1, Some(value)) = (depth, rest.strip_prefix(':')) {
                    members.push((name, value.trim_start().as_bytes().first().copied().unwrap_or(0)));
                }
            }
            _ => {}
        }
    }
    members
}

/// Skips an object's fields until it finds an array under one of `names`. Consumes the array's opening bracket and
/// returns the field name.
pub(super) fn find_array(input: &mut Input<'_>, names: &[&'static str]) -> Result<&'static str, FormatError> {
    let mut name = Vec::new();
    loop {
        match input.next_token(Syntax::Json)? {
            Some(b'"') => take_string(input, &mut name)?,
            Some(b',') => continue,
            _ => return Err(input.error("expected an object with a `history` array of operations")),
        }
        if input.next_token(Syntax::Json)? != Some(b':') {
            return Err(input.error("expected `:`"));
        }
        let first_byte = input.next_token(Syntax::Json)?;
        let matched_name = names.iter().copied().find(|candidate| candidate.as_bytes() == name.to_ascii_lowercase());
        if let (Some(b'['), Some(matched_name)) = (first_byte, matched_name) {
            return Ok(matched_name);
        }
        skip_value(input, first_byte, &mut name)?;
    }
}

/// Consumes a string whose opening quote has already been read. Whitespace is dropped, which is harmless because none
/// of the field names being searched for contain whitespace.
fn take_string(input: &mut Input<'_>, text: &mut Vec<u8>) -> Result<(), FormatError> {
    text.clear();
    loop {
        match input.next_token(Syntax::Json)? {
            Some(b'"') => return Ok(()),
            Some(b'\\') => drop(input.next_token(Syntax::Json)?),
            Some(byte) if text.len() < 64 => text.push(byte),
            Some(_) => {}
            None => return Err(input.error("the file ends inside a string")),
        }
    }
}

/// Skips a value that starts with `first_byte`, without parsing it.
fn skip_value(input: &mut Input<'_>, first_byte: Option<u8>, scratch: &mut Vec<u8>) -> Result<(), FormatError> {
    let mut depth = 0_u64;
    let mut token = first_byte;
    loop {
        match token {
            Some(b'"') => take_string(input, scratch)?,
            Some(b'{' | b'[') => depth += 1,
            Some(b'}' | b']') if depth > 0 => depth -= 1,
            Some(b',') if depth == 0 => return Ok(()),
            Some(b'}') | None => {
                return Err(input.error("the object has no `history` array of operations"));
            }
            Some(_) => {}
        }
        token = input.next_token(Syntax::Json)?;
    }
}
