//! What programs print where the caller does not take it: a file of the engine's has it.
//!
//! In the node's folder that file has the name `log`, but for programs there is none: whoever makes one has his own.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;

use crate::engine::Engine;
use crate::engine::vfs::ResolvedPath;
use crate::program::NodeId;

/// Its name in the node's folder.
pub(crate) const LOG: &str = "log";

/// The same file as programs would name it.
pub(crate) const VISIBLE_LOG: &str = "/node/log";

/// Its name among what the node has outside of that.
pub(crate) const OUTPUT: &str = "output";

impl Engine {
    /// The file to which a node's programs write their output and their errors, whatever they do with a file `log` of their own. It is
    /// there when the first was started.
    pub fn output(&self, node: NodeId) -> PathBuf {
        self.nodes[node.0].system_dir().join(OUTPUT)
    }

    /// Opens it for a program that starts.
    pub(crate) fn open_output(&mut self, node: NodeId) -> io::Result<File> {
        let output = OpenOptions::new().create(true).append(true).open(self.output(node))?;
        self.nodes[node.0].log_inode = output.metadata()?.ino();
        self.nodes[node.0].disk.hides_log = true;
        self.link_logs();
        Ok(output)
    }

    /// Gives the output its name in the node's folder, unless something else has that. No program runs meanwhile.
    pub(crate) fn link_logs(&mut self) {
        for node in self.nodes.iter_mut().filter(|node| node.disk.hides_log) {
            node.disk.hides_log = false;
            // A program has its own, or the caller removed the folder.
            let _ = fs::hard_link(node.system_dir().join(OUTPUT), node.dir.join(LOG));
        }
    }

    /// Removes the name `log` from the captured output when a program refers to that name. Returns whether the name was removed.
    pub(crate) fn hide_output(&mut self, node: NodeId, file: &ResolvedPath) -> bool {
        let node = &mut self.nodes[node.0];
        if node.disk.hides_log || file.logical.as_os_str().as_encoded_bytes() != VISIBLE_LOG.as_bytes() {
            return false;
        }
        let log = node.dir.join(LOG);
        let is_output = log.symlink_metadata().is_ok_and(|metadata| metadata.ino() == node.log_inode);
        node.disk.hides_log = is_output && fs::remove_file(log).is_ok();
        node.disk.hides_log
    }
}
