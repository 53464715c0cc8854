//! `groups-partial-mesh`: process groups in which each node talks to only a few neighbors, which relay its updates.
//!
//! In a full mesh, every node monitors every other node, so traffic grows with the square of the cluster size. Here,
//! each node has an active view of about log n neighbors, as in `HyParView`. An unresponsive neighbor is replaced from
//! the passive view. The passive view contains all other nodes, because a node already keeps a record for each of them.
//! Neighbors gossip heartbeat counters, and a node's members are hidden once its counter stops increasing.
//!
//! - `overlay` selects the neighbors (Leitão, Pereira and Rodrigues 2007, `HyParView`; Partisan).
//! - `records` tracks each node's latest members and liveness (van Renesse, Minsky and Hayden 1998, "A Gossip-Style
//!   Failure Detection Service").

mod overlay;
mod records;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use super::{GROUPS, GroupService, api};
use crate::membership::HEARTBEAT_TIMEOUT;
use crate::net::peers::Peers;
use crate::node::monitor::states::StateLog;
use crate::node::{Node, NodeFuture, spawn};
use crate::servers::serve;
use crate::sync::Mutex;
use crate::system::System;
use crate::system::description::SystemDescription;
use overlay::ActiveView;
use records::{GossipDigest, MembershipRecord, RecordTable};

/// The partial-mesh system. All nodes eventually agree, slightly later than in a full mesh.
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

/// The interval between anti-entropy rounds with the neighbors.
const GOSSIP_INTERVAL: Duration = Duration::from_millis(100);

/// A request from one node to another.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum GossipRequest {
    /// A request to become neighbors. The receiver must accept an `urgent` request, which comes from a node that has no
    /// neighbors or is probing a silent node.
    Neighbour { urgent: bool },
    /// Sends the sender's digest and requests any newer records.
    Compare(GossipDigest),
    /// Announces a new record for the named node.
    News(Arc<str>, MembershipRecord),
}

/// The response to a [`GossipRequest`].
#[derive(Clone, Debug, Serialize, Deserialize)]
enum GossipResponse {
    /// Whether the receiver accepted the sender as a neighbor.
    Neighbour(bool),
    /// Whether the two nodes are still neighbors, the responder's digest, and the records that the requester lacks.
    Compared(bool, GossipDigest, Vec<(Arc<str>, MembershipRecord)>),
    /// Acknowledges an announced record.
    Noted,
}

/// A handle to one node of the mesh. Clones share the same state.
#[derive(Clone, Debug)]
struct Mesh {
    node_id: Arc<str>,
    state: Arc<Mutex<State>>,
    peers: Peers<GossipRequest, GossipResponse>,
    state_log: StateLog,
}

#[derive(Debug)]
struct State {
    overlay: ActiveView,
    records: RecordTable,
    rng: ChaCha8Rng,
}

fn start(mut node: Node) -> NodeFuture {
    Box::pin(async move {
        let incarnation = node.begin_incarnation("lives").await?;
        let state = State {
            overlay: ActiveView::default(),
            records: RecordTable::new(&node.id, incarnation, node.net.timeout_scale()),
            rng: rand::SeedableRng::seed_from_u64(node.rng.random()),
        };
        let state_log = node.state_log();
        let state = Arc::new(Mutex::new(state));
        let mesh = Mesh { node_id: node.id.clone(), state, peers: Peers::new(&node), state_log };
        spawn(mesh.clone().run_gossip_loop(node.peers.clone()));
        serve(&node, api::router(mesh.clone()), async move |from, request| mesh.handle_request(&from, request)).await
    })
}

impl Mesh {
    /// Periodically increments the heartbeat counter, runs anti-entropy with each neighbor, and looks for a new
    /// neighbor if needed. `all_peers` lists the peers that the cluster was started with.
    async fn run_gossip_loop(self, all_peers: Vec<Arc<str>>) {
        loop {
            let (neighbors, candidate) = {
                let state = &mut *self.state.lock();
                state.records.increment_heartbeat(&self.node_id);
                let silent_peers = state.records.silent_peers(&all_peers);
                let candidate = state.overlay.choose_candidate(&all_peers, &silent_peers, &mut state.rng);
                (state.overlay.neighbors(), candidate)
            };
            // Each exchange runs in its own task, so an unresponsive neighbor cannot delay the next heartbeat.
            for neighbor in neighbors {
                spawn(self.clone().sync_with_neighbor(neighbor));
            }
            if let Some((node, is_urgent)) = candidate {
                spawn(self.clone().request_neighbor(node, is_urgent));
            }
            tokio::time::sleep(GOSSIP_INTERVAL).await;
        }
    }

