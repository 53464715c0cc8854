//! Reconstructs the *flights* of a run. A flight records when a message was sent, and when it arrived or why it did
//! not.
//!
//! The network log records only the bytes that were sent and the bytes that were delivered. A connection preserves byte
//! order, so a message has arrived once all bytes up to its end have been delivered.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use netsplit_nemesis::Step;
use netsplit_runtime::net::contents::MessageContents;
use netsplit_runtime::net::message_log::{Message, MessageEvent};
use netsplit_runtime::net::message_text;

use super::readers::Connections;
use super::story::ReportContext;
use super::words;
use crate::recording::Recording;

/// The delivery outcome of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeliveryOutcome {
    /// The message was delivered at this time.
    Arrived(Duration),
    /// The message was delivered at this time, which is much later than expected, after a fault between the two hosts.
    Held(Duration),
    /// The message was never delivered because of a fault.
    Lost,
    /// The message was never read because the receiver had stopped waiting for it.
    Unread,
}

/// A message or a connection attempt, together with its delivery outcome.
#[derive(Clone, Debug)]
pub struct Flight<'a> {
    /// The sender, as an index into the recording's host list.
    pub from: u16,
    /// The receiver, as an index into the recording's host list.
    pub to: u16,
    /// The time at which the message was sent.
    pub sent: Duration,
    /// The delivery outcome.
    pub fate: DeliveryOutcome,
    /// The size of the message, or 0 for a connection attempt.
    pub(crate) size_bytes: u32,
    /// Identifies the connection by the port of the host that opened it, and by whether that host is the sender.
    pub connection: (u16, bool),
    /// The first bytes of the payload, if they were recorded.
    content: &'a [u8],
    /// The decoded protocol messages that end in this packet. Empty if the connection has no protocol reader.
    texts: Vec<String>,
}

impl Flight<'_> {
    /// Returns the arrival time, or `None` if the message was never delivered.
    pub fn arrived(&self) -> Option<Duration> {
        match self.fate {
            DeliveryOutcome::Arrived(at) | DeliveryOutcome::Held(at) => Some(at),
            DeliveryOutcome::Lost | DeliveryOutcome::Unread => None,
        }
    }

    /// Returns whether this flight is a connection attempt.
    pub fn is_opening(&self) -> bool {
        self.size_bytes == 0
    }

    /// Returns the text of the message if it mentions any of `names`.
    pub(crate) fn text_mentioning(&self, names: &SearchTerms<'_>) -> Option<String> {
        let matching_texts: Vec<&str> =
            self.texts.iter().map(String::as_str).filter(|text| names.matches_word(text.as_bytes())).collect();
        if !matching_texts.is_empty() {
            return Some(matching_texts.join(MESSAGE_SEPARATOR));
        }
        // A protocol reader may omit the part that contains the name. For example, the PostgreSQL reader omits WAL
        // records.
        let has_match = if self.texts.is_empty() {
            names.matches_substring(self.content)
        } else {
            names.matches_word(self.content)
        };
        has_match.then(|| self.text())
    }

    /// Returns the message as readable text, or its size if the format is not recognized.
    pub fn text(&self) -> String {
        if self.is_opening() {
            return "opens a connection".to_owned();
        }
        if !self.texts.is_empty() {
            return self.texts.join(MESSAGE_SEPARATOR);
        }
        message_text::format_message(self.content).unwrap_or_else(|| words::count(self.size_bytes, "byte"))
    }
}

/// A set of keys and values to search for in messages.
///
/// The terms are grouped by length to keep the search fast. The search for a lost element can have one term for every
/// element of the run, and a run can have 100,000 messages.
pub(crate) struct SearchTerms<'n>(BTreeMap<usize, BTreeSet<&'n [u8]>>);

