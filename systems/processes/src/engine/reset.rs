//! Breaks connections in a way that the program observes as a reset or a timeout.

use std::os::fd::OwnedFd;
use std::rc::Rc;

use nix::errno::Errno;

use crate::engine::connections::Connection;
use crate::engine::descriptors::find_descriptors;
use crate::engine::sockets::try_send;
use crate::engine::{Call, CallError, Engine, Thread, Wait};
use crate::{End, Error, Timeouts};

impl Engine {
    /// Ends a connection whose peer has stopped responding. The program receives `ETIMEDOUT`.
    pub fn expire(&mut self, end: End) -> Result<(), Error> {
        if let Some(connection) = self.sockets.connections.get_mut(&end) {
            connection.error = Some(Errno::ETIMEDOUT);
            let inode = connection.inode;
            self.disable_direct_calls(inode);
        }
        self.reset(end)
    }

    /// Returns the timeouts that the program has set for ending this connection when the peer does not respond.
    pub fn timeouts(&self, end: End) -> Timeouts {
        let inode = self.sockets.connections.get(&end).map(|connection| connection.inode);
        let socket = inode.and_then(|inode| self.sockets.by_inode.get(&inode));
        socket.map_or_default(|socket| socket.options.timeouts())
    }

    /// Resets a program's connection, so that its next read or write fails. If the program has not accepted the
    /// connection yet, the reset is deferred until it does.
    pub fn reset(&mut self, end: End) -> Result<(), Error> {
        if self.sockets.connections.get(&end).is_some_and(|connection| connection.inode == 0) {
            self.sockets.reset_on_accept.insert(end);
            return Ok(());
        }
        let socket_copy = self.duplicate_program_socket(end)?;
        self.close_with_reset(end, socket_copy);
        Ok(())
    }

    /// Applies the deferred resets of connections that the node has now accepted. A thread of the node must be stopped
    /// at the entry of `call`.
    pub(crate) fn apply_deferred_resets(&mut self, call: &Call) -> Result<(), Error> {
        let is_due = |end: &&End| {
            let connection = self.sockets.connections.get(end);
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
        let Some(connection) = self.sockets.connections.get_mut(&end) else { return };
        // The kernel reports a reset only if the closed end has unread data, so send it a byte. The send fails if the
        // buffer is full, which is harmless. A program that has already read EOF sees the reset only when it writes.
        let _ = program_socket.filter(|_| !connection.peer_finished).map(|socket_copy| try_send(&socket_copy, &[0]));
        connection.engine_stream = None;
        self.nodes[connection.node.0].needs_readiness_check = true;
    }

    /// Returns a duplicate of the program's socket, or `None` if no thread can provide it.
    fn duplicate_program_socket(&mut self, end: End) -> Result<Option<Rc<OwnedFd>>, Error> {
        let Some(&Connection { node, .. }) = self.sockets.connections.get(&end) else { return Ok(None) };
        let is_blocked_in_syscall =
            |thread: &Thread| !matches!(thread.wait, None | Some(Wait::Retry | Wait::VforkChild(_)));
        if let Some(call) = self.sockets.current_call.filter(|call| call.node == node)
            && let Some(socket_copy) = self.duplicate_socket_via(&call, end)?
        {
            return Ok(Some(socket_copy));
        }
        for id in self.tasks.thread_ids(|thread| thread.node == node && is_blocked_in_syscall(thread)) {
            let call = self.decode_call(id, self.tasks[id].entry_registers)?;
            if let Some(socket_copy) = self.duplicate_socket_via(&call, end)? {
                return Ok(Some(socket_copy));
            }
        }
        Ok(None)
    }

    /// Duplicates a socket through the thread that is stopped at the entry of `call`. Returns `None` if that thread's
    /// process does not have the socket open.
    fn duplicate_socket_via(&mut self, call: &Call, end: End) -> Result<Option<Rc<OwnedFd>>, Error> {
        let Some(&Connection { inode, .. }) = self.sockets.connections.get(&end) else { return Ok(None) };
        let Some(fd) = find_descriptors(call.tid, &format!("socket:[{inode}]")).next() else {
            // The process may have exited in the meantime.
            return Ok(None);
        };
        match self.copy_descriptor(call, fd) {
            Err(CallError::Fatal(error)) => Err(error),
            result => Ok(result.ok()),
        }
    }
}
