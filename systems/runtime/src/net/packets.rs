//! Packets from real programs, which manage their own connections instead of using simulated sockets. These packets are
//! subject to the same link faults as other traffic and appear in the message log.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::conditions::DeliveryOutcome;
use super::message_log::{Connection, MessageEvent};
use super::{Backend, Net};
use crate::sync::Mutex;

/// The state of one direction of a link.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Passage {
    /// Packets are delivered.
    #[default]
    Free,
    /// Packets are held until the link is healed.
    Held,
    /// Packets are dropped.
    Cut,
}

/// A directed link, as a `(sender, receiver)` pair.
type Link = (String, String);

/// The state and additional latency of each link in a run. Clones share the same map.
#[derive(Clone, Debug, Default)]
pub(super) struct LinkStates(Arc<Mutex<BTreeMap<Link, (Passage, Duration)>>>);

impl LinkStates {
    pub(super) fn set(&self, from: &str, to: &str, state: Passage, delay: Duration) {
        let mut states = self.0.lock();
        states.insert((from.to_owned(), to.to_owned()), (state, delay));
    }

    fn get(&self, from: &str, to: &str) -> (Passage, Duration) {
        let states = self.0.lock();
        if states.is_empty() {
            return Default::default();
        }
        states.get(&(from.to_owned(), to.to_owned())).copied().unwrap_or_default()
    }
}

/// A packet from one host to another.
#[derive(Clone, Copy, Debug)]
pub struct Packet<'a> {
    /// The sending host.
    pub from: &'a Arc<str>,
    /// The receiving host.
    pub to: &'a Arc<str>,
    /// The port of the host that opened the connection, and whether that host is the sender. `None` for a packet that
    /// opens a connection.
    pub connection: Option<(u16, bool)>,
    /// The payload.
    pub bytes: &'a [u8],
    /// Whether the packet is a datagram, which is never retransmitted.
    pub is_datagram: bool,
    /// Whether the packet is a retransmission of a lost packet.
    pub is_repeated: bool,
}

impl Packet<'_> {
    fn log_entry(&self, default_event: MessageEvent) -> (Connection, MessageEvent) {
        match self.connection {
            Some((port, is_initiator)) => (Connection { port, is_initiator }, default_event),
            None => (Connection { port: 0, is_initiator: true }, MessageEvent::Connect),
        }
    }
}

impl Net {
    /// Returns the current state of the link from `from` to `to`.
    pub fn link_state(&self, from: &str, to: &str) -> Passage {
        match &self.backend {
            Backend::Simulated { links, .. } => links.link_states().get(from, to).0,
            Backend::Real(_) => Passage::Free,
        }
    }

    /// Returns `true` if the link from `from` to `to` currently has a bandwidth limit.
    pub fn is_throttled(&self, from: &str, to: &str) -> bool {
        matches!(&self.backend, Backend::Simulated { links, .. } if links.is_throttled(from, to))
    }

    /// Sends a packet at simulated time `now` over a link with the given latency. Returns the transit time of each copy
    /// that arrives, or an empty list if the packet is lost. The caller should retransmit a lost packet that belongs to
    /// a connection.
    pub fn send_packet(&self, now: Duration, packet: &Packet<'_>, latency: Duration) -> Vec<Duration> {
        let Backend::Simulated { recorder, links } = &self.backend else { return vec![latency] };
        let Packet { from, to, bytes, .. } = *packet;
        let outcome = if packet.is_datagram {
            links.sample_datagram_outcome(from, to)
        } else if links.loses_segment(from, to) {
            DeliveryOutcome::Lost
        } else {
            DeliveryOutcome::Delivered
        };
        let mut delays = outcome.packet_delays();
        let is_lost = delays.is_empty();
        // Retransmissions are not logged, so the log shows a single send with a late delivery.
        if !packet.is_repeated && (packet.connection.is_none() || packet.is_datagram || !bytes.is_empty()) {
            let event = if is_lost && packet.is_datagram { MessageEvent::Lose } else { MessageEvent::Send };
            let (connection, event) = packet.log_entry(event);
            recorder.record_at(now, from, to, connection, event, bytes);
            recorder.store_full_payload(bytes);
        }
        let (link_state, delay) = links.link_states().get(from, to);
        if is_lost || link_state == Passage::Cut {
            return Vec::new();
        }
        let queue_delay = links
            .enqueue(from, to, bytes.len(), now)
            .map_or(Duration::ZERO, |departure_time| departure_time.saturating_sub(now));
        for transit_time in &mut delays {
            *transit_time += latency + delay + queue_delay;
        }
        delays
    }

    /// Makes the packet visible to faults that are triggered by a message between nodes.
    pub fn expose_to_faults(&self, packet: &Packet<'_>) {
        if let Backend::Simulated { links, .. } = &self.backend {
            links.traffic().record_packet(packet.from, packet.to, packet.bytes.len());
        }
    }

    /// Records the delivery of a packet in the message log.
    pub fn record_packet_arrival(&self, now: Duration, packet: &Packet<'_>) {
        if let Backend::Simulated { recorder, .. } = &self.backend
            && let Some((port, is_initiator)) = packet.connection
            && (packet.is_datagram || !packet.bytes.is_empty())
        {
            let connection = Connection { port, is_initiator };
            recorder.record_at(now, packet.from, packet.to, connection, MessageEvent::Deliver, packet.bytes);
        }
    }
}
