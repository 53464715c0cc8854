//! Emulates `getdents` so that directories are listed in a deterministic order, which no real file system guarantees.
//!
//! Entries are ordered by a hash of their names, as on ext4, and that hash is the directory offset. A listing therefore
//! never skips a file when other files are added or removed between calls.

use std::fs::{self, FileType};
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::Path;

use nix::errno::Errno;
use nix::libc;
use nix::unistd::{Pid, Whence, lseek};
use syscalls::Sysno as S;

use super::stat::is_pseudo_fs;
use crate::engine::sys::{CHANNEL_FD, NODE_DIR_FD};
use crate::engine::vfs::{Layer, to_errno};
use crate::engine::{Action, Call, CallResult, DescriptorKind, Engine};

/// A directory entry: its offset, inode, type and name.
type DirEntry = (u64, u64, u8, Vec<u8>);

impl Engine {
    pub(crate) fn handle_getdents(&mut self, call: &Call) -> CallResult {
        if self.descriptor(call, call.fd())?.kind != DescriptorKind::File {
            return Err(Errno::ENOTDIR.into());
        }
        let dir_fd = self.copy_descriptor(call, call.fd())?;
        let start_offset = lseek(&dir_fd, 0, Whence::SeekCur)? as u64;
        let mut entries = self.directory_entries(call)?;
        entries.retain(|entry| entry.0 > start_offset);
        let (mut bytes, mut last_offset) = (Vec::new(), start_offset);
        // Entries with the same offset must be returned together, because the next call starts after that offset.
        for group in entries.chunk_by(|left, right| left.0 == right.0) {
            let records: Vec<u8> =
                group.iter().flat_map(|entry| encode_dirent(entry, call.number == S::getdents)).collect();
            if bytes.len() + records.len() > call.args[2] as usize {
                break;
            }
            bytes.extend(records);
            last_offset = group[0].0;
        }
        if bytes.is_empty() && !entries.is_empty() {
            return Err(Errno::EINVAL.into());
        }
        lseek(&dir_fd, last_offset as i64, Whence::SeekSet)?;
        call.memory().write(call.args[1], &bytes)?;
        Ok(Action::Return(bytes.len() as i64))
    }

    /// Returns the sorted entries that the program sees in the directory that it has open.
    fn directory_entries(&mut self, call: &Call) -> Result<Vec<DirEntry>, Errno> {
        let fd_path = call.fd_path(call.fd());
        let device = fd_path.metadata().map_err(to_errno)?.dev();
        let real_path = fs::read_link(&fd_path).map_err(to_errno)?;
        let node = &self.nodes[call.node.0];
        // Directories of the cluster that are in no private layer are generated, so their real inodes differ from run
        // to run.
        let is_in_cluster = real_path.starts_with(&self.dir);
        let mut entries = Vec::new();
        for (offset, name) in (1..).zip([".", ".."]) {
            let inode = fd_path.join(name).metadata().map_err(to_errno)?.ino();
            entries.push(((offset, inode, libc::DT_DIR, name.as_bytes().to_vec()), is_in_cluster));
        }
        let is_generated = self.proc_path_for_listing(call.node, &real_path).is_some();
        for (name, child) in node.files.list_directory(&fd_path, &real_path).map_err(to_errno)? {
            let is_private = child.layer == Layer::Private || is_generated;
            if is_private && child.inode == node.log_inode {
                continue;
            }
            let Some(name) = self.visible_entry_name(call, &real_path, name.into_encoded_bytes()) else { continue };
            entries.push(((dir_offset(&name), child.inode, dirent_type(child.file_type), name), is_private));
        }
        entries.sort_by(|((left, .., left_name), _), ((right, .., right_name), _)| {
            (left, left_name).cmp(&(right, right_name))
        });
        let private_device = self.dir.metadata().map_err(to_errno)?.dev();
        let with_visible_inode = |((offset, inode, d_type, name), is_private): (DirEntry, bool)| {
            let inodes = &mut self.nodes[call.node.0].disk.inodes;
            let is_host_file =
                if is_private { inodes.original_inode(private_device, inode).is_some() } else { !is_pseudo_fs(device) };
            let inode = if is_host_file {
                self.host_entry_inode(call.node, &real_path, &name)
            } else if is_private {
                inodes.virtual_inode(private_device, inode)
            } else {
                offset
            };
            (offset, inode, d_type, name)
        };
        Ok(entries.into_iter().map(with_visible_inode).collect())
    }

    /// Returns an entry's name as programs see it. Returns `None` for `/proc` entries of processes outside the node and
    /// of the engine's own descriptors.
    fn visible_entry_name(&self, call: &Call, dir: &Path, name: Vec<u8>) -> Option<Vec<u8>> {
        let number = str::from_utf8(&name).ok().and_then(|name| name.parse::<i32>().ok());
        let (Ok(proc_subpath), Some(number)) = (dir.strip_prefix("/proc"), number) else { return Some(name) };
        if proc_subpath.ends_with("fd") || proc_subpath.ends_with("fdinfo") {
            return (!(NODE_DIR_FD..=CHANNEL_FD).contains(&number)).then_some(name);
        }
        if proc_subpath.as_os_str().is_empty() || proc_subpath.ends_with("task") {
            let thread = self.tasks.thread_by_tid(Pid::from_raw(number))?;
            return (thread.node == call.node).then(|| thread.virtual_tid.to_string().into_bytes());
        }
        Some(name)
    }
}

/// Encodes an entry as a `linux_dirent64`, or as the older `linux_dirent`, which has the type at the end.
fn encode_dirent((offset, inode, d_type, name): &DirEntry, has_type_last: bool) -> Vec<u8> {
    let length = (20 + name.len()).next_multiple_of(8);
    let mut record = [inode.to_le_bytes(), offset.to_le_bytes()].concat();
    record.extend((length as u16).to_le_bytes());
    if !has_type_last {
        record.push(*d_type);
    }
    record.extend(name);
    record.resize(length, 0);
    if has_type_last {
        record[length - 1] = *d_type;
    }
    record
}

fn dirent_type(file_type: FileType) -> u8 {
    match file_type {
        _ if file_type.is_file() => libc::DT_REG,
        _ if file_type.is_dir() => libc::DT_DIR,
        _ if file_type.is_symlink() => libc::DT_LNK,
        _ if file_type.is_fifo() => libc::DT_FIFO,
        _ if file_type.is_socket() => libc::DT_SOCK,
        _ if file_type.is_char_device() => libc::DT_CHR,
        _ if file_type.is_block_device() => libc::DT_BLK,
        _ => libc::DT_UNKNOWN,
    }
}

/// Returns the directory offset for a name. Offsets 1 and 2 are reserved for `.` and `..`, and numeric names come last
/// in numeric order. The result fits in 31 bits, which is a valid offset on every file system.
fn dir_offset(name: &[u8]) -> u64 {
    const NUMERIC_BASE: u64 = 1 << 30;
    let number =
        str::from_utf8(name).ok().and_then(|name| name.parse::<u64>().ok()).filter(|&number| number < NUMERIC_BASE);
    number.map_or_else(|| 3 + fnv1a(name) % (NUMERIC_BASE - 3), |number| NUMERIC_BASE + number)
}

/// Computes the 64-bit FNV-1a hash of a name.
pub(crate) fn fnv1a(name: &[u8]) -> u64 {
    name.iter().fold(0xcbf2_9ce4_8422_2325, |hash: u64, &byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3))
}
