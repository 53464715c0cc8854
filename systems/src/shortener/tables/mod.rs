//! The `tables` and `tables-majority` systems, which replicate tables on every node like Erlang's Mnesia database.
//!
//! Every node keeps all records in memory and in a log on disk. A transaction acquires locks as it runs: read locks on
//! the local replica, and write locks on every active replica. An unresponsive node is marked as down, and the other
//! nodes continue without it. When that node restarts, it loads its tables from an active replica.
//!
//! This design is correct only if an unresponsive node really *is* down. During a partition, both sides continue, and
//! an operator must later choose which side's tables to keep.
//!
//! | Module | Purpose | Mnesia equivalent |
//! |---|---|---|
//! | `records` | The `link` and `lock` tables, and the redirect counter | `mnesia:create_table/2` |
//! | `txn_functions` | The link shortener's transaction functions | The function passed to `mnesia:transaction/1` |
//! | `transaction` | The coordinator role and dirty operations | `mnesia_tm` |
//! | `participant` | Handles requests from other nodes | `mnesia_tm` |
//! | `lock_manager` | Two-phase locking with wait-die | `mnesia_locker` |
//! | `replica` | The local replica and the set of active replicas | `disc_copies`, `mnesia_recover` |
//! | `log` | The replica's log on disk | `LATEST.LOG` |
//! | `monitor` | Detects failures and partitions | `mnesia_monitor` |
//! | `loader` | Finds the newest replica at startup | `mnesia_controller`, `mnesia_loader` |
//! | `operator` | Resolves a split brain | `mnesia:set_master_nodes/1` |
//! | `message` | Messages between nodes | |
//! | [`buggy`] | Buggy variants | |
//!
//! Source: Erlang/OTP, "Mnesia User's Guide", the chapters "Transactions and Other Access Contexts" and "Mnesia System
//! Information".
//!
//! This implementation is stricter than Mnesia in two ways:
//!
//! - Locks are released only after every replica has the commit on disk. No transaction can observe data that a
//!   cluster-wide power loss could erase.
//! - A node that receives a commit that excludes some replica also marks that replica's node as down. Erlang's `global`
//!   has done the same since OTP 25 to prevent overlapping partitions.
//!
//! Mnesia's default behavior is closer to [`buggy::TABLES_NO_SYNC`], and even weaker. Its log stays in process
//! memory for up to two seconds (`disk_log_1`), so a crash of all nodes loses commits. That variant loses commits only
//! in a power loss.
//!
//! Redirects are counted with `dirty_update_counter` in a `sync_dirty` activity, and read with `dirty_read`. All other
//! operations are transactions.

pub mod buggy;
mod loader;
mod lock_manager;
mod log;
mod message;
mod monitor;
mod operator;
mod participant;
mod records;
mod replica;
#[cfg(test)]
mod tests;
mod transaction;
mod txn_functions;

use futures::future::try_join;

use super::api;
use crate::node::fail_stop::FailStop;
use crate::node::{Node, NodeFuture, spawn};
use crate::operations::wait_until;
use crate::servers::serve;
use crate::system::description::{FailureMode, LOST_WRITE_ANOMALIES, STALE_READ_ANOMALIES, SystemDescription};
use crate::system::{Level, Offer, System, claims, fixed_in};
use replica::Replica;

/// The rules that a buggy variant can disable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rule {
    /// A write lock is acquired on every active replica.
    LockEveryReplica,
    /// Reads acquire locks.
    LockReads,
    /// A commit is synced to disk before it is acknowledged.
    SyncLog,
    /// A starting node waits for the replicas that were active when it went down.
    AwaitNewestReplica,
    /// A starting node serves no requests until its tables are loaded.
    LoadBeforeServing,
}

/// The configuration of a node.
#[derive(Clone, Copy, Debug)]
struct VariantConfig {
    /// The `majority` table option, which rejects updates unless more than half of the replicas are active.
    requires_majority: bool,
    disabled_rule: Option<Rule>,
}

