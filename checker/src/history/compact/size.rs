//! How much the clients of a compact history did.

use std::collections::BTreeSet;

use hashbrown::HashSet;

use super::{Cell, CompactHistory};
use crate::Kind;
use crate::hash::BuildWordHasher;
use crate::history::{Events, NO_POSITION, OpenOperations};

/// What the clients of a history did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HistorySize {
    /// How many operations.
    pub operations: u64,
    /// By how many processes.
    pub processes: usize,
    /// On how many objects.
    pub keys: usize,
}

impl CompactHistory {
    /// How much its clients did.
    pub fn size(&self) -> HistorySize {
        let (mut operations, mut processes, mut seen_processes) = (0, 0, OpenOperations::default());
        let (mut key_cells, mut keys) = (HashSet::<Cell, BuildWordHasher>::default(), BTreeSet::new());
        for position in 0..self.len() {
            let Some((process, kind)) = self.step(position) else { continue };
            operations += u64::from(kind == Kind::Invoke);
            processes += usize::from(std::mem::replace(seen_processes.slot(process), 0) == NO_POSITION);
            if self.kind(position).is_some() {
                key_cells.insert(self.key(position));
            } else {
                keys.insert(self.overflow_event(position).key.clone());
            }
        }
        // two cells may hold one long key
        keys.extend(key_cells.into_iter().map(|key| self.cells.value(key)));
        HistorySize { operations, processes, keys: keys.len() }
    }
}
