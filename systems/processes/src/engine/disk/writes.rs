//! Handles file writes. Durable data is saved before it is overwritten, and a full disk accepts writes only to space
//! that is already allocated.

use std::fs::{self, File};
use std::ops::Range;
use std::path::Path;

use nix::errno::Errno;
use nix::libc;
use nix::sys::stat::fstat;
use syscalls::Sysno as S;

use super::content::{DurableContent, PAGE_BYTES};
use crate::Error;
use crate::engine::descriptors::{FdInfo, query_fd_info};
use crate::engine::transfer::write_buffers;
use crate::engine::{Action, Call, CallResult, Engine};

impl Engine {
    /// Handles a write to a regular file.
    pub(crate) fn handle_file_write(&mut self, call: &Call, inode: u64) -> CallResult {
        let [fd, _, _, offset, ..] = call.args;
        let is_single_buffer = matches!(call.number, S::write | S::pwrite64);
        let count = write_buffers(call)?.iter().fold(0, |sum, part| part.1.saturating_add(sum));
        let rwf_flags = if call.number == S::pwritev2 { call.int_arg(5) } else { 0 };
        let has_offset = !matches!(call.number, S::write | S::writev) && offset != u64::MAX;
        let prepared_write =
            self.prepare_write(call, fd as i32, inode, has_offset.then_some(offset), count, rwf_flags)?;
        let Some(write) = prepared_write else { return Ok(Action::PassToKernel) };
        let accepted_count = write.byte_range.end - write.byte_range.start;
        if accepted_count < count && !is_single_buffer {
            // A partial vectored write is not emulated, so fail the whole write.
            self.node(call).disk.refused_writes += 1;
            return Err(Errno::ENOSPC.into());
        }
        if accepted_count < count && !write.is_synchronous {
            return Ok(call.pass_with_args(|args| args[2] = accepted_count));
        }
        Ok(self.pass_write(call, write))
    }

    /// Lets the kernel execute a write. A synchronous write waits for the disk, and is durable afterward.
    pub(crate) fn pass_write(&mut self, call: &Call, write: PreparedWrite) -> Action {
        if !write.is_synchronous {
            return Action::PassToKernel;
        }
        if let Some(wait_action) = self.wait_for_disk(call) {
            return wait_action;
        }
        self.node(call).disk.pending_sync_write = Some(write);
        call.pass_then(finish_sync_write)
    }

    /// Saves the durable data that a write of `count` bytes is about to overwrite. The write starts at `offset`, or at
    /// the descriptor's file offset. Returns `None` for the node's log file.
    pub(crate) fn prepare_write(
        &mut self,
        call: &Call,
        fd: i32,
        inode: u64,
        offset: Option<u64>,
        count: u64,
        rwf_flags: i32,
    ) -> CallResult<Option<PreparedWrite>> {
        self.count_written_by_call(call, count)?;
        if self.node(call).log_inode == inode {
            self.count_log_bytes(call, count)?;
            return Ok(None);
        }
        let fd_copy = self.copy_if_written_often(call, fd)?;
        let path = call.fd_path(fd);
        let size = match &fd_copy {
            Some(fd_copy) => fstat(fd_copy)?.st_size as u64,
            None => fs::metadata(&path).map_err(|_| Errno::EBADF)?.len(),
        };
        let FdInfo { flags, position, .. } = query_fd_info(call, fd, fd_copy.as_deref())?;
        let is_append = flags & libc::O_APPEND != 0 || rwf_flags & libc::RWF_APPEND != 0;
        let start = if is_append { size } else { offset.unwrap_or(position) };
        let mut byte_range = start..start.saturating_add(count);
        let (now, wall_time) = (self.time.now(), self.wall_time(call));
        let is_full = self.is_on_full_disk(call, &path);
        let disk = self.disk_with_file(call.node, inode);
        let content = disk.track(inode, size);
        if is_full {
            byte_range.end = byte_range.end.min(writable_limit(size, content));
            if byte_range.is_empty() && count > 0 {
                disk.refused_writes += 1;
                return Err(Errno::ENOSPC.into());
            }
        }
        content
            .before_write(&path, size, &byte_range, now)
            .map_err(Error::system("reading a file before an overwrite"))?;
        disk.inodes.record_modified(inode, wall_time);
        let is_synchronous = flags & libc::O_DSYNC != 0 || rwf_flags & (libc::RWF_DSYNC | libc::RWF_SYNC) != 0;
        Ok(Some(PreparedWrite { fd, inode, byte_range, is_synchronous }))
    }

