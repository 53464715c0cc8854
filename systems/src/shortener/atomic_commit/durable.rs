//! The state that a node must keep across a crash: its shard, its yes votes and its commit decisions (Gray 1978,
//! section 5.8).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::message::Txn;
use crate::shortener::state_machine::{Proposal, StateMachine};
use crate::shortener::transaction::Write;

/// A journal record. The coordinator and the participant share one file, so a single sync makes the records of both
/// roles durable.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Record {
    /// The node started. The value is the number of times it has started so far.
    #[serde(rename = "Life")]
    Incarnation(u64),
    /// A command was executed.
    Ran(Proposal),
    /// The participant has voted yes.
    Prepared(Txn, PreparedWrites),
    /// The participant learned that all participants voted yes.
    PreCommitted(Txn),
    /// The participant applied the decision: commit if `true`, abort if `false`.
    Ended(Txn, bool),
    /// The coordinator has decided to commit.
    Committed(Txn),
}

/// The writes that a participant agreed to apply when it voted yes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct PreparedWrites {
    pub(super) writes: Vec<Write>,
    /// All participants that have writes in this transaction.
    pub(super) participants: Vec<Arc<str>>,
}

/// The state that results from replaying all journal records.
#[derive(Debug, Default)]
pub(super) struct RecoveredState {
    pub(super) incarnation_count: u64,
    pub(super) state_machine: StateMachine,
    /// The in-doubt transactions, each with a flag that is set if a pre-commit arrived.
    pub(super) prepared_txns: BTreeMap<Txn, (PreparedWrites, bool)>,
    /// The outcome of each transaction that this participant finished: `true` for commit, `false` for abort.
    pub(super) txn_outcomes: BTreeMap<Txn, bool>,
    /// The transactions that this node decided to commit as coordinator.
    pub(super) committed_txns: BTreeSet<Txn>,
}

impl Extend<Record> for RecoveredState {
    fn extend<I: IntoIterator<Item = Record>>(&mut self, records: I) {
        for record in records {
            match record {
                Record::Incarnation(incarnation_count) => self.incarnation_count = incarnation_count,
                Record::Ran(proposal) => _ = self.state_machine.apply(&proposal),
                Record::Prepared(txn, pending_writes) => _ = self.prepared_txns.insert(txn, (pending_writes, false)),
                Record::PreCommitted(txn) => {
                    if let Some((_, is_pre_committed)) = self.prepared_txns.get_mut(&txn) {
                        *is_pre_committed = true;
                    }
                }
                Record::Ended(txn, is_commit) => {
                    if let Some((pending_writes, _)) = self.prepared_txns.remove(&txn)
                        && is_commit
                    {
                        self.state_machine.apply_writes(&pending_writes.writes);
                    }
                    self.txn_outcomes.insert(txn, is_commit);
                }
                Record::Committed(txn) => _ = self.committed_txns.insert(txn),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn txn(number: u64) -> Txn {
        Txn { coordinator: "n1".into(), life: 1, number }
    }

    #[test]
    fn prepared_writes_persist_until_decided_and_apply_only_on_commit() {
        let target_write = |url: &str| Write::Target("a".into(), url.into());
        let prepared_record = |number, url| {
            Record::Prepared(
                txn(number),
                PreparedWrites { writes: vec![target_write(url)], participants: vec!["n1".into()] },
            )
        };
        let mut recovered_state = RecoveredState::default();
        recovered_state.extend([
            prepared_record(1, "https://1"),
            prepared_record(2, "https://2"),
            prepared_record(3, "https://3"),
        ]);
        recovered_state.extend([
            Record::Ended(txn(1), true),
            Record::Ended(txn(2), false),
            Record::PreCommitted(txn(3)),
        ]);
        assert_eq!(recovered_state.state_machine.target("a").as_deref(), Some("https://1"));
        assert_eq!(recovered_state.prepared_txns.keys().collect::<Vec<_>>(), [&txn(3)]);
        assert!(recovered_state.prepared_txns[&txn(3)].1, "the pre-commit state must survive a restart");
        assert_eq!(recovered_state.txn_outcomes, BTreeMap::from([(txn(1), true), (txn(2), false)]));
    }
}
