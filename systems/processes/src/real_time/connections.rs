//! Relays data between programs and the caller's network by polling real sockets.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddrV4, TcpStream};
use std::time::Duration;

use socket2::{Domain, SockRef, Socket, Type};

use crate::{End, Event, NodeId};

/// The maximum number of bytes in one read from a socket.
const READ_BUFFER_BYTES: usize = 64 << 10;

/// The maximum number of bytes that a program may send before the network consumes them.
const WINDOW_BYTES: usize = 1 << 20;

/// The timeout for connecting to a program. If it expires, the program's accept queue is assumed to be full.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(100);

/// All connections of a cluster.
#[derive(Debug, Default)]
pub(super) struct Connections {
    by_end: BTreeMap<End, Connection>,
    last_id: u64,
}

/// A socket that connects one program to the relay.
#[derive(Debug)]
struct Connection {
    node: NodeId,
    stream: TcpStream,
    /// The address that opened the connection. Both halves of a connection between two programs have the same value.
    initiator: SocketAddrV4,
    /// Whether the connection is established end to end. No data is read until then.
    is_open: bool,
    /// The data that has not been written to the program yet.
    write_buffer: VecDeque<u8>,
    /// Whether to shut down the write half once `write_buffer` is empty.
    shutdown_pending: bool,
    /// Whether the program has finished sending.
    has_received_eof: bool,
    /// The number of bytes that the program has sent and that the network has not consumed yet.
    unacknowledged_bytes: usize,
}

/// Connects from one address of this machine to another.
pub(super) fn connect(from: Ipv4Addr, to: SocketAddrV4) -> io::Result<TcpStream> {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
    socket.bind(&SocketAddrV4::new(from, 0).into())?;
    socket.connect_timeout(&to.into(), CONNECT_TIMEOUT)?;
    Ok(socket.into())
}

impl Connections {
    /// Adds a connection of a program on this node.
    pub(super) fn add(&mut self, node: NodeId, stream: TcpStream, initiator: SocketAddrV4) -> io::Result<End> {
        stream.set_nonblocking(true)?;
        stream.set_nodelay(true)?;
        self.last_id += 1;
        let end = End(self.last_id);
        let write_buffer = VecDeque::new();
        let connection = Connection {
            node,
            stream,
            initiator,
            is_open: false,
            write_buffer,
            shutdown_pending: false,
            has_received_eof: false,
            unacknowledged_bytes: 0,
        };
        self.by_end.insert(end, connection);
        Ok(end)
    }

    pub(super) fn open(&mut self, end: End) {
        self.update(end, |connection| connection.is_open = true);
    }

    pub(super) fn deliver(&mut self, end: End, bytes: &[u8]) {
        self.update(end, |connection| connection.write_buffer.extend(bytes));
    }

    pub(super) fn finish(&mut self, end: End) {
        self.update(end, |connection| connection.shutdown_pending = true);
    }

    pub(super) fn acknowledge_sent(&mut self, end: End, bytes: usize) {
        self.update(end, |connection| {
            connection.unacknowledged_bytes = connection.unacknowledged_bytes.saturating_sub(bytes);
        });
    }

    fn update(&mut self, end: End, update_fn: impl FnOnce(&mut Connection)) {
        // The connection may already have been closed.
        if let Some(connection) = self.by_end.get_mut(&end) {
            update_fn(connection);
        }
    }

    pub(super) fn unread_bytes(&self, end: End) -> usize {
        self.by_end.get(&end).map_or(0, |connection| connection.write_buffer.len())
    }

    /// Resets a connection, so that its program sees an error.
    pub(super) fn reset(&mut self, end: End) {
        if let Some(connection) = self.by_end.remove(&end) {
            // A zero linger time makes the close send a reset. Otherwise, the program would see a normal end of stream.
            let _ = SockRef::from(&connection.stream).set_linger(Some(Duration::ZERO));
        }
    }

    /// Drops all connections of a node whose program has exited.
    pub(super) fn remove_node(&mut self, node: NodeId) {
        self.by_end.retain(|_, connection| connection.node != node);
    }

    /// Transfers pending data on all connections, and appends the resulting events to `events`.
    pub(super) fn poll(&mut self, events: &mut Vec<Event>) {
        // Nothing is read from a program while its peer is a full window behind, so that the sender waits as it does
        // with TCP.
        let backlogged_connections =
            self.by_end.iter().filter(|(_, connection)| connection.write_buffer.len() >= WINDOW_BYTES);
        let backlogged_connections: Vec<(End, SocketAddrV4)> =
            backlogged_connections.map(|(&end, connection)| (end, connection.initiator)).collect();
        self.by_end.retain(|&end, connection| {
            let must_wait = backlogged_connections
                .iter()
                .any(|&(peer, initiator)| peer != end && initiator == connection.initiator);
            if connection
                .flush_write_buffer()
                .and_then(|()| if must_wait { Ok(()) } else { connection.receive(end, events) })
                .is_err()
            {
                events.push(Event::Reset { end });
                return false;
            }
            !(connection.has_received_eof && connection.shutdown_pending && connection.write_buffer.is_empty())
        });
    }
}

impl Connection {
    fn flush_write_buffer(&mut self) -> io::Result<()> {
        while !self.write_buffer.is_empty() {
            let (front_slice, _) = self.write_buffer.as_slices();
            match self.stream.write(front_slice) {
                Ok(bytes_written) => drop(self.write_buffer.drain(..bytes_written)),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(()),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        if self.shutdown_pending {
            // This fails if the write half is already shut down, or if the program has just closed the socket.
            let _ = self.stream.shutdown(Shutdown::Write);
        }
        Ok(())
    }

    fn receive(&mut self, end: End, events: &mut Vec<Event>) -> io::Result<()> {
        let mut buffer = vec![0; READ_BUFFER_BYTES];
        while self.is_open && !self.has_received_eof && self.unacknowledged_bytes < WINDOW_BYTES {
            match self.stream.read(&mut buffer) {
                Ok(0) => {
                    self.has_received_eof = true;
                    events.push(Event::Finished { end });
                }
                Ok(bytes_read) => {
                    self.unacknowledged_bytes += bytes_read;
                    events.push(Event::Sent { end, bytes: buffer[..bytes_read].to_vec() });
                }
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(()),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn nothing_is_read_from_a_sender_whose_peer_does_not_read() {
        let (mut connections, listener) = (Connections::default(), TcpListener::bind("127.0.0.1:0").unwrap());
        let [(_, mut sender_stream), (receiver_end, _idle_receiver_stream)] = [0, 1].map(|node| {
            let program_stream = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
            let end =
                connections.add(NodeId(node), listener.accept().unwrap().0, "10.0.0.1:5".parse().unwrap()).unwrap();
            connections.open(end);
            (end, program_stream)
        });
        // This is more than the kernel's socket buffers hold.
        connections.deliver(receiver_end, &vec![0; 64 * WINDOW_BYTES]);
        sender_stream.write_all(b"more").unwrap();
        let mut events = Vec::new();
        (0..100).for_each(|_| connections.poll(&mut events));
        assert_eq!(events, []);
        connections.reset(receiver_end);
        while events.is_empty() {
            connections.poll(&mut events);
        }
        assert!(matches!(&events[0], Event::Sent { bytes, .. } if bytes == b"more"));
    }
}
