//! Maps values to small integer IDs, so that clusters can be stored in an array.
//!
//! Values are numbered twice. All values in the history get a global ID while events are paired. The values of each
//! object then get consecutive local IDs.

use super::near_linear::{INITIAL, NONE};
use crate::Value;
use crate::hash::HashMap;
use crate::history::to_u32;

/// A placeholder ID for an operation whose register step was not read directly. The operation must be decoded later.
pub(crate) const UNDECODED: u32 = NONE - 1;

/// The global IDs of all values in a history. Workloads usually write consecutive integers, so a small integer `n` gets
/// the ID `n + 1`. Other values get higher IDs from a hash map.
pub(crate) struct ValueIds {
    initial: Value,
    /// Non-negative integers below this limit get their IDs without a hash lookup.
    dense_limit: u32,
    sparse_ids: HashMap<Value, u32>,
}

impl ValueIds {
    /// Creates the table for a history with `event_count` events.
    pub(crate) fn new(initial: &Value, event_count: usize) -> ValueIds {
        let dense_limit = u32::try_from(event_count).unwrap_or(u32::MAX).min(1 << 30);
        ValueIds { initial: initial.clone(), dense_limit, sparse_ids: HashMap::default() }
    }

    /// Returns the ID of a value, or `None` if the value has no ID yet.
    pub(super) fn lookup(&self, value: &Value) -> Option<u32> {
        match (value, &self.initial) {
            (Value::Int(n), Value::Int(initial)) if n == initial => Some(INITIAL),
            (Value::Int(n), _) if *n >= 0 && *n < i64::from(self.dense_limit) => u32::try_from(*n + 1).ok(),
            (value, initial) if value == initial => Some(INITIAL),
            _ => self.sparse_ids.get(value).copied(),
        }
    }

    fn intern(&mut self, value: &Value) -> u32 {
        self.lookup(value).unwrap_or_else(|| {
            let new_id = self.dense_limit + 1 + to_u32(self.sparse_ids.len());
            self.sparse_ids.insert(value.clone(), new_id);
            new_id
        })
    }

    /// Returns the value's ID, assigning an ID if necessary. Returns [`NONE`] for `None`.
    pub(crate) fn intern_optional(&mut self, value: Option<&Value>) -> u32 {
        value.map_or(NONE, |value| self.intern(value))
    }
}
