//! Peer discovery and failure detection with heartbeats.
//!
//! A node initially knows only one other node, the seed. Each node sends heartbeats to all nodes that it knows. Every
//! heartbeat and response lists the nodes that its sender knows, so connections are transitive, as in distributed
//! Erlang. A peer is up from its first response, and down after it misses three heartbeats in a row. Only responses
//! count, because an incoming heartbeat does not prove that the peer can receive messages.
//!
//! The `roster` module builds on membership to replicate each node's local state to all other nodes.

pub(crate) mod roster;

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use crate::net::call::CallError;
use crate::net::peers::{Message, Peers};
use crate::node::lifecycle::Lifecycle;
use crate::node::spawn;
use crate::sync::Mutex;

/// The interval between heartbeats to the same peer.
const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(100);

/// The time that a peer has to respond to a heartbeat.
pub const HEARTBEAT_TIMEOUT: Duration = Duration::from_millis(300);

/// A peer is marked as down after it misses this many heartbeats in a row.
const MAX_MISSED_HEARTBEATS: u32 = 3;

/// A heartbeat or the response to a heartbeat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Heartbeat {
    /// All nodes that the sender knows about, including itself.
    pub known: BTreeSet<Arc<str>>,
    /// The sender's incarnation number, which changes when the sender restarts.
    #[serde(rename = "life")]
    pub incarnation: u64,
}

/// A change in a peer's status.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MembershipEvent {
    /// The peer responded for the first time, after being down, or with a new incarnation.
    Up(Arc<str>),
    /// The peer stopped responding, or its previous incarnation ended.
    Down(Arc<str>),
}

/// One node's view of the cluster's membership. Clones share the same view.
#[derive(Clone, Debug)]
pub struct Membership(Arc<Mutex<MembershipView>>);

#[derive(Debug)]
struct MembershipView {
    node_id: Arc<str>,
    incarnation: u64,
    peers: BTreeMap<Arc<str>, PeerStatus>,
    event_sender: mpsc::UnboundedSender<MembershipEvent>,
    /// The source of the member list, if the system follows one.
    lifecycle: Option<Lifecycle>,
}

/// The failure detector's state for one peer.
#[derive(Debug, Default)]
struct PeerStatus {
    /// The incarnation that last responded, or `None` while the peer is down.
    live_incarnation: Option<u64>,
    missed_heartbeats: u32,
}

impl Membership {
    /// Creates the view of a newly started node that knows only `seed_node`. Also returns the receiver for membership
    /// events.
    pub fn new(
        node_id: Arc<str>,
        incarnation: u64,
        seed_node: Arc<str>,
    ) -> (Membership, mpsc::UnboundedReceiver<MembershipEvent>) {
        let (event_sender, events) = mpsc::unbounded_channel();
        let mut view = MembershipView { node_id, incarnation, peers: BTreeMap::new(), event_sender, lifecycle: None };
        view.add_peers([seed_node]);
        (Membership(Arc::new(Mutex::new(view))), events)
    }

    /// Limits the heartbeats to the nodes on the operator's member list. A node that is not on the list sends none.
    #[must_use]
    pub fn among_members(self, lifecycle: Lifecycle) -> Membership {
        self.0.lock().lifecycle = Some(lifecycle);
        self
    }

    /// Sends heartbeats to every known node, including nodes that are discovered later. `send_heartbeat` must send one
    /// heartbeat and wait up to [`HEARTBEAT_TIMEOUT`] for the response.
    pub async fn run_heartbeats<F, Fut>(self, send_heartbeat: F)
    where
        F: Fn(Arc<str>, Heartbeat) -> Fut + Clone + 'static,
        Fut: Future<Output = Result<Heartbeat, CallError>> + 'static,
    {
        let mut monitored_peers = BTreeSet::new();
        loop {
            self.0.lock().add_listed_peers();
            for peer in self.build_heartbeat().known {
                if peer != self.0.lock().node_id && monitored_peers.insert(peer.clone()) {
                    spawn(self.clone().monitor_peer(peer, send_heartbeat.clone()));
                }
            }
            tokio::time::sleep(HEARTBEAT_INTERVAL).await;
        }
    }

