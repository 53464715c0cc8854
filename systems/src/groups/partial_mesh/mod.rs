//! `groups-partial-mesh`: the same groups, but every node speaks with a few others only, and what it hears it passes on.
//!
//! In a full mesh each node watches all others, so that a cluster sends the square of its size. Here each has an active view of about
//! log n neighbours, as in `HyParView`, and a neighbour that does not answer is replaced from the passive view. That is everybody else: a
//! node keeps a record of each anyway. Who lives is known from the beats that neighbours pass on: a node whose count has stopped to rise
//! is not shown.
//!
//! | part | what it is | where it is described |
//! |---|---|---|
//! | `overlay` | the neighbours | Leitão, Pereira and Rodrigues 2007, "HyParView"; Partisan |
//! | `records` | what each node said last, and whether it lives | van Renesse, Minsky and Hayden 1998, "A Gossip-Style Failure Detection Service" |

mod overlay;
mod records;

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use futures::future::try_join;
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use super::{GROUPS, Presence, api};
use crate::membership::HEARTBEAT_TIMEOUT;
use crate::net::http;
use crate::net::peers::{self, Peers};
use crate::node::monitor::states::StateLog;
use crate::node::{Node, NodeFuture, spawn};
use crate::system::System;
use crate::system::description::SystemDescription;
use overlay::Overlay;
use records::{Digest, Record, Records};

/// The system: all agree in the end, a little later than in a full mesh.
pub const GROUPS_PARTIAL_MESH: System = System {
    name: "groups-partial-mesh",
    about: "`groups` on a partial mesh: each node monitors a few neighbors, which relay updates",
    gives_up: "fast propagation: an update takes several hops, and detecting a failed node takes 700 ms",
    source: "Leitão, Pereira & Rodrigues 2007, HyParView; Partisan; van Renesse, Minsky & Hayden 1998",
    story: SystemDescription {
        mechanism: "Each node connects to a few neighbors, which relay its membership updates. Neighbors also run \
                    anti-entropy ten times per second. Each node increments a heartbeat counter, and its members are \
                    listed as long as that counter keeps rising.",
        failures: &[],
    },
    start,
    ..GROUPS
};

/// How often neighbours compare what they know.
const GOSSIP_INTERVAL: Duration = Duration::from_millis(100);

/// What neighbours say to each other.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum GossipRequest {
    /// Be my neighbour; urgently, if I have none.
    Neighbour { urgent: bool },
    /// This is what I know of everybody: what do you know that is newer?
    Compare(Digest),
    /// A node says this of itself.
    News(Arc<str>, Record),
}

/// What they answer.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum GossipResponse {
    /// Whether the two are neighbours now.
    Neighbour(bool),
    /// Whether we are neighbours, what I know, and what of it you lack.
    Compared(bool, Digest, Vec<(Arc<str>, Record)>),
    Noted,
}

/// A node; clones are the same.
#[derive(Clone, Debug)]
struct Mesh {
    node_id: Arc<str>,
    state: Arc<Mutex<State>>,
    peers: Peers<GossipRequest, GossipResponse>,
    state_log: StateLog,
}

#[derive(Debug)]
struct State {
    overlay: Overlay,
    records: Records,
    rng: ChaCha8Rng,
}

fn start(mut node: Node) -> NodeFuture {
    Box::pin(async move {
        let incarnation = node.begin_incarnation("lives").await?;
        let state = State {
            overlay: Overlay::default(),
            records: Records::new(&node.id, incarnation),
            rng: rand::SeedableRng::seed_from_u64(node.rng.random()),
        };
        let state_log = StateLog::new(&node.id, &node.board);
        let state = Arc::new(Mutex::new(state));
        let mesh = Mesh { node_id: node.id.clone(), state, peers: Peers::new(&node), state_log };
        spawn(mesh.clone().run_gossip_loop(node.peers.clone()));
        let handler_mesh = mesh.clone();
        let handler = move |from: Arc<str>, request: GossipRequest| {
            let response = handler_mesh.handle_request(&from, request);
            async move { response }
        };
        try_join(peers::serve(&node, handler), http::serve(&node.net, api::router(mesh))).await.map(|_| ())
    })
}

