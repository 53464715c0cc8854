//! A consumer: the latest count of every producer that this node has heard of.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use crate::node::disk::{Disk, DiskError};
use crate::node::journal::{Journal, JournalError};

/// Counts by their producers.
type Counts = BTreeMap<Arc<str>, u64>;

/// The consumer; clones are the same.
#[derive(Clone, Debug)]
pub(super) struct Consumer {
    state: Arc<Mutex<State>>,
    /// Where the counts are kept, if they are to survive.
    journal: Option<Journal<Counts>>,
}

#[derive(Debug, Default)]
struct State {
    /// What this node has heard; the last of it may not be durable yet.
    received: Counts,
    /// What it shows.
    visible: Counts,
}

impl Consumer {
    /// Begins with what the disk kept, if it keeps anything.
    pub(super) fn open(disk: &Disk, durable: bool) -> Result<Consumer, JournalError> {
        let (journal, mut snapshots) = Journal::open(disk, "consumer")?;
        let counts: Counts = snapshots.pop().unwrap_or_default();
        journal.rewrite([&counts])?;
        let state = State { received: counts.clone(), visible: counts };
        Ok(Consumer { state: Arc::new(Mutex::new(state)), journal: durable.then_some(journal) })
    }

    /// Takes note of a producer's count: durably, before it is shown. Counts only grow, so a lower one is an old one.
    pub(super) async fn record_count(&self, producer: &Arc<str>, count: u64) -> Result<(), DiskError> {
        self.append_count(producer, count)?;
        if let Some(journal) = &self.journal {
            journal.sync().await?;
        }
        raise_count(&mut self.state().visible, producer, count);
        Ok(())
    }

    fn append_count(&self, producer: &Arc<str>, count: u64) -> Result<(), DiskError> {
        let mut state = self.state();
        let mut received = state.received.clone();
        if raise_count(&mut received, producer, count) {
            if let Some(journal) = &self.journal {
                journal.append(&received)?;
            }
            state.received = received;
        }
        Ok(())
    }

    /// The count of one producer; zero if it was never heard of.
    pub(super) fn count(&self, producer: &str) -> u64 {
        self.state().visible.get(producer).copied().unwrap_or_default()
    }

    /// The sum over all producers.
    pub(super) fn total(&self) -> u64 {
        self.state().visible.values().sum()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("the mutex is not poisoned")
    }
}

/// Raises the count of `producer`; `false` if it is as high already.
fn raise_count(counts: &mut Counts, producer: &Arc<str>, count: u64) -> bool {
    let stored_count = counts.entry(producer.clone()).or_default();
    let is_higher = *stored_count < count;
    *stored_count = count.max(*stored_count);
    is_higher
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::node::disk::SimulatedDisk;
    use crate::ping_pong::producer::Producer;

    #[tokio::test(start_paused = true)]
    async fn counts_are_visible_only_after_sync_and_concurrent_updates_share_a_sync() {
        let sync_latency = Duration::from_millis(6);
        let disk = SimulatedDisk::with_sync_latency(sync_latency);
        let (producer, consumer) =
            (Producer::open(&disk.disk(), true).unwrap(), Consumer::open(&disk.disk(), true).unwrap());
        let (a, b) = ("a".into(), "b".into());
        let start_time = tokio::time::Instant::now();
        let read_during_sync = async {
            tokio::time::sleep(sync_latency / 2).await;
            (producer.count(), consumer.total())
        };
        let results = tokio::join!(
            producer.ping(),
            producer.ping(),
            consumer.record_count(&a, 3),
            consumer.record_count(&b, 4),
            read_during_sync
        );
        assert_eq!(results, (Ok(1), Ok(2), Ok(()), Ok(()), (0, 0)));
        assert_eq!((start_time.elapsed(), producer.count(), consumer.total()), (sync_latency, 2, 7));
        disk.lose_unsynced();
        let (producer, consumer) = (Producer::open(&disk.disk(), true), Consumer::open(&disk.disk(), true));
        assert_eq!((producer.unwrap().count(), consumer.unwrap().total()), (2, 7));
    }
}
