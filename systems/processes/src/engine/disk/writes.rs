//! Writes to files: what the disk holds is noted before it is overwritten, and a full disk has room only where it was taken before.

use std::fs::{self, File};
use std::ops::Range;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc;
use nix::sys::stat::fstat;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::descriptors::{Information, information};
use crate::engine::disk::content::{Content, PAGE};
use crate::engine::tasks::After;
use crate::engine::transfer::parts;
use crate::error::Error;

/// The flags of `pwritev2`.
const RWF_DSYNC: i32 = 2;
const RWF_SYNC: i32 = 4;
const RWF_APPEND: i32 = 16;

impl Engine {
    /// A program writes to a file.
    pub(crate) fn handle_file_write(&mut self, call: &Call, inode: u64) -> Result<Action, Fault> {
        let [number, address, count, offset, ..] = call.args;
        let one_part = matches!(call.number, S::write | S::pwrite64);
        let count = if one_part {
            count
        } else {
            parts(call.memory(), address, count)?.iter().fold(0, |sum, part| part.1.saturating_add(sum))
        };
        let written = if call.number == S::pwritev2 { call.int(5) } else { 0 };
        let is_placed = !matches!(call.number, S::write | S::writev) && offset != u64::MAX;
        let room = self.note_write(call, number as i32, inode, is_placed.then_some(offset), count, written)?;
        let Some(Noted { bytes, is_synced }) = room else { return Ok(Action::Kernel) };
        if bytes.end - bytes.start < count && !one_part {
            // Only the kernel could write a part of several places.
            self.node(call).disk.refused_writes += 1;
            return Err(Errno::ENOSPC.into());
        }
        if is_synced {
            if let Some(wait) = self.wait_for_disk(call) {
                return Ok(wait);
            }
            self.node(call).disk.begun_write = Some((inode, bytes));
            return Ok(Action::Then(call.entry, After::Follow(wrote_through)));
        }
        if bytes.end - bytes.start < count {
            let registers = call.with(|args| args[2] = bytes.end - bytes.start);
            return Ok(Action::Then(registers, After::Restore));
        }
        Ok(Action::Kernel)
    }

    /// Notes what the disk holds where a program is about to write `count` bytes: at `offset`, or where its descriptor is. `None` for the
    /// file that the engine lets programs write their errors to.
    pub(crate) fn note_write(
        &mut self,
        call: &Call,
        number: i32,
        inode: u64,
        offset: Option<u64>,
        count: u64,
        written: i32,
    ) -> Result<Option<Noted>, Fault> {
        self.count_written(call, count)?;
        if self.node(call).log_inode == inode {
            self.count_logged(call, count)?;
            return Ok(None);
        }
        let copy = self.copy_of_file(call, number)?;
        let path = PathBuf::from(format!("/proc/{}/fd/{number}", call.tid));
        let size = match &copy {
            Some(copy) => fstat(copy)?.st_size as u64,
            None => fs::metadata(&path).map_err(|_| Errno::EBADF)?.len(),
        };
        let Information { flags, position, .. } = information(call, number, copy.as_deref())?;
        let appends = flags & libc::O_APPEND != 0 || written & RWF_APPEND != 0;
        let start = if appends { size } else { offset.unwrap_or(position) };
        let mut bytes = start..start.saturating_add(count);
        let (now, wall) = (self.time.now(), self.wall(call));
        let is_full = self.is_full(call, &path);
        let disk = &mut self.node(call).disk;
        let known = disk.files.entry(inode).or_insert_with(|| Content::durable(size));
        if is_full {
            bytes.end = bytes.end.min(room(size, known));
            if bytes.is_empty() && count > 0 {
                disk.refused_writes += 1;
                return Err(Errno::ENOSPC.into());
            }
        }
        known.changes(&path, size, &bytes, now).map_err(Error::system("reading a file before an overwrite"))?;
        disk.inodes.changed(inode, wall);
        let is_synced = flags & libc::O_DSYNC != 0 || written & (RWF_DSYNC | RWF_SYNC) != 0;
        Ok(Some(Noted { bytes, is_synced }))
    }

    /// Whether an open file is on a disk that is full. What is in memory never is.
    fn is_full(&mut self, call: &Call, path: &Path) -> bool {
        let node = self.node(call);
        node.disk.trouble.full && fs::read_link(path).is_ok_and(|real| node.volume(&real).is_some())
    }

    /// Room that a program takes on the disk counts as written.
    pub(crate) fn allocate(&mut self, call: &Call) -> Result<Action, Fault> {
        let [number, _, start, length, ..] = call.args;
        let inode = self.descriptor(call, number as i32)?.inode;
        // Without a flag, or with the one that keeps the file's length; the others free room.
        let takes = call.int(1) & !libc::FALLOC_FL_KEEP_SIZE == 0;
        let path = PathBuf::from(format!("/proc/{}/fd/{number}", call.tid));
        let size = fs::metadata(&path).map_err(|_| Errno::EBADF)?.len();
        let (now, is_full) = (self.time.now(), self.is_full(call, &path));
        let disk = &mut self.node(call).disk;
        let known = disk.files.entry(inode).or_insert_with(|| Content::durable(size));
        let end = start.saturating_add(length);
        if !takes {
            return Ok(Action::Kernel);
        }
        if is_full && end > room(size, known) {
            disk.refused_writes += 1;
            return Err(Errno::ENOSPC.into());
        }
        known.changes(&path, size, &(size..size), now).map_err(Error::system("allocating disk space"))?;
        known.reserved = known.reserved.max(end);
        self.count_written(call, length)?;
        Ok(Action::Kernel)
    }
}

/// Up to where a file of this size has room on a full disk: its last block is its own.
fn room(size: u64, known: &Content) -> u64 {
    size.next_multiple_of(PAGE).max(known.reserved)
}

/// A write that was noted.
pub(crate) struct Noted {
    /// Where there is room for it.
    pub(crate) bytes: Range<u64>,
    /// The disk has it when the call returns.
    is_synced: bool,
}

/// The end of a write that the program wants on the disk.
fn wrote_through(engine: &mut Engine, call: &Call, result: i64) -> Result<i64, Fault> {
    let disk = &mut engine.node(call).disk;
    let Some((inode, bytes)) = disk.begun_write.take() else { return Ok(result) };
    if result <= 0 {
        return Ok(result);
    }
    disk.syncs += 1;
    let trouble = disk.trouble;
    let written = bytes.start..bytes.start + result as u64;
    let path = format!("/proc/{}/fd/{}", call.tid, call.int(0));
    let file = File::open(path).map_err(Error::system("syncing a file"))?;
    let size = file.metadata().map_err(Error::system("syncing a file"))?.len();
    let Some(known) = disk.files.get_mut(&inode) else { return Ok(result) };
    if trouble.sync_fails {
        known.sync_failed(&file, size).map_err(Error::system("syncing a file"))?;
        return Err(Errno::EIO.into());
    }
    if !trouble.sync_lies {
        known.synced_part(&file, &written).map_err(Error::system("syncing a file"))?;
    }
    Ok(result)
}
