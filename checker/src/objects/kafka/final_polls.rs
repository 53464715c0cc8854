//! Finds the logs that a consumer read to their end after the last send.
//!
//! A message at the end of any other log may still be waiting for a poll, so it is not `unseen`. Maelstrom runs often
//! end with such messages.

use std::collections::{BTreeMap, BTreeSet};

use super::traffic::ParsedHistory;
use crate::Kind;

/// The logs in which every acknowledged message must have been polled: a poll that began after the last send requested
/// these logs, and returned none of their messages. If it is `None`, the test is assumed to have ended by polling every
/// log, as in Jepsen.
pub(super) type ExhaustedLogs = Option<BTreeSet<u32>>;

/// A poll does not name its logs, so they are only known from the consumer's `assign` or `subscribe`. If no consumer
/// polled after such an operation, the final polls are assumed.
pub(super) fn exhausted_logs(traffic: &ParsedHistory<'_>) -> ExhaustedLogs {
    let sends = traffic.txns.iter().filter(|txn| !txn.sends.is_empty() && txn.outcome == Kind::Ok);
    let last_send = sends.filter_map(|txn| txn.completed_at).max();

    let mut assignments: BTreeMap<u64, &BTreeSet<u32>> = BTreeMap::new();
    let mut exhausted_keys: ExhaustedLogs = None;
    for txn in traffic.txns.iter().filter(|txn| txn.outcome == Kind::Ok) {
        if let Some(keys) = &txn.assigned_keys {
            assignments.insert(txn.process, keys);
        }
        let Some(assigned_keys) = assignments.get(&txn.process).filter(|_| txn.has_poll_result) else { continue };
        let exhausted_keys = exhausted_keys.get_or_insert_default();
        if Some(txn.invoked_at) > last_send {
            let returned_keys = txn.polls.iter().map(|polled| traffic.key_id(polled.message));
            exhausted_keys.extend(assigned_keys.difference(&returned_keys.collect()));
        }
    }
    exhausted_keys
}