    /// Returns whether an open file is on a full disk. In-memory file systems are never full.
    fn is_on_full_disk(&mut self, call: &Call, path: &Path) -> bool {
        let node = self.node(call);
        node.disk.fault.full && fs::read_link(path).is_ok_and(|real_path| node.volume_index(&real_path).is_some())
    }

    /// Handles `fallocate`. Allocated space counts as written.
    pub(crate) fn handle_fallocate(&mut self, call: &Call) -> CallResult {
        let [fd, _, start, length, ..] = call.args;
        let inode = self.descriptor(call, fd as i32)?.inode;
        // Only mode 0 and `FALLOC_FL_KEEP_SIZE` are treated as allocating space. The other modes free it.
        let is_allocation = call.int_arg(1) & !libc::FALLOC_FL_KEEP_SIZE == 0;
        let path = call.fd_path(fd as i32);
        let size = fs::metadata(&path).map_err(|_| Errno::EBADF)?.len();
        let (now, is_full) = (self.time.now(), self.is_on_full_disk(call, &path));
        let disk = self.disk_with_file(call.node, inode);
        let content = disk.track(inode, size);
        let end = start.saturating_add(length);
        if call.int_arg(1) & (libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_ZERO_RANGE) != 0 {
            content.before_zeroing(&path, size, &(start..end), now).map_err(Error::system("freeing disk space"))?;
        }
        if !is_allocation {
            return Ok(Action::PassToKernel);
        }
        if is_full && end > writable_limit(size, content) {
            disk.refused_writes += 1;
            return Err(Errno::ENOSPC.into());
        }
        content.before_write(&path, size, &(size..size), now).map_err(Error::system("allocating disk space"))?;
        content.allocated_length = content.allocated_length.max(end);
        self.count_written_by_call(call, length)?;
        Ok(Action::PassToKernel)
    }
}

/// Returns the offset up to which a file can be written on a full disk. The rest of the file's last block is already
/// allocated.
fn writable_limit(size: u64, content: &DurableContent) -> u64 {
    size.next_multiple_of(PAGE_BYTES).max(content.allocated_length)
}

/// A write that the engine has prepared for.
#[derive(Debug)]
pub(crate) struct PreparedWrite {
    fd: i32,
    inode: u64,
    /// The byte range to write, which may be shortened if the disk is full.
    byte_range: Range<u64>,
    /// Whether the data must be durable when the call returns.
    is_synchronous: bool,
}

/// Finishes a synchronous write by marking the written range as durable, subject to disk faults.
fn finish_sync_write(engine: &mut Engine, call: &Call, result: i64) -> CallResult<i64> {
    let disk = &mut engine.node(call).disk;
    let Some(PreparedWrite { fd, inode, byte_range, .. }) = disk.pending_sync_write.take() else { return Ok(result) };
    if result <= 0 {
        return Ok(result);
    }
    disk.sync_count += 1;
    let fault = disk.fault;
    let written_range = byte_range.start..byte_range.start + result as u64;
    let path = call.fd_path(fd);
    let map_error = || Error::system("syncing a file");
    let file = File::open(path).map_err(map_error())?;
    let size = file.metadata().map_err(map_error())?.len();
    let Some(content) = disk.files.get_mut(&inode) else { return Ok(result) };
    if fault.sync_fails {
        content.mark_sync_failed(&file, size).map_err(map_error())?;
        return Err(Errno::EIO.into());
    }
    if !fault.sync_lies {
        content.mark_range_synced(&file, &written_range).map_err(map_error())?;
    }
    Ok(result)
}
