//! Packets that no simulated socket carries: those of real programs, whose connections are their own. Links do to them what they do to
//! all others, and the record shows them.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use super::conditions::Fate;
use super::datagram::OVERTAKEN;
use super::message_log::{Connection, MessageEvent};
use super::{Net, World};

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
pub(super) struct Passages(Arc<Mutex<BTreeMap<Link, (Passage, Duration)>>>);

impl Passages {
    pub(super) fn set(&self, from: &str, to: &str, passage: Passage, delay: Duration) {
        let mut passages = self.0.lock().expect("the mutex is not poisoned");
        passages.insert((from.to_owned(), to.to_owned()), (passage, delay));
    }

    fn get(&self, from: &str, to: &str) -> (Passage, Duration) {
        let passages = self.0.lock().expect("the mutex is not poisoned");
        if passages.is_empty() {
            return Default::default();
        }
        passages.get(&(from.to_owned(), to.to_owned())).copied().unwrap_or_default()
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
    fn event(&self, otherwise: MessageEvent) -> (Connection, MessageEvent) {
        match self.connection {
            Some((port, dialled)) => (Connection { port, dialled }, otherwise),
            None => (Connection { port: 0, dialled: true }, MessageEvent::Connect),
        }
    }
}

impl Net {
    /// How packets pass now from one host to another.
    pub fn passage(&self, from: &str, to: &str) -> Passage {
        match &self.world {
            World::Simulated { links, .. } => links.passages().get(from, to).0,
            World::Real(_) => Passage::Free,
        }
    }

    /// Whether bytes from one host to another queue now, since the link carries few a second.
    pub fn is_narrow(&self, from: &str, to: &str) -> bool {
        matches!(&self.world, World::Simulated { links, .. } if links.is_narrow(from, to))
    }

    /// Sends a packet over a link of this latency, at this time of the run: how long it takes, once for each copy that arrives. One that
    /// belongs to a connection and is lost should be sent again.
    pub fn send_packet(&self, now: Duration, packet: &Packet<'_>, latency: Duration) -> Vec<Duration> {
        let World::Simulated { recorder, links } = &self.world else { return vec![latency] };
        let Packet { from, to, bytes, .. } = *packet;
        let fate = if packet.is_datagram {
            links.fate(from, to)
        } else if links.retransmits(from, to) {
            Fate::Lost
        } else {
            Fate::Delivered
        };
        let is_lost = matches!(fate, Fate::Lost | Fate::Damaged(_));
        // What a connection sends again was sent once, and arrives late.
        if !packet.is_repeated && (packet.connection.is_none() || packet.is_datagram || !bytes.is_empty()) {
            let event = if is_lost && packet.is_datagram { MessageEvent::Lose } else { MessageEvent::Send };
            let (connection, event) = packet.event(event);
            recorder.note_at(now, from, to, connection, event, bytes);
            recorder.keep_whole(bytes);
        }
        let (passage, delay) = links.passages().get(from, to);
        if is_lost || passage == Passage::Cut {
            return Vec::new();
        }
        let queue = links.queue(from, to, bytes.len(), now).map_or(Duration::ZERO, |leaves| leaves.saturating_sub(now));
        let takes = latency + delay + queue;
        match fate {
            Fate::Doubled => vec![takes; 2],
            Fate::Overtaken => vec![takes + OVERTAKEN],
            Fate::Delayed(late) => vec![takes + late],
            Fate::Echoed(late) => vec![takes, takes + late],
            _ => vec![takes],
        }
    }

    /// Lets faults that wait for a message between nodes aim at this one.
    pub fn expose_to_faults(&self, packet: &Packet<'_>) {
        if let World::Simulated { links, .. } = &self.world {
            links.traffic().note_packet(packet.from, packet.to, packet.bytes.len());
        }
    }

    /// Notes that a packet arrived.
    pub fn packet_arrived(&self, now: Duration, packet: &Packet<'_>) {
        if let World::Simulated { recorder, .. } = &self.world
            && let Some((port, dialled)) = packet.connection
            && (packet.is_datagram || !packet.bytes.is_empty())
        {
            let connection = Connection { port, dialled };
            recorder.note_at(now, packet.from, packet.to, connection, MessageEvent::Deliver, packet.bytes);
        }
    }
}
