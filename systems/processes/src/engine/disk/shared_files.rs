//! Tracks the unsynced contents of the files in [shared volumes](crate::engine::vfs).
//!
//! The state of such a file belongs to one disk at a time: that of the node that last wrote or synced the file. A power
//! loss of that node rolls the file back, unless a running node has the file open and so holds its data in memory.
//! It removes the file if neither the file nor a directory was synced since its creation. Other changes of directories are durable,
//! so an unsynced rename or new directory is a [gap](crate::Gap).

use std::collections::BTreeMap;
use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;

use super::Disk;
use super::content::WRITEBACK_DELAY;
use super::faults::list_files_recursively;
use super::mmap::parse_shared_mapping;
use crate::engine::vfs::MountKind;
use crate::engine::{Engine, Node};
use crate::{Error, GapKind, NodeId};

impl Engine {
    /// Returns the disk of a node that is about to write or sync the file `inode`.
    pub(super) fn disk_with_file(&mut self, node: NodeId, inode: u64) -> &mut Disk {
        self.take_over_shared_file(node, inode);
        &mut self.nodes[node.0].disk
    }

    /// Moves the state of the file `inode` to the disk of `node`, if the file is in a shared volume.
    pub(super) fn take_over_shared_file(&mut self, node: NodeId, inode: u64) {
        if !self.nodes[node.0].disk.inodes.is_shared(inode) {
            return;
        }
        if let Some(content) = self.nodes.iter_mut().find_map(|owner| owner.disk.files.remove(&inode)) {
            self.nodes[node.0].disk.files.insert(inode, content);
        }
    }

    /// Makes the directory entries of the new shared files durable whose inodes are selected.
    pub(super) fn commit_shared_creations(&mut self, is_selected: impl Fn(u64) -> bool) {
        let files = self.nodes.iter_mut().flat_map(|node| &mut node.disk.files);
        for (_, content) in files.filter(|(inode, _)| is_selected(**inode)) {
            content.created_at = None;
        }
    }

    /// Makes all changes of the shared directories durable.
    pub(super) fn sync_shared_directories(&mut self) {
        self.commit_shared_creations(|_| true);
        for node in &mut self.nodes {
            node.disk.unsynced_shared_entry = None;
        }
    }

    /// Records a gap if a power loss of `node` should be able to undo a change of a shared directory.
    pub(super) fn record_durable_shared_entry(&mut self, node: NodeId) {
        if let Some((time, name)) = self.nodes[node.0].disk.unsynced_shared_entry.take()
            && self.time.now().saturating_sub(time) <= WRITEBACK_DELAY
        {
            self.record_gap(node, GapKind::DurableSharedEntry, name.display().to_string());
        }
    }

    /// Passes the shared files of a node that has lost power to the running nodes that have them open.
    pub(super) fn hand_over_open_shared_files(&mut self, node: NodeId) -> Result<(), Error> {
        let mut files = self.nodes[node.0].list_shared_files()?;
        files.retain(|(_, metadata)| self.nodes[node.0].disk.files.contains_key(&metadata.ino()));
        if files.is_empty() {
            return Ok(());
        }

        let users = self.find_users_of_files();
        for (_, metadata) in files {
            if let Some(user) = users.get(&(metadata.dev(), metadata.ino())) {
                self.take_over_shared_file(*user, metadata.ino());
            }
        }
        Ok(())
    }

    /// Returns a node for each file that is open or mapped on a node with a shared volume, by device and inode.
    fn find_users_of_files(&self) -> BTreeMap<(u64, u64), NodeId> {
        let mut users = BTreeMap::new();
        for process in self.tasks.processes.values() {
            if self.nodes[process.node.0].disk.inodes.shared.is_none() {
                continue;
            }
            let maps = fs::read_to_string(format!("/proc/{}/maps", process.pid)).unwrap_or_default();
            let mapped_paths = maps.lines().filter_map(parse_shared_mapping).map(|(.., path)| PathBuf::from(path));
            let descriptors = fs::read_dir(format!("/proc/{}/fd", process.pid)).into_iter().flatten().flatten();
            let files = descriptors.map(|entry| entry.path()).chain(mapped_paths).flat_map(fs::metadata);
            users.extend(files.map(|file| ((file.dev(), file.ino()), process.node)));
        }
        users
    }
}

impl Node {
    /// Lists the files in all shared volumes, if the node has such a volume.
    pub(super) fn list_shared_files(&self) -> Result<Vec<(PathBuf, Metadata)>, Error> {
        let Some(layer) = self.files.private_layers(MountKind::Volume).next() else { return Ok(Vec::new()) };
        list_files_recursively(layer).map_err(Error::system("reading a shared volume"))
    }
}
