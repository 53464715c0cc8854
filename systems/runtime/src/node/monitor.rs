//! What nodes publish of themselves: who leads, and what they hold each other to. Faults aim at leaders by it, and it is judged.
//!
//! Nodes rely on invariants that no client sees: a term has one leader, a vote is given once and never forgotten, all nodes commit the
//! same entries, and no two incarnations of a node have the same number. When one of them is violated, clients notice late or never;
//! the monitor notices at once, since two observations then contradict each other.
//!
//! | part | what it holds nodes to |
//! |---|---|
//! | here | one leader a term, one vote a term, one entry an index, one incarnation a number |
//! | `replicated_log` | committed entries stay, and every later leader has them |
//! | `promises` | what all must say alike, and what a node must know after a restart because another relies on it |
//! | [`states`] | the role of each node, and what it holds: for whoever steps through the run |

mod guarantees;
mod replicated_log;
pub mod states;

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::net::message_log;

#[doc(hidden)]
pub use crate::compat::monitor_aliases::*;

/// Checks what the nodes of a run say of themselves against their invariants. All nodes share one; clones are the same.
#[derive(Clone, Debug, Default)]
pub struct InvariantMonitor(Arc<Mutex<State>>);

/// What was observed so far.
#[derive(Debug, Default)]
struct State {
    /// Who leads, and since which term.
    leader_terms: BTreeMap<Arc<str>, u64>,
    /// The first observation for each invariant: later ones must agree with it.
    first_observations: BTreeMap<Invariant, Observation>,
    violations: Vec<Violation>,
    log: replicated_log::CommittedEntries,
    acknowledged: guarantees::AcknowledgedState,
    states: Vec<states::NodeState>,
    annotations: crate::annotations::Annotations,
}

/// What must hold between nodes: no two observations of the same one may disagree.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Invariant {
    /// One node leads in this term (Raft's *election safety*).
    Leader(u64),
    /// All nodes commit the same entry at this index (*state machine safety*). Its term says which one it is: a term has one leader,
    /// which puts one entry there.
    Committed(u64),
    /// This node votes for one candidate in this term: else a term could have two leaders.
    Vote(Arc<str>, u64),
    /// This node remembers in its next incarnation whom it voted for, and in which term.
    Memory(Arc<str>),
    /// A leader has the votes of at least this many nodes, which are a majority.
    Majority(usize),
    /// This node begins the incarnation of this number, as this journal of its own counts them, once: versions, messages and commands
    /// are named after it.
    Incarnation(Arc<str>, &'static str, u64),
    /// This node removes nothing from its log that is committed, at this index or before it.
    Removed(Arc<str>, u64),
    /// Whoever leads has every entry that was committed in an earlier term, up to this index (*leader completeness*).
    Complete(u64),
    /// All nodes say the same of this: what it is, and which one.
    Agreed(&'static str, String),
    /// This node has on its disk what it told another: what it is, and which one.
    Kept(Arc<str>, &'static str, String),
}

/// What a node said.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Observation {
    /// The node; of a vote, the candidate that got it.
    pub node: Arc<str>,
    /// The term in which it leads or stands, or that of the entry.
    pub term: u64,
    /// When it said so first.
    pub at: Duration,
    /// What it said, where it is not a term.
    pub said: String,
}

impl Observation {
    fn new(node: &Arc<str>, term: u64) -> Observation {
        Observation { node: node.clone(), term, at: message_log::now(), said: String::new() }
    }
}

/// Two observations that can't both be right.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The invariant that they are about.
    pub invariant: Invariant,
    /// The older one.
    pub first: Observation,
    /// The newer one.
    pub second: Observation,
}

impl InvariantMonitor {
    /// `node` says that it leads, since this term or epoch, in which nobody else ever does.
    pub fn record_leader(&self, node: &Arc<str>, term: u64) {
        let mut state = self.state();
        state.leader_terms.insert(node.clone(), term);
        state.check(Invariant::Leader(term), node, term);
    }

    /// `node` says that it was elected in `term`, where it takes so many votes, its own among them.
    pub fn record_election(&self, node: &Arc<str>, term: u64, majority: usize) {
        self.record_vote(node, term, node);
        self.record_election_without_self_vote(node, term, majority);
    }

