//! A TCP segment, and its encoding as a datagram.

use std::time::Duration;

use bytes::Buf;

/// The maximum payload of a segment. It equals the ten Ethernet frames of Linux's initial congestion window (RFC 6928), which
/// is the most that arrives at once on a new connection.
pub(super) const MAX_PAYLOAD_BYTES: usize = 10 * 1448;

/// The maximum size of an encoded segment.
pub(super) const MAX_SEGMENT_BYTES: usize = HEADER_BYTES + MAX_PAYLOAD_BYTES;

pub(super) const HEADER_BYTES: usize = 2 + 2 * size_of::<u16>() + 5 * size_of::<u64>();

/// Returns whether the readers get a turn after `datagram`. On Linux, they wake up while a large write is arriving.
pub(super) fn ends_piece(datagram: &[u8]) -> bool {
    datagram.len() == MAX_SEGMENT_BYTES
}

/// The purpose of a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Syn,
    SynAck,
    /// An acknowledgment, with or without a payload.
    Data,
    /// The last payload of the sender, which may be empty.
    Fin,
    Reset,
    /// The response to a SYN for a port on which one of turmoil's own sockets listens.
    ForeignListener,
}

/// The kinds, in the order of their codes.
const KINDS: [Kind; 6] = [Kind::Syn, Kind::SynAck, Kind::Data, Kind::Fin, Kind::Reset, Kind::ForeignListener];

/// The header of a segment. Sequence numbers count the bytes of a stream from 0, and the FIN counts as one byte.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Header {
    pub(super) kind: Kind,
    /// The number that the initiator gave the connection. It is never reused, so no end needs the state TIME-WAIT.
    pub(super) serial: u64,
    pub(super) is_from_initiator: bool,
    pub(super) source_port: u16,
    pub(super) destination_port: u16,
    /// The sequence number of the first byte of the payload.
    pub(super) sequence: u64,
    pub(super) ack: Ack,
    pub(super) sent_at: Duration,
}

/// The state of the receiver at the host that sends a segment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Ack {
    /// The next sequence number that the receiver expects.
    pub(super) sequence: u64,
    /// Whether a later segment has arrived, which replaces selective acknowledgments.
    pub(super) has_gap: bool,
    /// Whether the receive buffer is full, which replaces the window.
    pub(super) is_full: bool,
    /// The time that the last accepted segment took to arrive, which replaces the echo of a timestamp (RFC 7323).
    pub(super) transit_time: Duration,
}

impl Header {
    /// Returns the header of a response that needs no connection.
    pub(super) fn response(&self, kind: Kind) -> Header {
        Header {
            kind,
            is_from_initiator: !self.is_from_initiator,
            source_port: self.destination_port,
            destination_port: self.source_port,
            ..*self
        }
    }

    /// Replaces the contents of `datagram` with this header and `payload`.
    pub(super) fn encode(&self, payload: &[u8], datagram: &mut Vec<u8>) {
        let flags =
            u8::from(self.is_from_initiator) | u8::from(self.ack.has_gap) << 1 | u8::from(self.ack.is_full) << 2;
        let to_micros = |time: Duration| time.as_secs() * 1_000_000 + u64::from(time.subsec_micros());

        datagram.clear();
        datagram.extend_from_slice(&[self.kind as u8, flags]);
        datagram.extend_from_slice(&self.serial.to_be_bytes());
        datagram.extend_from_slice(&self.source_port.to_be_bytes());
        datagram.extend_from_slice(&self.destination_port.to_be_bytes());
        datagram.extend_from_slice(&self.sequence.to_be_bytes());
        datagram.extend_from_slice(&to_micros(self.sent_at).to_be_bytes());
        datagram.extend_from_slice(&self.ack.sequence.to_be_bytes());
        datagram.extend_from_slice(&to_micros(self.ack.transit_time).to_be_bytes());
        datagram.extend_from_slice(payload);
    }

    /// Splits a datagram into its header and its payload. Returns `None` if it is not a segment.
    pub(super) fn decode(datagram: &[u8]) -> Option<(Header, &[u8])> {
        let (mut fields, payload) = datagram.split_at_checked(HEADER_BYTES)?;
        let kind = *KINDS.get(usize::from(fields.get_u8()))?;
        let flags = fields.get_u8();

        let header = Header {
            kind,
            is_from_initiator: flags & 1 != 0,
            serial: fields.get_u64(),
            source_port: fields.get_u16(),
            destination_port: fields.get_u16(),
            sequence: fields.get_u64(),
            sent_at: Duration::from_micros(fields.get_u64()),
            ack: Ack {
                sequence: fields.get_u64(),
                transit_time: Duration::from_micros(fields.get_u64()),
                has_gap: flags & 2 != 0,
                is_full: flags & 4 != 0,
            },
        };
        Some((header, payload))
    }
}
