//! The deadlines of the keys that expire, in milliseconds since the Unix epoch.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

/// A map from keys to deadlines, with an index by time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Deadlines {
    by_key: BTreeMap<Bytes, i64>,
    by_time: BTreeSet<(i64, Bytes)>,
}

impl Deadlines {
    pub(super) fn is_empty(&self) -> bool {
        self.by_key.is_empty()
    }

    pub(super) fn get(&self, key: &Bytes) -> Option<i64> {
        self.by_key.get(key).copied()
    }

    pub(super) fn insert(&mut self, key: &Bytes, deadline_ms: i64) {
        self.remove(key);
        self.by_key.insert(key.clone(), deadline_ms);
        self.by_time.insert((deadline_ms, key.clone()));
    }

    pub(super) fn remove(&mut self, key: &Bytes) -> Option<i64> {
        let deadline_ms = self.by_key.remove(key)?;
        self.by_time.remove(&(deadline_ms, key.clone()));
        Some(deadline_ms)
    }

    /// Returns the expired keys. As in Redis, a key still exists during the millisecond of its deadline.
    pub(super) fn expired_keys(&self, now_ms: i64) -> Vec<Bytes> {
        let expired = self.by_time.iter().take_while(|(deadline_ms, _)| *deadline_ms < now_ms);
        expired.map(|(_, key)| key.clone()).collect()
    }
}
