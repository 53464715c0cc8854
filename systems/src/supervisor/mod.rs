//! `supervisor`: named children that run somewhere in the cluster, each once; a dead node's children go on elsewhere.
//!
//! It is what Swarm does for processes that are started by `Swarm.register_name/5`, and a student of Elixir will know the steps:
//!
//! | rule | from |
//! |---|---|
//! | a child runs at the node that consistent hashing gives its name to, among those that answer | Swarm's tracker and its ring; Horde has one, too |
//! | every node knows who runs which child, and passes a client's request on | Swarm's registry; `Horde.Registry` |
//! | when another node should run a child it gets the child's state, and then the child here ends | Swarm: `:begin_handoff`, `:end_handoff`, `:die` |
//! | when a cut has healed a child runs twice: one hands its state to the other, which merges it | Swarm: `:resolve_conflict` |
//! | a node that was just started waits for the others before it starts a child that it sees nowhere | Swarm: `sync_nodes_timeout` |
//!
//! Swarm starts a dead node's children anew, and Horde's guide on state hand-off says to save what they know where others find it, such as in
//! a CRDT. So a child's state is one here (a set that only grows; Shapiro et al. 2011), and before work is acknowledged it is on the disk of
//! the child's node and on that of the node that would run the child next. Swarm also ends a child whatever it did since it gave its state
//! away. Here it ends only if that was nothing.
//!
//! The rule that makes all of it safe: whoever takes a child over runs it from then on, and ends it only when another has taken it over. So
//! what is acknowledged is always known to a child that runs, or will run again with its node.
//!
//! | part | what it is |
//! |---|---|
//! | `placement` | where a child belongs, and what a node has to do for it |
//! | `children` | what the children of a node have done, and what its disk keeps |
//! | `handoff` | how children start, move and meet |
//! | [`api`], [`client`] | the HTTP interface, and the client for it |
//! | [`weakened`] | variants that leave a rule out |
//!
//! Sources: Swarm 3.4 (`Swarm.Tracker`) and Horde 0.9 (its guides on eventual consistency and on state hand-off).

#[doc(hidden)]
pub mod api;
mod children;
mod handoff;
mod placement;
#[cfg(test)]
mod tests;
pub mod weakened;

#[doc(hidden)]
pub use netsplit_runtime::clients::supervisor as client;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use futures::future::try_join;
use serde::{Deserialize, Serialize};

use crate::membership::roster::{DeadNodePolicy, Roster, RosterRequest, RosterResponse};
use crate::net::http;
use crate::net::peers::{self, Peers};
use crate::node::fail_stop::FailStop;
use crate::node::monitor::InvariantMonitor;
use crate::node::{Node, NodeFuture, spawn};
use crate::system::description::SystemDescription;
use crate::system::{Claim, Level, MINIMUM, Offer, System};
use children::{Children, Jobs};
use placement::{ClusterView, RingCache};
use weakened::Rule;

/// The system: soon after a death every child runs, soon after a heal each runs once, and no acknowledged work is lost.
pub const SUPERVISOR: System = System {
    name: "supervisor",
    about: "distributed supervisor: a hash ring places named child processes, which move with their state",
    gives_up: "uniqueness during a partition: a child runs on both sides, and each instance sees only its own work",
    source: "Swarm 3.4, Swarm.Tracker: handoff and conflict resolution; Horde 0.9, guide on state handoff",
    offers: &[Offer::Children],
    redis: None,
    leads: false,
    claims: &[Claim { level: Level::Eventual, under: MINIMUM, weakened: false }],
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

/// The names of the children that a node runs: what it tells all others of itself.
type RunningChildren = BTreeSet<String>;

/// What a supervisor asks another.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Request {
    /// Start this child, which belongs to you.
    Start(String),
    /// Have your child do this job.
    Work(String, u64),
    /// What has your child done?
    Done(String),
    /// You would run this child if I died: it has done this.
    Copy(String, Jobs),
    /// Run this child from now on. Here it has done this.
    TakeOver(String, Jobs),
}

/// What the other answers.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Reply {
    Ok,
    Jobs(Jobs),
    /// The child does not run here, and nothing was done.
    NotHere,
    /// It was done here, but the next node has no copy yet.
    NotCopied,
}

/// What comes in on the port for peers: the roster's messages, or a supervisor's.
#[derive(Debug, Serialize, Deserialize)]
#[serde(untagged)]
enum PeerRequest {
    Roster(RosterRequest<RunningChildren>),
    Supervisor(Request),
}

/// What goes out in return.
#[derive(Debug, Serialize, Deserialize)]
#[serde(untagged)]
enum PeerReply {
    Roster(RosterResponse),
    Supervisor(Reply),
}

/// A node; clones are the same.
#[derive(Clone, Debug)]
struct Supervisor {
    node_id: Arc<str>,
    roster: Roster<RunningChildren>,
    ring: RingCache,
    children: Children,
    /// Children that are being handed over or copied.
    in_progress: Arc<Mutex<BTreeSet<String>>>,
    peers: Peers<Request, Reply>,
    fail_stop: FailStop,
    monitor: InvariantMonitor,
    /// The rule that this variant leaves out.
    disabled_rule: Option<Rule>,
}

/// What others rely on that a node's disk has, as the monitor names it.
const JOB_LABEL: &str = "completed job";

/// The name of a job among those of all children.
fn job_key(child: &str, job: u64) -> String {
    format!("{child}/{job}")
}

impl Supervisor {
    /// The cluster as this node sees it now.
    fn view(&self) -> ClusterView {
        let mut running: BTreeMap<Arc<str>, RunningChildren> = self.roster.visible_peer_states().into_iter().collect();
        running.insert(self.node_id.clone(), self.children.names().1);
        self.ring.view(&self.node_id, running)
    }
}

fn start(node: Node, disabled_rule: Option<Rule>) -> NodeFuture {
    Box::pin(async move {
        // Deliberate bug in `supervisor-no-resume`.
        let children = Children::open(&node.disk, disabled_rule != Some(Rule::Resume))?;
        let recovered_job = |job: &str| {
            let (child, job) = job.rsplit_once('/')?;
            children.get(child).saved.done.contains(&job.parse().ok()?).then_some((1, 0))
        };
        node.board.check_recovered(&node.id, JOB_LABEL, recovered_job);
        let supervisor = Supervisor {
            node_id: node.id.clone(),
            roster: Roster::start(&node, DeadNodePolicy::Remove).await?,
            ring: RingCache::default(),
            children,
            in_progress: Arc::default(),
            peers: Peers::new(&node),
            fail_stop: FailStop::new(),
            monitor: node.board.clone(),
            disabled_rule,
        };
        supervisor.publish();
        spawn(supervisor.clone().supervise());
        let server_supervisor = supervisor.clone();
        let handler = move |from: Arc<str>, peer_request: PeerRequest| {
            let supervisor = server_supervisor.clone();
            async move {
                match peer_request {
                    PeerRequest::Roster(message) => PeerReply::Roster(supervisor.roster.handle_request(from, message)),
                    PeerRequest::Supervisor(request) => {
                        PeerReply::Supervisor(supervisor.handle_request(&from, request).await)
                    }
                }
            }
        };
        let servers = try_join(peers::serve(&node, handler), http::serve(&node.net, api::router(supervisor.clone())));
        supervisor.fail_stop.guard(async { servers.await.map(|_| ()) }).await
    })
}
