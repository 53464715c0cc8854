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
    pub(crate) fn pair(&mut self, end: End, node: NodeId, from: SocketAddr) {
        let opened = |other: &Connection| {
            matches!(other.state, State::Dials(_))
                && other.local == from
                && (other.node == node || !from.ip().is_loopback())
        };
        if let Some((&opener, other)) = self.ends.iter_mut().rev().find(|(_, other)| opened(other)) {
            other.peer = Some(end);
            self.ends.entry(end).and_modify(|connection| connection.peer = Some(opener));
        }
    }

    /// So much of what `end` sent has reached the other program.
    pub(crate) fn reached(&mut self, end: End, bytes: usize) {
        let Some(connection) = self.ends.get_mut(&end) else { return };
        let was_full = connection.on_way_bytes >= WINDOW_BYTES;
        connection.on_way_bytes = connection.on_way_bytes.saturating_sub(bytes);
        if was_full && connection.on_way_bytes < WINDOW_BYTES {
            // It fails when the program's end is gone, and then there is nothing to take from it.
            let _ = self.watch(end);
        }
    }
}

impl Engine {
    /// From now on the caller says by [`Engine::passed_on`] what became of the bytes that this program sends: 4 MiB are on their way at
    /// most, and then the program waits. Else that holds for connections between two programs alone.
    pub fn pace(&mut self, end: End) {
        self.sockets.ends.entry(end).and_modify(|connection| connection.paced = true);
    }

    /// So much of what a program sent has gone on, after [`Engine::pace`].
    pub fn passed_on(&mut self, end: End, bytes: usize) {
        self.sockets.reached(end, bytes);
    }

    /// How many bytes were [delivered](Engine::deliver) for which the program has made no room yet.
    pub fn unread_bytes(&self, end: End) -> usize {
        self.sockets.ends.get(&end).map_or(0, |connection| connection.unread.len())
    }

    /// Takes what programs have sent.
    pub(crate) fn collect(&mut self) -> Result<(), Error> {
        self.collect_printed();
        self.check_unread_input()?;
        self.arrive_within(self.time.now())?;
        self.collect_sent()
    }

    /// Takes what programs have sent on connections.
    pub(crate) fn collect_sent(&mut self) -> Result<(), Error> {
        for end in self.sockets.clogged.clone() {
            let node = self.sockets.ends[&end].node;
            if self.nodes[node.0].may_be_ready && self.sockets.flush(end).is_err() {
                self.sockets.clogged.remove(&end);
            }
        }
        let mut news = [EpollEvent::empty(); 64];
        loop {
            let count =
                self.sockets.news.wait(&mut news, EpollTimeout::ZERO).map_err(Error::system("calling epoll"))?;
            let is = |event: &EpollEvent, flag| event.events().contains(flag);
            // What was sent to a program before it closed its socket is something that it has not read.
            let mut ends: Vec<(bool, End, bool)> = news[..count]
                .iter()
                .map(|event| (is(event, EpollFlags::EPOLLHUP), End(event.data()), is(event, EpollFlags::EPOLLRDHUP)))
                .collect();
            ends.sort_unstable();
            for (over, end, finishes) in ends {
                self.collect_from(end, over, finishes || over)?;
            }
            if count < news.len() {
                self.sockets.loopback.is_collected();
                return Ok(());
            }
        }
    }

    fn collect_from(&mut self, end: End, over: bool, ends: bool) -> Result<(), Error> {
        if let Some(closed) = self.sockets.inboxes.remove(&end) {
            self.sockets.by_inode.remove(&closed);
            return Ok(());
        }
        let Some(connection) = self.sockets.ends.get_mut(&end) else { return Ok(()) };
        let Some(ours) = &mut connection.ours else { return Ok(()) };
        let room = WINDOW_BYTES - connection.on_way_bytes;
        let (bytes, last) = read_all(ours, room, ends);
        let (node, count, inode) = (connection.node, bytes.len(), connection.inode);
        let neighbour = connection.peer.filter(|_| connection.stays);
        // It may have waited for room.
        self.nodes[node.0].may_be_ready = true;
        let paced = connection.paced || connection.peer.is_some();
        if paced {
            connection.on_way_bytes += count;
        }
        if count > 0 {
            self.sends(end, neighbour, Segment::Bytes(bytes));
        }
        let Some(connection) = self.sockets.ends.get_mut(&end) else { return Ok(()) };
        let Some(ours) = &connection.ours else { return Ok(()) };
        let resets = over && self.sockets.by_inode.get(&inode).is_some_and(|socket| socket.options.resets_on_close());
        let last_segment = match last {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return self.count_sent(node, count),
            // There may be more. Whoever sends to the caller goes on, and others when something has arrived.
            Ok(()) if count == room => {
                if paced {
                    let _ = self.sockets.news.delete(ours);
                }
                return self.count_sent(node, count);
            }
            Ok(()) if !resets => Segment::Finish,
            _ => Segment::Reset,
        };
        // It would be reported for ever.
        let _ = self.sockets.news.delete(ours);
        connection.finished = true;
        if over {
            connection.ours = None;
            self.sockets.forget(end);
        }
        self.sends(end, neighbour, last_segment);
        self.count_sent(node, count)
    }

    /// What is sent without end is a finding too, and must not fill the caller's memory.
    fn count_sent(&mut self, node: NodeId, bytes: usize) -> Result<(), Error> {
        let main = self.nodes[node.0].main;
        let sender =
            main.or_else(|| self.tasks.processes.iter().find(|(_, known)| known.node == node).map(|(&id, _)| id));
        sender.map_or(Ok(()), |sender| self.count_bytes(sender, node, bytes as u64))
    }
}

/// Reads what has come, `most` bytes at most, and says how that ended: with `Ok` if no more will come, or more than that is there. A socket
/// that does not end need not be asked once more after it gave less than it could.
fn read_all(mut ours: &UnixStream, most: usize, ends: bool) -> (Vec<u8>, io::Result<()>) {
    let mut bytes = Vec::new();
    let mut chunk = [0; CHUNK_BYTES];
    while bytes.len() < most {
        let room = CHUNK_BYTES.min(most - bytes.len());
        match ours.read(&mut chunk[..room]) {
            Ok(0) => break,
            Ok(count) => {
                bytes.extend_from_slice(&chunk[..count]);
                if count < room && !ends {
                    return (bytes, Err(io::ErrorKind::WouldBlock.into()));
                }
            }
            Err(error) => return (bytes, Err(error)),
        }
    }
    (bytes, Ok(()))
}
