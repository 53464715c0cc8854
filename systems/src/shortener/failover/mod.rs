//! `redis-failover`: a primary Redis with asynchronous replicas, and sentinels that promote a replica when the primary is
//! gone. `redis-wait`: the same, but a write is acknowledged only when a majority of the nodes has it.
//!
//! Every node runs a Redis, a sentinel, and the HTTP front, which sends each operation to whom it believes primary. The
//! primary's log of writes goes to the replicas behind the acknowledgements. Sentinels that don't hear from the primary for
//! a second agree by majority that it is down, elect one of them in a new epoch, and that one promotes the replica with the
//! longest log. A node that learns of a higher epoch follows its primary, and a log that parted from the primary's is thrown
//! away whole: that is where acknowledged writes go. Source: the Redis documentation, "Replication", "WAIT" and "High
//! availability with Redis Sentinel"; what becomes of it: Kingsbury 2013, "Call me maybe: Redis" and "Redis redux".
//!
//! | part | what it is |
//! |---|---|
//! | `operation` | what a front asks of the primary, executed as one by its engine |
//! | `store` | a Redis with the log of its writes on the node's disk |
//! | `server` | a node's Redis, and whom it follows |
//! | `primary` | executes, replicates, waits for acknowledgements |
//! | `replica` | takes the primary's log |
//! | `sentinel` | monitors, votes, promotes |
//! | `front` | the link shortener over whoever is believed primary |

mod front;
mod operation;
mod primary;
mod replica;
mod sentinel;
mod server;
mod store;

#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::api;
use crate::net::http;
use crate::net::peers::{self, Peers};
use crate::node::{Node, NodeFuture, spawn};
use crate::system::description::{Failure, LOST_WRITE_ANOMALIES, SystemDescription};
use crate::system::{Claim, Level, MINIMUM, Offer, System};
use front::Frontend;
use operation::{Operation, Outcome};
use sentinel::Sentinel;
use server::Server;
use store::{Entry, LogPosition};

/// Until a failover it is one Redis; claimed beyond that, it is caught.
const CLAIMS: &[Claim] = &[
    Claim { level: Level::Linearizable, under: &["none", "skew"], weakened: false },
    Claim { level: Level::Linearizable, under: MINIMUM, weakened: true },
];

/// The system: linearizable while no failover happens.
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
        failures: &[Failure {
            anomalies: LOST_WRITE_ANOMALIES,
            steps: &[
                "A majority of the nodes lose contact with the primary, which keeps acknowledging writes.",
                "The majority declares the primary down and promotes a replica. There are now two primaries (split \
                 brain).",
                "The old primary learns of the higher epoch.",
                "The old primary becomes a replica. Its log has diverged, so it replaces its log with the new \
                 primary's log.",
                "Every write that only the old primary had is lost.",
            ],
            remedy: "Acknowledge a write only after a majority has received it (WAIT).",
            variant: Some("redis-wait"),
            cost: "One round trip to a majority per write, and no writes on the minority side. WAIT reduces lost \
                   writes but does not eliminate them.",
        }],
    },
    start: |node| start(node, Variant { waits_for_majority: false, longest_log_wins: false }),
};

/// Weakened: a write waits for a majority, but what a majority does not have is executed all the same, and shown.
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
        failures: &[Failure {
            anomalies: LOST_WRITE_ANOMALIES,
            steps: &[
                "The primary executes a write but cannot reach a majority, so it reports an unknown outcome. The \
                 write stays in its log, and other clients can observe it.",
                "At a failover, the longest log wins, whether or not a majority has its entries.",
                "All other nodes replace their logs with the winning log. Any acknowledged write that is missing from \
                 that log is lost.",
            ],
            remedy: "Execute a command only after a majority has logged it, and make every response wait for that \
                     (Raft).",
            variant: Some("raft"),
            cost: "One round trip to a majority per operation, including reads.",
        }],
    },
    start: |node| start(node, Variant { waits_for_majority: true, longest_log_wins: false }),
    ..REDIS_FAILOVER
};

