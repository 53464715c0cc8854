//! What nodes say to one another, by its kind: so that a fault can come between two steps of a protocol of which it knows nothing.
//!
//! The kind of a message is the names in it: `Ask`, `Prepare` in a commit protocol, `Ask`, `Consensus`, `Vote` in an election; of
//! what is sent to Redis the commands. Most messages are of two or three kinds, and what is rare is where a protocol is in the middle
//! of something. So who asks for a message to hit gets one of the kinds that were hit least.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use super::frame::HEAD_BYTES;
use crate::node::REDIS;

/// So many names make a kind, and are looked for in so many bytes.
const NAMES: usize = 4;
const LOOKED_AT_BYTES: usize = 300;

/// What crosses the links; clones are the same.
#[derive(Clone, Debug, Default)]
pub struct Traffic {
    /// Whether anybody wants to know: what nobody looks at costs nothing.
    is_watched: Arc<AtomicBool>,
    state: Arc<Mutex<State>>,
}

#[derive(Debug, Default)]
struct State {
    /// How often a message of each kind that was seen was hit.
    hits: BTreeMap<u32, u64>,
    /// What was sent since the last look.
    sent: Vec<Sent>,
}

#[derive(Clone, Debug)]
struct Sent {
    from: Arc<str>,
    to: Arc<str>,
    kind: u32,
}

impl Traffic {
    /// A message that was just sent, of a kind that was hit no more often than others: its sender and its receiver.
    pub fn seldom_hit(&self) -> Option<(String, String)> {
        self.state().seldom_hit().map(|sent| (sent.from.to_string(), sent.to.to_string()))
    }

    /// The message of [`Traffic::seldom_hit`] is hit.
    pub fn hit(&self) {
        let mut state = self.state();
        if let Some(kind) = state.seldom_hit().map(|sent| sent.kind) {
            *state.hits.entry(kind).or_default() += 1;
        }
    }

    /// What was sent so far is old; from now on what is sent is noted.
    pub fn look_again(&self) {
        self.is_watched.store(true, Ordering::Relaxed);
        self.state().sent.clear();
    }

    /// Notes a frame.
    pub(crate) fn note_frame(&self, from: &Arc<str>, to: &Arc<str>, frame: &[u8]) {
        if self.is_watched.load(Ordering::Relaxed) {
            let body = &frame[HEAD_BYTES.min(frame.len())..frame.len().min(LOOKED_AT_BYTES)];
            self.note(from, to, &names(body));
        }
    }

    /// Notes a segment of a stream without frames, if there are commands to Redis in it. What goes to a client may look like one: the
    /// code of a link can be six capital letters.
    pub(crate) fn note_segment(&self, from: &Arc<str>, to: &Arc<str>, segment: &[u8]) {
        if **to == *REDIS && self.is_watched.load(Ordering::Relaxed) {
            let commands = commands(&segment[..segment.len().min(LOOKED_AT_BYTES)]);
            if !commands.is_empty() {
                self.note(from, to, &commands);
            }
        }
    }

    /// Notes a packet from the program of one node to that of another. Its protocol is not known: packets of about the same size are of
    /// one kind.
    pub(crate) fn note_packet(&self, from: &Arc<str>, to: &Arc<str>, size_bytes: usize) {
        if self.is_watched.load(Ordering::Relaxed)
            && let Some(half_octave) = size_bytes.saturating_pow(2).checked_ilog2()
        {
            self.note(from, to, &[&half_octave.to_le_bytes()]);
        }
    }

    fn note(&self, from: &Arc<str>, to: &Arc<str>, names: &[&[u8]]) {
        let mut hasher = crc32fast::Hasher::new();
        for name in names {
            hasher.update(name);
        }
        let kind = hasher.finalize();
        let mut state = self.state();
        state.hits.entry(kind).or_default();
        state.sent.push(Sent { from: from.clone(), to: to.clone(), kind });
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("the mutex is not poisoned")
    }
}

impl State {
    fn seldom_hit(&self) -> Option<&Sent> {
        let hits = |sent: &&Sent| self.hits.get(&sent.kind).copied().unwrap_or(0);
        let all: u64 = self.hits.values().sum();
        let least = self.sent.iter().min_by_key(hits)?;
        (hits(&least) * self.hits.len() as u64 <= all).then_some(least)
    }
}

