//! What the clients of a lesson ask and are told.

use netsplit_checker::Operation;

use super::events::Event;
use super::lesson::Lesson;
use super::playback::{Held, View, ms};
use crate::report::flights::{Flight, host};
use crate::report::story::Story;
use crate::report::words;

/// The result of a read that finds no value.
const NO_LUNCH: &str = "there is no lunch";

/// The name of the client that a process belongs to: one that got no answer goes on as a new process.
pub(super) fn name(lesson: &Lesson, story: &Story<'_>, process: u64) -> &'static str {
    let scripts = story.case.scripts.len().max(1) as u64;
    let at = usize::try_from(process % scripts).unwrap_or_default();
    lesson.clients[at.min(lesson.clients.len() - 1)]
}

/// The operation that is asked or answered with this message.
pub(super) fn asked_with<'s, 'a>(story: &'s Story<'a>, flight: &Flight<'_>) -> Option<&'s Operation<'a>> {
    let ends = [host(story, flight.from), host(story, flight.to)];
    story.operations.iter().rev().find(|operation| {
        let node = operation.invocation.node.as_deref();
        operation.invocation.time <= flight.sent && node.is_some_and(|node| ends.contains(&node))
    })
}

/// What a message says to a node, or to a client: a value, or a word.
pub(super) fn says(lesson: &Lesson, operation: &Operation<'_>, is_asking: bool) -> (Option<usize>, String) {
    let word = |word: &str| (None, word.to_owned());
    match (operation.f(), words::class(operation)) {
        ("read", _) if is_asking => word("read"),
        ("delete", _) if is_asking => word("delete"),
        ("swap", _) if is_asking => word("swap"),
        _ if is_asking => (lesson.value_in(&words::asked(operation)), String::new()),
        ("read", "ok") => match answered(lesson, operation).as_slice() {
            [] => word("nothing"),
            [one] => (Some(one.value), String::new()),
            many => word(&many.iter().map(|held| lesson.values[held.value]).collect::<Vec<&str>>().join(", ")),
        },
        (_, "ok") => word("ok"),
        (_, "fail") => word("error"),
        _ => word("unknown"),
    }
}

fn answered(lesson: &Lesson, operation: &Operation<'_>) -> Vec<Held> {
    lesson.answered(&words::answer(operation).unwrap_or_default())
}

/// That it is asked, and how it is answered.
pub(super) fn events(lesson: &Lesson, story: &Story<'_>, operation: &Operation<'_>) -> Vec<Event> {
    let client = name(lesson, story, operation.process());
    let node = operation.invocation.node.as_deref().unwrap_or_default();
    let value = lesson.value_in(&words::asked(operation)).map(|value| lesson.values[value]);
    let asks = match (operation.f(), value) {
        ("read", _) => format!("{client} sends a read to {node}: {}?", lesson.question),
        ("delete", _) => format!("{client} tells {node} to delete the lunch."),
        ("swap", _) => format!("{client} sends a transaction to {node}: swap the two days."),
        (_, Some(value)) => format!("{client} sends a write to {node}: lunch is {value}."),
        (f, None) => format!("{client} asks {node} to {f}."),
    };
    let asked = Event::new(ms(operation.invocation.time), asks);
    let Some(end) = operation.completion else { return vec![asked] };
    let request = match operation.f() {
        "swap" => "transaction",
        f @ ("read" | "delete") => f,
        _ => "write",
    };
    let says = match (operation.f(), words::class(operation)) {
        ("read", "ok") => match answered(lesson, operation).as_slice() {
            [] => format!("{node} answers {client}: {NO_LUNCH}."),
            held => format!("{node} answers {client}: {}.", lesson.in_words(held)),
        },
        (_, "ok") => format!("{node} acknowledges {client}’s {request}."),
        (_, "fail") => format!("{node} rejects {client}’s {request}."),
        _ => format!("{client} does not learn whether the {request} succeeded."),
    };
    let is_read = operation.f() == "read" && words::class(operation) == "ok";
    let read = is_read.then(|| answered(lesson, operation).iter().map(|held| held.value).collect());
    vec![asked, Event { at: ms(end.time), says, read }]
}

/// What each client does and is told, from when on.
pub(super) fn views(lesson: &Lesson, story: &Story<'_>) -> Vec<(String, Vec<(u64, View)>)> {
    let of = |client: &&'static str| {
        let own = story.operations.iter().filter(|operation| name(lesson, story, operation.process()) == *client);
        ((*client).to_owned(), own.flat_map(|operation| view(lesson, operation)).collect())
    };
    lesson.clients.iter().map(of).collect()
}

fn view(lesson: &Lesson, operation: &Operation<'_>) -> Vec<(u64, View)> {
    let view = |role: &str, holds| View { role: role.to_owned(), holds, ..View::default() };
    let value = lesson.value_in(&words::asked(operation));
    let value = value.map(|value| Held { value, ..Held::default() }).into_iter().collect();
    let asks = match operation.f() {
        "read" => view("reads", value),
        "delete" => view("deletes lunch", value),
        "swap" => view("swaps two days", value),
        _ => view("writes", value),
    };
    let asked = (ms(operation.invocation.time), asks);
    let Some(end) = operation.completion else { return vec![asked] };
    let outcome_view = match (operation.f(), words::class(operation)) {
        ("read", "ok") => match answered(lesson, operation) {
            nothing if nothing.is_empty() => view("got no lunch", nothing),
            values => view("got", values),
        },
        (_, "ok") => view("acknowledged", Vec::new()),
        (_, "fail") => view("rejected", Vec::new()),
        _ => view("result unknown", Vec::new()),
    };
    vec![asked, (ms(end.time), outcome_view)]
}
