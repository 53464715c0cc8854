//! Assigns a number to each object (key) of a history.

use hashbrown::HashMap;

use super::index::small;
use crate::Value;
use crate::hash::BuildWordHasher;

/// The objects of a history under numbers, in the order in which they first appear.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Objects {
    numbers: HashMap<Value, u32, BuildWordHasher>,
    /// By the address of a key's text: events about one object mostly share it, and comparing texts means fetching them.
    by_address: HashMap<usize, u32, BuildWordHasher>,
    pub(super) keys: Vec<Value>,
    /// Each pair's object; empty as long as there is only one.
    pub(super) of_pair: Vec<u32>,
}

impl Objects {
    /// The next pair, after so many, is about this object.
    pub(crate) fn add(&mut self, key: &Value, pairs: usize) {
        if self.of_pair.is_empty() && self.keys.first().is_some_and(|only| is_same(only, key)) {
            return;
        }
        let number = self.number(key);
        if self.keys.len() > 1 {
            self.of_pair.resize(pairs, 0);
            self.of_pair.push(number);
        }
    }

    fn number(&mut self, key: &Value) -> u32 {
        let address = key.as_text().map(|text| text.as_ptr().addr());
        if let Some(number) = address.and_then(|address| self.by_address.get(&address)) {
            return *number;
        }
        let fresh = small(self.keys.len());
        let number = *self.numbers.entry_ref(key).or_insert(fresh);
        if number == fresh {
            self.keys.push(key.clone());
        }
        // not where each event has a text of its own
        if let (Some(address), true) = (address, self.by_address.len() < 2 * self.keys.len()) {
            self.by_address.insert(address, number);
        }
        number
    }

    /// Keeps only some of the pairs.
    pub(crate) fn retain(&mut self, keep: impl Fn(usize) -> bool) {
        let mut pairs = 0..;
        self.of_pair.retain(|_| pairs.next().is_some_and(&keep));
    }
}

/// Equality that is quickest where there are no keys at all.
fn is_same(a: &Value, b: &Value) -> bool {
    (a.is_nil() && b.is_nil()) || a == b
}
