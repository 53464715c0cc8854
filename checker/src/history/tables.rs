//! The tables that hold the names, keys and values of a history. Its columns refer to their entries by number.

use std::borrow::Borrow;
use std::hash::Hash;
use std::num::NonZeroU32;

use hashbrown::HashTable;

use super::{Value, to_u32};
use crate::hash::hash_of;

/// The largest table in which a scan is faster than a hash.
const MAX_SCANNED_ITEMS: usize = 4;

/// Distinct items, numbered in the order of their first appearance.
#[derive(Clone)]
pub(super) struct Interner<T> {
    items: Vec<T>,
    ids: HashTable<u32>,
}

impl<T> Default for Interner<T> {
    fn default() -> Interner<T> {
        Interner { items: Vec::new(), ids: HashTable::new() }
    }
}

impl<T: Hash> Interner<T> {
    /// Returns the items, indexed by their IDs.
    #[inline]
    pub(super) fn items(&self) -> &[T] {
        &self.items
    }

    /// Returns the ID of `item`, and adds the item if it is new.
    #[inline]
    pub(super) fn intern<Q>(&mut self, item: &Q) -> usize
    where
        Q: Hash + Eq + ToOwned<Owned = T> + ?Sized,
        T: Borrow<Q>,
    {
        let id = if self.items.len() <= MAX_SCANNED_ITEMS {
            self.items.iter().position(|other| other.borrow() == item)
        } else {
            self.ids.find(hash_of(item), |&id| self.items[id as usize].borrow() == item).map(|&id| id as usize)
        };
        id.unwrap_or_else(|| self.add(item.to_owned()))
    }

    #[cold]
    fn add(&mut self, item: T) -> usize {
        let id = self.items.len();
        self.ids.insert_unique(hash_of(&item), to_u32(id), |&id| hash_of(&self.items[id as usize]));
        self.items.push(item);
        id
    }
}

impl Interner<String> {
    /// Returns the name with this ID, or an empty string if there is none.
    #[inline]
    pub(super) fn name(&self, id: usize) -> &str {
        self.items.get(id).map_or("", String::as_str)
    }

    /// Like [`Interner::intern`], but the IDs begin at 1, and 0 stands for `None`.
    #[inline]
    pub(super) fn intern_optional(&mut self, name: Option<&str>) -> u32 {
        name.map_or(0, |name| to_u32(self.intern(name) + 1))
    }

    /// Returns the name for an ID from [`Interner::intern_optional`].
    #[inline]
    pub(super) fn optional_name(&self, id: u32) -> Option<&str> {
        Some(self.name(id.checked_sub(1)? as usize))
    }

    /// Replaces `old` with `new`. No ID changes, so a name can have several IDs afterward.
    pub(super) fn rename(&mut self, old: &str, new: &str) {
        for name in std::mem::take(self).items {
            self.add(if name == old { new.to_owned() } else { name });
        }
    }
}

/// The number of client events that use each ID of a table.
#[derive(Clone, Default)]
pub(super) struct UseCounts(Vec<u32>);

impl UseCounts {
    #[inline]
    pub(super) fn add(&mut self, id: usize) {
        if id >= self.0.len() {
            self.0.resize(id + 1, 0);
        }
        self.0[id] += 1;
    }

    pub(super) fn remove(&mut self, id: usize) {
        self.0[id] -= 1;
    }

    /// Returns the IDs that are in use, in ascending order.
    pub(super) fn used_ids(&self) -> impl Iterator<Item = usize> {
        (0..self.0.len()).filter(|&id| self.0[id] > 0)
    }
}

/// Returns the value with this ID. Nil has the ID 0, and the IDs of `entries` begin at 1.
#[inline]
pub(super) fn value_by_id(entries: &[Value], id: usize) -> &Value {
    entries.get(id.wrapping_sub(1)).unwrap_or(&Value::Nil)
}

/// The arguments and results of a history. Most are distinct, so an index of all values would not pay for its memory.
#[derive(Clone, Default)]
pub(super) struct Values {
    entries: Vec<Value>,
    /// Recent integers with their IDs, indexed by their low bits. A read usually returns a recent write, and shares its
    /// entry. A table with few entries has no such cache.
    recent_integers: Vec<Option<(i64, NonZeroU32)>>,
}

/// The length of [`Values::recent_integers`].
const RECENT_INTEGERS: u16 = 1 << 13;

impl Values {
    #[inline]
    pub(super) fn get(&self, id: usize) -> &Value {
        value_by_id(&self.entries, id)
    }

    /// Returns an ID for `value`.
    #[inline]
    pub(super) fn add(&mut self, value: &Value) -> usize {
        match value {
            Value::Nil => 0,
            Value::Int(integer) if self.entries.len() >= RECENT_INTEGERS.into() => self.add_integer(*integer),
            _ => {
                self.entries.push(value.clone());
                self.entries.len()
            }
        }
    }

    fn add_integer(&mut self, integer: i64) -> usize {
        if self.recent_integers.is_empty() {
            self.recent_integers = vec![None; RECENT_INTEGERS.into()];
        }

        let slot = usize::try_from(integer.rem_euclid(RECENT_INTEGERS.into())).expect("the remainder is small");
        if let Some((recent, id)) = self.recent_integers[slot]
            && recent == integer
        {
            return id.get() as usize;
        }
        self.entries.push(Value::Int(integer));
        self.recent_integers[slot] = NonZeroU32::new(to_u32(self.entries.len())).map(|id| (integer, id));
        self.entries.len()
    }
}
