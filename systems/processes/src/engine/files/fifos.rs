//! FIFOs: who opens one end waits until somebody has the other, here and not in the kernel.

use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::{FileTypeExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use nix::libc;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call};
use crate::engine::processor::Registers;
use crate::engine::tasks::{ExitAction, ThreadId, Wait};
use crate::program::NodeId;

/// The FIFOs of a node that are being opened.
#[derive(Debug, Default)]
pub(crate) struct Fifos {
    /// A program made one. Before that, nobody has to look for them.
    pub(crate) any_created: bool,
    pending_opens: BTreeMap<ThreadId, PendingOpen>,
    /// Writing ends that the engine has open while a program is about to have one: a reader would else find the end, by the inode.
    held_writers: BTreeMap<u64, File>,
}

/// A thread that waits for the other end.
#[derive(Debug)]
struct PendingOpen {
    path: PathBuf,
    inode: u64,
    is_writer: bool,
}

impl Engine {
    /// What becomes of the open of a FIFO; `None` if the file is none, or the call does not wait.
    pub(super) fn open_fifo(&mut self, call: &Call, registers: Registers, path: PathBuf, flags: i32) -> Option<Action> {
        let access = flags & libc::O_ACCMODE;
        let is_fifo = |metadata: &fs::Metadata| metadata.file_type().is_fifo();
        let metadata = path.metadata().ok().filter(is_fifo)?;
        if access == libc::O_RDWR || flags & libc::O_NONBLOCK != 0 {
            return None;
        }
        let (inode, is_writer) = (metadata.ino(), access == libc::O_WRONLY);
        let pending_open = PendingOpen { path, inode, is_writer };
        if !self.has_other_end(call.node, &pending_open) {
            self.node(call).disk.fifos.pending_opens.insert(call.thread, pending_open);
            return Some(Action::Wait(Wait::Until(can_open_fifo), None));
        }
        let fifos = &mut self.node(call).disk.fifos;
        fifos.pending_opens.remove(&call.thread);
        // With both ends open here, the kernel has nothing to wait for.
        if let Ok(both_ends) = open_nonblocking(&pending_open.path, true, true) {
            fifos.held_writers.insert(inode, both_ends);
        }
        let on_exit = ExitAction::Callback(|engine, call, result| {
            engine.finish_fifo_open(call, result as i32);
            Ok(result)
        });
        Some(Action::KernelThen(registers, on_exit))
    }

    /// A program has opened an end. If it reads and the one who writes still waits, the engine has that end until then.
    fn finish_fifo_open(&mut self, call: &Call, fd: i32) {
        let path = PathBuf::from(format!("/proc/{}/fd/{fd}", call.tid));
        let Ok(metadata) = fs::metadata(&path) else { return };
        let has_writer = self.has_fifo_writer(call.node, metadata.ino());
        let writer = open_nonblocking(&path, false, true).ok().filter(|_| !has_writer);
        let held_writers = &mut self.node(call).disk.fifos.held_writers;
        held_writers.remove(&metadata.ino());
        held_writers.extend(writer.map(|writer| (metadata.ino(), writer)));
    }

    /// Whether a thread need not wait any more.
    fn has_other_end(&self, node: NodeId, pending_open: &PendingOpen) -> bool {
        if pending_open.is_writer {
            return open_nonblocking(&pending_open.path, false, true).is_ok();
        }
        let others = &self.nodes[node.0].disk.fifos.pending_opens;
        let is_pending_writer = |(thread, other): (&ThreadId, &PendingOpen)| {
            other.is_writer && other.inode == pending_open.inode && self.tasks.threads.contains_key(thread)
        };
        others.iter().any(is_pending_writer) || self.has_fifo_writer(node, pending_open.inode)
    }

    /// Whether a process has a descriptor on which it writes to this FIFO.
    fn has_fifo_writer(&self, node: NodeId, inode: u64) -> bool {
        let processes = self.tasks.processes.values().filter(|process| process.node == node);
        processes.into_iter().any(|process| {
            // It may be about to end.
            let open_fds = fs::read_dir(format!("/proc/{}/fd", process.pid)).into_iter().flatten().flatten();
            open_fds.into_iter().any(|descriptor| {
                let is_same_fifo = fs::metadata(descriptor.path()).is_ok_and(|metadata| metadata.ino() == inode);
                // A link to a descriptor has the permissions with which it was opened.
                is_same_fifo && descriptor.metadata().is_ok_and(|link| link.mode() & 0o200 != 0)
            })
        })
    }
}

/// Whether the other end of a FIFO has come that this thread opens.
fn can_open_fifo(engine: &Engine, thread: ThreadId) -> bool {
    let node = engine.tasks.threads[&thread].node;
    let pending_open = engine.nodes[node.0].disk.fifos.pending_opens.get(&thread);
    pending_open.is_none_or(|pending_open| engine.has_other_end(node, pending_open))
}

/// Opens a FIFO without waiting: only to write fails where nobody reads.
fn open_nonblocking(path: &Path, read: bool, write: bool) -> io::Result<File> {
    OpenOptions::new().read(read).write(write).custom_flags(libc::O_NONBLOCK).open(path)
}
