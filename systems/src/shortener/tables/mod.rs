//! `tables` and `tables-majority`: tables with a copy on every node, as Erlang's database Mnesia keeps them.
//!
//! Every node has all records in memory and in a log on its disk. A transaction locks and reads as it goes: a read lock on the copy of
//! its own node, a write lock on every copy that is active. A node that does not answer is taken for dead, and the others go on without
//! its copy; when it starts again it loads one that is active. That is right as long as such a node *is* dead. If the network was cut,
//! both sides have gone on, and somebody has to say whose tables are kept.
//!
//! | part | what it is | in Mnesia |
//! |---|---|---|
//! | `records` | the tables `link` and `lock`, and the counter of redirects | `mnesia:create_table/2` |
//! | `functions` | what the link shortener does in its transactions | the function of `mnesia:transaction/1` |
//! | `transaction` | a node as a coordinator; dirty operations | `mnesia_tm` |
//! | `participant` | what a node answers to others | `mnesia_tm` |
//! | `locker` | two-phase locking with wait-die | `mnesia_locker` |
//! | `replica`, `log` | a copy in memory and on disk, and which copies are active | `disc_copies`, `LATEST.LOG`, `mnesia_recover` |
//! | `monitor` | who is taken for dead, and who was not | `mnesia_monitor` |
//! | `loader` | where a node that starts finds the newest copy | `mnesia_controller`, `mnesia_loader` |
//! | `operator` | who ends a partition | `mnesia:set_master_nodes/1` |
//! | `message` | what nodes say to one another | |
//! | [`weakened`] | variants that leave a rule out | |
//!
//! Source: Erlang/OTP, "Mnesia User's Guide", the chapters "Transactions and Other Access Contexts" and "Mnesia System Information".
//! Two rules are stricter here. Locks are given back only when every copy has the commit on its disk, so that nobody sees what a power
//! loss of all nodes may take back. And whoever is told of a commit without some node's copy takes that node for dead, too, as Erlang's
//! `global` does since OTP 25 to keep partitions from overlapping.
//!
//! Mnesia as it comes is nearer to [`weakened::TABLES_NO_SYNC`], and weaker still: its log waits up to two seconds in the memory of the
//! process (`disk_log_1`), so that a crash of all nodes loses commits, where that variant takes a power loss.
//!
//! What is dirty: redirects are counted by `dirty_update_counter` in a `sync_dirty` activity, and read by `dirty_read`. All else is a
//! transaction.

mod functions;
mod loader;
mod locker;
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
pub mod weakened;

use futures::future::try_join3;

use super::api;
use crate::net::{http, peers};
use crate::node::fail_stop::FailStop;
use crate::node::{Node, NodeFuture, spawn};
use crate::system::description::{Failure, LOST_WRITE_ANOMALIES, STALE_READ_ANOMALIES, SystemDescription};
use crate::system::{Claim, Level, Offer, System};
use replica::Replica;

/// The rules that a variant can leave out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rule {
    /// A write lock is one on every active copy.
    LockEveryCopy,
    /// What is read is locked.
    LockReads,
    /// A commit is on the disk before anybody is told.
    SyncLog,
    /// A node that starts waits for the copies that were active when it went down.
    AwaitLastCopy,
    /// A node that starts answers nothing before its tables are loaded.
    LoadFirst,
}

/// The rules that a node keeps to.
#[derive(Clone, Copy, Debug)]
struct Rules {
    /// The table option `majority`: nothing is updated where half of the copies or fewer are active.
    majority: bool,
    disabled_rule: Option<Rule>,
}

const DEFAULT_RULES: Rules = Rules { majority: false, disabled_rule: None };

impl Rules {
    fn enforces(self, rule: Rule) -> bool {
        self.disabled_rule != Some(rule)
    }
}

/// Under these a node that does not answer is dead, as Mnesia takes it to be.
const CRASH_ONLY_NEMESES: &[&str] = &["none", "crash", "power-loss", "skew"];

