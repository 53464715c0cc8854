//! Tracks the durable state of a modified file: its length on disk, and the old contents of each page overwritten since
//! the last sync.
//!
//! The kernel writes whole pages, and a disk writes whole sectors. Unsynced data is eventually written back even
//! without a sync.

use std::collections::BTreeMap;
use std::fs::{File, OpenOptions};
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::time::Duration;

use super::snapshot::{Snapshot, data_pages};

pub(super) const PAGE_BYTES: u64 = 4096;
const SECTOR_BYTES: u64 = 512;

/// The delay after which unsynced data becomes durable. Linux takes 30 seconds, or up to a minute under load.
pub(super) const WRITEBACK_DELAY: Duration = Duration::from_mins(1);

/// The durable state of a file.
#[derive(Debug, Default)]
pub(super) struct DurableContent {
    /// The file's length on disk. `u64::MAX` means that the current length is durable.
    durable_length: u64,
    /// The durable contents of each page modified since the last sync, up to `durable_length`.
    old_pages: BTreeMap<u64, Vec<u8>>,
    /// The durable contents of pages that a failed sync dropped. A later sync does not write these pages unless they
    /// are modified again.
    dropped_pages: BTreeMap<u64, Vec<u8>>,
    /// Whether the file was truncated since the last sync. The removed data is saved in `old_pages`.
    is_truncated: bool,
    /// The time of the oldest unsynced change.
    dirty_since: Option<Duration>,
    /// The time at which a file in a shared volume was created, unless its directory entry is durable.
    pub(super) created_at: Option<Duration>,
    /// The offset up to which disk space has been allocated.
    pub(super) allocated_length: u64,
    /// The file's contents at the last sync, if programs can modify it through a memory mapping.
    pub(super) snapshot: Option<Snapshot>,
}

impl DurableContent {
    /// Creates the state of a file whose first `length` bytes are durable.
    pub(super) fn with_durable_length(length: u64) -> DurableContent {
        DurableContent { durable_length: length, ..DurableContent::default() }
    }

    /// Saves the pages that a write to `byte_range` is about to overwrite. `file_size` is the file's current length.
    pub(super) fn before_write(
        &mut self,
        path: &Path,
        file_size: u64,
        byte_range: &Range<u64>,
        now: Duration,
    ) -> io::Result<()> {
        self.update_baseline(path, file_size, now)?;
        self.dirty_since.get_or_insert(now);
        let mut file = None;
        for page in page_range(byte_range) {
            if let Some(durable_bytes) = self.dropped_pages.remove(&page) {
                self.old_pages.insert(page, durable_bytes);
            }
            let overwrites_durable_data = byte_range.start.max(page * PAGE_BYTES) < self.durable_length;
            if overwrites_durable_data && !self.old_pages.contains_key(&page) {
                let file = match &mut file {
                    Some(file) => file,
                    unopened_file => unopened_file.insert(File::open(path)?),
                };
                self.old_pages.insert(page, self.read_durable_page(file, page)?);
            }
        }
        Ok(())
    }

    /// Saves the pages that resizing the file from `size` to `new_size` is about to remove.
    pub(super) fn before_resize(&mut self, path: &Path, size: u64, new_size: u64, now: Duration) -> io::Result<()> {
        self.update_baseline(path, size, now)?;
        self.dirty_since.get_or_insert(now);
        self.allocated_length = self.allocated_length.min(new_size);
        if new_size < self.durable_length {
            self.save_data(path, &(new_size..self.durable_length))?;
            self.is_truncated = true;
        }
        Ok(())
    }

    /// Saves the pages that are about to be replaced with zeros. `size` is the file's current length.
    pub(super) fn before_zeroing(
        &mut self,
        path: &Path,
        size: u64,
        byte_range: &Range<u64>,
        now: Duration,
    ) -> io::Result<()> {
        self.update_baseline(path, size, now)?;
        self.dirty_since.get_or_insert(now);
        self.save_data(path, &(byte_range.start..byte_range.end.min(self.durable_length)))
    }

