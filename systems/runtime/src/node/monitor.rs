//! Checks cross-node invariants against the state that nodes report. Faults also use the reported state to target the
//! leader.
//!
//! Nodes rely on invariants that clients cannot observe: a term has one leader, a node votes once per term and never
//! forgets its vote, all nodes commit the same entries, and incarnation numbers are unique. Clients notice a violation
//! late or never. The monitor detects it immediately, as two observations that contradict each other.
//!
//! A vote or an acknowledgment belongs to a [`Member`], so it does not bind a node with a new disk.
//!
//! | Module | Invariants |
//! |---|---|
//! | This module | One leader per term, one vote per node and term, one entry per index, unique incarnations |
//! | `replicated_log` | Committed entries are never removed, and every later leader has them |
//! | `guarantees` | Nodes agree on shared decisions, and acknowledged state survives a restart |
//! | `successions` | A replacement has the writes for which quorums counted its predecessor |
//! | [`states`] | None. It records each node's role and data, for stepping through a run. |

mod guarantees;
mod replicated_log;
pub mod states;
mod successions;

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::net::message_log;
use crate::node::lifecycle::Member;

/// Checks the state that nodes report against their invariants. All nodes in a run share one monitor, and clones share
/// the same state.
#[derive(Clone, Debug, Default)]
pub struct InvariantMonitor(Arc<Mutex<State>>);

/// The observations that have been recorded so far.
#[derive(Debug, Default)]
struct State {
    /// The nodes that currently claim to be the leader, with their terms.
    leader_terms: BTreeMap<Arc<str>, u64>,
    /// The first observation for each invariant. Later observations must agree with it.
    first_observations: BTreeMap<Invariant, Observation>,
    violations: Vec<Violation>,
    /// The current disk of each node that has been replaced or restored.
    disks: BTreeMap<Arc<str>, u64>,
    successions: successions::Successions,
    committed_entries: replicated_log::CommittedEntries,
    acknowledged_items: guarantees::AcknowledgedState,
    published_changes: Vec<states::NodeState>,
    /// Whether the run keeps no changes, because it has had too many or needs none.
    has_discarded_changes: bool,
    annotations: crate::annotations::Annotations,
}

