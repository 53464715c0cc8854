//! `groups`: process groups, as presence shows them: whoever joins at a node is a member everywhere, until it leaves or its node
//! dies.
//!
//! Members live on the node at which they joined, and are in its memory only. Every node has a [`crate::membership::roster`] of
//! everybody's own members. Source: Erlang's `pg`; presence in Phoenix, which shows who is online.
//!
//! A node keeps the members of all nodes that it reaches, as with `prevent_overlapping_partitions` turned off. With it, the default since
//! OTP 25, the loss of one link makes third nodes disconnect, too.
//!
//! | part | what it is |
//! |---|---|
//! | [`api`], [`client`] | the HTTP interface, and the client for it |
//! | [`partial_mesh`] | the same over a few neighbours |

#[doc(hidden)]
pub mod api;
pub mod partial_mesh;

#[doc(hidden)]
pub use netsplit_runtime::clients::groups as client;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::future::try_join;

use crate::membership::roster::{Monitor, Roster, Say};
use crate::net::http;
use crate::net::peers;
use crate::node::monitor::states::StateLog;
use crate::node::{Node, NodeFuture};
use crate::system::story::{Failure, Story};
use crate::system::{Claim, Level, MINIMUM, Offer, System};

/// The system: all agree in the end, on whoever lives.
pub const GROUPS: System = System {
    name: "groups",
    about: "process groups with presence tracking; monitors remove the members of failed nodes",
    gives_up: "fresh reads: a partitioned node lists only the members on its own side",
    source: "Erlang/OTP 23, pg: process groups without consensus; Phoenix, presence",
    offers: &[Offer::Groups],
    redis: None,
    leads: false,
    claims: &[Claim { level: Level::Eventual, under: MINIMUM, weakened: false }],
    story: Story {
        mechanism: "Each node broadcasts its local members whenever they change or a peer comes up. The other nodes \
                    list those members only while the same incarnation of that node keeps sending heartbeats.",
        failures: &[],
    },
    start: |node| start(node, Monitor::Removes),
};

/// Weakened: nobody removes the members of a node that died.
pub const GROUPS_NO_MONITOR: System = System {
    name: "groups-no-monitor",
    about: "`groups` without node monitoring: members of a crashed node are never removed",
    gives_up: "accurate membership after a node crashes",
    claims: &[Claim { level: Level::Eventual, under: MINIMUM, weakened: true }],
    story: Story {
        mechanism: "Each node broadcasts its local members. The other nodes keep listing those members even after \
                    that node restarts.",
        failures: &[Failure {
            anomalies: &["dead-member", "divergence"],
            steps: &[
                "A member joins on one node, and all other nodes learn about the member.",
                "[if crash] The node crashes, which also terminates the member.",
                "The node restarts without the member, but the other nodes still list it.",
            ],
            remedy: "Remove a node's members when that node stops responding or restarts.",
            variant: Some("groups"),
            cost: "Heartbeats between all pairs of nodes. Members of a partitioned node are hidden even though they \
                   are alive.",
        }],
    },
    start: |node| start(node, Monitor::Keeps),
    ..GROUPS
};

/// What a node serves its clients with.
pub(crate) trait Presence: Clone + Send + Sync + 'static {
    /// Lets a member join at this node.
    fn join(&self, group: &str, member: String);
    /// Lets a member leave that joined at this node; `false` if it is not here.
    fn leave(&self, group: &str, member: &str) -> bool;
    /// All members that this node knows of.
    fn members(&self, group: &str) -> BTreeSet<String>;
}

/// A node's own members, by their groups.
type Own = BTreeMap<String, BTreeSet<String>>;

/// A node; clones are the same.
#[derive(Clone, Debug)]
struct Groups {
    roster: Roster<Own>,
    states: StateLog,
}

impl Groups {
    /// Says who joined here and has not left.
    fn show(&self, group: &str) {
        let members = self.roster.own(|own| own.get(group).cloned().unwrap_or_default());
        self.states.holds(group, Some(format!("{members:?}")));
    }
}

impl Presence for Groups {
    fn join(&self, group: &str, member: String) {
        self.roster.change(|own| own.entry(group.to_owned()).or_default().insert(member));
        self.show(group);
    }

    fn leave(&self, group: &str, member: &str) -> bool {
        let left = self.roster.change(|own| own.get_mut(group).is_some_and(|members| members.remove(member)));
        self.show(group);
        left
    }

    fn members(&self, group: &str) -> BTreeSet<String> {
        let mut members = self.roster.own(|own| own.get(group).cloned().unwrap_or_default());
        for (_, mut theirs) in self.roster.shown() {
            members.append(&mut theirs.remove(group).unwrap_or_default());
        }
        members
    }
}

fn start(node: Node, monitor: Monitor) -> NodeFuture {
    Box::pin(async move {
        let states = StateLog::new(&node.id, &node.board);
        let groups = Groups { roster: Roster::begin(&node, monitor).await?, states };
        let roster = groups.roster.clone();
        let answer = move |from: Arc<str>, say: Say<Own>| {
            let heard = roster.heard(from, say);
            async move { heard }
        };
        try_join(peers::serve(&node, answer), http::serve(&node.net, api::router(groups))).await.map(|_| ())
    })
}
