//! Reports the writes to one file to the engine's caller, instead of storing them.
//!
//! Programs that open the file get an empty regular file, so they can truncate, lock and sync it. Neither those calls
//! nor a crash or a disk fault can lose data that has been written.

use std::fs::File;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use crate::NodeId;
use crate::engine::transfer::STDOUT_WRITE_COST;
use crate::engine::vfs::ResolvedPath;
use crate::engine::{Action, Call, CallResult, Engine};
use crate::exec::{CAPTURE_DIRECTORY, CapturedWrite};

/// The name of the empty file in the node's system directory.
const EMPTY_FILE_NAME: &str = "captured";

/// The captured file of a cluster.
#[derive(Debug)]
pub(crate) struct CapturedFile {
    file_name: String,
    logical_path: PathBuf,
    unreported_writes: Vec<CapturedWrite>,
}

impl Engine {
    /// Captures the writes to a file in [`CAPTURE_DIRECTORY`] on all nodes.
    pub fn capture_file(&mut self, file_name: &str) {
        let logical_path = Path::new(CAPTURE_DIRECTORY).join(file_name);
        self.captured_file =
            Some(CapturedFile { file_name: file_name.to_owned(), logical_path, unreported_writes: Vec::new() });
    }

    /// Returns the captured writes since the last call, in order.
    pub fn take_captured_writes(&mut self) -> Vec<CapturedWrite> {
        self.captured_file.as_mut().map_or_default(|file| std::mem::take(&mut file.unreported_writes))
    }

    /// Creates the captured file for a program that is starting. A power loss may have removed its directory.
    pub(crate) fn create_captured_file(&mut self, node: NodeId) -> io::Result<()> {
        let Some(captured_file) = &self.captured_file else { return Ok(()) };
        let node = &mut self.nodes[node.0];
        if node.captured_inode.is_none() {
            let metadata = File::create(node.system_dir().join(EMPTY_FILE_NAME))?.metadata()?;
            node.record_engine_file(&metadata);
            node.captured_inode = Some(metadata.ino());
        }
        if node.files.resolve_logical(captured_file.logical_path.clone()).is_regular_file() {
            return Ok(());
        }
        node.create_memory_file(Path::new(CAPTURE_DIRECTORY), &captured_file.file_name, b"")
    }

    /// Returns the real path to open if a program opens the captured file.
    pub(crate) fn captured_file_path(&self, node: NodeId, file: &ResolvedPath) -> Option<PathBuf> {
        let is_captured = self.captured_file.as_ref()?.logical_path == file.logical_path;
        is_captured.then(|| self.nodes[node.0].system_dir().join(EMPTY_FILE_NAME))
    }

    /// Handles a write to the captured file.
    pub(crate) fn capture_write(&mut self, call: &Call) -> CallResult {
        let bytes = self.read_written_bytes(call)?;
        self.node(call).clock.charge_reads(STDOUT_WRITE_COST);
        let count = bytes.len();
        let write = CapturedWrite { node: call.node, process: call.process.0, time: self.time.now(), bytes };
        self.captured_file.as_mut().expect("the inode is set only while capturing").unreported_writes.push(write);
        Ok(Action::Return(count as i64))
    }
}
