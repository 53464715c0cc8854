//! The memory of a search: each model state once, each configuration once, as a few words, and never past a bound.

use std::hash::Hash;

use hashbrown::HashTable;

use crate::Cause;
use crate::hash::hash_of;
use crate::limits::Limits;

/// Model states, each under a number.
pub(crate) struct States<M> {
    values: Vec<M>,
    table: HashTable<u32>,
    bytes: usize,
}

impl<M: Hash + Eq + Clone> States<M> {
    pub(crate) fn new(initial: M) -> States<M> {
        let mut states = States { values: Vec::new(), table: HashTable::new(), bytes: 0 };
        states.intern(initial, 0);
        states
    }

    /// The number of a state that occupies `bytes`.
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
                self.bytes += bytes.saturating_sub(size_of::<M>());
                id
            }
        }
    }

    pub(crate) fn get(&self, id: u32) -> &M {
        &self.values[id as usize]
    }

    /// Bytes occupied, counting a growth that the next number may need.
    fn bytes(&self) -> usize {
        self.bytes
            + peak_vec_bytes(self.values.len(), self.values.capacity(), size_of::<M>())
            + peak_table_bytes(&self.table)
    }
}

/// Configurations: lists of words, exactly.
pub(crate) struct VisitedSet {
    words: Vec<u32>,
    table: HashTable<u32>,
    /// Bytes of what else the search needs.
    overhead_bytes: usize,
}

/// What came of remembering a configuration.
pub(crate) enum InsertResult {
    New,
    AlreadyVisited,
}

impl VisitedSet {
    /// None yet, of a search that needs so many bytes besides.
    pub(crate) fn with_overhead(bytes: usize) -> VisitedSet {
        VisitedSet { words: Vec::new(), table: HashTable::new(), overhead_bytes: bytes }
    }

    /// Remembers a configuration, if the limits allow.
    pub(crate) fn insert<M: Hash + Eq + Clone>(
        &mut self,
        key: &[u32],
        states: &States<M>,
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
            (u32::try_from(offset), (peak_bytes + states.bytes() + self.overhead_bytes) as u64 <= limits.bytes)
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

/// Bytes of a vector about to hold one element more: while it grows, its old and its new memory are both there.
fn peak_vec_bytes(len: usize, capacity: usize, element_bytes: usize) -> usize {
    if len < capacity { capacity * element_bytes } else { (3 * capacity).max(2 * len) * element_bytes }
}

/// Bytes of a table, likewise.
fn peak_table_bytes(table: &HashTable<u32>) -> usize {
    let current_bytes = table.allocation_size();
    if table.len() < table.capacity() { current_bytes } else { 3 * current_bytes }
}
