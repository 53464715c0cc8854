//! Checks the delivery of each message: whether it was polled without taking effect, appears at two offsets, or was
//! lost.

use std::collections::BTreeSet;

use crate::{Evidence, Kind};

use super::Findings;
use super::offsets::{LogEntry, OffsetIndex, describe_entry, message_ids};
use super::traffic::ParsedHistory;

/// Reports polled messages that were never sent, whose send failed, or that the polling transaction itself had not yet
/// committed.
pub(super) fn check_invalid_polls(traffic: &ParsedHistory<'_>, findings: &mut Findings) {
    for message in message_ids(traffic) {
        let message_info = &traffic.messages[message as usize];
        let (log, value) = (traffic.log_key(message), message_info.value);
        let index_of = |txn: u32| traffic.history_index(txn);
        let has_failed = |txn: &u32| traffic.txns[*txn as usize].outcome == Kind::Fail;
        match (message_info.senders.first(), message_info.first_poll, message_info.first_ok_poll) {
            (None, Some(poll), _) => findings.add("garbage-read", log, || Evidence {
                summary: format!("#{} polled {value} from {log}, but that message was never sent", index_of(poll)),
                operations: vec![index_of(poll)],
                ..Evidence::default()
            }),
            (Some(&sender), _, Some(poll)) if message_info.senders.iter().all(has_failed) => {
                findings.add("G1a", log, || {
                    let (sender, poll) = (index_of(sender), index_of(poll));
                    Evidence {
                        summary: format!("#{poll} polled {value} from {log}, but #{sender}, which sent it, failed"),
                        operations: vec![sender, poll],
                        culprit: Some(poll),
                        ..Evidence::default()
                    }
                });
            }
            _ => {}
        }
    }
    for (txn_id, txn) in (0..).zip(&traffic.txns) {
        // Require a single sender, so that another transaction's message is not mistaken for this transaction's.
        let is_sent_by_txn = |message: u32| traffic.messages[message as usize].senders == [txn_id];
        if let Some(self_poll) = txn.polls.iter().find(|polled| is_sent_by_txn(polled.message)) {
            let (log, value, index) =
                (traffic.log_key(self_poll.message), traffic.message_value(self_poll.message), txn.index);
            findings.add("precommitted-read", log, || Evidence {
                summary: format!("#{index} polled its own message {value} from {log} before the message was committed"),
                operations: vec![index],
                ..Evidence::default()
            });
        }
    }
}

/// Reports offsets that hold two messages, and messages that appear at two offsets.
pub(super) fn check_offsets(traffic: &ParsedHistory<'_>, offsets: &OffsetIndex, findings: &mut Findings) {
    let build_evidence = |summary: String, left: LogEntry, right: LogEntry| Evidence {
        summary,
        operations: vec![traffic.history_index(left.reported_by), traffic.history_index(right.reported_by)],
        steps: vec![describe_entry(traffic, left), describe_entry(traffic, right)],
        ..Evidence::default()
    };
    for pair in offsets.entries.windows(2).filter(|pair| (pair[0].key, pair[0].offset) == (pair[1].key, pair[1].offset))
    {
        let (log, offset) = (traffic.log_key(pair[0].message), pair[0].offset);
        let (left, right) = (traffic.message_value(pair[0].message), traffic.message_value(pair[1].message));
        let summary = || format!("offset {offset} of {log} contains both {left} and {right}");
        findings.add("inconsistent-offsets", log, || build_evidence(summary(), pair[0], pair[1]));
    }
    for message in message_ids(traffic).filter(|message| traffic.messages[*message as usize].senders.len() == 1) {
        let Some((first, last)) = offsets.first_and_last(message).filter(|(first, last)| first != last) else {
            continue;
        };
        let (log, value) = (traffic.log_key(message), traffic.message_value(message));
        let summary =
            || format!("{value} was sent once but appears in {log} at offsets {} and {}", first.offset, last.offset);
        findings.add("duplicate", log, || build_evidence(summary(), first, last));
    }
}

