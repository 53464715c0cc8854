//! Checks that sends and polls move forward in their logs, both within an operation and between consecutive operations
//! of a process.
//!
//! A consumer resumes where its last successful operation ended. Polls in failed or indeterminate operations are rolled
//! back. A consumer that reassigns its keys loses its position in the keys that it drops.

use std::collections::BTreeMap;

use crate::{Evidence, Kind};

use super::Findings;
use super::offsets::{LogEntry, OffsetIndex, RelativePosition, describe_entry};
use super::traffic::{MessageRef, ParsedHistory, Txn};

/// Maps each log's key to its last `(message, transaction)`.
type LastMessages = BTreeMap<u32, (u32, u32)>;

/// Two consecutive messages, each as `(message, transaction)`.
type MessagePair = [(u32, u32); 2];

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
pub(super) fn check_within_operations(traffic: &ParsedHistory<'_>, offsets: &OffsetIndex, findings: &mut Findings) {
    for (txn_id, txn) in (0..).zip(&traffic.txns) {
        for (message_refs, names) in [(&txn.polls, WITHIN_POLLS), (&txn.sends, WITHIN_SENDS)] {
            let mut last_messages = LastMessages::new();
            for message in message_refs.iter().map(|message_ref| message_ref.message) {
                let key = traffic.key_id(message);
                let previous = last_messages.insert(key, (message, txn_id));
                if let Some(previous) = previous.filter(|_| !txn.rebalanced_keys.contains(&key)) {
                    check_pair(traffic, offsets, &names, [previous, (message, txn_id)], findings);
                }
            }
        }
    }
}

/// The last messages that a process polled and sent.
#[derive(Default)]
struct ProcessPosition {
    last_polled: LastMessages,
    last_sent: LastMessages,
}

/// Checks that each operation continues where the same process's previous operation ended. Polls are not checked if the
/// system assigns the keys (`system_assigns_keys`).
pub(super) fn check_between_operations(
    traffic: &ParsedHistory<'_>,
    offsets: &OffsetIndex,
    system_assigns_keys: bool,
    findings: &mut Findings,
) {
    let mut positions: BTreeMap<u64, ProcessPosition> = BTreeMap::new();
    for (txn_id, txn) in (0..).zip(&traffic.txns) {
        let position = positions.entry(txn.process).or_default();
        if let Some(assigned_keys) = &txn.assigned_keys {
            position.last_polled.retain(|key, _| assigned_keys.contains(key));
            position.last_sent.retain(|key, _| assigned_keys.contains(key));
        }
        let mut check_continuity = |last_messages: &LastMessages, message_refs: &[MessageRef], names: &AnomalyNames| {
            for (key, message) in first_message_per_log(traffic, message_refs) {
                if let Some(before) = last_messages.get(&key) {
                    check_pair(traffic, offsets, names, [*before, (message, txn_id)], findings);
                }
            }
        };
        if !system_assigns_keys {
            check_continuity(&position.last_polled, &txn.polls, &BETWEEN_POLLS);
        }
        if txn.outcome != Kind::Fail {
            check_continuity(&position.last_sent, &txn.sends, &BETWEEN_SENDS);
        }
        position.advance(traffic, txn, txn_id);
    }
}

impl ProcessPosition {
    fn advance(&mut self, traffic: &ParsedHistory<'_>, txn: &Txn, txn_id: u32) {
        let key = |message_ref: &MessageRef| traffic.key_id(message_ref.message);
        if txn.outcome == Kind::Ok {
            self.last_polled.extend(txn.polls.iter().map(|polled| (key(polled), (polled.message, txn_id))));
        }
        if txn.outcome != Kind::Fail {
            self.last_sent.extend(txn.sends.iter().map(|sent| (key(sent), (sent.message, txn_id))));
        }
    }
}

/// Returns the first message in `message_refs` for each log.
fn first_message_per_log(traffic: &ParsedHistory<'_>, message_refs: &[MessageRef]) -> BTreeMap<u32, u32> {
    let mut first_messages = BTreeMap::new();
    for message_ref in message_refs {
        first_messages.entry(traffic.key_id(message_ref.message)).or_insert(message_ref.message);
    }
    first_messages
}

fn check_pair(
    traffic: &ParsedHistory<'_>,
    offsets: &OffsetIndex,
    names: &AnomalyNames,
    pair: MessagePair,
    findings: &mut Findings,
) {
    let [before, after] = pair.map(|(message, _)| message);
    let log = traffic.log_key(after);
    match (offsets.relative_position(before, after), names.skip) {
        (RelativePosition::Backward, _) => {
            findings.add(names.backward, log, || order_evidence(traffic, offsets, pair, None));
        }
        (RelativePosition::Skips(skipped), Some(skip)) => {
            findings.add(skip, log, || order_evidence(traffic, offsets, pair, Some(skipped)));
        }
        _ => {}
    }
}

/// Builds the evidence for a pair. `skipped` is the entry that was skipped. If it is `None`, the second message repeats
/// or precedes the first.
fn order_evidence(
    traffic: &ParsedHistory<'_>,
    offsets: &OffsetIndex,
    pair: MessagePair,
    skipped: Option<LogEntry>,
) -> Evidence {
    let [(first_message, first_txn), (second_message, second_txn)] = pair;
    let index_of = |txn: u32| traffic.history_index(txn);
    let (log, first_value, second_value) =
        (traffic.log_key(second_message), traffic.message_value(first_message), traffic.message_value(second_message));
    let is_sent = traffic.txns[second_txn as usize].sends.iter().any(|sent| sent.message == second_message);
    let verb = if is_sent { "sent" } else { "polled" };
    let origin_note = if first_txn == second_txn {
        String::new()
    } else {
        format!(" (the last message that #{} {verb})", index_of(first_txn))
    };
    let problem = match skipped {
        Some(skipped) => format!("skips {} at offset {}", traffic.message_value(skipped.message), skipped.offset),
        None if first_message == second_message => "repeats the same message".to_owned(),
        None => "goes backward in the log".to_owned(),
    };
    let entries = [first_message, second_message]
        .into_iter()
        .filter_map(|message| Some(offsets.first_and_last(message)?.0))
        .chain(skipped);
    let mut entries: Vec<LogEntry> = entries.collect();
    crate::sort::by_key(&mut entries, |entry| entry.offset);
    entries.dedup();
    Evidence {
        summary: format!(
            "#{} {verb} {second_value} in {log} after {first_value}{origin_note}, which {problem}",
            index_of(second_txn)
        ),
        operations: entries
            .iter()
            .map(|entry| entry.reported_by)
            .chain([first_txn, second_txn])
            .map(index_of)
            .collect(),
        steps: entries.into_iter().map(|entry| describe_entry(traffic, entry)).collect(),
        culprit: Some(index_of(second_txn)),
        ..Evidence::default()
    }
}
