//! Counts the client operations, processes and keys of a compact history.

use std::collections::BTreeSet;

use super::{Cell, CompactHistory};
use crate::Kind;
use crate::hash::HashSet;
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
        let (mut operation_count, mut process_count, mut seen_processes) = (0, 0, OpenOperations::default());
        let (mut key_cells, mut keys) = (HashSet::<Cell>::default(), BTreeSet::new());
        for position in 0..self.len() {
            let Some((process, kind)) = self.process_and_kind(position) else { continue };
            operation_count += u64::from(kind == Kind::Invoke);
            process_count += usize::from(std::mem::replace(seen_processes.slot(process), 0) == NO_POSITION);
            if self.kind(position).is_some() {
                key_cells.insert(self.key(position));
            } else {
                keys.insert(self.overflow_event(position).key.clone());
            }
        }
        // Different cells may encode the same large key, so compare the decoded values.
        keys.extend(key_cells.into_iter().map(|key| self.cells.decode(key)));
        HistorySize { operations: operation_count, processes: process_count, keys: keys.len() }
    }
}
