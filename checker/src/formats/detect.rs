//! Which format a file is in, by its first bytes.

use super::cursor::Shared;
use super::json_scan::{HISTORIES, members};
use super::table::Header;
use super::{Format, Limits, dbcop, jepsen_log, jsonl, logfmt, other_files};
use crate::excerpt::shortened;

/// The format of a file that begins with `first`, unpacked: some kilobytes are enough. None if it is empty or like none.
pub fn detect(first: &[u8]) -> Option<Format> {
    let first = first.strip_prefix(b"\xef\xbb\xbf").unwrap_or(first);
    let text = String::from_utf8_lossy(first);
    let uncommented = after_comments(&text);
    let commented = uncommented.len() < text.trim_start().len();
    let mut next = uncommented.chars().filter(|c| !c.is_whitespace());
    if noted(&text).is_some_and(|rest| rest.starts_with("{\"")) {
        return Some(Format::Ndjson);
    }
    if dbcop::is_one(&text) {
        return Some(Format::Json);
    }
    let is_logged = || uncommented.lines().next().is_some_and(logfmt::is_one);
    match (next.next(), next.next()) {
        // a time in brackets before names and values
        (Some('['), Some('0'..='9')) if is_logged() => Some(Format::Ndjson),
        (Some('{'), Some('"')) if !commented => Some(objects(uncommented)),
        (Some('['), Some('{')) if next.next() == Some('"') && !commented => Some(Format::Json),
        (Some('['), Some(']')) if !commented => Some(Format::Json),
        // a note above a table
        (Some('#'), _) if Header::of(&text).is_some() => Some(Format::Csv),
        (Some('#'), _) if uncommented.starts_with("# ") => None,
        (Some('{' | '[' | '(' | '#'), _) => Some(Format::Edn),
        _ if commented => Some(Format::Edn),
        _ => by_lines(&text),
    }
}

/// What follows lines that are notes to JSON, if it begins with some: `// …` and the fence of a quotation.
fn noted(text: &str) -> Option<&str> {
    let mut rest = text.trim_start();
    while rest.starts_with("//") || rest.starts_with("```") {
        rest = rest.split_once('\n')?.1.trim_start();
    }
    (rest.len() < text.trim_start().len()).then_some(rest)
}

/// Why a file that begins with `first` is in no format.
pub(super) fn undetected(first: &[u8]) -> String {
    if let Some(what) = other_files::named(first) {
        return what;
    }
    let text = String::from_utf8_lossy(first);
    let Some(line) = text.lines().find(|line| !line.trim().is_empty()) else { return "the file is empty".to_owned() };
    let (begin, names) = (shortened(&line.escape_debug().to_string()), Format::ALL.map(Format::name).join(", "));
    format!(
        "unrecognized format: the file begins with `{begin}`. A CSV file needs a header such as \
         start,end,client,f,key,value. To set the format, use --input-format with one of {names}"
    )
}

/// What follows EDN's comments.
fn after_comments(text: &str) -> &str {
    let mut rest = text.trim_start();
    while rest.starts_with(';') {
        rest = rest.split_once('\n').map_or("", |(_, rest)| rest).trim_start();
    }
    rest
}

/// Objects are our own if the first is one that we could have written.
fn objects(text: &str) -> Format {
    let line = text.lines().next().unwrap_or_default();
    if jsonl::is_event(line, &mut Shared::new(Limits::default())) {
        return Format::Jsonl;
    }
    let members = members(text);
    let is_operation = members.iter().any(|(name, _)| matches!(*name, "type" | "f" | "process"));
    let holds_history = |(name, value): &(&str, u8)| {
        *value == b'[' && HISTORIES.iter().any(|history| name.eq_ignore_ascii_case(history))
    };
    if !is_operation && members.iter().any(holds_history) { Format::Json } else { Format::Ndjson }
}

fn by_lines(text: &str) -> Option<Format> {
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    let first = lines.next()?;
    let step = |line: &str| {
        let mut words = line.split_ascii_whitespace();
        matches!(words.next(), Some("r" | "w")) && words.count() == 2
    };
    let rule = |line: &str| line.bytes().all(|byte| byte == b'=') || line.bytes().all(|byte| byte == b'-');
    if first.starts_with("w(") || first.starts_with("r(") {
        Some(Format::Plume)
    } else if step(first) || rule(first.trim()) {
        Some(Format::AwditTest)
    } else if text.lines().any(|line| jepsen_log::logged(line).is_some()) {
        Some(Format::JepsenLog)
    } else if Header::of(text).is_some() {
        Some(Format::Csv)
    } else if text.lines().any(logfmt::is_one) {
        Some(Format::Ndjson)
    } else {
        text.lines().any(|line| line.contains("jepsen.")).then_some(Format::JepsenLog)
    }
}
