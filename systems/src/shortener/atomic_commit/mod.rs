//! The `two-phase-commit` and `three-phase-commit` systems. Links are sharded across the nodes, and a cross-shard
//! transaction commits on all of its shards or on none.
//!
//! | Module | Purpose | Reference |
//! |---|---|---|
//! | `message` | Messages between nodes | |
//! | `locks` | Two-phase locking of links | Bernstein et al. 1987, chapter 3 |
//! | `shard` | The participant role | Gray 1978, section 5.8 |
//! | `coordinator` | The coordinator role | Gray 1978; presumed abort: Mohan and Lindsay 1983 |
//! | `recovery` | Resolution of in-doubt transactions | Bernstein et al. 1987, chapter 7; Skeen 1981 |
//! | `durable` | State that survives a crash | |
//! | `reporter` | Reports to the invariant monitor | Bernstein et al. 1987, section 7.3 |
//! | [`buggy`] | Buggy variants | |
//!
//! Sources: Jim Gray, "Notes on Data Base Operating Systems" (1978); Philip Bernstein, Vassos Hadzilacos and Nathan
//! Goodman, "Concurrency Control and Recovery in Database Systems" (1987); Dale Skeen, "Nonblocking Commit Protocols"
//! (SIGMOD 1981).
//!
//! A fixed hash ring assigns each link to a node. The journal is never compacted, so a decision is never forgotten.

pub mod buggy;
mod coordinator;
mod durable;
mod locks;
mod message;
mod recovery;
mod reporter;
mod shard;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use super::api;
use crate::servers::serve;

use crate::hash_ring::HashRing;
use crate::net::call::CallError;
use crate::net::peers::Peers;
use crate::node::fail_stop::FailStop;
use crate::node::journal::Journal;
use crate::node::{Node, NodeFuture, spawn};
use crate::system::bugs::{self, Flaw, Trigger, source_file};
use crate::system::description::{SystemDescription, TORN_TRANSACTION_ANOMALIES};
use crate::system::{BASELINE_FAULTS, Level, Offer, System, claims, fixed_in};
use coordinator::Coordinator;
use durable::{PreparedWrites, Record, RecoveredState};
use message::{Reply, Request};
use recovery::Recovery;
use reporter::MonitorReporter;
use shard::Shard;

/// The protocol rules that a buggy variant can disable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rule {
    /// A commit decision is made durable before it is announced.
    LogDecision,
    /// A yes vote is made durable before it is sent.
    LogVote,
    /// Write locks are held until the decision arrives.
    HoldLocks,
    /// A journal tail that was torn by a power loss is truncated before new records are appended.
    TruncateTornTail,
    /// A participant that has voted yes never decides unilaterally.
    AwaitDecision,
}

/// The protocol configuration of a node.
#[derive(Clone, Copy, Debug)]
struct ProtocolConfig {
    /// Whether a pre-commit phase runs between the votes and the decision.
    has_pre_commit_phase: bool,
    disabled_rule: Option<Rule>,
}

const TWO_PHASE_CONFIG: ProtocolConfig = ProtocolConfig { has_pre_commit_phase: false, disabled_rule: None };
const THREE_PHASE_CONFIG: ProtocolConfig = ProtocolConfig { has_pre_commit_phase: true, disabled_rule: None };

impl ProtocolConfig {
    fn enforces(self, rule: Rule) -> bool {
        self.disabled_rule != Some(rule)
    }
}

/// The two-phase commit system, which blocks rather than violate atomicity.
pub const TWO_PHASE_COMMIT: System = System {
    name: "two-phase-commit",
    about: "sharded link shortener with two-phase commit for cross-shard transactions",
    gives_up: "availability: shards are not replicated, and in-doubt transactions hold their locks until the \
               coordinator recovers",
    source: "Gray 1978, \"Notes on Data Base Operating Systems\"; Bernstein, Hadzilacos & Goodman 1987, chapter 7",
    offers: Offer::ALL_SHORTENER_FEATURES,
    redis: None,
    leads: false,
    claims: &[claims::holds(Level::Serializable, BASELINE_FAULTS)],
    story: SystemDescription {
        mechanism: "Each link is stored on one shard. A transaction locks and reads its links, and then the \
                    coordinator asks each participating shard to vote. A participant writes its yes vote to disk and \
                    keeps its locks. If all votes are yes, the coordinator writes the commit decision to disk and \
                    notifies the participants. A participant that misses the decision keeps asking the coordinator \
                    for it.",
        failures: &[],
    },
    start: |node| start(node, TWO_PHASE_CONFIG),
};

