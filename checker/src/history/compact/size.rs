//! Counts the client operations, processes and keys of a compact history.

use std::collections::BTreeSet;

use hashbrown::HashSet;

use super::{Cell, CompactHistory};
use crate::Kind;
use crate::hash::BuildWordHasher;
use crate::history::{Events, NO_POSITION, OpenOperations};

/// The size of a history, counting only client events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HistorySize {
    /// The number of operations.
    pub operations: u64,
    /// The number of distinct processes.
    pub processes: usize,
    /// The number of distinct keys.
    pub keys: usize,
}

impl CompactHistory {
    /// Counts the client operations, processes and keys.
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
        // Different cells may encode the same large key, so compare the decoded values.
        keys.extend(key_cells.into_iter().map(|key| self.cells.value(key)));
        HistorySize { operations, processes, keys: keys.len() }
    }
}
