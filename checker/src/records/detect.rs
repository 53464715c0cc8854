//! Detects the format of a history file from its first bytes.

use super::header::Header;
use super::json_scan::{HISTORY_FIELD_NAMES, top_level_fields};
use super::{Format, NATIVE_FIELDS, dbcop, jepsen_log, logfmt};
use crate::excerpt::truncate_for_display;

/// Detects the format of a file from the start of its text. A few kilobytes are enough. Returns `None`
/// if the file is empty or the format is not recognized.
pub(super) fn detect(text: &str) -> Option<Format> {
    let text_after_comments = strip_edn_comments(text);
    let has_comments = text_after_comments.len() < text.trim_start().len();
    let mut chars = text_after_comments.chars().filter(|c| !c.is_whitespace());
    if strip_json_preamble(text).is_some_and(|rest| rest.starts_with("{\"")) {
        return Some(Format::Ndjson);
    }
    if dbcop::is_dbcop_history(text) {
        return Some(Format::Json);
    }
    let is_logfmt = || text_after_comments.lines().next().is_some_and(logfmt::is_record);
    match (chars.next(), chars.next()) {
        // A logfmt line that starts with a timestamp in brackets.
        (Some('['), Some('0'..='9')) if is_logfmt() => Some(Format::Ndjson),
        (Some('{'), Some('"')) if !has_comments => Some(detect_json_object_format(text_after_comments)),
        (Some('['), Some('{')) if chars.next() == Some('"') && !has_comments => Some(Format::Json),
        (Some('['), Some(']')) if !has_comments => Some(Format::Json),
        // A comment line above a CSV header.
        (Some('#'), _) if Header::find_by_names(text).is_some() => Some(Format::Csv),
        (Some('#'), _) if text_after_comments.starts_with("# ") => None,
        (Some('{' | '[' | '(' | '#'), _) => Some(Format::Edn),
        _ if has_comments => Some(Format::Edn),
        _ => detect_line_format(text),
    }
}

/// Returns the text after any leading `//` comments and Markdown code fences, or `None` if the text starts with
/// neither.
fn strip_json_preamble(text: &str) -> Option<&str> {
    let mut rest = text.trim_start();
    while rest.starts_with("//") || rest.starts_with("```") {
        rest = rest.split_once('\n')?.1.trim_start();
    }
    (rest.len() < text.trim_start().len()).then_some(rest)
}

/// Returns the error message for a file that starts with `text` and has no recognized format.
pub(super) fn unknown_format_message(text: &str) -> String {
    let Some(line) = text.lines().find(|line| !line.trim().is_empty()) else { return "the file is empty".to_owned() };
    let (excerpt, format_names) = (truncate_for_display(line.escape_debug()), Format::ALL.map(Format::name).join(", "));
    format!(
        "unrecognized format: the file begins with `{excerpt}`. A CSV file needs a header such as \
         start,end,client,f,key,value. To set the format, use --input-format with one of {format_names}"
    )
}

/// Returns the text after any leading EDN comments.
fn strip_edn_comments(text: &str) -> &str {
    let mut rest = text.trim_start();
    while rest.starts_with(';') {
        rest = rest.split_once('\n').map_or("", |(_, rest)| rest).trim_start();
    }
    rest
}

/// Detects the format of a file that starts with a JSON object. The format is JSONL if that object has the fields of
/// netsplit's events, and no others.
fn detect_json_object_format(text: &str) -> Format {
    let members = top_level_fields(text);
    let has_member = |name: &str| members.iter().any(|(member, _)| *member == name);
    if ["process", "type", "f"].into_iter().all(has_member)
        && members.iter().any(|(name, first_value_byte)| *name == "index" && first_value_byte.is_ascii_digit())
        && members.iter().all(|(name, _)| NATIVE_FIELDS.contains(name) || *name == "final?")
    {
        return Format::Jsonl;
    }

    let is_stream =
        text.split_once('\n').is_some_and(|(line, rest)| line.trim_end().ends_with('}') && rest.starts_with('{'));
    let is_operation = is_stream || members.iter().any(|(name, _)| matches!(*name, "type" | "f" | "process"));
    let holds_history = |(name, first_value_byte): &(&str, u8)| {
        *first_value_byte == b'['
            && HISTORY_FIELD_NAMES.iter().any(|history_field| name.eq_ignore_ascii_case(history_field))
    };
    if !is_operation && members.iter().any(holds_history) { Format::Json } else { Format::Ndjson }
}

fn detect_line_format(text: &str) -> Option<Format> {
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    let first_line = lines.next()?;
    let is_micro_op = |line: &str| {
        let mut tokens = line.split_ascii_whitespace();
        matches!(tokens.next(), Some("r" | "w")) && tokens.count() == 2
    };
    let is_separator = |line: &str| line.bytes().all(|byte| byte == b'=') || line.bytes().all(|byte| byte == b'-');
    if first_line.starts_with("w(") || first_line.starts_with("r(") {
        Some(Format::Plume)
    } else if is_micro_op(first_line) || is_separator(first_line.trim()) {
        Some(Format::AwditTest)
    } else if text.lines().any(|line| jepsen_log::parse_log_line(line).is_some())
        || text.contains("jepsen.") && Header::find_by_names(text).is_none()
    {
        Some(Format::JepsenLog)
    } else if Header::find_by_names(text).is_none() && text.lines().any(logfmt::is_record) {
        Some(Format::Ndjson)
    } else {
        Header::find(text).map(|_| Format::Csv)
    }
}
