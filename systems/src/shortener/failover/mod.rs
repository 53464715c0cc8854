//! The `redis-failover` and `redis-wait` systems. `redis-failover` has a Redis primary with asynchronous replicas, and
//! sentinels that promote a replica when the primary fails. `redis-wait` also waits until a majority of the nodes has a
//! write before acknowledging it.
//!
//! Every node runs a Redis server, a sentinel and an HTTP frontend. The frontend forwards each operation to the node
//! that it believes is the primary. The primary replicates its write log asynchronously.
//!
//! If the primary is silent for `down-after`, a majority of the sentinels agrees that it is down and elects a leader in a
//! new epoch. The leader promotes the replica with the longest log. A node that learns of a higher epoch follows that
//! epoch's primary. A log that has diverged from the primary's log is discarded entirely, which is how acknowledged
//! writes get lost.
//!
//! Sources: the Redis documentation, "Replication", "WAIT" and "High availability with Redis Sentinel". For the failure
//! modes, see Kingsbury 2013, "Call me maybe: Redis" and "Redis redux".
//!
//! | Module | Purpose |
//! |---|---|
//! | `operation` | The operations that the primary executes atomically for a frontend |
//! | `store` | A Redis engine and its write log on disk |
//! | `server` | A node's Redis server and its view of the current primary |
//! | `primary` | Executes operations, replicates them and waits for acknowledgments |
//! | `stream` | Replicates each write without waiting for earlier acknowledgments |
//! | `replica` | Applies the primary's log |
//! | `sentinel` | Monitors the primary, votes and promotes a replica |
//! | `parameters` | The parameters, and the guarantee that follows from them |
//! | `frontend` | Forwards link shortener requests to the primary |

mod frontend;
mod operation;
pub(crate) mod parameters;
mod primary;
mod replica;
mod sentinel;
mod server;
mod store;
mod stream;

#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::api;
use crate::net::http;
use crate::net::peers::Peers;
use crate::node::{Node, NodeFuture};
use crate::redis::AppendFsync;
use crate::servers::spawn_peer_server;
use crate::system::bugs::{self, Flaw, Trigger, source_file};
use crate::system::description::{LOST_WRITE_ANOMALIES, SystemDescription};
use crate::system::{BASELINE_FAULTS, Claim, Level, Offer, System, claims, fixed_in};
use frontend::Frontend;
use operation::{Operation, Outcome};
use sentinel::Sentinel;
use server::Server;
use store::{Entry, LogPosition};

/// Without a failover, the system behaves like a single Redis server. The checkers are expected to refute the claim
/// under faults that cause a failover.
const CLAIMS: &[Claim] =
    &[claims::holds(Level::Linearizable, &["none", "skew"]), claims::weakened(Level::Linearizable, BASELINE_FAULTS)];

/// The link shortener with Sentinel-style failover. It is linearizable as long as no failover happens.
pub const REDIS_FAILOVER: System = System {
    name: "redis-failover",
    about: "link shortener on a Redis primary with asynchronous replicas and Sentinel-style failover",
    gives_up: "durability: a failover loses the acknowledged writes that the promoted replica had not received",
    source: "Redis documentation, \"Sentinel\"; Kingsbury 2013, \"Call me maybe: Redis\"",
    offers: &[Offer::Links, Offer::Retarget, Offer::Claim, Offer::CompareAndSet, Offer::Delete, Offer::Count],
    redis: None,
    leads: true,
    claims: CLAIMS,
    story: SystemDescription {
        mechanism: "One primary executes every operation and acknowledges it immediately. Replication is \
                    asynchronous. When a majority of the sentinels agree that the primary is down, they promote a \
                    replica and start a new epoch.",
        failures: &[fixed_in(
            "redis-wait",
            LOST_WRITE_ANOMALIES,
            "Make writes wait for a majority (WAIT). Some can still be lost.",
            "One round trip to a majority per write, and no writes on the minority side. WAIT reduces lost \
             writes but does not eliminate them.",
        )],
    },
    start: |node| {
        let variant = VariantConfig::new(node.parameters, node.all_nodes().len());
        start(node, variant)
    },
};

