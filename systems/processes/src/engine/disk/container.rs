//! Discards the state that a container loses when it restarts, although its machine keeps running.

use std::path::PathBuf;
use std::{fs, io};

use super::faults::{clear_dir, remove_recursively};
use crate::engine::ipc::Ipc;
use crate::engine::vfs::{FinalLink, Layer, MountKind};
use crate::engine::{Engine, Node};
use crate::{Error, NodeId};

impl Engine {
    /// Kills a node's processes, and makes its next program get the ID of its first program. Empties its shared memory
    /// and the directories in `tmpfs`, except for the entries that lead to one of `mount_points`.
    pub fn reset_container(&mut self, node: NodeId, tmpfs: &[PathBuf], mount_points: &[PathBuf]) -> Result<(), Error> {
        self.kill(node)?;
        let node = &mut self.nodes[node.0];
        (node.last_tid, node.ipc) = (node.initial_tid, Ipc::default());
        node.clear_memory_mounts()?;
        node.clear_tmpfs(tmpfs, mount_points).map_err(Error::system("emptying a tmpfs"))
    }
}

impl Node {
    pub(super) fn clear_memory_mounts(&mut self) -> Result<(), Error> {
        for layer in self.files.private_layers(MountKind::Memory) {
            clear_dir(layer, None).map_err(Error::system("emptying an in-memory directory"))?;
        }
        self.files.reattach_host_files(MountKind::Memory);
        Ok(())
    }

    fn clear_tmpfs(&mut self, tmpfs: &[PathBuf], mount_points: &[PathBuf]) -> io::Result<()> {
        let mount_points: Vec<PathBuf> = mount_points
            .iter()
            .filter_map(|path| Some(self.files.resolve_absolute(path, FinalLink::Never).ok()?.logical_path))
            .collect();
        for path in tmpfs {
            let directory = self.files.resolve_absolute(path, FinalLink::Follow)?;
            if directory.layer() == Layer::Host || !directory.path().is_dir() {
                continue;
            }
            // A later power loss could not undo a change to an entry that is gone.
            let volume = self.volume_index(&directory.path());
            self.disk.journal.commit(|change| Some(change.volume) == volume);
            for entry in fs::read_dir(directory.path())? {
                let entry = entry?;
                let logical_path = directory.logical_path.join(entry.file_name());
                if !mount_points.iter().any(|mount_point| mount_point.starts_with(&logical_path)) {
                    remove_recursively(&entry)?;
                }
            }
        }
        Ok(())
    }
}
