//! `groups`: process groups with presence tracking. A member that joins on one node is listed on every node until the
//! member leaves or its node dies.
//!
//! A member lives on the node where it joined and is stored only in memory. Each node keeps a
//! [`crate::membership::roster`] of every node's local members. The design follows Erlang's `pg` and Phoenix Presence,
//! which shows who is online.
//!
//! A node lists the members of every node that it can reach, like Erlang with `prevent_overlapping_partitions`
//! disabled. With that option enabled (the default since OTP 25), losing one link also disconnects other nodes.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`api`], [`client`](netsplit_runtime::clients::groups) | The HTTP API and its client |
//! | [`partial_mesh`] | A variant in which each node connects to only a few neighbors |

pub mod api;
pub mod partial_mesh;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netsplit_runtime::annotations::storage::Place;

use crate::membership::roster::{DeadNodePolicy, Roster, RosterRequest, RosterResponse};
use crate::node::monitor::states::StateLog;
use crate::node::{Node, NodeFuture};
use crate::servers::serve;
use crate::system::bugs::{Flaw, Trigger, source_file};
use crate::system::description::SystemDescription;
use crate::system::{Offer, System, claims, fixed_in};

/// The correct implementation. All nodes eventually agree on the set of live members.
pub const GROUPS: System = System {
    name: "groups",
    about: "process groups with presence tracking; monitors remove the members of failed nodes",
    gives_up: "fresh reads: a partitioned node lists only the members on its own side",
    source: "Erlang/OTP 23, pg: process groups without consensus; Phoenix, presence",
    offers: &[Offer::Groups],
    redis: None,
    leads: false,
    claims: claims::EVENTUAL,
    story: SystemDescription {
        mechanism: "Each node broadcasts its local members whenever they change or a peer comes up. The other nodes \
                    list those members only while the same incarnation of that node keeps sending heartbeats.",
        failures: &[],
    },
    start: |node| start(node, DeadNodePolicy::Remove),
};

/// A buggy variant that never removes the members of a dead node.
pub const GROUPS_NO_MONITOR: System = System {
    name: "groups-no-monitor",
    about: "`groups` without node monitoring: members of a crashed node are never removed",
    gives_up: "accurate membership after a node crashes",
    claims: claims::WEAKENED_EVENTUAL,
    story: SystemDescription {
        mechanism: "Each node broadcasts its local members. The other nodes keep listing those members even after \
                    that node restarts.",
        failures: &[fixed_in(
            "groups",
            &["dead-member", "divergence"],
            "Remove a node's members when that node stops responding or restarts.",
            "Heartbeats between all pairs of nodes. Members of a partitioned node are hidden even though they \
             are alive.",
        )],
    },
    start: |node| start(node, DeadNodePolicy::Keep),
    ..GROUPS
};

pub(crate) const GROUPS_NO_MONITOR_FLAW: Flaw = Flaw::bug(
    &GROUPS_NO_MONITOR,
    "groups",
    "a node does not remove a peer's group members when that peer goes down or restarts",
    source_file!("membership/roster.rs"),
    &[Trigger::new("presence", "crash", &["dead-member"])],
);

/// The group operations that a node provides to its clients.
pub(crate) trait GroupService: Clone + Send + Sync + 'static {
    /// Adds a member to `group` on this node.
    fn join(&self, group: &str, member: String);
    /// Removes a member that joined on this node. Returns `false` if the member is not on this node.
    fn leave(&self, group: &str, member: &str) -> bool;
    /// Returns all members of `group` that this node knows about.
    fn members(&self, group: &str) -> BTreeSet<String>;
}

/// A node's local members, keyed by group name.
type LocalMembers = BTreeMap<String, BTreeSet<String>>;

/// A handle to one node's group state. Clones share the same state.
#[derive(Clone, Debug)]
struct Groups {
    roster: Roster<LocalMembers>,
    state_log: StateLog,
}

impl Groups {
    /// Records the members of `group` that this node lists in the state log.
    fn report_members(&self, group: &str) {
        let members: Vec<String> = self.members(group).into_iter().collect();
        self.state_log.record_value(group, (!members.is_empty()).then(|| members.join(", ")));
    }

    /// Handles a peer's request, and reports the groups that an announcement may have changed.
    fn handle_request(&self, from: Arc<str>, request: RosterRequest<LocalMembers>) -> RosterResponse {
        let is_announcement = matches!(request, RosterRequest::Told(_));
        let response = self.roster.handle_request(from, request);
        if is_announcement {
            let peer_states = self.roster.visible_peer_states().into_iter();
            let names: BTreeSet<String> = peer_states.flat_map(|(_, groups)| groups.into_keys()).collect();
            for name in &names {
                self.report_members(name);
            }
        }
        response
    }
}

impl GroupService for Groups {
    fn join(&self, group: &str, member: String) {
        self.roster.update_local(|local_members| local_members.entry(group.to_owned()).or_default().insert(member));
        self.report_members(group);
    }

    fn leave(&self, group: &str, member: &str) -> bool {
        let was_removed = self
            .roster
            .update_local(|local_members| local_members.get_mut(group).is_some_and(|members| members.remove(member)));
        self.report_members(group);
        was_removed
    }

    fn members(&self, group: &str) -> BTreeSet<String> {
        let mut members = self.roster.with_local(|local_members| local_members.get(group).cloned().unwrap_or_default());
        for (_, mut peer_members) in self.roster.visible_peer_states() {
            members.append(&mut peer_members.remove(group).unwrap_or_default());
        }
        members
    }
}

fn start(node: Node, dead_node_policy: DeadNodePolicy) -> NodeFuture {
    Box::pin(async move {
        let state_log = node.state_log().in_place(Place::Memory);
        let groups = Groups { roster: Roster::start(&node, dead_node_policy).await?, state_log };
        serve(&node, api::router(groups.clone()), async move |from, request| groups.handle_request(from, request)).await
    })
}
