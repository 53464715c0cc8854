//! Resolves in-doubt transactions, for which a participant voted yes but received no decision.
//!
//! In two-phase commit, the participant can only query the coordinator and wait (Bernstein et al. 1987, section 7.4).
//!
//! In three-phase commit, the live participants finish the transaction themselves (Skeen 1981). A commit is decided
//! only after every live participant knows that all votes were yes. The live participants may therefore abort if none
//! of them knows this. A restarted participant stays passive unless all participants have restarted.
//!
//! The three-phase protocol is correct only if a node that does not reply in time has crashed. During a partition, each
//! side wrongly assumes that the other side has crashed.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;

use super::coordinator::Coordinator;
use super::durable::PreparedWrites;
use super::message::{Decision, Reply, Request, Stage, Txn, TxnStatus};
use super::shard::{Prepared, Shard};
use super::{Mesh, Rule, Rules};
use crate::node::spawn;

/// How long a participant waits for the next message before it starts recovery. This is longer than two phases plus one
/// message delay.
const IN_DOUBT_TIMEOUT: Duration = Duration::from_millis(700);

/// The interval between scans for in-doubt transactions.
const SCAN_INTERVAL: Duration = Duration::from_millis(50);

/// The timeout for requests to other nodes during recovery.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(300);

/// Resolves the in-doubt transactions of one node. Clones share the same state.
#[derive(Clone)]
pub(super) struct Recovery {
    pub(super) mesh: Mesh,
    pub(super) shard: Shard,
    pub(super) coordinator: Coordinator,
    pub(super) rules: Rules,
}

/// A participant's reply to a status request. `status` is `None` if the participant did not reply.
struct StatusReply {
    name: Arc<str>,
    status: Option<TxnStatus>,
}

impl StatusReply {
    fn stage(&self) -> Option<Stage> {
        self.status.map(|status| status.participant)
    }
}

/// The action that the termination protocol chooses based on the status of all participants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verdict {
    Wait,
    Abort,
    Commit,
    /// Commit, but first notify every live participant that all votes were yes.
    PreCommitFirst,
}

impl Recovery {
    /// Periodically finds and resolves in-doubt transactions. Never returns.
    pub(super) async fn run(self) {
        loop {
            tokio::time::sleep(SCAN_INTERVAL).await;
            for (txn, prepared) in self.shard.in_doubt(IN_DOUBT_TIMEOUT) {
                let this = self.clone();
                spawn(async move {
                    if this.rules.pre_commit {
                        // Deliberate bug in `three-phase-commit`.
                        this.run_termination_protocol(&txn, &prepared).await;
                    } else {
                        this.resolve_with_coordinator(&txn).await;
                    }
                });
            }
        }
    }

    /// Returns the status of the transaction on this node.
    pub(super) fn local_status(&self, txn: &Txn) -> TxnStatus {
        TxnStatus { coordinator: self.coordinator.decision(txn), participant: self.shard.stage(txn) }
    }

    async fn query_status(&self, name: &Arc<str>, txn: &Txn) -> Option<TxnStatus> {
        if *name == self.mesh.node_id {
            return Some(self.local_status(txn));
        }
        match self.mesh.call(name, Request::Stand(txn.clone()), REQUEST_TIMEOUT).await {
            Ok(Reply::Stands(status)) => Some(status),
            _ => None,
        }
    }

    async fn resolve_with_coordinator(&self, txn: &Txn) {
        match self.query_status(&txn.coordinator, txn).await.map(|status| status.coordinator) {
            Some(Decision::Commit) => self.end(txn, true).await,
            Some(Decision::Open) => {}
            // Deliberate bug in `two-phase-commit-impatient`.
            None if self.rules.enforces(Rule::AwaitDecision) => {}
            Some(Decision::NoRecord) | None => self.end(txn, false).await,
        }
    }

    async fn run_termination_protocol(&self, txn: &Txn, prepared: &Prepared) {
        let PreparedWrites { participants, .. } = &prepared.pending_writes;
        let queries = participants
            .iter()
            .map(|name| async { StatusReply { name: name.clone(), status: self.query_status(name, txn).await } });
        let (reported_status, coordinator) =
            futures::join!(join_all(queries), self.query_status(&txn.coordinator, txn));
        let verdict =
            termination_verdict(&self.mesh.node_id, &reported_status, coordinator.map(|status| status.coordinator));
        tracing::info!(
            "resolves transaction {} without its coordinator {}, which is silent: {verdict:?}",
            txn.number,
            txn.coordinator
        );
        match verdict {
            Verdict::Wait => return,
            Verdict::Abort | Verdict::Commit => {}
            Verdict::PreCommitFirst => {
                let live_participants =
                    reported_status.iter().filter(|reported_status| reported_status.status.is_some());
                let requests = live_participants.map(|reported_status| {
                    self.mesh.call(&reported_status.name, Request::PreCommit(txn.clone()), REQUEST_TIMEOUT)
                });
                join_all(requests).await;
            }
        }
        let commit = verdict != Verdict::Abort;
        self.end(txn, commit).await;
        for peer in participants.iter().filter(|name| **name != self.mesh.node_id) {
            let (mesh, peer, request) = (self.mesh.clone(), peer.clone(), Request::End(txn.clone(), commit));
            spawn(async move {
                let _reply = mesh.call(&peer, request, REQUEST_TIMEOUT).await;
            });
        }
    }

