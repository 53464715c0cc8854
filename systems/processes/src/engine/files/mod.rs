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
//! | news of files | `news` |
//! | free space | `space` |
//! | which files of this machine are read | `sources` |

mod about;
mod changes;
mod copies;
pub(crate) mod devices;
pub(crate) mod fifos;
pub(crate) mod inodes;
pub(crate) mod libraries;
mod links;
mod listing;
pub(crate) mod locks;
pub(crate) mod news;
pub(crate) mod open;
mod reopen;
mod sources;
mod space;

use std::fs;

use nix::errno::Errno;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::tasks::ProcessId;
use crate::error::Error;
use crate::program::NodeId;

impl Engine {
    pub(crate) fn handle_file(&mut self, call: &Call) -> Result<Action, Fault> {
        match call.number {
            S::open | S::creat | S::openat | S::openat2 => self.handle_open(call),
            S::stat | S::lstat | S::fstat | S::newfstatat | S::statx => self.handle_about(call),
            S::getdents | S::getdents64 => self.list(call),
            S::statfs | S::fstatfs => self.handle_space(call),
            S::getcwd => self.working_folder(call),
            S::fsync | S::fdatasync | S::sync | S::syncfs | S::sync_file_range | S::msync => self.sync(call),
            S::mmap => self.handle_map(call),
            S::fallocate => self.allocate(call),
            S::readlink | S::readlinkat => self.handle_link(call),
            S::inotify_add_watch => self.watch_file(call),
            _ => self.handle_change(call),
        }
    }

    /// Where the program is, by a name that is the same in every run.
    fn working_folder(&mut self, call: &Call) -> Result<Action, Fault> {
        let real = fs::read_link(format!("/proc/{}/cwd", call.tid)).map_err(|_| Errno::ENOENT)?;
        let shown = self.visible_path(call.node, &real);
        let shown = [shown.as_os_str().as_encoded_bytes(), &[0]].concat();
        if shown.len() as u64 > call.args[1] {
            return Err(Errno::ERANGE.into());
        }
        call.memory().write(call.args[0], &shown)?;
        Ok(Action::Answer(shown.len() as i64))
    }

    /// Counts what a program writes, and ends the run where it writes without end.
    pub(crate) fn count_written(&mut self, call: &Call, bytes: u64) -> Result<(), Fault> {
        Ok(self.count_bytes(call.process, call.node, bytes)?)
    }

    pub(crate) fn count_bytes(&mut self, process: ProcessId, node: NodeId, bytes: u64) -> Result<(), Error> {
        let most = self.bounds.written_bytes;
        let written = &mut self.nodes[node.0].written_bytes;
        *written = written.saturating_add(bytes);
        if *written > most {
            return Err(self.excess(process, format!("wrote more than {} MiB", most >> 20)));
        }
        Ok(())
    }
}