impl<'n> SearchTerms<'n> {
    pub(crate) fn new(names: impl IntoIterator<Item = &'n String>) -> SearchTerms<'n> {
        let mut by_length = BTreeMap::<usize, BTreeSet<&[u8]>>::new();
        for name in names.into_iter().filter(|name| !name.is_empty()) {
            by_length.entry(name.len()).or_default().insert(name.as_bytes());
        }
        SearchTerms(by_length)
    }

    fn matches_substring(&self, content: &[u8]) -> bool {
        self.0.iter().any(|(length, names)| content.windows(*length).any(|window| names.contains(window)))
    }

    /// Returns whether `text` contains any term as a whole word. For example, `k1` does not match `k10`, and `88` does
    /// not match `#PID<n1.88.0>`.
    fn matches_word(&self, text: &[u8]) -> bool {
        let is_whole_word = |offset: usize, name: &[u8]| {
            let continues_word =
                |byte: &u8| byte.is_ascii_alphanumeric() || (*byte == b'.' && name[0].is_ascii_digit());
            !text[..offset].last().is_some_and(continues_word)
                && !text.get(offset + name.len()).is_some_and(continues_word)
        };
        self.0.iter().any(|(length, names)| {
            text.windows(*length)
                .enumerate()
                .any(|(offset, window)| names.contains(window) && is_whole_word(offset, window))
        })
    }
}

/// The separator between protocol messages that were sent in one packet.
const MESSAGE_SEPARATOR: &str = " · ";

/// A message counts as delayed by a fault only if it exceeds the link latency by more than this margin.
const DELAY_TOLERANCE: Duration = Duration::from_millis(20);

/// The undelivered flights in one direction of a connection. Each entry is a flight index and the number of bytes still
/// to be delivered.
type InFlightQueue = VecDeque<(usize, u32)>;

/// Returns the flights for which `should_include` returns true, in send order. `should_include` receives the send time
/// and the arrival time.
pub fn collect<'a>(
    story: &ReportContext<'a>,
    should_include: impl Fn(Duration, Option<Duration>) -> bool,
) -> Vec<Flight<'a>> {
    let Recording { record, contents, .. } = story.recording;
    let mut flights = match_deliveries(&record.messages, contents);
    flights.retain(|flight| should_include(flight.sent, flight.arrived()));
    flights.into_iter().map(|flight| Flight { fate: classify_outcome(story, &flight), ..flight }).collect()
}

/// Matches sends with deliveries and returns one flight per message. The outcomes do not take the fault schedule into
/// account yet.
fn match_deliveries<'a>(messages: &'a [Message], contents: &'a MessageContents) -> Vec<Flight<'a>> {
    let mut flights: Vec<Flight<'_>> = Vec::new();
    let mut in_flight: BTreeMap<(u16, u16, u16, bool), InFlightQueue> = BTreeMap::new();
    let mut readers = Connections::default();
    for (position, (message, content)) in contents.pair_with_prefixes(messages).enumerate() {
        let connection = (message.from, message.to, message.port, message.dialled);
        match message.what {
            MessageEvent::Connect => flights.push(new_flight(message, content)),
            MessageEvent::Lose => flights.push(Flight { fate: DeliveryOutcome::Lost, ..new_flight(message, content) }),
            MessageEvent::Send => {
                in_flight.entry(connection).or_default().push_back((flights.len(), message.size_bytes));
                let texts = readers.read(message, contents.full_payload(position).unwrap_or(content));
                flights.push(Flight { texts, ..new_flight(message, content) });
            }
            MessageEvent::Deliver => {
                let Some(queue) = in_flight.get_mut(&connection).filter(|queue| !queue.is_empty()) else {
                    // The log has no send for these bytes, so the protocol reader has missed part of the stream.
                    readers.stop_decoding(message);
                    continue;
                };
                apply_delivery(queue, message, |index, time| flights[index].fate = DeliveryOutcome::Arrived(time));
            }
        }
    }
    flights
}

fn new_flight<'a>(message: &Message, content: &'a [u8]) -> Flight<'a> {
    Flight {
        from: message.from,
        to: message.to,
        sent: Duration::from_nanos(message.time_ns),
        fate: DeliveryOutcome::Unread,
        size_bytes: message.size_bytes,
        connection: (message.port, message.dialled),
        content,
        texts: Vec::new(),
    }
}

