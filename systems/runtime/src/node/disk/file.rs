//! The contents of a simulated file, and the part of them that would survive a power loss.

use std::sync::Arc;

use super::write_log::{PendingWrite, WriteLog};
use crate::sync::Mutex;

/// A file, which exists as long as it has a name or is open.
pub(super) type SharedFile = Arc<Mutex<File>>;

#[derive(Debug, Default)]
pub(super) struct File {
    pub(super) bytes: Vec<u8>,
    synced_bytes: usize,
    pending_appends: Vec<PendingWrite>,
    pending_overwrites: Vec<Overwrite>,
    overwrite_count: usize,
}

/// An unsynced write over existing data.
#[derive(Debug)]
struct Overwrite {
    number: usize,
    offset: usize,
    old_bytes: Vec<u8>,
    log_entry: Option<PendingWrite>,
}

/// Identifies the writes that a file has received so far.
#[derive(Clone, Copy, Default)]
pub(super) struct Version {
    length_bytes: usize,
    overwrite_count: usize,
}

impl File {
    pub(super) fn version(&self) -> Version {
        Version { length_bytes: self.bytes.len(), overwrite_count: self.overwrite_count }
    }

    pub(super) fn durable_copy(&self) -> SharedFile {
        Arc::new(Mutex::new(File { bytes: self.bytes.clone(), synced_bytes: self.bytes.len(), ..File::default() }))
    }

    pub(super) fn is_dirty(&self) -> bool {
        self.synced_bytes < self.bytes.len() || !self.pending_overwrites.is_empty()
    }

    pub(super) fn append(&mut self, bytes: &[u8], log: &mut WriteLog) {
        self.bytes.extend_from_slice(bytes);
        self.pending_appends.extend(log.record(self.bytes.len()));
    }

    /// Writes at `offset`, and fills any gap before it with zeros.
    pub(super) fn write_at(&mut self, offset: usize, bytes: &[u8], log: &mut WriteLog) {
        if offset >= self.bytes.len() {
            self.bytes.resize(offset, 0);
            return self.append(bytes, log);
        }

        let end = self.bytes.len().min(offset + bytes.len());
        let old_bytes = self.bytes.splice(offset..end, bytes.iter().copied()).collect();
        let log_entry = log.record(self.bytes.len());
        self.pending_overwrites.push(Overwrite { number: self.overwrite_count, offset, old_bytes, log_entry });
        self.overwrite_count += 1;
    }

    /// Shortens the file. A power loss does not bring the removed data back.
    pub(super) fn truncate(&mut self, length_bytes: usize) {
        self.bytes.truncate(length_bytes);
        self.synced_bytes = self.synced_bytes.min(length_bytes);
        self.pending_appends.retain(|write| write.end_offset <= length_bytes);

        self.pending_overwrites.retain(|write| write.offset < length_bytes);
        for write in &mut self.pending_overwrites {
            write.old_bytes.truncate(length_bytes - write.offset);
        }
    }

    /// Makes the writes up to `version` durable.
    pub(super) fn mark_synced(&mut self, version: Version, log: &mut WriteLog) {
        // The file may have been truncated during the sync.
        self.synced_bytes = self.synced_bytes.max(version.length_bytes.min(self.bytes.len()));
        let append_count = self.pending_appends.partition_point(|write| write.end_offset <= self.synced_bytes);
        log.mark_synced(self.pending_appends.drain(..append_count));

        let overwrite_count = self.pending_overwrites.partition_point(|write| write.number < version.overwrite_count);
        log.mark_synced(self.pending_overwrites.drain(..overwrite_count).filter_map(|write| write.log_entry));
    }

    /// Keeps the first `torn_permille` thousandths of the unsynced overwrites, and of the unsynced bytes at the end.
    /// Returns the number of bytes lost.
    pub(super) fn lose_unsynced(&mut self, torn_permille: usize) -> usize {
        let mut lost_bytes = 0;
        let surviving_count = self.pending_overwrites.len() * torn_permille / 1000;
        for Overwrite { offset, old_bytes, .. } in self.pending_overwrites.drain(..).skip(surviving_count).rev() {
            self.bytes[offset..offset + old_bytes.len()].copy_from_slice(&old_bytes);
            lost_bytes += old_bytes.len();
        }

        let unsynced_bytes = self.bytes.len() - self.synced_bytes;
        let surviving_bytes = self.synced_bytes + unsynced_bytes * torn_permille / 1000;
        lost_bytes += self.bytes.len() - surviving_bytes;
        self.truncate(surviving_bytes);
        self.synced_bytes = surviving_bytes;
        lost_bytes
    }
}
