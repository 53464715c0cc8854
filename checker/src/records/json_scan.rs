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

/// Skips an object's fields until it finds an array under one of `names`. The object's opening brace has already been
/// consumed. Consumes the array's opening bracket.
pub(super) fn find_array(input: &mut Input<'_>, names: &[&str]) -> Result<(), FormatError> {
    let mut name = String::new();
    loop {
        match input.next_token(Syntax::Json)? {
            Some('"') => take_string(input, &mut name)?,
            Some(',') => continue,
            _ => return Err(input.error("expected an object with a `history` array of operations")),
        }
        if input.next_token(Syntax::Json)? != Some(':') {
            return Err(input.error("expected `:`"));
        }
        let first_token = input.next_token(Syntax::Json)?;
        if first_token == Some('[') && names.iter().any(|candidate| candidate.eq_ignore_ascii_case(&name)) {
            return Ok(());
        }
        skip_value(input, first_token, &mut name)?;
    }
}

/// Consumes a string whose opening quote has already been read. Whitespace is dropped, which is harmless because none
/// of the field names being searched for contain whitespace.
fn take_string(input: &mut Input<'_>, text: &mut String) -> Result<(), FormatError> {
    text.clear();
    loop {
        match input.next_token(Syntax::Json)? {
            Some('"') => return Ok(()),
            Some('\\') => drop(input.next_token(Syntax::Json)?),
            Some(character) if text.len() < 64 => text.push(character),
            Some(_) => {}
            None => return Err(input.error("the file ends inside a string")),
        }
    }
}

/// Skips a value that starts with `token`, without parsing it.
fn skip_value(input: &mut Input<'_>, mut token: Option<char>, scratch: &mut String) -> Result<(), FormatError> {
    let mut depth = 0_u64;
    loop {
        match token {
            Some('"') => take_string(input, scratch)?,
            Some('{' | '[') => depth += 1,
            Some('}' | ']') if depth > 0 => depth -= 1,
            Some(',') if depth == 0 => return Ok(()),
            Some('}') | None => return Err(input.error("the object has no `history` array of operations")),
            Some(_) => {}
        }
        token = input.next_token(Syntax::Json)?;
    }
}
