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
use super::story::Story;
use super::words;
use crate::recording::Recording;

/// What became of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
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
    pub fate: Fate,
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
            Fate::Arrived(at) | Fate::Held(at) => Some(at),
            Fate::Lost | Fate::Unread => None,
        }
    }

    /// Whether it opens a connection.
    pub fn is_opening(&self) -> bool {
        self.size_bytes == 0
    }

    /// What it says about these objects and values, if it names one.
    pub(crate) fn text_about(&self, names: &Names<'_>) -> Option<String> {
        let about: Vec<&str> =
            self.texts.iter().map(String::as_str).filter(|text| names.any_word_in(text.as_bytes())).collect();
        if !about.is_empty() {
            return Some(about.join(BETWEEN));
        }
        // A reader may leave out the part that has the name, as that of PostgreSQL does with the records of a log.
        let is_named = if self.texts.is_empty() { names.any_in(self.content) } else { names.any_word_in(self.content) };
        is_named.then(|| self.text())
    }

    /// What it says; its size where that has no form that is known.
    pub fn text(&self) -> String {
        if self.is_opening() {
            return "opens a connection".to_owned();
        }
        if !self.texts.is_empty() {
            return self.texts.join(BETWEEN);
        }
        message_text::text(self.content).unwrap_or_else(|| words::count(self.size_bytes, "byte"))
    }
}

/// Objects and values to look for, by the lengths of their names: what a lost element is recognised by has as many as the run had elements,
/// and the run a hundred thousand messages.
pub(crate) struct Names<'n>(BTreeMap<usize, BTreeSet<&'n [u8]>>);

impl<'n> Names<'n> {
    pub(crate) fn of(names: impl IntoIterator<Item = &'n String>) -> Names<'n> {
        let mut by_length = BTreeMap::<usize, BTreeSet<&[u8]>>::new();
        for name in names.into_iter().filter(|name| !name.is_empty()) {
            by_length.entry(name.len()).or_default().insert(name.as_bytes());
        }
        Names(by_length)
    }

    fn any_in(&self, content: &[u8]) -> bool {
        self.0.iter().any(|(length, names)| content.windows(*length).any(|part| names.contains(part)))
    }

    /// `k1` is not in `k10`, nor `88` in `#PID<n1.88.0>`.
    fn any_word_in(&self, text: &[u8]) -> bool {
        let stands_alone = |at: usize, name: &[u8]| {
            let joins = |byte: &u8| byte.is_ascii_alphanumeric() || (*byte == b'.' && name[0].is_ascii_digit());
            !text[..at].last().is_some_and(joins) && !text.get(at + name.len()).is_some_and(joins)
        };
        self.0.iter().any(|(length, names)| {
            text.windows(*length).enumerate().any(|(at, part)| names.contains(part) && stands_alone(at, part))
        })
    }
}

/// What is between several messages that were sent as one.
const BETWEEN: &str = " · ";

/// Beyond what its link takes, a message may be late by this without having been held.
const SLACK: Duration = Duration::from_millis(20);

/// The flights of one connection in one direction, each with its bytes that are not yet taken.
type UnderWay = VecDeque<(usize, u32)>;

/// The flights that are seen, in the order of their sending; `is_seen` is asked with when each was sent and taken.
pub fn of<'a>(story: &Story<'a>, is_seen: impl Fn(Duration, Option<Duration>) -> bool) -> Vec<Flight<'a>> {
    let Recording { record, contents, .. } = story.recording;
    let mut flights = paired(&record.messages, contents);
    flights.retain(|flight| is_seen(flight.sent, flight.arrived()));
    flights.into_iter().map(|flight| Flight { fate: fate(story, &flight), ..flight }).collect()
}

/// Every message as a flight that arrived or did not, whatever the reason.
fn paired<'a>(messages: &'a [Message], contents: &'a MessageContents) -> Vec<Flight<'a>> {
    let mut flights: Vec<Flight<'_>> = Vec::new();
    let mut under_way: BTreeMap<(u16, u16, u16, bool), UnderWay> = BTreeMap::new();
    let mut readers = Connections::default();
    for (position, (message, content)) in contents.of(messages).enumerate() {
        let connection = (message.from, message.to, message.port, message.dialled);
        match message.what {
            MessageEvent::Connect => flights.push(sent(message, content)),
            MessageEvent::Lose => flights.push(Flight { fate: Fate::Lost, ..sent(message, content) }),
            MessageEvent::Send => {
                under_way.entry(connection).or_default().push_back((flights.len(), message.size_bytes));
                let texts = readers.read(message, contents.whole(position).unwrap_or(content));
                flights.push(Flight { texts, ..sent(message, content) });
            }
            MessageEvent::Deliver => {
                let Some(queue) = under_way.get_mut(&connection).filter(|queue| !queue.is_empty()) else {
                    // Bytes arrive that the record does not have, and so a reader has missed them.
                    readers.forget(message);
                    continue;
                };
                take(queue, message, |at, time| flights[at].fate = Fate::Arrived(time));
            }
        }
    }
    flights
}

