//! Assigns a number to each object (key) of a history.

use crate::Value;
use crate::hash::HashMap;
use crate::history::compact::to_u32;

/// Assigns IDs to the objects of a history, in order of first appearance.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct ObjectIds {
    ids: HashMap<Value, u32>,
    /// A cache of IDs, keyed by the address of the key's text. Events on one object usually share that allocation, and
    /// comparing addresses avoids loading the text.
    ids_by_address: HashMap<usize, u32>,
    /// The key of each object, indexed by object ID.
    pub(super) keys: Vec<Value>,
    /// The object ID of each pair. This stays empty while there is only one object.
    pub(super) ids_by_pair: Vec<u32>,
}

impl ObjectIds {
    /// Records that the next pair operates on `key`. `pair_count` is the number of earlier pairs.
    pub(crate) fn add(&mut self, key: &Value, pair_count: usize) {
        if self.ids_by_pair.is_empty() && self.keys.first().is_some_and(|only_key| keys_equal(only_key, key)) {
            return;
        }
        let id = self.intern(key);
        if self.keys.len() > 1 {
            self.ids_by_pair.resize(pair_count, 0);
            self.ids_by_pair.push(id);
        }
    }

    fn intern(&mut self, key: &Value) -> u32 {
        let address = key.as_text().map(|text| text.as_ptr().addr());
        if let Some(id) = address.and_then(|address| self.ids_by_address.get(&address)) {
            return *id;
        }
        let next_id = to_u32(self.keys.len());
        let id = *self.ids.entry_ref(key).or_insert(next_id);
        if id == next_id {
            self.keys.push(key.clone());
        }
        // Cap the cache, which would be useless if every event had its own copy of the text.
        if let (Some(address), true) = (address, self.ids_by_address.len() < 2 * self.keys.len()) {
            self.ids_by_address.insert(address, id);
        }
        id
    }

    /// Keeps only the pairs whose index satisfies `predicate`.
    pub(crate) fn retain(&mut self, predicate: impl Fn(usize) -> bool) {
        let mut indices = 0..;
        self.ids_by_pair.retain(|_| indices.next().is_some_and(&predicate));
    }
}

/// Compares two keys, with a fast path for histories that have no keys.
fn keys_equal(a: &Value, b: &Value) -> bool {
    (a.is_nil() && b.is_nil()) || a == b
}
