//! Tracks changes to memory-mapped files. No system call reports these changes, so the engine compares each file with a
//! snapshot.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::ops::Range;

use nix::errno::Errno;
use nix::unistd::{Whence, lseek};

use super::content::{PAGE_BYTES, page_range, read_at};
use crate::Error;
use crate::engine::{Action, Call, CallResult, DescriptorKind, Engine};

/// The maximum size of a snapshot. For a larger file, changes made through a mapping always survive a power loss.
const MAX_SNAPSHOT_BYTES: u64 = 256 << 20;

/// A copy of a file's pages by page number, excluding holes.
#[derive(Debug, Default)]
pub(super) struct Snapshot(BTreeMap<u64, Vec<u8>>);

impl Snapshot {
    /// Takes a snapshot of a file. Returns `None` if its data exceeds `MAX_SNAPSHOT_BYTES`.
    pub(super) fn from_file(file: &File) -> io::Result<Option<Snapshot>> {
        let ranges = data_ranges(file, u64::MAX)?;
        if ranges.iter().map(|range| range.end - range.start).sum::<u64>() > MAX_SNAPSHOT_BYTES / PAGE_BYTES {
            return Ok(None);
        }
        let mut snapshot = Snapshot::default();
        for range in ranges {
            snapshot.refresh(file, range)?;
        }
        Ok(Some(snapshot))
    }

    pub(super) fn refresh(&mut self, file: &File, pages: Range<u64>) -> io::Result<()> {
        for page in pages {
            let mut bytes = vec![0; PAGE_BYTES as usize];
            read_at(file, &mut bytes, page * PAGE_BYTES)?;
            self.0.insert(page, bytes);
        }
        Ok(())
    }

    /// Fills `buffer` from the start of the saved page. Leaves it unchanged if the page is a hole.
    pub(super) fn copy_to(&self, page: u64, buffer: &mut [u8]) {
        if let Some(saved_page) = self.0.get(&page) {
            buffer.copy_from_slice(&saved_page[..buffer.len()]);
        }
    }

    /// Returns the pages before byte offset `end` that differ from the snapshot.
    pub(super) fn changed_pages(&self, file: &File, end: u64) -> io::Result<Vec<u64>> {
        let (mut changed_pages, mut bytes, zeros) =
            (Vec::new(), vec![0; PAGE_BYTES as usize], vec![0; PAGE_BYTES as usize]);
        for page in data_ranges(file, end)?.into_iter().flatten() {
            let count = (end - page * PAGE_BYTES).min(PAGE_BYTES) as usize;
            read_at(file, &mut bytes[..count], page * PAGE_BYTES)?;
            if self.0.get(&page).unwrap_or(&zeros)[..count] != bytes[..count] {
                changed_pages.push(page);
            }
        }
        Ok(changed_pages)
    }
}

/// Returns the ranges of pages before byte offset `end` that contain data rather than holes.
fn data_ranges(file: &File, end: u64) -> io::Result<Vec<Range<u64>>> {
    let (mut ranges, mut offset) = (Vec::new(), 0);
    let end = end.min(file.metadata()?.len());
    while offset < end {
        let start = match lseek(file, offset as i64, Whence::SeekData) {
            Ok(start) => start as u64,
            // The rest of the file is a hole.
            Err(Errno::ENXIO) => break,
            Err(error) => return Err(error.into()),
        };
        offset = lseek(file, start as i64, Whence::SeekHole)? as u64;
        ranges.push(page_range(&(start..offset.min(end))));
    }
    Ok(ranges.into_iter().filter(|range| !range.is_empty()).collect())
}

impl Engine {
    /// Handles an `mmap` that lets the program modify a file, by taking a snapshot of the file.
    pub(crate) fn handle_mmap(&mut self, call: &Call) -> CallResult {
        let fd = call.int_arg(4);
        let descriptor = self.descriptor(call, fd)?;
        let path = call.fd_path(fd);
        if descriptor.kind != DescriptorKind::File || descriptor.inode == self.node(call).log_inode {
            return Ok(Action::PassToKernel);
        }
        let content = self.node(call).disk.track(descriptor.inode, u64::MAX);
        if content.snapshot.is_none() {
            let snapshot = File::open(path).and_then(|file| Snapshot::from_file(&file));
            content.snapshot = snapshot.map_err(Error::system("reading a memory-mapped file"))?;
        }
        Ok(Action::PassToKernel)
    }

    /// Implements `msync` by marking the mapped file ranges as durable, or by recording a failed sync if `should_fail`
    /// is set.
    pub(super) fn sync_mappings(&mut self, call: &Call, should_fail: bool) -> CallResult<()> {
        let [start, length, ..] = call.args;
        let maps = fs::read_to_string(format!("/proc/{}/maps", call.tid)).unwrap_or_default();
        for (mapping, offset, inode, path) in maps.lines().filter_map(parse_shared_mapping) {
            let overlap = start.max(mapping.start)..start.saturating_add(length).min(mapping.end);
            let Some(content) = self.node(call).disk.files.get_mut(&inode).filter(|_| !overlap.is_empty()) else {
                continue;
            };
            let file_range = overlap.start - mapping.start + offset..overlap.end - mapping.start + offset;
            // A deleted file does not survive a power loss, so it needs no tracking.
            let Ok(file) = File::open(path) else { continue };
            let length = file.metadata().map_or(0, |metadata| metadata.len());
            let result = if should_fail {
                content.mark_sync_failed(&file, length)
            } else {
                content.mark_range_synced(&file, &(file_range.start..file_range.end.min(length)))
            };
            result.map_err(Error::system("syncing a memory-mapped file"))?;
        }
        Ok(())
    }
}

/// Parses a line of `/proc/<tid>/maps` into the address range, file offset, inode and path. Returns `None` unless it is
/// a shared file mapping.
pub(crate) fn parse_shared_mapping(line: &str) -> Option<(Range<u64>, u64, u64, &str)> {
    let path = &line[line.find('/')?..];
    let mut fields = line.split_whitespace();
    let (start, end) = fields.next()?.split_once('-')?;
    let (perms, offset, _, inode) = (fields.next()?, fields.next()?, fields.next()?, fields.next()?);
    let parse_hex = |text| u64::from_str_radix(text, 16).ok();
    let inode = inode.parse().ok().filter(|&inode| inode != 0 && perms.ends_with('s'))?;
    Some((parse_hex(start)?..parse_hex(end)?, parse_hex(offset)?, inode, path))
}
