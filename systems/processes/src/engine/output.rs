//! Captures the output of programs in a log file, unless the engine's caller consumes it.
//!
//! The file appears as `log` in the node's directory, but it is hidden from programs. A program that creates `log` gets
//! its own file.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;

use crate::NodeId;
use crate::engine::Engine;
use crate::engine::vfs::ResolvedPath;

/// The log's file name in the node's directory.
const LOG_FILE_NAME: &str = "log";

/// The log's path as programs would see it.
pub(crate) const VISIBLE_LOG_PATH: &str = "/node/log";

/// The log's file name in the node's system directory.
pub(crate) const OUTPUT_FILE_NAME: &str = "output";

impl Engine {
    /// Returns the path of the file that captures a node's standard output and standard error. It is independent of any
    /// `log` file that a program creates, and it exists once the first program has started.
    pub fn output(&self, node: NodeId) -> PathBuf {
        self.nodes[node.0].system_dir().join(OUTPUT_FILE_NAME)
    }

    /// Returns whether a path has led to a descriptor of the captured output, as `/dev/stderr` and `/proc/1/fd/1` do.
    pub(crate) fn is_link_to_output(&self, node: NodeId, file: &ResolvedPath) -> bool {
        file.logical_path.starts_with("/proc") && fs::read_link(file.path()).is_ok_and(|path| path == self.output(node))
    }

    /// Opens the log for a program that is starting.
    pub(crate) fn open_output(&mut self, node: NodeId) -> io::Result<File> {
        let output = OpenOptions::new().create(true).append(true).open(self.output(node))?;
        self.nodes[node.0].log_inode = output.metadata()?.ino();
        self.nodes[node.0].disk.hides_log = true;
        self.link_logs();
        Ok(output)
    }

    /// Links each hidden log into its node's directory again, unless the name is taken. No program may be running.
    pub(crate) fn link_logs(&mut self) {
        for node in self.nodes.iter_mut().filter(|node| node.disk.hides_log) {
            node.disk.hides_log = false;
            // This fails if a program has its own `log` file or the caller has removed the directory.
            let _ = fs::hard_link(node.system_dir().join(OUTPUT_FILE_NAME), node.dir.join(LOG_FILE_NAME));
        }
    }

    /// Unlinks the name `log_path` from the captured output file when a program refers to that name. Returns whether
    /// the name was unlinked.
    pub(crate) fn hide_output(&mut self, node: NodeId, file: &ResolvedPath) -> bool {
        let node = &mut self.nodes[node.0];
        if node.disk.hides_log || file.logical_path.as_os_str().as_encoded_bytes() != VISIBLE_LOG_PATH.as_bytes() {
            return false;
        }
        let log_path = node.dir.join(LOG_FILE_NAME);
        let is_output = log_path.symlink_metadata().is_ok_and(|metadata| metadata.ino() == node.log_inode);
        node.disk.hides_log = is_output && fs::remove_file(log_path).is_ok();
        node.disk.hides_log
    }
}