    /// The same of a node that need not have voted for itself.
    pub fn record_election_without_self_vote(&self, node: &Arc<str>, term: u64, majority: usize) {
        let mut state = self.state();
        let is_vote_for_node = |(invariant, observation): &(&Invariant, &Observation)| {
            matches!(invariant, Invariant::Vote(_, vote_term) if *vote_term == term) && observation.node == *node
        };
        if state.first_observations.iter().filter(is_vote_for_node).count() < majority {
            let observation = Observation::new(node, term);
            state.record_violation(Invariant::Majority(majority), observation.clone(), observation);
        }
        drop(state);
        self.record_leader(node, term);
    }

    /// `node` says that it does not lead.
    pub fn record_follower(&self, node: &Arc<str>) {
        self.state().leader_terms.remove(node);
    }

    /// `node` says that the entry at `index` of the log that all nodes share is that of `term`, for good.
    pub fn record_commit(&self, node: &Arc<str>, index: u64, term: u64) {
        self.state().check(Invariant::Committed(index), node, term);
    }

    /// `voter` gave `candidate` its vote in `term`.
    pub fn record_vote(&self, voter: &Arc<str>, term: u64, candidate: &Arc<str>) {
        self.state().check(Invariant::Vote(voter.clone(), term), candidate, term);
    }

    /// `voter`, which starts, remembers this term as its last one, and whom it voted for in it.
    pub fn check_recovered_vote(&self, voter: &Arc<str>, term: u64, candidate: Option<&Arc<str>>) {
        let mut state = self.state();
        let (earliest, latest) = (Invariant::Vote(voter.clone(), 0), Invariant::Vote(voter.clone(), u64::MAX));
        let Some((_, last_vote)) = state.first_observations.range(earliest..=latest).next_back() else { return };
        if term < last_vote.term || (term == last_vote.term && candidate != Some(&last_vote.node)) {
            let last_vote = last_vote.clone();
            state.record_violation(Invariant::Memory(voter.clone()), last_vote, Observation::new(voter, term));
        }
    }

    /// `node` begins its incarnation of this number, and `journal` will remember that it did.
    pub fn begin_incarnation(&self, node: &Arc<str>, journal: &'static str, incarnation: u64) {
        self.state().check(Invariant::Incarnation(node.clone(), journal, incarnation), node, incarnation);
    }

    /// The node that leads since the highest term, if any says that it leads.
    pub fn leader(&self) -> Option<Arc<str>> {
        let state = self.state();
        state.leader_terms.iter().max_by_key(|(_, term)| **term).map(|(node, _)| node.clone())
    }

