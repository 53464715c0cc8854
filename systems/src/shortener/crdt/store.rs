//! A node's copy of the links and the journal that keeps it: a change is on the disk before it is answered, and what a peer is
//! told to be seen, before it is told.

use std::sync::{Arc, Mutex, MutexGuard};

use serde::{Deserialize, Serialize};

use super::link::Link;
use super::replica::{Chunk, Replica};
use super::version::{Actor, Dot, VersionVector};
use super::{MergeStrategy, Rules};
use crate::node::Node;
use crate::node::disk::DiskError;
use crate::node::journal::{Journal, JournalError};
use crate::node::monitor::states::StateLog;
use crate::shortener::Unavailable;

/// The journal is rewritten when it holds this many records more than twice as many as there are links.
const COMPACTION_SLACK: usize = 1000;

/// A line of the journal; the state is the last record of each link and the join of all that was seen.
#[derive(Debug, Serialize, Deserialize)]
enum Record {
    Link(String, Link),
    Seen(VersionVector),
}

/// The durable copy; clones are the same.
#[derive(Clone, Debug)]
pub(super) struct Store {
    state: Arc<Mutex<State>>,
    journal: Journal<Record>,
    rules: Rules,
    states: StateLog,
}

#[derive(Debug)]
struct State {
    replica: Replica,
    record_count: usize,
    /// A sync failed: nobody knows what of the journal is durable until it is rewritten.
    sync_failed: bool,
}

impl Store {
    /// Begins a new incarnation of the node, on what its disk kept of the ones before.
    pub(super) fn open(node: &Node, rules: Rules) -> Result<Store, JournalError> {
        let (incarnations, past_incarnations) = Journal::<u64>::open(&node.disk, "lives")?;
        let incarnation = past_incarnations.last().unwrap_or(&0) + 1;
        // Before the first change is signed with it: an incarnation that is forgotten would be lived twice.
        incarnations.rewrite([&incarnation])?;
        node.board.begin_incarnation(&node.id, "lives", incarnation);
        let (journal, records) = Journal::open(&node.disk, "links")?;
        let mut replica = Replica::new(Actor { node: node.id.clone(), incarnation }, node.clock.clone());
        let count = records.len();
        for record in records {
            match record {
                Record::Link(code, link) => replica.store(&code, link),
                Record::Seen(seen) => replica.mark_seen(&seen),
            }
        }
        let states = StateLog::new(&node.id, &node.board);
        for (code, link) in replica.links() {
            states.record_value(code, link.describe());
        }
        let state = State { replica, record_count: count, sync_failed: false };
        Ok(Store { state: Arc::new(Mutex::new(state)), journal, rules, states })
    }

    /// A link as this copy has it.
    pub(super) fn link(&self, code: &str) -> Link {
        self.state().replica.link(code)
    }

    pub(super) fn seen(&self) -> VersionVector {
        self.state().replica.seen().clone()
    }

    /// What of this copy somebody who has seen `peer_version` lacks.
    pub(super) fn newer_than(&self, peer_version: &VersionVector, after: Option<&str>) -> Chunk {
        self.state().replica.newer_than(peer_version, after)
    }

    /// Changes a link under a new dot, durably; `change` says with an `Err` that there is nothing to change.
    pub(super) async fn update<T>(
        &self,
        code: &str,
        change: impl FnOnce(&mut Link, Dot) -> Result<T, T>,
    ) -> Result<T, Unavailable> {
        let result = {
            let mut state = self.state();
            let (mut link, dot) = (state.replica.link(code), state.replica.next_dot());
            let result = match change(&mut link, dot) {
                Ok(result) => result,
                Err(result) => return Ok(result),
            };
            self.append(&mut state, &Record::Link(code.to_owned(), link.clone()))
                .map_err(|error| no_effect_error(&error))?;
            self.states.record_value(code, link.describe());
            state.replica.apply_local_change(code, link);
            result
        };
        self.sync().await.map_err(|error| Unavailable::MayTakeEffect(error.to_string()))?;
        Ok(result)
    }

    /// Joins links that a peer sent with this copy.
    pub(super) fn merge_links(&self, links: Vec<(String, Link)>) -> Result<(), DiskError> {
        let mut state = self.state();
        for (code, remote_link) in links {
            let local_link = state.replica.link(&code);
            let joined = match self.rules.merge_strategy {
                MergeStrategy::Merge => local_link.merged(&remote_link),
                // Deliberate bug in `crdt-lossy`.
                MergeStrategy::Replace => remote_link,
                // Deliberate bug in `crdt-sum`.
                MergeStrategy::AddCounts => local_link.merged_adding_counts(&remote_link),
                // Deliberate bug in `crdt-resurrects`.
                MergeStrategy::KeepRemoved => local_link.merged_keeping_removed(&remote_link),
            };
            if joined != local_link {
                self.append(&mut state, &Record::Link(code.clone(), joined.clone()))?;
                self.states.record_value(&code, joined.describe());
                state.replica.store(&code, joined);
            }
        }
        Ok(())
    }

    /// Takes note, durably, that all that `seen` covers was absorbed. Only then are others told so: what a copy claims
    /// to have seen nobody will send it again.
    pub(super) async fn mark_seen(&self, seen: VersionVector) -> Result<(), DiskError> {
        if self.state().replica.seen().includes(&seen) {
            return Ok(());
        }
        self.append(&mut self.state(), &Record::Seen(seen.clone()))?;
        self.sync().await?;
        self.state().replica.mark_seen(&seen);
        Ok(())
    }

    fn append(&self, state: &mut State, record: &Record) -> Result<(), DiskError> {
        if state.sync_failed || state.record_count > 2 * state.replica.links().len() + COMPACTION_SLACK {
            self.rewrite(state)?;
        }
        self.journal.append(record)?;
        state.record_count += 1;
        Ok(())
    }

    /// Puts one record for each link in the place of all.
    fn rewrite(&self, state: &mut State) -> Result<(), DiskError> {
        let links = state.replica.links().iter().map(|(code, link)| Record::Link(code.clone(), link.clone()));
        let records: Vec<Record> = links.chain([Record::Seen(state.replica.seen().clone())]).collect();
        self.journal.rewrite(&records)?;
        state.record_count = records.len();
        state.sync_failed = false;
        Ok(())
    }

    async fn sync(&self) -> Result<(), DiskError> {
        // Deliberate bug in `crdt-no-fsync`.
        if !self.rules.sync_before_ack {
            return Ok(());
        }
        let result = self.journal.sync().await;
        self.state().sync_failed |= result.is_err();
        result
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("the mutex is not poisoned")
    }
}

/// What could not even be appended did not happen.
fn no_effect_error(error: &DiskError) -> Unavailable {
    Unavailable::NoEffect(error.to_string())
}
