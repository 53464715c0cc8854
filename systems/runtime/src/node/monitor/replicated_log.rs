//! What a replicated log promises: a committed entry stays in every log that has it, and every later leader has it.
//!
//! Source: Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", USENIX ATC 2014, figure 3.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Invariant, InvariantMonitor, Observation};

/// What is known to be committed.
#[derive(Debug, Default)]
pub(super) struct Committed {
    /// For each index the term in which it was committed at the latest: that of the node that said so first. A leader of an earlier
    /// term need not have the entry, and may say late that it leads.
    by: BTreeMap<u64, u64>,
    /// Up to which index the log of each node has been seen to hold what is committed.
    held: BTreeMap<Arc<str>, u64>,
}

impl InvariantMonitor {
    /// `node`, now in term `now`, says that the entry at `index` of the log that all nodes share is that of `term`, for good.
    pub fn commit_in(&self, node: &Arc<str>, index: u64, term: u64, now: u64) {
        self.commit(node, index, term);
        self.state().log.by.entry(index).or_insert(now);
    }

    /// `node`, now in term `now`, has this log on its disk: the term of the entry at each index up to `last`. What of it was committed
    /// is there for good, in its next incarnations, too.
    pub fn log_of(&self, node: &Arc<str>, now: u64, last: u64, term_at: impl Fn(u64) -> Option<u64>) {
        let mut state = self.state();
        let highest = state.log.by.last_key_value().map_or(0, |(index, _)| *index);
        let held = state.log.held.get(node).copied().unwrap_or(0);
        let committed = |index: u64| state.first.get(&Invariant::Committed(index)).cloned();
        if let Some(first) = committed(held)
            && term_at(held) != Some(first.term)
        {
            let now = Observation::new(node, term_at(held).unwrap_or(0));
            state.contradict(Invariant::Removed(node.clone(), held), first, now);
            return;
        }
        let common = highest.min(last);
        // A leader of an earlier term than that in which it was committed may still take it out.
        let is_for_good = state.log.by.get(&common).is_some_and(|by| now >= *by);
        if common > held && is_for_good && committed(common).is_some_and(|first| term_at(common) == Some(first.term)) {
            state.log.held.insert(node.clone(), common);
        }
    }

    /// `node` leads in `term`, with this log.
    pub fn leads_with(&self, node: &Arc<str>, term: u64, term_at: impl Fn(u64) -> Option<u64>) {
        let mut state = self.state();
        let Some((&index, _)) = state.log.by.iter().rev().find(|(_, by)| **by < term) else { return };
        let first = state.first[&Invariant::Committed(index)].clone();
        if term_at(index) != Some(first.term) {
            state.contradict(Invariant::Complete(index), first, Observation::new(node, term));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(terms: &'static [u64]) -> impl Fn(u64) -> Option<u64> {
        move |index| terms.get(usize::try_from(index).ok()?.checked_sub(1)?).copied()
    }

    /// The violations of nodes `a` and `b` that have committed entries of terms 1, 1 and 2, the last one in term 3.
    fn after(then: impl Fn(&InvariantMonitor, &Arc<str>)) -> Vec<Invariant> {
        let (monitor, [a, b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        for (index, term, now) in [(1, 1, 1), (2, 1, 1), (3, 2, 3)] {
            monitor.commit_in(&a, index, term, now);
        }
        then(&monitor, &b);
        monitor.violations().into_iter().map(|one| one.invariant).collect()
    }

    #[test]
    fn a_log_may_lack_what_is_committed_but_not_lose_it() {
        let logs_in = |now, logs: &[&'static [u64]]| {
            after(|monitor, node| {
                for terms in logs {
                    monitor.log_of(node, now, terms.len() as u64, log(terms));
                }
            })
        };
        let logs = |logs: &[&'static [u64]]| logs_in(3, logs);
        assert_eq!(logs(&[&[1], &[1, 1, 1], &[1, 1], &[1, 1, 2], &[1, 1, 2, 3]]), []);
        let removed = |index| vec![Invariant::Removed("b".into(), index)];
        assert_eq!(logs(&[&[1, 1, 2], &[1, 1]]), removed(3));
        assert_eq!(logs(&[&[1, 1, 2], &[1, 1, 3]]), removed(3));
        assert_eq!(logs(&[&[1, 1], &[]]), removed(2));
        assert_eq!(logs_in(2, &[&[1, 1, 2], &[1, 1]]), [], "the leader of term 2 does not have to know this entry");
    }

    #[test]
    fn a_leader_has_what_was_committed_before_its_term() {
        let leads = |term, terms| after(|monitor, node| monitor.leads_with(node, term, log(terms)));
        assert_eq!(leads(4, &[1, 1, 2]), []);
        assert_eq!(leads(4, &[1, 1]), [Invariant::Complete(3)]);
        assert_eq!(leads(3, &[1, 1]), [], "the third entry may have been committed after that leader was deposed");
        assert_eq!(leads(2, &[1]), [Invariant::Complete(2)]);
    }
}
