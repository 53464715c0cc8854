//! Checks that a history is well formed before it is passed to a checker.
//!
//! A history that netsplit recorded must follow every rule. Files from other tools reuse process numbers and have
//! arbitrary indices, so only their completions are compared with their invocations.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::excerpt::truncate_for_display;
use crate::vocabulary::operations::STEP_NAMES;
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

/// Returns the first event that breaks a rule of the histories that netsplit records.
pub fn first_irregularity(history: &History) -> Option<Finding> {
    let mut open_invocations: BTreeMap<u64, Event<'_>> = BTreeMap::new();
    let mut retired_processes: BTreeSet<u64> = BTreeSet::new();
    let mut previous_index = None;
    let mut describe = |event| {
        let Event { index, process, kind, .. } = event;
        if let Some(previous_index) = previous_index.replace(index).filter(|previous| index <= *previous) {
            return Some(format!("its index is not greater than the previous index, {previous_index}"));
        }
        let Actor::Process(process) = process else { return None };

        if kind == Kind::Info {
            retired_processes.insert(process);
        }
        if kind != Kind::Invoke {
            return match open_invocations.remove(&process) {
                Some(invocation) => describe_mismatch(invocation, event),
                None => Some(format!("process {process} completes an operation that it never invoked")),
            };
        }

        let problem = match open_invocations.insert(process, event) {
            Some(open) => format!("while its operation from event {} is still open", open.index),
            None if retired_processes.contains(&process) => {
                "after its previous one ended in `info`; use a new process number".to_owned()
            }
            None => return None,
        };
        Some(format!("process {process} invokes an operation {problem}"))
    };
    history.events().find_map(|event| Some(Finding { index: event.index, message: describe(event)? }))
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

/// Returns whether `response` has the same steps and keys as the request, if the request is a transaction or a
/// `[key value]` tuple.
///
/// A nil response to a transaction does not match, because it would hide the transaction's writes.
fn response_matches_request(op_name: &str, request: &Value, response: &Value) -> bool {
    let Some(request) = request.as_list() else { return true };
    if request.first().and_then(step_name).is_some_and(|name| STEP_NAMES.contains(&name)) {
        let Some(response) = response.as_list() else { return !response.is_nil() };
        // The reader appends a `rebalance` step that lists the keys reassigned during the operation.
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

    /// Returns the first irregularity of events written as `index process type`.
    fn irregularity(events: &str) -> Option<String> {
        let parse = |event: &str| {
            let [index, process, kind] = event.split(' ').collect::<Vec<_>>()[..] else { panic!("{event}") };
            let kind = [("invoke", Kind::Invoke), ("ok", Kind::Ok), ("info", Kind::Info)]
                .into_iter()
                .find_map(|(name, candidate)| (name == kind).then_some(candidate));
            let process = Actor::Process(process.parse().unwrap());
            Event { index: index.parse().unwrap(), ..Event::new(process, kind.unwrap(), "x") }
        };
        first_irregularity(&events.split(", ").map(parse).collect()).map(|finding| finding.to_string())
    }

    #[test]
    fn accepts_a_clean_history() {
        assert_eq!(irregularity("0 0 invoke, 1 1 invoke, 3 0 ok, 4 1 info, 5 0 invoke, 6 2 invoke"), None);
    }

    #[test]
    fn names_the_first_broken_rule() {
        for (events, expected) in [
            ("0 0 ok", "event 0: process 0 completes an operation that it never invoked"),
            (
                "0 0 invoke, 1 0 invoke",
                "event 1: process 0 invokes an operation while its operation from event 0 is still open",
            ),
            (
                "0 0 invoke, 1 0 info, 2 0 invoke",
                "event 2: process 0 invokes an operation after its previous one ended in `info`; use a new process \
                 number",
            ),
            ("1 0 invoke, 1 0 ok", "event 1: its index is not greater than the previous index, 1"),
        ] {
            assert_eq!(irregularity(events).as_deref(), Some(expected));
        }
    }

    #[test]
    fn rejects_a_completion_that_does_not_match_its_invocation() {
        let (x, y) = (Value::text("x"), Value::text("y"));
        for (f, key, expected) in [
            ("read", &x, None),
            ("read", &Value::Nil, None),
            ("write", &x, Some("event 1: completes the `read` from event 0, but is a `write`")),
            ("read", &y, Some("event 1: completes the operation from event 0 on \"x\", but has the key \"y\"")),
        ] {
            let history = History::from_iter([
                Event { key: &x, ..Event::new(Actor::Process(0), Kind::Invoke, "read") },
                Event { index: 1, key, ..Event::new(Actor::Process(0), Kind::Ok, f) },
            ]);
            for finding in [first_irregularity(&history), first_mismatched_completion(&history)] {
                assert_eq!(finding.map(|finding| finding.to_string()).as_deref(), expected);
            }
        }
    }
}
