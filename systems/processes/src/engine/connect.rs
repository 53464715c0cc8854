//! Establishes connections: one program connects, and another accepts.

use std::io::Read;
use std::net::{SocketAddr, SocketAddrV4};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::net::UnixStream;

use nix::errno::Errno;
use nix::sys::socket::sockopt::SocketError;
use nix::sys::socket::{AddressFamily, SockFlag, SockType, UnixAddr, connect, getsockopt, socket};

use crate::engine::connections::{ConnectionState, Sockets};
use crate::engine::sockets::ports::SocketState;
use crate::engine::sockets::try_send;
use crate::engine::vfs::to_errno;
use crate::engine::{Engine, ResumeAction, Wait};
use crate::{End, Error, NodeId, Refusal};

/// The number of filler bytes to queue on a connecting socket. This exceeds a quarter of any send buffer, so the kernel
/// does not report the socket as writable.
const FILLER_BYTES: usize = 64 << 10;

impl Sockets {
    /// Starts an outgoing connection on a program's socket. `socket_copy` is the engine's copy of that socket.
    pub(crate) fn start_connect(
        &mut self,
        socket_copy: &OwnedFd,
        node: NodeId,
        inode: u64,
        local_address: SocketAddr,
        remote_address: SocketAddr,
    ) -> Result<End, Errno> {
        let engine_stream = self.connect_to_hub(socket_copy)?;
        let filler_bytes = try_send(socket_copy, &vec![0; FILLER_BYTES])?;
        let end = self.add_connection(
            node,
            local_address,
            remote_address,
            engine_stream,
            ConnectionState::Connecting(filler_bytes),
        );
        self.connections.get_mut(&end).expect("the entry was inserted above").inode = inode;
        self.by_inode.entry(inode).and_modify(|socket| socket.state = SocketState::Connection(end));
        Ok(end)
    }

    /// Connects a program's socket to the engine through `socket_copy`, and returns the engine's end.
    pub(crate) fn connect_to_hub(&self, socket_copy: &OwnedFd) -> Result<UnixStream, Errno> {
        let hub_address = UnixAddr::new_abstract(format!("{}/hub", self.name_prefix).as_bytes())?;
        connect(socket_copy.as_raw_fd(), &hub_address)?;
        let (engine_stream, _) = self.outgoing_listener.accept().map_err(to_errno)?;
        engine_stream.set_nonblocking(true).map_err(to_errno)?;
        Ok(engine_stream)
    }

    fn connect_to_listener(&self, listener_inode: u64) -> Result<UnixStream, Errno> {
        let flags = SockFlag::SOCK_CLOEXEC | SockFlag::SOCK_NONBLOCK;
        let engine_stream = socket(AddressFamily::Unix, SockType::Stream, flags, None)?;
        connect(engine_stream.as_raw_fd(), &self.abstract_address(listener_inode)?)?;
        Ok(engine_stream.into())
    }
}

impl Engine {
    /// Completes a program's outgoing connection.
    pub fn connected(&mut self, end: End) -> Result<(), Error> {
        let Some(connection) = self.sockets.connections.get_mut(&end) else { return Ok(()) };
        let (ConnectionState::Connecting(filler_bytes), Some(engine_stream)) =
            (connection.state, &mut connection.engine_stream)
        else {
            return Ok(());
        };
        engine_stream.read_exact(&mut vec![0; filler_bytes]).map_err(Error::system("opening a connection"))?;
        connection.state = ConnectionState::Open;
        let node = connection.node;
        self.sockets.watch(end)?;
        self.complete_blocking_connect(end, node, 0);
        Ok(())
    }

    /// Fails a program's outgoing connection. Does nothing if the connection is already established.
    pub fn refuse(&mut self, end: End, reason: Refusal) {
        let Some(connection) = self.sockets.connections.get_mut(&end) else { return };
        let error = match reason {
            Refusal::Refused => Errno::ECONNREFUSED,
            Refusal::Unreachable => Errno::EHOSTUNREACH,
            Refusal::TimedOut => Errno::ETIMEDOUT,
        };
        if connection.state == ConnectionState::Open {
            return;
        }
        connection.state = ConnectionState::Refused(error);
        connection.error = Some(error);
        connection.engine_stream = None;
        let node = connection.node;
        self.complete_blocking_connect(end, node, -(error as i64));
    }

    fn complete_blocking_connect(&mut self, end: End, node: NodeId, result: i64) {
        self.nodes[node.0].needs_readiness_check = true;
        let waiter = self
            .tasks
            .threads
            .iter()
            .find(|(_, thread)| matches!(thread.wait, Some(Wait::Connection(awaited_end)) if awaited_end == end));
        let Some((&id, thread)) = waiter else { return };
        let fd = thread.syscall().1[0] as i32;
        let socket_copy =
            self.tasks[thread.process].descriptors.get(&fd).and_then(|descriptor| descriptor.engine_copy.clone());
        if let Some(connection) = self.sockets.connections.get_mut(&end) {
            connection.connect_reported = true;
            connection.error = None;
        }
        // `connect` reports the result, so clear the socket's pending `SO_ERROR`.
        let _ = socket_copy.map(|socket_copy| getsockopt(&socket_copy, SocketError));
        self.wake(id, ResumeAction::Return(result));
    }

    /// Opens a connection from the address `source_address` to a program that listens on `port`.
    ///
    /// If another program initiated the connection, pass the address from its [`Event::Dials`](crate::Event::Dials).
    /// The engine then pairs the two ends and applies flow control between them.
    pub fn dial(&mut self, node: NodeId, port: u16, source_address: SocketAddrV4) -> Result<End, Refusal> {
        let local_ip =
            if source_address.ip().is_loopback() { *source_address.ip() } else { self.nodes[node.0].machine.address };
        self.dial_at(node, SocketAddr::new(local_ip.into(), port), source_address.into())
    }

    /// Returns whether a node has lost power and has not started a program since. Such a node does not respond to
    /// anything.
    pub fn is_off(&self, node: NodeId) -> bool {
        self.sockets.powered_off_nodes.contains(&node)
            && !self.tasks.processes.values().any(|process| process.node == node)
    }

    /// Like [`Engine::dial`], but connects to a specific address of the node.
    pub(crate) fn dial_at(
        &mut self,
        node: NodeId,
        target_address: SocketAddr,
        source_address: SocketAddr,
    ) -> Result<End, Refusal> {
        if self.is_off(node) {
            return Err(Refusal::TimedOut);
        }
        let (listener, engine_stream) = loop {
            let listener = self
                .sockets
                .find_receiver(node, (source_address, target_address), self.seed, |socket| socket.is_listening);
            let listener = listener.ok_or(Refusal::Refused)?;
            match self.sockets.connect_to_listener(listener) {
                Ok(engine_stream) => break (listener, engine_stream),
                // The listener's backlog is full.
                Err(Errno::EAGAIN) => return Err(Refusal::TimedOut),
                // The listener was closed, so remove it and try the next match.
                Err(_) => self.sockets.by_inode.remove(&listener),
            };
        };
        let end =
            self.sockets.add_connection(node, target_address, source_address, engine_stream, ConnectionState::Open);
        self.sockets.link_peers(end, node, source_address);
        self.sockets.accept_queues.entry(listener).or_default().push_back(end);
        self.sockets.watch(end).map_err(|_| Refusal::Refused)?;
        self.nodes[node.0].needs_readiness_check = true;
        Ok(end)
    }
}
