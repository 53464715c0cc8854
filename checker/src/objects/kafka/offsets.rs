//! Where the messages are in their logs, as far as anybody said.
//!
//! Offsets may have gaps: transactions take some for themselves. So two messages are neighbours if nothing is known to lie
//! between them.

use crate::Kind;

use super::traffic::{MessageRef, Traffic, Txn, next_id};

/// A message at an offset, and who says so.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct LogEntry {
    pub(super) key: u32,
    pub(super) offset: i64,
    pub(super) message: u32,
    pub(super) reported_by: u32,
}

/// What is known of all logs.
pub(super) struct OffsetIndex {
    /// Sorted by key and offset.
    pub(super) entries: Vec<LogEntry>,
    /// The number of each place's offset among those that hold anything: neighbours differ by one.
    rank: Vec<usize>,
    /// The first place of each rank.
    by_rank: Vec<usize>,
    /// The first and the last place of each message.
    by_message: Vec<Option<(usize, usize)>>,
    /// The logs whose order is not one: a message is at two offsets, or was sent twice, or an offset holds two messages.
    ambiguous: Vec<bool>,
}

/// How a message follows another.
pub(super) enum Succession {
    /// Directly, as far as is known.
    Next,
    /// Over this place.
    Skips(LogEntry),
    /// It does not: it is the same, or comes before.
    Backward,
}

impl OffsetIndex {
    /// A send says where a message is only if it took effect; a poll always does, even in a transaction that is undone.
    pub(super) fn from_traffic(traffic: &Traffic<'_>) -> OffsetIndex {
        let mut entries: Vec<LogEntry> = Vec::new();
        for (reported_by, txn) in (0..).zip(&traffic.txns) {
            let sends: &[MessageRef] = if txn.is_committed { &txn.sends } else { &[] };
            entries.extend(sends.iter().chain(&txn.polls).filter_map(|&MessageRef { message, offset }| {
                Some(LogEntry { key: traffic.messages[message as usize].key, offset: offset?, message, reported_by })
            }));
        }
        entries.sort_unstable();
        entries.dedup_by_key(|entry| (entry.key, entry.offset, entry.message));
        OffsetIndex::from_sorted_entries(entries, traffic)
    }

    fn from_sorted_entries(entries: Vec<LogEntry>, traffic: &Traffic<'_>) -> OffsetIndex {
        let mut ambiguous = vec![false; traffic.keys.len()];
        for message in traffic.messages.iter().filter(|message| message.senders.len() > 1) {
            ambiguous[message.key as usize] = true;
        }
        let (mut rank, mut by_rank) = (Vec::with_capacity(entries.len()), Vec::new());
        let mut by_message: Vec<Option<(usize, usize)>> = vec![None; traffic.messages.len()];
        for (index, entry) in entries.iter().enumerate() {
            let is_same_offset =
                index > 0 && (entries[index - 1].key, entries[index - 1].offset) == (entry.key, entry.offset);
            if !is_same_offset {
                by_rank.push(index);
            }
            rank.push(by_rank.len() - 1);
            let span = &mut by_message[entry.message as usize];
            ambiguous[entry.key as usize] |= is_same_offset || span.is_some();
            *span = Some((span.map_or(index, |(first, _)| first), index));
        }
        OffsetIndex { entries, rank, by_rank, by_message, ambiguous }
    }

    /// The first and the last place of a message; `None` if nobody said where it is.
    pub(super) fn first_and_last(&self, message: u32) -> Option<(LogEntry, LogEntry)> {
        let (first, last) = self.by_message[message as usize]?;
        Some((self.entries[first], self.entries[last]))
    }

    /// How `after` follows `before` in one log; where that is not known, directly.
    pub(super) fn succession(&self, before: u32, after: u32) -> Succession {
        let (Some((from, _)), Some((to, _))) = (self.by_message[before as usize], self.by_message[after as usize])
        else {
            return Succession::Next;
        };
        if self.ambiguous[self.entries[from].key as usize] {
            return Succession::Next;
        }
        match self.rank[to].checked_sub(self.rank[from]) {
            None | Some(0) => Succession::Backward,
            Some(1) => Succession::Next,
            Some(_) => Succession::Skips(self.entries[self.by_rank[self.rank[from] + 1]]),
        }
    }
}

/// What an operation says of a message at a place, in words.
pub(super) fn describe(traffic: &Traffic<'_>, entry: LogEntry) -> String {
    let LogEntry { offset, message, reported_by, .. } = entry;
    let txn: &Txn = &traffic.txns[reported_by as usize];
    let (log, value) = (traffic.log(message), traffic.value(message));
    let is_send = txn.outcome != Kind::Fail && txn.sends.iter().any(|is_send| is_send.message == message);
    let action = if is_send { format!("sent {value} to {log}") } else { format!("polled {value} from {log}") };
    format!("#{} {action} at offset {offset}", txn.index)
}

/// The numbers of all messages.
pub(super) fn message_ids(traffic: &Traffic<'_>) -> std::ops::Range<u32> {
    0..next_id(traffic.messages.len())
}
