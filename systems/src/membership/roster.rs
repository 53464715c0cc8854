//! The roster replicates each node's local state to all other nodes.
//!
//! A node announces its entire local state with its incarnation and a version, so lost, duplicated and late messages
//! are harmless. It announces the state again to each peer that comes up. A peer's state is visible only while the
//! incarnation that announced it responds to heartbeats, which removes the state of dead nodes.
//!
//! There is no relaying and no consensus. Every node is therefore always available, and all nodes converge soon after
//! the network heals. Source: Erlang's `pg` (OTP 23, process groups without consensus), whose nodes exchange their
//! local members when they connect and forget the members of a node that is down.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use crate::membership::{HEARTBEAT_TIMEOUT, Heartbeat, Membership, MembershipEvent};
use crate::net::peers::{Message, Peers};
use crate::node::watched::{Subscriber, WatchedValue};
use crate::node::{Node, NodeError, spawn};
use crate::sync::Mutex;

/// Plain data that can serve as a node's local state in a roster.
pub(crate) trait RosterData: Message + Clone + Default + Sync + std::fmt::Debug {}

impl<T: Message + Clone + Default + Sync + std::fmt::Debug> RosterData for T {}

/// A versioned snapshot of one node's local state.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Announcement<T> {
    /// The incarnation of the announcing node, starting at 1.
    #[serde(rename = "life")]
    incarnation: u64,
    /// The number of changes to the local state in this incarnation.
    version: u64,
    /// The local state of the announcing node.
    part: T,
}

/// A request from one node to another.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum RosterRequest<T> {
    /// A heartbeat.
    Beat(Heartbeat),
    /// Announces the sender's local state.
    Told(Announcement<T>),
    /// Looks up a process by name on the receiving node.
    Call(String),
}

/// The response to a [`RosterRequest`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum RosterResponse {
    /// The response to a heartbeat.
    Beat(Heartbeat),
    /// Acknowledges an announcement.
    Noted,
    /// The process with the requested name, if it runs on the responding node.
    Called(Option<String>),
}

/// Controls whether a node discards the state announced by a peer's earlier incarnations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DeadNodePolicy {
    /// Only the state of the incarnation that currently responds is visible.
    Remove,
    /// The state of every incarnation stays visible.
    Keep,
}

/// One node's copy of the roster. Clones share the same state.
#[derive(Clone, Debug)]
pub(crate) struct Roster<T> {
    pub(crate) node_id: Arc<str>,
    state: Arc<Mutex<State<T>>>,
    members: Membership,
    pub(crate) peers: Peers<RosterRequest<T>, RosterResponse>,
    dead_node_policy: DeadNodePolicy,
    /// Notifies subscribers whenever the visible state of the peers may have changed.
    change_signal: WatchedValue<()>,
}

#[derive(Debug)]
struct State<T> {
    local_announcement: Announcement<T>,
    peer_announcements: BTreeMap<Arc<str>, Vec<Announcement<T>>>,
    /// The peers to which an announcement is currently being sent.
    announcing_to: BTreeSet<Arc<str>>,
}

impl<T: RosterData> Roster<T> {
    /// Persists a new incarnation number and starts discovering peers.
    pub(crate) async fn start(node: &Node, dead_node_policy: DeadNodePolicy) -> Result<Roster<T>, NodeError> {
        let incarnation = node.begin_incarnation("lives").await?;
        let seed_node = node.all_nodes().swap_remove(0);
        let (members, events) = Membership::new(node.id.clone(), incarnation, seed_node);
        let local_announcement = Announcement { incarnation, ..Announcement::default() };
        let state = State { local_announcement, peer_announcements: BTreeMap::new(), announcing_to: BTreeSet::new() };
        let roster = Roster {
            node_id: node.id.clone(),
            state: Arc::new(Mutex::new(state)),
            members,
            peers: Peers::new(node),
            dead_node_policy,
            change_signal: WatchedValue::new(()),
        };
        let to_heartbeat = |response| {
            if let RosterResponse::Beat(heartbeat) = response { Some(heartbeat) } else { None }
        };
        spawn(roster.members.clone().run_heartbeats_over(roster.peers.clone(), RosterRequest::Beat, to_heartbeat));
        spawn(roster.clone().handle_membership_events(events));
        Ok(roster)
    }

    /// Calls `read` with the local state and returns its result.
    pub(crate) fn with_local<R>(&self, read: impl FnOnce(&T) -> R) -> R {
        read(&self.lock_state().local_announcement.part)
    }

    /// Applies `change` to the local state and announces the new state to all live peers. Returns the closure's result.
    pub(crate) fn update_local<R>(&self, change: impl FnOnce(&mut T) -> R) -> R {
        let result = {
            let mut state = self.lock_state();
            state.local_announcement.version += 1;
            change(&mut state.local_announcement.part)
        };
        for peer in self.members.live_peers() {
            spawn(self.clone().announce_to(peer));
        }
        result
    }

