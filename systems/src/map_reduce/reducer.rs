//! A reducer: the counts that were delivered to this node. They are in memory only; the chunks are on the coordinator's disk.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use super::words::{Counts, sum_counts};

/// By what a delivery is distinguished from another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DeliveryKey {
    /// By its chunk.
    ByChunk,
    /// By its place among all deliveries: each is another.
    ByArrival,
}

/// The deliveries of one job.
type Deliveries = BTreeMap<u32, Counts>;

/// The reducer; clones are the same.
#[derive(Clone, Debug)]
pub(super) struct Reducer {
    jobs: Arc<Mutex<BTreeMap<String, Deliveries>>>,
    delivery_key: DeliveryKey,
}

impl Reducer {
    pub(super) fn new(delivery_key: DeliveryKey) -> Reducer {
        Reducer { jobs: Arc::default(), delivery_key }
    }

    /// Takes what a worker counted in a chunk.
    pub(super) fn deliver(&self, job: &str, chunk: u32, counts: Counts) {
        let mut jobs = self.jobs();
        let deliveries = jobs.entry(job.to_owned()).or_default();
        let key = match self.delivery_key {
            DeliveryKey::ByChunk => chunk,
            // Deliberate bug in `map-reduce-no-ids`.
            DeliveryKey::ByArrival => u32::try_from(deliveries.len()).unwrap_or(u32::MAX),
        };
        deliveries.insert(key, counts);
    }

    /// Which deliveries it has of a job, and what they come to.
    pub(super) fn collect_counts(&self, job: &str) -> (BTreeSet<u32>, Counts) {
        let jobs = self.jobs();
        let Some(deliveries) = jobs.get(job) else { return (BTreeSet::new(), Counts::new()) };
        (deliveries.keys().copied().collect(), sum_counts(deliveries.values()))
    }

    fn jobs(&self) -> MutexGuard<'_, BTreeMap<String, Deliveries>> {
        self.jobs.lock().expect("the mutex is not poisoned")
    }
}

#[cfg(test)]
mod tests {
    use super::{DeliveryKey, Reducer};
    use crate::map_reduce::words::count_words;

    #[test]
    fn duplicate_delivery_counts_once_only_when_keyed_by_chunk() {
        for (delivery_key, expected_count) in [(DeliveryKey::ByChunk, 3), (DeliveryKey::ByArrival, 5)] {
            let reducer = Reducer::new(delivery_key);
            for (chunk, words) in [(0, "a a"), (1, "a"), (0, "a a")] {
                reducer.deliver("job", chunk, count_words(words));
            }
            assert_eq!(reducer.collect_counts("job").1["a"], expected_count, "{delivery_key:?}");
        }
    }
}