pub(crate) const REDIS_FAILOVER_FLAW: Flaw = Flaw::trade_off(
    &REDIS_FAILOVER,
    "redis",
    "the primary responds without waiting for any replica, even if another node has replaced it",
    source_file!("shortener/failover/primary.rs"),
    &[Trigger::new("set", "partition", bugs::LOST_WRITES)],
);

/// A buggy variant in which a write waits for a majority, but is executed and visible even if it never reaches a
/// majority.
pub const REDIS_WAIT: System = System {
    name: "redis-wait",
    about: "`redis-failover` with WAIT: a write is acknowledged once a majority has received it",
    gives_up: "linearizability across a failover: a write that misses the majority stays visible, and a failover may \
               keep or drop it",
    source: "Redis documentation, \"WAIT\"; Kingsbury 2013, \"Redis redux\"",
    story: SystemDescription {
        mechanism: "One primary executes every operation immediately and replicates its log. It acknowledges a write \
                    once a majority of the nodes has received it. At a failover, the sentinels promote the replica \
                    with the longest log.",
        failures: &[fixed_in(
            "raft",
            LOST_WRITE_ANOMALIES,
            "Execute a command only after a majority has logged it, and make every response wait for that \
             (Raft).",
            "One round trip to a majority per operation, including reads.",
        )],
    },
    start: |node| {
        let variant = VariantConfig::new(parameters::WAIT_FOR_MAJORITY, node.all_nodes().len());
        start(node, variant)
    },
    ..REDIS_FAILOVER
};

pub(crate) const REDIS_WAIT_FLAW: Flaw = Flaw::trade_off(
    &REDIS_WAIT,
    "redis",
    "WAIT delays only the acknowledgment. The primary serves data that no majority has confirmed, and a \
     failover can promote a replica that lacks a write",
    source_file!("shortener/failover/primary.rs"),
    &[Trigger::new("claim", "partition", bugs::STALE_READS_OR_LOST_UPDATES)],
);

/// A buggy variant in which an old primary with many unreplicated writes can win when a partition heals.
pub const REDIS_WAIT_LONGEST: System = System {
    name: "redis-wait-longest",
    about: "`redis-wait`, but the primary with the longer log wins a split brain, regardless of its epoch",
    gives_up: "durability: the new primary's writes are lost if the deposed primary has a longer log",
    story: SystemDescription {
        mechanism: "One primary executes every operation immediately and replicates its log. It acknowledges a write \
                    once a majority of the nodes has received it. The longest log wins an election. The longest log \
                    also wins when two primaries meet after a partition.",
        failures: &[fixed_in(
            "redis-wait",
            LOST_WRITE_ANOMALIES,
            "Let the primary with the higher epoch win, regardless of the length of its log.",
            "The old primary's unacknowledged writes are discarded, which is safe.",
        )],
    },
    start: |node| {
        let variant = VariantConfig::new(parameters::WAIT_FOR_MAJORITY, node.all_nodes().len());
        start(node, VariantConfig { longest_log_wins: true, ..variant })
    },
    ..REDIS_WAIT
};

pub(crate) const REDIS_WAIT_LONGEST_FLAW: Flaw = Flaw::bug(
    &REDIS_WAIT_LONGEST,
    "redis",
    "when two primaries meet, the longer log wins regardless of its epoch",
    source_file!("shortener/failover/server.rs"),
    &[Trigger::new("set", "partition", bugs::LOST_WRITES)],
);

/// The settings that distinguish the variants.
#[derive(Clone, Copy, Debug)]
struct VariantConfig {
    /// The number of replicas, besides the primary, that must have a write before it is acknowledged.
    replicas_to_wait_for: usize,
    /// Whether a primary that meets a primary of a higher epoch compares log lengths instead of stepping down
    /// immediately.
    longest_log_wins: bool,
    /// Whether every node serves reads from its own Redis server.
    reads_from_replicas: bool,
    /// The number of replicas with an acceptable lag that the primary needs in order to accept a write.
    min_replicas_to_write: usize,
    /// The longest acceptable time since a replica's last acknowledgment.
    min_replicas_max_lag: Duration,
    /// The time after which a silent primary is down, or `None` for a default that grows on slow links.
    down_after: Option<Duration>,
    fsync: AppendFsync,
    replication: Replication,
}