    /// Returns the visible state of each peer, paired with the peer's ID.
    pub(crate) fn visible_peer_states(&self) -> Vec<(Arc<str>, T)> {
        let state = self.lock_state();
        let is_visible = |node: &Arc<str>, announcement: &Announcement<T>| {
            // Deliberate bug in `groups-no-monitor`.
            self.dead_node_policy == DeadNodePolicy::Keep
                || self.members.incarnation_of(node) == Some(announcement.incarnation)
        };
        let announcements = state.peer_announcements.iter().flat_map(|(node, peer_announcements)| {
            peer_announcements.iter().map(move |announcement| (node, announcement))
        });
        announcements
            .filter(|(node, announcement)| is_visible(node, announcement))
            .map(|(node, announcement)| (node.clone(), announcement.part.clone()))
            .collect()
    }

    /// Returns a subscription that is notified whenever the visible state of the peers may have changed.
    pub(crate) fn subscribe(&self) -> Subscriber<()> {
        self.change_signal.subscribe()
    }

    /// Handles a heartbeat or an announcement from `from`. A process lookup always returns no process.
    pub(crate) fn handle_request(&self, from: Arc<str>, request: RosterRequest<T>) -> RosterResponse {
        match request {
            RosterRequest::Beat(heartbeat) => RosterResponse::Beat(self.members.handle_heartbeat(from, heartbeat)),
            RosterRequest::Call(_) => RosterResponse::Called(None),
            RosterRequest::Told(announcement) => {
                self.lock_state().store_announcement(from, announcement, self.dead_node_policy);
                self.notify_subscribers();
                RosterResponse::Noted
            }
        }
    }

    /// Handles membership events, and announces the local state to each peer that comes up.
    async fn handle_membership_events(self, mut events: mpsc::UnboundedReceiver<MembershipEvent>) {
        while let Some(event) = events.recv().await {
            if let MembershipEvent::Up(peer) = event {
                spawn(self.clone().announce_to(peer));
            }
            self.notify_subscribers();
        }
    }

    /// Sends the local state to `peer` until the peer acknowledges the current version or goes down. When the peer
    /// comes back, its `Up` event triggers a new announcement.
    async fn announce_to(self, peer: Arc<str>) {
        if !self.lock_state().announcing_to.insert(peer.clone()) {
            return;
        }
        while self.members.is_up(&peer) {
            let announcement = self.lock_state().local_announcement.clone();
            let version = announcement.version;
            match self
                .peers
                .request(&peer, RosterRequest::Told(announcement), HEARTBEAT_TIMEOUT * self.peers.timeout_scale())
                .await
            {
                Ok(RosterResponse::Noted) if self.lock_state().local_announcement.version == version => break,
                Ok(_) => {}
                Err(_) => tokio::time::sleep(RETRY_DELAY).await,
            }
        }
        self.lock_state().announcing_to.remove(&peer);
    }

    fn notify_subscribers(&self) {
        self.change_signal.set(());
    }

    fn lock_state(&self) -> MutexGuard<'_, State<T>> {
        self.state.lock()
    }
}

/// The delay before an unacknowledged announcement is sent again.
const RETRY_DELAY: Duration = Duration::from_millis(100);

impl<T> State<T> {
    /// Stores an announcement unless it is outdated. It replaces earlier versions from the same incarnation, and also
    /// earlier incarnations if the policy removes them.
    fn store_announcement(&mut self, from: Arc<str>, announcement: Announcement<T>, dead_node_policy: DeadNodePolicy) {
        let stored_announcements = self.peer_announcements.entry(from).or_default();
        let is_up_to_date = |existing: &Announcement<T>| {
            (existing.incarnation, existing.version) >= (announcement.incarnation, announcement.version)
        };
        if stored_announcements.last().is_some_and(is_up_to_date) {
            return;
        }
        stored_announcements.retain(|existing| {
            dead_node_policy == DeadNodePolicy::Keep && existing.incarnation != announcement.incarnation
        });
        stored_announcements.push(announcement);
    }
}

#[cfg(test)]
mod tests {
    use super::{Announcement, BTreeMap, BTreeSet, DeadNodePolicy, State};

    fn stored_states(dead_node_policy: DeadNodePolicy, announcements: &[(u64, u64, char)]) -> String {
        let mut state = State {
            local_announcement: Announcement::default(),
            peer_announcements: BTreeMap::new(),
            announcing_to: BTreeSet::new(),
        };
        for &(incarnation, version, part) in announcements {
            state.store_announcement("n2".into(), Announcement { incarnation, version, part }, dead_node_policy);
        }
        state.peer_announcements["n2"].iter().map(|announcement| announcement.part).collect()
    }

    #[test]
    fn ignores_late_and_duplicate_announcements() {
        assert_eq!(stored_states(DeadNodePolicy::Remove, &[(1, 2, 'b'), (1, 1, 'a'), (1, 2, 'b')]), "b");
        assert_eq!(stored_states(DeadNodePolicy::Remove, &[(1, 9, 'a'), (2, 1, 'b'), (1, 10, 'c')]), "b");
    }

    #[test]
    fn new_incarnation_replaces_the_old_unless_dead_nodes_are_kept() {
        let announcements = [(1, 1, 'a'), (1, 2, 'b'), (2, 1, 'c')];
        assert_eq!(stored_states(DeadNodePolicy::Remove, &announcements), "c");
        assert_eq!(stored_states(DeadNodePolicy::Keep, &announcements), "bc");
    }
}
