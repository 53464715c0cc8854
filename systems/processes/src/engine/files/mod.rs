//! Files: a node's programs work in its folder, and see of them what is the same in every run.
//!
//! | part | file |
//! |---|---|
//! | opening, and FIFOs | `open`, `fifos` |
//! | other lengths, times and permissions | `changes` |
//! | what the kernel copies | `copies` |
//! | what `stat` tells | `about`, `inodes` |
//! | what is in a folder | `listing` |
//! | where links lead | `links` |
//! | libraries that programs get a changed copy of | `libraries` |
//! | locks | `locks` |
//! | devices that may be opened | `devices` |
//! | descriptors that move to a private copy | `reopen` |
//! | news of files | `inotify` |
//! | free space | `space` |
//! | which files of this machine are read | `sources` |

mod changes;
mod copies;
pub(crate) mod devices;
pub(crate) mod fifos;
pub(crate) mod inodes;
pub(crate) mod inotify;
pub(crate) mod libraries;
mod links;
mod listing;
pub(crate) mod locks;
pub(crate) mod open;
mod reopen;
mod sources;
mod space;
mod stat;

use std::fs;

use nix::errno::Errno;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, CallError};
use crate::engine::tasks::ProcessId;
use crate::error::Error;
use crate::program::NodeId;

impl Engine {
    pub(crate) fn handle_file(&mut self, call: &Call) -> Result<Action, CallError> {
        match call.number {
            S::open | S::creat | S::openat | S::openat2 => self.handle_open(call),
            S::stat | S::lstat | S::fstat | S::newfstatat | S::statx => self.handle_stat(call),
            S::getdents | S::getdents64 => self.handle_getdents(call),
            S::statfs | S::fstatfs => self.handle_statfs(call),
            S::getcwd => self.handle_getcwd(call),
            S::fsync | S::fdatasync | S::sync | S::syncfs | S::sync_file_range | S::msync => self.handle_sync(call),
            S::mmap => self.handle_mmap(call),
            S::fallocate => self.handle_fallocate(call),
            S::readlink | S::readlinkat => self.handle_readlink(call),
            S::inotify_add_watch => self.handle_inotify_add_watch(call),
            _ => self.handle_attribute_change(call),
        }
    }

    /// Where the program is, by a name that is the same in every run.
    fn handle_getcwd(&mut self, call: &Call) -> Result<Action, CallError> {
        let real_path = fs::read_link(format!("/proc/{}/cwd", call.tid)).map_err(|_| Errno::ENOENT)?;
        let visible_cwd = self.visible_path(call.node, &real_path);
        let visible_cwd = [visible_cwd.as_os_str().as_encoded_bytes(), &[0]].concat();
        if visible_cwd.len() as u64 > call.args[1] {
            return Err(Errno::ERANGE.into());
        }
        call.memory().write(call.args[0], &visible_cwd)?;
        Ok(Action::Return(visible_cwd.len() as i64))
    }

    /// Counts what a program writes, and ends the run where it writes without end.
    pub(crate) fn count_written(&mut self, call: &Call, bytes: u64) -> Result<(), CallError> {
        Ok(self.count_bytes(call.process, call.node, bytes)?)
    }

    pub(crate) fn count_bytes(&mut self, process: ProcessId, node: NodeId, bytes: u64) -> Result<(), Error> {
        let limit_bytes = self.bounds.written_bytes;
        let written = &mut self.nodes[node.0].written_bytes;
        *written = written.saturating_add(bytes);
        if *written > limit_bytes {
            return Err(self.limit_error(process, format!("wrote more than {} MiB", limit_bytes >> 20)));
        }
        Ok(())
    }
}
