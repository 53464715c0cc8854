//! Formats times, percentages and operations, so that all sections of a report use the same wording.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::time::Duration;

use netsplit_checker::{Event, Operation, Outcome, Value};
use netsplit_runtime::annotations::failures::{Failure, FailureReason};

use crate::recording::action_record::{ActionRecord, is_response};
pub use crate::recording::format_timestamp;
use crate::report::facts::context::ReportContext;
use crate::report::facts::message_trace::DeliveryOutcome;
pub use crate::text::{format_count, truncate as truncate_to};

/// The maximum number of characters of a value in a table cell.
const MAX_CELL_CHARS: usize = 100;

/// Like [`format_timestamp`], for a time in milliseconds.
pub(crate) fn format_timestamp_ms(ms: u64) -> String {
    format_timestamp(Duration::from_millis(ms))
}

/// Formats a duration in milliseconds, with three decimals if it is not a whole number.
pub(crate) fn format_millis(duration: Duration) -> String {
    match duration.subsec_micros() % 1000 {
        0 => format!("{} ms", duration.as_millis()),
        micros => format!("{}.{micros:03} ms", duration.as_millis()),
    }
}

/// Formats a duration in rounded form, such as `31.4 s`, `2 s` or `80 ms`.
pub fn format_duration(duration: Duration) -> String {
    let tenths = (duration.as_millis() + 50) / 100;
    match (tenths / 10, tenths % 10) {
        _ if duration.as_secs() == 0 => format!("{} ms", duration.as_millis()),
        (seconds, 0) => format!("{seconds} s"),
        (seconds, tenths) => format!("{seconds}.{tenths} s"),
    }
}

/// Returns a phrase such as `read #4`.
pub(super) fn name_operation(operation: &Operation<'_>) -> String {
    let function = match operation.f() {
        "txn" => "transaction".to_owned(),
        "cas" => "compare-and-set".to_owned(),
        other => truncate(other),
    };
    format!("{function} #{}", operation.index())
}

/// Returns a phrase such as ` at n1`, or nothing if the history does not name the node.
pub(crate) fn node_suffix(operation: &Operation<'_>) -> String {
    operation.invocation().node.as_ref().map_or_default(|node| format!(" at {node}"))
}

/// Returns a reference such as `#4` for each operation.
pub(crate) fn references(indexes: impl IntoIterator<Item = impl Display>) -> Vec<String> {
    indexes.into_iter().map(|index| format!("#{index}")).collect()
}

/// Makes a sentence of a clause. The name of a host keeps its lowercase letter.
pub(super) fn to_sentence(context: &ReportContext<'_>, clause: &str) -> String {
    let first_word = clause.split([' ', '\'', ',']).next();
    let starts_with_host = context.case.cluster().hosts().iter().any(|host| first_word == Some(host));
    format!("{}.", if starts_with_host { clause.to_owned() } else { capitalize(clause) })
}

/// Formats a value in thousandths as a percentage. `None` means that the total was zero, and is shown as a dash.
pub(crate) fn format_percent(permille: Option<u32>) -> String {
    permille.map_or_else(|| "–".to_owned(), |share| format!("{}.{}%", share / 10, share % 10))
}

/// Truncates `text` to a length that fits in a table cell.
pub fn truncate(text: &str) -> String {
    truncate_to(text, MAX_CELL_CHARS)
}

/// Replaces the scheme and host of each URL with an ellipsis, because all URLs of a run share them. For example,
/// `https://example.com/13/553` becomes `…/13/553`.
pub(crate) fn strip_url_hosts(text: &str) -> String {
    let mut parts = text.split("https://");
    let mut output = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        output.push('…');
        output.push_str(part.find('/').map_or(part, |path_start| &part[path_start..]));
    }
    output
}

/// Capitalizes the first letter of `text`, unless the first word contains a digit, as in the node name `n5`.
pub fn capitalize(text: &str) -> String {
    if text.split(' ').next().is_some_and(|first_word| first_word.contains(|c: char| c.is_ascii_digit())) {
        return text.to_owned();
    }
    let mut letters = text.chars();
    letters.next().map_or_else(String::new, |first_letter| first_letter.to_uppercase().chain(letters).collect())
}

/// Returns a note with a leading space about a message that did not arrive in time. `unread` describes a message that
/// its receiver did not wait for.
pub fn delivery_note(outcome: DeliveryOutcome, unread: &str) -> String {
    match outcome {
        DeliveryOutcome::Arrived(_) => String::new(),
        DeliveryOutcome::Delayed(at) => format!(" (delayed until {})", format_timestamp(at)),
        DeliveryOutcome::Lost => " (lost)".to_owned(),
        DeliveryOutcome::Unread => format!(" ({unread})"),
    }
}

/// Removes the repetitions of each item.
pub(super) fn distinct<T: Clone + Ord>(items: impl Iterator<Item = T>) -> impl Iterator<Item = T> {
    let mut seen = BTreeSet::new();
    items.filter(move |item| seen.insert(item.clone()))
}

/// Joins items into an English list: `a`, `a and b`, or `a, b and c`. An empty list becomes `nothing`.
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

