//! Parses the operation lines in Jepsen's logs. The layout depends on the Jepsen version:
//!
//! - `INFO  jepsen.util - 0 :invoke :read nil`, where `:info` and `:fail` lines show the error instead of the value.
//! - `INFO [2017-03-30 15:28:17,423] jepsen worker 2 - jepsen.util 2 :invoke :read nil`.
//! - `2022-07-28 … INFO [jepsen worker 4] jepsen.util: [ 183823060135 ] 109 :info :read
//!   nil`. Since 0.3.12, the logger is `jepsen.print`.
//! - `0 :invoke :read nil`, separated by tabs or spaces, as in `history.txt`.
//!
//! A console log contains many other lines. They are skipped and counted.

use std::collections::BTreeMap;

use super::cursor::{Cursor, ParseError, ReadContext};
use super::input::Input;
use super::{FormatError, Sink, Token, edn_value};
use crate::vocabulary::outcomes::{kind_name, parse_kind};
use crate::{Kind, Value};

/// The fields of a log line that describes an operation.
pub(crate) struct LogLine<'t> {
    /// Whether the line has no logger name, as in `history.txt`.
    lacks_logger_name: bool,
    process: &'t str,
    kind: Kind,
    /// The name of the operation, such as `read` or `write`.
    f: &'t str,
    value_and_error: &'t str,
    is_final: bool,
}

pub(super) fn parse(input: &mut Input<'_>, sink: &mut Sink) -> Result<(), FormatError> {
    let mut pending_arguments = BTreeMap::new();
    // A console log ends with the Knossos report, which lists pending operations in the `history.txt` layout. Those
    // lines are not events.
    let mut is_console_log = false;
    while let Some(line) = input.next_line()? {
        if !line.has_ending && is_cut_off(line.text) {
            return Err(FormatError::cut_off(line.number));
        }
        let operation = parse_log_line(line.text).filter(|operation| !(operation.lacks_logger_name && is_console_log));
        is_console_log |= line.text.contains("jepsen.");
        let Some(operation) = operation else {
            sink.records.skipped_lines += usize::from(!line.text.trim().is_empty());
            continue;
        };

        let cells = parse_cells(&operation, &mut pending_arguments, &mut sink.context);
        sink.add(line.number, cells.map_err(|error| FormatError::new(line.number, error.reason))?)?;
        if !line.has_ending && line.text.ends_with(|last: char| last.is_ascii_digit()) {
            sink.records.unterminated_field = Some("value".to_owned());
        }
    }
    Ok(())
}

/// The names of the Jepsen loggers that log operations.
const LOGGERS: [&str; 2] = ["jepsen.util", "jepsen.print"];

/// The endings that mark a line as a final read. Jepsen does not log this field, so a user has to add it.
const FINAL_MARKS: [&str; 2] = [":final? true", "{:final? true}"];

/// Parses a log line. Returns `None` if the line does not describe an operation.
pub(crate) fn parse_log_line(line: &str) -> Option<LogLine<'_>> {
    let tail = strip_logger(line);
    let lacks_logger_name = tail.len() == line.len();
    let (process, tail) = split_first_token(tail)?;
    let (kind_name, tail) = split_first_token(tail)?;
    let kind = parse_kind(kind_name.strip_prefix(':')?)?;
    let (f, rest) = split_first_token(tail)?;
    let f = f.strip_prefix(':').or_else(|| f.strip_prefix('"')?.strip_suffix('"'))?;
    let before_mark = FINAL_MARKS.iter().find_map(|mark| rest.trim_end().strip_suffix(mark));
    let value_and_error = before_mark.unwrap_or(rest).trim();
    Some(LogLine { lacks_logger_name, process, kind, f, value_and_error, is_final: before_mark.is_some() })
}

