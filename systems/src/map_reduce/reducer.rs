//! The reducer stores the counts that workers deliver to this node. The counts are only in memory, because they can be
//! recomputed from the text on the coordinator's disk.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::words::{WordCounts, sum_counts};
use crate::node::monitor::states::StateLog;
use crate::sync::Mutex;

/// Selects the key under which a reducer stores each delivery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DeliveryKey {
    /// Deliveries are keyed by chunk number, so a duplicate replaces the original.
    ByChunk,
    /// Deliveries are keyed by arrival order, so a duplicate is counted again.
    ByArrival,
}

/// The counts delivered for one job, each with its chunk number, by delivery key.
type Deliveries = BTreeMap<u32, (u32, WordCounts)>;

/// One node's reducer. Clones share the same state.
#[derive(Clone, Debug)]
pub(super) struct Reducer {
    deliveries_by_job: Arc<Mutex<BTreeMap<String, Deliveries>>>,
    delivery_key: DeliveryKey,
    state_log: StateLog,
}

impl Reducer {
    pub(super) fn new(delivery_key: DeliveryKey, state_log: StateLog) -> Reducer {
        Reducer { deliveries_by_job: Arc::default(), delivery_key, state_log }
    }

    /// Stores the counts that a worker computed for a chunk.
    pub(super) fn deliver(&self, job: &str, chunk_index: u32, counts: WordCounts) {
        let mut jobs = self.deliveries_by_job.lock();
        let deliveries = jobs.entry(job.to_owned()).or_default();
        let key = match self.delivery_key {
            DeliveryKey::ByChunk => chunk_index,
            // Deliberate bug in `map-reduce-no-ids`.
            DeliveryKey::ByArrival => u32::try_from(deliveries.len()).unwrap_or(u32::MAX),
        };
        if deliveries.iter().any(|(other_key, (chunk, _))| *other_key != key && *chunk == chunk_index) {
            self.state_log.report_decision(
                Some(job),
                "received the word counts of a chunk again, and added them a second time".to_owned(),
            );
        }
        deliveries.insert(key, (chunk_index, counts));

        let chunks: Vec<String> = deliveries.values().map(|(chunk, _)| chunk.to_string()).collect();
        self.state_log.record_value(job, Some(format!("chunks {}", chunks.join("+"))));
    }

    /// Returns the keys of the deliveries received for `job`, and the sum of their counts.
    pub(super) fn collect_counts(&self, job: &str) -> (BTreeSet<u32>, WordCounts) {
        let jobs = self.deliveries_by_job.lock();
        let Some(deliveries) = jobs.get(job) else { return (BTreeSet::new(), WordCounts::new()) };
        (deliveries.keys().copied().collect(), sum_counts(deliveries.values().map(|(_, counts)| counts)))
    }
}

#[cfg(test)]
mod tests {
    use super::{DeliveryKey, Reducer, StateLog};
    use crate::map_reduce::words::count_words;

    #[test]
    fn duplicate_delivery_counts_once_only_when_keyed_by_chunk() {
        for (delivery_key, expected_count) in [(DeliveryKey::ByChunk, 3), (DeliveryKey::ByArrival, 5)] {
            let reducer = Reducer::new(delivery_key, StateLog::default());
            for (chunk, words) in [(0, "a a"), (1, "a"), (0, "a a")] {
                reducer.deliver("job", chunk, count_words(words));
            }
            assert_eq!(reducer.collect_counts("job").1["a"], expected_count, "{delivery_key:?}");
        }
    }
}
