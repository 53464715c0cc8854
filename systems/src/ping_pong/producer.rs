//! The producer counts the pings that this node has sent.

use std::collections::BTreeSet;
use std::sync::{Arc, MutexGuard};

use netsplit_runtime::annotations::storage::Place;
use netsplit_runtime::sometimes;

use crate::node::disk::{Disk, DiskError};
use crate::node::journal::{Journal, JournalError};
use crate::sync::Mutex;

/// One node's producer. Clones share the same state.
#[derive(Clone, Debug)]
pub(super) struct Producer {
    state: Arc<Mutex<State>>,
    /// The journal for the count, or `None` if the count is not persisted.
    journal: Option<Journal<u64>>,
}

#[derive(Debug, Default)]
struct State {
    /// The number of pings so far, including pings that are not durable yet.
    appended_count: u64,
    /// The count that may be sent to other nodes.
    published_count: u64,
    /// Where the published count is, for reports.
    place: Place,
    /// The peers to which the count is currently being sent.
    sending_to: BTreeSet<Arc<str>>,
}

impl Producer {
    /// Opens the producer and resumes from any persisted count. New counts are persisted only if `is_durable` is set.
    pub(super) fn open(disk: &Disk, is_durable: bool) -> Result<Producer, JournalError> {
        let (journal, counts) = Journal::open(disk, "producer")?;
        let count = counts.last().copied().unwrap_or_default();
        sometimes!(count > 0, "a producer recovers its count");
        journal.rewrite([&count])?;
        let state =
            State { appended_count: count, published_count: count, place: Place::Recovered, ..State::default() };
        // Deliberate bug in `ping-pong-volatile`.
        Ok(Producer { state: Arc::new(Mutex::new(state)), journal: is_durable.then_some(journal) })
    }

    pub(super) fn count(&self) -> u64 {
        self.lock_state().published_count
    }

    pub(super) fn place(&self) -> Place {
        self.lock_state().place
    }

    /// Counts a ping and returns the new count. The count is synced before it is published, so a published count is
    /// never reused for another ping.
    pub(super) async fn ping(&self) -> Result<u64, DiskError> {
        let new_count = self.append_ping()?;
        let place = self.journal.as_ref().map_or(Place::Memory, Journal::last_write);
        if let Some(journal) = &self.journal {
            journal.sync().await?;
        }
        let mut state = self.lock_state();
        state.published_count = state.published_count.max(new_count);
        state.place = place;
        Ok(new_count)
    }

    /// Continues from `count`, which an earlier disk of this node had reached, unless the producer is further.
    pub(super) async fn resume_from(&self, count: u64) -> Result<(), DiskError> {
        let count = {
            let mut state = self.lock_state();
            state.appended_count = state.appended_count.max(count);
            state.appended_count
        };
        if let Some(journal) = &self.journal {
            journal.write(&count).await?;
        }

        let mut state = self.lock_state();
        state.published_count = state.published_count.max(count);
        Ok(())
    }

    /// Returns whether a ping is being counted.
    pub(super) fn is_busy(&self) -> bool {
        let state = self.lock_state();
        state.published_count < state.appended_count
    }

    /// Increments the count and appends it to the journal without syncing.
    fn append_ping(&self) -> Result<u64, DiskError> {
        let mut state = self.lock_state();
        let new_count = state.appended_count + 1;
        if let Some(journal) = &self.journal {
            journal.append(&new_count)?;
        }
        state.appended_count = new_count;
        Ok(new_count)
    }

    /// Marks a send to `peer` as in progress. Returns `false` if a send is already in progress, in which case that task
    /// picks up the new count.
    pub(super) fn try_begin_send(&self, peer: &Arc<str>) -> bool {
        self.lock_state().sending_to.insert(peer.clone())
    }

    pub(super) fn end_send(&self, peer: &Arc<str>) {
        self.lock_state().sending_to.remove(peer);
    }

    fn lock_state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}