/// The names in a frame's JSON: keys of letters that begin with a capital one. Other texts may be anything.
fn names(body: &[u8]) -> Vec<&[u8]> {
    let quoted: Vec<&[u8]> = body.split(|byte| *byte == b'"').collect();
    let keys = quoted.windows(2).skip(1).step_by(2).filter(|two| two[1].starts_with(b":")).map(|two| two[0]);
    let is_name =
        |word: &&[u8]| word.first().is_some_and(u8::is_ascii_uppercase) && word.iter().all(u8::is_ascii_alphabetic);
    keys.filter(is_name).take(NAMES).collect()
}

/// The commands to Redis in a segment: lines of capital letters.
fn commands(segment: &[u8]) -> Vec<&[u8]> {
    let lines = segment.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii_end);
    lines.filter(|line| line.len() > 1 && line.iter().all(u8::is_ascii_uppercase)).take(NAMES).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::net::frame::encode;

    #[test]
    fn what_is_rare_is_hit_as_often_as_what_is_common() {
        let (traffic, [a, b]) = (Traffic::default(), ["a", "b"].map(Arc::from));
        let [beat, vote] = [r#"{"Ask":[1,"Beat"]}"#, r#"{"Ask":[7,{"Vote":{"term":3}}]}"#]
            .map(|body| encode(&serde_json::from_str::<serde_json::Value>(body).expect("the text is valid JSON")));
        traffic.note_frame(&a, &b, &vote);
        assert_eq!(traffic.seldom_hit(), None, "traffic was not being observed yet");
        traffic.look_again();
        let mut hits = [0, 0];
        for nth in 0..100 {
            traffic.look_again();
            traffic.note_frame(&a, &b, &beat);
            if nth % 10 == 0 {
                traffic.note_frame(&b, &a, &vote);
            }
            if let Some((from, _)) = traffic.seldom_hit() {
                hits[usize::from(from == "b")] += 1;
                traffic.hit();
            }
        }
        assert!(hits.iter().all(|hits| (9..=11).contains(hits)), "{hits:?}");
    }

    #[test]
    fn a_client_is_never_an_end_of_what_is_hit() {
        let (traffic, [node, clients, redis]) = (Traffic::default(), ["n1", "clients", REDIS].map(Arc::from));
        traffic.look_again();
        traffic.note_segment(&node, &clients, b"HTTP/1.1 201 Created\r\n\r\nFZKQAB");
        assert_eq!(traffic.seldom_hit(), None);
        traffic.note_segment(&node, &redis, b"*1\r\n$5\r\nMULTI\r\n");
        assert_eq!(traffic.seldom_hit(), Some(("n1".to_owned(), REDIS.to_owned())));
    }

    #[test]
    fn the_names_are_those_of_the_protocol_and_not_of_what_it_is_about() {
        let joined = |names: Vec<&[u8]>| String::from_utf8(names.join(&b' ')).expect("the names are ASCII");
        assert_eq!(
            joined(names(br#"{"Ask":[7,{"Write":[["n1",3],{"Claim":{"code":"Abcdef"}}]}]}"#)),
            "Ask Write Claim"
        );
        assert_eq!(joined(names(br#"{"Reply":[7,{"Found":{"Ok":"Aa"}}]}"#)), "Reply Found Ok");
        assert_eq!(joined(names(br#"{"Ask":[1,"Beat"]}"#)), "Ask");
        let segment = b"*1\r\n$5\r\nMULTI\r\n*2\r\n$4\r\nINCR\r\n$6\r\nlink:A\r\n*1\r\n$4\r\nEXEC\r\n";
        assert_eq!(joined(commands(segment)), "MULTI INCR EXEC");
        for other in [&b"GET /Abc HTTP/1.1\r\nHost: n1\r\n\r\n"[..], b"+OK\r\n", b"$2\r\n17\r\n"] {
            assert_eq!(commands(other), Vec::<&[u8]>::new());
        }
    }
}
