//! How times, shares and operations are put into words, the same in every part of a report.

use std::time::Duration;

use netsplit_checker::{Operation, Outcome};
pub use netsplit_core::text::count;
use netsplit_runtime::clients::shortener::UNEXPECTED_RESPONSE;

pub use crate::recording::format_timestamp;

/// The longest text that a cell shows of a value.
const MAX_CELL_CHARS: usize = 100;

/// Milliseconds, with a fraction if there is one: for how long something took.
pub(crate) fn format_millis(duration: Duration) -> String {
    match duration.subsec_micros() % 1000 {
        0 => format!("{} ms", duration.as_millis()),
        micros => format!("{}.{micros:03} ms", duration.as_millis()),
    }
}

/// A length of time as one says it: `31.4 s`, `2 s`, `80 ms`.
pub fn format_duration(duration: Duration) -> String {
    let tenths = (duration.as_millis() + 50) / 100;
    match (tenths / 10, tenths % 10) {
        _ if duration.as_secs() == 0 => format!("{} ms", duration.as_millis()),
        (seconds, 0) => format!("{seconds} s"),
        (seconds, tenths) => format!("{seconds}.{tenths} s"),
    }
}

/// How long after something else: `right after`, `80 ms after`.
pub(crate) fn format_delay(delay: Duration) -> String {
    if delay.is_zero() { "right after".to_owned() } else { format!("{} after", format_duration(delay)) }
}

/// `None` is a share of nothing.
pub(crate) fn format_percent(permille: Option<u32>) -> String {
    permille.map_or_else(|| "–".to_owned(), |share| format!("{}.{}%", share / 10, share % 10))
}

/// At most so many characters that a table stays a table.
pub(crate) fn truncate(text: &str) -> String {
    truncate_to(text, MAX_CELL_CHARS)
}

/// At most `max_chars` characters, with an ellipsis for what is left out.
pub(crate) fn truncate_to(text: &str, max_chars: usize) -> String {
    match text.char_indices().nth(max_chars) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// A text in which urls lack what all of a run have in common: `…/13/553` for `https://example.com/13/553`.
pub(crate) fn strip_url_hosts(text: &str) -> String {
    let mut parts = text.split("https://");
    let mut output = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        output.push('…');
        output.push_str(part.find('/').map_or(part, |path_start| &part[path_start..]));
    }
    output
}

/// The beginning of a sentence. A name such as `n5` stays as it is written.
pub(crate) fn capitalize(text: &str) -> String {
    if text.split(' ').next().is_some_and(|first| first.contains(|c: char| c.is_ascii_digit())) {
        return text.to_owned();
    }
    let mut letters = text.chars();
    letters.next().map_or_else(String::new, |first| first.to_uppercase().chain(letters).collect())
}

/// A remark on what a figure does not show; empty if it shows all.
pub(crate) fn omission_note(n: usize, noun: &str) -> String {
    if n == 0 { String::new() } else { format!(" Not shown: {}.", count(n, noun)) }
}

/// `a`, `a and b`, `a, b and c`.
pub fn format_list<S: AsRef<str>>(items: &[S]) -> String {
    match items {
        [] => "nothing".to_owned(),
        [item] => item.as_ref().to_owned(),
        [leading_items @ .., last] => {
            let leading_items: Vec<&str> = leading_items.iter().map(AsRef::as_ref).collect();
            format!("{} and {}", leading_items.join(", "), last.as_ref())
        }
    }
}

/// The field's word for how an operation ended.
pub(crate) fn outcome(operation: &Operation<'_>) -> &'static str {
    match operation.outcome() {
        Outcome::Ok(response) if response.as_refused().is_some() => "ok (rejected)",
        Outcome::Ok(_) => "ok",
        Outcome::Fail => "fail",
        Outcome::Info => "info",
    }
}

/// The class that colours it.
pub fn outcome_class(operation: &Operation<'_>) -> &'static str {
    match operation.outcome() {
        Outcome::Ok(_) => "ok",
        Outcome::Fail => "fail",
        Outcome::Info => "info",
    }
}

/// What was asked, of what: `read "k2"`, `write "k2" "a"`, `cas "k2" from "a" to "b"`.
pub fn format_request(operation: &Operation<'_>) -> String {
    let (f, key, value) = (operation.f(), &operation.invocation.key, &operation.invocation.value);
    match (f, key.is_nil(), value.is_nil(), value.as_list()) {
        (_, true, true, _) => f.to_owned(),
        (_, false, true, _) => format!("{f} {key}"),
        (_, true, false, Some(items)) if items.len() > 3 => format!("{f} {} and {} more", items[0], items.len() - 1),
        (_, true, false, _) => format!("{f} {value}"),
        ("cas", false, false, Some([old, new])) => format!("{f} {key} from {old} to {new}"),
        (_, false, false, _) => format!("{f} {key} {value}"),
    }
}

/// What was asked, and what was answered: `write "k2" "a"`, `read "k2" → "a"`.
pub(crate) fn format_request_and_response(operation: &Operation<'_>) -> String {
    match format_response(operation) {
        Some(response) => format!("{} → {response}", format_request(operation)),
        None => format_request(operation),
    }
}

/// The answer, where it says more than that there was one.
pub fn format_response(operation: &Operation<'_>) -> Option<String> {
    let Outcome::Ok(result) = operation.outcome() else {
        let error = operation.completion.and_then(|event| event.error.as_deref());
        return error.map(str::to_owned);
    };
    if let Some(response) = result.as_refused().and_then(|value| value.as_text()?.strip_prefix(UNEXPECTED_RESPONSE)) {
        return Some(format!("HTTP {response}, which is not a valid response to this request"));
    }
    match result.as_refused() {
        Some(current) => Some(format!("rejected (current value: {current})")),
        None if *result == operation.invocation.value && !result.is_nil() => None,
        None if result.is_nil() && operation.f() != "read" => None,
        None => match result.as_list() {
            // a read of a whole set: its size says more than its first members
            Some([]) => Some("an empty list".to_owned()),
            Some(items) if items.len() > 6 => Some(format!("{} elements", items.len())),
            _ => Some(result.to_string()),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_rounded_to_the_nearest_tenth_of_a_second() {
        let formatted = [999, 1040, 1190, 1960].map(|ms| format_duration(Duration::from_millis(ms)));
        assert_eq!(formatted, ["999 ms", "1 s", "1.2 s", "2 s"]);
    }

    #[test]
    fn a_leading_node_name_is_not_capitalized() {
        assert_eq!(["n5 forgot", "crash n5"].map(capitalize), ["n5 forgot", "Crash n5"]);
    }
}
