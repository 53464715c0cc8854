//! Emulates `fsync` and related calls. The real disk is never synced, because that would only waste time.

use std::fs::File;
use std::os::fd::OwnedFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc;
use nix::sys::stat::fstat;
use rand_chacha::rand_core::Rng;
use syscalls::Sysno as S;

use super::content::DurableContent;
use crate::engine::random::node_rng;
use crate::engine::vfs::{MountKind, SYSTEM_DIR};
use crate::engine::{Action, Call, CallResult, Engine, Node, Wait};
use crate::{DiskFault, Error, NodeId};

/// The RNG stream that decides whether a sync also persists a directory entry. No program uses this stream number.
const DISK_RNG_STREAM: u64 = u64::MAX - 1;

/// The kinds of mount whose private files are stored on the node's disk.
pub(super) const ON_DISK_MOUNT_KINDS: [MountKind; 3] = [MountKind::Node, MountKind::Temporary, MountKind::Root];

impl Engine {
    /// Returns an action that blocks for the sync latency, or `None` if there is no latency or the thread has already
    /// waited.
    pub(super) fn wait_for_disk(&mut self, call: &Call) -> Option<Action> {
        let latency = self.node(call).disk.fault.sync_takes;
        if latency.is_zero() || std::mem::take(&mut self.thread(call.thread).sync_completed) {
            return None;
        }
        Some(Action::Wait(Wait::Disk, Some(self.deadline_after(call, latency))))
    }

    pub(crate) fn handle_sync(&mut self, call: &Call) -> CallResult {
        if call.number == S::msync && !call.args[0].is_multiple_of(4096) {
            return Err(Errno::EINVAL.into());
        }
        if call.number == S::msync && call.int_arg(2) & libc::MS_SYNC == 0 {
            return Ok(Action::Return(0));
        }
        if let Some(wait_action) = self.wait_for_disk(call) {
            return Ok(wait_action);
        }
        self.node(call).disk.sync_count += 1;
        let DiskFault { sync_fails, sync_lies, .. } = self.node(call).disk.fault;
        match call.number {
            S::sync | S::syncfs if sync_lies || sync_fails => {}
            S::sync | S::syncfs => self.sync_disk(call.node)?,
            S::msync if sync_lies => {}
            S::msync => self.sync_mappings(call, sync_fails)?,
            _ => {
                let fd_copy = self.copy_descriptor(call, call.fd())?;
                self.sync_file(call, &fd_copy)?;
            }
        }
        if sync_fails && call.number != S::sync {
            return Err(Errno::EIO.into());
        }
        Ok(Action::Return(0))
    }

    fn sync_file(&mut self, call: &Call, fd_copy: &OwnedFd) -> CallResult<()> {
        let file_stat = fstat(fd_copy)?;
        let file_type = file_stat.st_mode & libc::S_IFMT;
        if ![libc::S_IFREG, libc::S_IFDIR, libc::S_IFBLK].contains(&file_type) {
            return Err(Errno::EINVAL.into());
        }
        let path = call.fd_path(call.fd());
        let (seed, node_index) = (self.seed, call.node.0);
        self.take_over_shared_file(call.node, file_stat.st_ino);
        let node = self.node(call);
        let DiskFault { sync_fails, sync_lies, .. } = node.disk.fault;
        let map_error = || Error::system("syncing a file");
        if sync_fails {
            if let Some(content) = node.disk.files.get_mut(&file_stat.st_ino) {
                let file = File::open(path).map_err(map_error())?;
                content.mark_sync_failed(&file, file_stat.st_size as u64).map_err(map_error())?;
            }
            return Ok(());
        }
        // `sync_file_range` writes no metadata, so appended data would still be unreachable after a power loss.
        if sync_lies || call.number == S::sync_file_range {
            return Ok(());
        }
        if file_type == libc::S_IFDIR {
            let Ok(real_path) = std::fs::read_link(path) else { return Ok(()) };
            let volume = node.volume_index(&real_path);
            node.disk.journal.commit(|change| Some(change.volume) == volume);
            if node.is_in_shared_volume(&real_path) {
                self.sync_shared_directories();
            }
            return Ok(());
        }
        if let Some(content) = node.disk.files.get_mut(&file_stat.st_ino) {
            content.mark_synced(&path).map_err(map_error())?;
            if content.can_stop_tracking() {
                node.disk.files.remove(&file_stat.st_ino);
            }
        }
        let disk = &mut node.disk;
        let mut entry_changes = disk.journal.unsynced_changes_for(file_stat.st_ino).peekable();
        // Syncing a file may or may not persist its directory entry, so decide at random.
        if entry_changes.peek().is_some() {
            disk.rng_draw_count += 1;
            let persists_entry =
                node_rng(seed ^ disk.rng_draw_count, node_index, DISK_RNG_STREAM).next_u32().is_multiple_of(2);
            entry_changes.for_each(|change| change.is_synced = persists_entry);
        }
        Ok(())
    }

    /// Makes everything that programs have written to a node's disk durable, as if it had been written long ago.
    pub fn sync_disk(&mut self, node: NodeId) -> Result<(), Error> {
        for (_, metadata) in self.nodes[node.0].list_shared_files()? {
            self.take_over_shared_file(node, metadata.ino());
        }
        let node = &mut self.nodes[node.0];
        node.disk.unsynced_shared_entry = None;
        node.disk.files.values_mut().for_each(DurableContent::mark_writes_synced);
        node.disk.files.retain(|_, content| !content.can_stop_tracking());
        node.disk.journal.commit(|_| true);
        node.sync_mapped_files()
    }
}

impl Node {
    /// Makes the files durable that programs can modify through a memory mapping.
    pub(super) fn sync_mapped_files(&mut self) -> Result<(), Error> {
        if self.disk.files.values().all(|content| content.snapshot.is_none()) {
            return Ok(());
        }
        for (path, metadata) in [self.list_files()?, self.list_shared_files()?].concat() {
            if let Some(content) = self.disk.files.get_mut(&metadata.ino()).filter(|file| file.snapshot.is_some()) {
                content.mark_synced(&path).map_err(Error::system("syncing a file"))?;
            }
        }
        Ok(())
    }

    /// Returns the real paths of the file systems on the node's disk, starting with the node's directory. Each has its
    /// own journal.
    pub(super) fn volumes(&self) -> Vec<PathBuf> {
        ON_DISK_MOUNT_KINDS.into_iter().flat_map(|kind| self.files.private_layers(kind)).map(Path::to_owned).collect()
    }

    /// Returns whether a real path is on one of the node's in-memory file systems, which a power loss empties.
    pub(crate) fn is_in_memory(&self, path: &Path) -> bool {
        self.files.private_layers(MountKind::Memory).any(|layer| path.starts_with(layer))
    }

    /// Returns the directory that stores the node's files from outside its own directory.
    pub(crate) fn system_dir(&self) -> PathBuf {
        self.dir.with_file_name(SYSTEM_DIR).join(&self.machine.name)
    }
}