/// Reports messages that definitely took effect but that no successful poll returned.
pub(super) fn check_missing_messages(
    traffic: &ParsedHistory<'_>,
    offsets: &OffsetIndex,
    exhausted_logs: Option<&BTreeSet<u32>>,
    findings: &mut Findings,
) {
    let highest_polled = highest_polled_entries(traffic, offsets);
    for message in message_ids(traffic) {
        let message_info = &traffic.messages[message as usize];
        if message_info.first_ok_poll.is_some() {
            continue;
        }
        let Some(&sender) = message_info.senders.iter().find(|sender| traffic.txns[**sender as usize].is_committed)
        else {
            continue;
        };
        let later_polled_entry = highest_polled[message_info.key as usize].filter(|later_entry| {
            offsets.first_and_last(message).is_some_and(|(_, last)| last.offset <= later_entry.offset)
        });
        let log = traffic.log_key(message);
        if let Some(later_entry) = later_polled_entry {
            findings.add("lost-write", log, || lost_write_evidence(traffic, offsets, message, sender, later_entry));
        } else if traffic.txns[sender as usize].outcome == Kind::Ok
            && exhausted_logs.is_none_or(|keys| keys.contains(&message_info.key))
        {
            findings.add("unseen", log, || unseen_evidence(traffic, message, sender));
        }
    }
}

/// Returns the highest entry of each log that a successful poll definitely reached. A message at two offsets counts as
/// polled at the lower offset.
fn highest_polled_entries(traffic: &ParsedHistory<'_>, offsets: &OffsetIndex) -> Vec<Option<LogEntry>> {
    let mut highest: Vec<Option<LogEntry>> = vec![None; traffic.keys.len()];
    for message in message_ids(traffic) {
        let Some(poller) = traffic.messages[message as usize].first_ok_poll else { continue };
        let Some((first, _)) = offsets.first_and_last(message) else { continue };
        let current = &mut highest[first.key as usize];
        if current.is_none_or(|current| current.offset < first.offset) {
            *current = Some(LogEntry { reported_by: poller, ..first });
        }
    }
    highest
}

fn lost_write_evidence(
    traffic: &ParsedHistory<'_>,
    offsets: &OffsetIndex,
    message: u32,
    sender: u32,
    later_entry: LogEntry,
) -> Evidence {
    let (log, value, sent_by) =
        (traffic.log_key(message), traffic.message_value(message), traffic.history_index(sender));
    let later_poll = traffic.history_index(later_entry.reported_by);
    let mut operations = vec![sent_by, later_poll];
    let mut steps = Vec::new();
    let txn = &traffic.txns[sender as usize];
    if let Some((_, entry)) = offsets.first_and_last(message) {
        operations.push(traffic.history_index(entry.reported_by));
        steps.push(describe_entry(traffic, entry));
    }
    if txn.outcome == Kind::Ok {
        steps.push(format!("#{sent_by} sent {value} and was acknowledged, so it took effect"));
    } else if let Some(poller) = traffic.find_poller(txn).map(|poller| traffic.history_index(poller)) {
        operations.push(poller);
        steps.push(format!(
            "#{sent_by} was not acknowledged, but #{poller} polled another of its messages, so it took effect"
        ));
    }
    steps.push(describe_entry(traffic, later_entry));
    steps.push(format!("no successful poll returned {value}"));
    let summary = format!(
        "#{sent_by} sent {value} to {log}, but no poll returned it, although #{later_poll} polled a later message"
    );
    Evidence { summary, operations, steps, ..Evidence::default() }
}

fn unseen_evidence(traffic: &ParsedHistory<'_>, message: u32, sender: u32) -> Evidence {
    let (log, value, sender) =
        (traffic.log_key(message), traffic.message_value(message), traffic.history_index(sender));
    Evidence {
        summary: format!("#{sender} sent {value} to {log} and was acknowledged, but no poll ever returned it"),
        operations: vec![sender],
        ..Evidence::default()
    }
}
