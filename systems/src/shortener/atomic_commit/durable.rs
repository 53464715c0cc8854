//! The state that a node must keep across a crash: its shard, its yes votes and its commit decisions (Gray 1978,
//! section 5.8).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::message::Txn;
use crate::shortener::machine::{Proposal, StateMachine};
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
    pub(super) incarnations: u64,
    pub(super) machine: StateMachine,
    /// The in-doubt transactions, each with a flag that is set if a pre-commit arrived.
    pub(super) prepared: BTreeMap<Txn, (PreparedWrites, bool)>,
    pub(super) ended: BTreeMap<Txn, bool>,
    pub(super) committed: BTreeSet<Txn>,
}

impl Extend<Record> for RecoveredState {
    fn extend<I: IntoIterator<Item = Record>>(&mut self, records: I) {
        for record in records {
            match record {
                Record::Incarnation(incarnations) => self.incarnations = incarnations,
                Record::Ran(proposal) => _ = self.machine.apply(&proposal),
                Record::Prepared(txn, pending_writes) => _ = self.prepared.insert(txn, (pending_writes, false)),
                Record::PreCommitted(txn) => {
                    if let Some((_, pre_committed)) = self.prepared.get_mut(&txn) {
                        *pre_committed = true;
                    }
                }
                Record::Ended(txn, commit) => {
                    if let Some((pending_writes, _)) = self.prepared.remove(&txn)
                        && commit
                    {
                        self.machine.write(&pending_writes.writes);
                    }
                    self.ended.insert(txn, commit);
                }
                Record::Committed(txn) => _ = self.committed.insert(txn),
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
        let write = |url: &str| Write::Target("a".into(), url.into());
        let prepared = |number, url| {
            Record::Prepared(txn(number), PreparedWrites { writes: vec![write(url)], participants: vec!["n1".into()] })
        };
        let mut recovered = RecoveredState::default();
        recovered.extend([prepared(1, "https://1"), prepared(2, "https://2"), prepared(3, "https://3")]);
        recovered.extend([Record::Ended(txn(1), true), Record::Ended(txn(2), false), Record::PreCommitted(txn(3))]);
        assert_eq!(recovered.machine.target("a").as_deref(), Some("https://1"));
        assert_eq!(recovered.prepared.keys().collect::<Vec<_>>(), [&txn(3)]);
        assert!(recovered.prepared[&txn(3)].1, "the pre-commit state must survive a restart");
        assert_eq!(recovered.ended, BTreeMap::from([(txn(1), true), (txn(2), false)]));
    }
}
