//! Emulates the blocking `open` of a FIFO. The thread waits for the other end in the engine rather than in the kernel.

use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::{FileTypeExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use nix::libc;

use crate::NodeId;
use crate::engine::{Action, Call, Engine, Registers, ThreadId, Wait};

/// The state of in-progress FIFO opens on a node.
#[derive(Debug, Default)]
pub(crate) struct Fifos {
    /// Whether a program has created a FIFO. Until then, `open` does not need to check for FIFOs.
    pub(crate) any_created: bool,
    pending_opens: BTreeMap<ThreadId, PendingOpen>,
    /// Write ends that the engine holds open until a program opens its own, by inode. Without them, a reader would see
    /// a premature EOF.
    held_writers: BTreeMap<u64, File>,
}

/// A thread's `open` call that is waiting for the other end of a FIFO.
#[derive(Debug)]
struct PendingOpen {
    path: PathBuf,
    inode: u64,
    is_writer: bool,
}

impl Engine {
    /// Handles the `open` of a FIFO. Returns `None` if the file is not a FIFO or the call does not block.
    pub(super) fn open_fifo(&mut self, call: &Call, registers: Registers, path: PathBuf, flags: i32) -> Option<Action> {
        let access_mode = flags & libc::O_ACCMODE;
        let is_fifo = |metadata: &fs::Metadata| metadata.file_type().is_fifo();
        let metadata = path.metadata().ok().filter(is_fifo)?;
        if access_mode == libc::O_RDWR || flags & libc::O_NONBLOCK != 0 {
            return None;
        }
        let (inode, is_writer) = (metadata.ino(), access_mode == libc::O_WRONLY);
        let pending_open = PendingOpen { path, inode, is_writer };
        if !self.has_other_end(call.node, &pending_open) {
            self.node(call).disk.fifos.pending_opens.insert(call.thread, pending_open);
            return Some(Action::Wait(Wait::Condition(can_open_fifo), None));
        }
        let fifos = &mut self.node(call).disk.fifos;
        fifos.pending_opens.remove(&call.thread);
        // While the engine has both ends open, the program's `open` cannot block in the kernel.
        if let Ok(both_ends) = open_nonblocking(&pending_open.path, true, true) {
            fifos.held_writers.insert(inode, both_ends);
        }
        Some(Action::with_callback(registers, |engine, call, result| {
            engine.finish_fifo_open(call, result as i32);
            Ok(result)
        }))
    }

    /// Finishes the `open` of a FIFO. If no program has the write end open yet, the engine holds it until one does.
    fn finish_fifo_open(&mut self, call: &Call, fd: i32) {
        let path = call.fd_path(fd);
        let Ok(metadata) = fs::metadata(&path) else { return };
        let has_writer = self.has_fifo_writer(call.node, metadata.ino());
        let writer = open_nonblocking(&path, false, true).ok().filter(|_| !has_writer);
        let held_writers = &mut self.node(call).disk.fifos.held_writers;
        held_writers.remove(&metadata.ino());
        held_writers.extend(writer.map(|writer| (metadata.ino(), writer)));
    }

    /// Returns whether the other end of the FIFO is open or being opened, so that the thread can stop waiting.
    fn has_other_end(&self, node: NodeId, pending_open: &PendingOpen) -> bool {
        if pending_open.is_writer {
            return open_nonblocking(&pending_open.path, false, true).is_ok();
        }
        let pending_opens = &self.nodes[node.0].disk.fifos.pending_opens;
        let is_pending_writer = |(thread, other_open): (&ThreadId, &PendingOpen)| {
            other_open.is_writer && other_open.inode == pending_open.inode && self.tasks.threads.contains_key(thread)
        };
        pending_opens.iter().any(is_pending_writer) || self.has_fifo_writer(node, pending_open.inode)
    }

    /// Returns whether a process on the node has this FIFO open for writing.
    fn has_fifo_writer(&self, node: NodeId, inode: u64) -> bool {
        self.tasks.node_processes(node).any(|process| {
            // Ignore errors, because the process may be exiting.
            let mut open_fds = fs::read_dir(format!("/proc/{}/fd", process.pid)).into_iter().flatten().flatten();
            open_fds.any(|descriptor| {
                let is_same_fifo = fs::metadata(descriptor.path()).is_ok_and(|metadata| metadata.ino() == inode);
                // The permissions of a `/proc` descriptor link reflect the mode that it was opened with.
                is_same_fifo && descriptor.metadata().is_ok_and(|link| link.mode() & 0o200 != 0)
            })
        })
    }
}

/// Returns whether the thread's pending FIFO `open` can proceed.
fn can_open_fifo(engine: &Engine, thread: ThreadId) -> bool {
    let node = engine.tasks[thread].node;
    let pending_open = engine.nodes[node.0].disk.fifos.pending_opens.get(&thread);
    pending_open.is_none_or(|pending_open| engine.has_other_end(node, pending_open))
}

/// Opens a FIFO without blocking. A write-only open fails if there is no reader.
fn open_nonblocking(path: &Path, read: bool, write: bool) -> io::Result<File> {
    OpenOptions::new().read(read).write(write).custom_flags(libc::O_NONBLOCK).open(path)
}
