//! The Redis keyspace: the keys, their values and deadlines, and a version per key for `WATCH`.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;

use super::deadlines::Deadlines;
use super::reply::CommandError;

/// A Redis string, which can hold arbitrary bytes.
pub(super) type Text = Bytes;
pub(super) type List = VecDeque<Bytes>;
pub(super) type Hash = BTreeMap<Bytes, Bytes>;
pub(super) type Set = BTreeSet<Bytes>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Value {
    Text(Text),
    List(List),
    Hash(Hash),
    Set(Set),
}

impl Value {
    pub(super) fn type_name(&self) -> &'static str {
        match self {
            Value::Text(_) => "string",
            Value::List(_) => "list",
            Value::Hash(_) => "hash",
            Value::Set(_) => "set",
        }
    }
}

/// A Redis value type. This trait lets type-checked reads and edits be implemented once for all types.
pub(super) trait ValueType: Default + Sized {
    /// Borrows the contents of `value`, or returns `None` if it has a different type.
    fn from_value_ref(value: &Value) -> Option<&Self>;
    /// Like [`ValueType::from_value_ref`], for an edit.
    fn from_value_mut(value: &mut Value) -> Option<&mut Self>;
    /// Converts the contents back into a [`Value`].
    fn into_value(self) -> Value;
    /// Returns `true` if the key must be deleted. Redis never stores an empty list, hash or set.
    fn should_delete_key(&self) -> bool;
}

macro_rules! impl_value_type {
    ($kind:ident, $is_empty:expr) => {
        impl ValueType for $kind {
            fn from_value_ref(value: &Value) -> Option<&Self> {
                if let Value::$kind(contents) = value { Some(contents) } else { None }
            }
            fn from_value_mut(value: &mut Value) -> Option<&mut Self> {
                if let Value::$kind(contents) = value { Some(contents) } else { None }
            }
            fn into_value(self) -> Value {
                Value::$kind(self)
            }
            fn should_delete_key(&self) -> bool {
                let should_delete_key: fn(&Self) -> bool = $is_empty;
                should_delete_key(self)
            }
        }
    };
}

impl_value_type!(Text, |_| false);
impl_value_type!(List, List::is_empty);
impl_value_type!(Hash, Hash::is_empty);
impl_value_type!(Set, Set::is_empty);

/// The contents of the server's only database.
#[derive(Clone, Debug, Default)]
pub(super) struct Keyspace {
    entries: BTreeMap<Bytes, Value>,
    deadlines: Deadlines,
    /// The current Unix time. No deadline is earlier, so commands never see an expired key.
    now_ms: i64,
    /// The version of every key that was ever modified. Deleted keys are included, because `WATCH` must detect a
    /// delete.
    versions: BTreeMap<Bytes, u64>,
    change_count: u64,
}

/// Compares only the data. Versions are ignored, because replaying the log produces different versions.
impl PartialEq for Keyspace {
    fn eq(&self, other: &Keyspace) -> bool {
        self.entries == other.entries && self.deadlines == other.deadlines
    }
}

impl Eq for Keyspace {}

impl Keyspace {
    /// Returns the total number of modifications. Comparing it before and after a command shows whether the command
    /// wrote anything.
    pub(super) fn change_count(&self) -> u64 {
        self.change_count
    }

