//! Reports transaction events to the invariant monitor. The monitor checks that all nodes reach the same decision, and
//! that a crash never loses state that other nodes rely on (Bernstein, Hadzilacos and Goodman 1987, section 7.3, rules
//! AC1 and AC2).

use std::collections::BTreeMap;
use std::sync::Arc;

use netsplit_runtime::annotations::{ProtocolStep, TransactionStep};

use super::durable::RecoveredState;
use super::message::{Reply, Request, Txn, Vote};
use crate::node::monitor::InvariantMonitor;
use crate::node::monitor::states::StateLog;

/// The monitor's label for the decision that nodes must agree on. The labels below it name state that must be durable.
const TRANSACTION_LABEL: &str = "transaction";
const VOTE_LABEL: &str = "yes vote for transaction";
const DECISION_LABEL: &str = "decision to commit transaction";
const COMMANDS_LABEL: &str = "commands of session";

/// A node's handle for reporting to the invariant monitor. Clones share the same monitor.
#[derive(Clone)]
pub(super) struct MonitorReporter {
    pub(super) node_id: Arc<str>,
    pub(super) monitor: InvariantMonitor,
}

impl MonitorReporter {
    /// Returns the log in which this node publishes the state of its links.
    pub(super) fn state_log(&self) -> StateLog {
        StateLog::new(&self.node_id, &self.monitor)
    }

    /// Reports the votes, decisions and commands that this node recovered from disk.
    pub(super) fn report_recovery(&self, recovered_state: &RecoveredState) {
        let versions_by_txn_id =
            |txns: Vec<&Txn>| txns.into_iter().map(|txn| (txn.to_string(), (1, 0))).collect::<BTreeMap<_, _>>();
        let vote_versions = versions_by_txn_id(
            recovered_state.prepared_txns.keys().chain(recovered_state.txn_outcomes.keys()).collect(),
        );
        let decision_versions = versions_by_txn_id(recovered_state.committed_txns.iter().collect());
        let session_versions: BTreeMap<String, (u64, u64)> = recovered_state.state_machine.latest_commands().collect();
        for (label, recovered_versions) in
            [(VOTE_LABEL, vote_versions), (DECISION_LABEL, decision_versions), (COMMANDS_LABEL, session_versions)]
        {
            self.monitor.check_recovered(&self.node_id, label, |name| recovered_versions.get(name).copied());
        }
    }

    /// Reports that this node received a reply from `peer` and now relies on `peer` to remember the vote or command.
    pub(super) fn report_reply(&self, peer: &Arc<str>, request: &Request, reply: &Reply) {
        match (request, reply) {
            (Request::Prepare(txn, ..), Reply::Vote(Vote::Yes)) => {
                self.monitor.record_acknowledged(peer, VOTE_LABEL, &txn.to_string(), (1, 0));
            }
            (Request::Run(proposal), Reply::Outcome(_)) => {
                let (node, incarnation) = &proposal.session;
                self.monitor.record_acknowledged(
                    peer,
                    COMMANDS_LABEL,
                    &format!("{node}/{incarnation}"),
                    (proposal.number, 0),
                );
            }
            _ => {}
        }
    }

    /// Reports the decision that this node is announcing as coordinator.
    pub(super) fn report_decision(&self, txn: &Txn, is_commit: bool) {
        if is_commit {
            self.report_step(txn, TransactionStep::DecidedToCommit);
        }
        self.report_outcome(txn, is_commit);
    }

    /// Reports that this node has told another node to commit. It must remember that decision after a crash.
    pub(super) fn report_promise(&self, txn: &Txn) {
        self.monitor.record_acknowledged(&self.node_id, DECISION_LABEL, &txn.to_string(), (1, 0));
    }

    /// Records a step of the transaction, so that a report can describe the step.
    pub(super) fn report_step(&self, txn: &Txn, step: TransactionStep) {
        let step = ProtocolStep::Transaction { id: txn.to_string(), coordinator: txn.coordinator.clone(), step };
        self.monitor.report_step(&self.node_id, step);
    }

    /// Reports that this node committed or aborted its part of the transaction.
    pub(super) fn report_outcome(&self, txn: &Txn, is_commit: bool) {
        self.monitor.check_agreement(
            &self.node_id,
            TRANSACTION_LABEL,
            txn.to_string(),
            if is_commit { "commit" } else { "abort" },
        );
    }
}