    async fn monitor_peer<F, Fut>(self, peer: Arc<str>, send_heartbeat: F)
    where
        F: Fn(Arc<str>, Heartbeat) -> Fut,
        Fut: Future<Output = Result<Heartbeat, CallError>>,
    {
        loop {
            let is_listed = self.0.lock().are_both_listed(&peer);
            let response =
                if is_listed { send_heartbeat(peer.clone(), self.build_heartbeat()).await.ok() } else { None };
            match response {
                Some(response) => self.0.lock().record_response(&peer, response),
                None => self.0.lock().record_missed_heartbeat(&peer),
            }
            tokio::time::sleep(HEARTBEAT_INTERVAL).await;
        }
    }

    /// Like [`Membership::run_heartbeats`], but sends heartbeats over `peers`. `to_request` wraps a heartbeat in a
    /// request, and `from_response` extracts the heartbeat from a response.
    pub async fn run_heartbeats_over<Q: Message, R: Message>(
        self,
        peers: Peers<Q, R>,
        to_request: fn(Heartbeat) -> Q,
        from_response: fn(R) -> Option<Heartbeat>,
    ) {
        let send_heartbeat = move |peer: Arc<str>, heartbeat: Heartbeat| {
            let peers = peers.clone();
            async move {
                let response =
                    peers.request(&peer, to_request(heartbeat), HEARTBEAT_TIMEOUT * peers.timeout_scale()).await?;
                from_response(response)
                    .ok_or_else(|| CallError::Lost(format!("{peer} does not answer a beat with one")))
            }
        };
        self.run_heartbeats(send_heartbeat).await;
    }

    /// Learns the nodes listed in a heartbeat from `from`, and returns the response.
    pub fn handle_heartbeat(&self, from: Arc<str>, heartbeat: Heartbeat) -> Heartbeat {
        self.0.lock().add_peers(heartbeat.known.into_iter().chain([from]));
        self.build_heartbeat()
    }

    /// Returns `true` if `peer` has responded to a recent heartbeat.
    pub fn is_up(&self, peer: &str) -> bool {
        self.incarnation_of(peer).is_some()
    }

    /// Returns the incarnation of `peer` that last responded, or `None` if the peer is down.
    pub fn incarnation_of(&self, peer: &str) -> Option<u64> {
        self.0.lock().peers.get(peer).and_then(|peer| peer.live_incarnation)
    }

    /// Returns the peers that are up, sorted by name.
    pub fn live_peers(&self) -> Vec<Arc<str>> {
        let view = self.0.lock();
        view.peers.iter().filter(|(_, peer)| peer.live_incarnation.is_some()).map(|(name, _)| name.clone()).collect()
    }

    /// Returns all known nodes, including the local node.
    pub fn known_nodes(&self) -> BTreeSet<Arc<str>> {
        let view = self.0.lock();
        view.peers.keys().chain([&view.node_id]).cloned().collect()
    }

    fn build_heartbeat(&self) -> Heartbeat {
        let known_nodes = self.known_nodes();
        Heartbeat { known: known_nodes, incarnation: self.0.lock().incarnation }
    }
}

impl MembershipView {
    fn are_both_listed(&self, peer: &str) -> bool {
        let list = self.lifecycle.as_ref().map(Lifecycle::members);
        list.is_none_or(|list| list.involves(peer) && list.involves(&self.node_id))
    }

    /// Adds the members of a resized cluster, whose seed node may have left.
    fn add_listed_peers(&mut self) {
        if let Some(list) = self.lifecycle.as_ref().map(Lifecycle::members).filter(|list| list.number > 0) {
            self.add_peers(list.members.iter().cloned());
        }
    }

    fn add_peers(&mut self, names: impl IntoIterator<Item = Arc<str>>) {
        for name in names {
            if name != self.node_id {
                self.peers.entry(name).or_default();
            }
        }
    }

