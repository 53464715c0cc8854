//! The links between hosts, as whoever has a network describes them.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

/// What a host sends to another one.
#[derive(Clone, Copy, Debug)]
pub struct Packet<'a> {
    /// The address of who sends it.
    pub from: SocketAddrV4,
    /// The address of who gets it.
    pub to: SocketAddrV4,
    /// What it is.
    pub kind: PacketKind,
    /// What it carries.
    pub bytes: &'a [u8],
    /// Whether it was lost before, and is sent again.
    pub is_repeated: bool,
}

/// Which packets lose what they carry when they are lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PacketKind {
    /// It opens a connection: SYN.
    Open,
    /// It belongs to one. `dialled` says whether its sender opened the connection.
    Segment {
        /// See there.
        dialled: bool,
    },
    /// It stands for itself, and nobody sends it again.
    Datagram,
}

/// How packets pass from one host to another at some time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Way {
    /// They arrive.
    #[default]
    Open,
    /// They wait until the way is open.
    Held,
    /// They are lost.
    Cut,
}

/// What the links do to packets. A connection survives it, as TCP has it.
pub trait Links {
    /// How long a packet takes that leaves now, once for each copy that arrives; nothing if it is lost.
    fn send(&mut self, now: Duration, packet: &Packet<'_>) -> Vec<Duration>;

    /// How packets pass now.
    fn way(&self, now: Duration, from: Ipv4Addr, to: Ipv4Addr) -> Way;

    /// Whether bytes queue on this way. Then they go in segments of the usual size, so that the first do not wait for the last.
    fn is_narrow(&self, _from: Ipv4Addr, _to: Ipv4Addr) -> bool {
        false
    }

    /// A segment is sent behind one that was lost: it can't arrive before both are sent again.
    fn queued(&mut self, _now: Duration, _packet: &Packet<'_>) {}

    /// A packet has arrived; if it has bytes of a connection, at a socket that is open.
    fn arrived(&mut self, _now: Duration, _packet: &Packet<'_>) {}
}
