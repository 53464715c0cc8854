//! Packets that no simulated socket carries: those of real programs, whose connections are their own. Links do to them what they do to
//! all others, and the record shows them.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use super::conditions::DeliveryOutcome;
use super::datagram::REORDER_DELAY;
use super::message_log::{Connection, MessageEvent};
use super::{Backend, Net};

/// How what is sent on a link passes in one direction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Passage {
    /// It arrives.
    #[default]
    Free,
    /// It waits until the link is healed.
    Held,
    /// It is lost.
    Cut,
}

/// The sender and the receiver.
type Link = (String, String);

/// The passages of a run with what they add to the latency, by sender and receiver; clones are the same.
#[derive(Clone, Debug, Default)]
pub(super) struct LinkStates(Arc<Mutex<BTreeMap<Link, (Passage, Duration)>>>);

impl LinkStates {
    pub(super) fn set(&self, from: &str, to: &str, state: Passage, delay: Duration) {
        let mut states = self.0.lock().expect("the mutex is not poisoned");
        states.insert((from.to_owned(), to.to_owned()), (state, delay));
    }

    fn get(&self, from: &str, to: &str) -> (Passage, Duration) {
        let states = self.0.lock().expect("the mutex is not poisoned");
        if states.is_empty() {
            return Default::default();
        }
        states.get(&(from.to_owned(), to.to_owned())).copied().unwrap_or_default()
    }
}

/// What a host sends to another one.
#[derive(Clone, Copy, Debug)]
pub struct Packet<'a> {
    /// The host that sends it.
    pub from: &'a Arc<str>,
    /// The host that gets it.
    pub to: &'a Arc<str>,
    /// The port of the side that opened the connection, and whether that is the sender; `None` for what opens one.
    pub connection: Option<(u16, bool)>,
    /// What it says.
    pub bytes: &'a [u8],
    /// Nobody sends it again.
    pub is_datagram: bool,
    /// It was lost before, and is sent again.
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
    /// How packets pass now from one host to another.
    pub fn link_state(&self, from: &str, to: &str) -> Passage {
        match &self.backend {
            Backend::Simulated { links, .. } => links.link_states().get(from, to).0,
            Backend::Real(_) => Passage::Free,
        }
    }

    /// Whether bytes from one host to another queue now, since the link carries few a second.
    pub fn is_throttled(&self, from: &str, to: &str) -> bool {
        matches!(&self.backend, Backend::Simulated { links, .. } if links.is_throttled(from, to))
    }

    /// Sends a packet over a link of this latency, at this time of the run: how long it takes, once for each copy that arrives. One that
    /// belongs to a connection and is lost should be sent again.
    pub fn send_packet(&self, now: Duration, packet: &Packet<'_>, latency: Duration) -> Vec<Duration> {
        let Backend::Simulated { recorder, links } = &self.backend else { return vec![latency] };
        let Packet { from, to, bytes, .. } = *packet;
        let outcome = if packet.is_datagram {
            links.outcome(from, to)
        } else if links.sample_retransmission(from, to) {
            DeliveryOutcome::Lost
        } else {
            DeliveryOutcome::Delivered
        };
        let is_lost = matches!(outcome, DeliveryOutcome::Lost | DeliveryOutcome::Corrupted(_));
        // What a connection sends again was sent once, and arrives late.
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
        let transit_time = latency + delay + queue_delay;
        match outcome {
            DeliveryOutcome::Duplicated => vec![transit_time; 2],
            DeliveryOutcome::Reordered => vec![transit_time + REORDER_DELAY],
            DeliveryOutcome::Delayed(extra_delay) => vec![transit_time + extra_delay],
            DeliveryOutcome::Echoed(extra_delay) => vec![transit_time, transit_time + extra_delay],
            _ => vec![transit_time],
        }
    }

    /// Lets faults that wait for a message between nodes aim at this one.
    pub fn expose_to_faults(&self, packet: &Packet<'_>) {
        if let Backend::Simulated { links, .. } = &self.backend {
            links.traffic().record_packet(packet.from, packet.to, packet.bytes.len());
        }
    }

    /// Notes that a packet arrived.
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
