//! Memoization tables for the general search. Each model state and each configuration is stored once, in compact form,
//! within the search's limits.

use std::hash::Hash;

use hashbrown::HashTable;

use crate::Cause;
use crate::hash::hash_of;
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
            hashbrown::hash_table::Entry::Occupied(occupied) => *occupied.get(),
            hashbrown::hash_table::Entry::Vacant(vacant) => {
                let id = u32::try_from(values.len()).expect("the limits stop a search before it has 2^32 states");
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

/// The result of inserting a configuration.
pub(crate) enum InsertResult {
    New,
    AlreadyVisited,
}

impl VisitedSet {
    /// Creates an empty set for a search that also uses `overhead_bytes` bytes elsewhere.
    pub(crate) fn with_overhead(overhead_bytes: usize) -> VisitedSet {
        VisitedSet { words: Vec::new(), table: HashTable::new(), overhead_bytes }
    }

    /// Records a configuration as visited. Fails if that would exceed the state limit or the memory limit.
    pub(crate) fn insert<M: Hash + Eq + Clone>(
        &mut self,
        key: &[u32],
        states: &StateTable<M>,
        limits: &Limits,
    ) -> Result<InsertResult, Cause> {
        let words = &mut self.words;
        let key_at = |offset: u32| {
            let offset = offset as usize;
            &words[offset + 1..=offset + words[offset] as usize]
        };
        let hash = hash_of(key);
        if self.table.find(hash, |&offset| key_at(offset) == key).is_some() {
            return Ok(InsertResult::AlreadyVisited);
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
        words.push(u32::try_from(key.len()).expect("a configuration is shorter than 2^32 words"));
        words.extend_from_slice(key);
        let words = &self.words;
        let rehash =
            |&offset: &u32| hash_of(&words[offset as usize + 1..=offset as usize + words[offset as usize] as usize]);
        self.table.insert_unique(hash, offset, rehash);
        Ok(InsertResult::New)
    }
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
