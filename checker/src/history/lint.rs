//! Checks that a history is well formed before any checker interprets it.
//!
//! Native formats are linted strictly, and a history that fails is not checked. In an imported history, the only errors
//! are events that cannot be paired into operations, because real-world files reuse process numbers and have arbitrary
//! indices.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::excerpt::truncate_for_display;
use crate::{Actor, Event, History, Kind, Value};

/// A problem with one event of a history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The index of the event.
    pub index: u64,
    /// A description of the problem.
    pub message: String,
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "event {}: {}", self.index, self.message)
    }
}

/// The results of linting a history. Each list is in history order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// The problems that prevent the history from being checked.
    pub errors: Vec<Finding>,
    /// The problems that do not prevent checking.
    pub warnings: Vec<Finding>,
}

/// Lints a history in a native format. Every finding is an error.
pub fn lint_native(history: &History) -> Report {
    let (mut errors, irregularities) = collect_findings(history);
    errors.extend(irregularities);
    crate::sort::by_key(&mut errors, |(position, _)| *position);
    Report { errors: strip_positions(errors), warnings: Vec::new() }
}

/// Lints an imported history. Only events that cannot be paired are errors.
pub fn lint_imported(history: &History) -> Report {
    let (errors, warnings) = collect_findings(history);
    Report { errors: strip_positions(errors), warnings: strip_positions(warnings) }
}

/// A finding with its position in the history.
type PositionedFinding = (usize, Finding);

fn strip_positions(findings: Vec<PositionedFinding>) -> Vec<Finding> {
    findings.into_iter().map(|(_, finding)| finding).collect()
}

/// Returns the findings about events that cannot be paired, and the remaining findings.
fn collect_findings(history: &History) -> (Vec<PositionedFinding>, Vec<PositionedFinding>) {
    let mut pairing_errors = Vec::new();
    let mut irregularities = Vec::new();
    let mut open_invocations: BTreeMap<u64, Event<'_>> = BTreeMap::new();
    let mut retired_processes: BTreeSet<u64> = BTreeSet::new();
    let mut previous_index = None;
    for (position, event) in history.events().enumerate() {
        let index = event.index;
        let make_finding = |message| (position, Finding { index, message });
        if let Some(previous_index) = previous_index.replace(index)
            && index <= previous_index
        {
            irregularities
                .push(make_finding(format!("its index is not greater than the previous index, {previous_index}")));
        }
        let Actor::Process(process) = event.process else { continue };
        if event.kind == Kind::Invoke {
            if let Some(Event { index: open_index, .. }) = open_invocations.insert(process, event) {
                let message = format!(
                    "process {process} invokes an operation while its operation from event {open_index} is still open"
                );
                pairing_errors.push(make_finding(message));
            }
            if retired_processes.remove(&process) {
                irregularities.push(make_finding(format!(
                    "process {process} invokes an operation after its previous one ended in `info`; use a new \
                     process number"
                )));
            }
            continue;
        }
        match open_invocations.remove(&process) {
            None => pairing_errors
                .push(make_finding(format!("process {process} completes an operation that it never invoked"))),
            Some(invocation) => pairing_errors.extend(describe_mismatch(invocation, event).map(make_finding)),
        }
        if event.kind == Kind::Info {
            retired_processes.insert(process);
        }
    }
    (pairing_errors, irregularities)
}

/// Returns a message if the completion does not match the invocation. A completion may omit the key.
fn describe_mismatch(invocation: Event<'_>, completion: Event<'_>) -> Option<String> {
    let (index, key) = (invocation.index, completion.key);
    if completion.f != invocation.f {
        return Some(format!("completes the `{}` from event {index}, but is a `{}`", invocation.f, completion.f));
    }
    if !key.is_nil() && key != invocation.key {
        return Some(format!(
            "completes the operation from event {index} on {}, but has the key {key}",
            invocation.key
        ));
    }
    let is_mismatch =
        completion.kind == Kind::Ok && !response_matches_request(invocation.f, invocation.value, completion.value);
    is_mismatch.then(|| {
        let [request, response] = [invocation.value, completion.value].map(truncate_for_display);
        format!(
            "the result {response} does not match the request in event {index}, {request}; both must have the \
             same steps and keys"
        )
    })
}

/// Returns the first completion that does not match its invocation, or `None` if the history cannot be paired. This is
/// the lint for models whose histories may be incomplete.
pub fn first_mismatched_completion(history: &History) -> Option<Finding> {
    let mut operations = history.iter_operations().ok()?;
    operations.find_map(|operation| {
        let completion = operation.completion()?;
        let message = describe_mismatch(operation.invocation(), completion)?;
        Some(Finding { index: completion.index, message })
    })
}

/// The names of the steps of transactions.
pub(crate) const MICRO_OP_NAMES: [&str; 7] = ["r", "w", "append", "read", "write", "send", "poll"];

