//! A roster: what every node has to say of itself, shown at all others while they see that incarnation of it.
//!
//! A node tells its own part as a whole, with its incarnation and a version, so that a message that is lost, doubled or late does no
//! harm; it tells it again to whoever comes up. What a node said is shown only while the very incarnation that said it answers: a
//! monitor that removes the dead. Nothing is relayed and nothing is agreed on, so every node always answers, and all show
//! the same soon after the network is whole. Source: Erlang's `pg` (OTP 23, process groups without consensus), whose nodes
//! exchange their own members when they connect, and forget those of a node that is down.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use crate::membership::{Event, HEARTBEAT_TIMEOUT, Heartbeat, Members};
use crate::net::peers::{Message, Peers};
use crate::node::watched::{Subscriber, Watched};
use crate::node::{Node, NodeError, spawn};

/// What can be a node's part: plain data.
pub(crate) trait RosterData: Message + Clone + Default + Sync + std::fmt::Debug {}

impl<T: Message + Clone + Default + Sync + std::fmt::Debug> RosterData for T {}

/// A node's own part, as it tells it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Announcement<T> {
    /// In which incarnation, counted from 1.
    #[serde(rename = "life")]
    incarnation: u64,
    version: u64,
    part: T,
}

/// What nodes say to one another.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum RosterRequest<T> {
    /// Are you there?
    Beat(Heartbeat),
    /// This is what I have to say of myself.
    Told(Announcement<T>),
    /// Is there a process of this name at your place?
    Call(String),
}

/// What they answer.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum RosterResponse {
    Beat(Heartbeat),
    Noted,
    /// The process, if it is there.
    Called(Option<String>),
}

/// Whether a node forgets what an earlier incarnation of another said.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DeadNodePolicy {
    /// It shows what the incarnation says that answers now.
    Remove,
    /// It shows what any incarnation has said.
    Keep,
}

/// The roster as one node has it; clones are the same.
#[derive(Clone, Debug)]
pub(crate) struct Roster<T> {
    pub(crate) node_id: Arc<str>,
    state: Arc<Mutex<State<T>>>,
    members: Members,
    pub(crate) peers: Peers<RosterRequest<T>, RosterResponse>,
    dead_node_policy: DeadNodePolicy,
    /// Set whenever what is shown may have changed.
    change_signal: Watched<()>,
}

#[derive(Debug)]
struct State<T> {
    local: Announcement<T>,
    peer_announcements: BTreeMap<Arc<str>, Vec<Announcement<T>>>,
    /// To whom the own part is being sent.
    announcing_to: BTreeSet<Arc<str>>,
}

impl<T: RosterData> Roster<T> {
    /// Begins another incarnation, which is counted durably, and starts to look for the others.
    pub(crate) async fn start(node: &Node, dead_node_policy: DeadNodePolicy) -> Result<Roster<T>, NodeError> {
        let incarnation = node.begin_incarnation("lives").await?;
        let seed = node.all_nodes().swap_remove(0);
        let (members, events) = Members::new(node.id.clone(), incarnation, seed);
        let local = Announcement { incarnation, ..Announcement::default() };
        let state = State { local, peer_announcements: BTreeMap::new(), announcing_to: BTreeSet::new() };
        let roster = Roster {
            node_id: node.id.clone(),
            state: Arc::new(Mutex::new(state)),
            members,
            peers: Peers::new(node),
            dead_node_policy,
            change_signal: Watched::new(()),
        };
        let extract_heartbeat = |response| {
            if let RosterResponse::Beat(extract_heartbeat) = response { Some(extract_heartbeat) } else { None }
        };
        spawn(roster.members.clone().run_heartbeats_over(roster.peers.clone(), RosterRequest::Beat, extract_heartbeat));
        spawn(roster.clone().handle_membership_events(events));
        Ok(roster)
    }

    /// Looks at the own part.
    pub(crate) fn with_local<R>(&self, read: impl FnOnce(&T) -> R) -> R {
        read(&self.state().local.part)
    }

    /// Changes the own part, and has everybody notified; returns what `change` returns.
    pub(crate) fn update_local<R>(&self, change: impl FnOnce(&mut T) -> R) -> R {
        let result = {
            let mut state = self.state();
            state.local.version += 1;
            change(&mut state.local.part)
        };
        for peer in self.members.live_peers() {
            spawn(self.clone().announce_to(peer));
        }
        result
    }

