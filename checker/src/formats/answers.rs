//! What the answers of others mean: some tell only then what was written, some say `OK`, and some write a number as text.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::responses::{self, Response};
use crate::{Actor, Event, Kind, Value};

/// Operations whose value is what they are given.
const GIVEN: [&str; 11] =
    ["write", "cas", "add", "inc", "increment", "enqueue", "push", "put", "append", "set", "broadcast"];

/// Returns whether `f` is an operation that stores its argument.
pub(super) fn is_write(f: &str) -> bool {
    GIVEN.contains(&f) || is_unconditional_write(f) || matches!(f, "claim" | "create" | "insert")
}

/// Returns whether `f` replaces a register's value regardless of its state.
pub(super) fn is_unconditional_write(f: &str) -> bool {
    matches!(f, "write" | "put" | "set" | "store" | "update")
}

/// Returns whether `f` deletes a key.
pub(super) fn is_delete(f: &str) -> bool {
    matches!(f, "delete" | "del" | "remove")
}

/// Returns the positions of the invocation and the completion of each `ok` write or delete that returned something other than its
/// argument.
fn with_responses(events: &[Event]) -> Vec<(usize, usize)> {
    let (mut open, mut found) = (BTreeMap::new(), Vec::new());
    for (at, event) in events.iter().enumerate().filter(|(_, event)| is_write(&event.f) || is_delete(&event.f)) {
        let Some(process) = event.client() else { continue };
        if event.kind == Kind::Invoke {
            open.insert(process, at);
        } else if let Some(invoked) = open.remove(&process).filter(|_| event.kind == Kind::Ok) {
            let response = &event.value;
            if !response.is_nil() && *response != events[invoked].value && response.as_refused().is_none() {
                found.push((invoked, at));
            }
        }
    }
    found
}

/// Turns writes and deletes that returned an error into `info`, and normalizes the results of deletes: `true` if the key existed, and a
/// refusal if it was absent. Returns a warning if an outcome changed.
fn interpret_responses(events: &mut [Event]) -> Option<String> {
    let pairs = with_responses(events);
    if pairs.is_empty() {
        return None;
    }
    let writes = |kind: Kind| events.iter().filter(move |event| event.kind == kind && is_write(&event.f));
    // Some stores return the previous value, which can be any text.
    let written: BTreeSet<Value> = writes(Kind::Invoke).map(|event| event.value.clone()).collect();
    // A response that every write returns is the store's acknowledgment.
    let usual = writes(Kind::Ok).next().map(|event| event.value.clone());
    let usual = usual.filter(|usual| writes(Kind::Ok).all(|event| event.value == *usual));
    // If writes return `true` or an exit code, so do deletes, and their results say nothing about the key.
    let is_generic = |response: &Value| {
        let mut of_writes = pairs.iter().map(|(_, at)| &events[*at]).filter(|event| is_unconditional_write(&event.f));
        of_writes.any(|event| event.value == *response)
    };
    let (has_flags, has_exit_codes) = (is_generic(&Value::Bool(true)), is_generic(&Value::Int(0)));
    let mut first = None;
    for (invoked, at) in pairs {
        let (given, event) = (events[invoked].value.clone(), &mut events[at]);
        let response = &event.value;
        let mut is_doubtful = match responses::classify(response) {
            Response::Success => &*event.f == "cas" && *response == Value::Int(0),
            Response::Error => !(&*event.f == "cas" && *response == Value::Bool(false)),
            // An append may return the whole string.
            Response::Unrecognized => usual.as_ref() != Some(response) && &*event.f != "append",
        } && (matches!(response, Value::Bool(_) | Value::Int(_)) || !written.contains(response));
        if is_delete(&event.f) {
            let existed = match response {
                Value::Bool(_) if has_flags => None,
                Value::Int(code) if has_exit_codes => {
                    is_doubtful = *code != 0;
                    None
                }
                _ => responses::key_existed(response),
            };
            if existed.is_some() || !is_doubtful {
                // Only a register's delete has no argument. The result of a set's `remove` is not checked.
                event.value = match existed.filter(|_| given.is_nil() || &*event.f != "remove") {
                    Some(true) => Value::Bool(true),
                    Some(false) => Value::refused(Value::Nil),
                    None => given,
                };
                continue;
            }
        } else if given.is_nil() && !responses::is_error_message(response) {
            continue;
        }
        if is_doubtful {
            let text = response.to_string();
            first = first.or_else(|| Some((event.index, crate::excerpt::shortened(&text))));
            (event.kind, event.value) = (Kind::Info, given);
            event.error.get_or_insert_with(|| text.into());
        }
    }
    first.map(|(index, text)| {
        format!(
            "event {index} returned {text}, which is not an acknowledgment, so the outcome of such operations is \
             treated as unknown (`info`)"
        )
    })
}

