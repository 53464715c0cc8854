//! A producer: how many pings this node has sent.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard};

use crate::node::disk::{Disk, DiskError};
use crate::node::journal::{Journal, JournalError};

/// The producer; clones are the same.
#[derive(Clone, Debug)]
pub(super) struct Producer {
    state: Arc<Mutex<State>>,
    /// Where the count is kept, if it is to survive.
    journal: Option<Journal<u64>>,
}

#[derive(Debug, Default)]
struct State {
    /// The pings so far; the last of them may not be durable yet.
    appended_count: u64,
    /// Those that others may hear of.
    published_count: u64,
    /// To whom the count is being sent.
    sending_to: BTreeSet<Arc<str>>,
}

impl Producer {
    /// Counts on from what the disk kept, if it keeps anything.
    pub(super) fn open(disk: &Disk, durable: bool) -> Result<Producer, JournalError> {
        let (journal, counts) = Journal::open(disk, "producer")?;
        let count = counts.last().copied().unwrap_or_default();
        journal.rewrite([&count])?;
        let state = State { appended_count: count, published_count: count, ..State::default() };
        // Deliberate bug in `ping-pong-volatile`.
        Ok(Producer { state: Arc::new(Mutex::new(state)), journal: durable.then_some(journal) })
    }

    pub(super) fn count(&self) -> u64 {
        self.state().published_count
    }

    /// Counts a ping, durably before anybody can hear of it: a count that was sent must never be sent for another ping.
    pub(super) async fn ping(&self) -> Result<u64, DiskError> {
        let new_count = self.append_ping()?;
        if let Some(journal) = &self.journal {
            journal.sync().await?;
        }
        let mut state = self.state();
        state.published_count = state.published_count.max(new_count);
        Ok(new_count)
    }

    /// The number of the next ping, appended to the journal.
    fn append_ping(&self) -> Result<u64, DiskError> {
        let mut state = self.state();
        let new_count = state.appended_count + 1;
        if let Some(journal) = &self.journal {
            journal.append(&new_count)?;
        }
        state.appended_count = new_count;
        Ok(new_count)
    }

    /// Whether it is to be sent to `peer` now; whoever is already doing so sees a new count by itself.
    pub(super) fn try_begin_send(&self, peer: &Arc<str>) -> bool {
        self.state().sending_to.insert(peer.clone())
    }

    pub(super) fn end_send(&self, peer: &Arc<str>) {
        self.state().sending_to.remove(peer);
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("the mutex is not poisoned")
    }
}
