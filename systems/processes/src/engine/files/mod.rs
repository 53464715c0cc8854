//! File system calls. A node's programs work in the node's directory and see the same file metadata in every run.
//!
//! | Topic | Modules |
//! |---|---|
//! | Opening files and FIFOs | `open`, `fifos` |
//! | Changing lengths, timestamps and permissions | `attributes` |
//! | In-kernel copies | `copies` |
//! | `stat` results | `stat`, `inodes` |
//! | Directory listings | `listing` |
//! | The working directory | `working_directory` |
//! | Symbolic link targets | `links` |
//! | Patched libraries | `libraries` |
//! | File locks | `locks` |
//! | Allowed devices | `devices` |
//! | Moving descriptors to a private copy | `reopen`, `open_files` |
//! | File change notifications | `inotify` |
//! | Free space | `statfs` |
//! | Recording the host files that are read | `read_tracking` |

mod attributes;
mod copies;
pub(crate) mod devices;
pub(crate) mod fifos;
pub(crate) mod inodes;
pub(crate) mod inotify;
pub(crate) mod libraries;
mod links;
pub(crate) mod listing;
pub(crate) mod locks;
pub(crate) mod open;
pub(crate) mod open_files;
mod read_tracking;
mod reopen;
mod stat;
mod statfs;
pub(crate) mod working_directory;

use syscalls::Sysno as S;

use crate::Error;
use crate::engine::Engine;
use crate::engine::calls::{Action, Call, CallError};
use crate::engine::tasks::ProcessId;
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

    /// Counts the bytes that a program writes, and ends the run if the node exceeds its write limit.
    pub(crate) fn count_written_by_call(&mut self, call: &Call, bytes: u64) -> Result<(), CallError> {
        Ok(self.count_written_bytes(call.process, call.node, bytes)?)
    }

    /// Adds `bytes` to a node's write total. Returns an error that names `process` if the node exceeds its write limit.
    pub(crate) fn count_written_bytes(&mut self, process: ProcessId, node: NodeId, bytes: u64) -> Result<(), Error> {
        let limit_bytes = self.limits.written_bytes;
        let total_written = &mut self.nodes[node.0].written_bytes;
        *total_written = total_written.saturating_add(bytes);
        if *total_written > limit_bytes {
            return Err(self.limit_error(process, format!("wrote more than {} MiB", limit_bytes >> 20)));
        }
        Ok(())
    }
}
