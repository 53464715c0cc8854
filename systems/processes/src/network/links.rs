//! The interface through which a network implementation describes the links between hosts.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

/// A packet that one host sends to another.
#[derive(Clone, Copy, Debug)]
pub struct Packet<'a> {
    /// The source address.
    pub from: SocketAddrV4,
    /// The destination address.
    pub to: SocketAddrV4,
    /// The type of the packet.
    pub kind: PacketKind,
    /// The payload.
    pub bytes: &'a [u8],
    /// Whether the packet is a retransmission.
    pub is_repeated: bool,
}

/// The type of a packet, which determines whether it is retransmitted after a loss.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PacketKind {
    /// A connection request (SYN).
    Open,
    /// A segment of a connection.
    Segment {
        /// Whether the sender is the side that opened the connection.
        dialled: bool,
    },
    /// A UDP datagram, which is never retransmitted.
    Datagram,
}

/// The state of the link from one host to another.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Way {
    /// Packets are delivered.
    #[default]
    Open,
    /// Packets are held until the link opens.
    Held,
    /// Packets are dropped.
    Cut,
}

/// Decides how the links between hosts delay, duplicate and drop packets. Connections recover from these faults as TCP
/// does.
pub trait Links {
    /// Returns the latency of each delivered copy of a packet that is sent at `now`. An empty result means that the
    /// packet is lost.
    fn send(&mut self, now: Duration, packet: &Packet<'_>) -> Vec<Duration>;

    /// Returns the state of the link from `from` to `to` at time `now`.
    fn way(&self, now: Duration, from: Ipv4Addr, to: Ipv4Addr) -> Way;

    /// Returns whether the link has limited bandwidth. Data on such a link is split into normal-sized segments, so that
    /// the first bytes do not wait for the last.
    fn is_narrow(&self, _from: Ipv4Addr, _to: Ipv4Addr) -> bool {
        false
    }

    /// Called when a segment is sent behind a lost segment. It cannot arrive until both have been retransmitted.
    fn queued(&mut self, _now: Duration, _packet: &Packet<'_>) {}

    /// Called when a packet arrives. For a packet with connection data, this method is called only if the receiving
    /// socket is open.
    fn arrived(&mut self, _now: Duration, _packet: &Packet<'_>) {}
}
