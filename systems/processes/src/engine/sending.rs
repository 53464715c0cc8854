//! Collects outgoing data from the programs' sockets when all threads are blocked, and applies flow control so that a
//! sender cannot get far ahead of the receiver.

use std::io::{self, Read};
use std::net::SocketAddr;
use std::os::unix::net::UnixStream;

use nix::sys::epoll::{EpollEvent, EpollFlags, EpollTimeout};

use crate::engine::Engine;
use crate::engine::connections::{Connection, ConnectionState, Sockets};
use crate::engine::sockets::loopback::Segment;
use crate::{End, Error, NodeId};

/// The maximum number of bytes in flight between two programs. When the window is full, the sender blocks, as with TCP.
const WINDOW_BYTES: usize = 4 << 20;

/// The maximum number of bytes per read.
const CHUNK_BYTES: usize = 16 << 10;

impl Sockets {
    /// Links `end` with the endpoint that opened the connection, which is found by its address. A loopback address
    /// matches only within the same node.
    pub(crate) fn link_peers(&mut self, end: End, node: NodeId, source_address: SocketAddr) {
        let is_initiator = |candidate: &Connection| {
            matches!(candidate.state, ConnectionState::Connecting(_))
                && candidate.local_address == source_address
                && (candidate.node == node || !source_address.ip().is_loopback())
        };
        if let Some((&initiator, connection)) = self.connections.iter_mut().rfind(|(_, other)| is_initiator(other)) {
            connection.peer = Some(end);
            self.connections.entry(end).and_modify(|connection| connection.peer = Some(initiator));
        }
    }

    /// Records that `byte_count` bytes sent by `end` have reached the peer, which frees space in the send window.
    pub(crate) fn acknowledge_bytes(&mut self, end: End, byte_count: usize) {
        let Some(connection) = self.connections.get_mut(&end) else { return };
        let was_full = connection.in_flight_bytes >= WINDOW_BYTES;
        connection.in_flight_bytes = connection.in_flight_bytes.saturating_sub(byte_count);
        if was_full && connection.in_flight_bytes < WINDOW_BYTES {
            // This fails only if the program's end is closed, in which case there is nothing to read.
            let _ = self.watch(end);
        }
    }
}

impl Engine {
    /// Enables flow control for a connection. The caller must then report forwarded bytes with
    /// [`Engine::acknowledge_sent`], and the program blocks once 4 MiB are in flight. By default, only connections
    /// between two programs have flow control.
    pub fn enable_flow_control(&mut self, end: End) {
        self.sockets.connections.entry(end).and_modify(|connection| connection.has_flow_control = true);
    }

    /// Reports that `bytes` bytes sent by a program have been forwarded. See [`Engine::enable_flow_control`].
    pub fn acknowledge_sent(&mut self, end: End, bytes: usize) {
        self.sockets.acknowledge_bytes(end, bytes);
    }

    /// Returns the number of [delivered](Engine::deliver) bytes that do not yet fit in the program's receive buffer.
    pub fn unread_bytes(&self, end: End) -> usize {
        self.sockets.connections.get(&end).map_or(0, |connection| connection.pending_bytes.len())
    }

    /// Collects everything that the programs have printed or sent, and delivers the loopback segments that are due.
    pub(crate) fn collect_program_io(&mut self) -> Result<(), Error> {
        self.collect_stdout();
        self.check_unread_input()?;
        self.deliver_loopback_until(self.time.now())?;
        self.collect_sent_data()
    }

    /// Collects the data that programs have sent on their connections.
    pub(crate) fn collect_sent_data(&mut self) -> Result<(), Error> {
        for end in self.sockets.backlogged_ends.clone() {
            let node = self.sockets.connections[&end].node;
            if self.nodes[node.0].needs_readiness_check && self.sockets.flush(end).is_err() {
                self.sockets.backlogged_ends.remove(&end);
            }
        }
        let mut events = [EpollEvent::empty(); 64];
        loop {
            let event_count =
                self.sockets.epoll.wait(&mut events, EpollTimeout::ZERO).map_err(Error::system("calling epoll"))?;
            let has_flag = |event: &EpollEvent, flag| event.events().contains(flag);
            // Handle hung-up sockets last. Data sent to a program before it closed its socket must count as unread.
            let mut ready_ends: Vec<(bool, End, bool)> = events[..event_count]
                .iter()
                .map(|event| {
                    (has_flag(event, EpollFlags::EPOLLHUP), End(event.data()), has_flag(event, EpollFlags::EPOLLRDHUP))
                })
                .collect();
            ready_ends.sort_unstable();
            for (hung_up, end, write_closed) in ready_ends {
                self.collect_from_connection(end, hung_up, write_closed || hung_up)?;
            }
            if event_count < events.len() {
                self.sockets.loopback.dirty_nodes.clear();
                return Ok(());
            }
        }
    }