    async fn sync_with_neighbor(self, neighbor: Arc<str>) {
        let digest = self.state.lock().records.digest();
        let response = self
            .peers
            .request(&neighbor, GossipRequest::Compare(digest), HEARTBEAT_TIMEOUT * self.peers.timeout_scale())
            .await;
        let Ok(GossipResponse::Compared(is_neighbor, digest, newer_records)) = response else {
            return self.drop_neighbor(&neighbor, "it is not responding");
        };
        {
            let state = &mut *self.state.lock();
            state.records.merge_heartbeats(&digest);
            for (node, record) in newer_records {
                self.merge_and_relay(state, &neighbor, &node, &record);
            }
        }
        if !is_neighbor {
            self.drop_neighbor(&neighbor, "it has chosen other neighbors");
        }
    }

    async fn request_neighbor(self, node: Arc<str>, is_urgent: bool) {
        let response = self
            .peers
            .request(
                &node,
                GossipRequest::Neighbour { urgent: is_urgent },
                HEARTBEAT_TIMEOUT * self.peers.timeout_scale(),
            )
            .await;
        if matches!(response, Ok(GossipResponse::Neighbour(true))) {
            tracing::info!("adds {node} as a neighbor");
            let state = &mut *self.state.lock();
            state.overlay.add(&node, state.records.len(), &mut state.rng);
        }
    }

    fn drop_neighbor(&self, neighbor: &Arc<str>, reason: &str) {
        tracing::info!("drops neighbor {neighbor} because {reason}");
        self.state.lock().overlay.remove(neighbor);
    }

    fn handle_request(&self, from: &Arc<str>, request: GossipRequest) -> GossipResponse {
        let state = &mut *self.state.lock();
        match request {
            GossipRequest::Neighbour { urgent } => {
                let is_accepted = urgent || state.overlay.has_room(state.records.len());
                if is_accepted {
                    state.overlay.add(from, state.records.len(), &mut state.rng);
                }
                GossipResponse::Neighbour(is_accepted)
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

    /// Stores `record` if it is newer, and then relays it to the neighbors that may not have it yet.
    fn merge_and_relay(&self, state: &mut State, from: &Arc<str>, node: &Arc<str>, record: &MembershipRecord) {
        if state.records.merge_record(node, record.clone()) {
            let recipients =
                state.overlay.neighbors().into_iter().filter(|neighbor| neighbor != from && neighbor != node);
            self.broadcast_record(recipients.collect(), node, record);
        }
    }

    fn broadcast_record(&self, neighbors: Vec<Arc<str>>, node: &Arc<str>, record: &MembershipRecord) {
        for neighbor in neighbors {
            let (peers, request) = (self.peers.clone(), GossipRequest::News(node.clone(), record.clone()));
            spawn(
                async move { peers.send_one_way(&neighbor, request, HEARTBEAT_TIMEOUT * peers.timeout_scale()).await },
            );
        }
    }

    /// Applies `change` to the local members of `group` and sends the new record to the neighbors.
    fn update_members<R>(&self, group: &str, change: impl FnOnce(&mut BTreeSet<String>) -> R) -> R {
        let (result, record, neighbors) = {
            let state = &mut *self.state.lock();
            let (result, record) = state.records.update_members(&self.node_id, group, change);
            (result, record, state.overlay.neighbors())
        };
        self.state_log.record_value(group, record.members(group).map(|members| format!("{members:?}")));
        self.broadcast_record(neighbors, &self.node_id, &record);
        result
    }
}

impl GroupService for Mesh {
    fn join(&self, group: &str, member: String) {
        self.update_members(group, |members| members.insert(member));
    }

    fn leave(&self, group: &str, member: &str) -> bool {
        self.update_members(group, |members| members.remove(member))
    }

    fn members(&self, group: &str) -> BTreeSet<String> {
        self.state.lock().records.members(&self.node_id, group)
    }
}
