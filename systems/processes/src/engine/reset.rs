//! Connections that break, so that the program learns it.

use std::fs;
use std::os::fd::{AsRawFd, OwnedFd};
use std::path::PathBuf;
use std::rc::Rc;

use nix::errno::Errno;
use nix::sys::socket::{MsgFlags, send};

use crate::engine::Engine;
use crate::engine::calls::{Call, CallError};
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
            self.disable_direct_calls(inode);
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
            self.sockets.reset_on_accept.insert(end);
            return Ok(());
        }
        let socket_copy = self.duplicate_program_socket(end)?;
        self.close_with_reset(end, socket_copy);
        Ok(())
    }

    /// Breaks what a node has accepted since it was to break. A thread of it stands at the entry of this call.
    pub(crate) fn apply_deferred_resets(&mut self, call: &Call) -> Result<(), Error> {
        let is_due = |end: &&End| {
            let connection = self.sockets.ends.get(end);
            connection.is_none_or(|connection| connection.node == call.node && connection.inode != 0)
        };
        let due_ends: Vec<End> = self.sockets.reset_on_accept.iter().filter(is_due).copied().collect();
        for end in due_ends {
            self.sockets.reset_on_accept.remove(&end);
            let socket_copy = self.duplicate_socket_via(call, end)?;
            self.close_with_reset(end, socket_copy);
        }
        Ok(())
    }

    fn close_with_reset(&mut self, end: End, program_socket: Option<Rc<OwnedFd>>) {
        let Some(connection) = self.sockets.ends.get_mut(&end) else { return };
        // The kernel tells of a reset where something was not read. There may be enough already, and then this fails. A program that has
        // read to the end learns it only when it writes.
        let _ = program_socket
            .filter(|_| !connection.peer_finished)
            .map(|socket_copy| send(socket_copy.as_raw_fd(), &[0], MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_NOSIGNAL));
        connection.engine_stream = None;
        self.nodes[connection.node.0].may_be_ready = true;
    }

    /// A copy of the program's own socket, if some thread can give one.
    fn duplicate_program_socket(&mut self, end: End) -> Result<Option<Rc<OwnedFd>>, Error> {
        let Some(&Connection { node, .. }) = self.sockets.ends.get(&end) else { return Ok(None) };
        let is_blocked_in_syscall =
            |thread: &Thread| !matches!(thread.wait, None | Some(Wait::Retry | Wait::VforkChild(_)));
        if let Some(call) = self.sockets.caller.filter(|call| call.node == node)
            && let Some(socket_copy) = self.duplicate_socket_via(&call, end)?
        {
            return Ok(Some(socket_copy));
        }
        let blocked_threads: Vec<ThreadId> = self
            .tasks
            .node_threads(node)
            .filter(|(_, thread)| is_blocked_in_syscall(thread))
            .map(|(id, _)| id)
            .collect();
        for id in blocked_threads {
            let call = self.decode_call(id, self.tasks.threads[&id].entry_registers)?;
            if let Some(socket_copy) = self.duplicate_socket_via(&call, end)? {
                return Ok(Some(socket_copy));
            }
        }
        Ok(None)
    }

    /// A copy of a socket, given by a thread that stands at the entry of this call; `None` if its process does not have it.
    fn duplicate_socket_via(&mut self, call: &Call, end: End) -> Result<Option<Rc<OwnedFd>>, Error> {
        let Some(&Connection { inode, .. }) = self.sockets.ends.get(&end) else { return Ok(None) };
        let link = PathBuf::from(format!("socket:[{inode}]"));
        // The process may have ended since.
        let Ok(fd_entries) = fs::read_dir(format!("/proc/{}/fd", call.tid)) else { return Ok(None) };
        let fd = fd_entries.flatten().find(|entry| fs::read_link(entry.path()).is_ok_and(|target| target == link));
        let Some(fd) = fd.and_then(|entry| entry.file_name().to_string_lossy().parse().ok()) else {
            return Ok(None);
        };
        match self.copy_descriptor(call, fd) {
            Ok(socket_copy) => Ok(Some(socket_copy)),
            Err(CallError::Fatal(error)) => Err(error),
            Err(CallError::Errno(_)) => Ok(None),
        }
    }
}
