//! Assigns a number to each object (key) of a history.

use hashbrown::HashMap;

use super::index::to_u32;
use crate::Value;
use crate::hash::BuildWordHasher;

/// The objects of a history under numbers, in the order in which they first appear.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Objects {
    ids: HashMap<Value, u32, BuildWordHasher>,
    /// By the address of a key's text: events about one object mostly share it, and comparing texts means fetching them.
    by_address: HashMap<usize, u32, BuildWordHasher>,
    pub(super) keys: Vec<Value>,
    /// Each pair's object; empty as long as there is only one.
    pub(super) pair_objects: Vec<u32>,
}

impl Objects {
    /// The next pair, after so many, is about this object.
    pub(crate) fn add(&mut self, key: &Value, pair_count: usize) {
        if self.pair_objects.is_empty() && self.keys.first().is_some_and(|only_key| keys_equal(only_key, key)) {
            return;
        }
        let id = self.intern(key);
        if self.keys.len() > 1 {
            self.pair_objects.resize(pair_count, 0);
            self.pair_objects.push(id);
        }
    }

    fn intern(&mut self, key: &Value) -> u32 {
        let address = key.as_text().map(|text| text.as_ptr().addr());
        if let Some(id) = address.and_then(|address| self.by_address.get(&address)) {
            return *id;
        }
        let next_id = to_u32(self.keys.len());
        let id = *self.ids.entry_ref(key).or_insert(next_id);
        if id == next_id {
            self.keys.push(key.clone());
        }
        // not where each event has a text of its own
        if let (Some(address), true) = (address, self.by_address.len() < 2 * self.keys.len()) {
            self.by_address.insert(address, id);
        }
        id
    }

    /// Keeps only some of the pairs.
    pub(crate) fn retain(&mut self, keep: impl Fn(usize) -> bool) {
        let mut indices = 0..;
        self.pair_objects.retain(|_| indices.next().is_some_and(&keep));
    }
}

/// Equality that is quickest where there are no keys at all.
fn keys_equal(a: &Value, b: &Value) -> bool {
    (a.is_nil() && b.is_nil()) || a == b
}