/// Gives an invocation without a value the one with which it was answered, as Knossos does: some clients learn only then
/// what they wrote. One that has a value keeps it, and so does a transaction that only writes and was answered with nothing.
/// Returns what was assumed.
pub(super) fn complete(events: &mut [Event]) -> Vec<String> {
    let doubtful = interpret_responses(events);
    let (mut open, mut learnt, mut ignored) = (BTreeMap::new(), None, None);
    for at in 0..events.len() {
        let event = &events[at];
        let Actor::Process(process) = event.process else { continue };
        let is_txn = &*event.f == "txn";
        if event.kind == Kind::Invoke {
            if is_txn || GIVEN.contains(&&*event.f) {
                open.insert(process, at);
            }
            continue;
        }
        let Some(invoked) = open.remove(&process).filter(|_| event.kind == Kind::Ok) else { continue };
        let (given, answer) = (&events[invoked].value, &event.value);
        if is_txn {
            if answer.is_nil() && only_writes(given) {
                events[at].value = given.clone();
            }
        } else if &*event.f == "cas" && *answer == Value::Bool(false) {
            // it was not the expected value, so nothing was set
            (events[at].kind, events[at].value) = (Kind::Fail, given.clone());
        } else if answer.is_nil() || answer == given || answer.as_refused().is_some() {
        } else if given.is_nil() {
            learnt = learnt.or(Some(event.index));
            events[invoked].value = answer.clone();
        } else if !is_other_key(given, answer) && !is_grown(given, answer) {
            ignored = ignored.or_else(|| Some((event.index, answer.to_string())));
            events[at].value = given.clone();
        }
    }
    let learnt = learnt.map(|at| {
        let how = "completed with a different value than it was invoked with";
        format!("event {at} (and possibly others) {how}; using the completion's value for both")
    });
    let ignored = ignored.map(|(at, answer)| {
        let answer = crate::excerpt::shortened(&answer);
        format!(
            "event {at} (and possibly others) returned {answer} for a write; treating it as an \
             acknowledgment, not as the written value"
        )
    });
    doubtful.into_iter().chain(learnt).chain(ignored).collect()
}

fn only_writes(steps: &Value) -> bool {
    let is_write = |step: &Value| matches!(step.as_list(), Some([f, _, _]) if matches!(f.as_text(), Some("w" | "append" | "write")));
    steps.as_list().is_some_and(|steps| steps.iter().all(is_write))
}

/// Whether both are tuples, of which the answer names another key: that is no word for `done`.
fn is_other_key(given: &Value, answer: &Value) -> bool {
    matches!((given.as_list(), answer.as_list()), (Some([key, _]), Some([other, _])) if key != other)
}

/// Whether the answer is the pair of a key that was asked to grow and its new number.
fn is_grown(given: &Value, answer: &Value) -> bool {
    matches!(answer.as_list(), Some([key, Value::Int(_)]) if key == given)
}

/// As many items of a list are looked at to learn what all are.
const SAMPLE: usize = 4;

/// Makes one value of a number and its digits as text, where one is only ever given and the other only ever answered: some
/// clients and spreadsheets write one, some the other. Says so.
pub(super) fn unquote(events: &mut [Event]) -> Option<String> {
    let clients = |event: &&Event| matches!(event.process, Actor::Process(_));
    if !events.iter().filter(clients).any(|event| has_digits(&event.value)) {
        return None;
    }
    let mut given = Written::default();
    let mut answered = Written::default();
    for event in events.iter().filter(clients) {
        match event.kind {
            Kind::Invoke => given.note(&event.value),
            Kind::Ok if !GIVEN.contains(&&*event.f) => answered.note(&event.value),
            Kind::Ok | Kind::Fail | Kind::Info => {}
        }
    }
    let common = |a: &BTreeSet<i64>, b: &BTreeSet<i64>| a.intersection(b).next().copied();
    let to_numbers = common(&answered.texts, &given.numbers).filter(|_| given.texts.is_empty());
    let only_numbers = given.numbers.is_empty() && answered.texts.is_empty();
    let one = to_numbers.or_else(|| common(&answered.numbers, &given.texts).filter(|_| only_numbers))?;
    for event in events.iter_mut().filter(|event| event.kind == Kind::Ok && matches!(event.process, Actor::Process(_)))
    {
        event.value = respelled(&event.value, to_numbers.is_some());
    }
    Some(format!(
        "treating `{one}` and `\"{one}\"` as the same value, because writes use one form and reads use the other"
    ))
}

/// The whole numbers among some values, by how they are written.
#[derive(Default)]
struct Written {
    numbers: BTreeSet<i64>,
    texts: BTreeSet<i64>,
}

impl Written {
    fn note(&mut self, value: &Value) {
        match value {
            Value::Int(n) => drop(self.numbers.insert(*n)),
            Value::Text(text) => drop(digits(text).map(|n| self.texts.insert(n))),
            Value::List(items) => items.iter().for_each(|item| self.note(item)),
            Value::Map(entries) => entries.values().for_each(|item| self.note(item)),
            Value::Nil | Value::Bool(_) | Value::Number(_) => {}
        }
    }
}

/// Whether this is a whole number as text.
pub(super) fn is_quoted(value: &Value) -> bool {
    value.as_text().and_then(digits).is_some()
}

fn has_digits(value: &Value) -> bool {
    match value {
        Value::Text(text) => digits(text).is_some(),
        Value::List(items) => items.iter().take(SAMPLE).any(has_digits),
        Value::Map(entries) => entries.values().take(SAMPLE).any(has_digits),
        Value::Nil | Value::Bool(_) | Value::Number(_) | Value::Int(_) => false,
    }
}

/// The number that reads back as `text`.
fn digits(text: &str) -> Option<i64> {
    if !text.starts_with(|first: char| first.is_ascii_digit() || first == '-') {
        return None;
    }
    text.parse().ok().filter(|n: &i64| n.to_string() == text)
}

/// The value with whole numbers in it as numbers, or else as text.
pub(super) fn respelled(value: &Value, to_numbers: bool) -> Value {
    match value {
        Value::Text(text) if to_numbers => digits(text).map_or_else(|| value.clone(), Value::Int),
        Value::Int(n) if !to_numbers => Value::Text(Arc::from(n.to_string())),
        Value::List(items) => Value::list(items.iter().map(|item| respelled(item, to_numbers))),
        Value::Map(entries) => {
            Value::map(entries.iter().map(|(key, value)| (key.clone(), respelled(value, to_numbers))))
        }
        _ => value.clone(),
    }
}