    fn record_response(&mut self, name: &Arc<str>, response: Heartbeat) {
        self.add_peers(response.known);
        let peer = self.peers.entry(name.clone()).or_default();
        peer.missed_heartbeats = 0;
        let previous_incarnation = peer.live_incarnation.replace(response.incarnation);
        if previous_incarnation.is_some_and(|incarnation| incarnation != response.incarnation) {
            self.emit_event(MembershipEvent::Down(name.clone()));
        }
        if previous_incarnation != Some(response.incarnation) {
            self.emit_event(MembershipEvent::Up(name.clone()));
        }
    }

    fn record_missed_heartbeat(&mut self, name: &Arc<str>) {
        let Some(peer) = self.peers.get_mut(name) else { return };
        peer.missed_heartbeats += 1;
        if peer.missed_heartbeats >= MAX_MISSED_HEARTBEATS && peer.live_incarnation.take().is_some() {
            self.emit_event(MembershipEvent::Down(name.clone()));
        }
    }

    fn emit_event(&self, event: MembershipEvent) {
        match &event {
            MembershipEvent::Up(node) => tracing::info!("marks {node} as up"),
            MembershipEvent::Down(node) => tracing::info!("marks {node} as down"),
        }
        // Heartbeats continue even if the event receiver has been dropped.
        let _send_result = self.event_sender.send(event);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn heartbeat(known_nodes: &[&str], incarnation: u64) -> Heartbeat {
        Heartbeat { known: known_nodes.iter().map(|&name| name.into()).collect(), incarnation }
    }

    fn new_members() -> (Membership, mpsc::UnboundedReceiver<MembershipEvent>) {
        Membership::new("n3".into(), 1, "n1".into())
    }

    #[test]
    fn joining_node_discovers_peers_transitively() {
        let (members, mut events) = new_members();
        members.0.lock().record_response(&"n1".into(), heartbeat(&["n1", "n2"], 7));
        assert_eq!(members.known_nodes().len(), 3);
        assert_eq!(members.live_peers(), [Arc::from("n1")]);
        assert_eq!(events.try_recv(), Ok(MembershipEvent::Up("n1".into())));
        assert_eq!(members.handle_heartbeat("n4".into(), heartbeat(&["n4", "n5"], 1)).known.len(), 5);
    }

    #[test]
    fn peer_is_down_after_three_missed_heartbeats_and_up_after_a_response() {
        let (members, mut events) = new_members();
        let n1: Arc<str> = "n1".into();
        let respond = || members.0.lock().record_response(&n1, heartbeat(&["n1"], 7));
        respond();
        for _ in 0..2 {
            members.0.lock().record_missed_heartbeat(&n1);
        }
        respond();
        for _ in 0..2 {
            members.0.lock().record_missed_heartbeat(&n1);
        }
        assert!(members.is_up("n1"));
        members.0.lock().record_missed_heartbeat(&n1);
        assert!(!members.is_up("n1"));
        respond();
        let received_events: Vec<MembershipEvent> = std::iter::from_fn(|| events.try_recv().ok()).collect();
        assert_eq!(
            received_events,
            [MembershipEvent::Up(n1.clone()), MembershipEvent::Down(n1.clone()), MembershipEvent::Up(n1.clone())]
        );
    }

    #[test]
    fn detects_a_restart_between_two_heartbeats() {
        let (members, mut events) = new_members();
        let n1: Arc<str> = "n1".into();
        for incarnation in [7, 7, 8] {
            members.0.lock().record_response(&n1, heartbeat(&["n1"], incarnation));
        }
        let received_events: Vec<MembershipEvent> = std::iter::from_fn(|| events.try_recv().ok()).collect();
        assert_eq!(
            received_events,
            [MembershipEvent::Up(n1.clone()), MembershipEvent::Down(n1.clone()), MembershipEvent::Up(n1.clone())]
        );
    }
}
