//! The Raft state that must survive a crash: the term, the vote and the log (figure 2, "persistent state"). The
//! incarnation number is also persisted, so that commands from different incarnations are never confused.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::log::{Entry, Log};
use super::snapshot::Snapshot;

/// A node's current term and its vote in that term.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Ballot {
    pub(super) term: u64,
    /// The candidate that the node voted for in this term, if any.
    pub(super) vote: Option<Arc<str>>,
}

/// A record in the Raft journal.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Record<C> {
    /// The node started the incarnation with this number.
    #[serde(rename = "Life")]
    Incarnation(u64),
    /// The node's new term and vote.
    Ballot(Ballot),
    /// The entry at this index. It replaces any existing entry at the index and removes all later entries.
    Entry(u64, Arc<Entry<C>>),
    /// A snapshot that replaces the whole log.
    Snapshot(Arc<Snapshot>),
}

/// The state that results from replaying all journal records.
#[derive(Debug)]
pub(super) struct PersistentState<C> {
    /// The number of the most recent incarnation, or 0 if the node has never started.
    pub(super) last_incarnation: u64,
    pub(super) ballot: Ballot,
    pub(super) log: Log<C>,
}

impl<C> Default for PersistentState<C> {
    fn default() -> PersistentState<C> {
        PersistentState { last_incarnation: 0, ballot: Ballot::default(), log: Log::default() }
    }
}

impl<C> Extend<Record<C>> for PersistentState<C> {
    fn extend<I: IntoIterator<Item = Record<C>>>(&mut self, records: I) {
        for record in records {
            match record {
                Record::Incarnation(incarnation) => self.last_incarnation = incarnation,
                Record::Ballot(ballot) => self.ballot = ballot,
                Record::Entry(index, entry) => self.log.truncate_and_append(index, entry),
                Record::Snapshot(snapshot) => self.log = snapshot.into(),
            }
        }
    }
}
