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

use netsplit_runtime::causes;

use super::coordinator::Coordinator;
use super::durable::PreparedWrites;
use super::message::{Decision, ParticipantStage, Reply, Request, Txn, TxnStatus};
use super::shard::{PreparedTxn, Shard};
use super::{ProtocolConfig, Rule, ShardRouter};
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
    pub(super) shard_router: ShardRouter,
    pub(super) shard: Shard,
    pub(super) coordinator: Coordinator,
    pub(super) config: ProtocolConfig,
}

/// A participant's reply to a status request. `status` is `None` if the participant did not reply.
struct StatusReply {
    node_id: Arc<str>,
    status: Option<TxnStatus>,
}

impl StatusReply {
    fn stage(&self) -> Option<ParticipantStage> {
        self.status.map(|status| status.participant)
    }
}

/// The action that the termination protocol chooses based on the status of all participants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum TerminationAction {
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
            causes::sleep("recovery timer", SCAN_INTERVAL).await;
            for (txn, prepared_txn) in
                self.shard.poll_in_doubt_txns(IN_DOUBT_TIMEOUT * self.shard_router.peers.timeout_scale())
            {
                let recovery = self.clone();
                spawn(async move {
                    if recovery.config.has_pre_commit_phase {
                        // Trade-off in `three-phase-commit`.
                        recovery.run_termination_protocol(&txn, &prepared_txn).await;
                    } else {
                        recovery.resolve_with_coordinator(&txn).await;
                    }
                });
            }
        }
    }

    /// Returns the status of the transaction on this node.
    pub(super) fn local_status(&self, txn: &Txn) -> TxnStatus {
        TxnStatus { coordinator: self.coordinator.decision(txn), participant: self.shard.stage(txn) }
    }

    async fn query_status(&self, node_id: &Arc<str>, txn: &Txn) -> Option<TxnStatus> {
        if *node_id == self.shard_router.node_id {
            return Some(self.local_status(txn));
        }
        match self.shard_router.call(node_id, Request::Stand(txn.clone()), REQUEST_TIMEOUT).await {
            Ok(Reply::Stands(status)) => Some(status),
            _ => None,
        }
    }

    async fn resolve_with_coordinator(&self, txn: &Txn) {
        match self.query_status(&txn.coordinator, txn).await.map(|status| status.coordinator) {
            Some(Decision::Commit) => self.apply_decision(txn, true).await,
            Some(Decision::Open) => {}
            // Deliberate bug in `two-phase-commit-impatient`.
            None if self.config.enforces(Rule::AwaitDecision) => {}
            None => self.abort(txn, format!("could not reach the coordinator {}", txn.coordinator)).await,
            Some(Decision::NoRecord) => {
                self.abort(txn, format!("asked {}, which had no record of a commit", txn.coordinator)).await;
            }
        }
    }

    async fn abort(&self, txn: &Txn, reason: String) {
        self.shard.report_reason(txn, reason);
        self.apply_decision(txn, false).await;
    }

    async fn run_termination_protocol(&self, txn: &Txn, prepared_txn: &PreparedTxn) {
        let PreparedWrites { participants, .. } = &prepared_txn.pending_writes;
        let queries = participants
            .iter()
            .map(|name| async { StatusReply { node_id: name.clone(), status: self.query_status(name, txn).await } });
        let (status_replies, coordinator_status) =
            futures::join!(join_all(queries), self.query_status(&txn.coordinator, txn));
        let verdict = choose_termination_action(
            &self.shard_router.node_id,
            &status_replies,
            coordinator_status.map(|status| status.coordinator),
        );
        tracing::info!(
            "resolves transaction {} without its coordinator {}, which is silent: {verdict:?}",
            txn.number,
            txn.coordinator
        );
        match verdict {
            TerminationAction::Wait => return,
            TerminationAction::Abort | TerminationAction::Commit => {}
            TerminationAction::PreCommitFirst => {
                let live_participants = status_replies.iter().filter(|reply| reply.status.is_some());
                let requests = live_participants.map(|reply| {
                    self.shard_router.call(&reply.node_id, Request::PreCommit(txn.clone()), REQUEST_TIMEOUT)
                });
                join_all(requests).await;
            }
        }
        let should_commit = verdict != TerminationAction::Abort;
        if coordinator_status.is_none() {
            let pre_commit = if should_commit { "a" } else { "no" };
            self.shard.report_reason(txn, format!("could not reach the coordinator {}, and found {pre_commit} pre-commit on the participants that it reached", txn.coordinator));
        }
        self.apply_decision(txn, should_commit).await;
        for peer in participants.iter().filter(|name| **name != self.shard_router.node_id) {
            let (shard_router, peer, request) =
                (self.shard_router.clone(), peer.clone(), Request::End(txn.clone(), should_commit));
            spawn(async move {
                let _reply = shard_router.call(&peer, request, REQUEST_TIMEOUT).await;
            });
        }
    }

    async fn apply_decision(&self, txn: &Txn, should_commit: bool) {
        self.shard_router.fail_stop.unwrap_or_halt(self.shard.apply_decision(txn, should_commit).await).await;
    }
}