/// Subtracts a delivery's bytes from the queued flights, and calls `on_arrival` for each flight that is now fully
/// delivered.
fn apply_delivery(queue: &mut InFlightQueue, delivery: &Message, mut on_arrival: impl FnMut(usize, Duration)) {
    let mut bytes = delivery.size_bytes;
    while let Some((index, remaining_bytes)) = queue.front_mut() {
        if *remaining_bytes > bytes {
            *remaining_bytes -= bytes;
            return;
        }
        bytes -= *remaining_bytes;
        on_arrival(*index, Duration::from_nanos(delivery.time_ns));
        queue.pop_front();
    }
}

/// Determines the outcome of a flight, taking the fault schedule into account.
fn classify_outcome(story: &ReportContext<'_>, flight: &Flight<'_>) -> DeliveryOutcome {
    let expected_arrival = flight.sent + latency(story, flight.from, flight.to);
    let is_blocked_before = |to| is_blocked_by_fault(story, flight.from, flight.to, flight.sent, to);
    match flight.arrived() {
        None if matches!(flight.fate, DeliveryOutcome::Lost) => DeliveryOutcome::Lost,
        Some(at) if at > expected_arrival + DELAY_TOLERANCE && is_blocked_before(at) => DeliveryOutcome::Held(at),
        Some(at) => DeliveryOutcome::Arrived(at),
        None if is_blocked_before(expected_arrival) => DeliveryOutcome::Lost,
        // The log does not record whether a connection attempt succeeded. No fault blocked this attempt, so it
        // succeeded.
        None if flight.is_opening() => DeliveryOutcome::Arrived(expected_arrival),
        None => DeliveryOutcome::Unread,
    }
}

/// Returns the one-way latency between two hosts.
pub fn latency(story: &ReportContext<'_>, from: u16, to: u16) -> Duration {
    let (from, to) = (host(story, from), host(story, to));
    let connects_hosts = |a: &str, b: &str| (a, b) == (from, to) || (a, b) == (to, from);
    let link = story.case.latencies.iter().find(|link| connects_hosts(&link.a, &link.b));
    Duration::from_millis(link.map_or(story.case.tick_ms, |link| link.ms))
}

/// Returns whether a fault blocks the link from `a` to `b`, or stops either host, at any time between `from` and `to`.
fn is_blocked_by_fault(story: &ReportContext<'_>, a: u16, b: u16, from: Duration, to: Duration) -> bool {
    let (a, b) = (host(story, a), host(story, b));
    story.case.schedule.iter().any(|step| {
        let fault_start = Duration::from_millis(step.at_ms);
        let fault_end = Duration::from_millis(step.ends_ms().min(story.case.length_ms));
        if fault_start > to || fault_end < from {
            return false;
        }
        let hosts = target_hosts(story, step);
        let is_down = step.fault.stops_processes() && hosts.iter().any(|host| host == a || host == b);
        is_down || step.fault.blocks(&hosts, a, b)
    })
}

/// Returns the hosts that a fault targeted. The recording is used if possible, because a target such as the leader is
/// resolved only at run time.
pub fn target_hosts(story: &ReportContext<'_>, step: &Step) -> Vec<String> {
    let impact = story.recording.impacts.get(&step.id);
    impact.map_or_else(|| step.fault.resolve_targets(None), |impact| impact.hosts.clone())
}

/// Returns the name of the host with this index.
pub fn host<'a>(story: &ReportContext<'a>, index: u16) -> &'a str {
    &story.recording.record.hosts[usize::from(index)]
}

#[cfg(test)]
mod tests {
    use super::SearchTerms;

    #[test]
    fn does_not_match_part_of_a_word() {
        let names = ["k1".to_owned(), "88".to_owned()];
        for (text, expected) in
            [("{\"k1\"}", true), ("kv.k1", true), ("88", true), ("k10", false), ("#PID<n1.88.0>", false)]
        {
            assert_eq!(SearchTerms::new(&names).matches_word(text.as_bytes()), expected, "{text}");
        }
    }

    #[test]
    fn finds_any_of_many_terms_at_any_offset() {
        let names: Vec<String> = (0..1000).map(|n| format!("link-{n}")).chain([String::new()]).collect();
        let names = SearchTerms::new(&names);
        for (content, expected) in [("link-999", true), ("{\"link-7\":1}", true), ("link-x", false), ("", false)] {
            assert_eq!(names.matches_substring(content.as_bytes()), expected, "{content}");
        }
    }
}