/// Returns whether `response` has the same steps and keys as the request, if the request is a transaction or a
/// `[key value]` tuple.
///
/// A nil response to a transaction does not match, because it would hide the transaction's writes.
fn response_matches_request(op_name: &str, request: &Value, response: &Value) -> bool {
    let Some(request) = request.as_list() else { return true };
    if request.first().and_then(step_name).is_some_and(|name| MICRO_OP_NAMES.contains(&name)) {
        let Some(response) = response.as_list() else { return !response.is_nil() };
        // The importer appends a `rebalance` step that lists the keys reassigned during the operation.
        let mut response = response.iter().filter(|step| step_name(step) != Some("rebalance"));
        // A log consumer may poll more often than the request specified.
        let is_poll = |step: &Value| step_name(step) == Some("poll");
        let allows_extra_polls = request.iter().all(|step| matches!(step_name(step), Some("send" | "poll")));
        let has_matching_step = |step| {
            let returned_step = response.by_ref().find(|candidate_step| {
                is_same_step(step, candidate_step) || !allows_extra_polls || !is_poll(candidate_step)
            });
            returned_step.is_some_and(|matched_step| is_same_step(step, matched_step))
        };
        return request.iter().all(has_matching_step)
            && response.all(|extra_step| allows_extra_polls && is_poll(extra_step));
    }
    match (request, response.as_list()) {
        ([key, value], Some([returned_key, _])) if value.is_nil() || matches!(op_name, "write" | "cas" | "add") => {
            key.is_nil() || key == returned_key
        }
        _ => true,
    }
}

fn step_name(step: &Value) -> Option<&str> {
    step.as_list()?.first()?.as_text()
}

fn is_same_step(request: &Value, returned_step: &Value) -> bool {
    match (request.as_list(), returned_step.as_list()) {
        // The response to a poll adds the records that it found.
        (Some([name]), Some([returned_name, ..])) => name == returned_name,
        (Some([name, key, argument @ ..]), Some([returned_name, returned_key, returned_args @ ..])) => {
            let is_write = matches!(name.as_text(), Some("w" | "append" | "write"));
            let has_no_argument = argument.first().is_none_or(Value::is_nil);
            name == returned_name && key == returned_key && (!is_write || has_no_argument || argument == returned_args)
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::formats::{Format, read};

    /// Asserts the findings of the strict lint for events written as `index process type`.
    fn assert_findings(events: &str, expected: &[&str]) -> History {
        let to_json_line = |event: &str| {
            let tokens: Vec<_> = event.split(' ').collect();
            format!("{{\"index\":{},\"process\":{},\"type\":\"{}\",\"f\":\"x\"}}\n", tokens[0], tokens[1], tokens[2])
        };
        let text: String = events.split(", ").map(to_json_line).collect();
        let history = read(text.as_bytes(), Some(Format::Jsonl)).unwrap().history;
        let actual: Vec<_> = lint_native(&history).errors.iter().map(ToString::to_string).collect();
        assert_eq!(actual, expected);
        history
    }

    #[test]
    fn accepts_a_clean_history() {
        assert_findings("0 0 invoke, 1 1 invoke, 3 0 ok, 4 1 info, 5 0 invoke, 6 2 invoke", &[]);
    }

    #[test]
    fn rejects_a_completion_without_an_invocation() {
        let history = assert_findings("0 0 ok", &["event 0: process 0 completes an operation that it never invoked"]);
        assert_eq!(lint_imported(&history).errors.len(), 1);
    }

    #[test]
    fn rejects_two_operations_of_one_process_at_once() {
        let expected = ["event 1: process 0 invokes an operation while its operation from event 0 is still open"];
        let history = assert_findings("0 0 invoke, 1 0 invoke", &expected);
        assert_eq!(lint_imported(&history).errors.len(), 1);
    }

    #[test]
    fn rejects_a_completion_that_does_not_match_its_invocation() {
        let history_text = |f: &str, key: &str| {
            let invoke = r#"{"index":0,"process":0,"type":"invoke","f":"read","key":"x"}"#;
            format!("{invoke}\n{{\"index\":1,\"process\":0,\"type\":\"ok\",\"f\":\"{f}\",\"key\":{key}}}\n")
        };
        for (f, key, expected) in [
            ("read", "\"x\"", None),
            ("read", "null", None),
            ("write", "\"x\"", Some("event 1: completes the `read` from event 0, but is a `write`")),
            ("read", "\"y\"", Some("event 1: completes the operation from event 0 on \"x\", but has the key \"y\"")),
        ] {
            let history = read(history_text(f, key).as_bytes(), Some(Format::Jsonl)).unwrap().history;
            let errors = lint_imported(&history).errors;
            assert_eq!(errors.first().map(ToString::to_string).as_deref(), expected);
        }
    }

    #[test]
    fn a_reused_process_is_only_a_warning_in_an_imported_history() {
        let expected = [
            "event 2: process 0 invokes an operation after its previous one ended in `info`; use a new process number",
        ];
        let history = assert_findings("0 0 invoke, 1 0 info, 2 0 invoke", &expected);
        let report = lint_imported(&history);
        assert_eq!((report.errors.len(), report.warnings.len()), (0, 1));
    }

    #[test]
    fn rejects_an_index_out_of_order() {
        assert_findings("1 0 invoke, 1 0 ok", &["event 1: its index is not greater than the previous index, 1"]);
    }
}
