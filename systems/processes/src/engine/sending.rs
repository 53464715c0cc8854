//! What programs send: it is taken from their sockets when all wait, and no program gets far ahead of the one that reads.

use std::io::{self, Read};
use std::net::SocketAddr;
use std::os::unix::net::UnixStream;

use nix::sys::epoll::{EpollEvent, EpollFlags, EpollTimeout};

use crate::engine::Engine;
use crate::engine::connections::{Connection, Sockets, State};
use crate::engine::sockets::loopback::Segment;
use crate::error::Error;
use crate::event::End;
use crate::program::NodeId;

/// As much is on its way between two programs at most. Then the one that sends has to wait, as with TCP.
const WINDOW_BYTES: usize = 4 << 20;

/// As much is read at once.
const CHUNK_BYTES: usize = 16 << 10;

impl Sockets {
    /// Finds the program's end that opened the connection to `end`, by its address: each node has a loopback of its own.
    pub(crate) fn link_peers(&mut self, end: End, node: NodeId, from: SocketAddr) {
        let is_initiator = |other: &Connection| {
            matches!(other.state, State::Connecting(_))
                && other.local == from
                && (other.node == node || !from.ip().is_loopback())
        };
        if let Some((&initiator, other)) = self.ends.iter_mut().rev().find(|(_, other)| is_initiator(other)) {
            other.peer = Some(end);
            self.ends.entry(end).and_modify(|connection| connection.peer = Some(initiator));
        }
    }

    /// So much of what `end` sent has reached the other program.
    pub(crate) fn acknowledge_bytes(&mut self, end: End, bytes: usize) {
        let Some(connection) = self.ends.get_mut(&end) else { return };
        let was_full = connection.in_flight_bytes >= WINDOW_BYTES;
        connection.in_flight_bytes = connection.in_flight_bytes.saturating_sub(bytes);
        if was_full && connection.in_flight_bytes < WINDOW_BYTES {
            // It fails when the program's end is gone, and then there is nothing to take from it.
            let _ = self.watch(end);
        }
    }
}

impl Engine {
    /// From now on the caller says by [`Engine::passed_on`] what became of the bytes that this program sends: 4 MiB are on their way at
    /// most, and then the program waits. Else that holds for connections between two programs alone.
    pub fn enable_flow_control(&mut self, end: End) {
        self.sockets.ends.entry(end).and_modify(|connection| connection.paced = true);
    }

    /// So much of what a program sent has gone on, after [`Engine::pace`].
    pub fn acknowledge_sent(&mut self, end: End, bytes: usize) {
        self.sockets.acknowledge_bytes(end, bytes);
    }

    /// How many bytes were [delivered](Engine::deliver) for which the program has made no room yet.
    pub fn unread_bytes(&self, end: End) -> usize {
        self.sockets.ends.get(&end).map_or(0, |connection| connection.unread.len())
    }

    /// Takes what programs have sent.
    pub(crate) fn collect_program_io(&mut self) -> Result<(), Error> {
        self.collect_stdout();
        self.check_unread_input()?;
        self.deliver_loopback_until(self.time.now())?;
        self.collect_sent()
    }

    /// Takes what programs have sent on connections.
    pub(crate) fn collect_sent(&mut self) -> Result<(), Error> {
        for end in self.sockets.backlogged.clone() {
            let node = self.sockets.ends[&end].node;
            if self.nodes[node.0].may_be_ready && self.sockets.flush(end).is_err() {
                self.sockets.backlogged.remove(&end);
            }
        }
        let mut events = [EpollEvent::empty(); 64];
        loop {
            let count =
                self.sockets.epoll.wait(&mut events, EpollTimeout::ZERO).map_err(Error::system("calling epoll"))?;
            let has_flag = |event: &EpollEvent, flag| event.events().contains(flag);
            // What was sent to a program before it closed its socket is something that it has not read.
            let mut ends: Vec<(bool, End, bool)> = events[..count]
                .iter()
                .map(|event| {
                    (has_flag(event, EpollFlags::EPOLLHUP), End(event.data()), has_flag(event, EpollFlags::EPOLLRDHUP))
                })
                .collect();
            ends.sort_unstable();
            for (hung_up, end, write_closed) in ends {
                self.collect_from(end, hung_up, write_closed || hung_up)?;
            }
            if count < events.len() {
                self.sockets.loopback.mark_collected();
                return Ok(());
            }
        }
    }

