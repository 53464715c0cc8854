//! Directories that several nodes of a cluster share, like a Docker volume that several containers mount.
//!
//! All volumes are below one mount point, whose private layer is the same for every node that uses a volume. That layer
//! is not part of any node's disk, so the only storage fault that affects it is a power loss.

use std::os::unix::fs::symlink;
use std::path::{Component, Path, PathBuf};
use std::{fs, io};

use nix::errno::Errno;

use super::{FinalLink, Mount, MountKind, SYSTEM_DIR};
use crate::NodeId;
use crate::engine::{Engine, Node};

/// The path at which programs see the volumes.
pub(super) const VOLUMES_MOUNT_POINT: &str = "/netsplit-volumes";

/// The name of the directory that holds the volumes, next to the system directories of the nodes.
const LAYER_NAME: &str = ".volumes";

/// The maximum number of entries that are copied into a new volume.
const MAX_COPIED_ENTRIES: usize = 10_000;

impl Engine {
    /// Gives a node access to the volume `name`. An empty volume first receives a copy of the node's directory
    /// `initial_contents`.
    pub(super) fn mount_shared_volume(
        &mut self,
        node: NodeId,
        name: &str,
        initial_contents: Option<&Path>,
    ) -> io::Result<()> {
        if !matches!(Path::new(name).components().collect::<Vec<_>>()[..], [Component::Normal(_)]) {
            return Err(Errno::EINVAL.into());
        }
        let layer = self.dir.join(SYSTEM_DIR).join(LAYER_NAME);
        let volume_dir = layer.join(name);
        let shared_inodes = self.nodes.iter().find_map(|other| other.disk.inodes.shared.clone()).unwrap_or_default();
        let node = &mut self.nodes[node.0];
        if node.disk.inodes.shared.replace(shared_inodes).is_none() {
            let private_dir = Some(layer.clone());
            node.files.add_mount(Mount { target: VOLUMES_MOUNT_POINT.into(), kind: MountKind::Volume, private_dir });
        }
        for directory in [&layer, &volume_dir] {
            if !directory.exists() {
                fs::create_dir(directory)?;
                node.record_initial_volume_entry(directory)?;
            }
        }
        if let Some(source) = initial_contents
            && fs::read_dir(&volume_dir)?.next().is_none()
        {
            let source = node.files.resolve_absolute(source, FinalLink::Follow)?.path();
            node.copy_into_volume(source, volume_dir, self.limits.written_bytes)?;
        }
        Ok(())
    }

    /// Extends the activity of one node to all nodes with volumes. A Unix socket, a FIFO or a file watch in a volume
    /// can become ready because of another node.
    pub(crate) fn share_readiness_checks(&mut self) {
        let has_volumes = |node: &Node| node.disk.inodes.shared.is_some();
        if self.nodes.iter().any(|node| has_volumes(node) && node.needs_readiness_check && !node.is_paused) {
            for node in self.nodes.iter_mut().filter(|node| has_volumes(node)) {
                node.needs_readiness_check = true;
            }
        }
    }
}

impl Node {
    /// Returns whether a real path is in a shared volume.
    pub(crate) fn is_in_shared_volume(&self, real_path: &Path) -> bool {
        self.files.private_layers(MountKind::Volume).any(|layer| real_path.starts_with(layer))
    }

    fn record_initial_volume_entry(&mut self, real_path: &Path) -> io::Result<()> {
        self.disk.inodes.record_created_in_volume(&real_path.symlink_metadata()?, self.disk.inodes.start_date);
        Ok(())
    }

    /// Copies the files, directories and symbolic links below `source`. Fails with `EDQUOT` if they are too large.
    fn copy_into_volume(&mut self, source: PathBuf, destination: PathBuf, mut budget_bytes: u64) -> io::Result<()> {
        let (mut pending_dirs, mut entry_count) = (vec![(source, destination)], 0);
        while let Some((source_dir, destination_dir)) = pending_dirs.pop() {
            let names = fs::read_dir(&source_dir)?.map(|entry| Ok(entry?.file_name()));
            let mut names = names.take(MAX_COPIED_ENTRIES + 1).collect::<io::Result<Vec<_>>>()?;
            // The order determines the inode numbers that programs see.
            names.sort_unstable();
            for name in names {
                let (from, to) = (source_dir.join(&name), destination_dir.join(&name));
                let metadata = from.symlink_metadata()?;
                entry_count += 1;
                let remaining_bytes = budget_bytes.checked_sub(metadata.len());
                budget_bytes = remaining_bytes.filter(|_| entry_count <= MAX_COPIED_ENTRIES).ok_or(Errno::EDQUOT)?;
                if metadata.is_dir() {
                    fs::create_dir(&to)?;
                    pending_dirs.push((from, to.clone()));
                } else if metadata.is_symlink() {
                    symlink(fs::read_link(from)?, &to)?;
                } else if metadata.is_file() {
                    fs::copy(from, &to)?;
                } else {
                    continue;
                }
                self.record_initial_volume_entry(&to)?;
            }
        }
        Ok(())
    }
}
