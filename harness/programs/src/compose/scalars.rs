//! Parses commands and durations.

use std::time::Duration;

use crate::compose::Result;
use crate::compose::node::{Node, Value};

/// Splits a command into words as Docker Compose does. Quotes and backslashes work as in a shell, but `#` does not
/// start a comment and variables are not expanded.
///
/// Returns the words and the rest of the text. The rest is empty unless there is an unquoted shell operator such as
/// `&&`, at which Docker Compose stops reading. Returns `None` for an unclosed quote or an unquoted parenthesis.
pub fn split_command(text: &str) -> Option<(Vec<String>, &str)> {
    let (mut words, mut word, mut quote) = (Vec::new(), None::<String>, None);
    let (mut chars, mut in_substitution) = (text.char_indices(), false);
    while let Some((offset, character)) = chars.next() {
        match (quote, character) {
            (None | Some('"' | '`'), '\\') => word.get_or_insert_default().push(chars.next()?.1),
            (Some('`') | None, '`') => {
                quote = quote.xor(Some('`'));
                word.get_or_insert_default().push('`');
            }
            (Some(open), _) if open == character => quote = None,
            (None, '"' | '\'') if !in_substitution => {
                quote = Some(character);
                word.get_or_insert_default();
            }
            (None, '(' | ')') => {
                let opens = character == '(';
                if opens == in_substitution || (opens && !word.as_ref()?.ends_with('$')) {
                    return None;
                }
                in_substitution = opens;
                word.get_or_insert_default().push(character);
            }
            (None, ' ' | '\t' | '\r' | '\n') if !in_substitution => words.extend(word.take()),
            (None, ';' | '&' | '|' | '<' | '>') if !in_substitution => {
                // The number in `2>` belongs to the operator.
                let is_descriptor = |word: &String| character == '>' && word.starts_with(|c: char| c.is_ascii_digit());
                words.extend(word.filter(|word| !is_descriptor(word)));
                return Some((words, &text[offset..]));
            }
            _ => word.get_or_insert_default().push(character),
        }
    }
    words.extend(word);
    (quote.is_none() && !in_substitution).then_some((words, ""))
}

/// Parses a command that is a string or a list. Returns the words and the text that Docker Compose discards.
pub(crate) fn command(node: &Node) -> Result<(Vec<String>, &str)> {
    match &node.value {
        Value::Text(text) => split_command(text).ok_or_else(|| {
            node.error("the command has an unclosed quote or an unquoted parenthesis; correct it or write it as a list")
        }),
        Value::List(items) => Ok((strings(items)?, "")),
        Value::Null | Value::Mapping(_) => Err(node.expected("a command as a string or a list")),
    }
}

pub(crate) fn strings(items: &[Node]) -> Result<Vec<String>> {
    items.iter().map(|item| item.text().map(str::to_owned)).collect()
}

/// Returns the duration under `key`, if the key is present.
pub(crate) fn get_duration(parent: &Node, key: &str) -> Result<Option<Duration>> {
    let parse = |node: &Node| {
        node.as_text().and_then(parse_duration).ok_or_else(|| node.expected("a duration, such as `10s` or `1m30s`"))
    };
    parent.get(key).map(parse).transpose()
}

/// Parses a duration such as `1m30s` or `0.5s`.
pub(crate) fn parse_duration(mut text: &str) -> Option<Duration> {
    if text == "0" {
        return Some(Duration::ZERO);
    }
    let is_numeric = |character: char| character.is_ascii_digit() || character == '.';
    let mut total = Duration::ZERO;
    loop {
        let (number, rest) = text.split_at(text.find(|character| !is_numeric(character))?);
        let (unit, rest) = rest.split_at(rest.find(is_numeric).unwrap_or(rest.len()));
        let unit_seconds = match unit {
            "ns" => 1e-9,
            "us" | "µs" => 1e-6,
            "ms" => 1e-3,
            "s" => 1.0,
            "m" => 60.0,
            "h" => 3600.0,
            "d" => 86_400.0,
            "w" => 604_800.0,
            _ => return None,
        };
        total = total.checked_add(Duration::try_from_secs_f64(number.parse::<f64>().ok()? * unit_seconds).ok()?)?;
        if rest.is_empty() {
            return Some(total);
        }
        text = rest;
    }
}
