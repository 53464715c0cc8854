//! `ping-pong`: every node counts its own pings and tells everybody the count; every node knows the latest count of each.
//!
//! A *producer* sends absolute counts, so that a message that is lost, doubled or late does no harm once a later one has
//! arrived; a *consumer* keeps the highest count of each producer. Counts are sent again when a node comes up, and a
//! consumer that starts asks every producer. Nobody relays. Source: the first part of a training course on distributed
//! Elixir; the counts together are a grow-only counter (Shapiro et al. 2011).
//!
//! | part | what it is |
//! |---|---|
//! | [`api`], [`client`] | the HTTP interface, and the client for it |
//! | `producer`, `consumer` | the two halves of a node |

#[doc(hidden)]
pub mod api;
mod consumer;
mod producer;

#[doc(hidden)]
pub use netsplit_runtime::clients::ping_pong as client;

use std::sync::Arc;

use futures::future::try_join;
use rand::Rng;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use crate::membership::{Event, HEARTBEAT_TIMEOUT, Heartbeat, Members};
use crate::net::http;
use crate::net::peers::{self, Peers};
use crate::node::monitor::InvariantMonitor;
use crate::node::{Node, NodeError, NodeFuture, spawn};
use crate::system::description::{Failure, SystemDescription};
use crate::system::{Claim, Level, MINIMUM, Offer, System};
use consumer::Consumer;
use producer::Producer;

/// The system: a producer's count is durable, a consumer that crashed asks again.
pub const PING_PONG: System = System {
    name: "ping-pong",
    about: "each node counts its pings and broadcasts the count; consumers add up the counts",
    gives_up: "fresh reads: a partitioned consumer returns stale counts",
    source: "training course on distributed Elixir, part 1; Shapiro et al. 2011, grow-only counter",
    offers: &[Offer::Pings],
    redis: None,
    leads: false,
    claims: &[Claim { level: Level::Eventual, under: MINIMUM, weakened: false }],
    story: SystemDescription {
        mechanism: "Each node has a producer and a consumer. The producer stores its ping count on disk and \
                    broadcasts the total. The consumer keeps the highest count from each producer, which makes it a \
                    grow-only counter. Counts are exchanged again whenever a node starts or reconnects.",
        failures: &[],
    },
    start: |node| start(node, Durability { producer: true, consumer: false }),
};

/// The same with consumers that keep their counts on disk.
pub const PING_PONG_DURABLE: System = System {
    name: "ping-pong-durable",
    about: "`ping-pong`, but consumers also store their counts on disk",
    start: |node| start(node, Durability { producer: true, consumer: true }),
    ..PING_PONG
};

/// Weakened: a producer that crashes counts from zero, and what it counts then is hidden behind its old count.
pub const PING_PONG_VOLATILE: System = System {
    name: "ping-pong-volatile",
    about: "`ping-pong`, but producers keep their counts only in memory",
    gives_up: "durability: a producer loses its count when it crashes",
    claims: &[Claim { level: Level::Eventual, under: MINIMUM, weakened: true }],
    story: SystemDescription {
        mechanism: "Each producer counts its pings in memory and broadcasts the total. Each consumer keeps the \
                    highest count from each producer.",
        failures: &[Failure {
            anomalies: &["below-lower-bound", "went-back"],
            steps: &[
                "A producer sends some pings, and the consumers record its count.",
                "[if crash] The producer crashes and starts counting from zero again.",
                "The consumers keep the old, higher count, so the new pings are not counted.",
            ],
            remedy: "Store the producer's count on disk.",
            variant: Some("ping-pong"),
            cost: "One fsync per ping.",
        }],
    },
    start: |node| start(node, Durability { producer: false, consumer: false }),
    ..PING_PONG
};

/// What survives a crash.
#[derive(Clone, Copy, Debug)]
struct Durability {
    producer: bool,
    consumer: bool,
}

/// What nodes ask one another.
#[derive(Debug, Serialize, Deserialize)]
enum Request {
    /// Are you there?
    Beat(Heartbeat),
    /// My producer has sent so many pings.
    Count(u64),
    /// How many pings has your producer sent?
    AskCount,
    /// What is your consumer's total?
    AskTotal,
}

/// What they answer.
#[derive(Debug, Serialize, Deserialize)]
enum Reply {
    Beat(Heartbeat),
    Noted,
    Refused,
    Number(u64),
}