    async fn end(&self, txn: &Txn, commit: bool) {
        self.mesh.fail_stop.unwrap_or_halt(self.shard.end(txn, commit).await).await;
    }
}

/// Applies the termination protocol's decision rule for the participant `node_id`. The replies cover all participants,
/// including `node_id`.
fn termination_verdict(node_id: &Arc<str>, reported_status: &[StatusReply], coordinator: Option<Decision>) -> Verdict {
    let any_stage = |predicate: fn(Stage) -> bool| reported_status.iter().filter_map(StatusReply::stage).any(predicate);
    if coordinator == Some(Decision::Open) {
        return Verdict::Wait;
    }
    if coordinator == Some(Decision::Commit) || any_stage(|stage| stage == Stage::Committed) {
        return Verdict::Commit;
    }
    if any_stage(|stage| matches!(stage, Stage::Aborted | Stage::NotVoted)) {
        return Verdict::Abort;
    }
    let is_up = |reported_status: &&StatusReply| {
        matches!(
            reported_status.stage(),
            Some(Stage::Prepared { restarted: false } | Stage::PreCommitted { restarted: false })
        )
    };
    match reported_status.iter().find(is_up) {
        // The first live participant decides on behalf of all participants.
        Some(first) if first.name != *node_id => Verdict::Wait,
        Some(_) => {
            let is_pre_committed = |reported_status: &StatusReply| {
                reported_status.stage() == Some(Stage::PreCommitted { restarted: false })
            };
            if reported_status.iter().any(is_pre_committed) { Verdict::PreCommitFirst } else { Verdict::Abort }
        }
        // All reachable participants have restarted. Ruling out an earlier decision requires a reply from every node.
        None if coordinator.is_none()
            || reported_status.iter().any(|reported_status| reported_status.status.is_none()) =>
        {
            Verdict::Wait
        }
        None if any_stage(|stage| matches!(stage, Stage::PreCommitted { .. })) => Verdict::Commit,
        None => Verdict::Abort,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const UNCERTAIN: Stage = Stage::Prepared { restarted: false };
    const PRE_COMMITTED: Stage = Stage::PreCommitted { restarted: false };

    /// Returns the verdict of `n1` when `n1`, `n2`, … are in the given stages.
    fn verdict_for(stages: &[Option<Stage>], coordinator: Option<Decision>) -> Verdict {
        let reported_status = |(number, stage): (usize, &Option<Stage>)| StatusReply {
            name: format!("n{}", number + 1).into(),
            status: stage.map(|participant| TxnStatus { coordinator: Decision::NoRecord, participant }),
        };
        let reported_status: Vec<StatusReply> = stages.iter().enumerate().map(reported_status).collect();
        termination_verdict(&"n1".into(), &reported_status, coordinator)
    }

    #[test]
    fn aborts_if_no_live_participant_is_pre_committed() {
        assert_eq!(verdict_for(&[Some(UNCERTAIN), Some(UNCERTAIN)], None), Verdict::Abort);
        assert_eq!(verdict_for(&[Some(UNCERTAIN), None], None), Verdict::Abort);
        let restarted = Some(Stage::PreCommitted { restarted: true });
        assert_eq!(
            verdict_for(&[Some(UNCERTAIN), restarted], None),
            Verdict::Abort,
            "a restarted participant must not affect the decision"
        );
    }

    #[test]
    fn pre_commits_everywhere_before_committing() {
        assert_eq!(verdict_for(&[Some(UNCERTAIN), Some(PRE_COMMITTED)], None), Verdict::PreCommitFirst);
        assert_eq!(verdict_for(&[Some(PRE_COMMITTED), None], None), Verdict::PreCommitFirst);
    }

    #[test]
    fn adopts_a_decision_known_to_any_node() {
        assert_eq!(verdict_for(&[Some(UNCERTAIN), Some(Stage::Aborted)], None), Verdict::Abort);
        assert_eq!(verdict_for(&[Some(UNCERTAIN), Some(Stage::NotVoted)], None), Verdict::Abort);
        assert_eq!(verdict_for(&[Some(PRE_COMMITTED), Some(Stage::Committed)], None), Verdict::Commit);
        assert_eq!(verdict_for(&[Some(PRE_COMMITTED), None], Some(Decision::Commit)), Verdict::Commit);
        assert_eq!(verdict_for(&[Some(PRE_COMMITTED), Some(PRE_COMMITTED)], Some(Decision::Open)), Verdict::Wait);
    }

    #[test]
    fn restarted_participant_waits_unless_all_restarted() {
        let (uncertain, pre_committed) = (Stage::Prepared { restarted: true }, Stage::PreCommitted { restarted: true });
        assert_eq!(verdict_for(&[Some(uncertain), Some(UNCERTAIN)], Some(Decision::NoRecord)), Verdict::Wait);
        assert_eq!(verdict_for(&[Some(uncertain), None], Some(Decision::NoRecord)), Verdict::Wait);
        assert_eq!(verdict_for(&[Some(uncertain), Some(uncertain)], None), Verdict::Wait);
        assert_eq!(verdict_for(&[Some(uncertain), Some(uncertain)], Some(Decision::NoRecord)), Verdict::Abort);
        assert_eq!(verdict_for(&[Some(uncertain), Some(pre_committed)], Some(Decision::NoRecord)), Verdict::Commit);
    }
}
