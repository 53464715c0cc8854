//! The `supervisor` system. Each named child process runs once somewhere in the cluster, and the children of a failed
//! node restart on other nodes.
//!
//! The design follows the way that Elixir's Swarm library manages processes started with `Swarm.register_name/5`:
//!
//! - Consistent hashing over the reachable nodes assigns each child to a node (Swarm's tracker and its ring; Horde also
//!   has a ring).
//! - Every node knows where each child runs and forwards client requests (Swarm's registry; `Horde.Registry`).
//! - When a child is reassigned, the new node receives its state and the old instance then stops (Swarm:
//!   `:begin_handoff`, `:end_handoff`, `:die`).
//! - When a healed partition leaves two instances, one hands off its state and the other merges it (Swarm:
//!   `:resolve_conflict`).
//! - A newly started node waits for its peers before it starts a child that appears to run nowhere (Swarm:
//!   `sync_nodes_timeout`).
//!
//! Swarm restarts a failed node's children without their state. Horde's guide on state handoff recommends saving the
//! state where other nodes can find it, such as in a CRDT. A child's state here is therefore a grow-only set (Shapiro
//! et al. 2011). A job is acknowledged only after it is on disk on the child's node and on the node that is next in
//! line.
//!
//! Swarm also stops a child even if it did more work after handing off its state. This implementation stops a child
//! only if its state is unchanged.
//!
//! Safety rests on one invariant: a node that takes over a child keeps running it until another node has taken it over.
//! Every acknowledged job is therefore known to a child that is running or will resume when its node restarts.
//!
//! | Module | Purpose |
//! |---|---|
//! | `placement` | Assigns children to nodes and determines each node's action |
//! | `children` | The state of a node's children and its persistence |
//! | `handoff` | Starts, moves and merges children |
//! | [`api`], [`client`](netsplit_runtime::clients::supervisor) | The HTTP API and its client |
//! | [`buggy`] | Buggy variants |
//!
//! Sources: Swarm 3.4 (`Swarm.Tracker`) and Horde 0.9 (its guides on eventual consistency and on state handoff).

pub mod api;
pub mod buggy;
mod children;
mod handoff;
mod placement;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::membership::roster::{DeadNodePolicy, Roster, RosterRequest, RosterResponse};
use crate::net::peers::Peers;
use crate::node::fail_stop::FailStop;
use crate::node::monitor::InvariantMonitor;
use crate::node::{Node, NodeFuture, spawn};
use crate::servers::serve;
use crate::sync::Mutex;
use crate::system::description::SystemDescription;
use crate::system::{Offer, System, claims};
use buggy::Rule;
use children::{ChildStore, JobIds};
use placement::{ClusterView, RingCache};

/// The distributed supervisor. Every child runs again soon after a node fails, and runs only once soon after a
/// partition heals. No acknowledged job is lost.
pub const SUPERVISOR: System = System {
    name: "supervisor",
    about: "distributed supervisor: a hash ring places named child processes, which move with their state",
    gives_up: "uniqueness during a partition: a child runs on both sides, and each instance sees only its own work",
    source: "Swarm 3.4, Swarm.Tracker: handoff and conflict resolution; Horde 0.9, guide on state handoff",
    offers: &[Offer::Children],
    redis: None,
    leads: false,
    claims: claims::EVENTUAL,
    story: SystemDescription {
        mechanism: "A hash ring of the live nodes assigns each child process to one node. A job is acknowledged once \
                    it is on disk on that node and on the next node in the ring. The next node restarts the child \
                    from its backup if the first node fails. When the ring changes, the old node hands off the \
                    child's state and stops the child. During a partition, a child runs on both sides, and each \
                    instance sees only its own jobs. After the partition heals, the two states are merged and one \
                    instance is stopped.",
        failures: &[],
    },
    start: |node| start(node, None),
};

/// The names of the children that a node runs. Each node announces this set to its peers.
type RunningChildren = BTreeSet<String>;

