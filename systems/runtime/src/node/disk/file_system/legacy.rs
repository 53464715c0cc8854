//! The calls for plans that lack `Behavior::Kernels`, where new files and directories are durable without a sync.

use std::io;
use std::path::Path;

use super::{FileSystem, Inode, Origin, create_directories, parent, to_name};

impl FileSystem {
    /// Creates a file and its directories, so that they survive a power loss.
    pub(crate) fn create_file_durably(&self, path: &Path) -> io::Result<Inode> {
        let name = to_name(path)?;
        let tree = &mut self.0.lock_state().tree;
        create_directories(tree, parent(&name), Origin::Deployment)?;
        Ok(Inode::new(self.0.clone(), Some(tree.create_durably(&name))))
    }

    /// Makes all changes to directories durable at once.
    pub(crate) fn commit(&self) {
        let tree = &mut self.0.lock_state().tree;
        tree.commit_through(tree.version());
    }
}