/// How the primary sends its log to a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Replication {
    /// Each write is sent at once, as in Redis.
    Stream,
    /// New writes wait until the replica has acknowledged the previous batch.
    Batch,
}

/// The timeout for a request to another node.
const PEER_TIMEOUT: Duration = Duration::from_millis(300);

/// An epoch and its primary. Each epoch has one primary, and a higher epoch supersedes a lower epoch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Reign {
    epoch: u64,
    primary: Arc<str>,
    /// Whether this primary won a conflict between two primaries. Such a primary cannot be contested again.
    settled: bool,
    /// The primary's incarnation number in this epoch, if a restart can shorten its log. Like a new
    /// replication ID in Redis, a new incarnation makes the replicas compare their logs with the primary's log again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    incarnation: Option<u64>,
}

impl Reign {
    fn supersedes(&self, other: &Reign) -> bool {
        (self.epoch, self.incarnation) > (other.epoch, other.incarnation)
    }
}

/// A request from one node to another.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Request {
    /// Sent by a frontend to the primary to execute an operation.
    Execute(Operation),
    /// Sent by the primary to a replica to replicate log entries.
    Replicate(LogSegment),
    /// A sentinel's ping, which checks that a node is up and requests its log position.
    Hello(Reign),
    /// Sent between sentinels to check whether the receiver also considers this primary down.
    IsDown(Reign),
    /// Sent between sentinels to request a vote for leading the failover in this epoch.
    Vote(u64),
    /// Sent by the elected sentinel to promote a replica to primary.
    Promote(Reign),
}

/// Log entries for a replica whose log ends at `onto`. If `onto` is `None`, the entries are the primary's entire log
/// and apply to any replica.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct LogSegment {
    /// The sender's view of the current epoch and its primary.
    reign: Reign,
    /// The log position that the entries follow, or `None` if the entries are the entire log.
    onto: Option<LogPosition>,
    entries: Vec<Entry>,
}

/// The reply to a [`Request`].
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Reply {
    /// The primary executed the operation.
    Executed(Outcome),
    /// The operation was not executed because this node is not the primary. The value is the node that it believes is
    /// the primary.
    NotPrimary(Arc<str>),
    /// The write was not executed because too few replicas have an acceptable lag (Redis's `NOREPLICAS` error).
    NoReplicas,
    /// The operation was executed, but it might not persist.
    Uncertain(String),
    /// The node's view of the current primary, and the end of its log.
    At(Reign, LogPosition),
    /// A yes or no reply to a vote request or a down check.
    Agreed(bool),
}

fn start(node: Node, variant: VariantConfig) -> NodeFuture {
    Box::pin(async move {
        let server = Server::load(&node, variant).await?;
        let peers: Peers<Request, Reply> = Peers::new(&node);
        let sentinel = Sentinel::new(&node, server.clone(), peers.clone());
        server.start_replication(&peers);
        server.start_background_sync();
        sentinel.start_monitoring();
        let frontend = Frontend { server: server.clone(), peers };
        spawn_peer_server(node.clone(), async move |_, request| handle_request(&server, &sentinel, request).await);
        http::serve(&node.net, api::router(frontend)).await
    })
}

async fn handle_request(server: &Server, sentinel: &Sentinel, request: Request) -> Reply {
    match request {
        Request::Execute(operation) => server.execute(&operation).await,
        Request::Replicate(segment) => server.handle_replicate(segment).await,
        Request::Hello(leadership) => {
            server.observe_leadership(leadership);
            server.status_reply()
        }
        Request::Promote(leadership) => {
            server.follow_primary(leadership);
            server.status_reply()
        }
        Request::IsDown(leadership) => Reply::Agreed(sentinel.considers_down(&leadership)),
        Request::Vote(epoch) => Reply::Agreed(sentinel.vote(epoch)),
    }
}
