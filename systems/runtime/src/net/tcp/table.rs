//! The connections, listeners and ports of one host. The table routes each segment to its connection.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::ops::RangeInclusive;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use super::connection::{Connection, State};
use super::segment::{Ack, Header, Kind};
use super::wire::Wire;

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
    /// The connections that the next [`Table::transmit_due`] must visit. They are sorted, so the order in which tokio drops the tasks of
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

    /// Returns a connection, and includes it in the next [`Table::transmit_due`].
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

    /// Passes a datagram from `peer` to its socket, or else responds with a reset.
    pub(super) fn receive(&mut self, now: Duration, peer: IpAddr, datagram: &[u8], wire: &mut Wire) {
        let Some((header, payload)) = Header::decode(datagram) else { return };
        let id = ConnectionId { serial: header.serial, is_initiator: !header.is_from_initiator, peer };

        match self.connections.get_mut(&id) {
            Some(connection) if connection.is_silenced => {}
            Some(connection) if matches!(connection.state, State::Handshake | State::Established) => {
                let is_incoming_handshake = connection.state == State::Handshake && !id.is_initiator;
                connection.receive(now, &header, payload);
                if is_incoming_handshake && connection.state == State::Established {
                    self.queue_for_accept(id, header.destination_port);
                }
                self.transmit(now, id, wire);
            }
            None if header.kind == Kind::Syn && self.listeners.contains_key(&header.destination_port) => {
                // A full backlog drops the SYN.
                if self.listeners[&header.destination_port].queue.len() < BACKLOG {
                    self.insert(peer, header.response(Kind::SynAck));
                }
            }
            _ => wire.reject(now, peer, &header),
        }
    }

    fn queue_for_accept(&mut self, id: ConnectionId, port: u16) {
        if let Some(listener) = self.listeners.get_mut(&port) {
            listener.queue.push_back(id);
            listener.wakers.drain(..).for_each(Waker::wake);
        } else if let Some(connection) = self.get(id) {
            connection.abort();
        }
    }

    /// Sends the segments of the connections that have changed or whose timers have expired.
    pub(super) fn transmit_due(&mut self, now: Duration, wire: &mut Wire) {
        while let Some(id) = self.changed.pop_first() {
            self.transmit(now, id, wire);
        }
        while let Some(&(_, id)) = self.timers.first().filter(|(time, _)| *time <= now) {
            self.transmit(now, id, wire);
        }
    }

    /// Sends the due segments of one connection and sets its timer, or removes the connection if it has ended.
    pub(super) fn transmit(&mut self, now: Duration, id: ConnectionId, wire: &mut Wire) {
        let Some(connection) = self.connections.get_mut(&id) else { return };

        let is_silenced = connection.is_silenced;
        let mut is_routable = true;
        connection
            .transmit(now, |header, payload| is_routable = is_silenced || wire.send(now, id.peer, header, payload));
        if !is_routable {
            connection.fail(ErrorKind::HostUnreachable);
        }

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

    /// Returns the next time at which [`Table::transmit_due`] has something to do.
    pub(super) fn next_timer(&self) -> Option<Duration> {
        if self.changed.is_empty() { self.timers.first().map(|(time, _)| *time) } else { Some(Duration::ZERO) }
    }
}
