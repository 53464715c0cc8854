//! Intercepts the calls that create, remove and rename files, and records them in [`crate::engine::disk::dir_journal`].

use std::fs::{self, File, OpenOptions};
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileTypeExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use super::content::DurableContent;
use super::dir_journal::{ChangeKind, DirChange, EntryName, SavedEntry};
use crate::Error;
use crate::engine::paths::TranslatedCall;
use crate::engine::{Action, Call, CallResult, Engine, Node};

/// The directory entry that a call operates on, with a path that the engine can use.
#[derive(Debug)]
pub(crate) struct EntryLocation {
    /// Keeps the directory open, so that `path` stays valid if the directory is renamed.
    _dir: File,
    path: PathBuf,
    entry_name: EntryName,
    /// The index of the volume, or `None` for a non-persistent or host file system.
    volume: Option<usize>,
    /// Whether the directory is in a volume that several nodes share.
    is_shared: bool,
}

/// A directory operation that a call is about to perform.
#[derive(Debug)]
pub(crate) enum PendingDirOp {
    Create(EntryLocation),
    Remove { location: EntryLocation, saved: Option<SavedEntry>, inode: u64 },
    Rename { from: EntryLocation, to: EntryLocation, replaced: Option<SavedEntry>, is_exchange: bool },
}

impl Engine {
    /// Handles the calls that create, remove or rename directory entries.
    pub(crate) fn handle_dir_op(&mut self, call: &Call) -> CallResult {
        if creates_device(call) {
            return Err(Errno::EPERM.into());
        }
        let TranslatedCall { registers, files } = self.translate_paths(call)?;
        let registers = registers.unwrap_or(call.entry_registers);
        let pending_op = self.prepare_dir_op(call, files.map(|file| file.map(|file| file.path())))?;
        if let (S::mkdir | S::mkdirat, Some(PendingDirOp::Create(EntryLocation { volume: Some(_), .. }))) =
            (call.number, &pending_op)
            && self.node(call).disk.fault.full
        {
            // A directory needs disk space, unlike an empty file.
            self.node(call).disk.refused_writes += 1;
            return Err(Errno::ENOSPC.into());
        }
        self.node(call).disk.pending_dir_op = pending_op;
        Ok(Action::with_callback(registers, |engine, call, result| {
            engine.finish_dir_op(call, result);
            Ok(result)
        }))
    }

    /// Returns the operation that the call performs if it succeeds, or `None` if it cannot succeed or needs no
    /// tracking.
    fn prepare_dir_op(
        &mut self,
        call: &Call,
        [first_path, second_path]: [Option<PathBuf>; 2],
    ) -> CallResult<Option<PendingDirOp>> {
        let mut locate = |path: Option<PathBuf>| self.locate_entry(call, &path?);
        match call.number {
            S::link | S::linkat => Ok(locate(second_path).map(PendingDirOp::Create)),
            S::rename | S::renameat | S::renameat2 => {
                let (Some(from), Some(to)) = (locate(first_path), locate(second_path)) else { return Ok(None) };
                let is_exchange = call.number == S::renameat2 && call.args[4] & u64::from(libc::RENAME_EXCHANGE) != 0;
                let replaced = if is_exchange { None } else { self.save_for_rollback(call, &to, true)? };
                Ok(Some(PendingDirOp::Rename { from, to, replaced, is_exchange }))
            }
            S::unlink | S::rmdir | S::unlinkat => {
                let Some(location) = locate(first_path) else { return Ok(None) };
                let Ok(metadata) = location.path.symlink_metadata() else { return Ok(None) };
                let saved = self.save_for_rollback(call, &location, false)?;
                Ok(Some(PendingDirOp::Remove { location, saved, inode: metadata.ino() }))
            }
            _ => Ok(locate(first_path).map(PendingDirOp::Create)),
        }
    }

    /// Saves an entry that is about to be removed or replaced, if a power loss could bring it back.
    fn save_for_rollback(
        &mut self,
        call: &Call,
        location: &EntryLocation,
        is_replaced: bool,
    ) -> CallResult<Option<SavedEntry>> {
        let disk = &mut self.node(call).disk;
        let Ok(metadata) = location.path.symlink_metadata() else { return Ok(None) };
        let is_watched = disk.watched_inodes.contains(&metadata.ino());
        if location.volume.is_none() || is_watched || !is_replaced && disk.journal.was_never_persisted(metadata.ino()) {
            return Ok(None);
        }
        if disk.journal.store_dir.as_os_str().is_empty() {
            let node = self.node(call);
            node.disk.journal.store_dir = node.system_dir().join("removed");
            fs::create_dir_all(&node.disk.journal.store_dir)
                .map_err(Error::system("creating the directory for deleted files"))?;
        }
        let disk = &mut self.node(call).disk;
        let saved_entry =
            disk.journal.save_entry(&location.path).map_err(Error::system("saving a copy of a deleted file"))?;
        Ok(Some(saved_entry))
    }

    /// Returns the directory entry at a real path, or `None` if its directory does not exist.
    fn locate_entry(&mut self, call: &Call, path: &Path) -> Option<EntryLocation> {
        let (parent, name) = (path.parent()?, path.file_name()?);
        let dir = OpenOptions::new().read(true).custom_flags(libc::O_PATH | libc::O_DIRECTORY).open(parent).ok()?;
        let inode = dir.metadata().ok()?.ino();
        let proc_path = PathBuf::from(format!("/proc/self/fd/{}", dir.as_raw_fd()));
        let (node, real_path) = (self.node(call), fs::read_link(&proc_path).ok());
        let volume = real_path.as_deref().and_then(|real_path| node.volume_index(real_path));
        let is_shared = real_path.is_some_and(|real_path| node.is_in_shared_volume(&real_path));
        let name = EntryName { dir_inode: inode, name: name.to_owned() };
        Some(EntryLocation { path: proc_path.join(&name.name), _dir: dir, entry_name: name, volume, is_shared })
    }

