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
use crate::engine::tasks::{After, ThreadId, Wait};
use crate::program::NodeId;

/// The FIFOs of a node that are being opened.
#[derive(Debug, Default)]
pub(crate) struct Fifos {
    /// A program made one. Before that, nobody has to look for them.
    pub(crate) are_there: bool,
    waiting: BTreeMap<ThreadId, Waiting>,
    /// Writing ends that the engine has open while a program is about to have one: a reader would else find the end, by the inode.
    held: BTreeMap<u64, File>,
}

/// A thread that waits for the other end.
#[derive(Debug)]
struct Waiting {
    path: PathBuf,
    inode: u64,
    writes: bool,
}

impl Engine {
    /// What becomes of the open of a FIFO; `None` if the file is none, or the call does not wait.
    pub(super) fn open_fifo(&mut self, call: &Call, registers: Registers, path: PathBuf, flags: i32) -> Option<Action> {
        let access = flags & libc::O_ACCMODE;
        let is_fifo = |found: &fs::Metadata| found.file_type().is_fifo();
        let found = path.metadata().ok().filter(is_fifo)?;
        if access == libc::O_RDWR || flags & libc::O_NONBLOCK != 0 {
            return None;
        }
        let (inode, writes) = (found.ino(), access == libc::O_WRONLY);
        let waiting = Waiting { path, inode, writes };
        if !self.has_other_end(call.node, &waiting) {
            self.node(call).disk.fifos.waiting.insert(call.thread, waiting);
            return Some(Action::Wait(Wait::Until(may_open), None));
        }
        let fifos = &mut self.node(call).disk.fifos;
        fifos.waiting.remove(&call.thread);
        // With both ends open here, the kernel has nothing to wait for.
        if let Ok(both) = open(&waiting.path, true, true) {
            fifos.held.insert(inode, both);
        }
        let opened = After::Follow(|engine, call, result| {
            engine.has_end(call, result as i32);
            Ok(result)
        });
        Some(Action::Then(registers, opened))
    }

    /// A program has opened an end. If it reads and the one who writes still waits, the engine has that end until then.
    fn has_end(&mut self, call: &Call, number: i32) {
        let path = PathBuf::from(format!("/proc/{}/fd/{number}", call.tid));
        let Ok(found) = fs::metadata(&path) else { return };
        let is_written = self.is_written(call.node, found.ino());
        let writer = open(&path, false, true).ok().filter(|_| !is_written);
        let held = &mut self.node(call).disk.fifos.held;
        held.remove(&found.ino());
        held.extend(writer.map(|writer| (found.ino(), writer)));
    }

    /// Whether a thread need not wait any more.
    fn has_other_end(&self, node: NodeId, waiting: &Waiting) -> bool {
        if waiting.writes {
            return open(&waiting.path, false, true).is_ok();
        }
        let others = &self.nodes[node.0].disk.fifos.waiting;
        let writes = |(thread, other): (&ThreadId, &Waiting)| {
            other.writes && other.inode == waiting.inode && self.tasks.threads.contains_key(thread)
        };
        others.iter().any(writes) || self.is_written(node, waiting.inode)
    }

    /// Whether a process has a descriptor on which it writes to this FIFO.
    fn is_written(&self, node: NodeId, inode: u64) -> bool {
        let processes = self.tasks.processes.values().filter(|process| process.node == node);
        processes.into_iter().any(|process| {
            // It may be about to end.
            let open = fs::read_dir(format!("/proc/{}/fd", process.pid)).into_iter().flatten().flatten();
            open.into_iter().any(|descriptor| {
                let is_it = fs::metadata(descriptor.path()).is_ok_and(|found| found.ino() == inode);
                // A link to a descriptor has the permissions with which it was opened.
                is_it && descriptor.metadata().is_ok_and(|link| link.mode() & 0o200 != 0)
            })
        })
    }
}

/// Whether the other end of a FIFO has come that this thread opens.
fn may_open(engine: &Engine, thread: ThreadId) -> bool {
    let node = engine.tasks.threads[&thread].node;
    let waiting = engine.nodes[node.0].disk.fifos.waiting.get(&thread);
    waiting.is_none_or(|waiting| engine.has_other_end(node, waiting))
}

/// Opens a FIFO without waiting: only to write fails where nobody reads.
fn open(path: &Path, reads: bool, writes: bool) -> io::Result<File> {
    OpenOptions::new().read(reads).write(writes).custom_flags(libc::O_NONBLOCK).open(path)
}
