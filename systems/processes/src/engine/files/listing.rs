//! `getdents`: the files of a folder in an order that is the same in every run, which no real filesystem promises.
//!
//! They come by a hash of their names, as on ext4, and the place in the folder is that hash: nobody misses a file because others come or
//! go meanwhile.

use std::fs::{self, FileType};
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc;
use nix::unistd::{Pid, Whence, lseek};
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::descriptors::Kind;
use crate::engine::files::about::is_made_up;
use crate::engine::sys::{FOLDER_FD, LINE_FD};
use crate::engine::vfs::Layer;

/// One file: its place, its inode, its kind and its name.
type Entry = (u64, u64, u8, Vec<u8>);

impl Engine {
    pub(super) fn list(&mut self, call: &Call) -> Result<Action, Fault> {
        if self.descriptor(call, call.int(0))?.kind != Kind::File {
            return Err(Errno::ENOTDIR.into());
        }
        let copy = self.copy(call, call.int(0))?;
        let start = lseek(&copy, 0, Whence::SeekCur)? as u64;
        let mut entries = self.entries(call)?;
        entries.retain(|entry| entry.0 > start);
        let (mut bytes, mut last) = (Vec::new(), start);
        // Names with the same place come together: the next call begins behind them.
        for same in entries.chunk_by(|one, other| one.0 == other.0) {
            let listed: Vec<u8> = same.iter().flat_map(|entry| record(entry, call.number == S::getdents)).collect();
            if bytes.len() + listed.len() > call.args[2] as usize {
                break;
            }
            bytes.extend(listed);
            last = same[0].0;
        }
        if bytes.is_empty() && !entries.is_empty() {
            return Err(Errno::EINVAL.into());
        }
        lseek(&copy, last as i64, Whence::SeekSet)?;
        call.memory().write(call.args[1], &bytes)?;
        Ok(Action::Answer(bytes.len() as i64))
    }

    /// What a program finds in a folder that it has open.
    fn entries(&mut self, call: &Call) -> Result<Vec<Entry>, Errno> {
        let errno = |error: std::io::Error| error.raw_os_error().map_or(Errno::EIO, Errno::from_raw);
        let path = PathBuf::from(format!("/proc/{}/fd/{}", call.tid, call.int(0)));
        let device = path.metadata().map_err(errno)?.dev();
        let real = fs::read_link(&path).map_err(errno)?;
        let node = &self.nodes[call.node.0];
        // Directories of the cluster that are in no private layer are generated, so their real inodes differ from run to run.
        let is_in_cluster = real.starts_with(&self.folder);
        let mut entries = Vec::new();
        for (place, name) in (1..).zip([".", ".."]) {
            let inode = path.join(name).metadata().map_err(errno)?.ino();
            entries.push(((place, inode, libc::DT_DIR, name.as_bytes().to_vec()), is_in_cluster));
        }
        let is_generated = self.listed_in_place_of(call.node, &real).is_some();
        for (name, listed) in node.files.list(&path, &real).map_err(errno)? {
            let is_private = listed.layer == Layer::Private || is_generated;
            if is_private && listed.inode == node.log_inode {
                continue;
            }
            let Some(name) = self.listed(call, &real, name.into_encoded_bytes()) else { continue };
            entries.push(((place(&name), listed.inode, kind_of(listed.file_type), name), is_private));
        }
        entries.sort_by(|((one, .., one_name), _), ((other, .., other_name), _)| {
            (one, one_name).cmp(&(other, other_name))
        });
        let private_device = self.folder.metadata().map_err(errno)?.dev();
        let inodes = &mut self.node(call).disk.inodes;
        let with_visible_inode = |((place, inode, kind, name), is_private): (Entry, bool)| {
            let inode = if is_private {
                inodes.original(private_device, inode).unwrap_or_else(|| inodes.number(private_device, inode))
            } else if is_made_up(device) {
                place
            } else {
                inode
            };
            (place, inode, kind, name)
        };
        Ok(entries.into_iter().map(with_visible_inode).collect())
    }

    /// A name in this folder as programs see it; `None` for processes of others, and for what the engine has open in a program.
    fn listed(&self, call: &Call, folder: &Path, name: Vec<u8>) -> Option<Vec<u8>> {
        let number = std::str::from_utf8(&name).ok().and_then(|name| name.parse::<i32>().ok());
        let (Ok(below), Some(number)) = (folder.strip_prefix("/proc"), number) else { return Some(name) };
        if below.ends_with("fd") || below.ends_with("fdinfo") {
            return (!(FOLDER_FD..=LINE_FD).contains(&number)).then_some(name);
        }
        if below.as_os_str().is_empty() || below.ends_with("task") {
            let thread = self.tasks.thread_by_tid(Pid::from_raw(number))?;
            return (thread.node == call.node).then(|| thread.number.to_string().into_bytes());
        }
        Some(name)
    }
}

/// An entry as the call has it: the older one has the kind at the end.
fn record((place, inode, kind, name): &Entry, is_old: bool) -> Vec<u8> {
    let length = (20 + name.len()).next_multiple_of(8);
    let mut record = [inode.to_le_bytes(), place.to_le_bytes()].concat();
    record.extend((length as u16).to_le_bytes());
    if !is_old {
        record.push(*kind);
    }
    record.extend(name);
    record.resize(length, 0);
    if is_old {
        record[length - 1] = *kind;
    }
    record
}

fn kind_of(kind: FileType) -> u8 {
    match kind {
        kind if kind.is_file() => libc::DT_REG,
        kind if kind.is_dir() => libc::DT_DIR,
        kind if kind.is_symlink() => libc::DT_LNK,
        kind if kind.is_fifo() => libc::DT_FIFO,
        kind if kind.is_socket() => libc::DT_SOCK,
        kind if kind.is_char_device() => libc::DT_CHR,
        kind if kind.is_block_device() => libc::DT_BLK,
        _ => libc::DT_UNKNOWN,
    }
}

/// The place of a name, behind those of the folder itself and of its parent. Numbers come last, in their order. 31 bits are a place in a
/// folder on every filesystem.
fn place(name: &[u8]) -> u64 {
    const HALF: u64 = 1 << 30;
    let number =
        std::str::from_utf8(name).ok().and_then(|name| name.parse::<u64>().ok()).filter(|&number| number < HALF);
    number.map_or_else(|| 3 + hash(name) % (HALF - 3), |number| HALF + number)
}

/// FNV-1a.
pub(super) fn hash(name: &[u8]) -> u64 {
    name.iter().fold(0xcbf2_9ce4_8422_2325, |hash: u64, &byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3))
}