    /// What the others say that are to be shown, each with its node.
    pub(crate) fn visible_peer_states(&self) -> Vec<(Arc<str>, T)> {
        let state = self.state();
        let is_visible = |node: &Arc<str>, announcement: &Announcement<T>| {
            // Deliberate bug in `groups-no-monitor`.
            self.dead_node_policy == DeadNodePolicy::Keep
                || self.members.incarnation_of(node) == Some(announcement.incarnation)
        };
        let announcements = state
            .peer_announcements
            .iter()
            .flat_map(|(node, incarnations)| incarnations.iter().map(move |announcement| (node, announcement)));
        announcements
            .filter(|(node, announcement)| is_visible(node, announcement))
            .map(|(node, announcement)| (node.clone(), announcement.part.clone()))
            .collect()
    }

    /// Changes whenever what is shown may have changed.
    pub(crate) fn subscribe(&self) -> Subscriber<()> {
        self.change_signal.subscribe()
    }

    /// Takes note of a beat, or of what `from` says.
    pub(crate) fn handle_request(&self, from: Arc<str>, request: RosterRequest<T>) -> RosterResponse {
        match request {
            RosterRequest::Beat(heartbeat) => RosterResponse::Beat(self.members.handle_heartbeat(from, heartbeat)),
            RosterRequest::Call(_) => RosterResponse::Called(None),
            RosterRequest::Told(announcement) => {
                self.state().store_announcement(from, announcement, self.dead_node_policy);
                self.notify_subscribers();
                RosterResponse::Noted
            }
        }
    }

    /// Whoever comes up is notified.
    async fn handle_membership_events(self, mut events: mpsc::UnboundedReceiver<Event>) {
        while let Some(event) = events.recv().await {
            if let Event::Up(peer) = event {
                spawn(self.clone().announce_to(peer));
            }
            self.notify_subscribers();
        }
    }

    /// Tells `peer` the own part until it has noted the present version, or is down: then its return is an event.
    async fn announce_to(self, peer: Arc<str>) {
        if !self.state().announcing_to.insert(peer.clone()) {
            return;
        }
        while self.members.is_up(&peer) {
            let announcement = self.state().local.clone();
            let version = announcement.version;
            match self.peers.request(&peer, RosterRequest::Told(announcement), HEARTBEAT_TIMEOUT).await {
                Ok(RosterResponse::Noted) if self.state().local.version == version => break,
                Ok(_) => {}
                Err(_) => tokio::time::sleep(RETRY_DELAY).await,
            }
        }
        self.state().announcing_to.remove(&peer);
    }

    fn notify_subscribers(&self) {
        self.change_signal.set(());
    }

    fn state(&self) -> MutexGuard<'_, State<T>> {
        self.state.lock().expect("the mutex is not poisoned")
    }
}

/// How long a node waits before it tells again what was not noted.
const RETRY_DELAY: Duration = Duration::from_millis(100);

impl<T> State<T> {
    /// A later version of an incarnation takes the place of an earlier one, and a later incarnation that of an earlier one.
    fn store_announcement(&mut self, from: Arc<str>, announcement: Announcement<T>, dead_node_policy: DeadNodePolicy) {
        let incarnations = self.peer_announcements.entry(from).or_default();
        let is_up_to_date = |existing: &Announcement<T>| {
            (existing.incarnation, existing.version) >= (announcement.incarnation, announcement.version)
        };
        if incarnations.last().is_some_and(is_up_to_date) {
            return;
        }
        incarnations.retain(|existing| {
            dead_node_policy == DeadNodePolicy::Keep && existing.incarnation != announcement.incarnation
        });
        incarnations.push(announcement);
    }
}

#[cfg(test)]
mod tests {
    use super::{Announcement, BTreeMap, BTreeSet, DeadNodePolicy, State};

    fn stored_states(dead_node_policy: DeadNodePolicy, announced: &[(u64, u64, char)]) -> String {
        let mut state = State {
            local: Announcement::default(),
            peer_announcements: BTreeMap::new(),
            announcing_to: BTreeSet::new(),
        };
        for &(incarnation, version, part) in announced {
            state.store_announcement("n2".into(), Announcement { incarnation, version, part }, dead_node_policy);
        }
        state.peer_announcements["n2"].iter().map(|announced| announced.part).collect()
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