    /// The first violation of each kind of invariant.
    pub fn violations(&self) -> Vec<Violation> {
        self.state().violations.clone()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // A node may panic while it is asked what it knows; what was said until then is still true.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Compares what a node says with what was said first.
    fn check(&mut self, invariant: Invariant, node: &Arc<str>, term: u64) {
        let observation = || Observation::new(node, term);
        let first = match self.first_observations.entry(invariant.clone()) {
            Entry::Vacant(entry) => {
                entry.insert(observation());
                return;
            }
            Entry::Occupied(first) => first.into_mut(),
        };
        let agrees = match invariant {
            Invariant::Committed(_) => first.term == term,
            Invariant::Leader(_) | Invariant::Vote(..) => first.node == *node,
            _ => false,
        };
        if !agrees {
            let first = first.clone();
            self.record_violation(invariant, first, observation());
        }
    }

    /// The first of its kind is enough.
    fn record_violation(&mut self, invariant: Invariant, first: Observation, second: Observation) {
        let kind = std::mem::discriminant(&invariant);
        if !self.violations.iter().any(|violation| std::mem::discriminant(&violation.invariant) == kind) {
            self.violations.push(Violation { invariant, first, second });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn violation_summaries(monitor: &InvariantMonitor) -> Vec<(Invariant, String, String)> {
        let summarize = |violation: Violation| {
            (violation.invariant, violation.first.node.to_string(), violation.second.node.to_string())
        };
        monitor.violations().into_iter().map(summarize).collect()
    }

    #[test]
    fn leader_returns_the_node_with_the_highest_term() {
        let (monitor, [a, b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        monitor.record_leader(&b, 2);
        monitor.record_leader(&a, 1);
        assert_eq!(monitor.leader(), Some(b.clone()));
        monitor.record_follower(&b);
        assert_eq!(monitor.leader(), Some(a));
    }

    #[test]
    fn detects_two_different_leaders_in_one_term() {
        let (monitor, [a, b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        monitor.record_leader(&a, 1);
        monitor.record_follower(&a);
        monitor.record_leader(&a, 1);
        monitor.record_leader(&b, 2);
        assert_eq!(violation_summaries(&monitor), []);
        monitor.record_leader(&b, 1);
        monitor.record_leader(&a, 2);
        assert_eq!(
            violation_summaries(&monitor),
            [(Invariant::Leader(1), "a".into(), "b".into())],
            "only the first violation is reported"
        );
    }

    #[test]
    fn detects_conflicting_commits_even_from_the_same_node() {
        let (monitor, [a, b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        monitor.record_commit(&a, 1, 1);
        monitor.record_commit(&b, 1, 1);
        monitor.record_commit(&a, 2, 1);
        assert_eq!(violation_summaries(&monitor), []);
        monitor.record_commit(&a, 2, 3);
        assert_eq!(violation_summaries(&monitor), [(Invariant::Committed(2), "a".into(), "a".into())]);
    }

    #[test]
    fn detects_a_double_vote_in_one_term() {
        let (monitor, [a, b, c]) = (InvariantMonitor::default(), ["a", "b", "c"].map(Arc::from));
        monitor.record_vote(&a, 2, &b);
        monitor.record_vote(&a, 3, &c);
        monitor.record_vote(&a, 2, &b);
        monitor.record_vote(&b, 2, &c);
        assert_eq!(violation_summaries(&monitor), []);
        monitor.record_vote(&a, 2, &c);
        assert_eq!(violation_summaries(&monitor), [(Invariant::Vote(a, 2), "b".into(), "c".into())]);
    }

    #[test]
    fn detects_a_leader_without_a_majority() {
        let (monitor, [a, b, c]) = (InvariantMonitor::default(), ["a", "b", "c"].map(Arc::from));
        monitor.record_vote(&b, 2, &a);
        monitor.record_election(&a, 2, 2);
        assert_eq!(monitor.leader(), Some(a.clone()));
        monitor.record_vote(&b, 3, &c);
        monitor.record_vote(&b, 4, &a);
        assert_eq!(violation_summaries(&monitor), []);
        monitor.record_election(&a, 3, 2);
        assert_eq!(violation_summaries(&monitor), [(Invariant::Majority(2), "a".into(), "a".into())]);
    }

    #[test]
    fn detects_a_reused_incarnation_number() {
        let (monitor, [a, b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        monitor.begin_incarnation(&a, "lives", 1);
        monitor.begin_incarnation(&a, "raft", 1);
        monitor.begin_incarnation(&b, "lives", 1);
        monitor.begin_incarnation(&a, "lives", 2);
        assert_eq!(violation_summaries(&monitor), []);
        monitor.begin_incarnation(&a, "lives", 2);
        assert_eq!(violation_summaries(&monitor), [(Invariant::Incarnation(a, "lives", 2), "a".into(), "a".into())]);
    }

    #[test]
    fn recovered_vote_must_match_unless_the_term_is_later() {
        let [a, b, c] = ["a", "b", "c"].map(Arc::from);
        let violations_after_recovery = |term, candidate| {
            let monitor = InvariantMonitor::default();
            monitor.record_vote(&a, 2, &c);
            monitor.record_vote(&a, 3, &b);
            monitor.record_vote(&b, 9, &b);
            monitor.check_recovered_vote(&a, term, candidate);
            violation_summaries(&monitor)
        };
        let forgotten_vote = [(Invariant::Memory(a.clone()), "b".to_owned(), "a".to_owned())];
        for (term, candidate, expected) in [
            (3, Some(&b), &[][..]),
            (4, None, &[]),
            (3, None, &forgotten_vote),
            (3, Some(&c), &forgotten_vote),
            (2, Some(&c), &forgotten_vote),
        ] {
            assert_eq!(violations_after_recovery(term, candidate), expected, "term {term}, {candidate:?}");
        }
    }
}
