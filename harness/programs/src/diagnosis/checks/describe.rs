//! The text templates for failed and inconclusive checks. `results.json` and the reports share these templates.

use std::time::Duration;

use netsplit_core::recording::format_timestamp;
use netsplit_core::text::format_count;
use netsplit_core::untrusted::sanitize;

use crate::diagnosis::exit_status::describe_status;
use crate::diagnosis::records::checks::{
    CheckKind, CheckLog, CheckRecord, CheckViolation, Inconclusive, Mismatch, Observation, Sample,
};

/// The maximum length of a quoted query, row or error, in characters.
const MAX_QUOTE_CHARS: usize = 200;

/// The maximum number of rows that a sentence lists.
const MAX_LISTED_ROWS: usize = 3;

/// Formats untrusted text as inline code on a single line.
pub fn code(text: &str) -> String {
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ").replace('`', "'");
    let ellipsis = if text.chars().count() > MAX_QUOTE_CHARS { "…" } else { "" };
    if text.is_empty() { "`\"\"`".to_owned() } else { format!("`{}{ellipsis}`", sanitize(&text, MAX_QUOTE_CHARS)) }
}

/// Returns a phrase such as `the rule "stock is never negative"`.
pub fn subject(record: &CheckRecord) -> String {
    let noun = if record.is_assertion { "assertion" } else { "rule" };
    format!("the {noun} \"{}\"", sanitize(&record.name, MAX_QUOTE_CHARS))
}

/// Formats a duration in seconds, with one decimal unless it is a whole number.
pub fn format_seconds(duration: Duration) -> String {
    match (duration.as_secs(), duration.subsec_millis() / 100) {
        (seconds, 0) => format!("{seconds} s"),
        (seconds, tenths) => format!("{seconds}.{tenths} s"),
    }
}

/// Returns the event from which the time of an `eventually` check is measured, as the end of a sentence.
pub fn after_main_phase(has_faults: bool) -> &'static str {
    if has_faults { "after the workload and the faults ended" } else { "after the workload ended" }
}

/// Explains why a run does not show whether a check holds, without the final period.
pub fn inconclusive_reason(record: &CheckRecord, reason: &Inconclusive) -> String {
    let subject = subject(record);
    match reason {
        Inconclusive::Misconfigured(error) => {
            format!("{subject} cannot be evaluated: {}. Correct the rule in the config file", code(error))
        }
        Inconclusive::NeverEvaluated(error) => {
            format!("{subject} was never evaluated. The last attempt failed with {}", code(error))
        }
        Inconclusive::NotEvaluatedAtEnd(error) => {
            format!(
                "{subject} could not be evaluated at the end of the run. The last attempt failed with {}",
                code(error)
            )
        }
        Inconclusive::NoData { reason, .. } => format!("{subject} did not examine enough data: {reason}"),
        Inconclusive::Skipped => {
            format!("{subject} was not tested, because a fault or `timeout` killed an earlier test command")
        }
        Inconclusive::Discarded(error) => {
            format!("an assertion could not be read, so it was not checked: {}", code(error))
        }
        Inconclusive::NothingAcknowledged(action) => {
            format!("{subject} had no ID to look for, because no {} operation was acknowledged", code(action))
        }
    }
}

/// Describes a violation in complete sentences, without the final period.
pub fn violation(log: &CheckLog, record: &CheckRecord, violation: &CheckViolation, has_faults: bool) -> String {
    let CheckViolation { at, last_held_at, observation } = violation;
    let delay = if record.kind == CheckKind::Eventually && !record.is_assertion {
        format!(" {} {},", format_seconds(at.saturating_sub(log.faults_ended_at)), after_main_phase(has_faults))
    } else {
        String::new()
    };
    let last_held = last_held_at
        .filter(|_| !record.is_assertion)
        .map(|time| format!(". The rule last held at {}", format_timestamp(time)));
    format!(
        "At {},{delay} {}{}",
        format_timestamp(*at),
        result(record.kind, observation),
        last_held.unwrap_or_default()
    )
}

/// Returns the query together with the node that received it.
fn source(query: &str, node: Option<&str>) -> String {
    node.map_or_else(|| code(query), |node| format!("{} on {node}", code(query)))
}

