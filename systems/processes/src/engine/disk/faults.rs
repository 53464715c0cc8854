//! Disk faults: power loss, disk replacement and bit flips.

use std::fs::{self, Metadata, OpenOptions};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};

use super::syncs::ON_DISK_MOUNT_KINDS;
use crate::engine::ipc::Ipc;
use crate::engine::vfs::MountKind;
use crate::engine::{Engine, Node};
use crate::{Error, GapKind, NodeId};

impl Engine {
    /// Simulates a power loss on a node, without notifying its peers. Returns the number of bytes lost.
    ///
    /// Each file rolls back to its last sync, plus `torn_permille` thousandths of the sectors written since. Directory
    /// entries roll back to the last directory sync, plus the same fraction of later changes. In-memory file systems
    /// are emptied.
    pub fn lose_power(&mut self, node: NodeId, torn_permille: u16) -> Result<u64, Error> {
        self.kill(node)?;
        for path in std::mem::take(&mut self.nodes[node.0].disk.untracked_mappings) {
            self.record_gap(node, GapKind::UntrackedMapping, path.display().to_string());
        }
        self.record_durable_shared_entry(node);
        self.hand_over_open_shared_files(node)?;
        self.sockets.power_off_node(node);
        let now = self.time.now();
        let node = &mut self.nodes[node.0];
        node.clock.reboot(&mut node.rng);
        node.ipc = Ipc::default();
        let volumes = node.volumes();
        let mut lost_bytes = node
            .disk
            .journal
            .roll_back(&volumes, torn_permille, now)
            .map_err(Error::system("rolling back unsynced directory changes"))?;
        let mut files = std::mem::take(&mut node.disk.files);
        for (path, metadata) in [node.list_files()?, node.list_shared_files()?].concat() {
            let Some(content) = files.remove(&metadata.ino()) else { continue };
            if content.is_new(now) && torn_permille == 0 && metadata.nlink() == 1 {
                fs::remove_file(&path).map_err(Error::system("removing an unsynced file"))?;
                lost_bytes += metadata.len();
            } else {
                lost_bytes += with_write_access(&path, &metadata, || {
                    content.roll_back(&path, metadata.len(), torn_permille, now)
                })
                .map_err(Error::system("truncating a file"))?;
            }
        }
        node.clear_memory_mounts()?;
        Ok(lost_bytes)
    }

    /// Replaces a node's disk with an empty one, keeping only the file `log`. All processes on the node are killed
    /// without notifying their peers. Returns the number of bytes lost.
    pub fn replace_disk(&mut self, node: NodeId) -> Result<u64, Error> {
        let unsynced_bytes = self.lose_power(node, 0)?;
        let node = &mut self.nodes[node.0];
        let erased_bytes: u64 = node.list_files()?.iter().map(|(_, metadata)| metadata.len()).sum();
        for volume in node.volumes() {
            clear_dir(&volume, Some(node.log_inode)).map_err(Error::system("emptying a node's directory"))?;
        }
        for kind in ON_DISK_MOUNT_KINDS {
            node.files.reattach_host_files(kind);
        }
        Ok(unsynced_bytes + erased_bytes)
    }

    /// Flips one bit in a node's files, at `at_permille` thousandths of their combined length. The file `log` is
    /// excluded. Returns `false` if the files are all empty.
    pub fn flip_bit(&mut self, node: NodeId, at_permille: u16, bit: u8) -> Result<bool, Error> {
        let node = &self.nodes[node.0];
        let mut files = node.list_files()?;
        // Temporary files and Python's bytecode cache are not the server's data.
        let is_temporary =
            |path: &Path| node.files.private_layers(MountKind::Temporary).any(|layer| path.starts_with(layer));
        let is_cache = |path: &Path| path.parent().is_some_and(|directory| directory.ends_with("__pycache__"));
        files.retain(|(path, _)| path.starts_with(&node.dir) || !is_temporary(path) && !is_cache(path));
        files.sort_by(|(left, _), (right, _)| left.cmp(right));
        let total_bytes: u64 = files.iter().map(|(_, metadata)| metadata.len()).sum();
        let mut offset = total_bytes * u64::from(at_permille.min(999)) / 1000;
        for (path, metadata) in files {
            if offset < metadata.len() {
                return with_write_access(&path, &metadata, || flip_file_bit(&path, offset, bit))
                    .map(|()| true)
                    .map_err(Error::system("changing a file"));
            }
            offset -= metadata.len();
        }
        Ok(false)
    }
}

impl Node {
    /// Lists all files on the node's disk, except for the log that captures the programs' standard error.
    pub(crate) fn list_files(&self) -> Result<Vec<(PathBuf, Metadata)>, Error> {
        let mut files = Vec::new();
        for volume in self.volumes() {
            files.extend(list_files_recursively(&volume).map_err(Error::system("reading a node's directory"))?);
        }
        files.retain(|(_, metadata)| metadata.ino() != self.log_inode);
        Ok(files)
    }
}

/// Removes everything in a directory, except for the file with the inode `keep_inode`.
pub(super) fn clear_dir(dir: &Path, keep_inode: Option<u64>) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        if keep_inode != Some(entry.metadata()?.ino()) {
            remove_recursively(&entry)?;
        }
    }
    Ok(())
}

/// Runs `change` on a file that the program may have made read-only. Only root could change such a file directly.
fn with_write_access<T>(path: &Path, metadata: &Metadata, change: impl FnOnce() -> io::Result<T>) -> io::Result<T> {
    if metadata.mode() & 0o600 == 0o600 {
        return change();
    }
    fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(0o600))?;
    let result = change();
    fs::set_permissions(path, metadata.permissions()).and(result)
}

fn flip_file_bit(path: &Path, offset: u64, bit: u8) -> io::Result<()> {
    let file = OpenOptions::new().read(true).write(true).open(path)?;
    let mut byte = [0];
    file.read_exact_at(&mut byte, offset)?;
    file.write_all_at(&[byte[0] ^ 1 << (bit % 8)], offset)
}

/// Lists all files in a directory, recursively.
pub(super) fn list_files_recursively(dir: &Path) -> io::Result<Vec<(PathBuf, Metadata)>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        let metadata = entry.metadata()?;
        if metadata.is_dir() {
            files.extend(list_files_recursively(&entry.path())?);
        } else if metadata.is_file() {
            files.push((entry.path(), metadata));
        }
    }
    Ok(files)
}

/// Removes a file, or a directory with its contents.
pub(super) fn remove_recursively(entry: &fs::DirEntry) -> io::Result<()> {
    if entry.file_type()?.is_dir() { fs::remove_dir_all(entry.path()) } else { fs::remove_file(entry.path()) }
}