    /// Saves the durable pages in a range that will read as zeros, so that the pages with only zeros can be skipped.
    fn save_data(&mut self, path: &Path, byte_range: &Range<u64>) -> io::Result<()> {
        if byte_range.is_empty() {
            return Ok(());
        }
        let file = File::open(path)?;
        let pages = page_range(byte_range);
        self.old_pages.extend(self.dropped_pages.extract_if(pages.clone(), |_, _| true));
        for page in data_pages(&file, &pages)?.into_iter().flatten() {
            if self.old_pages.contains_key(&page) {
                continue;
            }
            // Whether zeros are stored as a hole depends on the host's file system.
            let durable_bytes = self.read_durable_page(&file, page)?;
            if durable_bytes.iter().any(|byte| *byte != 0) {
                self.old_pages.insert(page, durable_bytes);
            }
        }
        Ok(())
    }

    /// Applies any writeback that is due. On the first change after a sync, records the current size as the durable
    /// length.
    fn update_baseline(&mut self, path: &Path, size: u64, now: Duration) -> io::Result<()> {
        if self.is_written_back(now) {
            self.mark_synced(path)?;
        }
        if self.durable_length == u64::MAX {
            self.durable_length = size;
        }
        Ok(())
    }

    /// Makes a pending truncation durable, because a later change has reached the disk.
    fn commit_truncation(&mut self, size: u64) {
        if std::mem::take(&mut self.is_truncated) {
            self.durable_length = self.durable_length.min(size);
        }
    }

    /// Returns whether the file is so new that a power loss at `now` can remove it.
    pub(super) fn is_new(&self, now: Duration) -> bool {
        self.created_at.is_some_and(|time| now.saturating_sub(time) <= WRITEBACK_DELAY)
    }

    fn is_written_back(&self, now: Duration) -> bool {
        self.dirty_since.is_some_and(|since| now.saturating_sub(since) > WRITEBACK_DELAY)
    }

    /// Returns the durable contents of a page that no system call has modified since the last sync.
    fn read_durable_page(&self, file: &File, page: u64) -> io::Result<Vec<u8>> {
        let mut durable_bytes = vec![0; self.durable_length.saturating_sub(page * PAGE_BYTES).min(PAGE_BYTES) as usize];
        match &self.snapshot {
            Some(snapshot) => snapshot.copy_to(page, &mut durable_bytes)?,
            None => drop(read_at(file, &mut durable_bytes, page * PAGE_BYTES)?),
        }
        Ok(durable_bytes)
    }

    /// Saves the durable bytes of a page, unless they are saved already.
    fn save_page(&mut self, file: &File, page: u64) -> io::Result<()> {
        if !self.old_pages.contains_key(&page) && !self.dropped_pages.contains_key(&page) {
            self.old_pages.insert(page, self.read_durable_page(file, page)?);
        }
        Ok(())
    }

    /// Marks all changes made through system calls as durable, except for pages that a failed sync dropped.
    pub(super) fn mark_writes_synced(&mut self) {
        self.durable_length = u64::MAX;
        self.created_at = None;
        self.old_pages.clear();
        self.is_truncated = false;
        self.dirty_since = None;
    }

    /// Like `mark_writes_synced`, but also covers changes made through memory mappings.
    pub(super) fn mark_synced(&mut self, path: &Path) -> io::Result<()> {
        self.mark_writes_synced();
        self.snapshot.as_ref().map_or(Ok(()), |snapshot| snapshot.refresh(&File::open(path)?, &(0..u64::MAX)))
    }

    /// Returns whether the file is fully durable and no longer needs tracking.
    pub(super) fn can_stop_tracking(&self) -> bool {
        self.durable_length == u64::MAX
            && self.dropped_pages.is_empty()
            && self.allocated_length == 0
            && self.snapshot.is_none()
    }

    /// Marks `byte_range` as durable. Unsynced appended data before that range becomes a hole on disk.
    pub(super) fn mark_range_synced(&mut self, file: &File, byte_range: &Range<u64>) -> io::Result<()> {
        self.created_at = None;
        self.commit_truncation(file.metadata()?.len());
        let pages = page_range(byte_range);
        if self.durable_length < byte_range.end {
            for page in self.durable_length / PAGE_BYTES..pages.start {
                self.save_page(file, page)?;
            }
            self.durable_length = byte_range.end;
        }
        if pages.is_empty() {
            return Ok(());
        }
        self.old_pages.extract_if(pages, |_, _| true).for_each(drop);
        self.snapshot.as_ref().map_or(Ok(()), |snapshot| snapshot.refresh(file, byte_range))
    }

