//! The Raft log: a sequence of entries, each tagged with the term of the leader that created it (section 5.3 of the
//! paper).

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::snapshot::Snapshot;
use super::voters::Voters;

/// The term and index of a log entry. Positions compare by term first, so the log with the greater last position is
/// more up to date (section 5.4.1).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct LogPosition {
    pub(super) term: u64,
    pub(super) index: u64,
}

/// A log entry, which has a command or a configuration. A leader starts its term with an entry that has neither.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Entry<C> {
    pub(super) term: u64,
    pub(super) command: Option<C>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) voters: Option<Arc<Voters>>,
}

/// A snapshot and the entries after it. Indexes start at 1.
#[derive(Debug)]
pub(super) struct Log<C> {
    snapshot: Arc<Snapshot>,
    entries: Vec<Arc<Entry<C>>>,
    /// The configurations in `entries`, with their indexes.
    changes: Vec<(u64, Arc<Voters>)>,
}

impl<C> Default for Log<C> {
    fn default() -> Log<C> {
        Arc::new(Snapshot::default()).into()
    }
}

impl<C> From<Arc<Snapshot>> for Log<C> {
    fn from(snapshot: Arc<Snapshot>) -> Log<C> {
        Log { snapshot, entries: Vec::new(), changes: Vec::new() }
    }
}

impl<C> Log<C> {
    pub(super) fn snapshot(&self) -> &Arc<Snapshot> {
        &self.snapshot
    }

    /// Returns the index of the last entry that the snapshot has replaced, or 0.
    pub(super) fn compacted_index(&self) -> u64 {
        self.snapshot.last_position().index
    }

    /// Returns the position of the last entry, or term 0 and index 0 if the log is empty.
    pub(super) fn last_position(&self) -> LogPosition {
        let index = self.compacted_index() + self.entries.len() as u64;
        self.entries.last().map_or(self.snapshot.last_position(), |entry| LogPosition { term: entry.term, index })
    }

    /// Returns the term of the entry at `index`, or `None` if the log ends earlier. Index 0 has term 0.
    pub(super) fn term_at(&self, index: u64) -> Option<u64> {
        if index == 0 {
            return Some(0);
        }
        self.get(index).map(|entry| entry.term).or_else(|| self.snapshot.term_at(index))
    }

    /// Returns the entry at `index`, unless it is compacted or does not exist.
    pub(super) fn get(&self, index: u64) -> Option<&Arc<Entry<C>>> {
        self.entries.get(self.offset_of(index)?)
    }

    /// Returns the entries after the snapshot, with their indexes.
    pub(super) fn entries(&self) -> impl Iterator<Item = (u64, &Arc<Entry<C>>)> {
        (self.compacted_index() + 1..).zip(&self.entries)
    }

    /// Returns up to `limit` entries, starting at `index`, which must not be compacted.
    pub(super) fn entries_from(&self, index: u64, limit: usize) -> Vec<Arc<Entry<C>>> {
        let start_offset = self.offset_of(index).expect("the entry is after the snapshot");
        self.entries.iter().skip(start_offset).take(limit).cloned().collect()
    }

    /// Writes an entry at `index`, removing any entries at or after that index. `index` must be after the snapshot, and
    /// at most one past the end.
    pub(super) fn truncate_and_append(&mut self, index: u64, entry: Arc<Entry<C>>) {
        self.entries.truncate(self.offset_of(index).expect("the entry is after the snapshot"));
        self.changes.retain(|(change_index, _)| *change_index < index);
        self.changes.extend(entry.voters.clone().map(|voters| (index, voters)));
        self.entries.push(entry);
    }

    /// Returns the last configuration up to `index`, which must not be before the snapshot's last entry.
    pub(super) fn voters_at(&self, index: u64) -> Option<&Arc<Voters>> {
        let change = self.changes.iter().rfind(|(change_index, _)| *change_index <= index);
        change.map(|(_, voters)| voters).or(self.snapshot.voters.as_ref())
    }

    /// Returns the index of the last configuration after the snapshot, or 0.
    pub(super) fn last_change_index(&self) -> u64 {
        self.changes.last().map_or(0, |(index, _)| *index)
    }

    /// Replaces the entries up to `last_index` with a snapshot of `state`.
    pub(super) fn compact(&mut self, last_index: u64, state: String) {
        let count = self.offset_of(last_index + 1).expect("a snapshot is never older than the previous snapshot");

        let mut term_ends = self.snapshot.term_ends.clone();
        for (index, entry) in self.entries().take(count) {
            term_ends.pop_if(|end| end.term == entry.term);
            term_ends.push(LogPosition { term: entry.term, index });
        }

        let voters = self.voters_at(last_index).cloned();
        self.entries.drain(..count);
        self.changes.retain(|(index, _)| *index > last_index);
        self.snapshot = Arc::new(Snapshot { term_ends, state, voters });
    }

    fn offset_of(&self, index: u64) -> Option<usize> {
        usize::try_from(index.checked_sub(self.compacted_index() + 1)?).ok()
    }

    /// Returns the index from which the leader should retry when this log does not match at `mismatch_index`. The hint
    /// skips the entire conflicting term rather than a single entry.
    pub(super) fn conflict_hint(&self, mismatch_index: u64) -> u64 {
        let Some(term) = self.term_at(mismatch_index) else { return self.last_position().index };
        let mut index = mismatch_index;
        while index > 0 && self.term_at(index) == Some(term) {
            index -= 1;
        }
        index
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log_with_terms(terms: &[u64]) -> Log<()> {
        let mut log = Log::default();
        for (offset, term) in terms.iter().enumerate() {
            log.truncate_and_append(offset as u64 + 1, Arc::new(Entry { term: *term, command: None, voters: None }));
        }
        log
    }

    #[test]
    fn later_term_is_more_up_to_date_than_a_longer_log() {
        assert!(log_with_terms(&[1, 3]).last_position() > log_with_terms(&[1, 2, 2, 2]).last_position());
        assert!(log_with_terms(&[1, 2, 2]).last_position() > log_with_terms(&[1, 2]).last_position());
    }

    #[test]
    fn overwriting_an_entry_removes_all_later_entries() {
        let mut log = log_with_terms(&[1, 1, 1]);
        log.truncate_and_append(2, Arc::new(Entry { term: 4, command: None, voters: None }));
        assert_eq!(log.last_position(), LogPosition { term: 4, index: 2 });
    }

    #[test]
    fn conflict_hint_skips_a_whole_term() {
        assert_eq!(log_with_terms(&[1, 2, 2, 2]).conflict_hint(4), 1);
        assert_eq!(log_with_terms(&[1, 2]).conflict_hint(9), 2);
    }
}
