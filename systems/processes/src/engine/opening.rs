//! Establishes connections: one program connects, and another accepts.

use std::io::{self, Read};
use std::net::{SocketAddr, SocketAddrV4};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::net::UnixStream;

use nix::errno::Errno;
use nix::sys::socket::sockopt::SocketError;
use nix::sys::socket::{AddressFamily, MsgFlags, SockFlag, SockType, UnixAddr, connect, getsockopt, send, socket};

use crate::engine::Engine;
use crate::engine::connections::{Sockets, State};
use crate::engine::processor;
use crate::engine::sockets::ports::Role;
use crate::engine::tasks::{ResumeAction, Wait};
use crate::error::Error;
use crate::event::{End, Refusal};
use crate::program::NodeId;

/// The number of filler bytes to queue on a connecting socket. This exceeds a quarter of any send buffer, so the kernel
/// does not report the socket as writable.
const FILLER_BYTES: usize = 64 << 10;

impl Sockets {
    /// Starts an outgoing connection on a program's socket. `copy` is the engine's copy of that socket.
    pub(crate) fn start_connect(
        &mut self,
        copy: &OwnedFd,
        node: NodeId,
        inode: u64,
        from: SocketAddr,
        to: SocketAddr,
    ) -> Result<End, Errno> {
        let engine_stream = self.connect_to_hub(copy)?;
        let filler_bytes =
            send(copy.as_raw_fd(), &vec![0; FILLER_BYTES], MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_NOSIGNAL)?;
        let end = self.add(node, from, to, engine_stream, State::Connecting(filler_bytes));
        self.ends.get_mut(&end).expect("the entry was inserted above").inode = inode;
        self.by_inode.entry(inode).and_modify(|socket| socket.role = Role::End(end));
        Ok(end)
    }

    /// Connects a program's socket to the engine through `copy`, and returns the engine's end.
    pub(crate) fn connect_to_hub(&self, copy: &OwnedFd) -> Result<UnixStream, Errno> {
        let hub = UnixAddr::new_abstract(format!("{}/hub", self.prefix).as_bytes())?;
        connect(copy.as_raw_fd(), &hub)?;
        let (engine_stream, _) = self.hub.accept().map_err(|error| to_errno(&error))?;
        engine_stream.set_nonblocking(true).map_err(|error| to_errno(&error))?;
        Ok(engine_stream)
    }

    fn connect_to_listener(&self, listener: u64) -> Result<UnixStream, Errno> {
        let flags = SockFlag::SOCK_CLOEXEC | SockFlag::SOCK_NONBLOCK;
        let engine_stream = socket(AddressFamily::Unix, SockType::Stream, flags, None)?;
        connect(engine_stream.as_raw_fd(), &self.abstract_address(listener)?)?;
        Ok(engine_stream.into())
    }
}

impl Engine {
    /// Completes a program's outgoing connection.
    pub fn connected(&mut self, end: End) -> Result<(), Error> {
        let Some(connection) = self.sockets.ends.get_mut(&end) else { return Ok(()) };
        let (State::Connecting(filler_bytes), Some(engine_stream)) = (connection.state, &mut connection.engine_stream)
        else {
            return Ok(());
        };
        engine_stream.read_exact(&mut vec![0; filler_bytes]).map_err(Error::system("opening a connection"))?;
        connection.state = State::Open;
        let node = connection.node;
        self.sockets.watch(end)?;
        self.complete_blocking_connect(end, node, 0);
        Ok(())
    }

    /// Fails a program's outgoing connection. Does nothing if the connection is already established.
    pub fn refuse(&mut self, end: End, reason: Refusal) {
        let Some(connection) = self.sockets.ends.get_mut(&end) else { return };
        let error = match reason {
            Refusal::Refused => Errno::ECONNREFUSED,
            Refusal::Unreachable => Errno::EHOSTUNREACH,
            Refusal::TimedOut => Errno::ETIMEDOUT,
        };
        if connection.state == State::Open {
            return;
        }
        connection.state = State::Refused(error);
        connection.error = Some(error);
        connection.engine_stream = None;
        let node = connection.node;
        self.complete_blocking_connect(end, node, -(error as i64));
    }

    fn complete_blocking_connect(&mut self, end: End, node: NodeId, result: i64) {
        self.nodes[node.0].may_be_ready = true;
        let waiter = self
            .tasks
            .threads
            .iter()
            .find(|(_, thread)| matches!(thread.wait, Some(Wait::Connection(awaited_end)) if awaited_end == end));
        let Some((&id, thread)) = waiter else { return };
        let fd = processor::decode_syscall(&thread.entry_registers).1[0] as i32;
        let copy =
            self.tasks.processes[&thread.process].descriptors.get(&fd).and_then(|descriptor| descriptor.copy.clone());
        if let Some(connection) = self.sockets.ends.get_mut(&end) {
            connection.connect_reported = true;
            connection.error = None;
        }
        // `connect` reports the result, so clear the socket's pending `SO_ERROR`.
        let _ = copy.map(|copy| getsockopt(&copy, SocketError));
        self.wake(id, ResumeAction::Return(result));
    }

    /// Opens a connection from the address `from` to a program that listens on `port`.
    ///
    /// If another program initiated the connection, pass the address from its [`Event::Dials`](crate::Event::Dials).
    /// The engine then pairs the two ends and applies flow control between them.
    pub fn dial(&mut self, node: NodeId, port: u16, from: SocketAddrV4) -> Result<End, Refusal> {
        let local_ip = if from.ip().is_loopback() { *from.ip() } else { self.nodes[node.0].machine.address };
        self.dial_at(node, SocketAddr::new(local_ip.into(), port), from.into())
    }

    /// Returns whether a node has lost power and has not started a program since. Such a node does not respond to
    /// anything.
    pub fn is_off(&self, node: NodeId) -> bool {
        self.sockets.powered_off.contains(&node) && !self.tasks.processes.values().any(|process| process.node == node)
    }

    /// Like [`Engine::dial`], but connects to a specific address of the node.
    pub(crate) fn dial_at(&mut self, node: NodeId, to: SocketAddr, from: SocketAddr) -> Result<End, Refusal> {
        if self.is_off(node) {
            return Err(Refusal::TimedOut);
        }
        let (listener, engine_stream) = loop {
            let listener = self.sockets.find_receiver(node, (from, to), self.seed, |socket| socket.is_listening);
            let listener = listener.ok_or(Refusal::Refused)?;
            match self.sockets.connect_to_listener(listener) {
                Ok(engine_stream) => break (listener, engine_stream),
                // The listener's backlog is full.
                Err(Errno::EAGAIN) => return Err(Refusal::TimedOut),
                // The listener was closed, so remove it and try the next match.
                Err(_) => self.sockets.by_inode.remove(&listener),
            };
        };
        let end = self.sockets.add(node, to, from, engine_stream, State::Open);
        self.sockets.link_peers(end, node, from);
        self.sockets.accept_queues.entry(listener).or_default().push_back(end);
        self.sockets.watch(end).map_err(|_| Refusal::Refused)?;
        self.nodes[node.0].may_be_ready = true;
        Ok(end)
    }
}

fn to_errno(error: &io::Error) -> Errno {
    error.raw_os_error().map_or(Errno::EIO, Errno::from_raw)
}