/// A request from one supervisor to another.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Request {
    /// Starts this child, which is assigned to the receiver.
    Start(String),
    /// Runs this job on the receiver's child.
    Work(String, u64),
    /// Requests the completed jobs of the receiver's child.
    Done(String),
    /// Backs up the child's jobs on the receiver, which would run the child if the sender failed.
    Copy(String, JobIds),
    /// Hands the child off to the receiver, together with the jobs that it completed on the sender.
    TakeOver(String, JobIds),
}

/// A supervisor's reply.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Reply {
    /// The request succeeded.
    Ok,
    /// The jobs that the child has completed.
    Jobs(JobIds),
    /// The child does not run on the replying node, so the request had no effect.
    NotHere,
    /// The request took effect on the replying node, but the backup node has not confirmed it.
    NotCopied,
}

/// A request on the peer port, for either the roster or the supervisor.
#[derive(Debug, Serialize, Deserialize)]
#[serde(untagged)]
enum PeerRequest {
    Roster(RosterRequest<RunningChildren>),
    Supervisor(Request),
}

/// The reply to a [`PeerRequest`].
#[derive(Debug, Serialize, Deserialize)]
#[serde(untagged)]
enum PeerReply {
    Roster(RosterResponse),
    Supervisor(Reply),
}

/// A node's supervisor. Clones share the same state.
#[derive(Clone, Debug)]
struct Supervisor {
    node_id: Arc<str>,
    roster: Roster<RunningChildren>,
    ring_cache: RingCache,
    children: ChildStore,
    /// The children that have a handoff or backup in progress.
    busy_children: Arc<Mutex<BTreeSet<String>>>,
    peers: Peers<Request, Reply>,
    fail_stop: FailStop,
    monitor: InvariantMonitor,
    /// The rule that this variant disables.
    disabled_rule: Option<Rule>,
}

/// The invariant monitor's label for jobs that other nodes rely on being durable.
const JOB_LABEL: &str = "completed job";

/// Returns a name for a job that is unique across all children.
fn job_key(child: &str, job_id: u64) -> String {
    format!("{child}/{job_id}")
}

impl Supervisor {
    /// Returns this node's current view of the cluster.
    fn cluster_view(&self) -> ClusterView {
        let mut children_by_node: BTreeMap<Arc<str>, RunningChildren> =
            self.roster.visible_peer_states().into_iter().collect();
        children_by_node.insert(self.node_id.clone(), self.children.known_and_running_names().1);
        self.ring_cache.build_view(&self.node_id, children_by_node)
    }
}

fn start(node: Node, disabled_rule: Option<Rule>) -> NodeFuture {
    Box::pin(async move {
        // Deliberate bug in `supervisor-no-resume`.
        let children =
            ChildStore::open(&node.disk, disabled_rule != Some(Rule::ResumeChildren))?.reporting_to(node.state_log());
        let recovered_job_version = |job: &str| {
            let (child, job) = job.rsplit_once('/')?;
            children.get(child).persistent_state.done.contains(&job.parse().ok()?).then_some((1, 0))
        };
        node.board.check_recovered(&node.id, JOB_LABEL, recovered_job_version);
        let supervisor = Supervisor {
            node_id: node.id.clone(),
            roster: Roster::start(&node, DeadNodePolicy::Remove).await?,
            ring_cache: RingCache::default(),
            children,
            busy_children: Arc::default(),
            peers: Peers::new(&node),
            fail_stop: FailStop::new(),
            monitor: node.board.clone(),
            disabled_rule,
        };
        supervisor.announce_running_children();
        spawn(supervisor.clone().supervise());
        let fail_stop = supervisor.fail_stop.clone();
        let router = api::router(supervisor.clone());
        let handler = async move |sender, peer_request| match peer_request {
            PeerRequest::Roster(message) => PeerReply::Roster(supervisor.roster.handle_request(sender, message)),
            PeerRequest::Supervisor(request) => {
                PeerReply::Supervisor(supervisor.handle_request(&sender, request).await)
            }
        };
        fail_stop.run_until_disk_failure(serve(&node, router, handler)).await
    })
}