/// Returns whether a line that has no line ending is a client's operation that ends before its value, or inside `nil`.
fn is_cut_off(line: &str) -> bool {
    let tokens: Vec<&str> = strip_logger(line).split_whitespace().collect();
    let [process, rest @ ..] = &tokens[..] else { return false };
    let is_operation = process.parse::<u64>().is_ok() && rest.first().is_none_or(|kind| kind.starts_with(':'));
    is_operation && matches!(rest, [] | [_] | [_, _] | [_, _, "n" | "ni"])
}

/// Strips everything up to the logger name, and the ` - `, `:` and `[ time ]` that some Jepsen versions print after it.
fn strip_logger(line: &str) -> &str {
    let Some((_, tail)) = LOGGERS.iter().find_map(|logger| line.split_once(logger)) else { return line };
    let tail = tail.trim_start();
    let tail = tail.strip_prefix(['-', ':']).unwrap_or(tail).trim_start();
    tail.strip_prefix('[').and_then(|after_bracket| after_bracket.split_once(']')).map_or(tail, |(_, tail)| tail)
}

fn split_first_token(text: &str) -> Option<(&str, &str)> {
    let text = text.trim_start();
    let end = text.find(char::is_whitespace).unwrap_or(text.len());
    (end > 0).then(|| text.split_at(end))
}

fn parse_cells<'t>(
    line: &LogLine<'t>,
    pending_arguments: &mut BTreeMap<u64, Value>,
    context: &mut ReadContext,
) -> Result<[(&'static str, Token<'t>); 6], ParseError> {
    let process_number = line.process.parse::<u64>().ok();
    let process = match process_number {
        Some(n) => i64::try_from(n).map_or_else(|_| Value::Number(line.process.into()), Value::Int),
        None => Value::Text(context.intern(line.process.trim_start_matches(':'))),
    };
    let (mut value, mut error) = match parse_value_and_error(line.value_and_error, context) {
        Ok(parts) => parts,
        // The nemesis logs free-form text, and error messages need not be valid EDN.
        Err(_) if process_number.is_none() || matches!(line.kind, Kind::Fail | Kind::Info) => {
            (Value::Text(context.intern(line.value_and_error)), Value::Nil)
        }
        Err(parse_error) => return Err(parse_error),
    };
    if let Some(process_number) = process_number {
        match line.kind {
            Kind::Invoke => drop(pending_arguments.insert(process_number, value.clone())),
            Kind::Ok => drop(pending_arguments.remove(&process_number)),
            Kind::Fail | Kind::Info => {
                if let Some(argument) = pending_arguments.remove(&process_number) {
                    if error.is_nil() && value != argument {
                        error = value;
                    }
                    value = argument;
                }
            }
        }
    }
    Ok([
        ("process", Token::Value(process)),
        ("type", Token::Text(kind_name(line.kind).into())),
        ("f", Token::Text(line.f.into())),
        ("value", Token::Value(value)),
        ("error", Token::Value(error)),
        ("final?", Token::Value(if line.is_final { Value::Bool(true) } else { Value::Nil })),
    ])
}

/// Parses the value and the error that may follow it.
fn parse_value_and_error(text: &str, context: &mut ReadContext) -> Result<(Value, Value), ParseError> {
    let mut cursor = Cursor::new(text, context);
    edn_value::skip_whitespace(&mut cursor)?;
    if cursor.peek().is_none() {
        return Ok((Value::Nil, Value::Nil));
    }
    let value = edn_value::parse_value(&mut cursor)?;
    edn_value::skip_whitespace(&mut cursor)?;
    let error_start = cursor.offset;
    if cursor.peek().is_none() {
        return Ok((value, Value::Nil));
    }
    let error = edn_value::parse_value(&mut cursor);
    edn_value::skip_whitespace(&mut cursor)?;
    match error {
        Ok(error) if cursor.peek().is_none() => Ok((value, error)),
        _ => cursor.text_value(&text[error_start..]).map(|error| (value, error)),
    }
}
