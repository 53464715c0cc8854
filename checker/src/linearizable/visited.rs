//! Memoization tables for the general search. Each model state and each configuration is stored once, in compact form,
//! within the search's limits.

use std::hash::Hash;

use hashbrown::HashTable;
use hashbrown::hash_table::Entry;

use crate::Cause;
use crate::hash::hash_of;
use crate::history::to_u32;
use crate::limits::Limits;

/// An interning table that gives each model state an ID.
pub(crate) struct StateTable<M> {
    values: Vec<M>,
    table: HashTable<u32>,
    heap_bytes: usize,
}

impl<M: Hash + Eq + Clone> StateTable<M> {
    pub(crate) fn new(initial: M) -> StateTable<M> {
        let mut states = StateTable { values: Vec::new(), table: HashTable::new(), heap_bytes: 0 };
        states.intern(initial, 0);
        states
    }

    /// Returns the ID of `state`, adding the state if it is new. `bytes` is the state's size, including heap data.
    pub(crate) fn intern(&mut self, state: M, bytes: usize) -> u32 {
        let values = &mut self.values;
        let entry =
            self.table.entry(hash_of(&state), |&n| values[n as usize] == state, |&n| hash_of(&values[n as usize]));
        match entry {
            Entry::Occupied(occupied) => *occupied.get(),
            Entry::Vacant(vacant) => {
                let id = to_u32(values.len());
                vacant.insert(id);
                values.push(state);
                self.heap_bytes += bytes.saturating_sub(size_of::<M>());
                id
            }
        }
    }

    pub(crate) fn get(&self, id: u32) -> &M {
        &self.values[id as usize]
    }

    /// Returns the bytes in use, including any reallocation that the next new state would cause.
    fn memory_bytes(&self) -> usize {
        self.heap_bytes
            + peak_vec_bytes(self.values.len(), self.values.capacity(), size_of::<M>())
            + peak_table_bytes(&self.table)
    }
}

/// The set of visited configurations. Each configuration is stored in full as a list of words, so there are no false
/// matches.
pub(crate) struct VisitedSet {
    /// The stored configurations, each preceded by its length. `table` holds their offsets.
    words: Vec<u32>,
    table: HashTable<u32>,
    /// The number of bytes that the rest of the search uses.
    overhead_bytes: usize,
}

impl VisitedSet {
    /// Creates an empty set for a search that also uses `overhead_bytes` bytes elsewhere.
    pub(crate) fn with_overhead(overhead_bytes: usize) -> VisitedSet {
        VisitedSet { words: Vec::new(), table: HashTable::new(), overhead_bytes }
    }

    /// Records a configuration as visited, and returns whether it is new. Fails if that would exceed the state limit or
    /// the memory limit.
    pub(crate) fn insert<M: Hash + Eq + Clone>(
        &mut self,
        key: &[u32],
        states: &StateTable<M>,
        limits: &Limits,
    ) -> Result<bool, Cause> {
        let words = &mut self.words;
        let hash = hash_of(key);
        if self.table.find(hash, |&offset| key_at(words, offset) == key).is_some() {
            return Ok(false);
        }
        if self.table.len() as u64 >= limits.states {
            return Err(Cause::States(limits.states));
        }
        let offset = words.len();
        let peak_bytes =
            peak_vec_bytes(offset + key.len(), words.capacity(), size_of::<u32>()) + peak_table_bytes(&self.table);
        let (Ok(offset), true) =
            (u32::try_from(offset), (peak_bytes + states.memory_bytes() + self.overhead_bytes) as u64 <= limits.bytes)
        else {
            return Err(Cause::Memory(limits.bytes));
        };
        words.push(to_u32(key.len()));
        words.extend_from_slice(key);
        self.table.insert_unique(hash, offset, |&offset| hash_of(key_at(words, offset)));
        Ok(true)
    }
}

/// Returns the key whose length is stored at `offset`.
fn key_at(words: &[u32], offset: u32) -> &[u32] {
    let offset = offset as usize;
    &words[offset + 1..=offset + words[offset] as usize]
}

/// Returns the peak size in bytes of a vector that is about to gain an element. During a reallocation, the old and new
/// buffers both exist.
fn peak_vec_bytes(len: usize, capacity: usize, element_bytes: usize) -> usize {
    if len < capacity { capacity * element_bytes } else { (3 * capacity).max(2 * len) * element_bytes }
}

/// Returns the peak size in bytes of a hash table that is about to gain an entry.
fn peak_table_bytes(table: &HashTable<u32>) -> usize {
    let current_bytes = table.allocation_size();
    if table.len() < table.capacity() { current_bytes } else { 3 * current_bytes }
}
