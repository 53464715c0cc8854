//! Models a node's disk, including its faults and the data that survives a power loss.
//!
//! Programs write to real files. The engine saves enough state to roll back unsynced changes.
//!
//! | Topic | Modules |
//! |---|---|
//! | Durability of a file's contents | `content`, `mmap`, `snapshot` |
//! | Files that several nodes share | `shared_files` |
//! | Durability of directory entries | `dir_journal`, and `dir_ops` for the system calls |
//! | Writes and syncs | `writes`, `syncs` |
//! | Power loss, disk replacement and bit flips | `faults` |
//! | Time between file operations | `stalls` |
//! | The restart of a container | `container` |
//! | Copying a disk to another engine | `archive` |

mod archive;
mod container;
mod content;
mod dir_journal;
mod dir_ops;
mod faults;
pub(crate) mod mmap;
mod shared_files;
mod snapshot;
mod stalls;
mod syncs;
#[cfg(test)]
mod tests;
mod writes;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::Metadata;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use self::content::DurableContent;
use self::dir_journal::DirJournal;
use self::dir_ops::PendingDirOp;
use crate::engine::files::fifos::Fifos;
use crate::engine::files::inodes::Inodes;
use crate::engine::files::inotify::{RenameCookies, Watchers};
use crate::engine::files::locks::LockWait;
use crate::engine::files::open_files::PendingMove;
use crate::engine::{Engine, ThreadId, Wait};
use crate::{DiskFault, DiskUse, Error, NodeId};

#[derive(Debug, Default)]
pub(crate) struct Disk {
    pub(crate) fault: DiskFault,
    /// The durable state of each modified file, by inode. All other files are fully durable.
    files: BTreeMap<u64, DurableContent>,
    /// The number of the writeback period in which the mapped files were last written back.
    writeback_period: u64,
    /// The visible paths of the files whose mapped writes a power loss cannot undo.
    untracked_mappings: BTreeSet<PathBuf>,
    /// The time and the name of the last unsynced rename or new directory in a shared volume, which a power loss cannot undo.
    unsynced_shared_entry: Option<(Duration, OsString)>,
    pub(crate) journal: DirJournal,
    /// The inodes that programs watch for changes. The engine must not keep a hidden link to these files, so that
    /// deleting one really removes its last link.
    pub(crate) watched_inodes: BTreeSet<u64>,
    pub(crate) watchers: Watchers,
    pub(crate) pending_moves: Vec<PendingMove>,
    stalls: Option<stalls::Stalls>,
    /// The directory operation that a thread is currently executing.
    pending_dir_op: Option<PendingDirOp>,
    /// The synchronous write that a thread is currently executing.
    pending_sync_write: Option<writes::PreparedWrite>,
    /// Whether the log file is hidden from the node's directory until all programs are blocked.
    pub(crate) hides_log: bool,
    /// The number of random decisions made so far on whether a file sync also makes its directory entry durable.
    rng_draw_count: u64,
    pub(crate) inodes: Inodes,
    pub(crate) fifos: Fifos,
    pub(crate) rename_cookies: RenameCookies,
    /// The threads that are waiting for a file lock.
    pub(crate) lock_waiters: BTreeMap<ThreadId, LockWait>,
    /// The number of writes that failed because the disk was full, since the last call of `take_disk_use`.
    refused_writes: u64,
    /// The number of syncs since the last call of `take_disk_use`.
    sync_count: u64,
}

impl Disk {
    /// Returns the state of a file. If the file was not tracked yet, its first `durable_length` bytes are durable.
    fn track(&mut self, inode: u64, durable_length: u64) -> &mut DurableContent {
        self.files.entry(inode).or_insert_with(|| DurableContent::with_durable_length(durable_length))
    }

    /// Records a private copy of a host file. Its content and its name are durable, like those of the original.
    pub(crate) fn record_private_copy(&mut self, original: &Metadata, copy: &Metadata) {
        self.inodes.add_copy((original.dev(), original.ino()), (copy.dev(), copy.ino()));
        self.files.remove(&copy.ino());
    }

    /// Records the creation of a file whose content is durable from the start.
    pub(crate) fn record_durable_file(&mut self, metadata: &Metadata, wall_time: Duration) {
        self.inodes.record_created(metadata, wall_time);
        self.files.remove(&metadata.ino());
    }

    /// Records the creation of an unnamed file.
    pub(crate) fn record_unnamed_file(&mut self, metadata: &Metadata, wall_time: Duration) {
        self.inodes.record_created(metadata, wall_time);
        self.files.insert(metadata.ino(), DurableContent::with_durable_length(0));
    }
}

impl Engine {
    /// Saves the data that is about to be removed by resizing the file at `path` to `length`.
    pub(crate) fn before_resize(&mut self, node: NodeId, path: &Path, length: u64) -> Result<(), Error> {
        let Some(metadata) = path.metadata().ok().filter(Metadata::is_file) else { return Ok(()) };
        let now = self.time.now();
        let content = self.disk_with_file(node, metadata.ino()).track(metadata.ino(), metadata.len());
        content
            .before_resize(path, metadata.len(), length, now)
            .map_err(Error::system("reading a file before truncation"))
    }

    /// Sets the fault that affects a node's disk from now on.
    pub fn set_disk_fault(&mut self, node: NodeId, fault: DiskFault) {
        self.nodes[node.0].disk.fault = fault;
    }

    /// Returns a node's disk activity since the last call.
    pub fn take_disk_use(&mut self, node: NodeId) -> DiskUse {
        let is_syncing = self.tasks.node_threads(node).any(|(_, thread)| matches!(thread.wait, Some(Wait::Disk)));
        let disk = &mut self.nodes[node.0].disk;
        let (refused_writes, syncs) = (std::mem::take(&mut disk.refused_writes), std::mem::take(&mut disk.sync_count));
        DiskUse { refused_writes, syncs, is_syncing }
    }
}