    /// Records a failed sync. The kernel treats the dirty pages as clean from now on, although they never reached the
    /// disk.
    pub(super) fn mark_sync_failed(&mut self, file: &File, size: u64) -> io::Result<()> {
        self.detect_mapped_writes(file, size)?;
        self.is_truncated = false;
        self.durable_length = self.durable_length.min(size);
        for page in self.durable_length / PAGE_BYTES..size.div_ceil(PAGE_BYTES) {
            if self.durable_length < size {
                self.save_page(file, page)?;
            }
        }
        self.dropped_pages.append(&mut self.old_pages);
        self.dirty_since = None;
        Ok(())
    }

    /// Compares the file with its snapshot, and saves the old contents of pages modified through memory mappings.
    fn detect_mapped_writes(&mut self, file: &File, size: u64) -> io::Result<()> {
        let Some(snapshot) = &self.snapshot else { return Ok(()) };
        let changed_pages = snapshot.changed_pages(file, size.min(self.durable_length))?;
        for page in changed_pages {
            self.save_page(file, page)?;
        }
        Ok(())
    }

    /// Rolls the file back to its state on disk after a power loss. Of the sectors modified since the last sync, the
    /// first `torn_permille` thousandths keep their new contents. Returns the number of bytes by which the file shrank.
    pub(super) fn roll_back(mut self, path: &Path, size: u64, torn_permille: u16, now: Duration) -> io::Result<u64> {
        let file = OpenOptions::new().read(true).write(true).open(path)?;
        self.detect_mapped_writes(&file, size)?;
        if self.is_written_back(now) {
            self.mark_synced(path)?;
        }
        if torn_permille > 0 {
            self.commit_truncation(size);
        }
        let durable_length = if self.is_truncated { self.durable_length } else { self.durable_length.min(size) };
        let sector_offsets = |page: &u64| {
            (page * PAGE_BYTES..durable_length.min((page + 1) * PAGE_BYTES)).step_by(SECTOR_BYTES as usize)
        };
        let overwritten_sectors: Vec<u64> = self.old_pages.keys().flat_map(sector_offsets).collect();
        let appended_sectors =
            if size > durable_length { size.div_ceil(SECTOR_BYTES) - durable_length / SECTOR_BYTES } else { 0 };
        let surviving_sectors = (overwritten_sectors.len() as u64 + appended_sectors) * u64::from(torn_permille) / 1000;
        for &start in overwritten_sectors.iter().skip(surviving_sectors as usize) {
            let page_offset = (start % PAGE_BYTES) as usize;
            let durable_bytes = self.old_pages[&(start / PAGE_BYTES)].get(page_offset..).unwrap_or_default();
            write_zero_padded(&file, durable_bytes, start, SECTOR_BYTES.min(durable_length - start))?;
        }
        let final_length = match surviving_sectors.saturating_sub(overwritten_sectors.len() as u64) {
            0 => durable_length,
            extra_sectors => size.min((durable_length / SECTOR_BYTES + extra_sectors) * SECTOR_BYTES),
        };
        file.set_len(final_length)?;
        for (page, durable_bytes) in self.dropped_pages.iter().filter(|(page, _)| *page * PAGE_BYTES < final_length) {
            write_zero_padded(
                &file,
                durable_bytes,
                page * PAGE_BYTES,
                PAGE_BYTES.min(final_length - page * PAGE_BYTES),
            )?;
        }
        Ok(size.saturating_sub(final_length))
    }
}

/// Writes `count` bytes at `start`, taking them from `durable_bytes` and padding with zeros.
fn write_zero_padded(file: &File, durable_bytes: &[u8], start: u64, count: u64) -> io::Result<()> {
    let mut bytes = durable_bytes.to_vec();
    bytes.resize(count as usize, 0);
    file.write_all_at(&bytes, start)
}

/// Reads until `bytes` is full or the file ends, and returns the number of bytes read.
pub(super) fn read_at(file: &File, bytes: &mut [u8], start: u64) -> io::Result<usize> {
    let mut bytes_read = 0;
    while bytes_read < bytes.len() {
        match file.read_at(&mut bytes[bytes_read..], start + bytes_read as u64)? {
            0 => break,
            count => bytes_read += count,
        }
    }
    Ok(bytes_read)
}

/// Returns the range of page numbers that covers `byte_range`.
pub(super) fn page_range(byte_range: &Range<u64>) -> Range<u64> {
    byte_range.start / PAGE_BYTES..byte_range.end.div_ceil(PAGE_BYTES)
}
