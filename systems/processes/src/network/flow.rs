//! The state of one direction of a connection: the ordered segments that one side sends.

use std::collections::VecDeque;
use std::net::SocketAddrV4;
use std::time::Duration;

use super::{Client, Hosts, Links, Packet, PacketKind, Way};
use crate::{End, Refusal};

/// The owner of one end of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Side {
    Program(End),
    Client(Client),
    /// A machine's kernel, which responds to segments that match none of its sockets.
    Kernel(u64),
}

impl Side {
    /// Returns the `TCP_USER_TIMEOUT` that the program on this side has set.
    pub(super) fn user_timeout(self, hosts: &impl Hosts) -> Option<Duration> {
        let Side::Program(end) = self else { return None };
        hosts.timeouts(end).unacknowledged
    }
}

/// A simplified TCP segment.
#[derive(Clone, Debug)]
pub(super) enum Segment {
    /// Requests a connection (SYN).
    Syn,
    /// Accepts a connection request (SYN-ACK).
    SynAck,
    /// Rejects a connection request.
    Refuse(Refusal),
    Bytes(Vec<u8>),
    Fin,
    Reset,
}

/// The sending state of one side of a connection.
#[derive(Debug)]
pub(super) struct Flow {
    pub(super) local_address: SocketAddrV4,
    pub(super) remote_address: SocketAddrV4,
    /// Whether this side opened the connection.
    pub(super) is_initiator: bool,
    /// Whether the connection is established.
    pub(super) is_established: bool,
    /// Whether this side's final segment has arrived.
    pub(super) is_finished: bool,
    pub(super) peer: Option<Side>,
    /// The segments that have not arrived yet, in order.
    pub(super) in_flight: VecDeque<InFlightSegment>,
    /// The number of times that the first segment in flight has been lost. Later segments wait behind it.
    pub(super) loss_count: u32,
    /// The send time of the earliest segment that arrived but whose acknowledgment was lost.
    pub(super) unacknowledged_since: Option<Duration>,
    /// The last time that anything was received from the peer.
    pub(super) last_received_at: Duration,
    /// The treatment of this flow's segments by a fault that affects only this connection.
    pub(super) forced_way: Way,
}

/// A segment that has been sent but has not arrived.
#[derive(Debug)]
pub(super) struct InFlightSegment {
    pub(super) sent_at: Duration,
    /// The arrival time, or `None` if the segment must be retransmitted.
    pub(super) arrives_at: Option<Duration>,
    pub(super) segment: Segment,
}

impl Flow {
    /// Creates a flow. `peer` is `None` for the side that opens the connection, and is set for the side that responds.
    pub(super) fn new(now: Duration, local: SocketAddrV4, remote: SocketAddrV4, peer: Option<Side>) -> Flow {
        let is_responder = peer.is_some();
        Flow {
            local_address: local,
            remote_address: remote,
            is_initiator: !is_responder,
            is_established: is_responder,
            is_finished: false,
            peer,
            in_flight: VecDeque::new(),
            loss_count: 0,
            unacknowledged_since: None,
            last_received_at: now,
            forced_way: Way::Open,
        }
    }

    pub(super) fn packet_for<'a>(&self, segment: &'a Segment) -> Packet<'a> {
        let (kind, bytes) = match segment {
            Segment::Syn => (PacketKind::Open, &[][..]),
            Segment::Bytes(bytes) => (PacketKind::Segment { dialled: self.is_initiator }, &bytes[..]),
            _ => (PacketKind::Segment { dialled: self.is_initiator }, &[][..]),
        };
        Packet { from: self.local_address, to: self.remote_address, kind, bytes, is_repeated: self.loss_count > 0 }
    }

    /// Sends a segment over the link and returns its arrival time, or `None` if it is lost. A segment never arrives
    /// before earlier segments.
    pub(super) fn transmit(&self, now: Duration, segment: &Segment, links: &mut impl Links) -> Option<Duration> {
        let latency = links.send(now, &self.packet_for(segment)).into_iter().min()?;
        let previous_arrival = self.in_flight.back().and_then(|in_flight| in_flight.arrives_at);
        Some(previous_arrival.map_or(now + latency, |previous_arrival| previous_arrival.max(now + latency)))
    }

    /// Returns whether the first segment in flight is due at `now`.
    pub(super) fn has_due_segment(&self, now: Duration) -> bool {
        self.in_flight
            .front()
            .and_then(|in_flight| in_flight.arrives_at)
            .is_some_and(|arrival_time| arrival_time <= now)
    }

    /// Returns the state of the path that this flow's segments take at `now`.
    pub(super) fn way(&self, now: Duration, links: &impl Links) -> Way {
        match self.forced_way {
            Way::Open => links.way(now, *self.local_address.ip(), *self.remote_address.ip()),
            forced_way => forced_way,
        }
    }

    /// Returns whether the reverse link can carry an acknowledgment at `now`.
    pub(super) fn can_receive_ack(&self, now: Duration, links: &impl Links) -> bool {
        links.way(now, *self.remote_address.ip(), *self.local_address.ip()) != Way::Cut
    }
}
