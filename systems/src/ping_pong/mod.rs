//! `ping-pong`: each node counts its own pings and broadcasts the count, so every node knows the latest count of every
//! other node.
//!
//! A *producer* sends absolute counts, so a lost, duplicated or late message is harmless once a later message arrives.
//! A *consumer* keeps the highest count from each producer. Counts are sent again when a node comes up, and a starting
//! consumer queries every producer. Only a `handover` relays counts. Source: the first part of a training course on
//! distributed Elixir. Together, the counts form a grow-only counter (Shapiro et al. 2011).
//!
//! | Module | Purpose |
//! |---|---|
//! | [`api`], [`client`](netsplit_runtime::clients::ping_pong) | The HTTP API and its client |
//! | `producer`, `consumer` | The two components of a node |
//! | `message` | The requests between nodes, and their replies |
//! | `handover` | Catching up after a join or a new disk, and handing over before leaving |
//! | `variant` | The settings of the variants, and the start of a node |
//! | `catalog` | The guarantees, and the text for listings and reports |

pub mod api;
mod catalog;
mod consumer;
mod handover;
mod message;
mod producer;
mod variant;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use netsplit_runtime::sometimes;
use tokio::sync::mpsc;

use crate::membership::{HEARTBEAT_TIMEOUT, Membership, MembershipEvent};
use crate::net::peers::Peers;
use crate::node::disk::DiskError;
use crate::node::lifecycle::Lifecycle;
use crate::node::monitor::InvariantMonitor;
use crate::node::spawn;
pub(crate) use catalog::PING_PONG_VOLATILE_FLAW;
pub use catalog::{PING_PONG, PING_PONG_DURABLE, PING_PONG_VOLATILE};
use consumer::Consumer;
use message::{Reply, Request};
use producer::Producer;

netsplit_runtime::hooks_of!("ping-pong", "ping-pong-durable");

/// A ping-pong node: its producer, its consumer and its view of the cluster.
#[derive(Clone, Debug)]
struct PingPongNode {
    node_id: Arc<str>,
    producer: Producer,
    consumer: Consumer,
    members: Membership,
    peers: Peers<Request, Reply>,
    monitor: InvariantMonitor,
    lifecycle: Lifecycle,
    /// Whether the node has a new disk, and does not know its own count yet.
    is_catching_up: Arc<AtomicBool>,
}

/// The invariant monitor's label for the ping count, which a producer must keep across restarts.
const PING_COUNT_LABEL: &str = "ping count";

impl PingPongNode {
    /// Counts a ping and returns the new count once the local consumer has recorded it. Peers are notified in the
    /// background.
    async fn ping(&self) -> Result<u64, DiskError> {
        let result = self.record_ping().await;
        for peer in self.members.live_peers() {
            spawn(self.clone().send_count(peer));
        }
        result
    }

    /// Durably increments the producer's count, records it in the local consumer, and returns it.
    async fn record_ping(&self) -> Result<u64, DiskError> {
        let count = self.producer.ping().await?;
        tracing::debug!("has counted ping {count}");
        self.consumer.record_count_in(self.producer.place(), &self.node_id, count).await?;
        Ok(count)
    }

    /// Handles a request from a peer.
    async fn handle_request(&self, from: Arc<str>, request: Request) -> Reply {
        match request {
            Request::Beat(heartbeat) => Reply::Beat(self.members.handle_heartbeat(from, heartbeat)),
            Request::Count(count) => {
                self.monitor.record_acknowledged(&from, PING_COUNT_LABEL, "", (count, 0));
                match self.consumer.record_count(&from, count).await {
                    Ok(()) => Reply::Noted,
                    Err(_) => Reply::Refused,
                }
            }
            Request::AskCount => Reply::Number(self.producer.count()),
            Request::AskTotal => Reply::Number(self.consumer.total()),
            Request::AskAllCounts => Reply::AllCounts(self.consumer.counts()),
            Request::HandOver(counts) => self.consumer.inherit(&counts).await.map_or(Reply::Refused, |()| Reply::Noted),
        }
    }

    /// Exchanges counts with each peer that comes up.
    async fn handle_membership_events(self, mut events: mpsc::UnboundedReceiver<MembershipEvent>) {
        while let Some(event) = events.recv().await {
            if let MembershipEvent::Up(peer) = event {
                spawn(self.clone().send_count(peer.clone()));
                spawn(self.clone().fetch_count(peer));
            }
        }
    }

    /// Sends the producer's count to `peer` until the peer acknowledges the current count or goes down. When the peer
    /// comes back, its `Up` event triggers a new send.
    async fn send_count(self, peer: Arc<str>) {
        if !self.producer.try_begin_send(&peer) {
            tracing::debug!("is already sending to {peer}, and that task will send the new count");
            return;
        }
        while self.members.is_up(&peer) {
            let count = self.producer.count();
            let response =
                self.peers.request(&peer, Request::Count(count), HEARTBEAT_TIMEOUT * self.peers.timeout_scale()).await;
            match response {
                Ok(Reply::Noted) if self.producer.count() == count => break,
                Ok(_) => {}
                Err(_) => {
                    sometimes!("a producer fails to send its count");
                    tokio::time::sleep(HEARTBEAT_TIMEOUT / 3).await;
                }
            }
        }
        self.producer.end_send(&peer);
    }

    /// Queries the producer on `peer` for its count, retrying until the peer responds or goes down.
    async fn fetch_count(self, peer: Arc<str>) {
        while self.members.is_up(&peer) {
            if let Ok(Reply::Number(count)) =
                self.peers.request(&peer, Request::AskCount, HEARTBEAT_TIMEOUT * self.peers.timeout_scale()).await
            {
                if let Err(error) = self.consumer.record_count(&peer, count).await {
                    tracing::warn!("{}: could not save the ping count of {peer}: {error}", self.node_id);
                }
                return;
            }
            sometimes!("a consumer fails to fetch a count");
            tokio::time::sleep(HEARTBEAT_TIMEOUT / 3).await;
        }
    }
}
