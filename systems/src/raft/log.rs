//! The Raft log: a sequence of entries, each tagged with the term of the leader that created it (section 5.3 of the
//! paper).

use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// The term and index of a log entry. Positions compare by term first, so the log with the greater last position is
/// more up to date (section 5.4.1).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct LogPosition {
    pub(super) term: u64,
    pub(super) index: u64,
}

/// A log entry. Its command is `None` for the no-op entry with which a leader starts its term.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Entry<C> {
    pub(super) term: u64,
    pub(super) command: Option<C>,
}

/// The log entries. Indexes start at 1.
#[derive(Debug)]
pub(super) struct Log<C>(Vec<Arc<Entry<C>>>);

impl<C> Default for Log<C> {
    fn default() -> Log<C> {
        Log(Vec::new())
    }
}

impl<C> Log<C> {
    /// Returns the position of the last entry, or term 0 and index 0 if the log is empty.
    pub(super) fn last_position(&self) -> LogPosition {
        LogPosition { term: self.0.last().map_or(0, |entry| entry.term), index: self.0.len() as u64 }
    }

    /// Returns the term of the entry at `index`, or `None` if there is no such entry. Index 0 has term 0.
    pub(super) fn term_at(&self, index: u64) -> Option<u64> {
        if index == 0 { Some(0) } else { self.get(index).map(|entry| entry.term) }
    }

    /// Returns the entry at `index`, if any.
    pub(super) fn get(&self, index: u64) -> Option<&Arc<Entry<C>>> {
        self.0.get(index_to_offset(index)?)
    }

    /// Returns up to `limit` entries, starting at `index`.
    pub(super) fn entries_from(&self, index: u64, limit: usize) -> Vec<Arc<Entry<C>>> {
        let start_offset = index_to_offset(index).unwrap_or(0);
        self.0.iter().skip(start_offset).take(limit).cloned().collect()
    }

    /// Writes an entry at `index`, removing any entries at or after that index. `index` must be at most one past the
    /// end.
    pub(super) fn truncate_and_append(&mut self, index: u64, entry: Arc<Entry<C>>) {
        self.0.truncate(index_to_offset(index).expect("entries begin at 1"));
        self.0.push(entry);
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

fn index_to_offset(index: u64) -> Option<usize> {
    usize::try_from(index.checked_sub(1)?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log_with_terms(terms: &[u64]) -> Log<()> {
        let mut log = Log::default();
        for (offset, term) in terms.iter().enumerate() {
            log.truncate_and_append(offset as u64 + 1, Arc::new(Entry { term: *term, command: None }));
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
        log.truncate_and_append(2, Arc::new(Entry { term: 4, command: None }));
        assert_eq!(log.last_position(), LogPosition { term: 4, index: 2 });
    }

    #[test]
    fn conflict_hint_skips_a_whole_term() {
        assert_eq!(log_with_terms(&[1, 2, 2, 2]).conflict_hint(4), 1);
        assert_eq!(log_with_terms(&[1, 2]).conflict_hint(9), 2);
    }
}
