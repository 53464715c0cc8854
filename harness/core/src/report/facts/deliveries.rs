//! Matches the sends in a message log with their deliveries.
//!
//! The log records only the bytes that were sent and the bytes that were delivered. A connection preserves byte order, so a
//! message has arrived once all bytes up to its end have been delivered.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::num::NonZeroU32;
use std::time::Duration;

use netsplit_runtime::net::message_log::{Message, MessageEvent};

/// The arrival of each message in a log. A message is identified by its position in the log.
pub(super) struct Deliveries<'l> {
    log: &'l [Message],
    /// The position of the delivery that completed each send.
    completions: Vec<Option<NonZeroU32>>,
    without_send: BTreeSet<usize>,
}

/// A message that has not been delivered in full.
struct InFlight {
    position: usize,
    remaining_bytes: u32,
}

impl<'l> Deliveries<'l> {
    pub(super) fn new(log: &'l [Message]) -> Deliveries<'l> {
        let mut deliveries = Deliveries { log, completions: vec![None; log.len()], without_send: BTreeSet::new() };
        let mut queues: BTreeMap<_, VecDeque<InFlight>> = BTreeMap::new();
        for (position, message) in log.iter().enumerate() {
            let queue = queues.entry((message.from, message.to, message.port, message.dialled)).or_default();
            match message.what {
                MessageEvent::Connect | MessageEvent::Lose => {}
                MessageEvent::Send => queue.push_back(InFlight { position, remaining_bytes: message.size_bytes }),
                MessageEvent::Deliver if queue.is_empty() => {
                    deliveries.without_send.insert(position);
                }
                MessageEvent::Deliver => deliveries.apply(position, queue),
            }
        }
        deliveries
    }

    /// Subtracts a delivery's bytes from the queued messages, and records the arrival of each one that is now complete.
    fn apply(&mut self, position: usize, queue: &mut VecDeque<InFlight>) {
        let mut delivered_bytes = self.log[position].size_bytes;
        while let Some(first) = queue.front_mut() {
            if first.remaining_bytes > delivered_bytes {
                first.remaining_bytes -= delivered_bytes;
                return;
            }
            delivered_bytes -= first.remaining_bytes;
            self.completions[first.position] = u32::try_from(position).ok().and_then(NonZeroU32::new);
            queue.pop_front();
        }
    }

    /// Returns the time at which the last byte of a send was delivered.
    pub(super) fn arrival_time(&self, position: usize) -> Option<Duration> {
        Some(self.log[self.completions[position]?.get() as usize].time())
    }

    /// Returns whether the log has no send for the bytes of a delivery, and therefore lacks a part of the stream.
    pub(super) fn lacks_send(&self, position: usize) -> bool {
        self.without_send.contains(&position)
    }
}
