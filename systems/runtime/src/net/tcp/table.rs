//! The connections, listeners and ports of one host. The table routes each segment to its connection.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::ops::RangeInclusive;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use super::connection::{Connection, State};
use super::segment::{Ack, Header, Kind};

/// The local ports of outgoing connections (RFC 6335).
const EPHEMERAL_PORTS: RangeInclusive<u16> = 49152..=65535;

/// The maximum number of connections that wait to be accepted. See `somaxconn` in `listen(2)`.
const BACKLOG: usize = 4096;

/// Identifies a connection among those of one host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ConnectionId {
    pub(super) serial: u64,
    pub(super) is_initiator: bool,
    pub(super) peer: IpAddr,
}

/// A port on which the process listens.
#[derive(Debug, Default)]
struct Listener {
    /// The established connections that the process has not accepted.
    queue: VecDeque<ConnectionId>,
    wakers: Vec<Waker>,
}

/// The TCP state of a host.
#[derive(Debug, Default)]
pub(super) struct Table {
    connections: BTreeMap<ConnectionId, Box<Connection>>,
    listeners: BTreeMap<u16, Listener>,
    /// The local ports of the outgoing connections.
    used_ports: BTreeSet<u16>,
    last_port: u16,
    last_serial: u64,
    /// The connections that may have something to send. They are sorted, so the order in which tokio drops the tasks of
    /// a crashed process has no effect.
    changed: BTreeSet<ConnectionId>,
    timers: BTreeSet<(Duration, ConnectionId)>,
}

impl Table {
    /// Starts to connect to `address`. Fails if all ports are in use.
    pub(super) fn connect(&mut self, address: SocketAddr) -> io::Result<ConnectionId> {
        let port = self.take_port().ok_or(ErrorKind::AddrNotAvailable)?;
        self.last_serial += 1;
        let syn = Header {
            kind: Kind::Syn,
            serial: self.last_serial,
            is_from_initiator: true,
            source_port: port,
            destination_port: address.port(),
            sequence: 0,
            ack: Ack::default(),
            sent_at: Duration::ZERO,
        };
        Ok(self.insert(address.ip(), syn))
    }

    /// Takes the next free port. The ports rotate, so that the message log can tell connections apart.
    fn take_port(&mut self) -> Option<u16> {
        for _ in EPHEMERAL_PORTS {
            self.last_port = self.last_port.wrapping_add(1).max(*EPHEMERAL_PORTS.start());
            if self.used_ports.insert(self.last_port) {
                return Some(self.last_port);
            }
        }
        None
    }

    fn insert(&mut self, peer: IpAddr, header: Header) -> ConnectionId {
        let id = ConnectionId { serial: header.serial, is_initiator: header.is_from_initiator, peer };
        self.connections.insert(id, Box::new(Connection::new(header)));
        self.changed.insert(id);
        id
    }

    /// Returns a connection for a call that sends nothing.
    pub(super) fn get(&mut self, id: ConnectionId) -> Option<&mut Connection> {
        self.connections.get_mut(&id).map(Box::as_mut)
    }

    /// Returns a connection, and includes it in the next [`Table::transmit`].
    pub(super) fn change(&mut self, id: ConnectionId) -> Option<&mut Connection> {
        let connection = self.connections.get_mut(&id)?;
        self.changed.insert(id);
        Some(connection)
    }

    /// Applies `change` to every connection.
    pub(super) fn change_all(&mut self, change: impl Fn(&mut Connection)) {
        self.connections.values_mut().for_each(|connection| change(connection));
        self.changed.extend(self.connections.keys());
    }

    pub(super) fn connections(&self) -> impl Iterator<Item = (ConnectionId, &Connection)> {
        self.connections.iter().map(|(id, connection)| (*id, connection.as_ref()))
    }

    pub(super) fn listen(&mut self, port: u16) {
        self.listeners.insert(port, Listener::default());
    }

    pub(super) fn listening_ports(&self) -> impl Iterator<Item = u16> {
        self.listeners.keys().copied()
    }

