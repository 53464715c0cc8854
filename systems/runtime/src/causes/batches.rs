//! Links the items of a replication protocol, such as log entries, to the operations that created them. One message can
//! carry the items of several operations, so the operation belongs to the item and not to the message.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::RangeInclusive;

use super::{CauseRecorder, Parents};

/// The operation of each item in a cluster. An item has a name and a number, which are the same on all hosts.
#[derive(Clone, Debug)]
pub struct ItemOperations(Option<CauseRecorder>);

impl ItemOperations {
    /// Real hosts have no recorder, and therefore know no operations.
    pub(crate) fn new(recorder: Option<&CauseRecorder>) -> ItemOperations {
        ItemOperations(recorder.cloned())
    }

    /// Records that the current task's operation has created an item.
    pub fn record(&self, name: impl Hash, number: u64) {
        let Some((recorder, operation)) = self.0.as_ref().zip(Parents::current().operation) else { return };

        let mut state = recorder.lock();
        if state.has_room(state.item_operations.len()) {
            state.item_operations.insert((hash(name), number), operation);
        }
    }

    /// Returns the operation that created an item.
    pub fn get(&self, name: impl Hash, number: u64) -> Option<u64> {
        self.0.as_ref()?.lock().item_operations.get(&(hash(name), number)).copied()
    }

    /// Returns the operations that created the items with this name and any of `numbers`.
    pub fn range(&self, name: impl Hash, numbers: RangeInclusive<u64>) -> Vec<u64> {
        let Some(recorder) = self.0.as_ref().filter(|_| !numbers.is_empty()) else { return Vec::new() };

        let name = hash(name);
        let keys = (name, *numbers.start())..=(name, *numbers.end());
        recorder.lock().item_operations.range(keys).map(|(_, operation)| *operation).collect()
    }
}

/// Hashing a name costs less than formatting and storing it.
fn hash(name: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    name.hash(&mut hasher);
    hasher.finish()
}
