//! Parses the operation lines in Jepsen's logs. The layout depends on the Jepsen version:
//!
//! - `INFO  jepsen.util - 0 :invoke :read nil`, where `:info` and `:fail` lines show the error instead of the value.
//! - `INFO [2017-03-30 15:28:17,423] jepsen worker 2 - jepsen.util 2 :invoke :read nil`.
//! - `2022-07-28 … INFO [jepsen worker 4] jepsen.util: [ 183823060135 ] 109 :info :read
//!   nil`. Since 0.3.12, the logger is `jepsen.print`.
//! - `0 :invoke :read nil`, separated by tabs or spaces, as in `history.txt`.
//!
//! A console log contains many other lines. They are skipped, and a warning reports how many there were.

use std::collections::BTreeMap;

use super::cursor::{Cursor, ParseError, ReadContext, decode_utf8, to_format_error};
use super::fields::Fields;
use super::input::{Input, cut_off_error};
use super::native::parse_kind;
use super::third_party::Importer;
use super::{FormatError, ReadResult, edn_value};
use crate::{Kind, Value};

/// The fields of a log line that describes an operation.
pub(super) struct LogLine<'t> {
    /// Whether the line has no logger name, as in `history.txt`.
    lacks_logger_name: bool,
    process: &'t str,
    kind: Kind,
    /// The name of the operation, such as `read` or `write`.
    f: &'t str,
    value_and_error: &'t str,
    is_final: bool,
}

pub(super) fn read(input: &mut Input<'_>, context: &mut ReadContext) -> ReadResult {
    let mut importer = Importer::for_jepsen();
    let mut record = Vec::new();
    let mut pending_arguments = BTreeMap::new();
    let mut ignored_line_count = 0_u64;
    // A console log ends with the Knossos report, which lists pending operations in the `history.txt` layout. Those
    // lines are not events.
    let mut is_console_log = false;
    loop {
        let line = input.line;
        if !input.next_line(&mut record)? {
            break;
        }
        // Lines that are not operations may be in any encoding.
        let lossy_text = String::from_utf8_lossy(&record);
        if input.is_line_unterminated && is_cut_off(&lossy_text) {
            return Err(cut_off_error(line));
        }
        let is_operation =
            parse_log_line(&lossy_text).is_some_and(|parsed_line| !(parsed_line.lacks_logger_name && is_console_log));
        is_console_log |= lossy_text.contains("jepsen.");
        if is_operation {
            let text = decode_utf8(&record, line)?;
            let parts = parse_log_line(text).expect("valid text is unchanged");
            let fields = parse_fields(&parts, &mut pending_arguments, context)
                .map_err(|parse_error| to_format_error(parse_error, "", line))?;
            importer.push(fields, line, context).map_err(|reason| FormatError { line, reason })?;
        } else if !lossy_text.trim().is_empty() {
            ignored_line_count += 1;
        }
    }
    if ignored_line_count > 0 {
        importer.warn(format!("ignored {ignored_line_count} lines that do not log an operation"));
    }
    importer.finish(context)
}

/// The names of the Jepsen loggers that log operations.
const LOGGERS: [&str; 2] = ["jepsen.util", "jepsen.print"];

/// The endings that mark a line as a final read. Jepsen does not log this field, so a user has to add it.
const FINAL_MARKS: [&str; 2] = [":final? true", "{:final? true}"];

/// Parses a log line. Returns `None` if the line does not describe an operation.
pub(super) fn parse_log_line(line: &str) -> Option<LogLine<'_>> {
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

fn parse_fields(
    line: &LogLine<'_>,
    pending_arguments: &mut BTreeMap<u64, Value>,
    context: &mut ReadContext,
) -> Result<Fields, ParseError> {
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
    let kind = Value::Text(context.intern(super::native::kind_name(line.kind)));
    let f = Value::Text(context.intern(line.f));
    Ok(Fields { kind, process, f, value, error, is_final: Value::Bool(line.is_final), ..Fields::default() })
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
