//! Checks that sends and polls move forward in their logs, both within an operation and between consecutive operations
//! of a process.
//!
//! A consumer resumes where its last successful operation ended. Polls in failed or indeterminate operations are rolled
//! back. A consumer that reassigns its keys loses its position in the keys that it drops.

use std::collections::BTreeMap;

use crate::{Evidence, Kind};

use super::Findings;
use super::offsets::{LogEntry, OffsetIndex, Succession, describe};
use super::traffic::{MessageRef, Traffic, Txn};

/// Maps each log's key to its last `(message, transaction)`.
type LastMessages = BTreeMap<u32, (u32, u32)>;

/// Two consecutive messages, each as `(message, transaction)`.
#[derive(Clone, Copy)]
struct MessagePair {
    before: (u32, u32),
    after: (u32, u32),
}

/// The anomaly names for skipping messages and for moving backward. `skip` is `None` if skipping is legal.
struct AnomalyNames {
    skip: Option<&'static str>,
    backward: &'static str,
}

const WITHIN_POLLS: AnomalyNames = AnomalyNames { skip: Some("int-poll-skip"), backward: "int-nonmonotonic-poll" };
// Sends may skip offsets, because concurrent sends from other processes can come in between.
const WITHIN_SENDS: AnomalyNames = AnomalyNames { skip: None, backward: "int-nonmonotonic-send" };
const BETWEEN_POLLS: AnomalyNames = AnomalyNames { skip: Some("poll-skip"), backward: "nonmonotonic-poll" };
const BETWEEN_SENDS: AnomalyNames = AnomalyNames { skip: None, backward: "nonmonotonic-send" };

/// Checks each pair of consecutive messages within an operation.
pub(super) fn check_within_operations(traffic: &Traffic<'_>, offsets: &OffsetIndex, findings: &mut Findings) {
    for (txn_id, txn) in (0..).zip(&traffic.txns) {
        for (mentions, names) in [(&txn.polls, WITHIN_POLLS), (&txn.sends, WITHIN_SENDS)] {
            let mut last_messages = LastMessages::new();
            for message in mentions.iter().map(|mention| mention.message) {
                let key = traffic.messages[message as usize].key;
                let before = last_messages.insert(key, (message, txn_id));
                if let Some(before) = before.filter(|_| !txn.rebalanced.contains(&key)) {
                    check_pair(traffic, offsets, &names, MessagePair { before, after: (message, txn_id) }, findings);
                }
            }
        }
    }
}

/// The last messages that a process polled and sent.
#[derive(Default)]
struct Consumer {
    last_polled: LastMessages,
    last_sent: LastMessages,
}

/// Checks that each operation continues where the same process's previous operation ended. Polls are not checked if the
/// system assigns the keys (`system_assigns_keys`).
pub(super) fn check_between_operations(
    traffic: &Traffic<'_>,
    offsets: &OffsetIndex,
    system_assigns_keys: bool,
    findings: &mut Findings,
) {
    let mut consumers: BTreeMap<u64, Consumer> = BTreeMap::new();
    for (txn_id, txn) in (0..).zip(&traffic.txns) {
        let consumer = consumers.entry(txn.process).or_default();
        if let Some(assigned_keys) = &txn.assigned_keys {
            consumer.last_polled.retain(|key, _| assigned_keys.contains(key));
            consumer.last_sent.retain(|key, _| assigned_keys.contains(key));
        }
        let mut check_continuity = |last_messages: &LastMessages, mentions: &[MessageRef], names: &AnomalyNames| {
            for (key, message) in first_message_per_log(traffic, mentions) {
                if let Some(before) = last_messages.get(&key) {
                    check_pair(
                        traffic,
                        offsets,
                        names,
                        MessagePair { before: *before, after: (message, txn_id) },
                        findings,
                    );
                }
            }
        };
        if !system_assigns_keys {
            check_continuity(&consumer.last_polled, &txn.polls, &BETWEEN_POLLS);
        }
        if txn.outcome != Kind::Fail {
            check_continuity(&consumer.last_sent, &txn.sends, &BETWEEN_SENDS);
        }
        consumer.advance(traffic, txn, txn_id);
    }
}

impl Consumer {
    fn advance(&mut self, traffic: &Traffic<'_>, txn: &Txn, txn_id: u32) {
        let key = |mention: &MessageRef| traffic.messages[mention.message as usize].key;
        if txn.outcome == Kind::Ok {
            self.last_polled.extend(txn.polls.iter().map(|polled| (key(polled), (polled.message, txn_id))));
        }
        if txn.outcome != Kind::Fail {
            self.last_sent.extend(txn.sends.iter().map(|sent| (key(sent), (sent.message, txn_id))));
        }
    }
}

/// Returns the first message in `mentions` for each log.
fn first_message_per_log(traffic: &Traffic<'_>, mentions: &[MessageRef]) -> BTreeMap<u32, u32> {
    let mut first_messages = BTreeMap::new();
    for mention in mentions {
        first_messages.entry(traffic.messages[mention.message as usize].key).or_insert(mention.message);
    }
    first_messages
}

fn check_pair(
    traffic: &Traffic<'_>,
    offsets: &OffsetIndex,
    names: &AnomalyNames,
    pair: MessagePair,
    findings: &mut Findings,
) {
    let log = traffic.log(pair.after.0);
    match (offsets.succession(pair.before.0, pair.after.0), names.skip) {
        (Succession::Backward, _) => findings.add(names.backward, log, || order_evidence(traffic, offsets, pair, None)),
        (Succession::Skips(skipped), Some(skip)) => {
            findings.add(skip, log, || order_evidence(traffic, offsets, pair, Some(skipped)));
        }
        _ => {}
    }
}

/// Builds the evidence for a pair. `skipped` is the entry that was skipped. If it is `None`, the second message repeats
/// or precedes the first.
fn order_evidence(
    traffic: &Traffic<'_>,
    offsets: &OffsetIndex,
    pair: MessagePair,
    skipped: Option<LogEntry>,
) -> Evidence {
    let ((before, earlier), (after, later)) = (pair.before, pair.after);
    let index_of = |txn: u32| traffic.index(txn);
    let (log, first_value, second_value) = (traffic.log(after), traffic.value(before), traffic.value(after));
    let is_sent = traffic.txns[later as usize].sends.iter().any(|sent| sent.message == after);
    let verb = if is_sent { "sent" } else { "polled" };
    let origin_note = if earlier == later {
        String::new()
    } else {
        format!(" (the last message that #{} {verb})", index_of(earlier))
    };
    let problem = match skipped {
        Some(skipped) => format!("skips {} at offset {}", traffic.value(skipped.message), skipped.offset),
        None if before == after => "repeats the same message".to_owned(),
        None => "goes backward in the log".to_owned(),
    };
    let entries =
        [before, after].into_iter().filter_map(|message| Some(offsets.first_and_last(message)?.0)).chain(skipped);
    let mut entries: Vec<LogEntry> = entries.collect();
    crate::sort::by_key(&mut entries, |entry| entry.offset);
    entries.dedup();
    Evidence {
        summary: format!(
            "#{} {verb} {second_value} in {log} after {first_value}{origin_note}, which {problem}",
            index_of(later)
        ),
        operations: entries.iter().map(|entry| entry.reported_by).chain([earlier, later]).map(index_of).collect(),
        steps: entries.into_iter().map(|entry| describe(traffic, entry)).collect(),
        culprit: Some(index_of(later)),
        ..Evidence::default()
    }
}
