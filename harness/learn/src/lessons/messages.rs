//! Selects the network messages that a lesson shows, and labels them.

use std::collections::BTreeSet;

use serde::Serialize;

use super::clients;
use super::lesson::Lesson;
use super::playback::{display_name, to_millis};
use crate::plan::CLIENTS;
use crate::report::context::ReportContext;
use crate::report::message_trace::{self, DeliveryOutcome, TracedMessage, host_name};

/// Substrings of the messages that count how often a link was followed. All of these systems keep such a count, but no
/// lesson shows it.
const REDIRECT_COUNTER_PATTERNS: [&str; 2] = ["INCR redirects:", "redirects after"];

/// A network message as shown in the diagram. Times are in milliseconds.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Message {
    pub(crate) from: String,
    pub(crate) to: String,
    /// The time at which the message was sent.
    pub(crate) sent: u64,
    /// The time at which the message arrived, or would have arrived if it had been delivered.
    pub(crate) ends: u64,
    /// The latency of the network link. A message that a partition delays waits at the midpoint of the link for the
    /// extra time.
    pub(crate) takes: u64,
    /// Whether a fault dropped the message.
    pub(crate) lost: bool,
    /// The index of the lesson value that the message carries. If this is `None`, the message is labeled with `word`.
    pub(crate) value: Option<usize>,
    /// The text label of the message. Empty if the message carries a lesson value.
    pub(crate) word: String,
}

impl Message {
    pub(super) fn from_trace(lesson: &Lesson, context: &ReportContext<'_>, trace: &TracedMessage<'_>) -> Message {
        let [from, to] = [trace.from, trace.to].map(|endpoint| host_name(context, endpoint));
        let involves_client = [from, to].contains(&CLIENTS);
        let client_operation = clients::operation_for_message(context, trace).filter(|_| involves_client);
        let client = client_operation
            .map_or(lesson.clients[0], |operation| clients::client_name(lesson, context, operation.process()));
        let endpoint_name = |host| if host == CLIENTS { client.to_owned() } else { display_name(host) };
        let (value, label) = match client_operation {
            Some(operation) => clients::message_label(lesson, operation, from == CLIENTS),
            None => node_message_label(lesson, &trace.text()),
        };
        Message::new(context, trace, [from, to].map(endpoint_name), value, label)
    }

    /// Creates a message between the hosts with these names in the diagram.
    pub(crate) fn new(
        context: &ReportContext<'_>,
        trace: &TracedMessage<'_>,
        [from, to]: [String; 2],
        value: Option<usize>,
        word: String,
    ) -> Message {
        let latency = message_trace::latency(context, trace.from, trace.to);
        Message {
            from,
            to,
            sent: to_millis(trace.sent_at),
            ends: to_millis(trace.arrival_time().unwrap_or(trace.sent_at + latency)),
            takes: to_millis(latency),
            lost: matches!(trace.outcome, DeliveryOutcome::Lost),
            value,
            word,
        }
    }
}

/// Returns the messages to show between the times `start_ms` and `end_ms`: client requests and responses, messages that
/// are relevant to the lesson, and the replies to those messages.
pub(super) fn visible_messages<'a>(
    lesson: &Lesson,
    context: &ReportContext<'a>,
    start_ms: u64,
    end_ms: u64,
) -> Vec<TracedMessage<'a>> {
    let traces = message_trace::trace_messages(context, |_, _| true);
    let all_traces: Vec<_> = traces.filter(|trace| !trace.is_connection_attempt()).collect();
    let find_reply = |request: &TracedMessage<'_>| {
        let arrival_time = request.arrival_time().filter(|_| !request.text().starts_with('→'))?;
        all_traces.iter().position(|trace| {
            let is_reverse_direction = trace.from == request.to && trace.to == request.from;
            is_reverse_direction && trace.connection.0 == request.connection.0 && trace.sent_at >= arrival_time
        })
    };
    let mut shown_indices = BTreeSet::new();
    for (index, trace) in all_traces.iter().enumerate().filter(|(_, trace)| is_relevant(lesson, context, trace)) {
        shown_indices.insert(index);
        shown_indices.extend(find_reply(trace));
    }
    // Messages that nodes send after the last response to a client are not part of the lesson.
    let is_to_client = |trace: &TracedMessage<'_>| host_name(context, trace.to) == CLIENTS;
    let client_responses = all_traces.iter().filter(|trace| is_to_client(trace) && to_millis(trace.sent_at) <= end_ms);
    let last_response_time = client_responses.map(|trace| trace.sent_at).max().unwrap_or_default();
    let is_visible = |trace: &TracedMessage<'_>| {
        let is_before_end =
            trace.sent_at < last_response_time || (trace.sent_at == last_response_time && is_to_client(trace));
        is_before_end && to_millis(trace.arrival_time().unwrap_or(trace.sent_at)) >= start_ms
    };
    shown_indices.into_iter().map(|index| all_traces[index].clone()).filter(is_visible).collect()
}

/// Returns whether a message involves a client, mentions one of the lesson's links or values, or has a label. Hidden
/// messages and redirect counter messages are never relevant.
fn is_relevant(lesson: &Lesson, context: &ReportContext<'_>, trace: &TracedMessage<'_>) -> bool {
    let involves_client = [trace.from, trace.to].iter().any(|endpoint| host_name(context, *endpoint) == CLIENTS);
    let text = trace.text();
    if REDIRECT_COUNTER_PATTERNS.iter().any(|pattern| text.contains(pattern)) || lesson.message_label(&text) == Some("")
    {
        return false;
    }
    involves_client || lesson.keywords().any(|keyword| text.contains(keyword)) || lesson.message_label(&text).is_some()
}

/// Returns the label of a message between nodes: either an index into the lesson's values or a short text.
fn node_message_label(lesson: &Lesson, text: &str) -> (Option<usize>, String) {
    let value = lesson.last_value_in(text);
    match lesson.message_label(text) {
        Some(label) => (None, label.to_owned()),
        None if value.is_some() => (value, String::new()),
        None => (None, if text.starts_with('→') { "ok" } else { "?" }.to_owned()),
    }
}