/// Applies the termination protocol's decision rule for the participant `node_id`. The replies cover all participants,
/// including `node_id`.
fn choose_termination_action(
    node_id: &Arc<str>,
    status_replies: &[StatusReply],
    coordinator_decision: Option<Decision>,
) -> TerminationAction {
    let any_stage =
        |predicate: fn(ParticipantStage) -> bool| status_replies.iter().filter_map(StatusReply::stage).any(predicate);
    if coordinator_decision == Some(Decision::Open) {
        return TerminationAction::Wait;
    }
    if coordinator_decision == Some(Decision::Commit) || any_stage(|stage| stage == ParticipantStage::Committed) {
        return TerminationAction::Commit;
    }
    if any_stage(|stage| matches!(stage, ParticipantStage::Aborted | ParticipantStage::NotVoted)) {
        return TerminationAction::Abort;
    }
    let is_live_without_restart = |reply: &&StatusReply| {
        matches!(
            reply.stage(),
            Some(ParticipantStage::Prepared { restarted: false } | ParticipantStage::PreCommitted { restarted: false })
        )
    };
    match status_replies.iter().find(is_live_without_restart) {
        // The first live participant decides on behalf of all participants.
        Some(first_live_participant) if first_live_participant.node_id != *node_id => TerminationAction::Wait,
        Some(_) => {
            let is_pre_committed =
                |reply: &StatusReply| reply.stage() == Some(ParticipantStage::PreCommitted { restarted: false });
            if status_replies.iter().any(is_pre_committed) {
                TerminationAction::PreCommitFirst
            } else {
                TerminationAction::Abort
            }
        }
        // All reachable participants have restarted. Ruling out an earlier decision requires a reply from every node.
        None if coordinator_decision.is_none() || status_replies.iter().any(|reply| reply.status.is_none()) => {
            TerminationAction::Wait
        }
        None if any_stage(|stage| matches!(stage, ParticipantStage::PreCommitted { .. })) => TerminationAction::Commit,
        None => TerminationAction::Abort,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const UNCERTAIN: ParticipantStage = ParticipantStage::Prepared { restarted: false };
    const PRE_COMMITTED: ParticipantStage = ParticipantStage::PreCommitted { restarted: false };

    /// Returns the verdict of `n1` when `n1`, `n2`, … are in the given stages.
    fn verdict_for(stages: &[Option<ParticipantStage>], coordinator_decision: Option<Decision>) -> TerminationAction {
        let make_reply = |(number, stage): (usize, &Option<ParticipantStage>)| StatusReply {
            node_id: format!("n{}", number + 1).into(),
            status: stage.map(|participant| TxnStatus { coordinator: Decision::NoRecord, participant }),
        };
        let status_replies: Vec<StatusReply> = stages.iter().enumerate().map(make_reply).collect();
        choose_termination_action(&"n1".into(), &status_replies, coordinator_decision)
    }

    #[test]
    fn aborts_if_no_live_participant_is_pre_committed() {
        assert_eq!(verdict_for(&[Some(UNCERTAIN), Some(UNCERTAIN)], None), TerminationAction::Abort);
        assert_eq!(verdict_for(&[Some(UNCERTAIN), None], None), TerminationAction::Abort);
        let restarted_stage = Some(ParticipantStage::PreCommitted { restarted: true });
        assert_eq!(
            verdict_for(&[Some(UNCERTAIN), restarted_stage], None),
            TerminationAction::Abort,
            "a restarted participant must not affect the decision"
        );
    }

    #[test]
    fn pre_commits_everywhere_before_committing() {
        assert_eq!(verdict_for(&[Some(UNCERTAIN), Some(PRE_COMMITTED)], None), TerminationAction::PreCommitFirst);
        assert_eq!(verdict_for(&[Some(PRE_COMMITTED), None], None), TerminationAction::PreCommitFirst);
    }

    #[test]
    fn adopts_a_decision_known_to_any_node() {
        assert_eq!(verdict_for(&[Some(UNCERTAIN), Some(ParticipantStage::Aborted)], None), TerminationAction::Abort);
        assert_eq!(verdict_for(&[Some(UNCERTAIN), Some(ParticipantStage::NotVoted)], None), TerminationAction::Abort);
        assert_eq!(
            verdict_for(&[Some(PRE_COMMITTED), Some(ParticipantStage::Committed)], None),
            TerminationAction::Commit
        );
        assert_eq!(verdict_for(&[Some(PRE_COMMITTED), None], Some(Decision::Commit)), TerminationAction::Commit);
        assert_eq!(
            verdict_for(&[Some(PRE_COMMITTED), Some(PRE_COMMITTED)], Some(Decision::Open)),
            TerminationAction::Wait
        );
    }

    #[test]
    fn restarted_participant_waits_unless_all_restarted() {
        let (restarted_uncertain, restarted_pre_committed) =
            (ParticipantStage::Prepared { restarted: true }, ParticipantStage::PreCommitted { restarted: true });
        assert_eq!(
            verdict_for(&[Some(restarted_uncertain), Some(UNCERTAIN)], Some(Decision::NoRecord)),
            TerminationAction::Wait
        );
        assert_eq!(verdict_for(&[Some(restarted_uncertain), None], Some(Decision::NoRecord)), TerminationAction::Wait);
        assert_eq!(verdict_for(&[Some(restarted_uncertain), Some(restarted_uncertain)], None), TerminationAction::Wait);
        assert_eq!(
            verdict_for(&[Some(restarted_uncertain), Some(restarted_uncertain)], Some(Decision::NoRecord)),
            TerminationAction::Abort
        );
        assert_eq!(
            verdict_for(&[Some(restarted_uncertain), Some(restarted_pre_committed)], Some(Decision::NoRecord)),
            TerminationAction::Commit
        );
    }
}