/// A cross-node invariant. All observations of the same invariant must agree.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Invariant {
    /// At most one node is the leader in this term (Raft's *election safety*).
    Leader(u64),
    /// All nodes commit the same entry at this index (*state machine safety*). The entry's term identifies the entry,
    /// because a term's only leader writes at most one entry per index.
    Committed(u64),
    /// This node votes for at most one candidate in this term. Otherwise, the term could have two leaders.
    Vote(Arc<str>, u64),
    /// This node remembers its last vote and that vote's term after a restart.
    Memory(Arc<str>),
    /// A leader has received at least this many votes, which is a majority.
    Majority(usize),
    /// This node uses this incarnation number only once, as counted by the named journal. Versions, messages and
    /// commands rely on the number for uniqueness.
    Incarnation(Arc<str>, &'static str, u64),
    /// The committed entry at this index stays in the log of this node. Removing or replacing it is a violation.
    Removed(Arc<str>, u64),
    /// A leader has every entry up to this index that was committed in an earlier term (*leader completeness*).
    Complete(u64),
    /// All nodes report the same value for an item, which is identified by its kind and its key.
    Agreed(&'static str, String),
    /// This node still has an item on disk that it acknowledged to another node. The item is identified by its kind and
    /// its key.
    Kept(Arc<str>, &'static str, String),
    /// This node serves from a new disk only when it has an item for which a quorum counted its earlier disk. The item is
    /// identified by its kind and its key.
    Inherited(Arc<str>, &'static str, String),
    /// The leader of this term changes the voters only after it has committed an entry of the term.
    VotersChanged(u64),
}

/// A fact that a node reported to the monitor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Observation {
    /// The reporting node or, for a vote, the candidate that received the vote.
    pub node: Arc<str>,
    /// The term of the leadership, election or log entry.
    pub term: u64,
    /// The simulated time at which the fact was first reported.
    pub at: Duration,
    /// The reported value, for invariants that do not compare terms.
    pub said: String,
}

impl Observation {
    fn new(node: &Arc<str>, term: u64) -> Observation {
        Observation { node: node.clone(), term, at: message_log::now(), said: String::new() }
    }
}

/// Two observations that contradict each other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The violated invariant.
    pub invariant: Invariant,
    /// The earlier observation.
    pub first: Observation,
    /// The later observation.
    pub second: Observation,
}

impl InvariantMonitor {
    /// Records that `node` is the leader in `term` (or epoch). No other node may ever lead in the same term.
    pub fn record_leader(&self, node: &Arc<str>, term: u64) {
        let mut state = self.lock_state();
        state.leader_terms.insert(node.clone(), term);
        state.check_observation(Invariant::Leader(term), node, term);
    }

    /// Records that `node` voted for itself and won the election in `term`. Checks that it received at least `majority`
    /// votes, including its own.
    pub fn record_election(&self, node: &Arc<str>, term: u64, majority: usize) {
        self.record_vote(node, term, node);
        self.record_election_without_self_vote(node, term, majority);
    }

    /// Like [`InvariantMonitor::record_election`], but does not assume that `node` voted for itself.
    pub fn record_election_without_self_vote(&self, node: &Arc<str>, term: u64, majority: usize) {
        let mut state = self.lock_state();
        let is_vote_for_node = |(invariant, observation): &(&Invariant, &Observation)| {
            matches!(invariant, Invariant::Vote(_, vote_term) if *vote_term == term) && observation.node == *node
        };
        let all_votes = Invariant::Vote("".into(), 0)..Invariant::Memory("".into());
        if state.first_observations.range(all_votes).filter(is_vote_for_node).count() < majority {
            let observation = Observation::new(node, term);
            state.record_violation(Invariant::Majority(majority), observation.clone(), observation);
        }
        drop(state);
        self.record_leader(node, term);
    }

    /// Records that `node` is not the leader.
    pub fn record_follower(&self, node: &Arc<str>) {
        self.lock_state().leader_terms.remove(node);
    }

    /// Records that `node` committed an entry from `term` at `index` of the replicated log.
    pub fn record_commit(&self, node: &Arc<str>, index: u64, term: u64) {
        self.lock_state().check_observation(Invariant::Committed(index), node, term);
    }

    /// Records that `voter` voted for `candidate` in `term`.
    pub fn record_vote(&self, voter: &Arc<str>, term: u64, candidate: &Arc<str>) {
        let voter = self.lock_state().member(voter);
        self.record_vote_of(&voter, term, candidate);
    }

    /// Like [`InvariantMonitor::record_vote`], for a vote that may come from an earlier disk of the voter.
    pub fn record_vote_of(&self, voter: &Member, term: u64, candidate: &Arc<str>) {
        self.lock_state().check_observation(Invariant::Vote(voter.label(), term), candidate, term);
    }

    /// Records that a node acts as `member` from now on.
    pub fn record_member(&self, member: &Member) {
        self.lock_state().disks.insert(member.name.clone(), member.disk);
    }

    /// Checks the term and vote that `voter` recovered at startup against the last vote that it cast.
    pub fn check_recovered_vote(&self, voter: &Arc<str>, term: u64, candidate: Option<&Arc<str>>) {
        let mut state = self.lock_state();
        let member = state.member(voter).label();
        let all_terms = Invariant::Vote(member.clone(), 0)..=Invariant::Vote(member, u64::MAX);
        let Some((_, last_vote)) = state.first_observations.range(all_terms).next_back() else { return };
        if term < last_vote.term || (term == last_vote.term && candidate != Some(&last_vote.node)) {
            let last_vote = last_vote.clone();
            state.record_violation(Invariant::Memory(voter.clone()), last_vote, Observation::new(voter, term));
        }
    }

    /// Records that `node` started this incarnation, as counted by the journal `journal_name`. Reusing a number is a
    /// violation.
    pub fn begin_incarnation(&self, node: &Arc<str>, journal_name: &'static str, incarnation: u64) {
        self.lock_state().check_observation(
            Invariant::Incarnation(node.clone(), journal_name, incarnation),
            node,
            incarnation,
        );
    }

    /// Returns the node that claims to be the leader with the highest term, if any.
    pub fn leader(&self) -> Option<Arc<str>> {
        let state = self.lock_state();
        state.leader_terms.iter().max_by_key(|(_, term)| **term).map(|(node, _)| node.clone())
    }

    /// Returns the first violation of each kind of invariant.
    pub fn violations(&self) -> Vec<Violation> {
        self.lock_state().violations.clone()
    }

    fn lock_state(&self) -> MutexGuard<'_, State> {
        // A node's callback can panic while the lock is held. The earlier observations are still valid, so poisoning is
        // ignored.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Returns `node` with its current disk.
    fn member(&self, node: &Arc<str>) -> Member {
        Member { name: node.clone(), disk: self.disks.get(node).copied().unwrap_or(0) }
    }

    /// Compares a new observation with the first observation of the same invariant.
    fn check_observation(&mut self, invariant: Invariant, node: &Arc<str>, term: u64) {
        let new_observation = || Observation::new(node, term);
        let first_observation = match self.first_observations.entry(invariant.clone()) {
            Entry::Vacant(entry) => {
                entry.insert(new_observation());
                return;
            }
            Entry::Occupied(first_observation) => first_observation.into_mut(),
        };
        let is_consistent = match invariant {
            Invariant::Committed(_) => first_observation.term == term,
            Invariant::Leader(_) | Invariant::Vote(..) => first_observation.node == *node,
            _ => false,
        };
        if !is_consistent {
            let first_observation = first_observation.clone();
            self.record_violation(invariant, first_observation, new_observation());
        }
    }

    /// Records a violation, unless a violation of the same kind has already been recorded.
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
        let (monitor, [node_a, node_b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        monitor.record_leader(&node_b, 2);
        monitor.record_leader(&node_a, 1);
        assert_eq!(monitor.leader(), Some(node_b.clone()));
        monitor.record_follower(&node_b);
        assert_eq!(monitor.leader(), Some(node_a));
    }

    #[test]
    fn detects_two_different_leaders_in_one_term() {
        let (monitor, [node_a, node_b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        monitor.record_leader(&node_a, 1);
        monitor.record_follower(&node_a);
        monitor.record_leader(&node_a, 1);
        monitor.record_leader(&node_b, 2);
        assert_eq!(violation_summaries(&monitor), []);
        monitor.record_leader(&node_b, 1);
        monitor.record_leader(&node_a, 2);
        assert_eq!(
            violation_summaries(&monitor),
            [(Invariant::Leader(1), "a".into(), "b".into())],
            "only the first violation is reported"
        );
    }

    #[test]
    fn detects_conflicting_commits_even_from_the_same_node() {
        let (monitor, [node_a, node_b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        monitor.record_commit(&node_a, 1, 1);
        monitor.record_commit(&node_b, 1, 1);
        monitor.record_commit(&node_a, 2, 1);
        assert_eq!(violation_summaries(&monitor), []);
        monitor.record_commit(&node_a, 2, 3);
        assert_eq!(violation_summaries(&monitor), [(Invariant::Committed(2), "a".into(), "a".into())]);
    }

    #[test]
    fn detects_a_double_vote_in_one_term() {
        let (monitor, [node_a, node_b, node_c]) = (InvariantMonitor::default(), ["a", "b", "c"].map(Arc::from));
        monitor.record_vote(&node_a, 2, &node_b);
        monitor.record_vote(&node_a, 3, &node_c);
        monitor.record_vote(&node_a, 2, &node_b);
        monitor.record_vote(&node_b, 2, &node_c);
        assert_eq!(violation_summaries(&monitor), []);
        monitor.record_vote(&node_a, 2, &node_c);
        assert_eq!(violation_summaries(&monitor), [(Invariant::Vote(node_a, 2), "b".into(), "c".into())]);
    }

    #[test]
    fn detects_a_leader_without_a_majority() {
        let (monitor, [node_a, node_b, node_c]) = (InvariantMonitor::default(), ["a", "b", "c"].map(Arc::from));
        monitor.record_vote(&node_b, 2, &node_a);
        monitor.record_election(&node_a, 2, 2);
        assert_eq!(monitor.leader(), Some(node_a.clone()));
        monitor.record_vote(&node_b, 3, &node_c);
        monitor.record_vote(&node_b, 4, &node_a);
        assert_eq!(violation_summaries(&monitor), []);
        monitor.record_election(&node_a, 3, 2);
        assert_eq!(violation_summaries(&monitor), [(Invariant::Majority(2), "a".into(), "a".into())]);
    }

    #[test]
    fn detects_a_reused_incarnation_number() {
        let (monitor, [node_a, node_b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        monitor.begin_incarnation(&node_a, "lives", 1);
        monitor.begin_incarnation(&node_a, "raft", 1);
        monitor.begin_incarnation(&node_b, "lives", 1);
        monitor.begin_incarnation(&node_a, "lives", 2);
        assert_eq!(violation_summaries(&monitor), []);
        monitor.begin_incarnation(&node_a, "lives", 2);
        assert_eq!(
            violation_summaries(&monitor),
            [(Invariant::Incarnation(node_a, "lives", 2), "a".into(), "a".into())]
        );
    }

    #[test]
    fn recovered_vote_must_match_unless_the_term_is_later() {
        let [node_a, node_b, node_c] = ["a", "b", "c"].map(Arc::from);
        let violations_after_recovery = |term, candidate| {
            let monitor = InvariantMonitor::default();
            monitor.record_vote(&node_a, 2, &node_c);
            monitor.record_vote(&node_a, 3, &node_b);
            monitor.record_vote(&node_b, 9, &node_b);
            monitor.check_recovered_vote(&node_a, term, candidate);
            violation_summaries(&monitor)
        };
        let forgotten_vote = [(Invariant::Memory(node_a.clone()), "b".to_owned(), "a".to_owned())];
        for (term, candidate, expected) in [
            (3, Some(&node_b), &[][..]),
            (4, None, &[]),
            (3, None, &forgotten_vote),
            (3, Some(&node_c), &forgotten_vote),
            (2, Some(&node_c), &forgotten_vote),
        ] {
            assert_eq!(violations_after_recovery(term, candidate), expected, "term {term}, {candidate:?}");
        }
    }
}
