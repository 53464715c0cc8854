//! Classifies messages between nodes by kind, so that a fault can be injected between two steps of a protocol without
//! knowing the protocol.
//!
//! A message's kind is the list of variant names that it contains, such as `Ask`, `Prepare` in a commit protocol or
//! `Ask`, `Consensus`, `Vote` in an election. For messages to Redis, the kind is the list of commands. Most messages
//! belong to two or three common kinds, while rare kinds indicate that a protocol is in the middle of an operation.
//! Faults therefore prefer the kinds that have been targeted least often.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::frame::HEADER_BYTES;
use crate::annotations::checks::CHECKS_HOST;
use crate::node::REDIS_HOST;
use crate::sync::Mutex;

/// The maximum number of names in a message kind.
const MAX_NAMES_PER_KIND: usize = 4;
/// The number of leading bytes of a message that are searched for names.
const MAX_SCAN_BYTES: usize = 300;

/// Tracks recent messages so that faults can target them. Clones share the same state.
#[derive(Clone, Debug, Default)]
pub struct TrafficTracker {
    /// Whether tracking is enabled. Messages are not classified until a fault needs them.
    is_tracking: Arc<AtomicBool>,
    state: Arc<Mutex<State>>,
}

#[derive(Debug, Default)]
struct State {
    /// The number of times that faults have targeted each known message kind.
    target_counts: BTreeMap<u32, u64>,
    /// The messages sent since the last call to [`TrafficTracker::reset_recent_messages`].
    recent_messages: Vec<SentMessage>,
}

#[derive(Clone, Debug)]
struct SentMessage {
    from: Arc<str>,
    to: Arc<str>,
    /// A hash of the names that make up the message's kind.
    kind_hash: u32,
}

impl TrafficTracker {
    /// Returns the sender and receiver of the recent message whose kind has been targeted least often. Returns `None`
    /// if there is no recent message, or if that kind has been targeted more often than average.
    pub fn least_targeted_message(&self) -> Option<(String, String)> {
        self.state.lock().least_targeted_message().map(|message| (message.from.to_string(), message.to.to_string()))
    }

    /// Records that a fault targeted the message returned by [`TrafficTracker::least_targeted_message`].
    pub fn mark_targeted(&self) {
        let mut state = self.state.lock();
        if let Some(kind) = state.least_targeted_message().map(|message| message.kind_hash) {
            *state.target_counts.entry(kind).or_default() += 1;
        }
    }

    /// Clears the list of recent messages and enables tracking.
    pub fn reset_recent_messages(&self) {
        self.is_tracking.store(true, Ordering::Relaxed);
        self.state.lock().recent_messages.clear();
    }

    /// Records a frame, if tracking is enabled.
    pub(crate) fn record_frame(&self, from: &Arc<str>, to: &Arc<str>, frame: &[u8]) {
        if self.is_tracking.load(Ordering::Relaxed) {
            let body = &frame[HEADER_BYTES.min(frame.len())..frame.len().min(MAX_SCAN_BYTES)];
            self.record_message(from, to, &extract_variant_names(body));
        }
    }

    /// Records a segment of an unframed stream if it contains commands and is addressed to Redis. The receiver is
    /// checked because a response to a client can look like a command: a short link's code can be six capital letters.
    pub(crate) fn record_segment(&self, from: &Arc<str>, to: &Arc<str>, segment: &[u8]) {
        if **to == *REDIS_HOST && **from != *CHECKS_HOST && self.is_tracking.load(Ordering::Relaxed) {
            let commands = extract_redis_commands(&segment[..segment.len().min(MAX_SCAN_BYTES)]);
            if !commands.is_empty() {
                self.record_message(from, to, &commands);
            }
        }
    }

    /// Records a packet between two real programs. Their protocol is unknown, so packets of similar size count as the
    /// same kind.
    pub(crate) fn record_packet(&self, from: &Arc<str>, to: &Arc<str>, size_bytes: usize) {
        if self.is_tracking.load(Ordering::Relaxed)
            && let Some(size_bucket) = size_bytes.saturating_pow(2).checked_ilog2()
        {
            self.record_message(from, to, &[&size_bucket.to_le_bytes()]);
        }
    }

    fn record_message(&self, from: &Arc<str>, to: &Arc<str>, names: &[&[u8]]) {
        let mut hasher = crc32fast::Hasher::new();
        for name in names {
            hasher.update(name);
        }
        let kind = hasher.finalize();
        let mut state = self.state.lock();
        state.target_counts.entry(kind).or_default();
        state.recent_messages.push(SentMessage { from: from.clone(), to: to.clone(), kind_hash: kind });
    }
}