    fn collect_from(&mut self, end: End, hung_up: bool, write_closed: bool) -> Result<(), Error> {
        if let Some(closed_inode) = self.sockets.inboxes.remove(&end) {
            self.sockets.by_inode.remove(&closed_inode);
            return Ok(());
        }
        let Some(connection) = self.sockets.ends.get_mut(&end) else { return Ok(()) };
        let Some(engine_socket) = &mut connection.engine_stream else { return Ok(()) };
        let window_space = WINDOW_BYTES - connection.in_flight_bytes;
        let (bytes, read_result) = read_available(engine_socket, window_space, write_closed);
        let (node, count, inode) = (connection.node, bytes.len(), connection.inode);
        let local_peer = connection.peer.filter(|_| connection.is_loopback);
        // It may have waited for room.
        self.nodes[node.0].may_be_ready = true;
        let has_flow_control = connection.paced || connection.peer.is_some();
        if has_flow_control {
            connection.in_flight_bytes += count;
        }
        if count > 0 {
            self.forward_segment(end, local_peer, Segment::Bytes(bytes));
        }
        let Some(connection) = self.sockets.ends.get_mut(&end) else { return Ok(()) };
        let Some(engine_socket) = &connection.engine_stream else { return Ok(()) };
        let resets_on_close =
            hung_up && self.sockets.by_inode.get(&inode).is_some_and(|socket| socket.options.resets_on_close());
        let last_segment = match read_result {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return self.count_sent(node, count),
            // There may be more. Whoever sends to the caller goes on, and others when something has arrived.
            Ok(()) if count == window_space => {
                if has_flow_control {
                    let _ = self.sockets.epoll.delete(engine_socket);
                }
                return self.count_sent(node, count);
            }
            Ok(()) if !resets_on_close => Segment::Finish,
            _ => Segment::Reset,
        };
        // It would be reported for ever.
        let _ = self.sockets.epoll.delete(engine_socket);
        connection.program_finished = true;
        if hung_up {
            connection.engine_stream = None;
            self.sockets.forget(end);
        }
        self.forward_segment(end, local_peer, last_segment);
        self.count_sent(node, count)
    }

    /// What is sent without end is a finding too, and must not fill the caller's memory.
    fn count_sent(&mut self, node: NodeId, bytes: usize) -> Result<(), Error> {
        let main = self.nodes[node.0].main;
        let sender =
            main.or_else(|| self.tasks.processes.iter().find(|(_, process)| process.node == node).map(|(&id, _)| id));
        sender.map_or(Ok(()), |sender| self.count_bytes(sender, node, bytes as u64))
    }
}

/// Reads what has come, `max_bytes` bytes at most, and says how that ended: with `Ok` if no more will come, or more
/// than that is there. A socket that does not end need not be asked once more after it gave less than it could.
fn read_available(mut engine_socket: &UnixStream, max_bytes: usize, write_closed: bool) -> (Vec<u8>, io::Result<()>) {
    let mut bytes = Vec::new();
    let mut chunk = [0; CHUNK_BYTES];
    while bytes.len() < max_bytes {
        let chunk_len = CHUNK_BYTES.min(max_bytes - bytes.len());
        match engine_socket.read(&mut chunk[..chunk_len]) {
            Ok(0) => break,
            Ok(count) => {
                bytes.extend_from_slice(&chunk[..count]);
                if count < chunk_len && !write_closed {
                    return (bytes, Err(io::ErrorKind::WouldBlock.into()));
                }
            }
            Err(error) => return (bytes, Err(error)),
        }
    }
    (bytes, Ok(()))
}
