//! Selects the network messages that a lesson shows, and labels them.

use serde::Serialize;

use super::clients;
use super::lesson::Lesson;
use super::playback::{display_name, to_millis};
use crate::plan::CLIENTS;
use crate::report::flights::{self, DeliveryOutcome, Flight, host};
use crate::report::story::ReportContext;

/// Substrings of the messages that count how often a link was followed. All of these systems keep such a count, but no
/// lesson shows it.
const REDIRECT_COUNTER_PATTERNS: [&str; 2] = ["INCR redirects:", "redirects after"];

/// A network message as shown in the diagram. Times are in milliseconds.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Message {
    pub(super) from: String,
    pub(super) to: String,
    pub(super) sent: u64,
    /// The time at which the message arrived, or would have arrived if it had been delivered.
    pub(super) ends: u64,
    /// The latency of the network link. A message that a partition delays waits at the midpoint of the link for the
    /// extra time.
    pub(super) takes: u64,
    /// Whether a fault dropped the message.
    pub(super) lost: bool,
    /// The index of the lesson value that the message carries. If this is `None`, the message is labeled with `word`.
    pub(super) value: Option<usize>,
    pub(super) word: String,
}

impl Message {
    pub(super) fn from_flight(lesson: &Lesson, run: &ReportContext<'_>, flight: &Flight<'_>) -> Message {
        let [from, to] = [flight.from, flight.to].map(|endpoint| host(run, endpoint));
        let involves_client = [from, to].contains(&CLIENTS);
        let client_operation = clients::operation_for_message(run, flight).filter(|_| involves_client);
        let client = client_operation
            .map_or(lesson.clients[0], |operation| clients::client_name(lesson, run, operation.process()));
        let endpoint_name = |host| if host == CLIENTS { client.to_owned() } else { display_name(host) };
        let (value, word) = match client_operation {
            Some(operation) => clients::message_label(lesson, operation, from == CLIENTS),
            None => node_message_label(lesson, &flight.text()),
        };
        let latency = flights::latency(run, flight.from, flight.to);
        Message {
            from: endpoint_name(from),
            to: endpoint_name(to),
            sent: to_millis(flight.sent),
            ends: to_millis(flight.arrived().unwrap_or(flight.sent + latency)),
            takes: to_millis(latency),
            lost: matches!(flight.fate, DeliveryOutcome::Lost),
            value,
            word,
        }
    }
}

/// Returns the messages to show between the times `start_ms` and `end_ms`: client requests and responses, messages that
/// are relevant to the lesson, and the replies to those messages.
pub(super) fn visible_flights<'a>(
    lesson: &Lesson,
    run: &ReportContext<'a>,
    start_ms: u64,
    end_ms: u64,
) -> Vec<Flight<'a>> {
    let mut all_flights = flights::collect(run, |_, _| true);
    all_flights.retain(|flight| !flight.is_opening());
    let relevance_flags: Vec<bool> = all_flights.iter().map(|flight| is_relevant(lesson, run, flight)).collect();
    let replies = |request: &Flight<'_>| {
        let arrival_time = request.arrived().filter(|_| !request.text().starts_with('→'))?;
        all_flights.iter().position(|flight| {
            let is_reverse_direction = flight.from == request.to && flight.to == request.from;
            is_reverse_direction && flight.connection.0 == request.connection.0 && flight.sent >= arrival_time
        })
    };
    let replies: Vec<usize> = all_flights
        .iter()
        .zip(&relevance_flags)
        .filter(|(_, flag)| **flag)
        .filter_map(|(flight, _)| replies(flight))
        .collect();
    // Messages that nodes send after the last response to a client are not part of the lesson.
    let is_to_client = |flight: &Flight<'_>| host(run, flight.to) == CLIENTS;
    let client_responses = all_flights.iter().filter(|flight| is_to_client(flight) && to_millis(flight.sent) <= end_ms);
    let last_response_time = client_responses.map(|flight| flight.sent).max().unwrap_or_default();
    let is_visible = |index: usize| {
        let flight = &all_flights[index];
        let is_before_end =
            flight.sent < last_response_time || (flight.sent == last_response_time && is_to_client(flight));
        (relevance_flags[index] || replies.contains(&index))
            && is_before_end
            && to_millis(flight.arrived().unwrap_or(flight.sent)) >= start_ms
    };
    (0..all_flights.len()).filter(|index| is_visible(*index)).map(|index| all_flights[index].clone()).collect()
}

/// Returns whether a message involves a client, mentions one of the lesson's links or values, or has a label. Hidden
/// messages and redirect counter messages are never relevant.
fn is_relevant(lesson: &Lesson, run: &ReportContext<'_>, flight: &Flight<'_>) -> bool {
    let involves_client = [flight.from, flight.to].iter().any(|endpoint| host(run, *endpoint) == CLIENTS);
    let text = flight.text();
    if REDIRECT_COUNTER_PATTERNS.iter().any(|pattern| text.contains(pattern)) || lesson.message_label(&text) == Some("")
    {
        return false;
    }
    involves_client || lesson.keywords().any(|name| text.contains(name)) || lesson.message_label(&text).is_some()
}

/// Returns the label of a message between nodes: either an index into the lesson's values or a short text.
fn node_message_label(lesson: &Lesson, text: &str) -> (Option<usize>, String) {
    let value = lesson.last_value_in(text);
    match lesson.message_label(text) {
        Some(word) => (None, word.to_owned()),
        None if value.is_some() => (value, String::new()),
        None => (None, if text.starts_with('→') { "ok" } else { "?" }.to_owned()),
    }
}