impl State {
    fn least_targeted_message(&self) -> Option<&SentMessage> {
        let target_count = |message: &&SentMessage| self.target_counts.get(&message.kind_hash).copied().unwrap_or(0);
        let total_count: u64 = self.target_counts.values().sum();
        let least_targeted = self.recent_messages.iter().min_by_key(target_count)?;
        (target_count(&least_targeted) * self.target_counts.len() as u64 <= total_count).then_some(least_targeted)
    }
}

/// Extracts the variant names from a frame's JSON, meaning the alphabetic keys that start with a capital letter. String
/// values are ignored, because they can contain arbitrary data.
fn extract_variant_names(body: &[u8]) -> Vec<&[u8]> {
    let parts_between_quotes: Vec<&[u8]> = body.split(|byte| *byte == b'"').collect();
    let keys =
        parts_between_quotes.windows(2).skip(1).step_by(2).filter(|pair| pair[1].starts_with(b":")).map(|pair| pair[0]);
    let is_variant_name =
        |word: &&[u8]| word.first().is_some_and(u8::is_ascii_uppercase) && word.iter().all(u8::is_ascii_alphabetic);
    keys.filter(is_variant_name).take(MAX_NAMES_PER_KIND).collect()
}

/// Extracts the Redis commands from a segment, meaning the lines that consist of capital letters.
fn extract_redis_commands(segment: &[u8]) -> Vec<&[u8]> {
    let lines = segment.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii_end);
    lines.filter(|line| line.len() > 1 && line.iter().all(u8::is_ascii_uppercase)).take(MAX_NAMES_PER_KIND).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::net::frame::encode;

    #[test]
    fn rare_and_common_kinds_are_targeted_equally_often() {
        let (traffic, [node_a, node_b]) = (TrafficTracker::default(), ["a", "b"].map(Arc::from));
        let [heartbeat, vote] = [r#"{"Ask":[1,"Beat"]}"#, r#"{"Ask":[7,{"Vote":{"term":3}}]}"#]
            .map(|body| encode(&serde_json::from_str::<serde_json::Value>(body).expect("the text is valid JSON")));
        traffic.record_frame(&node_a, &node_b, &vote);
        assert_eq!(traffic.least_targeted_message(), None, "traffic was not being observed yet");
        traffic.reset_recent_messages();
        let mut counts_by_kind = [0, 0];
        for round in 0..100 {
            traffic.reset_recent_messages();
            traffic.record_frame(&node_a, &node_b, &heartbeat);
            if round % 10 == 0 {
                traffic.record_frame(&node_b, &node_a, &vote);
            }
            if let Some((from, _)) = traffic.least_targeted_message() {
                counts_by_kind[usize::from(from == "b")] += 1;
                traffic.mark_targeted();
            }
        }
        assert!(counts_by_kind.iter().all(|count| (9..=11).contains(count)), "{counts_by_kind:?}");
    }

    #[test]
    fn messages_to_clients_are_never_targeted() {
        let (traffic, [node, clients, redis]) =
            (TrafficTracker::default(), ["n1", "clients", REDIS_HOST].map(Arc::from));
        traffic.reset_recent_messages();
        traffic.record_segment(&node, &clients, b"HTTP/1.1 201 Created\r\n\r\nFZKQAB");
        assert_eq!(traffic.least_targeted_message(), None);
        traffic.record_segment(&node, &redis, b"*1\r\n$5\r\nMULTI\r\n");
        assert_eq!(traffic.least_targeted_message(), Some(("n1".to_owned(), REDIS_HOST.to_owned())));
    }

    #[test]
    fn kind_contains_protocol_names_but_not_payload_data() {
        let join_names = |names: Vec<&[u8]>| String::from_utf8(names.join(&b' ')).expect("the names are ASCII");
        assert_eq!(
            join_names(extract_variant_names(br#"{"Ask":[7,{"Write":[["n1",3],{"Claim":{"code":"Abcdef"}}]}]}"#)),
            "Ask Write Claim"
        );
        assert_eq!(join_names(extract_variant_names(br#"{"Reply":[7,{"Found":{"Ok":"Aa"}}]}"#)), "Reply Found Ok");
        assert_eq!(join_names(extract_variant_names(br#"{"Ask":[1,"Beat"]}"#)), "Ask");
        let segment = b"*1\r\n$5\r\nMULTI\r\n*2\r\n$4\r\nINCR\r\n$6\r\nlink:A\r\n*1\r\n$4\r\nEXEC\r\n";
        assert_eq!(join_names(extract_redis_commands(segment)), "MULTI INCR EXEC");
        for non_command in [&b"GET /Abc HTTP/1.1\r\nHost: n1\r\n\r\n"[..], b"+OK\r\n", b"$2\r\n17\r\n"] {
            assert_eq!(extract_redis_commands(non_command), Vec::<&[u8]>::new());
        }
    }
}
