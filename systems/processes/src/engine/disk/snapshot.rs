//! A copy of the durable contents of a memory-mapped file.
//!
//! The copy is a sparse file, so its size costs no memory. Comparing it with the original reads only the parts that
//! hold data, and updating it writes only the pages that differ.

use std::fs::{File, OpenOptions};
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::Path;

use nix::errno::Errno;
use nix::unistd::{Whence, lseek};
use tempfile::{NamedTempFile, TempPath};

use super::content::{PAGE_BYTES, page_range, read_at};

/// The number of pages that are compared at a time.
const CHUNK_PAGES: u64 = 32;

/// The path of the copy. The file is not kept open, because a program can map more files than the engine can open.
#[derive(Debug)]
pub(super) struct Snapshot(TempPath);

impl Snapshot {
    /// Copies `file` to a new file in the directory `dir`.
    pub(super) fn new(file: &File, dir: &Path) -> io::Result<Snapshot> {
        let snapshot = Snapshot(NamedTempFile::new_in(dir)?.into_temp_path());
        snapshot.refresh(file, &(0..u64::MAX))?;
        Ok(snapshot)
    }

    /// Copies the pages that cover `byte_range` from `file`.
    pub(super) fn refresh(&self, file: &File, byte_range: &Range<u64>) -> io::Result<()> {
        let copy = OpenOptions::new().read(true).write(true).open(&self.0)?;
        let end = byte_range.end.min(file.metadata()?.len().max(copy.metadata()?.len()));
        let pages = page_range(&(byte_range.start..end));
        visit_differences(file, &copy, &pages, |page, bytes| copy.write_all_at(bytes, page * PAGE_BYTES))
    }

    /// Fills `buffer` from the start of the saved page.
    pub(super) fn copy_to(&self, page: u64, buffer: &mut [u8]) -> io::Result<()> {
        read_zero_padded(&File::open(&self.0)?, buffer, page)
    }

    /// Returns the pages before byte offset `end` that differ from the snapshot.
    pub(super) fn changed_pages(&self, file: &File, end: u64) -> io::Result<Vec<u64>> {
        let mut changed_pages = Vec::new();
        visit_differences(file, &File::open(&self.0)?, &page_range(&(0..end)), |page, _| {
            changed_pages.push(page);
            Ok(())
        })?;
        Ok(changed_pages)
    }
}

/// Calls `visit` with the number and the contents of each of the `pages` of `file` that differs from `copy`.
fn visit_differences(
    file: &File,
    copy: &File,
    pages: &Range<u64>,
    mut visit: impl FnMut(u64, &[u8]) -> io::Result<()>,
) -> io::Result<()> {
    let mut ranges = [data_pages(file, pages)?, data_pages(copy, pages)?].concat();
    ranges.sort_by_key(|range| range.start);

    let mut current = Vec::new();
    let mut saved = Vec::new();
    let mut next_page = 0;
    for range in ranges {
        next_page = next_page.max(range.start);
        while next_page < range.end {
            let page_count = CHUNK_PAGES.min(range.end - next_page);
            for (source, bytes) in [(file, &mut current), (copy, &mut saved)] {
                bytes.resize((page_count * PAGE_BYTES) as usize, 0);
                read_zero_padded(source, bytes, next_page)?;
            }
            let pairs = current.chunks(PAGE_BYTES as usize).zip(saved.chunks(PAGE_BYTES as usize));
            for (page, (current_page, saved_page)) in (next_page..).zip(pairs) {
                if current_page != saved_page {
                    visit(page, current_page)?;
                }
            }
            next_page += page_count;
        }
    }
    Ok(())
}

fn read_zero_padded(file: &File, buffer: &mut [u8], first_page: u64) -> io::Result<()> {
    let count = read_at(file, buffer, first_page * PAGE_BYTES)?;
    buffer[count..].fill(0);
    Ok(())
}

/// Returns the ranges among `pages` that contain data rather than holes.
pub(super) fn data_pages(file: &File, pages: &Range<u64>) -> io::Result<Vec<Range<u64>>> {
    let end = pages.end.saturating_mul(PAGE_BYTES).min(file.metadata()?.len());
    let mut offset = pages.start * PAGE_BYTES;
    let mut ranges = Vec::new();
    while offset < end {
        let start = match lseek(file, offset as i64, Whence::SeekData) {
            Ok(start) if (start as u64) < end => start as u64,
            // The rest of the range is a hole.
            Ok(_) | Err(Errno::ENXIO) => break,
            Err(error) => return Err(error.into()),
        };
        offset = lseek(file, start as i64, Whence::SeekHole)? as u64;
        ranges.push(page_range(&(start..offset.min(end))));
    }
    Ok(ranges)
}
