//! Links each access to its neighbors in the history. Accesses are identified by their positions.

use std::iter::successors;

use super::Guarantee;
use super::scratch::Scratch;
use crate::hash::HashMap;
use crate::registers::access::Access;

/// A register history, linked by process, by key and by the write that each access observed.
///
/// An indeterminate write ends its process (see [`Access::incarnation`]), so every write that has a later access in its
/// process was acknowledged.
pub(super) struct Links<'a, 'h> {
    pub(super) guarantee: Guarantee,
    pub(super) accesses: &'a [Access<'h>],
    /// For each access, the write that it observed.
    pub(super) sources: &'a [Option<usize>],
    /// For each write, the accesses that observed it, in order.
    pub(super) readers: Vec<Vec<usize>>,
    /// The accesses of each process, in order.
    pub(super) processes: Vec<Vec<usize>>,
    /// For each access, the ID of its key. IDs are less than `key_count`.
    pub(super) keys: Vec<usize>,
    pub(super) key_count: usize,
    /// For each access, the previous access of its process.
    pub(super) previous: Vec<Option<usize>>,
    /// For each access, the previous access of its process to the same key.
    previous_on_key: Vec<Option<usize>>,
}

impl<'a, 'h> Links<'a, 'h> {
    pub(super) fn new(accesses: &'a [Access<'h>], sources: &'a [Option<usize>], guarantee: Guarantee) -> Links<'a, 'h> {
        let mut readers = vec![Vec::new(); accesses.len()];
        let mut processes: Vec<Vec<usize>> = Vec::new();
        let mut previous = Vec::with_capacity(accesses.len());
        let mut keys = Vec::with_capacity(accesses.len());
        let mut key_ids = HashMap::default();
        for (position, access) in accesses.iter().enumerate() {
            if let Some(source) = sources[position] {
                readers[source].push(position);
            }

            if processes.len() <= access.incarnation {
                processes.resize_with(access.incarnation + 1, Vec::new);
            }
            previous.push(processes[access.incarnation].last().copied());
            processes[access.incarnation].push(position);

            let new_id = key_ids.len();
            keys.push(*key_ids.entry(access.key).or_insert(new_id));
        }

        let key_count = key_ids.len();
        let previous_on_key = link_by_key(&processes, &keys, key_count);
        Links { guarantee, accesses, sources, readers, processes, keys, key_count, previous, previous_on_key }
    }

    pub(super) fn len(&self) -> usize {
        self.accesses.len()
    }

    pub(super) fn is_write(&self, access: usize) -> bool {
        self.accesses[access].written_value().is_some()
    }

    /// Returns whether the access observed a value. A compare-and-set is both a read and a write.
    pub(super) fn is_read(&self, access: usize) -> bool {
        self.accesses[access].observed_value().is_some()
    }

    /// Returns the write that becomes required through `access`. Two guarantees require the writes that a process
    /// performed, and two require the writes that it read.
    pub(super) fn contribution(&self, access: usize) -> Option<usize> {
        match self.guarantee {
            Guarantee::ReadYourWrites | Guarantee::MonotonicWrites => self.is_write(access).then_some(access),
            Guarantee::MonotonicReads | Guarantee::WritesFollowReads => self.sources[access],
        }
    }

    /// Returns the earlier accesses of the same process to the same key, latest first.
    pub(super) fn earlier_on_key(&self, access: usize) -> impl Iterator<Item = usize> {
        successors(self.previous_on_key[access], |&earlier| self.previous_on_key[earlier])
    }
}

/// Returns, for each access, the previous access of its process to the same key.
fn link_by_key(processes: &[Vec<usize>], keys: &[usize], key_count: usize) -> Vec<Option<usize>> {
    let mut previous_on_key = vec![None; keys.len()];
    let mut latest: Scratch<Option<usize>> = Scratch::new(key_count);
    for process in processes {
        latest.clear();
        for &access in process {
            previous_on_key[access] = latest[keys[access]].replace(access);
        }
    }
    previous_on_key
}
