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

mod promises;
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
    leading: BTreeMap<Arc<str>, u64>,
    /// The first observation for each invariant: later ones must agree with it.
    first: BTreeMap<Invariant, Observation>,
    violations: Vec<Violation>,
    log: replicated_log::Committed,
    relied_on: promises::ReliedOn,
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
    pub fn lead(&self, node: &Arc<str>, term: u64) {
        let mut state = self.state();
        state.leading.insert(node.clone(), term);
        state.check(Invariant::Leader(term), node, term);
    }

    /// `node` says that it was elected in `term`, where it takes so many votes, its own among them.
    pub fn elected(&self, node: &Arc<str>, term: u64, majority: usize) {
        self.vote(node, term, node);
        self.chosen(node, term, majority);
    }

    /// The same of a node that need not have voted for itself.
    pub fn chosen(&self, node: &Arc<str>, term: u64, majority: usize) {
        let mut state = self.state();
        let is_for_it = |(invariant, observation): &(&Invariant, &Observation)| {
            matches!(invariant, Invariant::Vote(_, of) if *of == term) && observation.node == *node
        };
        if state.first.iter().filter(is_for_it).count() < majority {
            let observation = Observation::new(node, term);
            state.contradict(Invariant::Majority(majority), observation.clone(), observation);
        }
        drop(state);
        self.lead(node, term);
    }

    /// `node` says that it does not lead.
    pub fn follow(&self, node: &Arc<str>) {
        self.state().leading.remove(node);
    }

    /// `node` says that the entry at `index` of the log that all nodes share is that of `term`, for good.
    pub fn commit(&self, node: &Arc<str>, index: u64, term: u64) {
        self.state().check(Invariant::Committed(index), node, term);
    }

    /// `voter` gave `candidate` its vote in `term`.
    pub fn vote(&self, voter: &Arc<str>, term: u64, candidate: &Arc<str>) {
        self.state().check(Invariant::Vote(voter.clone(), term), candidate, term);
    }

    /// `voter`, which starts, remembers this term as its last one, and whom it voted for in it.
    pub fn remember(&self, voter: &Arc<str>, term: u64, candidate: Option<&Arc<str>>) {
        let mut state = self.state();
        let (earliest, latest) = (Invariant::Vote(voter.clone(), 0), Invariant::Vote(voter.clone(), u64::MAX));
        let Some((_, given)) = state.first.range(earliest..=latest).next_back() else { return };
        if term < given.term || (term == given.term && candidate != Some(&given.node)) {
            let given = given.clone();
            state.contradict(Invariant::Memory(voter.clone()), given, Observation::new(voter, term));
        }
    }

    /// `node` begins its incarnation of this number, and `journal` will remember that it did.
    pub fn begin_incarnation(&self, node: &Arc<str>, journal: &'static str, incarnation: u64) {
        self.state().check(Invariant::Incarnation(node.clone(), journal, incarnation), node, incarnation);
    }

    /// The node that leads since the highest term, if any says that it leads.
    pub fn leader(&self) -> Option<Arc<str>> {
        let state = self.state();
        state.leading.iter().max_by_key(|(_, term)| **term).map(|(node, _)| node.clone())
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
        let first = match self.first.entry(invariant.clone()) {
            Entry::Vacant(nothing) => {
                nothing.insert(observation());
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
            self.contradict(invariant, first, observation());
        }
    }

    /// The first of its kind is enough.
    fn contradict(&mut self, invariant: Invariant, first: Observation, second: Observation) {
        let kind = std::mem::discriminant(&invariant);
        if !self.violations.iter().any(|known| std::mem::discriminant(&known.invariant) == kind) {
            self.violations.push(Violation { invariant, first, second });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn contradicted(monitor: &InvariantMonitor) -> Vec<(Invariant, String, String)> {
        let summary = |one: Violation| (one.invariant, one.first.node.to_string(), one.second.node.to_string());
        monitor.violations().into_iter().map(summary).collect()
    }

    #[test]
    fn the_leader_of_the_highest_term_is_the_one_that_leads() {
        let (monitor, [a, b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        monitor.lead(&b, 2);
        monitor.lead(&a, 1);
        assert_eq!(monitor.leader(), Some(b.clone()));
        monitor.follow(&b);
        assert_eq!(monitor.leader(), Some(a));
    }

    #[test]
    fn a_term_has_one_leader_which_may_lead_in_it_again() {
        let (monitor, [a, b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        monitor.lead(&a, 1);
        monitor.follow(&a);
        monitor.lead(&a, 1);
        monitor.lead(&b, 2);
        assert_eq!(contradicted(&monitor), []);
        monitor.lead(&b, 1);
        monitor.lead(&a, 2);
        assert_eq!(
            contradicted(&monitor),
            [(Invariant::Leader(1), "a".into(), "b".into())],
            "only the first violation is reported"
        );
    }

    #[test]
    fn all_commit_the_same_entry_and_so_does_a_node_in_its_next_life() {
        let (monitor, [a, b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        monitor.commit(&a, 1, 1);
        monitor.commit(&b, 1, 1);
        monitor.commit(&a, 2, 1);
        assert_eq!(contradicted(&monitor), []);
        monitor.commit(&a, 2, 3);
        assert_eq!(contradicted(&monitor), [(Invariant::Committed(2), "a".into(), "a".into())]);
    }

    #[test]
    fn a_node_votes_once_in_a_term() {
        let (monitor, [a, b, c]) = (InvariantMonitor::default(), ["a", "b", "c"].map(Arc::from));
        monitor.vote(&a, 2, &b);
        monitor.vote(&a, 3, &c);
        monitor.vote(&a, 2, &b);
        monitor.vote(&b, 2, &c);
        assert_eq!(contradicted(&monitor), []);
        monitor.vote(&a, 2, &c);
        assert_eq!(contradicted(&monitor), [(Invariant::Vote(a, 2), "b".into(), "c".into())]);
    }

    #[test]
    fn whoever_leads_has_the_votes_of_a_majority_in_that_term() {
        let (monitor, [a, b, c]) = (InvariantMonitor::default(), ["a", "b", "c"].map(Arc::from));
        monitor.vote(&b, 2, &a);
        monitor.elected(&a, 2, 2);
        assert_eq!(monitor.leader(), Some(a.clone()));
        monitor.vote(&b, 3, &c);
        monitor.vote(&b, 4, &a);
        assert_eq!(contradicted(&monitor), []);
        monitor.elected(&a, 3, 2);
        assert_eq!(contradicted(&monitor), [(Invariant::Majority(2), "a".into(), "a".into())]);
    }

    #[test]
    fn no_life_is_lived_twice() {
        let (monitor, [a, b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        monitor.begin_incarnation(&a, "lives", 1);
        monitor.begin_incarnation(&a, "raft", 1);
        monitor.begin_incarnation(&b, "lives", 1);
        monitor.begin_incarnation(&a, "lives", 2);
        assert_eq!(contradicted(&monitor), []);
        monitor.begin_incarnation(&a, "lives", 2);
        assert_eq!(contradicted(&monitor), [(Invariant::Incarnation(a, "lives", 2), "a".into(), "a".into())]);
    }

    #[test]
    fn a_node_remembers_its_last_vote_unless_it_has_met_a_later_term() {
        let [a, b, c] = ["a", "b", "c"].map(Arc::from);
        let remembering = |term, candidate| {
            let monitor = InvariantMonitor::default();
            monitor.vote(&a, 2, &c);
            monitor.vote(&a, 3, &b);
            monitor.vote(&b, 9, &b);
            monitor.remember(&a, term, candidate);
            contradicted(&monitor)
        };
        let forgot = [(Invariant::Memory(a.clone()), "b".to_owned(), "a".to_owned())];
        for (term, candidate, summary) in
            [(3, Some(&b), &[][..]), (4, None, &[]), (3, None, &forgot), (3, Some(&c), &forgot), (2, Some(&c), &forgot)]
        {
            assert_eq!(remembering(term, candidate), summary, "term {term}, {candidate:?}");
        }
    }
}