fn sent<'a>(message: &Message, content: &'a [u8]) -> Flight<'a> {
    Flight {
        from: message.from,
        to: message.to,
        sent: Duration::from_nanos(message.time_ns),
        fate: Fate::Unread,
        size_bytes: message.size_bytes,
        connection: (message.port, message.dialled),
        content,
        texts: Vec::new(),
    }
}

/// Takes the bytes of a delivery off the flights under way; those that are complete have arrived.
fn take(queue: &mut UnderWay, delivery: &Message, mut arrived: impl FnMut(usize, Duration)) {
    let mut bytes = delivery.size_bytes;
    while let Some((at, left)) = queue.front_mut() {
        if *left > bytes {
            *left -= bytes;
            return;
        }
        bytes -= *left;
        arrived(*at, Duration::from_nanos(delivery.time_ns));
        queue.pop_front();
    }
}

/// What became of a flight, in view of the faults.
fn fate(story: &Story<'_>, flight: &Flight<'_>) -> Fate {
    let due = flight.sent + latency(story, flight.from, flight.to);
    let hit_until = |to| is_in_the_way(story, flight.from, flight.to, flight.sent, to);
    match flight.arrived() {
        None if matches!(flight.fate, Fate::Lost) => Fate::Lost,
        Some(at) if at > due + SLACK && hit_until(at) => Fate::Held(at),
        Some(at) => Fate::Arrived(at),
        None if hit_until(due) => Fate::Lost,
        // the record does not say whether an attempt succeeded; it did, as nothing stood in its way
        None if flight.is_opening() => Fate::Arrived(due),
        None => Fate::Unread,
    }
}

/// How long a message takes from one host to another.
pub fn latency(story: &Story<'_>, from: u16, to: u16) -> Duration {
    let (from, to) = (host(story, from), host(story, to));
    let joins = |a: &str, b: &str| (a, b) == (from, to) || (a, b) == (to, from);
    let link = story.case.latencies.iter().find(|link| joins(&link.a, &link.b));
    Duration::from_millis(link.map_or(story.case.tick_ms, |link| link.ms))
}

/// Whether a fault cuts two hosts apart, or stops one of them, at some time of a span.
fn is_in_the_way(story: &Story<'_>, a: u16, b: u16, from: Duration, to: Duration) -> bool {
    let (a, b) = (host(story, a), host(story, b));
    story.case.schedule.iter().any(|step| {
        let begins = Duration::from_millis(step.at_ms);
        let ends = Duration::from_millis(step.ends_ms().min(story.case.length_ms));
        if begins > to || ends < from {
            return false;
        }
        let hosts = aimed_at(story, step);
        let is_down = step.fault.stops_processes() && hosts.iter().any(|host| host == a || host == b);
        is_down || step.fault.blocks(&hosts, a, b)
    })
}

/// The hosts that a fault aimed at; of a leader only the run knows who that was.
pub fn aimed_at(story: &Story<'_>, step: &Step) -> Vec<String> {
    let impact = story.recording.impacts.get(&step.id);
    impact.map_or_else(|| step.fault.aimed_at(None), |impact| impact.hosts.clone())
}

/// The name of a host.
pub fn host<'a>(story: &Story<'a>, at: u16) -> &'a str {
    &story.recording.record.hosts[usize::from(at)]
}

#[cfg(test)]
mod tests {
    use super::Names;

    #[test]
    fn a_part_of_a_word_is_no_name() {
        let names = ["k1".to_owned(), "88".to_owned()];
        for (text, is_there) in
            [("{\"k1\"}", true), ("kv.k1", true), ("88", true), ("k10", false), ("#PID<n1.88.0>", false)]
        {
            assert_eq!(Names::of(&names).any_word_in(text.as_bytes()), is_there, "{text}");
        }
    }

    #[test]
    fn one_of_many_names_is_found_wherever_it_stands() {
        let names: Vec<String> = (0..1000).map(|n| format!("link-{n}")).chain([String::new()]).collect();
        let names = Names::of(&names);
        for (content, is_there) in [("link-999", true), ("{\"link-7\":1}", true), ("link-x", false), ("", false)] {
            assert_eq!(names.any_in(content.as_bytes()), is_there, "{content}");
        }
    }
}
