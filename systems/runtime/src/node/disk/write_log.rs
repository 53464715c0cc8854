//! Records the writes to a simulated disk, and when each became durable. Reports use the log to say whether a value was
//! on disk.

use crate::annotations::storage::DiskWrite;
use crate::net::message_log::now;

/// The limit on the recorded bytes of one disk. It covers about an hour at the standard load.
const MAX_BYTES: usize = 64 << 20;

/// The writes to one disk.
#[derive(Debug, Default)]
pub(super) struct WriteLog {
    writes: Vec<DiskWrite>,
    size_bytes: usize,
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
    pub(super) fn record(&mut self, bytes: &[u8], end_offset: usize) -> Option<PendingWrite> {
        self.size_bytes = self.size_bytes.saturating_add(bytes.len());
        if self.size_bytes > MAX_BYTES {
            return None;
        }
        self.writes.push(DiskWrite { at: now(), bytes: bytes.into(), synced_at: None });
        Some(PendingWrite { log_index: self.writes.len() - 1, end_offset })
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
        (self.size_bytes <= MAX_BYTES).then(|| std::mem::take(&mut self.writes))
    }
}
