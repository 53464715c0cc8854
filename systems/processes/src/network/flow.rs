//! What one side of a connection sends, in order.

use std::collections::VecDeque;
use std::net::SocketAddrV4;
use std::time::Duration;

use super::{Client, Links, Packet, PacketKind, Way};
use crate::{End, Refusal};

/// Who holds one end of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Side {
    Program(End),
    Client(Client),
    /// A machine itself, which answers what goes to none of its sockets.
    Machine(u64),
}

/// What a side sends.
#[derive(Clone, Debug)]
pub(super) enum Segment {
    Open,
    /// The answer to that.
    Accept,
    Refuse(Refusal),
    Bytes(Vec<u8>),
    Finish,
    Reset,
}

/// What one side of a connection sends.
#[derive(Debug)]
pub(super) struct Flow {
    pub(super) local: SocketAddrV4,
    pub(super) remote: SocketAddrV4,
    /// It opened the connection.
    is_initiator: bool,
    /// The connection stands.
    pub(super) is_established: bool,
    /// Its last segment has arrived.
    pub(super) is_finished: bool,
    pub(super) peer: Option<Side>,
    /// What has not arrived, in order.
    pub(super) in_flight: VecDeque<InFlightSegment>,
    /// How often the first of them was lost. Those behind it wait.
    pub(super) loss_count: u32,
    /// When the earliest was sent that arrived, and whose acknowledgement was lost.
    pub(super) unacknowledged_since: Option<Duration>,
    /// When the other side was last heard of.
    pub(super) last_received_at: Duration,
}

#[derive(Debug)]
pub(super) struct InFlightSegment {
    pub(super) sent_at: Duration,
    /// `None` if it has to be sent again.
    pub(super) arrives_at: Option<Duration>,
    pub(super) segment: Segment,
}

impl Flow {
    /// One that opens a connection, which has no peer yet, or one that answers.
    pub(super) fn new(now: Duration, local: SocketAddrV4, remote: SocketAddrV4, peer: Option<Side>) -> Flow {
        let is_responder = peer.is_some();
        Flow {
            local,
            remote,
            is_initiator: !is_responder,
            is_established: is_responder,
            is_finished: false,
            peer,
            in_flight: VecDeque::new(),
            loss_count: 0,
            unacknowledged_since: None,
            last_received_at: now,
        }
    }

    pub(super) fn packet<'a>(&self, segment: &'a Segment) -> Packet<'a> {
        let (kind, bytes) = match segment {
            Segment::Open => (PacketKind::Open, &[][..]),
            Segment::Bytes(bytes) => (PacketKind::Segment { dialled: self.is_initiator }, &bytes[..]),
            _ => (PacketKind::Segment { dialled: self.is_initiator }, &[][..]),
        };
        Packet { from: self.local, to: self.remote, kind, bytes, is_repeated: self.loss_count > 0 }
    }

    /// When a segment arrives that leaves now, after those before it; `None` if it is lost.
    pub(super) fn transmit(&self, now: Duration, segment: &Segment, links: &mut impl Links) -> Option<Duration> {
        let latency = links.send(now, &self.packet(segment)).into_iter().min()?;
        let last = self.in_flight.back().and_then(|sent| sent.arrives_at);
        Some(last.map_or(now + latency, |last| last.max(now + latency)))
    }

    /// Whether something arrives by now.
    pub(super) fn has_due_segment(&self, now: Duration) -> bool {
        self.in_flight.front().and_then(|sent| sent.arrives_at).is_some_and(|at| at <= now)
    }

    /// Whether an acknowledgement comes back now.
    pub(super) fn can_receive_ack(&self, now: Duration, links: &impl Links) -> bool {
        links.way(now, *self.remote.ip(), *self.local.ip()) != Way::Cut
    }
}
