//! The consumer tracks the latest count that this node has received from each producer.

use std::collections::BTreeMap;
use std::sync::Arc;

use netsplit_runtime::annotations::storage::Place;
use netsplit_runtime::sometimes;

use crate::node::disk::{Disk, DiskError};
use crate::node::journal::{Journal, JournalError};
use crate::node::monitor::states::StateLog;
use crate::sync::Mutex;

/// Ping counts, keyed by producer.
pub(super) type Counts = BTreeMap<Arc<str>, u64>;

/// One node's consumer. Clones share the same state.
#[derive(Clone, Debug)]
pub(super) struct Consumer {
    state: Arc<Mutex<State>>,
    journal: Journal<Counts>,
    /// Whether every count is persisted. Otherwise, only those from a handover are.
    is_durable: bool,
    state_log: StateLog,
}

#[derive(Debug, Default)]
struct State {
    /// The highest counts received, which may not be durable yet.
    received_counts: Counts,
    /// The counts that readers see. With a journal, a count becomes visible only after it is synced.
    visible_counts: Counts,
}

impl Consumer {
    /// Opens the consumer and recovers any persisted counts. New counts are persisted only if `is_durable` is set.
    pub(super) fn open(disk: &Disk, is_durable: bool) -> Result<Consumer, JournalError> {
        let (journal, mut snapshots) = Journal::open(disk, "consumer")?;
        let counts: Counts = snapshots.pop().unwrap_or_default();
        journal.rewrite([&counts])?;
        let state = State { received_counts: counts.clone(), visible_counts: counts };
        Ok(Consumer { state: Arc::new(Mutex::new(state)), journal, is_durable, state_log: StateLog::default() })
    }

    /// Reports the recovered counts and every later count to `state_log`.
    pub(super) fn reporting_to(self, state_log: StateLog) -> Consumer {
        for (producer, count) in &self.state.lock().visible_counts {
            state_log.in_place(Place::Recovered).record_value(producer, Some(count.to_string()));
        }
        Consumer { state_log, ..self }
    }

    /// Records a producer's count, syncing it to the journal of a durable consumer before making it visible. Counts only grow, so a
    /// lower count is stale and is ignored.
    pub(super) async fn record_count(&self, producer: &Arc<str>, count: u64) -> Result<(), DiskError> {
        self.record_count_in(Place::Memory, producer, count).await
    }

    /// Like [`Consumer::record_count`], for a count that this node already has in `place`.
    pub(super) async fn record_count_in(
        &self,
        mut place: Place,
        producer: &Arc<str>,
        count: u64,
    ) -> Result<(), DiskError> {
        self.append_count(producer, count)?;
        if self.is_durable {
            place = self.journal.last_write();
            self.journal.sync().await?;
        }
        if raise_count(&mut self.state.lock().visible_counts, producer, count) {
            self.state_log.in_place(place).record_value(producer, Some(count.to_string()));
        }
        Ok(())
    }

    /// Records the counts of another consumer, and makes them durable. Their producers may never return.
    pub(super) async fn inherit(&self, counts: &Counts) -> Result<(), DiskError> {
        for (producer, count) in counts {
            self.record_count(producer, *count).await?;
        }
        let received_counts = self.state.lock().received_counts.clone();
        self.journal.write(&received_counts).await
    }

    /// Returns the count of every producer.
    pub(super) fn counts(&self) -> Counts {
        self.state.lock().visible_counts.clone()
    }

    fn append_count(&self, producer: &Arc<str>, count: u64) -> Result<(), DiskError> {
        let mut state = self.state.lock();
        let mut received_counts = state.received_counts.clone();
        if raise_count(&mut received_counts, producer, count) {
            if self.is_durable {
                self.journal.append(&received_counts)?;
            }
            state.received_counts = received_counts;
        }
        Ok(())
    }

    /// Returns the count for `producer`, or zero if no count has been received.
    pub(super) fn count(&self, producer: &str) -> u64 {
        self.state_log.report_read(producer);
        self.state.lock().visible_counts.get(producer).copied().unwrap_or_default()
    }

    /// Returns the sum of the counts of all producers.
    pub(super) fn total(&self) -> u64 {
        self.state.lock().visible_counts.values().sum()
    }
}

/// Raises the stored count for `producer` to `count`. Returns `false` if the stored count is already at least that
/// high.
fn raise_count(counts: &mut Counts, producer: &Arc<str>, count: u64) -> bool {
    let stored_count = counts.entry(producer.clone()).or_default();
    let is_higher = *stored_count < count;
    sometimes!(count < *stored_count, "a consumer ignores a late count");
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
        let (producer_a, producer_b) = ("a".into(), "b".into());
        let start_time = tokio::time::Instant::now();
        let read_during_sync = async {
            tokio::time::sleep(sync_latency / 2).await;
            (producer.count(), consumer.total())
        };
        let results = tokio::join!(
            producer.ping(),
            producer.ping(),
            consumer.record_count(&producer_a, 3),
            consumer.record_count(&producer_b, 4),
            read_during_sync
        );
        assert_eq!(results, (Ok(1), Ok(2), Ok(()), Ok(()), (0, 0)));
        assert_eq!((start_time.elapsed(), producer.count(), consumer.total()), (sync_latency, 2, 7));
        disk.lose_unsynced();
        let (producer, consumer) = (Producer::open(&disk.disk(), true), Consumer::open(&disk.disk(), true));
        assert_eq!((producer.unwrap().count(), consumer.unwrap().total()), (2, 7));
    }
}
