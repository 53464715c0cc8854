//! The messages of a run as flights: when each was sent, and when it arrived, or why it did not.
//!
//! The record of the network holds bytes handed over and bytes taken. On one connection both are in the same order, so a
//! message has arrived when as many bytes were taken as had been sent with it.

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

/// What became of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeliveryOutcome {
    /// It was taken.
    Arrived(Duration),
    /// It was taken long after it should have been, after a fault between the two hosts.
    Held(Duration),
    /// It was never taken, and a fault stood in its way.
    Lost,
    /// It was never taken: the receiver had given up.
    Unread,
}

/// A message, or an attempt to open a connection.
#[derive(Clone, Debug)]
pub struct Flight<'a> {
    /// The sender, as a position in the record's hosts.
    pub from: u16,
    /// The receiver, likewise.
    pub to: u16,
    /// When it was sent.
    pub sent: Duration,
    /// What became of it.
    pub fate: DeliveryOutcome,
    /// Its bytes; 0 for an attempt to open a connection.
    pub(crate) size_bytes: u32,
    /// The connection: the port of the side that opened it, and whether that is the sender.
    pub connection: (u16, bool),
    /// The beginning of what it says, where that was kept.
    content: &'a [u8],
    /// The messages that end in it, where its connection has a reader.
    texts: Vec<String>,
}

impl Flight<'_> {
    /// When it was taken, if it was.
    pub fn arrived(&self) -> Option<Duration> {
        match self.fate {
            DeliveryOutcome::Arrived(at) | DeliveryOutcome::Held(at) => Some(at),
            DeliveryOutcome::Lost | DeliveryOutcome::Unread => None,
        }
    }

    /// Whether it opens a connection.
    pub fn is_opening(&self) -> bool {
        self.size_bytes == 0
    }

    /// What it says about these objects and values, if it names one.
    pub(crate) fn text_mentioning(&self, names: &SearchTerms<'_>) -> Option<String> {
        let matching_texts: Vec<&str> =
            self.texts.iter().map(String::as_str).filter(|text| names.matches_word(text.as_bytes())).collect();
        if !matching_texts.is_empty() {
            return Some(matching_texts.join(MESSAGE_SEPARATOR));
        }
        // A reader may leave out the part that has the name, as that of PostgreSQL does with the records of a log.
        let has_match = if self.texts.is_empty() {
            names.matches_substring(self.content)
        } else {
            names.matches_word(self.content)
        };
        has_match.then(|| self.text())
    }

    /// What it says; its size where that has no form that is known.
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

/// Objects and values to look for, by the lengths of their names: what a lost element is recognised by has as many as the run had elements,
/// and the run a hundred thousand messages.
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

    /// `k1` is not in `k10`, nor `88` in `#PID<n1.88.0>`.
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

/// What is between several messages that were sent as one.
const MESSAGE_SEPARATOR: &str = " · ";

/// Beyond what its link takes, a message may be late by this without having been held.
const DELAY_TOLERANCE: Duration = Duration::from_millis(20);

/// The flights of one connection in one direction, each with its bytes that are not yet taken.
type InFlightQueue = VecDeque<(usize, u32)>;

/// The flights that are seen, in the order of their sending; `should_include` is asked with when each was sent and
/// taken.
pub fn collect<'a>(
    story: &ReportContext<'a>,
    should_include: impl Fn(Duration, Option<Duration>) -> bool,
) -> Vec<Flight<'a>> {
    let Recording { record, contents, .. } = story.recording;
    let mut flights = match_deliveries(&record.messages, contents);
    flights.retain(|flight| should_include(flight.sent, flight.arrived()));
    flights.into_iter().map(|flight| Flight { fate: classify_outcome(story, &flight), ..flight }).collect()
}

/// Every message as a flight that arrived or did not, whatever the reason.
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
                    // Bytes arrive that the record does not have, and so a reader has missed them.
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

/// Takes the bytes of a delivery off the flights under way; those that are complete have arrived.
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

/// What became of a flight, in view of the faults.
fn classify_outcome(story: &ReportContext<'_>, flight: &Flight<'_>) -> DeliveryOutcome {
    let expected_arrival = flight.sent + latency(story, flight.from, flight.to);
    let is_blocked_before = |to| is_blocked_by_fault(story, flight.from, flight.to, flight.sent, to);
    match flight.arrived() {
        None if matches!(flight.fate, DeliveryOutcome::Lost) => DeliveryOutcome::Lost,
        Some(at) if at > expected_arrival + DELAY_TOLERANCE && is_blocked_before(at) => DeliveryOutcome::Held(at),
        Some(at) => DeliveryOutcome::Arrived(at),
        None if is_blocked_before(expected_arrival) => DeliveryOutcome::Lost,
        // the record does not say whether an attempt succeeded; it did, as nothing stood in its way
        None if flight.is_opening() => DeliveryOutcome::Arrived(expected_arrival),
        None => DeliveryOutcome::Unread,
    }
}

/// How long a message takes from one host to another.
pub fn latency(story: &ReportContext<'_>, from: u16, to: u16) -> Duration {
    let (from, to) = (host(story, from), host(story, to));
    let connects_hosts = |a: &str, b: &str| (a, b) == (from, to) || (a, b) == (to, from);
    let link = story.case.latencies.iter().find(|link| connects_hosts(&link.a, &link.b));
    Duration::from_millis(link.map_or(story.case.tick_ms, |link| link.ms))
}

/// Whether a fault cuts two hosts apart, or stops one of them, at some time of a span.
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

/// The hosts that a fault aimed at; of a leader only the run knows who that was.
pub fn target_hosts(story: &ReportContext<'_>, step: &Step) -> Vec<String> {
    let impact = story.recording.impacts.get(&step.id);
    impact.map_or_else(|| step.fault.resolve_targets(None), |impact| impact.hosts.clone())
}

/// The name of a host.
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
