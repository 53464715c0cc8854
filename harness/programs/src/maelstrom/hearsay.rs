//! Who never heard of what is missing: the messages that would have told a node of a lost element, and what became of them.

use std::time::Duration;

use netsplit_checker::{Event, Evidence, Value};
use netsplit_runtime::net::message_log::{Message, MessageEvent};
use netsplit_runtime::net::message_text;

use super::workloads::FIRST;
use crate::recording::Recording;
use crate::recording::at;

/// Of a longer message the record does not keep all.
const KEPT_BYTES: u32 = 400;

/// So many messages are told of.
const MOST_TOLD: usize = 3;

/// The longest message that is told whole, in characters.
const LONGEST: usize = 120;

/// Adds to the evidence for a lost element what its node heard of it.
pub(crate) fn add(evidence: &mut Evidence, recording: &Recording) {
    if evidence.anomaly == "lost" {
        let heard = heard(evidence, recording).unwrap_or_default();
        evidence.steps.extend(heard);
    }
}

/// The numbers in a value that clients wrote, which no other number of a run is likely to be.
pub(crate) fn numbers(value: &Value) -> Vec<String> {
    match value {
        Value::Int(number) if *number >= FIRST => vec![number.to_string()],
        Value::List(items) => items.iter().flat_map(numbers).collect(),
        _ => Vec::new(),
    }
}

/// Whether a text has this number, and not only one that begins or ends like it.
fn mentions(text: &[u8], number: &[u8]) -> bool {
    let is_digit = |at: Option<usize>| at.and_then(|at| text.get(at)).is_some_and(u8::is_ascii_digit);
    let found = |(at, part): (usize, &[u8])| {
        part == number && !is_digit(at.checked_sub(1)) && !is_digit(Some(at + number.len()))
    };
    text.windows(number.len()).enumerate().any(found)
}

fn heard(evidence: &Evidence, recording: &Recording) -> Option<Vec<String>> {
    let events = || recording.history.events.iter().filter(|event| evidence.operations.contains(&event.index));
    let is_write = |event: &&Event| ["add", "broadcast"].contains(&&*event.f);
    let added = events().find(is_write)?;
    let missed = events().filter(|event| &*event.f == "read").max_by_key(|event| event.index)?;
    let (element, node) = (numbers(&added.value).pop()?, missed.node.as_deref()?);
    let host = |at: u16| &*recording.record.hosts[usize::from(at)];
    let all: Vec<(&Message, &[u8])> = recording.contents.of(&recording.record.messages).collect();
    let is_before = |message: &Message| Duration::from_nanos(message.time_ns) < missed.time;
    let from_nodes = |message: &Message| host(message.to) == node && host(message.from).starts_with('n');
    let to_it = all.iter().filter(|(message, _)| {
        matches!(message.what, MessageEvent::Send | MessageEvent::Lose) && is_before(message) && from_nodes(message)
    });
    let to_it: Vec<_> = to_it.collect();
    let arrived = |sent: &Message| {
        let is_same = |other: &Message| {
            (other.from, other.to, other.port, other.dialled) == (sent.from, sent.to, sent.port, sent.dialled)
        };
        let mut later = all.iter().map(|(message, _)| message).skip_while(|message| message.time_ns < sent.time_ns);
        later.any(|other| other.what == MessageEvent::Deliver && is_same(other) && is_before(other))
    };
    let telling = to_it.iter().filter(|(_, text)| mentions(text, element.as_bytes()));
    let (came, lost): (Vec<_>, Vec<_>) = telling.partition(|(message, _)| arrived(message));
    let told = |(message, text): &&&(&Message, &[u8]), end: &str| {
        let text: String = message_text::text(text).unwrap_or_default().chars().take(LONGEST).collect();
        format!(
            "{} sent {element} to {node} at {}, {end}: {text}",
            host(message.from),
            at(Duration::from_nanos(message.time_ns))
        )
    };
    if let Some(first) = came.first() {
        return Some(vec![told(first, "and the message arrived")]);
    }
    let mut steps: Vec<String> = lost.iter().take(MOST_TOLD).map(|one| told(one, "but the message was lost")).collect();
    if lost.len() > MOST_TOLD {
        steps.push(format!("In total, {} such messages were lost.", lost.len()));
    }
    let is_known = to_it.iter().all(|(message, _)| message.size_bytes <= KEPT_BYTES);
    if is_known {
        let other = if lost.is_empty() { "message" } else { "other message" };
        steps.push(format!("No {other} from a node delivered {element} to {node} before the read."));
    }
    Some(steps)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_is_found_only_as_a_whole() {
        for (text, is_there) in [("{\"a\":[1008]}", true), ("1008", true), ("{\"a\":11008}", false), ("10081", false)] {
            assert_eq!(mentions(text.as_bytes(), b"1008"), is_there, "{text}");
        }
        assert_eq!(numbers(&Value::list([Value::Int(3), Value::list([Value::Int(1004)])])), ["1004"]);
    }
}
