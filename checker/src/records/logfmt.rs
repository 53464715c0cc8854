//! Parses logfmt lines of `name=value` pairs, optionally after a timestamp: `2024-05-01T12:00:00Z INFO client=1
//! op=write value=3`.

use std::borrow::Cow;

use super::cells::parse_cell;
use super::input::Line;
use super::{FormatError, Sink, Token};
use crate::vocabulary::roles::Role;

/// A line with fewer pairs is a message and not a record.
const MIN_PAIRS: usize = 3;

/// Returns the `name=value` pairs of a line in order, with quotes removed. If a name appears twice, the last value wins.
fn parse_pairs(line: &str) -> Vec<(&str, Cow<'_, str>)> {
    let mut pairs = Vec::new();
    let mut rest = line.trim();
    let first_token = rest.split_ascii_whitespace().next().unwrap_or_default();
    if first_token.starts_with(|first: char| first.is_ascii_digit())
        && first_token.contains(':')
        && !first_token.contains('=')
    {
        pairs.push(("time", first_token.into()));
    }

    while let Some((before_equals, after_equals)) = rest.split_once('=') {
        let name = before_equals.rsplit(char::is_whitespace).next().unwrap_or_default();
        let value;
        (value, rest) = split_value(after_equals);
        if !name.is_empty() {
            pairs.retain(|(earlier_name, _)| *earlier_name != name);
            pairs.push((name, value));
        }
    }
    pairs
}

/// Splits `text` after its first value, which ends at whitespace or at a closing quote.
fn split_value(text: &str) -> (Cow<'_, str>, &str) {
    let Some(quoted) = text.strip_prefix('"') else {
        let (value, rest) = text.split_at(text.find(char::is_whitespace).unwrap_or(text.len()));
        return (value.into(), rest);
    };

    let mut value = String::new();
    let mut is_escaped = false;
    for (index, character) in quoted.char_indices() {
        match character {
            '"' if !is_escaped => return (value.into(), &quoted[index + 1..]),
            '\\' if !is_escaped => is_escaped = true,
            _ => {
                value.push(character);
                is_escaped = false;
            }
        }
    }
    (value.into(), "")
}

/// Returns whether a line has enough pairs to describe an operation.
pub(super) fn is_record(line: &str) -> bool {
    parse_pairs(line).len() >= MIN_PAIRS
}

pub(super) fn parse(line: &Line<'_>, sink: &mut Sink) -> Result<(), FormatError> {
    let pairs = parse_pairs(line.text);
    if !line.has_ending && is_cut_off(line.text, &pairs) {
        return Err(FormatError::cut_off(line.number));
    }
    if pairs.len() < 2 {
        sink.records.skipped_lines += 1;
        return Ok(());
    }
    if !line.has_ending && !line.text.ends_with('"') {
        sink.records.unterminated_field = pairs.last().map(|(name, _)| (*name).to_owned());
    }

    let parse_pair =
        |(name, text): (_, _)| (name, parse_cell(text, &mut sink.context).unwrap_or(Token::Text(text.into())));
    let cells: Vec<_> = pairs.iter().map(|(name, text)| (*name, &**text)).map(parse_pair).collect();
    sink.add(line.number, cells)
}

/// Returns whether a line that has no line ending is only the start of an operation: it lacks a field, or it ends inside
/// a name or a quoted text.
fn is_cut_off(line: &str, pairs: &[(&str, Cow<'_, str>)]) -> bool {
    let filled_pairs = pairs.iter().filter(|(_, value)| !value.is_empty());
    let roles: Vec<Role> = filled_pairs.filter_map(|(name, _)| Some(Role::of_field(name)?.0)).collect();
    let has_any = |wanted: &[Role]| roles.iter().any(|role| wanted.contains(role));

    let is_whole =
        has_any(&[Role::Value, Role::Result]) && has_any(&[Role::Type, Role::Outcome, Role::End, Role::Duration]);
    let ends_in_name = line.split_whitespace().last().is_some_and(|token| !token.contains(['=', '"']));
    let ends_in_quote = line.replace("\\\\", "").replace("\\\"", "").matches('"').count() % 2 == 1;
    let is_operation = pairs.iter().any(|(name, _)| Role::of_field(name).is_some_and(|(role, _)| role != Role::Time));
    is_operation && (!is_whole || ends_in_name || ends_in_quote)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn splits_a_line_into_pairs() {
        let line = r#"2024-05-01T12:00:00.5Z INFO op=read msg="it \"works\"" op=write value=[1,2] error="#;
        let pairs: Vec<String> = parse_pairs(line).iter().map(|(name, value)| format!("{name}: {value}")).collect();
        assert_eq!(
            pairs,
            ["time: 2024-05-01T12:00:00.5Z", "msg: it \"works\"", "op: write", "value: [1,2]", "error: "]
        );
    }
}
