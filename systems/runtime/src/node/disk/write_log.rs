//! Records the writes to a simulated disk, and when each became durable. Reports use the log to say whether a value was
//! on disk.

use crate::annotations::storage::{DiskWrite, Place};
use crate::net::message_log::now;

/// The limit on the recorded writes of one disk. It covers several hours at the standard load.
const MAX_WRITES: usize = 1_000_000;

/// The writes to one disk.
#[derive(Debug, Default)]
pub(super) struct WriteLog {
    writes: Vec<DiskWrite>,
}

/// A write to a file that no sync has covered.
#[derive(Debug)]
pub(super) struct PendingWrite {
    log_index: usize,
    /// The length of the file after the write.
    pub(super) end_offset: usize,
}

impl WriteLog {
    /// Records a write. Returns `None` if the log is full.
    pub(super) fn record(&mut self, end_offset: usize) -> Option<PendingWrite> {
        if self.writes.len() == MAX_WRITES {
            return None;
        }
        self.writes.push(DiskWrite { at: now(), synced_at: None });
        Some(PendingWrite { log_index: self.writes.len() - 1, end_offset })
    }

    pub(super) fn last_write(&self) -> Place {
        self.writes.len().checked_sub(1).map_or(Place::Unknown, Place::DiskWrite)
    }

    /// Records that these writes have just become durable.
    pub(super) fn mark_synced(&mut self, pending_writes: impl IntoIterator<Item = PendingWrite>) {
        for pending in pending_writes {
            if let Some(write) = self.writes.get_mut(pending.log_index) {
                write.synced_at = Some(now());
            }
        }
    }

    /// Removes and returns the writes. Returns `None` if the log is incomplete.
    pub(super) fn take(&mut self) -> Option<Vec<DiskWrite>> {
        (self.writes.len() < MAX_WRITES).then(|| std::mem::take(&mut self.writes))
    }
}
