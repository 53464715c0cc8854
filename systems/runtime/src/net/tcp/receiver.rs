//! The receiving direction of a connection, which puts segments in order and acknowledges them.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::{Buf, BytesMut};
use tokio::io::ReadBuf;

use super::segment::{Ack, Header, Kind, MAX_PAYLOAD_BYTES};

/// The size of the receive buffer. See `tcp_rmem` in `tcp(7)`.
const BUFFER_BYTES: usize = 6 << 20;

/// An acknowledgment waits one or two of these periods for a segment that can carry it. The connections of a host thereby
/// share their timer.
const ACK_PERIOD_MS: u64 = 50;

/// The bytes that have arrived and that the application has not read.
#[derive(Debug, Default)]
pub(super) struct Receiver {
    unread: BytesMut,
    /// The next sequence number that is expected.
    next: u64,
    /// The payloads that arrived after a gap, by sequence number.
    early: BTreeMap<u64, Vec<u8>>,
    /// The sequence number of the peer's FIN, once it is known.
    fin: Option<u64>,
    /// The time that the last accepted segment took to arrive.
    transit_time: Duration,
    /// The time at which an acknowledgment must be sent.
    pub(super) ack_at: Option<Duration>,
}

impl Receiver {
    /// Returns whether a segment has bytes that have not arrived before.
    pub(super) fn has_new_bytes(&self, header: &Header, payload: &[u8]) -> bool {
        !payload.is_empty() && header.sequence + payload.len() as u64 > self.next
    }

    /// Takes the payload and the FIN of a segment.
    pub(super) fn receive(&mut self, now: Duration, header: &Header, payload: &[u8]) {
        if payload.is_empty() && header.kind != Kind::Fin {
            return;
        }

        let is_routine = header.kind == Kind::Data
            && header.sequence == self.next
            && payload.len() < MAX_PAYLOAD_BYTES
            && self.early.is_empty()
            && !self.is_full();
        let ack_at = if is_routine { delayed_ack_time(now) } else { now };
        self.ack_at = Some(self.ack_at.map_or(ack_at, |time| time.min(ack_at)));
        if self.is_full() {
            return;
        }

        if header.kind == Kind::Fin {
            self.fin = Some(header.sequence + payload.len() as u64);
        }
        if header.sequence > self.next {
            self.early.entry(header.sequence).or_insert_with(|| payload.to_vec());
            return;
        }

        self.transit_time = now.saturating_sub(header.sent_at);
        self.append(header.sequence, payload);
        while let Some(entry) = self.early.first_entry().filter(|entry| *entry.key() <= self.next) {
            let (sequence, payload) = entry.remove_entry();
            self.append(sequence, &payload);
        }
    }

    /// Appends the new part of a payload that starts at or before the next expected byte.
    fn append(&mut self, sequence: u64, payload: &[u8]) {
        let known_count = usize::try_from(self.next - sequence).unwrap_or(usize::MAX);
        let new_bytes = payload.get(known_count..).unwrap_or_default();
        self.unread.extend_from_slice(new_bytes);
        self.next += new_bytes.len() as u64;
    }

    /// Moves unread bytes to `buffer`. The peer learns at once that a full buffer has room again.
    pub(super) fn read(&mut self, buffer: &mut ReadBuf<'_>) {
        let was_full = self.is_full();
        let count = self.unread.len().min(buffer.remaining());
        buffer.put_slice(&self.unread[..count]);
        self.unread.advance(count);

        if was_full && !self.is_full() {
            self.ack_at = Some(Duration::ZERO);
        }
    }

    pub(super) fn has_unread_bytes(&self) -> bool {
        !self.unread.is_empty()
    }

    /// Returns whether the FIN and everything before it have arrived.
    pub(super) fn is_finished(&self) -> bool {
        self.fin == Some(self.next)
    }

    fn is_full(&self) -> bool {
        self.unread.len() >= BUFFER_BYTES
    }

    /// Returns the acknowledgment for an outgoing segment.
    pub(super) fn ack(&self) -> Ack {
        Ack {
            sequence: self.next + u64::from(self.is_finished()),
            has_gap: !self.early.is_empty(),
            is_full: self.is_full(),
            transit_time: self.transit_time,
        }
    }
}

fn delayed_ack_time(now: Duration) -> Duration {
    let now_ms = now.as_secs() * 1000 + u64::from(now.subsec_millis());
    Duration::from_millis((now_ms / ACK_PERIOD_MS + 2) * ACK_PERIOD_MS)
}
