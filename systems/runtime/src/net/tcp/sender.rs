//! The sending direction of a connection, which keeps each byte until the peer has acknowledged it.

use std::time::Duration;

use crate::platform::tcp_timers::{MIN_RTO, backoff};
use bytes::{Buf, BytesMut};

use super::segment::{Ack, Kind, MAX_PAYLOAD_BYTES};

/// The size of the send buffer. See `tcp_wmem` in `tcp(7)`.
const BUFFER_BYTES: usize = 4 << 20;

/// The bytes that the application has written, and their retransmission timer.
#[derive(Debug, Default)]
pub(super) struct Sender {
    /// The bytes from `acknowledged` on.
    buffer: BytesMut,
    acknowledged: u64,
    /// The next sequence number to send. A loss moves it back.
    next: u64,
    /// The sequence number of the FIN, once the application has shut this direction down.
    fin: Option<u64>,
    /// The end of the data that was last resent because of a gap. Each gap is filled only once before the timer fires.
    recovery_end: u64,
    is_peer_full: bool,
    /// The smoothed round-trip time.
    pub(super) round_trip: Duration,
    /// The number of times that the timer has fired since the last progress.
    pub(super) retry_count: u32,
    pub(super) retransmit_at: Option<Duration>,
    /// The time since which the peer owes an acknowledgment.
    pub(super) waiting_since: Option<Duration>,
}

/// A part of the stream that is ready to be sent.
pub(super) struct Chunk<'a> {
    pub(super) kind: Kind,
    pub(super) sequence: u64,
    pub(super) payload: &'a [u8],
}

impl Sender {
    /// Appends as many bytes as fit, and returns their number.
    pub(super) fn write(&mut self, bytes: &[u8]) -> usize {
        let count = bytes.len().min(BUFFER_BYTES - self.buffer.len());
        self.buffer.extend_from_slice(&bytes[..count]);
        count
    }

    /// Ends the stream after the bytes that have been written.
    pub(super) fn shut_down(&mut self) {
        self.fin.get_or_insert(self.acknowledged + self.buffer.len() as u64);
    }

    pub(super) fn is_shut_down(&self) -> bool {
        self.fin.is_some()
    }

    /// Returns whether the peer has acknowledged the FIN.
    pub(super) fn is_finished(&self) -> bool {
        self.fin.is_some_and(|fin| self.acknowledged > fin)
    }

    /// Returns the sequence number after everything that the application has written.
    fn end(&self) -> u64 {
        self.fin.map_or(self.acknowledged + self.buffer.len() as u64, |fin| fin + 1)
    }

    /// Handles the acknowledgment in a segment that took `transit_time` to arrive.
    pub(super) fn acknowledge(&mut self, ack: Ack, transit_time: Duration) {
        if ack.sequence < self.acknowledged {
            return;
        }

        if ack.sequence > self.acknowledged {
            let count = usize::try_from(ack.sequence - self.acknowledged).expect("the bytes were in the buffer");
            self.buffer.advance(count.min(self.buffer.len()));
            self.acknowledged = ack.sequence;
            self.next = self.next.max(ack.sequence);
            self.round_trip = (self.round_trip * 7 + ack.transit_time + transit_time) / 8;
            self.stop_timer();
        }

        let was_peer_full = std::mem::replace(&mut self.is_peer_full, ack.is_full);
        if ack.is_full {
            // A peer that responds is alive, however long its application does not read.
            self.waiting_since = None;
        } else if was_peer_full {
            self.next = self.acknowledged;
            self.stop_timer();
        } else if ack.has_gap && self.acknowledged >= self.recovery_end && self.retry_count == 0 {
            self.recovery_end = self.next;
            self.next = self.acknowledged;
        }
    }

    fn stop_timer(&mut self) {
        self.retry_count = 0;
        self.retransmit_at = None;
        self.waiting_since = None;
    }

    /// Returns the next chunk to send at `now`, and keeps the timer running while anything is unacknowledged.
    ///
    /// After a timeout, only the first segment is sent until the peer acknowledges it.
    pub(super) fn next_chunk(&mut self, now: Duration) -> Option<Chunk<'_>> {
        if self.acknowledged == self.end() {
            return None;
        }

        let has_timed_out = self.retransmit_at.take_if(|time| *time <= now).is_some();
        if has_timed_out {
            self.next = self.acknowledged;
            self.retry_count += 1;
        }
        self.retransmit_at.get_or_insert_with(|| now + backoff(self.round_trip + MIN_RTO, self.retry_count));

        if has_timed_out || !self.is_peer_full {
            self.waiting_since.get_or_insert(now);
        }

        let is_held_back = !has_timed_out && (self.retry_count > 0 || self.is_peer_full);
        if is_held_back || self.next == self.end() {
            return None;
        }

        let sequence = self.next;
        let start = usize::try_from(sequence - self.acknowledged).expect("the bytes are in the buffer");
        let end = self.buffer.len().min(start + MAX_PAYLOAD_BYTES);
        let is_last = self.fin.is_some() && end == self.buffer.len();
        self.next += (end - start) as u64 + u64::from(is_last);

        Some(Chunk { kind: if is_last { Kind::Fin } else { Kind::Data }, sequence, payload: &self.buffer[start..end] })
    }
}