/// The system that goes on on both sides of a cut.
pub const TABLES: System = System {
    name: "tables",
    about: "link shortener on fully replicated tables, like Erlang's Mnesia with `sync_log` on every commit",
    gives_up: "partition tolerance: both sides keep accepting writes, and the minority side's writes are discarded \
               afterward",
    source: "Erlang/OTP, \"Mnesia User's Guide\", chapters 4 and 7",
    offers: Offer::ALL_SHORTENER_FEATURES,
    redis: None,
    leads: false,
    claims: &[Claim { level: Level::Linearizable, under: CRASH_ONLY_NEMESES, weakened: false }],
    story: SystemDescription {
        mechanism: "Every node has a replica of all tables. A read locks only the local replica. A write locks every \
                    active replica and is synced to all their disks before it is acknowledged. A node that stops \
                    responding is marked as down (mnesia_down), and the other nodes continue without it.",
        failures: &[
            Failure {
                anomalies: &["stale-read", "non-linearizable", "below-lower-bound", "went-back"],
                steps: &[
                    "[if partition] The network is partitioned. Each side marks the other side's nodes as down and \
                     continues without them.",
                    "[if partition] A client writes on one side and then reads on the other side. The replica that \
                     serves the read does not have the write.",
                ],
                remedy: "Use a majority quorum for reads and writes (Raft).",
                variant: Some("raft"),
                cost: "One round trip to a majority per read, and no service on the minority side of a partition.",
            },
            Failure {
                anomalies: LOST_WRITE_ANOMALIES,
                steps: &[
                    "[if partition] The network is partitioned. Each side marks the other side's nodes as down and \
                     continues without them.",
                    "[if partition] Both sides acknowledge writes that the other side does not see (split brain).",
                    "[if partition] The partition heals. Mnesia detects the split brain (inconsistent_database, \
                     running_partitioned_network) but does not merge the tables.",
                    "An operator chooses the side to keep (set_master_nodes) and restarts the other nodes. These \
                     nodes load the chosen side's tables, and their own acknowledged writes are lost.",
                ],
                remedy: "Reject writes unless a majority of the replicas is active (the `majority` table option).",
                variant: Some("tables-majority"),
                cost: "No writes on the minority side of a partition, and no writes at all if no side has a majority.",
            },
        ],
    },
    start: |node| start(node, DEFAULT_RULES),
};

/// The system whose smaller side only reads.
pub const TABLES_MAJORITY: System = System {
    name: "tables-majority",
    about: "`tables` with the `majority` option: writes need a majority of active replicas",
    gives_up: "consistency under partitions: the minority side rejects transactions that write, serves stale reads \
               and loses its redirect counts, and a commit in progress may survive on only one side",
    source: "Erlang/OTP, \"Mnesia User's Guide\", chapter 7, \"Recovery from Communication Failure\"",
    story: SystemDescription {
        mechanism: "This system is `tables`, except that a write transaction aborts unless a majority of the replicas \
                    is active. Every node still serves reads from its local replica.",
        failures: &[Failure {
            anomalies: STALE_READ_ANOMALIES,
            steps: &[
                "[if partition] The network is partitioned. The minority side aborts every write (no_majority), and \
                 the majority side continues.",
                "[if partition] A client reads on the minority side. The local replica has none of the writes made \
                 since the partition began.",
            ],
            remedy: "Use a majority quorum for reads too (Raft).",
            variant: Some("raft"),
            cost: "One round trip to a majority per read, and no reads on the minority side of a partition.",
        }],
    },
    start: |node| start(node, Rules { majority: true, ..DEFAULT_RULES }),
    ..TABLES
};

fn start(node: Node, rules: Rules) -> NodeFuture {
    Box::pin(async move {
        let fail_stop = FailStop::new();
        let replica = Replica::open(&node, rules, fail_stop.clone()).await?;
        for peer in &node.peers {
            spawn(replica.clone().monitor_peer(peer.clone()));
        }
        spawn(replica.clone().load());
        let server_replica = replica.clone();
        let handler = move |from, request| {
            let replica = server_replica.clone();
            async move { replica.handle_request(&from, request).await }
        };
        let peer_server = peers::serve(&node, handler);
        let http_server = http::serve(&node.net, api::router(replica.clone()));
        let work = async { try_join3(peer_server, http_server, replica.run_operator()).await.map(|_| ()) };
        fail_stop.guard(work).await
    })
}
