//! Connections that break, so that the program learns it.

use std::fs;
use std::os::fd::{AsRawFd, OwnedFd};
use std::path::PathBuf;
use std::rc::Rc;

use nix::errno::Errno;
use nix::sys::socket::{MsgFlags, send};

use crate::engine::Engine;
use crate::engine::calls::{Call, Fault};
use crate::engine::connections::Connection;
use crate::engine::tasks::{Thread, ThreadId, Wait};
use crate::error::Error;
use crate::event::{End, Timeouts};

impl Engine {
    /// Ends a connection whose peer does not answer any more. Its program learns that as `ETIMEDOUT`.
    pub fn expire(&mut self, end: End) -> Result<(), Error> {
        if let Some(connection) = self.sockets.ends.get_mut(&end) {
            connection.error = Some(Errno::ETIMEDOUT);
            let inode = connection.inode;
            self.needs_look(inode);
        }
        self.reset(end)
    }

    /// When a program wants this connection to end that gets no answer.
    pub fn timeouts(&self, end: End) -> Timeouts {
        let inode = self.sockets.ends.get(&end).map(|connection| connection.inode);
        let socket = inode.and_then(|inode| self.sockets.by_inode.get(&inode));
        socket.map(|socket| socket.options.timeouts()).unwrap_or_default()
    }

    /// Breaks a program's connection: what it reads or writes next fails. One that it has not accepted breaks as soon as it has.
    pub fn reset(&mut self, end: End) -> Result<(), Error> {
        if self.sockets.ends.get(&end).is_some_and(|connection| connection.inode == 0) {
            self.sockets.broken.insert(end);
            return Ok(());
        }
        let copy = self.theirs(end)?;
        self.cut(end, copy);
        Ok(())
    }

    /// Breaks what a node has accepted since it was to break. A thread of it stands at the entry of this call.
    pub(crate) fn break_accepted(&mut self, call: &Call) -> Result<(), Error> {
        let is_due = |end: &&End| {
            let connection = self.sockets.ends.get(end);
            connection.is_none_or(|connection| connection.node == call.node && connection.inode != 0)
        };
        let due: Vec<End> = self.sockets.broken.iter().filter(is_due).copied().collect();
        for end in due {
            self.sockets.broken.remove(&end);
            let copy = self.copy_by(call, end)?;
            self.cut(end, copy);
        }
        Ok(())
    }

    fn cut(&mut self, end: End, theirs: Option<Rc<OwnedFd>>) {
        let Some(connection) = self.sockets.ends.get_mut(&end) else { return };
        // The kernel tells of a reset where something was not read. There may be enough already, and then this fails. A program that has
        // read to the end learns it only when it writes.
        let _ = theirs
            .filter(|_| !connection.finishing)
            .map(|copy| send(copy.as_raw_fd(), &[0], MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_NOSIGNAL));
        connection.ours = None;
        self.nodes[connection.node.0].may_be_ready = true;
    }

    /// A copy of the program's own socket, if some thread can give one.
    fn theirs(&mut self, end: End) -> Result<Option<Rc<OwnedFd>>, Error> {
        let Some(&Connection { node, .. }) = self.sockets.ends.get(&end) else { return Ok(None) };
        let waits = |thread: &Thread| !matches!(thread.wait, None | Some(Wait::Retry | Wait::Borrower(_)));
        if let Some(call) = self.sockets.caller.filter(|call| call.node == node)
            && let Some(copy) = self.copy_by(&call, end)?
        {
            return Ok(Some(copy));
        }
        let standing: Vec<ThreadId> =
            self.tasks.node_threads(node).filter(|(_, thread)| waits(thread)).map(|(id, _)| id).collect();
        for id in standing {
            let call = self.call(id, self.tasks.threads[&id].entry)?;
            if let Some(copy) = self.copy_by(&call, end)? {
                return Ok(Some(copy));
            }
        }
        Ok(None)
    }

    /// A copy of a socket, given by a thread that stands at the entry of this call; `None` if its process does not have it.
    fn copy_by(&mut self, call: &Call, end: End) -> Result<Option<Rc<OwnedFd>>, Error> {
        let Some(&Connection { inode, .. }) = self.sockets.ends.get(&end) else { return Ok(None) };
        let link = PathBuf::from(format!("socket:[{inode}]"));
        // The process may have ended since.
        let Ok(open) = fs::read_dir(format!("/proc/{}/fd", call.tid)) else { return Ok(None) };
        let number = open.flatten().find(|entry| fs::read_link(entry.path()).is_ok_and(|target| target == link));
        let Some(number) = number.and_then(|entry| entry.file_name().to_string_lossy().parse().ok()) else {
            return Ok(None);
        };
        match self.copy(call, number) {
            Ok(copy) => Ok(Some(copy)),
            Err(Fault::End(error)) => Err(error),
            Err(Fault::Answer(_)) => Ok(None),
        }
    }
}