/// The three-phase commit system, which never blocks. It is correct only if every unresponsive node has crashed, so it
/// counts as a buggy variant under partitions.
pub const THREE_PHASE_COMMIT: System = System {
    name: "three-phase-commit",
    about: "`two-phase-commit` with a pre-commit phase, so participants can finish without the coordinator",
    gives_up: "atomicity when messages are delayed or lost: the two sides of a partition can reach different decisions",
    source: "Skeen 1981, \"Nonblocking Commit Protocols\"",
    claims: &[
        claims::holds(Level::Serializable, claims::CRASH_ONLY),
        claims::weakened(Level::Serializable, BASELINE_FAULTS),
    ],
    story: SystemDescription {
        mechanism: "Three-phase commit adds a pre-commit message between the votes and the decision, which announces \
                    that all votes were yes. If the coordinator stops responding, the participants that can reach \
                    each other finish the transaction. They commit if any of them received the pre-commit, and abort \
                    otherwise.",
        failures: &[fixed_in(
            "two-phase-commit",
            TORN_TRANSACTION_ANOMALIES,
            "Never let a participant decide alone. After voting yes, it must wait for the coordinator or for \
             a majority.",
            "Links stay locked while the coordinator is down or unreachable.",
        )],
    },
    start: |node| start(node, THREE_PHASE_CONFIG),
    ..TWO_PHASE_COMMIT
};

pub(crate) const THREE_PHASE_COMMIT_FLAW: Flaw = Flaw::trade_off(
    &THREE_PHASE_COMMIT,
    "two-phase-commit",
    "participants that cannot reach the coordinator assume that it has crashed, and decide without it",
    source_file!("shortener/atomic_commit/recovery.rs"),
    &[Trigger::new("swap", "halves", bugs::TORN_TRANSACTIONS)],
);

/// Routes requests to any shard, including the node's own shard. Clones share the same state.
#[derive(Clone)]
struct ShardRouter {
    node_id: Arc<str>,
    peers: Peers<Request, Reply>,
    shard: Shard,
    fail_stop: FailStop,
    reporter: MonitorReporter,
}

impl ShardRouter {
    /// Sends a request to the named node and waits for the reply. A request to the local node bypasses the network.
    async fn call(&self, target_node: &Arc<str>, request: Request, timeout: Duration) -> Result<Reply, CallError> {
        if *target_node == self.node_id {
            return Ok(self.handle_request(request).await);
        }
        let reply = self.peers.request(target_node, request.clone(), timeout * self.peers.timeout_scale()).await?;
        self.reporter.report_reply(target_node, &request, &reply);
        Ok(reply)
    }

    /// Handles a request on the local shard.
    async fn handle_request(&self, request: Request) -> Reply {
        let result = match request {
            Request::Run(proposal) => self.shard.run_command(proposal).await,
            Request::Redirects(code) => self.shard.redirects(&code).await,
            Request::Read(txn, requested_locks) => self.shard.lock_and_read(txn, requested_locks).await,
            Request::Prepare(txn, writes, participants) => {
                self.shard.prepare(txn, PreparedWrites { writes, participants }).await
            }
            Request::PreCommit(txn) => self.shard.pre_commit(&txn).await,
            Request::End(txn, should_commit) => self.shard.apply_decision(&txn, should_commit).await,
            Request::Stand(_) => Ok(Reply::Busy),
        };
        self.fail_stop.unwrap_or_halt(result).await
    }
}

fn start(node: Node, config: ProtocolConfig) -> NodeFuture {
    Box::pin(async move {
        // Deliberate bug in `two-phase-commit-torn-log`.
        let open_journal = if config.enforces(Rule::TruncateTornTail) {
            Journal::<Record>::open
        } else {
            Journal::open_without_repair
        };
        let (journal, records) = open_journal(&node.disk, "commit")?;
        if !config.enforces(Rule::TruncateTornTail)
            && let bytes @ 1.. = journal.unreadable_bytes()?
        {
            let decision =
                format!("stopped reading its log at an unreadable record, and ignored the last {bytes} bytes");
            node.state_log().report_decision(None, decision);
        }
        let mut recovered_state = RecoveredState::default();
        recovered_state.extend(records);
        let incarnation = node.next_incarnation(recovered_state.incarnation_count);
        journal.write(&Record::Incarnation(incarnation)).await?;
        node.board.begin_incarnation(&node.id, "commit", incarnation);

        let fail_stop = FailStop::new();
        let reporter = MonitorReporter { node_id: node.id.clone(), monitor: node.board.clone() };
        reporter.report_recovery(&recovered_state);
        let shard =
            Shard::recover(&mut recovered_state, journal.clone(), config, reporter.clone(), node.net.timeout_scale());
        let shard_router = ShardRouter {
            node_id: node.id.clone(),
            peers: Peers::new(&node),
            shard: shard.clone(),
            fail_stop: fail_stop.clone(),
            reporter,
        };
        let hash_ring = HashRing::new(&node.all_nodes());
        let coordinator = Coordinator::new(
            shard_router.clone(),
            hash_ring,
            incarnation,
            recovered_state.committed_txns,
            journal,
            config,
        );
        let recovery = Recovery { shard_router: shard_router.clone(), shard, coordinator: coordinator.clone(), config };
        spawn(recovery.clone().run());
        let handler = async move |_, request| match request {
            Request::Stand(txn) => Reply::Stands(recovery.local_status(&txn)),
            request => shard_router.handle_request(request).await,
        };
        fail_stop.run_until_disk_failure(serve(&node, api::router(coordinator), handler)).await
    })
}
