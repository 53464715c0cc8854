//! Files that programs change in their memory (`mmap`), which no system call tells of: they are compared with what they held before.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::path::PathBuf;

use nix::errno::Errno;
use nix::libc;
use nix::unistd::{Whence, lseek};

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, CallError};
use crate::engine::descriptors::Kind;
use crate::engine::disk::content::{DurableContent, PAGE, page_range, read_at};
use crate::error::Error;

/// More of a file is not copied: what programs change in their memory of such a file survives a loss of power.
const MAX_SNAPSHOT_BYTES: u64 = 256 << 20;

/// What the pages of a file held that are no holes.
#[derive(Debug, Default)]
pub(super) struct Snapshot(BTreeMap<u64, Vec<u8>>);

impl Snapshot {
    /// `None` if that would be too much.
    pub(super) fn from_file(file: &File) -> io::Result<Option<Snapshot>> {
        let ranges = data_ranges(file, u64::MAX)?;
        if ranges.iter().map(|part| part.end - part.start).sum::<u64>() > MAX_SNAPSHOT_BYTES / PAGE {
            return Ok(None);
        }
        let mut snapshot = Snapshot::default();
        for part in ranges {
            snapshot.refresh(file, part)?;
        }
        Ok(Some(snapshot))
    }

    pub(super) fn refresh(&mut self, file: &File, pages: Range<u64>) -> io::Result<()> {
        for page in pages {
            let mut bytes = vec![0; PAGE as usize];
            read_at(file, &mut bytes, page * PAGE)?;
            self.0.insert(page, bytes);
        }
        Ok(())
    }

    /// What the page held, from its beginning.
    pub(super) fn copy_to(&self, page: u64, buffer: &mut [u8]) {
        if let Some(saved_page) = self.0.get(&page) {
            buffer.copy_from_slice(&saved_page[..buffer.len()]);
        }
    }

    /// The pages below `end` that hold something else now.
    pub(super) fn changed_pages(&self, file: &File, end: u64) -> io::Result<Vec<u64>> {
        let (mut changed, mut bytes, zeros) = (Vec::new(), vec![0; PAGE as usize], vec![0; PAGE as usize]);
        for page in data_ranges(file, end)?.into_iter().flatten() {
            let count = (end - page * PAGE).min(PAGE) as usize;
            read_at(file, &mut bytes[..count], page * PAGE)?;
            if self.0.get(&page).unwrap_or(&zeros)[..count] != bytes[..count] {
                changed.push(page);
            }
        }
        Ok(changed)
    }
}

/// The pages of a file below `end` that are no holes.
fn data_ranges(file: &File, end: u64) -> io::Result<Vec<Range<u64>>> {
    let (mut ranges, mut offset) = (Vec::new(), 0);
    let end = end.min(file.metadata()?.len());
    while offset < end {
        let start = match lseek(file, offset as i64, Whence::SeekData) {
            Ok(start) => start as u64,
            // only a hole is left
            Err(Errno::ENXIO) => break,
            Err(error) => return Err(error.into()),
        };
        offset = lseek(file, start as i64, Whence::SeekHole)? as u64;
        ranges.push(page_range(&(start..offset.min(end))));
    }
    Ok(ranges.into_iter().filter(|part| !part.is_empty()).collect())
}

impl Engine {
    /// A program will have a file in its memory, and can change it there.
    pub(crate) fn handle_mmap(&mut self, call: &Call) -> Result<Action, CallError> {
        let fd = call.int_arg(4);
        let descriptor = self.descriptor(call, fd)?;
        let path = PathBuf::from(format!("/proc/{}/fd/{fd}", call.tid));
        if descriptor.kind != Kind::File || descriptor.inode == self.node(call).log_inode {
            return Ok(Action::Kernel);
        }
        let content =
            self.node(call).disk.files.entry(descriptor.inode).or_insert_with(|| DurableContent::durable(u64::MAX));
        if content.snapshot.is_none() {
            let snapshot = File::open(path).and_then(|file| Snapshot::from_file(&file));
            content.snapshot = snapshot.map_err(Error::system("reading a memory-mapped file"))?;
        }
        Ok(Action::Kernel)
    }

    /// `msync`: what is in this part of the memory goes to its files, or the disk can't write it.
    pub(super) fn sync_mappings(&mut self, call: &Call, fails: bool) -> Result<(), CallError> {
        let [start, length, ..] = call.args;
        let maps = fs::read_to_string(format!("/proc/{}/maps", call.tid)).unwrap_or_default();
        for (mapping, offset, inode, path) in maps.lines().filter_map(parse_shared_mapping) {
            let overlap = start.max(mapping.start)..start.saturating_add(length).min(mapping.end);
            let Some(content) = self.node(call).disk.files.get_mut(&inode).filter(|_| !overlap.is_empty()) else {
                continue;
            };
            let bytes = overlap.start - mapping.start + offset..overlap.end - mapping.start + offset;
            // A file without a name is gone with the power.
            let Ok(file) = File::open(path) else { continue };
            let length = file.metadata().map_or(0, |metadata| metadata.len());
            let result = if fails {
                content.mark_sync_failed(&file, length)
            } else {
                content.mark_range_synced(&file, &(bytes.start..bytes.end.min(length)))
            };
            result.map_err(Error::system("syncing a memory-mapped file"))?;
        }
        Ok(())
    }
}

/// What a line of `/proc/…/maps` says of a file: where it is in memory, from which place in the file on, its inode and its path.
fn parse_shared_mapping(line: &str) -> Option<(Range<u64>, u64, u64, &str)> {
    let path = &line[line.find('/')?..];
    let mut fields = line.split_whitespace();
    let (start, end) = fields.next()?.split_once('-')?;
    let (perms, offset, _, inode) = (fields.next()?, fields.next()?, fields.next()?, fields.next()?);
    let parse_hex = |text| u64::from_str_radix(text, 16).ok();
    let inode = inode.parse().ok().filter(|&inode| inode != 0 && perms.ends_with('s'))?;
    Some((parse_hex(start)?..parse_hex(end)?, parse_hex(offset)?, inode, path))
}

/// The flags of `msync` that wait until the disk has it.
pub(super) fn is_synchronous(call: &Call) -> bool {
    call.int_arg(2) & libc::MS_SYNC != 0
}