const DEFAULT_CONFIG: VariantConfig = VariantConfig { requires_majority: false, disabled_rule: None };

impl VariantConfig {
    fn enforces(self, rule: Rule) -> bool {
        self.disabled_rule != Some(rule)
    }
}

const MINORITY_WRITE_FAILURE: FailureMode = fixed_in(
    "tables-majority",
    LOST_WRITE_ANOMALIES,
    "Reject writes unless a majority of the replicas is active (the `majority` table option).",
    "No writes on the minority side of a partition, and no writes at all if no side has a majority.",
);

/// The Mnesia-style system, in which both sides of a partition keep accepting writes.
pub const TABLES: System = System {
    name: "tables",
    about: "link shortener on fully replicated tables, like Erlang's Mnesia with `sync_log` on every commit",
    gives_up: "partition tolerance: both sides keep accepting writes, and the minority side's writes are discarded \
               afterward",
    source: "Erlang/OTP, \"Mnesia User's Guide\", chapters 4 and 7",
    offers: Offer::ALL_SHORTENER_FEATURES,
    redis: None,
    leads: false,
    claims: &[claims::holds(Level::Linearizable, claims::CRASH_ONLY)],
    story: SystemDescription {
        mechanism: "Every node has a replica of all tables. A read locks only the local replica. A write locks every \
                    active replica and is synced to all their disks before it is acknowledged. A node that stops \
                    responding is marked as down (mnesia_down), and the other nodes continue without it.",
        failures: &[
            fixed_in(
                "raft",
                &["stale-read", "non-linearizable", "below-lower-bound", "went-back"],
                "Use a majority quorum for reads and writes (Raft).",
                "One round trip to a majority per read, and no service on the minority side of a partition.",
            ),
            FailureMode { anomalies: &["lost-update"], ..MINORITY_WRITE_FAILURE },
            MINORITY_WRITE_FAILURE,
        ],
    },
    start: |node| start(node, DEFAULT_CONFIG),
};

/// The Mnesia-style system in which the minority side of a partition serves only reads.
pub const TABLES_MAJORITY: System = System {
    name: "tables-majority",
    about: "`tables` with the `majority` option: writes need a majority of active replicas",
    gives_up: "consistency under partitions: the minority side rejects transactions that write, serves stale reads \
               and loses its redirect counts, and a commit in progress may survive on only one side",
    source: "Erlang/OTP, \"Mnesia User's Guide\", chapter 7, \"Recovery from Communication Failure\"",
    story: SystemDescription {
        mechanism: "This system is `tables`, except that a write transaction aborts unless a majority of the replicas \
                    is active. Every node still serves reads from its local replica.",
        failures: &[fixed_in(
            "raft",
            STALE_READ_ANOMALIES,
            "Use a majority quorum for reads too (Raft).",
            "One round trip to a majority per read, and no reads on the minority side of a partition.",
        )],
    },
    start: |node| start(node, VariantConfig { requires_majority: true, ..DEFAULT_CONFIG }),
    ..TABLES
};

fn start(node: Node, config: VariantConfig) -> NodeFuture {
    Box::pin(async move {
        let fail_stop = FailStop::new();
        let replica = Replica::open(&node, config, fail_stop.clone()).await?;
        for peer in &node.peers {
            spawn(replica.clone().monitor_peer(peer.clone()));
        }
        spawn(replica.clone().load());

        // Like `mnesia:wait_for_tables`, this keeps the operator from moving on while the node has no data.
        let loading_replica = replica.clone();
        node.lifecycle.ready_after(async move { wait_until(|| loading_replica.is_running()).await });

        let server_replica = replica.clone();
        let handler = async move |sender, request| server_replica.handle_request(&sender, request).await;
        let servers = serve(&node, api::router(replica.clone()), handler);
        fail_stop.run_until_disk_failure(async { try_join(servers, replica.run_operator()).await.map(|_| ()) }).await
    })
}
