//! Membership: who the other nodes are, and which of them answer.
//!
//! A node knows one other by name, the seed. Nodes beat to all that they know, and every beat and every answer names all
//! that its sender knows: connecting is transitive, as in Erlang's distribution. A node is up from its first answer, and
//! down when it has missed three beats in a row. Only an answered beat counts: a node that is merely heard may not hear.
//!
//! On it stands `roster`: what every node says of itself, shown at all others.

pub(crate) mod roster;

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

#[doc(hidden)]
pub use crate::compat::in_membership::*;
use crate::net::call::CallError;
use crate::net::peers::{Message, Peers};
use crate::node::spawn;

/// Between two heartbeats to the same node.
const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(100);

/// How long a node has to answer a heartbeat.
pub const HEARTBEAT_TIMEOUT: Duration = Duration::from_millis(300);

/// A node is down when it has missed this many heartbeats in a row.
const MAX_MISSED_HEARTBEATS: u32 = 3;

/// A heartbeat, and the answer to one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Heartbeat {
    /// All nodes that the sender knows, itself among them.
    pub known: BTreeSet<Arc<str>>,
    /// Tells one incarnation of the sender from another.
    #[serde(rename = "life")]
    pub incarnation: u64,
}

/// A change in which nodes answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// The node answers: for the first time, again, or in a new incarnation.
    Up(Arc<str>),
    /// The node does not answer any more.
    Down(Arc<str>),
}

/// One node's view of the cluster; clones are the same.
#[derive(Clone, Debug)]
pub struct Members(Arc<Mutex<View>>);

#[derive(Debug)]
struct View {
    node_id: Arc<str>,
    incarnation: u64,
    peers: BTreeMap<Arc<str>, PeerStatus>,
    event_sender: mpsc::UnboundedSender<Event>,
}

/// What is known of another node.
#[derive(Debug, Default)]
struct PeerStatus {
    /// The incarnation that answers; `None` while it is down.
    live_incarnation: Option<u64>,
    missed_heartbeats: u32,
}

impl Members {
    /// The view of a node that was just started, in this incarnation, and knows only `seed`; and what its monitor hears.
    pub fn new(node_id: Arc<str>, incarnation: u64, seed: Arc<str>) -> (Members, mpsc::UnboundedReceiver<Event>) {
        let (event_sender, events) = mpsc::unbounded_channel();
        let mut view = View { node_id, incarnation, peers: BTreeMap::new(), event_sender };
        view.add_peers([seed]);
        (Members(Arc::new(Mutex::new(view))), events)
    }

