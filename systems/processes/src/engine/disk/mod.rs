//! A node's disk: what a loss of power leaves of it, and what may be wrong with it.
//!
//! Files are written as always, and the engine keeps what it needs to go back.
//!
//! | part | file |
//! |---|---|
//! | what is durable of one file | `content`, `maps` |
//! | what is durable of names | `names`, and the calls that change them in `naming` |
//! | writes and syncs | `writes`, `syncs` |
//! | loss of power, new disks, wrong bits | `loss` |

mod content;
mod loss;
mod maps;
mod names;
mod naming;
mod syncs;
#[cfg(test)]
mod tests;
mod writes;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::Metadata;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Duration;

use crate::engine::Engine;
use crate::engine::disk::content::DurableContent;
use crate::engine::disk::names::DirJournal;
use crate::engine::disk::naming::PendingDirOp;
use crate::engine::files::fifos::Fifos;
use crate::engine::files::inodes::Inodes;
use crate::engine::files::inotify::RenameCookies;
use crate::engine::files::locks::LockWait;
use crate::engine::tasks::{ThreadId, Wait};
use crate::error::Error;
use crate::program::{DiskFault, DiskUse, NodeId};

#[derive(Debug, Default)]
pub(crate) struct Disk {
    fault: DiskFault,
    /// What is durable of the files that were written, by inode. Of all others everything is.
    files: BTreeMap<u64, DurableContent>,
    pub(crate) journal: DirJournal,
    /// Files on which programs wait for news: their last name has to go when it is removed.
    pub(crate) watched: BTreeSet<u64>,
    /// The change of names that a thread is in the middle of.
    pending_dir_op: Option<PendingDirOp>,
    /// The same of a write that has to be on the disk: the file's inode, and where.
    pending_sync_write: Option<(u64, Range<u64>)>,
    /// What programs print has no name in the node's folder until they all wait.
    pub(crate) hides_log: bool,
    /// How often it has drawn whether a name is durable.
    rng_draw_count: u64,
    pub(crate) inodes: Inodes,
    pub(crate) fifos: Fifos,
    pub(crate) renames: RenameCookies,
    /// Threads that wait for a lock.
    pub(crate) lock_waiters: BTreeMap<ThreadId, LockWait>,
    refused_writes: u64,
    syncs: u64,
}

impl Disk {
    pub(crate) fn is_full(&self) -> bool {
        self.fault.full
    }

    /// Before a file gets another length.
    pub(crate) fn before_resize(&mut self, path: &Path, length: u64, now: Duration) -> Result<(), Error> {
        let Some(metadata) = path.metadata().ok().filter(Metadata::is_file) else { return Ok(()) };
        let content = self.files.entry(metadata.ino()).or_insert_with(|| DurableContent::durable(metadata.len()));
        content
            .before_resize(path, metadata.len(), length, now)
            .map_err(Error::system("reading a file before truncation"))
    }

    /// Records a private copy of a host file. Its content and its name are durable, like those of the original.
    pub(crate) fn add_copy(&mut self, original: &Metadata, copy: &Metadata) {
        self.inodes.add_copy((original.dev(), original.ino()), (copy.dev(), copy.ino()));
        self.files.remove(&copy.ino());
    }

    /// A new file without a name was opened.
    pub(crate) fn record_unnamed_file(&mut self, metadata: &Metadata, wall_time: Duration) {
        self.inodes.record_created(metadata.dev(), metadata.ino(), wall_time);
        self.files.insert(metadata.ino(), DurableContent::durable(0));
    }
}

impl Engine {
    /// Sets what is wrong with a node's disk from now on.
    pub fn set_disk_fault(&mut self, node: NodeId, fault: DiskFault) {
        self.nodes[node.0].disk.fault = fault;
    }

    /// What a node's programs did with its disk since the last call.
    pub fn take_disk_use(&mut self, node: NodeId) -> DiskUse {
        let is_syncing = self.tasks.node_threads(node).any(|(_, thread)| matches!(thread.wait, Some(Wait::Disk)));
        let disk = &mut self.nodes[node.0].disk;
        let (refused_writes, syncs) = (std::mem::take(&mut disk.refused_writes), std::mem::take(&mut disk.syncs));
        DiskUse { refused_writes, syncs, is_syncing }
    }
}
