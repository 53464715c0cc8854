//! Tracks the offset of each message, as reported by sends and polls.
//!
//! Offsets may have gaps, because transactions use some offsets internally. Two messages are therefore adjacent if no
//! known message lies between them.

use crate::Kind;
use crate::history::to_u32;

use super::traffic::{MessageRef, ParsedHistory, Txn};

/// A message at an offset, and the transaction that reported it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct LogEntry {
    /// The index of the log in `ParsedHistory::keys`.
    pub(super) key: u32,
    pub(super) offset: i64,
    /// The index of the message in `ParsedHistory::messages`.
    pub(super) message: u32,
    /// The index of the reporting transaction in `ParsedHistory::txns`.
    pub(super) reported_by: u32,
}

/// The known entries of all logs.
pub(super) struct OffsetIndex {
    /// The entries, sorted by key and offset.
    pub(super) entries: Vec<LogEntry>,
    /// For each message, the indices of its first and last entries.
    entries_by_message: Vec<Option<(usize, usize)>>,
    /// For each log, whether its order is ambiguous: a message has two offsets or was sent twice, or an offset holds
    /// two messages.
    is_log_ambiguous: Vec<bool>,
}

/// The position of a message relative to the previous message.
pub(super) enum RelativePosition {
    /// The message comes directly after the previous message, as far as is known.
    Next,
    /// The message comes later, and this entry lies in between.
    Skips(LogEntry),
    /// The message is the same as the previous message or precedes it.
    Backward,
}

impl OffsetIndex {
    /// Collects the offsets from all operations. A send counts only if it took effect. A poll always counts, even in an
    /// aborted transaction.
    pub(super) fn from_traffic(traffic: &ParsedHistory<'_>) -> OffsetIndex {
        let mut entries: Vec<LogEntry> = Vec::new();
        for (reported_by, txn) in (0..).zip(&traffic.txns) {
            let sends: &[MessageRef] = if txn.is_committed { &txn.sends } else { &[] };
            entries.extend(sends.iter().chain(&txn.polls).filter_map(|&MessageRef { message, offset }| {
                Some(LogEntry { key: traffic.key_id(message), offset: offset?, message, reported_by })
            }));
        }
        entries.sort_unstable();
        entries.dedup_by_key(|entry| (entry.key, entry.offset, entry.message));

        let mut is_log_ambiguous = vec![false; traffic.keys.len()];
        for message in traffic.messages.iter().filter(|message| message.senders.len() > 1) {
            is_log_ambiguous[message.key as usize] = true;
        }
        let mut entries_by_message: Vec<Option<(usize, usize)>> = vec![None; traffic.messages.len()];
        for (index, entry) in entries.iter().enumerate() {
            let is_same_offset =
                index > 0 && (entries[index - 1].key, entries[index - 1].offset) == (entry.key, entry.offset);
            let span = &mut entries_by_message[entry.message as usize];
            is_log_ambiguous[entry.key as usize] |= is_same_offset || span.is_some();
            *span = Some((span.map_or(index, |(first, _)| first), index));
        }
        OffsetIndex { entries, entries_by_message, is_log_ambiguous }
    }

    /// Returns the first and last entries of a message, or `None` if its offset is unknown.
    pub(super) fn first_and_last(&self, message: u32) -> Option<(LogEntry, LogEntry)> {
        let (first, last) = self.entries_by_message[message as usize]?;
        Some((self.entries[first], self.entries[last]))
    }

    /// Returns the position of `after` relative to `before` in the same log. Returns `Next` if the order is unknown.
    pub(super) fn relative_position(&self, before: u32, after: u32) -> RelativePosition {
        let (Some((before_entry, _)), Some((after_entry, _))) =
            (self.entries_by_message[before as usize], self.entries_by_message[after as usize])
        else {
            return RelativePosition::Next;
        };
        if self.is_log_ambiguous[self.entries[before_entry].key as usize] {
            return RelativePosition::Next;
        }
        // In an unambiguous log, each offset has one entry.
        match after_entry.checked_sub(before_entry) {
            None | Some(0) => RelativePosition::Backward,
            Some(1) => RelativePosition::Next,
            Some(_) => RelativePosition::Skips(self.entries[before_entry + 1]),
        }
    }
}

/// Describes the send or poll that reported an entry.
pub(super) fn describe_entry(traffic: &ParsedHistory<'_>, entry: LogEntry) -> String {
    let LogEntry { offset, message, reported_by, .. } = entry;
    let txn: &Txn = &traffic.txns[reported_by as usize];
    let (log, value) = (traffic.log_key(message), traffic.message_value(message));
    let is_send = txn.outcome != Kind::Fail && txn.sends.iter().any(|is_send| is_send.message == message);
    let action = if is_send { format!("sent {value} to {log}") } else { format!("polled {value} from {log}") };
    format!("#{} {action} at offset {offset}", txn.index)
}

/// Returns the IDs of all messages.
pub(super) fn message_ids(traffic: &ParsedHistory<'_>) -> std::ops::Range<u32> {
    0..to_u32(traffic.messages.len())
}
