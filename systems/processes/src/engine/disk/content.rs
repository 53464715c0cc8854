//! What the disk holds of a file that was written: its length, and the old content of every page that was overwritten since.
//!
//! The kernel writes whole pages, and a disk whole sectors. What nobody asked to sync is written back after a while all the same.

use std::collections::BTreeMap;
use std::fs::{File, OpenOptions};
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::time::Duration;

use crate::engine::disk::maps::Snapshot;

pub(super) const PAGE: u64 = 4096;
const SECTOR: u64 = 512;

/// After this time what was not synced is on the disk too. Linux takes half a minute, and up to a whole one when it is busy.
pub(super) const WRITEBACK_DELAY: Duration = Duration::from_mins(1);

/// More that a file loses when it is cut is not kept: then that is durable at once.
const MAX_SAVED_TRUNCATION_BYTES: u64 = 16 << 20;

/// What is durable of a file.
#[derive(Debug)]
pub(super) struct DurableContent {
    /// The length that the disk knows. It may be more than the file has: then that is durable.
    length: u64,
    /// What the disk holds of pages that were changed since, as far as that length goes.
    old_pages: BTreeMap<u64, Vec<u8>>,
    /// The same of pages that a failed sync gave up: no later one writes them, unless they are changed again.
    dropped_pages: BTreeMap<u64, Vec<u8>>,
    /// The file became shorter since the last sync, and what it lost is in `old_pages`.
    is_truncated: bool,
    /// When the oldest change came that was not synced.
    dirty_since: Option<Duration>,
    /// Up to here there is room for it on the disk.
    pub(super) allocated_length: u64,
    /// What it held when it was last synced, while programs may change it in their memory.
    pub(super) snapshot: Option<Snapshot>,
}

impl DurableContent {
    /// All of this length is durable.
    pub(super) fn durable(length: u64) -> DurableContent {
        let (old_pages, dropped_pages) = Default::default();
        DurableContent {
            length,
            old_pages,
            dropped_pages,
            is_truncated: false,
            dirty_since: None,
            allocated_length: 0,
            snapshot: None,
        }
    }

    /// Before these bytes of a file change that is `size` long now.
    pub(super) fn before_write(&mut self, path: &Path, size: u64, bytes: &Range<u64>, now: Duration) -> io::Result<()> {
        self.update_baseline(path, size, now)?;
        self.dirty_since.get_or_insert(now);
        let mut file = None;
        for page in page_range(bytes) {
            if let Some(durable_bytes) = self.dropped_pages.remove(&page) {
                self.old_pages.insert(page, durable_bytes);
            }
            let overwrites = bytes.start.max(page * PAGE) < self.length;
            if overwrites && !self.old_pages.contains_key(&page) {
                let file = match &mut file {
                    Some(file) => file,
                    none => none.insert(File::open(path)?),
                };
                self.old_pages.insert(page, self.read_durable_page(file, page)?);
            }
        }
        Ok(())
    }

    /// Before a file of this size gets another one.
    pub(super) fn before_resize(&mut self, path: &Path, size: u64, new_size: u64, now: Duration) -> io::Result<()> {
        self.update_baseline(path, size, now)?;
        self.dirty_since.get_or_insert(now);
        self.allocated_length = self.allocated_length.min(new_size);
        if self.length.saturating_sub(new_size) > MAX_SAVED_TRUNCATION_BYTES {
            self.length = new_size;
        } else if new_size < self.length {
            let file = File::open(path)?;
            for page in new_size / PAGE..self.length.div_ceil(PAGE) {
                if !self.old_pages.contains_key(&page) {
                    let durable_bytes =
                        self.dropped_pages.remove(&page).map_or_else(|| self.read_durable_page(&file, page), Ok)?;
                    self.old_pages.insert(page, durable_bytes);
                }
            }
            self.is_truncated = true;
        }
        Ok(())
    }

    /// Before the first change after a sync, the disk has the file as it is.
    fn update_baseline(&mut self, path: &Path, size: u64, now: Duration) -> io::Result<()> {
        if self.is_written_back(now) {
            self.mark_synced(path)?;
        }
        if self.length == u64::MAX {
            self.length = size;
        }
        Ok(())
    }

    /// That the file became shorter is on the disk, with whatever came later.
    fn commit_truncation(&mut self, size: u64) {
        if std::mem::take(&mut self.is_truncated) {
            self.length = self.length.min(size);
        }
    }

    fn is_written_back(&self, now: Duration) -> bool {
        self.dirty_since.is_some_and(|since| now.saturating_sub(since) > WRITEBACK_DELAY)
    }

    /// What the disk holds of a page that was not changed.
    fn read_durable_page(&self, file: &File, page: u64) -> io::Result<Vec<u8>> {
        let mut durable_bytes = vec![0; self.length.saturating_sub(page * PAGE).min(PAGE) as usize];
        match &self.snapshot {
            Some(snapshot) => snapshot.copy_to(page, &mut durable_bytes),
            None => drop(read_at(file, &mut durable_bytes, page * PAGE)?),
        }
        Ok(durable_bytes)
    }

    /// All that was changed by calls is on the disk, but what was given up.
    pub(super) fn mark_writes_synced(&mut self) {
        self.length = u64::MAX;
        self.old_pages.clear();
        self.is_truncated = false;
        self.dirty_since = None;
    }