    /// Reads from one connection and forwards its data, followed by a FIN or reset if the program has closed the
    /// connection.
    fn collect_from_connection(&mut self, end: End, hung_up: bool, write_closed: bool) -> Result<(), Error> {
        if let Some(closed_inode) = self.sockets.message_socket_inodes.remove(&end) {
            self.sockets.by_inode.remove(&closed_inode);
            return Ok(());
        }
        let Some(connection) = self.sockets.connections.get_mut(&end) else { return Ok(()) };
        let Some(engine_socket) = &mut connection.engine_stream else { return Ok(()) };
        let window_space = WINDOW_BYTES - connection.in_flight_bytes;
        let (bytes, read_result) = read_available(engine_socket, window_space, write_closed);
        let (node, bytes_read, inode) = (connection.node, bytes.len(), connection.inode);
        let local_peer = connection.peer.filter(|_| connection.is_loopback);
        // The sender may have been waiting for buffer space.
        self.nodes[node.0].needs_readiness_check = true;
        let has_flow_control = connection.has_flow_control || connection.peer.is_some();
        if has_flow_control {
            connection.in_flight_bytes += bytes_read;
        }
        if bytes_read > 0 {
            self.forward_segment(end, local_peer, Segment::Bytes(bytes));
        }
        let Some(connection) = self.sockets.connections.get_mut(&end) else { return Ok(()) };
        let Some(engine_socket) = &connection.engine_stream else { return Ok(()) };
        let resets_on_close =
            hung_up && self.sockets.by_inode.get(&inode).is_some_and(|socket| socket.options.resets_on_close());
        let last_segment = match read_result {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return self.count_sent_bytes(node, bytes_read),
            // More data may be waiting. With flow control, stop watching the socket until some bytes are acknowledged.
            // Otherwise, keep reading.
            Ok(()) if bytes_read == window_space => {
                if has_flow_control {
                    let _ = self.sockets.epoll.delete(engine_socket);
                }
                return self.count_sent_bytes(node, bytes_read);
            }
            Ok(()) if !resets_on_close => Segment::Fin,
            _ => Segment::Reset,
        };
        // Stop watching the socket, or epoll would report it forever.
        let _ = self.sockets.epoll.delete(engine_socket);
        connection.program_finished = true;
        if hung_up {
            connection.engine_stream = None;
            self.sockets.remove_connection(end);
        }
        self.forward_segment(end, local_peer, last_segment);
        self.count_sent_bytes(node, bytes_read)
    }

    /// Counts sent bytes against the limit. Unbounded sending is reported as a finding, and must not exhaust the
    /// caller's memory.
    fn count_sent_bytes(&mut self, node: NodeId, bytes: usize) -> Result<(), Error> {
        let main = self.nodes[node.0].main;
        let sender =
            main.or_else(|| self.tasks.processes.iter().find(|(_, process)| process.node == node).map(|(&id, _)| id));
        sender.map_or(Ok(()), |sender| self.count_written_bytes(sender, node, bytes as u64))
    }
}

/// Reads up to `max_bytes` available bytes. The result is `Ok` at EOF or when the limit is reached. Unless
/// `write_closed` is set, a short read is reported as `WouldBlock`, which saves a system call.
fn read_available(mut engine_socket: &UnixStream, max_bytes: usize, write_closed: bool) -> (Vec<u8>, io::Result<()>) {
    let mut bytes = Vec::new();
    let mut chunk = [0; CHUNK_BYTES];
    while bytes.len() < max_bytes {
        let chunk_len = CHUNK_BYTES.min(max_bytes - bytes.len());
        match engine_socket.read(&mut chunk[..chunk_len]) {
            Ok(0) => break,
            Ok(bytes_read) => {
                bytes.extend_from_slice(&chunk[..bytes_read]);
                if bytes_read < chunk_len && !write_closed {
                    return (bytes, Err(io::ErrorKind::WouldBlock.into()));
                }
            }
            Err(error) => return (bytes, Err(error)),
        }
    }
    (bytes, Ok(()))
}