    /// Prepares for an `open` that creates the file at this real path, if any. Returns whether the file can be created.
    pub(crate) fn prepare_file_creation(&mut self, call: &Call, path: Option<&Path>) -> bool {
        let location = path.and_then(|path| self.locate_entry(call, path));
        let can_create = location.is_some();
        self.node(call).disk.pending_dir_op = location.map(PendingDirOp::Create);
        can_create
    }

    /// Drops the state that any node has of a deleted file whose inode now belongs to a new file in a shared volume.
    fn forget_reused_inode(&mut self, call: &Call, operation: &PendingDirOp) {
        if let PendingDirOp::Create(location @ EntryLocation { is_shared: true, .. }) = operation
            && !matches!(call.number, S::link | S::linkat)
            && let Ok(metadata) = location.path.symlink_metadata()
        {
            for node in &mut self.nodes {
                node.disk.files.remove(&metadata.ino());
            }
        }
    }

    /// Records the outcome of the pending directory operation after its system call returns.
    pub(crate) fn finish_dir_op(&mut self, call: &Call, result: i64) {
        let (now, wall_time) = (self.time.now(), self.wall_time(call));
        let Some(pending_op) = self.node(call).disk.pending_dir_op.take() else { return };
        if result >= 0 {
            self.forget_reused_inode(call, &pending_op);
            // Removing a file that has replaced another would lose both.
            if let PendingDirOp::Rename { to: EntryLocation { is_shared: true, path, .. }, .. } = &pending_op
                && let Ok(metadata) = path.symlink_metadata()
            {
                self.commit_shared_creations(|inode| inode == metadata.ino());
            }
        }
        let node = self.node(call);
        if result < 0 {
            if let PendingDirOp::Remove { saved, .. } | PendingDirOp::Rename { replaced: saved, .. } = &pending_op {
                node.disk.journal.discard_saved_entry(saved.as_ref());
            }
            return;
        }
        let (location, kind, inode) = match pending_op {
            PendingDirOp::Create(location) => {
                let Ok(metadata) = location.path.symlink_metadata() else { return };
                node.disk.fifos.any_created |= metadata.file_type().is_fifo();
                // A hard link does not create a new file.
                let is_new = !matches!(call.number, S::link | S::linkat);
                if is_new {
                    node.disk.inodes.record_created(&metadata, wall_time);
                    if location.is_shared {
                        node.disk.inodes.record_created_in_volume(&metadata, wall_time);
                    }
                    let mut content = DurableContent::with_durable_length(0);
                    content.created_at = (location.is_shared && metadata.is_file()).then_some(now);
                    node.disk.files.insert(metadata.ino(), content);
                } else {
                    node.disk.inodes.record_status_change(metadata.ino(), wall_time);
                }
                (location, if is_new { ChangeKind::Created } else { ChangeKind::Linked }, metadata.ino())
            }
            PendingDirOp::Remove { location, saved: Some(saved), .. } => (location, ChangeKind::Removed(saved), 0),
            PendingDirOp::Remove { location, saved: None, inode } => {
                node.disk.journal.forget_if_never_persisted(inode);
                return node.disk.inodes.record_modified(location.entry_name.dir_inode, wall_time);
            }
            PendingDirOp::Rename { from, to, replaced, is_exchange } => {
                node.disk.inodes.record_modified(from.entry_name.dir_inode, wall_time);
                let inode = |entry: &EntryLocation| entry.path.symlink_metadata().map_or(0, |metadata| metadata.ino());
                let (inode, other_inode) = (inode(&to), inode(&from));
                node.disk.inodes.record_status_change(inode, wall_time);
                if is_exchange {
                    node.disk.inodes.record_status_change(other_inode, wall_time);
                }
                let from = from.entry_name;
                let exchange_change = ChangeKind::Exchanged { other_entry: from.clone(), inode: other_inode };
                (to, if is_exchange { exchange_change } else { ChangeKind::Renamed { from, replaced } }, inode)
            }
        };
        node.disk.inodes.record_modified(location.entry_name.dir_inode, wall_time);
        let is_rename = matches!(kind, ChangeKind::Renamed { .. } | ChangeKind::Exchanged { .. });
        if location.is_shared && (is_rename || matches!(call.number, S::mkdir | S::mkdirat)) {
            node.disk.unsynced_shared_entry = Some((now, location.entry_name.name.clone()));
        }
        if let Some(volume) = location.volume {
            node.disk.journal.add(DirChange {
                entry: location.entry_name,
                kind,
                inode,
                volume,
                time: now,
                is_synced: false,
            });
        }
    }
}

impl Node {
    /// Returns the index of the [volume](Node::volumes) that contains a real path. Files in memory and shared files are
    /// on no volume.
    pub(super) fn volume_index(&self, path: &Path) -> Option<usize> {
        if path.starts_with(&self.dir) {
            return Some(0);
        }
        // The descriptor of a directory can refer to the host's version of it.
        let (logical_path, _) = self.files.logical_path(path);
        let private_layer = self.files.private_layer_of(&logical_path)?;
        self.volumes().iter().position(|volume| volume == private_layer)
    }
}

/// Programs run as an ordinary user, who cannot create device files, even if the engine runs as root.
fn creates_device(call: &Call) -> bool {
    let mode = match call.number {
        S::mknod => call.args[1],
        S::mknodat => call.args[2],
        _ => return false,
    };
    [libc::S_IFCHR, libc::S_IFBLK].contains(&(mode as u32 & libc::S_IFMT))
}
