//! Values under small numbers, so that clusters are a table.
//!
//! Twice: all values of a history while its events are paired, whatever their object, and then those of one object, with
//! no gaps.

use hashbrown::HashMap;

use super::near_linear::{INITIAL, NONE};
use crate::Value;
use crate::hash::BuildWordHasher;

/// In place of a number: an operation's step was not read directly, and is left to the decoding.
pub(crate) const UNDECODED: u32 = NONE - 1;

/// The numbers of all values of a history. Whole numbers are usually counted up: a small one is its own number and one;
/// others have numbers above those, by their hash.
pub(crate) struct ValueIds {
    initial: Value,
    /// Whole numbers are small below this.
    dense: u32,
    others: HashMap<Value, u32, BuildWordHasher>,
}

impl ValueIds {
    /// For a history of so many events.
    pub(crate) fn new(initial: &Value, event_count: usize) -> ValueIds {
        let dense_limit = u32::try_from(event_count).unwrap_or(u32::MAX).min(1 << 30);
        ValueIds { initial: initial.clone(), dense: dense_limit, others: HashMap::default() }
    }

    /// Returns the number of a value, if the value has one.
    pub(super) fn lookup(&self, value: &Value) -> Option<u32> {
        match (value, &self.initial) {
            (Value::Int(n), Value::Int(initial)) if n == initial => Some(INITIAL),
            (Value::Int(n), _) if *n >= 0 && *n < i64::from(self.dense) => u32::try_from(*n + 1).ok(),
            (value, initial) if value == initial => Some(INITIAL),
            _ => self.others.get(value).copied(),
        }
    }

    fn intern(&mut self, value: &Value) -> u32 {
        self.lookup(value).unwrap_or_else(|| {
            let fresh =
                self.dense + 1 + u32::try_from(self.others.len()).expect("there are no more values than events");
            self.others.insert(value.clone(), fresh);
            fresh
        })
    }

    /// The value's number, or [`NONE`].
    pub(crate) fn intern_optional(&mut self, value: Option<&Value>) -> u32 {
        value.map_or(NONE, |value| self.intern(value))
    }
}
