//! Log compaction (section 7). A snapshot replaces the applied entries, so that a restart does not replay the whole history.
//! A follower that lacks some of those entries receives the snapshot instead.

use std::sync::Arc;

use netsplit_runtime::sometimes;
use serde::{Deserialize, Serialize};

use super::consensus::{Raft, Reply};
use super::durable::Record;
use super::log::LogPosition;
use super::voters::Voters;

/// The number of applied entries after which a node takes a snapshot.
pub(super) const SNAPSHOT_INTERVAL: usize = 10_000;

/// The most bytes of snapshots that a node writes for each entry, if its interval is shorter than the usual one.
const SNAPSHOT_BYTES_PER_ENTRY: usize = 2048;

/// The result of a committed prefix of the log. The default snapshot covers no entries.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Snapshot {
    /// The last covered position of each term. Raft needs only the final position, but the invariants compare earlier ones.
    pub(super) term_ends: Vec<LogPosition>,
    /// The encoded state machine.
    pub(super) state: String,
    /// The last configuration among the covered entries.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) voters: Option<Arc<Voters>>,
}

impl Snapshot {
    pub(super) fn last_position(&self) -> LogPosition {
        self.term_ends.last().copied().unwrap_or_default()
    }

    /// Returns how many entries the next snapshot waits for. A short interval grows with the state, because the total
    /// cost would otherwise be quadratic (Ongaro's dissertation, section 5.1.2).
    pub(super) fn entries_until_next(&self, interval: u64) -> u64 {
        interval.max((self.state.len() / SNAPSHOT_BYTES_PER_ENTRY).min(SNAPSHOT_INTERVAL) as u64)
    }

    /// Returns the term of the entry at `index`, if the snapshot covers that entry.
    pub(super) fn term_at(&self, index: u64) -> Option<u64> {
        let term_end = self.term_ends.get(self.term_ends.partition_point(|end| end.index < index))?;
        Some(term_end.term)
    }
}

impl<C> Raft<C> {
    /// Replaces the entries up to `applied_index` with their result, `state`. Returns the records that replace the journal.
    pub(super) fn compact(&mut self, applied_index: u64, state: String) -> Vec<Record<C>> {
        self.log.compact(applied_index, state);

        let mut records = vec![Record::Ballot(self.ballot.clone()), Record::Snapshot(self.log.snapshot().clone())];
        records.extend(self.log.entries().map(|(index, entry)| Record::Entry(index, entry.clone())));
        records
    }

    /// Handles the leader's snapshot, which replaces the log unless the log already has the snapshot's last entry.
    pub(super) fn handle_snapshot(&mut self, from: &Arc<str>, term: u64, round: u64, snapshot: Arc<Snapshot>) -> Reply {
        self.observe_term(term);

        let last = snapshot.last_position();
        let is_needed = last.index > self.commit_index && self.log.term_at(last.index) != Some(last.term);
        if term == self.term() && is_needed {
            sometimes!("a follower installs a snapshot");
            self.effects.records.push(Record::Snapshot(snapshot.clone()));
            self.durable_index = self.durable_index.min(self.commit_index);
            self.log = snapshot.into();
        }

        self.handle_append_request(from, term, round, last, Vec::new(), last.index)
    }
}
