//! Describes the requests that a lesson's clients send and the responses that they receive.

use netsplit_checker::{Operation, Outcome};

use super::events::Event;
use super::lesson::Lesson;
use super::playback::{HostView, HostViews, StoredValue, to_millis};
use crate::report::context::ReportContext;
use crate::report::message_trace::{TracedMessage, host_name};

/// The text shown for a read that finds no value.
const NO_LUNCH: &str = "there is no lunch";

/// Returns the name of the client that owns `process`. A client that gets no response continues under a new process ID,
/// so several processes can map to one client.
pub(super) fn client_name(lesson: &Lesson, context: &ReportContext<'_>, process: u64) -> &'static str {
    let script_count = context.case.scripts.len().max(1) as u64;
    let client_index = usize::try_from(process % script_count).unwrap_or_default();
    lesson.clients[client_index.min(lesson.clients.len() - 1)]
}

/// Returns the operation whose request or response is carried by the message `message`.
pub(super) fn operation_for_message<'s, 'a>(
    context: &'s ReportContext<'a>,
    message: &TracedMessage<'_>,
) -> Option<&'s Operation<'a>> {
    let endpoints = [host_name(context, message.from), host_name(context, message.to)];
    context.operations.iter().rev().find(|operation| {
        let node = operation.invocation().node;
        operation.invocation().time <= message.sent_at && node.is_some_and(|node| endpoints.contains(&node))
    })
}

/// Returns the label of an operation's request (if `is_request`) or response. The label is either an index into the
/// lesson's values or a short text.
pub(super) fn message_label(lesson: &Lesson, operation: &Operation<'_>, is_request: bool) -> (Option<usize>, String) {
    let text_label = |text: &str| (None, text.to_owned());
    match (operation.f(), operation.outcome()) {
        (f @ ("read" | "delete" | "swap"), _) if is_request => text_label(f),
        _ if is_request => (lesson.written_value(operation.argument()), String::new()),
        ("read", Outcome::Ok(_)) => match response_values(lesson, operation).as_slice() {
            [] => text_label("nothing"),
            [single_value] => (Some(single_value.value), String::new()),
            values => text_label(
                &values.iter().map(|stored_value| lesson.values[stored_value.value]).collect::<Vec<&str>>().join(", "),
            ),
        },
        (_, Outcome::Ok(_)) => text_label("ok"),
        (_, Outcome::Fail) => text_label("error"),
        _ => text_label("unknown"),
    }
}

/// Returns the values in the response to a read.
fn response_values(lesson: &Lesson, operation: &Operation<'_>) -> Vec<StoredValue> {
    operation.response().map_or_default(|response| lesson.read_values(response))
}

/// Returns the event for an operation's request and, if the operation completed, the event for its response.
pub(super) fn operation_events(lesson: &Lesson, context: &ReportContext<'_>, operation: &Operation<'_>) -> Vec<Event> {
    let client = client_name(lesson, context, operation.process());
    let node = operation.node();
    let value = lesson.written_value(operation.argument()).map(|value| lesson.values[value]);
    let request_sentence = match (operation.f(), value) {
        ("read", _) => format!("{client} sends a read to {node}: {}?", lesson.read_question),
        ("delete", _) => format!("{client} tells {node} to delete the lunch."),
        ("swap", _) => format!("{client} sends a transaction to {node}: swap the two days."),
        (_, Some(value)) => format!("{client} sends a write to {node}: lunch is {value}."),
        (f, None) => format!("{client} asks {node} to {f}."),
    };
    let request_event = Event::new(to_millis(operation.invocation().time), request_sentence);
    let Some(completion) = operation.completion() else { return vec![request_event] };
    let request_kind = match operation.f() {
        "swap" => "transaction",
        f @ ("read" | "delete") => f,
        _ => "write",
    };
    let response_sentence = match (operation.f(), operation.outcome()) {
        ("read", Outcome::Ok(_)) => match response_values(lesson, operation).as_slice() {
            [] => format!("{node} answers {client}: {NO_LUNCH}."),
            stored_values => format!("{node} answers {client}: {}.", lesson.format_values(stored_values)),
        },
        (_, Outcome::Ok(_)) => format!("{node} acknowledges {client}’s {request_kind}."),
        (_, Outcome::Fail) => format!("{node} rejects {client}’s {request_kind}."),
        _ => format!("{client} does not learn whether the {request_kind} succeeded."),
    };
    let is_successful_read = operation.f() == "read" && operation.is_ok();
    let read_values = is_successful_read
        .then(|| response_values(lesson, operation).iter().map(|stored_value| stored_value.value).collect());
    vec![request_event, Event { at: to_millis(completion.time), says: response_sentence, read: read_values }]
}

/// Returns each client's name and its views. Each view is paired with its start time in milliseconds.
pub(super) fn client_views(lesson: &Lesson, context: &ReportContext<'_>) -> Vec<HostViews> {
    let views_of_client = |client: &&'static str| {
        let client_ops =
            context.operations.iter().filter(|operation| client_name(lesson, context, operation.process()) == *client);
        ((*client).to_owned(), client_ops.flat_map(|operation| operation_views(lesson, operation)).collect())
    };
    lesson.clients.iter().map(views_of_client).collect()
}

/// Returns the client's view while `operation` is pending and, if it completed, the view that shows its outcome.
fn operation_views(lesson: &Lesson, operation: &Operation<'_>) -> Vec<(u64, HostView)> {
    let make_view = |role: &str, holds| HostView { role: role.to_owned(), holds, ..HostView::default() };
    let value = lesson.written_value(operation.argument());
    let value = value.map(|value| StoredValue { value, ..StoredValue::default() }).into_iter().collect();
    let activity = match operation.f() {
        "read" => "reads",
        "delete" => "deletes lunch",
        "swap" => "swaps two days",
        _ => "writes",
    };
    let timed_request_view = (to_millis(operation.invocation().time), make_view(activity, value));
    let Some(completion) = operation.completion() else { return vec![timed_request_view] };
    let outcome_view = match (operation.f(), operation.outcome()) {
        ("read", Outcome::Ok(_)) => {
            let values = response_values(lesson, operation);
            make_view(if values.is_empty() { "got no lunch" } else { "got" }, values)
        }
        (_, Outcome::Ok(_)) => make_view("acknowledged", Vec::new()),
        (_, Outcome::Fail) => make_view("rejected", Vec::new()),
        _ => make_view("result unknown", Vec::new()),
    };
    vec![timed_request_view, (to_millis(completion.time), outcome_view)]
}