impl Mesh {
    /// Beats, compares with the neighbours, and looks for another one where some are missing. `all_peers` are the names
    /// that the cluster was started with.
    async fn run_gossip_loop(self, all_peers: Vec<Arc<str>>) {
        loop {
            let (neighbors, candidate) = {
                let state = &mut *self.state();
                state.records.increment_heartbeat(&self.node_id);
                let silent_peers = state.records.silent_peers(&all_peers);
                let candidate = state.overlay.choose_candidate(&all_peers, &silent_peers, &mut state.rng);
                (state.overlay.neighbors(), candidate)
            };
            // Nobody waits for one that does not answer: the next beat would be late.
            for neighbor in neighbors {
                spawn(self.clone().sync_with_neighbor(neighbor));
            }
            if let Some((node, urgent)) = candidate {
                spawn(self.clone().request_neighbor(node, urgent));
            }
            tokio::time::sleep(GOSSIP_INTERVAL).await;
        }
    }

    async fn sync_with_neighbor(self, neighbor: Arc<str>) {
        let digest = self.state().records.digest();
        let response = self.peers.request(&neighbor, GossipRequest::Compare(digest), HEARTBEAT_TIMEOUT).await;
        let Ok(GossipResponse::Compared(is_neighbor, digest, newer_records)) = response else {
            return self.drop_neighbor(&neighbor, "it is not responding");
        };
        {
            let state = &mut *self.state();
            state.records.merge_heartbeats(&digest);
            for (node, record) in newer_records {
                self.merge_and_relay(state, &neighbor, &node, &record);
            }
        }
        if !is_neighbor {
            self.drop_neighbor(&neighbor, "it has chosen other neighbors");
        }
    }

    async fn request_neighbor(self, node: Arc<str>, urgent: bool) {
        let response = self.peers.request(&node, GossipRequest::Neighbour { urgent }, HEARTBEAT_TIMEOUT).await;
        if matches!(response, Ok(GossipResponse::Neighbour(true))) {
            tracing::info!("adds {node} as a neighbor");
            let state = &mut *self.state();
            state.overlay.add(&node, state.records.len(), &mut state.rng);
        }
    }

    fn drop_neighbor(&self, neighbor: &Arc<str>, reason: &str) {
        tracing::info!("drops neighbor {neighbor} because {reason}");
        self.state().overlay.remove(neighbor);
    }

    fn handle_request(&self, from: &Arc<str>, request: GossipRequest) -> GossipResponse {
        let state = &mut *self.state();
        match request {
            GossipRequest::Neighbour { urgent } => {
                let accepted = urgent || state.overlay.has_room(state.records.len());
                if accepted {
                    state.overlay.add(from, state.records.len(), &mut state.rng);
                }
                GossipResponse::Neighbour(accepted)
            }
            GossipRequest::Compare(digest) => {
                state.records.merge_heartbeats(&digest);
                let newer_records = state.records.newer_than(&digest);
                GossipResponse::Compared(state.overlay.contains(from), state.records.digest(), newer_records)
            }
            GossipRequest::News(node, record) => {
                self.merge_and_relay(state, from, &node, &record);
                GossipResponse::Noted
            }
        }
    }

    /// Learns what a node says of itself, and passes it on to those who may not know it, if it is news.
    fn merge_and_relay(&self, state: &mut State, from: &Arc<str>, node: &Arc<str>, record: &Record) {
        if state.records.merge_record(node, record.clone()) {
            let recipients = state.overlay.neighbors().into_iter().filter(|other| other != from && other != node);
            self.broadcast_record(recipients.collect(), node, record);
        }
    }

    fn broadcast_record(&self, neighbors: Vec<Arc<str>>, node: &Arc<str>, record: &Record) {
        for neighbor in neighbors {
            let (peers, request) = (self.peers.clone(), GossipRequest::News(node.clone(), record.clone()));
            spawn(async move { peers.send_one_way(&neighbor, request, HEARTBEAT_TIMEOUT).await });
        }
    }

    /// Changes the node's own members, and tells the neighbours.
    fn update_members<R>(&self, group: &str, change: impl FnOnce(&mut BTreeSet<String>) -> R) -> R {
        let (result, record, neighbors) = {
            let state = &mut *self.state();
            let (result, record) = state.records.update_members(&self.node_id, group, change);
            (result, record, state.overlay.neighbors())
        };
        self.state_log.record_value(group, record.members(group).map(|members| format!("{members:?}")));
        self.broadcast_record(neighbors, &self.node_id, &record);
        result
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("the mutex is not poisoned")
    }
}

impl Presence for Mesh {
    fn join(&self, group: &str, member: String) {
        self.update_members(group, |members| members.insert(member));
    }

    fn leave(&self, group: &str, member: &str) -> bool {
        self.update_members(group, |members| members.remove(member))
    }

    fn members(&self, group: &str) -> BTreeSet<String> {
        self.state().records.members(&self.node_id, group)
    }
}
