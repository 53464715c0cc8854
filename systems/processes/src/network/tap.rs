//! Reports each packet of a cluster to an observer, such as a packet capture. Reporting never changes a run.

use std::net::SocketAddrV4;
use std::time::Duration;

use self::TappedSegment::{Data, Fin, Reset, Syn, SynAck};

use super::flow::{Flow, Segment, Side};
use super::{Carrier, Links, OpenConnection, Way};
use crate::End;

/// A function that observes packets.
pub type Tap = fn(&TappedPacket<'_>);

/// A packet that leaves a host.
#[derive(Clone, Copy, Debug)]
pub struct TappedPacket<'a> {
    /// The simulated time at which the packet is sent.
    pub time: Duration,
    /// The source address.
    pub from: SocketAddrV4,
    /// The destination address.
    pub to: SocketAddrV4,
    /// The contents of the packet.
    pub content: TappedContent<'a>,
    /// The number of copies that the link carries, which is 0 if it drops the packet immediately.
    pub copy_count: usize,
}

/// The contents of a [`TappedPacket`].
#[derive(Clone, Copy, Debug)]
pub enum TappedContent<'a> {
    /// The first transmission of a segment.
    Segment(TappedSegment<'a>),
    /// A retransmitted segment, which follows this many sequence numbers that have not arrived either.
    Retransmission(TappedSegment<'a>, usize),
    /// The acknowledgment of a segment that has just arrived at the packet's source.
    Ack(TappedSegment<'a>),
    /// A reset that a fault has forged.
    InjectedReset,
    /// A UDP datagram.
    Datagram(&'a [u8]),
    /// The response to a datagram that no socket accepted.
    PortUnreachable,
}

/// A TCP segment.
#[derive(Clone, Copy, Debug)]
pub enum TappedSegment<'a> {
    /// A connection request.
    Syn,
    /// The acceptance of a connection request.
    SynAck,
    /// Data of any size.
    Data(&'a [u8]),
    /// The end of the sender's data.
    Fin,
    /// The refusal or the abrupt end of a connection.
    Reset,
}

impl TappedSegment<'_> {
    /// Returns the number of sequence numbers that the segment occupies.
    pub fn sequence_length(self) -> usize {
        match self {
            Syn | SynAck | Fin => 1,
            Data(bytes) => bytes.len(),
            Reset => 0,
        }
    }
}

impl Segment {
    pub(super) fn to_tapped(&self) -> TappedSegment<'_> {
        match self {
            Segment::Syn => Syn,
            Segment::SynAck => SynAck,
            Segment::Bytes(bytes) => Data(bytes),
            Segment::Fin => Fin,
            Segment::Refuse(_) | Segment::Reset => Reset,
        }
    }
}

impl Flow {
    /// Reports a packet of this flow. `is_sent` is false if the link drops the packet.
    pub(super) fn report(&self, tap: Option<Tap>, time: Duration, content: TappedContent<'_>, is_sent: bool) {
        let copy_count = usize::from(is_sent && self.forced_way != Way::Cut);
        report(tap, time, (self.local_address, self.remote_address), content, copy_count);
    }

    /// Reports the acknowledgment of a segment of this flow that has arrived.
    pub(super) fn report_ack(&self, tap: Option<Tap>, time: Duration, segment: &Segment, links: &impl Links) {
        let (content, is_sent) = (TappedContent::Ack(segment.to_tapped()), self.can_receive_ack(time, links));
        report(tap, time, (self.remote_address, self.local_address), content, usize::from(is_sent));
    }

    /// Reports a retransmission. The other segments in flight follow the first segment only if the link carries it.
    pub(super) fn report_retransmission(&self, tap: Option<Tap>, time: Duration, is_sent: bool) {
        let segment_count = if is_sent && self.forced_way != Way::Cut && tap.is_some() { usize::MAX } else { 1 };
        let mut offset = 0;
        for in_flight in self.in_flight.iter().take(segment_count) {
            self.report(tap, time, TappedContent::Retransmission(in_flight.segment.to_tapped(), offset), is_sent);
            offset += in_flight.segment.to_tapped().sequence_length();
        }
    }
}

/// Passes a packet to `tap`, if there is one.
pub(crate) fn report(
    tap: Option<Tap>,
    time: Duration,
    (from, to): (SocketAddrV4, SocketAddrV4),
    content: TappedContent<'_>,
    copy_count: usize,
) {
    if let Some(tap) = tap {
        tap(&TappedPacket { time, from, to, content, copy_count });
    }
}

impl Carrier {
    /// Reports every packet between two hosts to `tap` from now on.
    pub fn set_tap(&mut self, tap: Tap) {
        self.tap = Some(tap);
    }

    /// Reports bytes that `end` has sent, but that a fault discards before they reach the carrier.
    pub fn report_discarded_bytes(&self, now: Duration, end: End, bytes: &[u8]) {
        if let Some(flow) = self.flows.get(&Side::Program(end)) {
            flow.report(self.tap, now, TappedContent::Segment(Data(bytes)), false);
        }
    }

    /// Reports the resets that the following call to [`Carrier::reset_connection`] delivers.
    pub fn report_injected_reset(&self, now: Duration, connection: &OpenConnection) {
        for end in [connection.caller_end, connection.server_end] {
            if let Some(flow) = self.flows.get(&Side::Program(end)) {
                report(self.tap, now, (flow.remote_address, flow.local_address), TappedContent::InjectedReset, 1);
            }
        }
    }
}
