//! Explains a lost element by tracing the messages that carried it to the node that missed it, and whether those
//! messages arrived.

use std::time::Duration;

use netsplit_checker::{Event, Evidence, Value};
use netsplit_runtime::net::message_log::{Message, MessageEvent};
use netsplit_runtime::net::message_text;

use super::workloads::VALUE_BASE;
use crate::recording::Recording;
use crate::recording::format_timestamp;

/// The maximum message size that is recorded in full, in bytes. Longer messages are truncated.
const MAX_RECORDED_BYTES: u32 = 400;

/// The maximum number of lost messages that are listed.
const MAX_LISTED_MESSAGES: usize = 3;

/// The maximum number of characters shown for a message.
const MAX_MESSAGE_CHARS: usize = 120;

/// If `evidence` describes a lost element, appends steps that show whether the element was delivered to the node.
pub(crate) fn explain_lost_element(evidence: &mut Evidence, recording: &Recording) {
    if evidence.anomaly == "lost" {
        let steps = delivery_steps(evidence, recording).unwrap_or_default();
        evidence.steps.extend(steps);
    }
}

/// Returns the client-written numbers in `value`. They are large enough that other numbers in the run are unlikely to
/// match.
pub(crate) fn written_numbers(value: &Value) -> Vec<String> {
    match value {
        Value::Int(number) if *number >= VALUE_BASE => vec![number.to_string()],
        Value::List(items) => items.iter().flat_map(written_numbers).collect(),
        _ => Vec::new(),
    }
}

/// Returns whether `text` contains `number` as a whole number, and not as part of a longer number.
fn contains_number(text: &[u8], number: &[u8]) -> bool {
    let is_digit = |index: Option<usize>| index.and_then(|index| text.get(index)).is_some_and(u8::is_ascii_digit);
    let is_match = |(index, window): (usize, &[u8])| {
        window == number && !is_digit(index.checked_sub(1)) && !is_digit(Some(index + number.len()))
    };
    text.windows(number.len()).enumerate().any(is_match)
}

fn delivery_steps(evidence: &Evidence, recording: &Recording) -> Option<Vec<String>> {
    let events = || recording.history.events.iter().filter(|event| evidence.operations.contains(&event.index));
    let is_write = |event: &&Event| ["add", "broadcast"].contains(&&*event.f);
    let write_event = events().find(is_write)?;
    let read_event = events().filter(|event| &*event.f == "read").max_by_key(|event| event.index)?;
    let (element, node) = (written_numbers(&write_event.value).pop()?, read_event.node.as_deref()?);
    let host_name = |index: u16| &*recording.record.hosts[usize::from(index)];
    let messages: Vec<(&Message, &[u8])> = recording.contents.pair_with_prefixes(&recording.record.messages).collect();
    let is_before_read = |message: &Message| Duration::from_nanos(message.time_ns) < read_event.time;
    let is_from_peer = |message: &Message| host_name(message.to) == node && host_name(message.from).starts_with('n');
    let inbound = messages.iter().filter(|(message, _)| {
        matches!(message.what, MessageEvent::Send | MessageEvent::Lose)
            && is_before_read(message)
            && is_from_peer(message)
    });
    let inbound: Vec<_> = inbound.collect();
    let was_delivered = |sent: &Message| {
        let is_same_link = |noun: &Message| {
            (noun.from, noun.to, noun.port, noun.dialled) == (sent.from, sent.to, sent.port, sent.dialled)
        };
        let mut later =
            messages.iter().map(|(message, _)| message).skip_while(|message| message.time_ns < sent.time_ns);
        later.any(|noun| noun.what == MessageEvent::Deliver && is_same_link(noun) && is_before_read(noun))
    };
    let with_element = inbound.iter().filter(|(_, text)| contains_number(text, element.as_bytes()));
    let (delivered, lost): (Vec<_>, Vec<_>) = with_element.partition(|(message, _)| was_delivered(message));
    let describe = |(message, text): &&&(&Message, &[u8]), outcome: &str| {
        let text: String =
            message_text::format_message(text).unwrap_or_default().chars().take(MAX_MESSAGE_CHARS).collect();
        format!(
            "{} sent {element} to {node} at {}, {outcome}: {text}",
            host_name(message.from),
            format_timestamp(Duration::from_nanos(message.time_ns))
        )
    };
    if let Some(first) = delivered.first() {
        return Some(vec![describe(first, "and the message arrived")]);
    }
    let mut steps: Vec<String> =
        lost.iter().take(MAX_LISTED_MESSAGES).map(|entry| describe(entry, "but the message was lost")).collect();
    if lost.len() > MAX_LISTED_MESSAGES {
        steps.push(format!("In total, {} such messages were lost.", lost.len()));
    }
    let all_fully_recorded = inbound.iter().all(|(message, _)| message.size_bytes <= MAX_RECORDED_BYTES);
    if all_fully_recorded {
        let noun = if lost.is_empty() { "message" } else { "other message" };
        steps.push(format!("No {noun} from a node delivered {element} to {node} before the read."));
    }
    Some(steps)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_only_whole_numbers() {
        for (text, expected) in [("{\"a\":[1008]}", true), ("1008", true), ("{\"a\":11008}", false), ("10081", false)] {
            assert_eq!(contains_number(text.as_bytes(), b"1008"), expected, "{text}");
        }
        assert_eq!(written_numbers(&Value::list([Value::Int(3), Value::list([Value::Int(1004)])])), ["1004"]);
    }
}
