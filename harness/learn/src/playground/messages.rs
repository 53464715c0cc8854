//! Labels the network messages of a run. The recording has only their bytes, so a label comes from the decoded text.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::Serialize;

use super::timeline::Values;
use super::urls;
use crate::lessons::playback::{display_name, to_millis};
use crate::report::context::ReportContext;
use crate::report::message_trace::{self, DeliveryOutcome, host_name};

const HEARTBEAT: &str = "heartbeat";
const GOSSIP: &str = "gossip";
const CONNECT: &str = "connect";
const COUNT_VISIT: &str = "count visit";
const ACK: &str = "ack";
const OK: &str = "ok";
const REPLY: &str = "reply";

/// The labels of the background traffic.
const ROUTINE_LABELS: [&str; 5] = ["hello", HEARTBEAT, GOSSIP, CONNECT, COUNT_VISIT];

/// Phrases of a decoded message, and the label of a message that has all of them. The first matching row applies.
const LABELS: &[(&[&str], &str)] = &[
    // HTTP
    (&["POST /ping"], "ping"),
    (&["POST /", "alias="], "claim"),
    (&["POST /"], "create"),
    (&["PUT /"], "update"),
    (&["GET /count"], "count"),
    (&["GET /"], "read"),
    (&["HEAD /"], "read"),
    (&["→ 200"], OK),
    (&["→ 201"], OK),
    (&["→ 404"], "not found"),
    (&["→ 409"], "rejected"),
    (&["→ 501"], "error"),
    (&["→ 503"], "error"),
    // Raft
    (&["consensus vote", "granted yes"], "vote: yes"),
    (&["consensus vote", "granted no"], "vote: no"),
    (&["consensus vote", "trial yes"], "pre-vote?"),
    (&["consensus vote"], "vote?"),
    (&["consensus appended"], ACK),
    (&["consensus missing"], "log differs"),
    (&["entries nothing"], HEARTBEAT),
    (&["consensus append"], "append"),
    (&["NotLeader"], "not leader"),
    (&["client "], "forward"),
    // Redis, its replicas and its caches
    (&["replicate "], "replicate"),
    (&["execute "], "forward"),
    (&["is down "], "primary down?"),
    (&["agreed yes"], "yes"),
    (&["agreed no"], "no"),
    (&["not primary"], "not primary"),
    (&["hello epoch"], HEARTBEAT),
    (&["→ at "], ACK),
    (&["CLIENT "], CONNECT),
    (&["SET "], "SET"),
    (&["GET "], "GET"),
    (&["INCR redirects:"], COUNT_VISIT),
    (&["→ redirects "], HEARTBEAT),
    (&["fill "], "cache"),
    (&["forget "], "invalidate"),
    (&["look up "], "read"),
    // Quorums and CRDTs
    (&["held nothing"], "not found"),
    (&["→ held "], "has"),
    (&["seen "], GOSSIP),
    // Transactions
    (&["ask commit"], "prepare"),
    (&["do commit"], "commit"),
    (&["pre commit"], "pre-commit"),
    (&["what happened"], "outcome?"),
    (&["send table"], "copy data"),
    (&["add active"], "join"),
    (&["run "], "forward"),
    (&["VoteYes"], "yes"),
    (&["VoteNo"], "no"),
    (&["Granted"], "locked"),
    (&["ping incarnation"], HEARTBEAT),
    (&["→ pong "], HEARTBEAT),
    // Several designs
    (&["AskCount"], "count?"),
    (&["beat "], HEARTBEAT),
    (&["Life"], CONNECT),
    (&["Done"], OK),
    (&["→ OK"], OK),
    (&["Stored"], OK),
    (&["Noted"], OK),
    (&["Taken"], OK),
    (&["Committed"], OK),
];

/// A message in the diagram. Times are in milliseconds.
#[derive(Serialize)]
pub(super) struct Message {
    from: String,
    to: String,
    sent: u64,
    /// The time at which the message arrived, or would have arrived.
    ends: u64,
    /// The latency of the link without faults.
    takes: u64,
    lost: bool,
    /// The page that the message carries.
    value: Option<usize>,
    word: String,
    /// Whether the message is background traffic, which the diagram draws faintly.
    is_routine: bool,
}

/// Returns the messages that were sent in `period_ms`.
pub(super) fn collect(context: &ReportContext<'_>, values: &Values, period_ms: &Range<u64>) -> Vec<Message> {
    let traces = message_trace::trace_messages(context, |sent_at, _| period_ms.contains(&to_millis(sent_at)));
    let mut messages = Vec::new();
    let mut routine_by_link = BTreeMap::new();

    for trace in &traces {
        // A connection attempt matters only if it fails, because the request then never appears.
        let lost = trace.outcome == DeliveryOutcome::Lost;
        if trace.is_connection_attempt() && !lost {
            continue;
        }

        let text = trace.text().replace("%2F", "/").replace("%3A", ":");
        let value = urls::last_page(&text).and_then(|page| values.position(&page));
        let word = if trace.is_connection_attempt() { CONNECT.to_owned() } else { label(&text) };

        let answers_routine =
            [ACK, REPLY].contains(&word.as_str()) && routine_by_link.get(&(trace.to, trace.from)) != Some(&false);
        let is_routine = value.is_none() && (answers_routine || ROUTINE_LABELS.contains(&word.as_str()));
        routine_by_link.insert((trace.from, trace.to), is_routine);

        let latency = message_trace::latency(context, trace.from, trace.to);
        messages.push(Message {
            from: display_name(host_name(context, trace.from)),
            to: display_name(host_name(context, trace.to)),
            sent: to_millis(trace.sent_at),
            ends: to_millis(trace.arrival_time().unwrap_or(trace.sent_at + latency)),
            takes: to_millis(latency),
            lost,
            value,
            word,
            is_routine,
        });
    }
    messages
}

/// Returns the label from the table, or else the name of the request.
fn label(text: &str) -> String {
    let count = ["count ", "→ number ", "→ 200 "].iter().find_map(|prefix| text.strip_prefix(prefix));
    if let Some(count) = count.filter(|count| count.parse::<u64>().is_ok()) {
        return format!("count {count}");
    }

    // A page, such as `Done`, must not select a label.
    let has_phrase = |phrase: &&str| text.match_indices(phrase).any(|(offset, _)| !text[..offset].ends_with('/'));
    if let Some((_, label)) = LABELS.iter().find(|(phrases, _)| phrases.iter().all(has_phrase)) {
        return (*label).to_owned();
    }

    let first_word = text.split(' ').next().unwrap_or_default();
    let is_name = first_word != "nothing" && !first_word.is_empty() && first_word.chars().all(char::is_alphabetic);
    if is_name { first_word } else { REPLY }.to_owned()
}
