//! What nodes say to one another, by its kind: so that a fault can come between two steps of a protocol of which it knows nothing.
//!
//! The kind of a message is the names in it: `Ask`, `Prepare` in a commit protocol, `Ask`, `Consensus`, `Vote` in an election; of
//! what is sent to Redis the commands. Most messages are of two or three kinds, and what is rare is where a protocol is in the middle
//! of something. So who asks for a message to hit gets one of the kinds that were hit least.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use super::frame::HEADER_BYTES;
use crate::node::REDIS;

/// So many names make a kind, and are looked for in so many bytes.
const MAX_NAMES_PER_KIND: usize = 4;
const MAX_SCAN_BYTES: usize = 300;

/// What crosses the links; clones are the same.
#[derive(Clone, Debug, Default)]
pub struct Traffic {
    /// Whether anybody wants to know: what nobody looks at costs nothing.
    is_tracking: Arc<AtomicBool>,
    state: Arc<Mutex<State>>,
}

#[derive(Debug, Default)]
struct State {
    /// How often a message of each kind that was seen was hit.
    target_counts: BTreeMap<u32, u64>,
    /// What was sent since the last look.
    recent_messages: Vec<SentMessage>,
}

#[derive(Clone, Debug)]
struct SentMessage {
    from: Arc<str>,
    to: Arc<str>,
    kind: u32,
}

impl Traffic {
    /// A message that was just sent, of a kind that was hit no more often than others: its sender and its receiver.
    pub fn least_targeted_message(&self) -> Option<(String, String)> {
        self.state().least_targeted_message().map(|message| (message.from.to_string(), message.to.to_string()))
    }

    /// The message of [`Traffic::least_targeted_message`] is hit.
    pub fn mark_targeted(&self) {
        let mut state = self.state();
        if let Some(kind) = state.least_targeted_message().map(|message| message.kind) {
            *state.target_counts.entry(kind).or_default() += 1;
        }
    }

    /// What was sent so far is old; from now on what is sent is noted.
    pub fn reset_recent_messages(&self) {
        self.is_tracking.store(true, Ordering::Relaxed);
        self.state().recent_messages.clear();
    }

    /// Notes a frame.
    pub(crate) fn record_frame(&self, from: &Arc<str>, to: &Arc<str>, frame: &[u8]) {
        if self.is_tracking.load(Ordering::Relaxed) {
            let body = &frame[HEADER_BYTES.min(frame.len())..frame.len().min(MAX_SCAN_BYTES)];
            self.record_message(from, to, &extract_variant_names(body));
        }
    }

    /// Notes a segment of a stream without frames, if there are commands to Redis in it. What goes to a client may look like one: the
    /// code of a link can be six capital letters.
    pub(crate) fn record_segment(&self, from: &Arc<str>, to: &Arc<str>, segment: &[u8]) {
        if **to == *REDIS && self.is_tracking.load(Ordering::Relaxed) {
            let commands = extract_redis_commands(&segment[..segment.len().min(MAX_SCAN_BYTES)]);
            if !commands.is_empty() {
                self.record_message(from, to, &commands);
            }
        }
    }

    /// Notes a packet from the program of one node to that of another. Its protocol is not known: packets of about the same size are of
    /// one kind.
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
        let mut state = self.state();
        state.target_counts.entry(kind).or_default();
        state.recent_messages.push(SentMessage { from: from.clone(), to: to.clone(), kind });
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("the mutex is not poisoned")
    }
}

impl State {
    fn least_targeted_message(&self) -> Option<&SentMessage> {
        let target_count = |message: &&SentMessage| self.target_counts.get(&message.kind).copied().unwrap_or(0);
        let total_count: u64 = self.target_counts.values().sum();
        let least_targeted = self.recent_messages.iter().min_by_key(target_count)?;
        (target_count(&least_targeted) * self.target_counts.len() as u64 <= total_count).then_some(least_targeted)
    }
}

/// The names in a frame's JSON: keys of letters that begin with a capital one. Other texts may be anything.
fn extract_variant_names(body: &[u8]) -> Vec<&[u8]> {
    let quoted: Vec<&[u8]> = body.split(|byte| *byte == b'"').collect();
    let keys = quoted.windows(2).skip(1).step_by(2).filter(|pair| pair[1].starts_with(b":")).map(|pair| pair[0]);
    let is_name =
        |word: &&[u8]| word.first().is_some_and(u8::is_ascii_uppercase) && word.iter().all(u8::is_ascii_alphabetic);
    keys.filter(is_name).take(MAX_NAMES_PER_KIND).collect()
}

/// The commands to Redis in a segment: lines of capital letters.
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
        let (traffic, [a, b]) = (Traffic::default(), ["a", "b"].map(Arc::from));
        let [heartbeat, vote] = [r#"{"Ask":[1,"Beat"]}"#, r#"{"Ask":[7,{"Vote":{"term":3}}]}"#]
            .map(|body| encode(&serde_json::from_str::<serde_json::Value>(body).expect("the text is valid JSON")));
        traffic.record_frame(&a, &b, &vote);
        assert_eq!(traffic.least_targeted_message(), None, "traffic was not being observed yet");
        traffic.reset_recent_messages();
        let mut target_counts = [0, 0];
        for round in 0..100 {
            traffic.reset_recent_messages();
            traffic.record_frame(&a, &b, &heartbeat);
            if round % 10 == 0 {
                traffic.record_frame(&b, &a, &vote);
            }
            if let Some((from, _)) = traffic.least_targeted_message() {
                target_counts[usize::from(from == "b")] += 1;
                traffic.mark_targeted();
            }
        }
        assert!(target_counts.iter().all(|target_counts| (9..=11).contains(target_counts)), "{target_counts:?}");
    }

    #[test]
    fn messages_to_clients_are_never_targeted() {
        let (traffic, [node, clients, redis]) = (Traffic::default(), ["n1", "clients", REDIS].map(Arc::from));
        traffic.reset_recent_messages();
        traffic.record_segment(&node, &clients, b"HTTP/1.1 201 Created\r\n\r\nFZKQAB");
        assert_eq!(traffic.least_targeted_message(), None);
        traffic.record_segment(&node, &redis, b"*1\r\n$5\r\nMULTI\r\n");
        assert_eq!(traffic.least_targeted_message(), Some(("n1".to_owned(), REDIS.to_owned())));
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
