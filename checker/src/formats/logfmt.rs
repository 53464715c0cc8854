//! Parses logfmt lines of `name=value` pairs, optionally after a timestamp: `2024-05-01T12:00:00Z INFO client=1
//! op=write value=3`.

use super::columns::{Column, parse_column};
use super::json_value::write_string;

/// Returns the `name=value` pairs of a line in order, with quotes removed. An empty value is `None`.
fn parse_pairs(line: &str) -> Vec<(&str, Option<String>)> {
    let mut pairs = Vec::new();
    let mut rest = line.trim();
    let first_token = rest.split_ascii_whitespace().next().unwrap_or_default();
    if first_token.starts_with(|first: char| first.is_ascii_digit())
        && first_token.contains(':')
        && !first_token.contains('=')
    {
        pairs.push(("time", Some(first_token.to_owned())));
    }
    while let Some((before_equals, after_equals)) = rest.split_once('=') {
        let name = before_equals.rsplit(char::is_whitespace).next().unwrap_or_default();
        let (value, remainder) = if let Some(after_quote) = after_equals.strip_prefix('"') {
            split_quoted(after_quote)
        } else {
            let (value, remainder) =
                after_equals.split_at(after_equals.find(char::is_whitespace).unwrap_or(after_equals.len()));
            (value.to_owned(), remainder)
        };
        if !name.is_empty() {
            pairs.push((name, (!value.is_empty()).then_some(value)));
        }
        rest = remainder;
    }
    pairs
}

/// Splits `text` at the closing quote. Returns the unescaped string and the remaining text.
fn split_quoted(text: &str) -> (String, &str) {
    let (mut value, mut is_escaped) = (String::new(), false);
    for (index, c) in text.char_indices() {
        match c {
            '"' if !is_escaped => return (value, &text[index + 1..]),
            '\\' if !is_escaped => is_escaped = true,
            _ => {
                value.push(c);
                is_escaped = false;
            }
        }
    }
    (value, "")
}

/// Returns whether a logfmt line describes an operation. The line needs an operation name, and also an event type, a
/// start time or a duration.
pub(super) fn is_operation_line(line: &str) -> bool {
    let columns: Vec<Column> =
        parse_pairs(line).iter().filter_map(|(name, _)| parse_column(name)).map(|(column, _)| column).collect();
    let has_type_or_timing =
        [Column::Kind, Column::Start, Column::Duration].iter().any(|column| columns.contains(column));
    columns.contains(&Column::F) && has_type_or_timing
}

/// Returns whether a line that has no line ending is only the start of an operation: it lacks a field, or it ends inside
/// a name or a quoted text.
pub(super) fn is_cut_off(line: &str) -> bool {
    let pairs = parse_pairs(line);
    let columns = || pairs.iter().filter_map(|(name, value)| Some((parse_column(name)?.0, value)));
    let has_value =
        columns().any(|(column, value)| matches!(column, Column::Value | Column::Result) && value.is_some());
    let ends_in_name = line.split_whitespace().last().is_some_and(|token| !token.contains(['=', '"']));
    let ends_in_quote = line.replace("\\\\", "").replace("\\\"", "").matches('"').count() % 2 == 1;
    columns().next().is_some() && (!has_value || !is_operation_line(line) || ends_in_name || ends_in_quote)
}

/// Converts a line to a JSON object. If a name appears more than once, the last value wins.
pub(super) fn to_json_object(line: &str) -> Vec<u8> {
    let pairs = parse_pairs(line);
    let mut object = vec![b'{'];
    for (index, (name, value)) in pairs.iter().enumerate() {
        if pairs[index + 1..].iter().any(|(later_name, _)| later_name == name) {
            continue;
        }
        let mut text = |text: &str| write_string(&mut object, text).expect("writing to memory cannot fail");
        text(name);
        object.push(b':');
        match value.as_deref() {
            None => object.extend_from_slice(b"null"),
            Some(value) if serde_json::from_str::<serde_json::Value>(value).is_ok() => {
                object.extend_from_slice(value.as_bytes());
            }
            Some(value) => write_string(&mut object, value).expect("writing to memory cannot fail"),
        }
        object.push(b',');
    }
    if object.len() > 1 {
        object.pop();
    }
    object.push(b'}');
    object
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn converts_a_line_to_a_json_object() {
        let line = r#"2024-05-01T12:00:00.5Z INFO client=1 msg="it \"works\"" op=write key=x value=[1,2] error="#;
        let object = String::from_utf8(to_json_object(line)).unwrap();
        let expected = r#"{"time":"2024-05-01T12:00:00.5Z","client":1,"msg":"it \"works\"","op":"write","key":"x","value":[1,2],"error":null}"#;
        assert_eq!(object, expected);
        assert!(!is_operation_line(line) && is_operation_line("type=ok op=write"));
        assert_eq!(super::to_json_object("nothing"), b"{}");
    }
}
