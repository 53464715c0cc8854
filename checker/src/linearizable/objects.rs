//! Assigns a number to each object (key) of a history.

use crate::Value;
use crate::hash::HashMap;
use crate::history::to_u32;

/// Assigns IDs to the objects of a history, in order of first appearance.
#[derive(Debug, Default)]
pub(crate) struct ObjectIds<'h> {
    ids: HashMap<&'h Value, u32>,
    /// A cache of IDs, keyed by the address of the key. A history stores each distinct key once, and comparing addresses
    /// avoids loading the key.
    ids_by_address: HashMap<usize, u32>,
    /// The key of each object, indexed by object ID.
    pub(super) keys: Vec<&'h Value>,
    /// The object ID of each pair. This stays empty while all pairs belong to the first object.
    pub(super) ids_by_pair: Vec<u32>,
}

impl<'h> ObjectIds<'h> {
    /// Returns the ID of the object with this key.
    pub(crate) fn intern(&mut self, key: &'h Value) -> u32 {
        let address = std::ptr::from_ref(key).addr();
        if let Some(id) = self.ids_by_address.get(&address) {
            return *id;
        }

        let next_id = to_u32(self.keys.len());
        let id = *self.ids.entry(key).or_insert(next_id);
        if id == next_id {
            self.keys.push(key);
        }
        // Cap the cache, which is useless if the keys come from tuples, because each tuple has its own copy.
        if self.ids_by_address.len() < 2 * self.keys.len() {
            self.ids_by_address.insert(address, id);
        }
        id
    }

    /// Records that the next pair operates on the object `id`. `pair_count` is the number of earlier pairs.
    pub(crate) fn assign(&mut self, pair_count: usize, id: u32) {
        if id > 0 || !self.ids_by_pair.is_empty() {
            self.ids_by_pair.resize(pair_count, 0);
            self.ids_by_pair.push(id);
        }
    }
}