    /// Beats to every node that is known, now or later; `send_heartbeat` sends a beat and awaits the answer until
    /// [`HEARTBEAT_TIMEOUT`].
    pub async fn run_heartbeats<F, Fut>(self, send_heartbeat: F)
    where
        F: Fn(Arc<str>, Heartbeat) -> Fut + Clone + 'static,
        Fut: Future<Output = Result<Heartbeat, CallError>> + 'static,
    {
        let mut monitored_peers = BTreeSet::new();
        loop {
            for peer in self.build_heartbeat().known {
                if peer != self.view().node_id && monitored_peers.insert(peer.clone()) {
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
            match send_heartbeat(peer.clone(), self.build_heartbeat()).await {
                Ok(response) => self.view().record_response(&peer, response),
                Err(_) => self.view().record_missed_heartbeat(&peer),
            }
            tokio::time::sleep(HEARTBEAT_INTERVAL).await;
        }
    }

    /// The same through links whose requests hold a beat among others.
    pub async fn run_heartbeats_over<Q: Message, R: Message>(
        self,
        peers: Peers<Q, R>,
        to_request: fn(Heartbeat) -> Q,
        from_response: fn(R) -> Option<Heartbeat>,
    ) {
        let send_heartbeat = move |peer: Arc<str>, heartbeat: Heartbeat| {
            let peers = peers.clone();
            async move {
                let response = peers.request(&peer, to_request(heartbeat), HEARTBEAT_TIMEOUT).await?;
                from_response(response)
                    .ok_or_else(|| CallError::Lost(format!("{peer} does not answer a beat with one")))
            }
        };
        self.run_heartbeats(send_heartbeat).await;
    }

    /// Takes note of a beat from `from`, and answers it.
    pub fn handle_heartbeat(&self, from: Arc<str>, heartbeat: Heartbeat) -> Heartbeat {
        self.view().add_peers(heartbeat.known.into_iter().chain([from]));
        self.build_heartbeat()
    }

    /// Whether `peer` answered lately.
    pub fn is_up(&self, peer: &str) -> bool {
        self.incarnation_of(peer).is_some()
    }

    /// The incarnation of `peer` that answered lately.
    pub fn incarnation_of(&self, peer: &str) -> Option<u64> {
        self.view().peers.get(peer).and_then(|peer| peer.live_incarnation)
    }

    /// The others that answered lately, in the order of their names.
    pub fn live_peers(&self) -> Vec<Arc<str>> {
        let view = self.view();
        view.peers.iter().filter(|(_, peer)| peer.live_incarnation.is_some()).map(|(name, _)| name.clone()).collect()
    }

    /// All nodes that are known, itself among them.
    pub fn known_nodes(&self) -> BTreeSet<Arc<str>> {
        let view = self.view();
        view.peers.keys().chain([&view.node_id]).cloned().collect()
    }

    fn build_heartbeat(&self) -> Heartbeat {
        let known_nodes = self.known_nodes();
        Heartbeat { known: known_nodes, incarnation: self.view().incarnation }
    }

    fn view(&self) -> MutexGuard<'_, View> {
        self.0.lock().expect("the mutex is not poisoned")
    }
}

impl View {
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
            self.emit_event(Event::Down(name.clone()));
        }
        if previous_incarnation != Some(response.incarnation) {
            self.emit_event(Event::Up(name.clone()));
        }
    }

    fn record_missed_heartbeat(&mut self, name: &Arc<str>) {
        let Some(peer) = self.peers.get_mut(name) else { return };
        peer.missed_heartbeats += 1;
        if peer.missed_heartbeats >= MAX_MISSED_HEARTBEATS && peer.live_incarnation.take().is_some() {
            self.emit_event(Event::Down(name.clone()));
        }
    }

    fn emit_event(&self, event: Event) {
        match &event {
            Event::Up(node) => tracing::info!("marks {node} as up"),
            Event::Down(node) => tracing::info!("marks {node} as down"),
        }
        // A monitor that nobody listens to is no reason to stop beating.
        let _send_result = self.event_sender.send(event);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn heartbeat(known_nodes: &[&str], incarnation: u64) -> Heartbeat {
        Heartbeat { known: known_nodes.iter().map(|&name| name.into()).collect(), incarnation }
    }

    fn new_members() -> (Members, mpsc::UnboundedReceiver<Event>) {
        Members::new("n3".into(), 1, "n1".into())
    }

    #[test]
    fn joining_node_discovers_peers_transitively() {
        let (members, mut events) = new_members();
        members.view().record_response(&"n1".into(), heartbeat(&["n1", "n2"], 7));
        assert_eq!(members.known_nodes().len(), 3);
        assert_eq!(members.live_peers(), [Arc::from("n1")]);
        assert_eq!(events.try_recv(), Ok(Event::Up("n1".into())));
        assert_eq!(members.handle_heartbeat("n4".into(), heartbeat(&["n4", "n5"], 1)).known.len(), 5);
    }

    #[test]
    fn peer_is_down_after_three_missed_heartbeats_and_up_after_a_response() {
        let (members, mut events) = new_members();
        let n1: Arc<str> = "n1".into();
        let respond = || members.view().record_response(&n1, heartbeat(&["n1"], 7));
        respond();
        for _ in 0..2 {
            members.view().record_missed_heartbeat(&n1);
        }
        respond();
        for _ in 0..2 {
            members.view().record_missed_heartbeat(&n1);
        }
        assert!(members.is_up("n1"));
        members.view().record_missed_heartbeat(&n1);
        assert!(!members.is_up("n1"));
        respond();
        let received_events: Vec<Event> = std::iter::from_fn(|| events.try_recv().ok()).collect();
        assert_eq!(received_events, [Event::Up(n1.clone()), Event::Down(n1.clone()), Event::Up(n1.clone())]);
    }

    #[test]
    fn detects_a_restart_between_two_heartbeats() {
        let (members, mut events) = new_members();
        let n1: Arc<str> = "n1".into();
        for incarnation in [7, 7, 8] {
            members.view().record_response(&n1, heartbeat(&["n1"], incarnation));
        }
        let received_events: Vec<Event> = std::iter::from_fn(|| events.try_recv().ok()).collect();
        assert_eq!(received_events, [Event::Up(n1.clone()), Event::Down(n1.clone()), Event::Up(n1.clone())]);
    }
}