/// Describes the offending result as a clause, which may be followed by further sentences.
fn result(kind: CheckKind, observation: &Observation) -> String {
    let Observation { query, node, mismatch, .. } = observation;
    let source = source(query, node.as_deref());
    match mismatch {
        Mismatch::UnexpectedRows(rows) => {
            format!("{source} returned {}: {}", format_count(rows.total, "row"), list_rows(rows))
        }
        Mismatch::NoRows => format!("{source} returned no rows"),
        Mismatch::NotEqual { actual, expected } => {
            format!("{source} returned {} instead of {}", list_rows(actual), code(expected))
        }
        Mismatch::OutOfRange(values) if values.total == 0 => format!("{source} returned no value, which counts as 0"),
        Mismatch::OutOfRange(values) => {
            format!(
                "{source} returned {} outside the limits: {}",
                format_count(values.total, "value"),
                list_rows(values)
            )
        }
        Mismatch::Duplicates(values) => {
            let items = list(values, |(value, count)| format!("{} ({count} times)", code(value)));
            format!("{source} returned {} more than once: {items}", format_count(values.total, "value"))
        }
        Mismatch::Disagreement { actual, expected, other_query, other_node, has_common_rows, .. } => {
            let (other_source, actual, expected) =
                (self::source(other_query, other_node.as_deref()), list_rows(actual), list_rows(expected));
            if *has_common_rows {
                format!(
                    "{source} and {other_source} disagreed. Only the first query returned: {actual}. Only the second \
                     query returned: {expected}"
                )
            } else {
                format!("{source} returned {actual}, but {other_source} returned {expected}")
            }
        }
        Mismatch::Ids { missing, refused, unrelated_value } => {
            describe_ids(&source, missing, refused, unrelated_value.as_deref())
        }
        Mismatch::DeletedIds(ids) => {
            let items = list_ids(ids);
            format!("{source} returned {} whose deletion was acknowledged: {items}", format_count(ids.total, "ID"))
        }
        Mismatch::HttpStatus { status, body } if body.trim().is_empty() => format!("{source} returned status {status}"),
        Mismatch::HttpStatus { status, body } => format!("{source} returned status {status}: {}", code(body)),
        Mismatch::ExitStatus { status, output } => {
            let last_line = output.last().map(|line| format!(". Its last line of output was {}", code(line)));
            format!("{source} {}{}", describe_status(*status), last_line.unwrap_or_default())
        }
        Mismatch::Unavailable(error) => {
            format!("{source} failed with {}, although the same check could be evaluated earlier", code(error))
        }
        Mismatch::Assertion(details) => {
            let node = node.as_deref().unwrap_or("a program");
            let location = if query.is_empty() { String::new() } else { format!(" at {}", code(query)) };
            let condition = if kind == CheckKind::Unreachable { "" } else { " with a false condition" };
            let details =
                if details.is_empty() { String::new() } else { format!(". Its details were {}", code(details)) };
            format!("{node} reached the assertion{location}{condition}{details}")
        }
    }
}

fn describe_ids(
    source: &str,
    missing: &Sample<(String, u64)>,
    refused: &Sample<(String, u64)>,
    unrelated_value: Option<&str>,
) -> String {
    let missing_text =
        format!("did not return {}: {}", format_count(missing.total, "acknowledged ID"), list_ids(missing));
    let refused_text = format!(
        "returned {} whose request was refused or failed: {}",
        format_count(refused.total, "ID"),
        list_ids(refused)
    );
    let problems = match (missing.total, refused.total) {
        (_, 0) => missing_text,
        (0, _) => refused_text,
        _ => format!("{missing_text}. It also {refused_text}"),
    };
    let hint = unrelated_value.map(|value| {
        format!(
            ". The result has other values, such as {}, but no ID of this action. Check that the query selects the \
             same value as the action's `id`",
            code(value)
        )
    });
    format!("{source} {problems}{}", hint.unwrap_or_default())
}

fn list_ids(ids: &Sample<(String, u64)>) -> String {
    list(ids, |(id, index)| format!("{} (#{index})", code(id)))
}

fn list_rows(rows: &Sample<String>) -> String {
    list(rows, |row| code(row))
}

/// Lists the first items of `sample`, and counts the remaining items.
fn list<T>(sample: &Sample<T>, format_item: impl Fn(&T) -> String) -> String {
    let items: Vec<String> = sample.items.iter().take(MAX_LISTED_ROWS).map(format_item).collect();
    match sample.total - items.len() {
        _ if items.is_empty() => "nothing".to_owned(),
        0 => items.join(", "),
        omitted_count => format!("{} and {omitted_count} more", items.join(", ")),
    }
}

/// Returns one line for each recorded row or line of output, if [`violation`] does not list all of them.
pub fn details(observation: &Observation) -> Vec<String> {
    let labeled = |label: &str, rows: &Sample<String>| -> Vec<String> {
        rows.items.iter().map(|row| format!("{label}: {}", code(row))).collect()
    };
    let lines = match &observation.mismatch {
        Mismatch::UnexpectedRows(rows) | Mismatch::NotEqual { actual: rows, .. } => labeled("Row", rows),
        Mismatch::OutOfRange(values) => labeled("Outside the limits", values),
        Mismatch::Duplicates(values) => {
            values.items.iter().map(|(value, count)| format!("{} occurs {count} times.", code(value))).collect()
        }
        Mismatch::Disagreement { actual, expected, .. } => {
            [labeled("Only in the first result", actual), labeled("Only in the second result", expected)].concat()
        }
        Mismatch::Ids { missing, refused, .. } => {
            let missing = missing
                .items
                .iter()
                .map(|(id, index)| format!("#{index} was acknowledged, but {} is missing.", code(id)));
            let refused = refused
                .items
                .iter()
                .map(|(id, index)| format!("#{index} was refused or failed, but {} is present.", code(id)));
            missing.chain(refused).collect()
        }
        Mismatch::ExitStatus { output, .. } if output.len() > 1 => {
            return output.iter().map(|line| format!("Output: {}", code(line))).collect();
        }
        _ => Vec::new(),
    };
    if lines.len() > MAX_LISTED_ROWS { lines } else { Vec::new() }
}

/// Describes how long the `eventually` checks took to hold, or returns `None` if they did not all hold.
pub fn convergence(log: &CheckLog, has_faults: bool) -> Option<String> {
    let time = format_seconds(log.convergence_time()?);
    Some(format!("all `eventually` rules held {time} {}", after_main_phase(has_faults)))
}