    /// The same, with what programs changed in their memory.
    pub(super) fn mark_synced(&mut self, path: &Path) -> io::Result<()> {
        self.mark_writes_synced();
        if self.snapshot.is_some() {
            self.snapshot = Snapshot::from_file(&File::open(path)?)?;
        }
        Ok(())
    }

    /// Nothing needs to be known of it any more.
    pub(super) fn can_stop_tracking(&self) -> bool {
        self.length == u64::MAX
            && self.dropped_pages.is_empty()
            && self.allocated_length == 0
            && self.snapshot.is_none()
    }

    /// These bytes are on the disk. What the file had before them and was not synced is a hole there.
    pub(super) fn mark_range_synced(&mut self, file: &File, bytes: &Range<u64>) -> io::Result<()> {
        self.commit_truncation(file.metadata()?.len());
        let pages = page_range(bytes);
        if self.length < bytes.end {
            for page in self.length / PAGE..pages.start {
                if !self.old_pages.contains_key(&page) && !self.dropped_pages.contains_key(&page) {
                    self.old_pages.insert(page, self.read_durable_page(file, page)?);
                }
            }
            self.length = bytes.end;
        }
        for page in pages.clone() {
            self.old_pages.remove(&page);
        }
        self.snapshot.as_mut().map_or(Ok(()), |snapshot| snapshot.refresh(file, pages))
    }

    /// The disk could not write what was changed. The kernel takes it for written from now on.
    pub(super) fn mark_sync_failed(&mut self, file: &File, size: u64) -> io::Result<()> {
        self.detect_mapped_writes(file, size)?;
        self.is_truncated = false;
        self.length = self.length.min(size);
        for page in self.length / PAGE..size.div_ceil(PAGE) {
            if !self.old_pages.contains_key(&page) && !self.dropped_pages.contains_key(&page) && self.length < size {
                self.old_pages.insert(page, self.read_durable_page(file, page)?);
            }
        }
        self.dropped_pages.append(&mut self.old_pages);
        self.dirty_since = None;
        Ok(())
    }

    /// Finds what programs changed in their memory.
    fn detect_mapped_writes(&mut self, file: &File, size: u64) -> io::Result<()> {
        let Some(snapshot) = &self.snapshot else { return Ok(()) };
        let changed_pages = snapshot.changed_pages(file, size.min(self.length))?;
        for page in changed_pages {
            if !self.old_pages.contains_key(&page) && !self.dropped_pages.contains_key(&page) {
                self.old_pages.insert(page, self.read_durable_page(file, page)?);
            }
        }
        Ok(())
    }

    /// Makes the file what the disk holds after a loss of power: of the sectors that were changed since the last sync, the first so many
    /// thousandths are new. Says by how many bytes it became shorter.
    pub(super) fn roll_back(mut self, path: &Path, size: u64, torn_permille: u16, now: Duration) -> io::Result<u64> {
        let file = OpenOptions::new().read(true).write(true).open(path)?;
        self.detect_mapped_writes(&file, size)?;
        if self.is_written_back(now) {
            self.mark_synced(path)?;
        }
        if torn_permille > 0 {
            self.commit_truncation(size);
        }
        let length = if self.is_truncated { self.length } else { self.length.min(size) };
        let sector_offsets = |page: &u64| (page * PAGE..length.min((page + 1) * PAGE)).step_by(SECTOR as usize);
        let overwritten_sectors: Vec<u64> = self.old_pages.keys().flat_map(sector_offsets).collect();
        let appended_sectors = if size > length { size.div_ceil(SECTOR) - length / SECTOR } else { 0 };
        let surviving_sectors = (overwritten_sectors.len() as u64 + appended_sectors) * u64::from(torn_permille) / 1000;
        for &start in overwritten_sectors.iter().skip(surviving_sectors as usize) {
            let page_offset = (start % PAGE) as usize;
            let durable_bytes = self.old_pages[&(start / PAGE)].get(page_offset..).unwrap_or_default();
            write_zero_padded(&file, durable_bytes, start, SECTOR.min(length - start))?;
        }
        let final_length = match surviving_sectors.saturating_sub(overwritten_sectors.len() as u64) {
            0 => length,
            extra_sectors => size.min((length / SECTOR + extra_sectors) * SECTOR),
        };
        file.set_len(final_length)?;
        for (page, durable_bytes) in self.dropped_pages.iter().filter(|(page, _)| *page * PAGE < final_length) {
            write_zero_padded(&file, durable_bytes, page * PAGE, PAGE.min(final_length - page * PAGE))?;
        }
        Ok(size.saturating_sub(final_length))
    }
}

/// Writes what the disk held, and zeros where it held nothing.
fn write_zero_padded(file: &File, durable_bytes: &[u8], start: u64, count: u64) -> io::Result<()> {
    let mut bytes = vec![0; count as usize];
    let copy_length = durable_bytes.len().min(bytes.len());
    bytes[..copy_length].copy_from_slice(&durable_bytes[..copy_length]);
    file.write_all_at(&bytes, start)
}

/// Reads as much as there is.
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

/// The pages that these bytes are in.
pub(super) fn page_range(bytes: &Range<u64>) -> Range<u64> {
    bytes.start / PAGE..bytes.end.div_ceil(PAGE)
}