/// Returns Jepsen's term for the operation's outcome: `ok`, `fail` or `info`. A rejected request is `ok (rejected)`.
pub(crate) fn outcome(operation: &Operation<'_>) -> &'static str {
    match operation.outcome() {
        Outcome::Ok(response) if response.as_refused().is_some() => "ok (rejected)",
        Outcome::Fail if operation.completion().is_some_and(is_response) => "fail (refused)",
        _ => outcome_class(operation),
    }
}

/// Returns the CSS class for the operation's outcome: `ok`, `fail` or `info`.
pub fn outcome_class(operation: &Operation<'_>) -> &'static str {
    match operation.outcome() {
        Outcome::Ok(_) => "ok",
        Outcome::Fail => "fail",
        Outcome::Info => "info",
    }
}

/// Formats an operation's request, such as `read "k2"`, `write "k2" "a"` or `cas "k2" from "a" to "b"`. An
/// action shows its last step, such as `checkout: POST /orders {"amount":17}`.
pub fn format_request(operation: &Operation<'_>) -> String {
    format_request_with_login(operation, None)
}

/// Formats a request like [`format_request`]. `login` is the number of the client whose login an action uses.
pub(crate) fn format_request_with_login(operation: &Operation<'_>, login: Option<u32>) -> String {
    if let Some(record) = ActionRecord::from_event(operation.completion().unwrap_or(operation.invocation())) {
        let login = login.map_or_default(|client| format!(" (login {client})"));
        return format!("{}{login}: {}", operation.f(), record.display_request());
    }
    let (function, key, value) = (operation.f(), operation.key(), operation.argument());
    if let Some(steps) = format_steps(value) {
        return format!("{function}: {steps}");
    }
    match (function, key.is_nil(), value.is_nil(), value.as_list()) {
        (_, true, true, _) => function.to_owned(),
        (_, false, true, _) => format!("{function} {key}"),
        (_, true, false, Some(items)) if items.len() > 3 => {
            format!("{function} {} and {} more", items[0], items.len() - 1)
        }
        ("read", true, false, Some(items @ [_, ..])) => format!("read {}", format_values(items)),
        ("read", false, false, Some(items @ [_, ..])) => format!("read {key}: {}", format_values(items)),
        (_, true, false, _) => format!("{function} {value}"),
        ("cas", false, false, Some([old, new])) => format!("{function} {key} from {old} to {new}"),
        ("swap", false, false, Some([first, second])) => format!("{function} {first} and {second}"),
        (_, false, false, _) => format!("{function} {key} {value}"),
    }
}

fn format_values(values: &[Value]) -> String {
    format_list(&values.iter().map(Value::to_string).collect::<Vec<_>>())
}

/// Formats a transaction as in `append 3 to "a", read "b" → [1 2]`. Returns `None` for any other value.
fn format_steps(transaction: &Value) -> Option<String> {
    let format_step = |step: &Value| {
        let [function, key, value] = step.as_list()? else { return None };
        match function.as_text()? {
            "append" => Some(format!("append {value} to {key}")),
            "w" => Some(format!("write {value} to {key}")),
            "r" if value.is_nil() => Some(format!("read {key}")),
            "r" => Some(format!("read {key} → {value}")),
            _ => None,
        }
    };
    let steps: Vec<String> = transaction.as_list()?.iter().map(format_step).collect::<Option<_>>()?;
    (!steps.is_empty()).then(|| steps.join(", "))
}

/// Formats an operation's request and response, such as `write "k2" "a"` or `read "k2" → "a"`.
pub(crate) fn format_request_and_response(context: &ReportContext<'_>, operation: &Operation<'_>) -> String {
    match format_response(context, operation) {
        Some(response) => format!("{} → {response}", format_request(operation)),
        None => format_request(operation),
    }
}

/// Like [`format_request_and_response`], but truncated.
pub(crate) fn short_exchange(context: &ReportContext<'_>, operation: &Operation<'_>) -> String {
    truncate(&format_request_and_response(context, operation))
}

/// Formats an operation's result or error, with the reason that the run recorded where the text would mislead.
pub fn format_response(context: &ReportContext<'_>, operation: &Operation<'_>) -> Option<String> {
    let completion = operation.completion()?;
    let text = completion.error.or_else(|| completion.value.as_refused()?.as_text());

    match text.and_then(|text| context.failure(text)) {
        Some(Failure { reason: reason @ FailureReason::UnexpectedResponse(..), .. }) => Some(reason.to_string()),
        // The node's own words, such as `1 of 3 replicas`, suggest that the cluster has three nodes.
        Some(Failure { reason: reason @ FailureReason::MissedQuorum { .. }, words }) => {
            Some(text?.replace(words, &reason.to_string()))
        }
        _ => format_result(operation),
    }
}

/// Formats an operation's result or error as the history has it. Returns `None` if the response is only an
/// acknowledgment, or if no error was recorded.
pub fn format_result(operation: &Operation<'_>) -> Option<String> {
    if let Some(completion) = operation.completion()
        && let Some(record) = ActionRecord::from_event(completion)
    {
        return format_action_response(completion, &record);
    }
    let Some(result) = operation.response() else {
        return operation.completion()?.error.map(str::to_owned);
    };
    match result.as_refused() {
        Some(current) => Some(format!("rejected (current value: {current})")),
        None if result == operation.argument() && !result.is_nil() => None,
        None if result.is_nil() && operation.f() != "read" => None,
        None => match result.as_list() {
            Some([token, number, node]) if operation.f() == "act" => {
                Some(format!("number {number} with token {token}, from {node}"))
            }
            Some(_) if operation.f() == "txn" => format_steps(result).or_else(|| Some(result.to_string())),
            // For a read of a large set, the size is more useful than the first few elements.
            Some([]) => Some("an empty list".to_owned()),
            Some(items) if items.len() > 6 => Some(format!("{} elements", items.len())),
            _ => Some(result.to_string()),
        },
    }
}

/// Formats the status and the body of an action's response, or else its error.
fn format_action_response(completion: Event<'_>, record: &ActionRecord) -> Option<String> {
    let response = record.display_response().or_else(|| completion.error.map(str::to_owned))?;
    Some(if record.attempts > 1 { format!("{response} (attempt {})", record.attempts) } else { response })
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
