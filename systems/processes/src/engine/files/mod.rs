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

use crate::engine::{Call, CallResult, Engine, ProcessId};
use crate::{Error, NodeId};

impl Engine {
    /// Counts the bytes that a program writes, and ends the run if the node exceeds its write limit.
    pub(crate) fn count_written_by_call(&mut self, call: &Call, bytes: u64) -> CallResult<()> {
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
