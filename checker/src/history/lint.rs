//! What is wrong with a history before any checker asks what it means.
//!
//! Our own formats are linted strictly: what fails is not checked. In imported ones only what can't be paired into
//! operations is an error, because the files of the field reuse process numbers and count as they like.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::excerpt::shortened;
use crate::{Actor, Event, History, Kind, Value};

/// One thing that is wrong, and where.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The index of the event.
    pub index: u64,
    /// What is wrong, in words.
    pub message: String,
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "event {}: {}", self.index, self.message)
    }
}

/// What a lint found, each in the order of the history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// What forbids any check.
    pub errors: Vec<Finding>,
    /// What a reader should know.
    pub warnings: Vec<Finding>,
}

/// Lints a history of our own: every finding is an error.
pub fn own(history: &History) -> Report {
    let (mut errors, more) = findings(history);
    errors.extend(more);
    crate::sort::by_key(&mut errors, |(position, _)| *position);
    Report { errors: bare(errors), warnings: Vec::new() }
}

/// Lints an imported history: only what can't be paired is an error.
pub fn imported(history: &History) -> Report {
    let (errors, warnings) = findings(history);
    Report { errors: bare(errors), warnings: bare(warnings) }
}

/// A finding with its position in the history.
type Placed = (usize, Finding);

fn bare(findings: Vec<Placed>) -> Vec<Finding> {
    findings.into_iter().map(|(_, finding)| finding).collect()
}

/// What can't be paired; and what is wrong besides.
fn findings(history: &History) -> (Vec<Placed>, Vec<Placed>) {
    let mut unpairable = Vec::new();
    let mut unclean = Vec::new();
    let mut open: BTreeMap<u64, &Event> = BTreeMap::new();
    let mut ended: BTreeSet<u64> = BTreeSet::new();
    let mut last = None;
    for (position, event) in history.events.iter().enumerate() {
        let index = event.index;
        let finding = |message| (position, Finding { index, message });
        if let Some(last) = last.replace(index)
            && index <= last
        {
            unclean.push(finding(format!("its index is not greater than the previous index, {last}")));
        }
        let Actor::Process(process) = event.process else { continue };
        if event.kind == Kind::Invoke {
            if let Some(Event { index: open, .. }) = open.insert(process, event) {
                let message = format!(
                    "process {process} invokes an operation while its operation from event {open} is still open"
                );
                unpairable.push(finding(message));
            }
            if ended.remove(&process) {
                unclean.push(finding(format!(
                    "process {process} invokes an operation after its previous one ended in `info`; use a new \
                     process number"
                )));
            }
            continue;
        }
        match open.remove(&process) {
            None => unpairable.push(finding(format!("process {process} completes an operation that it never invoked"))),
            Some(invoked) => unpairable.extend(other_operation(invoked, event).map(finding)),
        }
        if event.kind == Kind::Info {
            ended.insert(process);
        }
    }
    (unpairable, unclean)
}

/// What is wrong with a completion that is not of the operation that was invoked. A completion may leave out the key.
fn other_operation(invoked: &Event, completed: &Event) -> Option<String> {
    let (index, key) = (invoked.index, &completed.key);
    if completed.f != invoked.f {
        return Some(format!("completes the `{}` from event {index}, but is a `{}`", invoked.f, completed.f));
    }
    if !key.is_nil() && *key != invoked.key {
        return Some(format!("completes the operation from event {index} on {}, but has the key {key}", invoked.key));
    }
    let is_other = completed.kind == Kind::Ok && !answers(&invoked.f, &invoked.value, &completed.value);
    is_other.then(|| {
        let [asked, answer] = [&invoked.value, &completed.value].map(|value| shortened(&value.to_string()));
        format!(
            "the result {answer} does not match the request in event {index}, {asked}; both must have the \
             same steps and keys"
        )
    })
}

/// The first answer that is none to what was asked, in a history whose events may else be fragments.
pub fn first_other_answer(history: &History) -> Option<Finding> {
    let operations = history.operations().ok()?;
    operations.iter().find_map(|operation| {
        let completion = operation.completion?;
        let message = other_operation(operation.invocation, completion)?;
        Some(Finding { index: completion.index, message })
    })
}

/// The names of the steps of transactions.
const STEPS: [&str; 7] = ["r", "w", "append", "read", "write", "send", "poll"];

