//! Explains a lost element by tracing the messages that carried it to the node that missed it, and whether those
//! messages arrived.

use netsplit_checker::{Event, Evidence, Value};
use netsplit_runtime::net::message_log::{Message, MessageEvent};
use netsplit_runtime::net::message_text;

use super::workloads::VALUE_BASE;
use crate::recording::{Recording, format_timestamp};

/// The maximum message size that is recorded in full, in bytes. Longer messages are truncated.
const MAX_RECORDED_BYTES: u32 = 400;

/// The maximum number of lost messages that are listed.
const MAX_LISTED_MESSAGES: usize = 3;

/// The maximum number of characters shown for a message.
const MAX_MESSAGE_CHARS: usize = 120;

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

/// Returns steps that show whether the lost element in `evidence` was delivered to the node.
pub(crate) fn delivery_steps(evidence: &Evidence, recording: &Recording) -> Option<Vec<String>> {
    let evidence_events = || recording.history.events().filter(|event| evidence.operations.contains(&event.index));
    let is_write = |event: &Event<'_>| ["add", "broadcast"].contains(&event.f);
    let write_event = evidence_events().find(is_write)?;
    let read_event = evidence_events().filter(|event| event.f == "read").max_by_key(|event| event.index)?;
    let (element, node) = (written_numbers(write_event.value).pop()?, read_event.node?);
    let host_name = |index: u16| &*recording.record.hosts[usize::from(index)];
    let messages: Vec<(&Message, &[u8])> = recording.contents.pair_with_prefixes(&recording.record.messages).collect();
    let is_before_read = |message: &Message| message.time() < read_event.time;
    let is_from_peer = |message: &Message| host_name(message.to) == node && host_name(message.from).starts_with('n');
    let inbound_messages = messages.iter().filter(|(message, _)| {
        matches!(message.what, MessageEvent::Send | MessageEvent::Lose)
            && is_before_read(message)
            && is_from_peer(message)
    });
    let inbound_messages: Vec<_> = inbound_messages.collect();
    let was_delivered = |sent_message: &Message| {
        let is_same_link = |candidate: &Message| {
            (candidate.from, candidate.to, candidate.port, candidate.dialled)
                == (sent_message.from, sent_message.to, sent_message.port, sent_message.dialled)
        };
        let mut later_messages =
            messages.iter().map(|(message, _)| message).skip_while(|message| message.time_ns < sent_message.time_ns);
        later_messages.any(|candidate| {
            candidate.what == MessageEvent::Deliver && is_same_link(candidate) && is_before_read(candidate)
        })
    };
    let messages_with_element = inbound_messages.iter().filter(|(_, text)| contains_number(text, element.as_bytes()));
    let (delivered_messages, lost_messages): (Vec<_>, Vec<_>) =
        messages_with_element.partition(|(message, _)| was_delivered(message));
    let describe_message = |(message, text): &&&(&Message, &[u8]), outcome: &str| {
        let text: String =
            message_text::format_message(text).unwrap_or_default().chars().take(MAX_MESSAGE_CHARS).collect();
        format!(
            "{} sent {element} to {node} at {}, {outcome}: {text}",
            host_name(message.from),
            format_timestamp(message.time())
        )
    };
    if let Some(first_delivered) = delivered_messages.first() {
        return Some(vec![describe_message(first_delivered, "and the message arrived")]);
    }
    let mut steps: Vec<String> = lost_messages
        .iter()
        .take(MAX_LISTED_MESSAGES)
        .map(|entry| describe_message(entry, "but the message was lost"))
        .collect();
    if lost_messages.len() > MAX_LISTED_MESSAGES {
        steps.push(format!("In total, {} such messages were lost.", lost_messages.len()));
    }
    let all_fully_recorded = inbound_messages.iter().all(|(message, _)| message.size_bytes <= MAX_RECORDED_BYTES);
    if all_fully_recorded {
        let message_noun = if lost_messages.is_empty() { "message" } else { "other message" };
        steps.push(format!("No {message_noun} from a node delivered {element} to {node} before the read."));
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
