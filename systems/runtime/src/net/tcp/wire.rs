//! Carries the segments of one host, as turmoil datagrams to other hosts and through a queue to the host itself. Packet
//! loss strikes here, so it affects every connection alike, including its handshake and its acknowledgments.

use std::collections::VecDeque;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use tokio::time::Instant;
use turmoil::net::{TcpListener, UdpSocket};

use super::segment::{Header, Kind};
use crate::causes::LostSegment;
use crate::net::conditions::LinkConditions;
use crate::net::message_log;

/// The UDP port that carries the segments. It is unassigned, and equals the protocol number of TCP.
const WIRE_PORT: u16 = 6;

/// The latency from a host to itself. Without one, a loop that retries a refused connection would stop the clock.
const LOOPBACK_LATENCY: Duration = Duration::from_millis(1);

/// A host's connection to turmoil's network. It stays open during a crash, so that no segment is missed.
pub(super) struct Wire {
    pub(super) socket: Arc<UdpSocket>,
    pub(super) address: IpAddr,
    host: String,
    links: LinkConditions,
    /// The datagrams from this host to itself, with their arrival times and addresses.
    loopback: VecDeque<(Duration, IpAddr, Vec<u8>)>,
    /// The buffer in which each datagram is encoded.
    datagram: Vec<u8>,
    /// The time at which the host's current tokio runtime started, on that runtime's clock and on the simulation's.
    boot_time: (Instant, Duration),
}

impl Wire {
    /// Opens the wire of the current host.
    pub(super) fn open(host: &str, links: LinkConditions) -> Wire {
        let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, WIRE_PORT)).now_or_never().and_then(Result::ok);
        Wire {
            socket: Arc::new(socket.expect("the kernel starts before the process, and binding does not wait")),
            address: turmoil::lookup(host),
            host: host.to_owned(),
            links,
            loopback: VecDeque::new(),
            datagram: Vec::new(),
            boot_time: (Instant::now(), message_log::now()),
        }
    }

    /// Switches to the clock of the host's new tokio runtime.
    pub(super) fn restart_clock(&mut self) {
        self.boot_time = (Instant::now(), message_log::now());
    }

    /// Returns the simulated time. This costs a fraction of turmoil's own function.
    pub(super) fn now(&self) -> Duration {
        self.boot_time.1 + self.boot_time.0.elapsed()
    }

    /// Sends a segment. Returns `false` if no host has the address.
    pub(super) fn send(&mut self, now: Duration, address: IpAddr, header: &Header, payload: &[u8]) -> bool {
        header.encode(payload, &mut self.datagram);
        if address == self.address || address.is_loopback() || address.is_unspecified() {
            self.loopback.push_back((now + LOOPBACK_LATENCY, address, self.datagram.clone()));
            return true;
        }
        self.loses(now, address, header, payload)
            || self.socket.try_send_to(&self.datagram, (address, WIRE_PORT)).is_ok()
    }

    /// Randomly decides whether the link to `address` loses a segment.
    fn loses(&self, now: Duration, address: IpAddr, header: &Header, payload: &[u8]) -> bool {
        if !self.links.has_conditions() {
            return false;
        }
        let Some(peer) = turmoil::reverse_lookup(address) else { return false };
        if !self.links.loses_segment(&self.host, &peer) {
            return false;
        }

        // Reports explain late messages with these records. A lost acknowledgment of data delays no message.
        let port = match header.kind {
            Kind::Syn | Kind::SynAck => 0,
            _ if payload.is_empty() => return true,
            _ if header.is_from_initiator => header.source_port,
            _ => header.destination_port,
        };
        let connection = (port, header.is_from_initiator);
        self.links.record_lost_segment(LostSegment { at: now, from: self.host.clone(), to: peer, connection });
        true
    }

    /// Responds to a segment that no socket takes.
    pub(super) fn reject(&mut self, now: Duration, source: IpAddr, header: &Header) {
        let kind = match header.kind {
            Kind::Reset | Kind::ForeignListener => return,
            Kind::Syn if has_foreign_listener(header.destination_port) => Kind::ForeignListener,
            Kind::Syn | Kind::SynAck | Kind::Data | Kind::Fin => Kind::Reset,
        };
        self.send(now, source, &header.response(kind), &[]);
    }

    /// Returns the time at which the next datagram from this host to itself arrives.
    pub(super) fn next_loopback_time(&self) -> Option<Duration> {
        self.loopback.front().map(|(arrival_time, ..)| *arrival_time)
    }

    /// Takes a datagram from this host to itself that has arrived by `now`, with its address.
    pub(super) fn receive_loopback(&mut self, now: Duration) -> Option<(IpAddr, Vec<u8>)> {
        if now < self.next_loopback_time()? {
            return None;
        }
        self.loopback.pop_front().map(|(_, address, datagram)| (address, datagram))
    }

    /// Discards the datagrams that have arrived. turmoil keeps those for a machine without power until it restarts.
    pub(super) fn discard_datagrams(&mut self) {
        self.loopback.clear();
        while self.socket.try_recv(&mut []).is_ok() {}
    }
}

/// Returns whether one of turmoil's own sockets listens on `port` of the current host.
fn has_foreign_listener(port: u16) -> bool {
    matches!(TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)).now_or_never(), Some(Err(_)))
}