/// Whether `answer` has the steps and keys of what was asked, where these are a transaction's or a tuple `[key value]`'s.
/// An answer that is left out would hide what the transaction wrote.
fn answers(f: &str, asked: &Value, answer: &Value) -> bool {
    let Some(asked) = asked.as_list() else { return true };
    let name = |step: &Value| {
        step.as_list().and_then(|step| step.first()?.as_text()).is_some_and(|name| STEPS.contains(&name))
    };
    if asked.first().is_some_and(name) {
        let Some(answer) = answer.as_list() else { return !answer.is_nil() };
        // reading adds the keys that changed hands meanwhile
        let name = |step: &Value| step.as_list().and_then(|step| step.first()).cloned();
        let is_its_own = |step: &&Value| name(step).is_none_or(|name| name.as_text() != Some("rebalance"));
        let mut answer = answer.iter().filter(is_its_own);
        // a consumer of logs may poll more often than it was asked to
        let is_poll = |step: &Value| name(step).is_some_and(|name| name.as_text() == Some("poll"));
        let is_of_logs = |step: &Value| name(step).is_some_and(|name| matches!(name.as_text(), Some("send" | "poll")));
        let polls_more = asked.iter().all(is_of_logs);
        let is_answered = |step| {
            let shown = answer.by_ref().find(|shown| is_same_step(step, shown) || !polls_more || !is_poll(shown));
            shown.is_some_and(|shown| is_same_step(step, shown))
        };
        return asked.iter().all(is_answered) && answer.all(|shown| polls_more && is_poll(shown));
    }
    match (asked, answer.as_list()) {
        ([key, value], Some([shown, _])) if value.is_nil() || matches!(f, "write" | "cas" | "add") => {
            key.is_nil() || key == shown
        }
        _ => true,
    }
}

fn is_same_step(asked: &Value, shown: &Value) -> bool {
    match (asked.as_list(), shown.as_list()) {
        // a poll is answered with what it found
        (Some([name]), Some([same, ..])) => name == same,
        (Some([name, key, given @ ..]), Some([same, same_key, shown @ ..])) => {
            let writes = matches!(name.as_text(), Some("w" | "append" | "write"));
            let is_learnt = given.first().is_none_or(Value::is_nil);
            name == same && key == same_key && (!writes || is_learnt || given == shown)
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::formats::{Format, read};

    /// The findings of the strict lint, of events written `index process type`.
    fn check(events: &str, expected: &[&str]) -> History {
        let line = |event: &str| {
            let words: Vec<_> = event.split(' ').collect();
            format!("{{\"index\":{},\"process\":{},\"type\":\"{}\",\"f\":\"x\"}}\n", words[0], words[1], words[2])
        };
        let text: String = events.split(", ").map(line).collect();
        let history = read(text.as_bytes(), Some(Format::Jsonl)).unwrap().history;
        let found: Vec<_> = own(&history).errors.iter().map(ToString::to_string).collect();
        assert_eq!(found, expected);
        history
    }

    #[test]
    fn accepts_a_clean_history() {
        check("0 0 invoke, 1 1 invoke, 3 0 ok, 4 1 info, 5 0 invoke, 6 2 invoke", &[]);
    }

    #[test]
    fn rejects_a_completion_without_an_invocation() {
        let history = check("0 0 ok", &["event 0: process 0 completes an operation that it never invoked"]);
        assert_eq!(imported(&history).errors.len(), 1);
    }

    #[test]
    fn rejects_two_operations_of_one_process_at_once() {
        let expected = ["event 1: process 0 invokes an operation while its operation from event 0 is still open"];
        let history = check("0 0 invoke, 1 0 invoke", &expected);
        assert_eq!(imported(&history).errors.len(), 1);
    }

    #[test]
    fn rejects_a_completion_of_another_operation_than_was_invoked() {
        let lines = |f: &str, key: &str| {
            let invoke = r#"{"index":0,"process":0,"type":"invoke","f":"read","key":"x"}"#;
            format!("{invoke}\n{{\"index\":1,\"process\":0,\"type\":\"ok\",\"f\":\"{f}\",\"key\":{key}}}\n")
        };
        for (f, key, expected) in [
            ("read", "\"x\"", None),
            ("read", "null", None),
            ("write", "\"x\"", Some("event 1: completes the `read` from event 0, but is a `write`")),
            ("read", "\"y\"", Some("event 1: completes the operation from event 0 on \"x\", but has the key \"y\"")),
        ] {
            let history = read(lines(f, key).as_bytes(), Some(Format::Jsonl)).unwrap().history;
            let errors = imported(&history).errors;
            assert_eq!(errors.first().map(ToString::to_string).as_deref(), expected);
        }
    }

    #[test]
    fn a_reused_process_is_only_a_warning_in_an_imported_history() {
        let expected = [
            "event 2: process 0 invokes an operation after its previous one ended in `info`; use a new process number",
        ];
        let history = check("0 0 invoke, 1 0 info, 2 0 invoke", &expected);
        let report = imported(&history);
        assert_eq!((report.errors.len(), report.warnings.len()), (0, 1));
    }

    #[test]
    fn rejects_an_index_out_of_order() {
        check("1 0 invoke, 1 0 ok", &["event 1: its index is not greater than the previous index, 1"]);
    }
}