/// A node: its two halves and whom it knows.
#[derive(Clone, Debug)]
struct Pinger {
    node_id: Arc<str>,
    producer: Producer,
    consumer: Consumer,
    members: Members,
    peers: Peers<Request, Reply>,
    monitor: InvariantMonitor,
}

/// What others rely on that a node's disk has, as the monitor names it.
const PING_COUNT_LABEL: &str = "ping count";

fn start(mut node: Node, durability: Durability) -> NodeFuture {
    Box::pin(async move {
        let seed = node.all_nodes().swap_remove(0);
        let (members, events) = Members::new(node.id.clone(), node.rng.random(), seed);
        let pinger = Pinger {
            node_id: node.id.clone(),
            producer: Producer::open(&node.disk, durability.producer)?,
            consumer: Consumer::open(&node.disk, durability.consumer)?,
            members,
            peers: Peers::new(&node),
            monitor: node.board.clone(),
        };
        node.board.check_recovered(&node.id, PING_COUNT_LABEL, |_| Some((pinger.producer.count(), 0)));
        // Its own producer is one of those that a consumer asks when it starts.
        pinger.consumer.record_count(&pinger.node_id, pinger.producer.count()).await?;
        let extract_heartbeat =
            |reply| if let Reply::Beat(extract_heartbeat) = reply { Some(extract_heartbeat) } else { None };
        spawn(pinger.members.clone().run_heartbeats_over(pinger.peers.clone(), Request::Beat, extract_heartbeat));
        spawn(pinger.clone().handle_membership_events(events));
        try_join(pinger.clone().serve(&node), http::serve(&node.net, api::router(pinger))).await.map(|_| ())
    })
}

impl Pinger {
    /// Answers the peers.
    async fn serve(self, node: &Node) -> Result<(), NodeError> {
        let handler = move |from: Arc<str>, request: Request| {
            let pinger = self.clone();
            if let Request::Count(count) = request {
                pinger.monitor.record_acknowledged(&from, PING_COUNT_LABEL, "", (count, 0));
            }
            async move {
                match request {
                    Request::Beat(heartbeat) => Reply::Beat(pinger.members.handle_heartbeat(from, heartbeat)),
                    Request::Count(count) => match pinger.consumer.record_count(&from, count).await {
                        Ok(()) => Reply::Noted,
                        Err(_) => Reply::Refused,
                    },
                    Request::AskCount => Reply::Number(pinger.producer.count()),
                    Request::AskTotal => Reply::Number(pinger.consumer.total()),
                }
            }
        };
        peers::serve(node, handler).await
    }

    /// Whoever comes up is sent this node's count, and asked for its own.
    async fn handle_membership_events(self, mut events: mpsc::UnboundedReceiver<Event>) {
        while let Some(event) = events.recv().await {
            if let Event::Up(peer) = event {
                spawn(self.clone().send_count(peer.clone()));
                spawn(self.clone().fetch_count(peer));
            }
        }
    }

    /// Sends this producer's count to `peer` until it is noted or the node is down; then its return is an event.
    async fn send_count(self, peer: Arc<str>) {
        if !self.producer.try_begin_send(&peer) {
            return;
        }
        while self.members.is_up(&peer) {
            let count = self.producer.count();
            let response = self.peers.request(&peer, Request::Count(count), HEARTBEAT_TIMEOUT).await;
            match response {
                Ok(Reply::Noted) if self.producer.count() == count => break,
                Ok(_) => {}
                Err(_) => tokio::time::sleep(HEARTBEAT_TIMEOUT / 3).await,
            }
        }
        self.producer.end_send(&peer);
    }

    /// Asks the producer of `peer` for its count until it answers or the node is down.
    async fn fetch_count(self, peer: Arc<str>) {
        while self.members.is_up(&peer) {
            if let Ok(Reply::Number(count)) = self.peers.request(&peer, Request::AskCount, HEARTBEAT_TIMEOUT).await {
                if let Err(error) = self.consumer.record_count(&peer, count).await {
                    tracing::warn!("{}: could not save the ping count of {peer}: {error}", self.node_id);
                }
                return;
            }
            tokio::time::sleep(HEARTBEAT_TIMEOUT / 3).await;
        }
    }
}