    /// Polls for the next established connection on `port`.
    pub(super) fn poll_accept(&mut self, cx: &Context<'_>, port: u16) -> Poll<io::Result<ConnectionId>> {
        let listener = self.listeners.get_mut(&port).ok_or(ErrorKind::InvalidInput)?;
        if let Some(id) = listener.queue.pop_front() {
            return Poll::Ready(Ok(id));
        }

        if !listener.wakers.iter().any(|waker| waker.will_wake(cx.waker())) {
            listener.wakers.push(cx.waker().clone());
        }
        Poll::Pending
    }

    /// Stops listening on `port`, and resets the connections that were not accepted.
    pub(super) fn stop_listening(&mut self, port: u16) {
        for id in self.listeners.remove(&port).into_iter().flat_map(|listener| listener.queue) {
            if let Some(connection) = self.change(id) {
                connection.abort();
            }
        }
    }

    /// Closes every socket, as the death of the process does.
    pub(super) fn close_all(&mut self) {
        while let Some(&port) = self.listeners.keys().next() {
            self.stop_listening(port);
        }
        self.change_all(Connection::close);
    }

    /// Forgets every socket, as a power loss does.
    pub(super) fn clear(&mut self) {
        *self = Table { last_port: self.last_port, last_serial: self.last_serial, ..Table::default() };
    }

    /// Handles a segment from `peer`. Returns `false` if no socket takes it.
    pub(super) fn receive(&mut self, now: Duration, peer: IpAddr, header: &Header, payload: &[u8]) -> bool {
        let id = ConnectionId { serial: header.serial, is_initiator: !header.is_from_initiator, peer };
        let Some(connection) = self.connections.get_mut(&id) else { return self.receive_syn(peer, header) };
        if connection.is_silenced {
            return true;
        }
        if matches!(connection.state, State::Resetting | State::Closed) {
            return false;
        }

        let was_handshake = connection.state == State::Handshake;
        connection.receive(now, header, payload);
        self.changed.insert(id);

        if was_handshake && connection.state == State::Established && !id.is_initiator {
            match self.listeners.get_mut(&header.destination_port) {
                Some(listener) => {
                    listener.queue.push_back(id);
                    listener.wakers.drain(..).for_each(Waker::wake);
                }
                None => connection.abort(),
            }
        }
        true
    }

    /// Starts a connection if the segment is a SYN for a listener. A full backlog drops the SYN.
    fn receive_syn(&mut self, peer: IpAddr, header: &Header) -> bool {
        let Some(listener) = self.listeners.get(&header.destination_port).filter(|_| header.kind == Kind::Syn) else {
            return false;
        };
        if listener.queue.len() < BACKLOG {
            self.insert(peer, header.response(Kind::SynAck));
        }
        true
    }

    /// Appends every segment that is due at `now` to `datagrams`, and removes the connections that have ended.
    pub(super) fn transmit(&mut self, now: Duration, datagrams: &mut Vec<(ConnectionId, Vec<u8>)>) {
        self.changed.extend(self.timers.iter().take_while(|(time, _)| *time <= now).map(|(_, id)| id));

        while let Some(id) = self.changed.pop_first() {
            let connection = self.connections.get_mut(&id).expect("only this method removes a connection");
            let is_silenced = connection.is_silenced;
            connection.transmit(now, |datagram| datagrams.extend((!is_silenced).then_some((id, datagram))));

            let timer = connection.next_timer();
            let old_timer = std::mem::replace(&mut connection.timer, timer);
            if timer != old_timer {
                if let Some(time) = old_timer {
                    self.timers.remove(&(time, id));
                }
                self.timers.extend(timer.map(|time| (time, id)));
            }

            if connection.is_finished() {
                if id.is_initiator {
                    self.used_ports.remove(&connection.header.source_port);
                }
                self.connections.remove(&id);
            }
        }
    }

    /// Returns the time of the earliest timer.
    pub(super) fn next_timer(&self) -> Option<Duration> {
        self.timers.first().map(|(time, _)| *time)
    }
}