    /// Returns the sequence number of the last modification to `key`, or 0 if the key was never modified.
    pub(super) fn version(&self, key: &Bytes) -> u64 {
        self.versions.get(key).copied().unwrap_or(0)
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = &Bytes> {
        self.entries.keys()
    }

    pub(super) fn get(&self, key: &Bytes) -> Option<&Value> {
        self.entries.get(key)
    }

    pub(super) fn contains(&self, key: &Bytes) -> bool {
        self.entries.contains_key(key)
    }

    /// Returns the value of `key`, or `None` if the key does not exist. Fails if the value has a different type.
    pub(super) fn read<K: ValueType>(&self, key: &Bytes) -> Result<Option<&K>, CommandError> {
        let value = self.entries.get(key);
        value.map(|value| K::from_value_ref(value).ok_or(CommandError::WRONG_TYPE)).transpose()
    }

    /// Calls `edit` on the value of `key`, or on an empty value if the key does not exist. `edit` returns its result
    /// and whether it changed the value. The key's version increases only if the value changed.
    pub(super) fn edit<K: ValueType, R>(
        &mut self,
        key: &Bytes,
        edit: impl FnOnce(&mut K) -> Result<(R, bool), CommandError>,
    ) -> Result<R, CommandError> {
        let value = self.entries.entry(key.clone()).or_insert_with(|| K::default().into_value());
        let contents = K::from_value_mut(value).ok_or(CommandError::WRONG_TYPE)?;
        let result = edit(contents);
        if contents.should_delete_key() {
            self.entries.remove(key);
            self.deadlines.remove(key);
        }
        let (result, did_change) = result?;
        if did_change {
            self.bump_version(key);
        }
        Ok(result)
    }

    /// Sets `key`, replacing any existing value of any type, and removes its deadline.
    pub(super) fn put(&mut self, key: &Bytes, value: Value) {
        self.deadlines.remove(key);
        self.put_keeping_deadline(key, value);
    }

    pub(super) fn put_keeping_deadline(&mut self, key: &Bytes, value: Value) {
        self.entries.insert(key.clone(), value);
        self.bump_version(key);
    }

    /// Removes `key` and returns its value.
    pub(super) fn remove(&mut self, key: &Bytes) -> Option<Value> {
        self.deadlines.remove(key);
        let removed_value = self.entries.remove(key);
        if removed_value.is_some() {
            self.bump_version(key);
        }
        removed_value
    }

    /// Moves the value and the deadline of `key`, if it exists, to `new_key`.
    pub(super) fn rename(&mut self, key: &Bytes, new_key: &Bytes) {
        let deadline_ms = self.deadlines.get(key);
        let Some(value) = self.remove(key) else { return };

        self.put(new_key, value);
        if let Some(deadline_ms) = deadline_ms {
            self.deadlines.insert(new_key, deadline_ms);
        }
    }

    /// Removes every key. This counts as a modification even if there are no keys, because Redis also logs such a
    /// `FLUSHALL`.
    pub(super) fn clear(&mut self) {
        self.change_count += 1;
        self.deadlines = Deadlines::default();
        for key in std::mem::take(&mut self.entries).into_keys() {
            self.bump_version(&key);
        }
    }

    pub(super) fn now_ms(&self) -> i64 {
        self.now_ms
    }

    /// Sets the current time. Removes and returns the keys that have expired.
    pub(super) fn set_time(&mut self, now_ms: i64) -> Vec<Bytes> {
        self.now_ms = now_ms;

        let expired_keys = self.deadlines.expired_keys(now_ms);
        for key in &expired_keys {
            self.remove(key);
        }
        expired_keys
    }

    pub(super) fn has_deadlines(&self) -> bool {
        !self.deadlines.is_empty()
    }

    pub(super) fn deadline_ms(&self, key: &Bytes) -> Option<i64> {
        self.deadlines.get(key)
    }

    /// Sets the deadline of an existing key. Removes the key unless the deadline is in the future.
    pub(super) fn expire_at(&mut self, key: &Bytes, deadline_ms: i64) {
        if deadline_ms > self.now_ms {
            self.deadlines.insert(key, deadline_ms);
            self.bump_version(key);
        } else {
            self.remove(key);
        }
    }

    /// Removes the deadline of `key`, and returns whether the key had a deadline.
    pub(super) fn persist(&mut self, key: &Bytes) -> bool {
        let had_deadline = self.deadlines.remove(key).is_some();
        if had_deadline {
            self.bump_version(key);
        }
        had_deadline
    }

    fn bump_version(&mut self, key: &Bytes) {
        self.change_count += 1;
        self.versions.insert(key.clone(), self.change_count);
    }
}
