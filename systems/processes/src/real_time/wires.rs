//! Connections between programs and whoever carries their bytes: real sockets, polled.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddrV4, TcpStream};
use std::time::Duration;

use socket2::{Domain, SockRef, Socket, Type};

use crate::{End, Event, NodeId};

/// The most that is read from a socket at a time.
const SEGMENT_BYTES: usize = 64 << 10;

/// A program whose bytes the network has yet to take may send no more than these.
const WINDOW_BYTES: usize = 1 << 20;

/// A program that does not take a connection within this time has a full queue.
const PATIENCE: Duration = Duration::from_millis(100);

/// All connections of a cluster.
#[derive(Debug, Default)]
pub(super) struct Wires {
    wires: BTreeMap<End, Wire>,
    added: u64,
}

#[derive(Debug)]
struct Wire {
    node: NodeId,
    stream: TcpStream,
    /// The address that opened the connection. The two wires of a connection between programs share it.
    initiator: SocketAddrV4,
    /// Whether both ends stand: before that nothing is read.
    is_open: bool,
    /// What the program has yet to take.
    going: VecDeque<u8>,
    /// Nothing will follow that.
    ends: bool,
    /// The program will send no more.
    has_finished: bool,
    /// What it sent and the network has yet to take.
    coming_bytes: usize,
}

/// Connects from one address of this machine to another.
pub(super) fn connect(from: Ipv4Addr, to: SocketAddrV4) -> io::Result<TcpStream> {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
    socket.bind(&SocketAddrV4::new(from, 0).into())?;
    socket.connect_timeout(&to.into(), PATIENCE)?;
    Ok(socket.into())
}

impl Wires {
    /// Adds a connection of a program on this node.
    pub(super) fn add(&mut self, node: NodeId, stream: TcpStream, initiator: SocketAddrV4) -> io::Result<End> {
        stream.set_nonblocking(true)?;
        stream.set_nodelay(true)?;
        self.added += 1;
        let end = End(self.added);
        let going = VecDeque::new();
        let wire =
            Wire { node, stream, initiator, is_open: false, going, ends: false, has_finished: false, coming_bytes: 0 };
        self.wires.insert(end, wire);
        Ok(end)
    }

    pub(super) fn open(&mut self, end: End) {
        self.change(end, |wire| wire.is_open = true);
    }

    pub(super) fn deliver(&mut self, end: End, bytes: &[u8]) {
        self.change(end, |wire| wire.going.extend(bytes));
    }

    pub(super) fn finish(&mut self, end: End) {
        self.change(end, |wire| wire.ends = true);
    }

    pub(super) fn passed_on(&mut self, end: End, bytes: usize) {
        self.change(end, |wire| wire.coming_bytes = wire.coming_bytes.saturating_sub(bytes));
    }

    fn change(&mut self, end: End, change: impl FnOnce(&mut Wire)) {
        // One that has ended meanwhile needs nothing.
        if let Some(wire) = self.wires.get_mut(&end) {
            change(wire);
        }
    }

    pub(super) fn unread_bytes(&self, end: End) -> usize {
        self.wires.get(&end).map_or(0, |wire| wire.going.len())
    }

    /// Breaks a connection, so that its program sees it.
    pub(super) fn reset(&mut self, end: End) {
        if let Some(wire) = self.wires.remove(&end) {
            // Without it the program is told that all is well.
            let _ = SockRef::from(&wire.stream).set_linger(Some(Duration::ZERO));
        }
    }

    /// The program of this node is gone, and its connections with it.
    pub(super) fn lose(&mut self, node: NodeId) {
        self.wires.retain(|_, wire| wire.node != node);
    }

    /// Moves bytes, and says what the programs sent.
    pub(super) fn poll(&mut self, events: &mut Vec<Event>) {
        // Nothing is read from a program while its peer is a full window behind, so that the sender waits as it does with TCP.
        let backlogged = self.wires.iter().filter(|(_, wire)| wire.going.len() >= WINDOW_BYTES);
        let backlogged: Vec<(End, SocketAddrV4)> = backlogged.map(|(&end, wire)| (end, wire.initiator)).collect();
        self.wires.retain(|&end, wire| {
            let must_wait = backlogged.iter().any(|&(peer, initiator)| peer != end && initiator == wire.initiator);
            if wire.send().and_then(|()| if must_wait { Ok(()) } else { wire.receive(end, events) }).is_err() {
                events.push(Event::Reset { end });
                return false;
            }
            !(wire.has_finished && wire.ends && wire.going.is_empty())
        });
    }
}

impl Wire {
    fn send(&mut self) -> io::Result<()> {
        while !self.going.is_empty() {
            let (first, _) = self.going.as_slices();
            match self.stream.write(first) {
                Ok(count) => drop(self.going.drain(..count)),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(()),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        if self.ends {
            // It was shut before, or the program has just closed it.
            let _ = self.stream.shutdown(Shutdown::Write);
        }
        Ok(())
    }

    fn receive(&mut self, end: End, events: &mut Vec<Event>) -> io::Result<()> {
        let mut bytes = vec![0; SEGMENT_BYTES];
        while self.is_open && !self.has_finished && self.coming_bytes < WINDOW_BYTES {
            match self.stream.read(&mut bytes) {
                Ok(0) => {
                    self.has_finished = true;
                    events.push(Event::Finished { end });
                }
                Ok(count) => {
                    self.coming_bytes += count;
                    events.push(Event::Sent { end, bytes: bytes[..count].to_vec() });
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
        let (mut wires, listener) = (Wires::default(), TcpListener::bind("127.0.0.1:0").unwrap());
        let [(_, mut sender), (receiver, _idle)] = [0, 1].map(|node| {
            let program = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
            let end = wires.add(NodeId(node), listener.accept().unwrap().0, "10.0.0.1:5".parse().unwrap()).unwrap();
            wires.open(end);
            (end, program)
        });
        // This is more than the kernel's socket buffers hold.
        wires.deliver(receiver, &vec![0; 64 * WINDOW_BYTES]);
        sender.write_all(b"more").unwrap();
        let mut events = Vec::new();
        (0..100).for_each(|_| wires.poll(&mut events));
        assert_eq!(events, []);
        wires.reset(receiver);
        while events.is_empty() {
            wires.poll(&mut events);
        }
        assert!(matches!(&events[0], Event::Sent { bytes, .. } if bytes == b"more"));
    }
}
