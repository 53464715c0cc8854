//! Reports transaction events to the invariant monitor. The monitor checks that all nodes reach the same decision, and
//! that a crash never loses state that other nodes rely on (Bernstein, Hadzilacos and Goodman 1987, section 7.3, rules
//! AC1 and AC2).

use std::collections::BTreeMap;
use std::sync::Arc;

use super::durable::RecoveredState;
use super::message::{Reply, Request, Txn, Vote};
use crate::node::monitor::InvariantMonitor;
use crate::node::monitor::states::StateLog;

/// The monitor's label for the decision that nodes must agree on. The labels below it name state that must be durable.
const TRANSACTION: &str = "transaction";
const VOTE: &str = "yes vote for transaction";
const DECISION: &str = "decision to commit transaction";
const COMMANDS: &str = "commands of session";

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
    pub(super) fn report_recovery(&self, recovered: &RecoveredState) {
        let index_by_name =
            |txns: Vec<&Txn>| txns.into_iter().map(|txn| (txn.to_string(), (1, 0))).collect::<BTreeMap<_, _>>();
        let voted = index_by_name(recovered.prepared.keys().chain(recovered.ended.keys()).collect());
        let committed = index_by_name(recovered.committed.iter().collect());
        let sessions: BTreeMap<String, (u64, u64)> = recovered.machine.latest_commands().collect();
        for (label, recovered_versions) in [(VOTE, voted), (DECISION, committed), (COMMANDS, sessions)] {
            self.monitor.check_recovered(&self.node_id, label, |name| recovered_versions.get(name).copied());
        }
    }

    /// Reports that this node received a reply from `peer` and now relies on `peer` to remember the vote or command.
    pub(super) fn report_reply(&self, peer: &Arc<str>, request: &Request, reply: &Reply) {
        match (request, reply) {
            (Request::Prepare(txn, ..), Reply::Vote(Vote::Yes)) => {
                self.monitor.record_acknowledged(peer, VOTE, &txn.to_string(), (1, 0));
            }
            (Request::Run(proposal), Reply::Outcome(_)) => {
                let (node, incarnation) = &proposal.session;
                self.monitor.record_acknowledged(
                    peer,
                    COMMANDS,
                    &format!("{node}/{incarnation}"),
                    (proposal.number, 0),
                );
            }
            _ => {}
        }
    }

    /// Reports the decision that this node is announcing as coordinator.
    pub(super) fn report_decision(&self, txn: &Txn, commit: bool) {
        if commit {
            self.monitor.record_acknowledged(&self.node_id, DECISION, &txn.to_string(), (1, 0));
        }
        self.report_outcome(txn, commit);
    }

    /// Reports that this node committed or aborted its part of the transaction.
    pub(super) fn report_outcome(&self, txn: &Txn, commit: bool) {
        self.monitor.check_agreement(
            &self.node_id,
            TRANSACTION,
            txn.to_string(),
            if commit { "commit" } else { "abort" },
        );
    }
}