/// Weakened: an old primary full of writes that no majority has can win at the heal.
pub const REDIS_WAIT_LONGEST: System = System {
    name: "redis-wait-longest",
    about: "`redis-wait`, but the primary with the longer log wins a split brain, regardless of its epoch",
    gives_up: "durability: the new primary's writes are lost if the deposed primary has a longer log",
    story: SystemDescription {
        mechanism: "One primary executes every operation immediately and replicates its log. It acknowledges a write \
                    once a majority of the nodes has received it. The longest log wins an election. The longest log \
                    also wins when two primaries meet after a partition.",
        failures: &[Failure {
            anomalies: LOST_WRITE_ANOMALIES,
            steps: &[
                "[if partition] The primary is partitioned from the majority. It cannot acknowledge writes, but it \
                 still executes and logs them.",
                "The majority promotes a replica, which replicates and acknowledges new writes.",
                "[if partition] The partition heals, and the two primaries meet. The old primary has the longer log, \
                 because its log includes the unacknowledged writes.",
                "[if partition] The old primary wins. Its unacknowledged writes replace every write that was \
                 acknowledged during the partition.",
            ],
            remedy: "Compare logs by the epoch of their last entry first, and by length only if the epochs are equal \
                     (Raft).",
            variant: Some("raft"),
            cost: "The old primary's unacknowledged writes are discarded, which is safe.",
        }],
    },
    start: |node| start(node, Variant { waits_for_majority: true, longest_log_wins: true }),
    ..REDIS_WAIT
};

/// What distinguishes the systems.
#[derive(Clone, Copy, Debug)]
struct Variant {
    /// A write is acknowledged only when a majority of the nodes has it.
    waits_for_majority: bool,
    /// A primary that meets one of a higher epoch gives way only if its log is not the longer one.
    longest_log_wins: bool,
}

/// How long one node waits for another.
const PEER_TIMEOUT: Duration = Duration::from_millis(300);

/// Who is primary, and since which epoch. A higher epoch takes the place of a lower one; an epoch has one primary.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Reign {
    epoch: u64,
    primary: Arc<str>,
    /// Two primaries met, and this one won: nobody contests it again.
    settled: bool,
}

/// What nodes ask of each other.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Request {
    /// A front to the primary.
    Execute(Operation),
    /// A primary to a replica.
    Replicate(LogSegment),
    /// A sentinel to another node: are you there, and where does your log end?
    Hello(Reign),
    /// A sentinel to another: is the primary of this reign down for you too?
    IsDown(Reign),
    /// A sentinel to another: may I decide in this epoch?
    Vote(u64),
    /// The elected sentinel to a replica: you are the primary.
    Promote(Reign),
}

/// A piece of the primary's log, for a replica whose log ends at `onto`; the whole of it, for any replica, if that is
/// `None`.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct LogSegment {
    reign: Reign,
    onto: Option<LogPosition>,
    entries: Vec<Entry>,
}

/// What nodes reply.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Reply {
    /// The primary executed it.
    Executed(Outcome),
    /// It was not executed, because this node is not the primary: that one is, it believes.
    NotPrimary(Arc<str>),
    /// It was executed, and nobody knows whether it will last.
    Uncertain(String),
    /// Whom this node follows, and where its log ends.
    At(Reign, LogPosition),
    /// Yes or no.
    Agreed(bool),
}

fn start(node: Node, variant: Variant) -> NodeFuture {
    Box::pin(async move {
        let server = Server::load(&node, variant).await?;
        let peers: Peers<Request, Reply> = Peers::new(&node);
        let sentinel = Sentinel::new(&node, server.clone(), peers.clone());
        server.replicate(&peers);
        sentinel.monitor();
        let (server_node, components) = (node.clone(), (server.clone(), sentinel));
        spawn(async move {
            let handler = move |_, request| {
                let (server, sentinel) = components.clone();
                async move { handle_request(&server, &sentinel, request).await }
            };
            if let Err(error) = peers::serve(&server_node, handler).await {
                tracing::error!("could not listen for peer connections: {error}");
            }
        });
        http::serve(&node.net, api::router(Frontend::new(server, peers))).await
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
            server.follow(leadership);
            server.status_reply()
        }
        Request::IsDown(leadership) => Reply::Agreed(sentinel.considers_down(&leadership)),
        Request::Vote(epoch) => Reply::Agreed(sentinel.vote(epoch)),
    }
}
