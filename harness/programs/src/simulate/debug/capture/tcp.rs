//! Turns the segments of simulated connections into TCP packets with consistent sequence numbers.

use std::collections::BTreeMap;
use std::net::SocketAddrV4;
use std::time::Duration;

use netsplit_processes::TappedSegment::{Data, Fin, Reset, Syn, SynAck};
use netsplit_processes::{TappedContent, TappedPacket};

use super::headers::{self, ACK, FIN, MAX_SEGMENT_BYTES, PSH, RST, SYN, TcpHeader};

/// The distance between successive initial sequence numbers. Wireshark needs different numbers to recognize a new
/// connection that reuses a port.
const SEQUENCE_NUMBER_STRIDE: u32 = 0x9e37_79b9;

/// The state of all connections.
#[derive(Default)]
pub(super) struct Connections {
    /// The state of each direction, keyed by source and destination. A later connection replaces the entries.
    directions: BTreeMap<(SocketAddrV4, SocketAddrV4), Direction>,
    last_initial_number: u32,
}

/// The sequence numbers of one direction of a connection.
#[derive(Clone, Copy)]
struct Direction {
    initial: u32,
    /// The first number that has not been sent.
    next_to_send: u32,
    /// The first number that has not arrived.
    next_to_arrive: u32,
    /// The time of the connection's last packet. The times of hosts can differ within a simulation step.
    last_time: Duration,
}

impl Connections {
    /// Passes the time and the bytes of each IP packet that `packet` consists of to `emit`.
    pub(super) fn encode(&mut self, packet: &TappedPacket<'_>, emit: &mut dyn FnMut(Duration, Vec<u8>)) {
        let TappedPacket { time, from, to, content, .. } = *packet;
        if matches!(content, TappedContent::Segment(Syn)) {
            self.open_direction(from, to);
            self.open_direction(to, from);
        }
        let (Some(mut outgoing), Some(mut incoming)) =
            (self.directions.get(&(from, to)).copied(), self.directions.get(&(to, from)).copied())
        else {
            return;
        };
        let (mut sequence_number, segment) = match content {
            TappedContent::Segment(segment) => {
                let sequence_number = outgoing.next_to_send;
                outgoing.next_to_send = advance(sequence_number, segment.sequence_length());
                (sequence_number, Some(segment))
            }
            TappedContent::Retransmission(segment, offset) => (advance(outgoing.next_to_arrive, offset), Some(segment)),
            TappedContent::InjectedReset => (outgoing.next_to_send, Some(Reset)),
            // The response to a SYN acknowledges it, and a reset is never acknowledged.
            TappedContent::Ack(Syn | Reset) | TappedContent::Datagram(_) | TappedContent::PortUnreachable => return,
            TappedContent::Ack(segment) => {
                incoming.next_to_arrive = advance(incoming.next_to_arrive, segment.sequence_length());
                (outgoing.next_to_send, None)
            }
        };
        let is_response_to_syn = matches!(segment, Some(SynAck | Reset)) && incoming.next_to_arrive == incoming.initial;
        incoming.next_to_arrive = advance(incoming.next_to_arrive, usize::from(is_response_to_syn));
        let time = time.max(outgoing.last_time);
        (outgoing.last_time, incoming.last_time) = (time, time);
        self.directions.extend([((from, to), outgoing), ((to, from), incoming)]);

        let mut emit_segment = |flags: u8, payload: &[u8]| {
            let ack_number = if flags & ACK == 0 { 0 } else { incoming.next_to_arrive };
            emit(time, headers::tcp(TcpHeader { from, to, sequence_number, ack_number, flags }, payload));
            sequence_number = advance(sequence_number, payload.len());
        };
        match segment {
            None => emit_segment(ACK, &[]),
            Some(Syn) => emit_segment(SYN, &[]),
            Some(SynAck) => emit_segment(SYN | ACK, &[]),
            Some(Fin) => emit_segment(FIN | ACK, &[]),
            Some(Reset) => emit_segment(RST | ACK, &[]),
            Some(Data(bytes)) => {
                let mut payloads = bytes.chunks(MAX_SEGMENT_BYTES.into());
                while let Some(payload) = payloads.next() {
                    emit_segment(if payloads.len() == 0 { PSH | ACK } else { ACK }, payload);
                }
            }
        }
    }

    fn open_direction(&mut self, from: SocketAddrV4, to: SocketAddrV4) {
        let initial = self.last_initial_number.wrapping_add(SEQUENCE_NUMBER_STRIDE);
        self.last_initial_number = initial;
        let direction =
            Direction { initial, next_to_send: initial, next_to_arrive: initial, last_time: Duration::ZERO };
        self.directions.insert((from, to), direction);
    }
}

fn advance(sequence_number: u32, length: usize) -> u32 {
    sequence_number.wrapping_add(u32::try_from(length).expect("less than 4 GiB are in flight on a connection"))
}
