//! The invariants of a replicated log: a committed entry is never removed from a log that contains it, and every later
//! leader has it.
//!
//! Source: Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", USENIX ATC 2014, figure 3.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Invariant, InvariantMonitor, Observation};
use crate::node::lifecycle::Member;

/// The log entries that are known to be committed.
#[derive(Debug, Default)]
pub(super) struct CommittedEntries {
    /// For each index, the term of the first node that reported the commit. The entry was committed in that term or
    /// earlier. A leader from an earlier term need not have the entry, and may report its leadership late.
    commit_terms: BTreeMap<u64, u64>,
    /// For each member, the highest committed index that its log is known to contain.
    stored_index_by_member: BTreeMap<Member, u64>,
}

impl InvariantMonitor {
    /// Records that `node`, whose current term is `current_term`, committed an entry from `term` at `index`.
    pub fn record_commit_in_term(&self, node: &Arc<str>, index: u64, term: u64, current_term: u64) {
        self.record_commit(node, index, term);
        self.lock_state().committed_entries.commit_terms.entry(index).or_insert(current_term);
    }

    /// Checks that the durable log of `node` has not lost a committed entry, even across restarts. `current_term` is
    /// the node's current term, `last_index` is its last log index, and `term_at` returns the term of the entry at an
    /// index.
    pub fn check_log(&self, node: &Arc<str>, current_term: u64, last_index: u64, term_at: impl Fn(u64) -> Option<u64>) {
        let mut state = self.lock_state();
        let highest_committed_index =
            state.committed_entries.commit_terms.last_key_value().map_or(0, |(index, _)| *index);
        let member = state.member(node);
        let stored_index = state.committed_entries.stored_index_by_member.get(&member).copied().unwrap_or(0);
        let first_commit_at = |index: u64| state.first_observations.get(&Invariant::Committed(index)).cloned();
        if let Some(first_commit) = first_commit_at(stored_index)
            && term_at(stored_index) != Some(first_commit.term)
        {
            let observation = Observation::new(node, term_at(stored_index).unwrap_or(0));
            state.record_violation(Invariant::Removed(node.clone(), stored_index), first_commit, observation);
            return;
        }
        let common_index = highest_committed_index.min(last_index);
        // A leader whose term is earlier than the commit term may still overwrite the entry.
        let is_permanent = state
            .committed_entries
            .commit_terms
            .get(&common_index)
            .is_some_and(|commit_term| current_term >= *commit_term);
        if common_index > stored_index
            && is_permanent
            && first_commit_at(common_index)
                .is_some_and(|first_commit| term_at(common_index) == Some(first_commit.term))
        {
            state.committed_entries.stored_index_by_member.insert(member, common_index);
        }
    }

    /// Checks that `node`, the leader of `term`, may change the voters now.
    pub fn check_change_of_voters(&self, node: &Arc<str>, term: u64) {
        let mut state = self.lock_state();
        let commits = state.first_observations.range(Invariant::Committed(0)..=Invariant::Committed(u64::MAX));
        if commits.rev().all(|(_, commit)| commit.term != term) {
            let change = Observation::new(node, term);
            state.record_violation(Invariant::VotersChanged(term), change.clone(), change);
        }
    }

    /// Checks that `node`, the leader of `term`, has the last entry that was committed in an earlier term.
    pub fn check_leader_log(&self, node: &Arc<str>, term: u64, term_at: impl Fn(u64) -> Option<u64>) {
        let mut state = self.lock_state();
        let Some((&index, _)) =
            state.committed_entries.commit_terms.iter().rev().find(|(_, commit_term)| **commit_term < term)
        else {
            return;
        };
        let first_commit = state.first_observations[&Invariant::Committed(index)].clone();
        if term_at(index) != Some(first_commit.term) {
            state.record_violation(Invariant::Complete(index), first_commit, Observation::new(node, term));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn term_lookup(terms: &'static [u64]) -> impl Fn(u64) -> Option<u64> {
        move |index| terms.get(usize::try_from(index).ok()?.checked_sub(1)?).copied()
    }

    /// Commits entries from terms 1, 1 and 2 on node `node_a`, the last in term 3. Then calls `action` with node
    /// `node_b` and returns the violated invariants.
    fn violations_after(action: impl Fn(&InvariantMonitor, &Arc<str>)) -> Vec<Invariant> {
        let (monitor, [node_a, node_b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        for (index, term, current_term) in [(1, 1, 1), (2, 1, 1), (3, 2, 3)] {
            monitor.record_commit_in_term(&node_a, index, term, current_term);
        }
        action(&monitor, &node_b);
        monitor.violations().into_iter().map(|violation| violation.invariant).collect()
    }

    #[test]
    fn log_may_lag_but_must_not_lose_committed_entries() {
        let check_logs_in_term = |current_term, logs: &[&'static [u64]]| {
            violations_after(|monitor, node| {
                for terms in logs {
                    monitor.check_log(node, current_term, terms.len() as u64, term_lookup(terms));
                }
            })
        };
        let logs = |logs: &[&'static [u64]]| check_logs_in_term(3, logs);
        assert_eq!(logs(&[&[1], &[1, 1, 1], &[1, 1], &[1, 1, 2], &[1, 1, 2, 3]]), []);
        let removed_violation = |index| vec![Invariant::Removed("b".into(), index)];
        assert_eq!(logs(&[&[1, 1, 2], &[1, 1]]), removed_violation(3));
        assert_eq!(logs(&[&[1, 1, 2], &[1, 1, 3]]), removed_violation(3));
        assert_eq!(logs(&[&[1, 1], &[]]), removed_violation(2));
        assert_eq!(
            check_logs_in_term(2, &[&[1, 1, 2], &[1, 1]]),
            [],
            "the leader of term 2 does not have to know this entry"
        );
    }

    #[test]
    fn leader_must_have_entries_committed_in_earlier_terms() {
        let check_leader =
            |term, terms| violations_after(|monitor, node| monitor.check_leader_log(node, term, term_lookup(terms)));
        assert_eq!(check_leader(4, &[1, 1, 2]), []);
        assert_eq!(check_leader(4, &[1, 1]), [Invariant::Complete(3)]);
        assert_eq!(
            check_leader(3, &[1, 1]),
            [],
            "the third entry may have been committed after that leader was deposed"
        );
        assert_eq!(check_leader(2, &[1]), [Invariant::Complete(2)]);
    }
}
