//! Checks sequential consistency (Lamport 1979). Some total order of all operations must preserve each process's order,
//! and every read must return the last write to its key.
//!
//! The problem is NP-hard. The checker uses a memoized search and returns an unknown verdict if it exceeds its budget.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::limits::{Budget, Limits};
use crate::linearizable::Linearizable;
use crate::models::RegisterSpec;
use crate::registers::access::{self, Access};
use crate::registers::past::{CausalOrder, CheckError, decode_with_sources, decode_within_budget, pattern_evidence};
use crate::registers::total_order;
use crate::{Cause, Checker, Evidence, History, Value, Verdict};

/// The maximum number of accesses for which the evidence is minimized.
const MAX_ACCESSES_TO_SHRINK: usize = 60;
/// The total number of states that minimization may explore. Unlike a timeout, this limit is the same on every machine.
const MAX_SHRINK_STATES: u64 = 100_000;

/// Histories with at most this many accesses go directly to the exhaustive search.
const LONG_HISTORY_THRESHOLD: usize = 1_000;

/// A checker for sequential consistency of registers. All keys are checked together.
#[derive(Clone, Debug)]
pub struct Sequential {
    /// The initial value of every key.
    pub initial: Value,
    /// The resource limits for the search.
    pub limits: Limits,
}

impl Default for Sequential {
    fn default() -> Sequential {
        Sequential { initial: Value::Nil, limits: Limits { states: 1_000_000, bytes: 1 << 30, ..Limits::default() } }
    }
}

/// A search state: the number of accesses that each process has performed, followed by the ID of each key's current
/// value.
type State = Box<[u32]>;

enum SearchResult {
    OrderFound,
    /// No order exists. Holds the indices of the operations at which the furthest attempt was blocked.
    NoOrder(Vec<u64>),
    LimitReached(Cause),
}

/// An access, with the IDs of its key and its written value.
struct InternedAccess<'a, 'h> {
    access: &'a Access<'h>,
    key: usize,
    written_id: Option<u32>,
}

struct Search<'a, 'h> {
    processes: Vec<Vec<InternedAccess<'a, 'h>>>,
    key_count: usize,
    /// The values, indexed by ID. The initial value has ID 0.
    values: Vec<&'a Value>,
}

impl<'a, 'h> Search<'a, 'h> {
    fn new(accesses: &'a [Access<'h>], initial: &'a Value) -> Search<'a, 'h> {
        let mut keys: BTreeMap<&Value, usize> = BTreeMap::new();
        let (mut values, mut value_ids) = (vec![initial], BTreeMap::from([(initial, 0)]));
        let mut processes: BTreeMap<usize, Vec<InternedAccess<'_, '_>>> = BTreeMap::new();
        for access in accesses {
            let next_id = keys.len();
            let key = *keys.entry(access.key).or_insert(next_id);
            let written_id = access.written_value().map(|value| {
                *value_ids.entry(value).or_insert_with(|| {
                    values.push(value);
                    u32::try_from(values.len() - 1).expect("values are counted in 32 bits")
                })
            });
            processes.entry(access.incarnation).or_default().push(InternedAccess { access, key, written_id });
        }
        Search { processes: processes.into_values().collect(), key_count: keys.len(), values }
    }

    fn next_access(&self, state: &State, process: usize) -> Option<&InternedAccess<'a, 'h>> {
        self.processes[process].get(state[process] as usize)
    }

    fn is_legal(&self, state: &State, next: &InternedAccess<'_, '_>) -> bool {
        next.access.is_legal_in(self.values[state[self.processes.len() + next.key] as usize])
    }

    /// Applies every read that is legal in `state`. A read changes nothing, so delaying it never helps.
    fn apply_reads(&self, state: &mut State) {
        for process in 0..self.processes.len() {
            while self
                .next_access(state, process)
                .is_some_and(|next| next.written_id.is_none() && self.is_legal(state, next))
            {
                state[process] += 1;
            }
        }
    }

    /// Returns the states reachable by one more operation. The earliest invocation comes last, so the search tries it
    /// first. A nearly linearizable history is usually explained by an order close to real time.
    fn successors(&self, state: &State) -> Vec<State> {
        let mut candidates = Vec::new();
        for process in 0..self.processes.len() {
            let Some(entry) = self.next_access(state, process) else { continue };
            let mut next = state.clone();
            next[process] += 1;
            if entry.access.is_pending() {
                candidates.push((entry.access.index, next.clone()));
            }
            if let (true, Some(written_id)) = (self.is_legal(state, entry), entry.written_id) {
                next[self.processes.len() + entry.key] = written_id;
                candidates.push((entry.access.index, next));
            }
        }
        crate::sort::by_key(&mut candidates, |(index, _)| std::cmp::Reverse(*index));
        candidates.into_iter().map(|(_, state)| state).collect()
    }

    /// Returns whether only pending accesses remain. Pending accesses need not take effect.
    fn is_done(&self, state: &State) -> bool {
        self.processes.iter().zip(state).all(|(process_accesses, &progress)| {
            process_accesses[progress as usize..].iter().all(|entry| entry.access.is_pending())
        })
    }

    /// Runs the search, and adds the number of visited states to `explored`.
    fn run(&self, budget: &Budget, explored: &mut u64) -> SearchResult {
        let mut stack = vec![vec![0; self.processes.len() + self.key_count].into_boxed_slice()];
        let (mut visited, mut furthest, mut blocked_ops) = (BTreeSet::new(), 0, Vec::new());
        while let Some(mut state) = stack.pop() {
            self.apply_reads(&mut state);
            if visited.contains(&state) {
                continue;
            }
            if self.is_done(&state) {
                return SearchResult::OrderFound;
            }
            if let Some(cause) = self.exceeded_limit(budget, *explored, visited.len() + stack.len()) {
                return SearchResult::LimitReached(cause);
            }
            let depth = state[..self.processes.len()].iter().sum::<u32>() + 1;
            if depth > furthest {
                furthest = depth;
                let waiting = (0..self.processes.len()).filter_map(|process| self.next_access(&state, process));
                blocked_ops = waiting.map(|entry| entry.access.index).collect();
            }
            stack.extend(self.successors(&state));
            visited.insert(state);
            *explored += 1;
        }
        SearchResult::NoOrder(blocked_ops)
    }

    /// Returns the limit that the next state would exceed, if any. `stored_states` states are in memory, and the next
    /// state adds up to two successors per process.
    fn exceeded_limit(&self, budget: &Budget, explored: u64, stored_states: usize) -> Option<Cause> {
        // B-tree nodes are at least half full, and the stack grows by doubling.
        let payload_bytes = (self.processes.len() + self.key_count) * size_of::<u32>();
        let state_bytes = 3 * size_of::<State>() + payload_bytes + access::ALLOCATION_BYTES;
        let bytes = (stored_states + 2 * self.processes.len() + 1) * state_bytes;
        let states = budget.limits.states;
        let too_many = (explored >= states).then_some(Cause::States(states));
        too_many.or_else(|| budget.out_of_memory(bytes)).or_else(|| budget.out_of_time())
    }
}

impl Sequential {
    /// Shrinks a counterexample by removing accesses that the violation does not need. A write is kept while any
    /// remaining access observes it.
    fn shrink<'h>(&self, accesses: &[Access<'h>]) -> Vec<Access<'h>> {
        let limits = Limits { states: self.limits.states.min(MAX_SHRINK_STATES), time: Duration::MAX, ..self.limits };
        let (budget, mut explored) = (Budget::start(limits), 0);
        let mut remaining = accesses.to_vec();
        for position in (0..accesses.len()).rev().filter(|_| accesses.len() <= MAX_ACCESSES_TO_SHRINK) {
            let entry = &remaining[position];
            let observes_entry = |other: &Access<'_>| {
                other.index != entry.index
                    && other.key == entry.key
                    && other.observed().is_some()
                    && other.observed() == entry.written_value()
            };
            if remaining.iter().any(observes_entry) {
                continue;
            }
            let mut candidate = remaining.clone();
            candidate.remove(position);
            if matches!(Search::new(&candidate, &self.initial).run(&budget, &mut explored), SearchResult::NoOrder(_)) {
                remaining = candidate;
            }
        }
        remaining
    }
}

impl Sequential {
    /// Checks a history that is too long for an exhaustive search. An error gives the reason that only a search can
    /// decide.
    fn check_long(&self, history: &History, budget: &Budget) -> Result<Verdict, Cause> {
        // Linearizability implies sequential consistency, and can be checked for histories of any length.
        let specification = RegisterSpec::new(self.initial.clone());
        let quick_limits = Limits { time: self.limits.time / 8, ..self.limits };
        let linearizable_verdict = Linearizable::new(specification).limits(quick_limits).check(history);
        if matches!(linearizable_verdict, Verdict::Valid { .. }) {
            return Ok(linearizable_verdict);
        }
        let (accesses, source) = match decode_with_sources(history, &self.initial, budget) {
            Ok(traced) => traced,
            Err(Verdict::Unknown(cause @ Cause::Undecided(_))) => return Err(cause),
            Err(verdict) => return Ok(verdict),
        };
        let mut order = CausalOrder::new(&accesses, source);
        if let Some(cause) = budget.out_of_memory(order.memory_bytes(1)) {
            return Ok(Verdict::Unknown(cause));
        }
        let edges = match total_order::infer_dependencies(&mut order, budget) {
            Ok(edges) => edges,
            Err(CheckError::Violation((pattern, at))) => {
                return Ok(Verdict::Invalid(vec![pattern_evidence(pattern, &at, &accesses)]));
            }
            Err(CheckError::Unknown(cause)) => return Ok(Verdict::Unknown(cause)),
        };
        let try_order =
            |time_of: &dyn Fn(usize) -> u64| total_order::greedy_order_is_valid(&order, &self.initial, &edges, time_of);
        let found_order = try_order(&|at| accesses[at].completion_index.unwrap_or(accesses[at].index))
            || try_order(&|at| accesses[at].index);
        let reason = "no violation was found, but neither was an order that explains every read; make each process read \
             more often, or check fewer operations at a time";
        Ok(if found_order { Verdict::VALID } else { Verdict::Unknown(Cause::Undecided(reason.to_owned())) })
    }
}

impl Checker for Sequential {
    fn name(&self) -> &'static str {
        "sequential"
    }

    fn check(&self, history: &History) -> Verdict {
        let budget = Budget::start(self.limits);
        let accesses = match decode_within_budget(history, &self.initial, &budget) {
            Ok(accesses) => accesses,
            Err(verdict) => return verdict,
        };
        let fast_result = (accesses.len() > LONG_HISTORY_THRESHOLD).then(|| self.check_long(history, &budget));
        let reason = match fast_result {
            Some(Ok(verdict)) => return verdict,
            Some(Err(reason)) => Some(reason),
            None => None,
        };
        match Search::new(&accesses, &self.initial).run(&budget, &mut 0) {
            SearchResult::LimitReached(cause) => Verdict::Unknown(match reason {
                Some(reason) => Cause::Undecided(format!(
                    "{cause}; long histories can normally be checked without a search, but {reason}"
                )),
                None => cause,
            }),
            SearchResult::OrderFound if accesses.iter().all(|access| access.observed().is_none()) => {
                Verdict::vacuous("nothing was read")
            }
            SearchResult::OrderFound => Verdict::VALID,
            SearchResult::NoOrder(blocked_ops) => {
                let counterexample = self.shrink(&accesses);
                let culprit =
                    counterexample.iter().map(|access| access.index).find(|index| blocked_ops.contains(index));
                Verdict::Invalid(vec![Evidence {
                    anomaly: "not-sequential".to_owned(),
                    summary: "no order of these operations both preserves each process's order and explains every read"
                        .to_owned(),
                    operations: counterexample.iter().map(|access| access.index).collect(),
                    steps: counterexample.iter().map(Access::describe).collect(),
                    culprit,
                    ..Evidence::default()
                }])
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::{anomalies, parse_history};
    use crate::history::random;
    use crate::registers::access::decode_accesses;

    fn check(lines: &str) -> String {
        anomalies(&Sequential::default(), lines)
    }

    const WRITES: &str = "1 invoke write 1\n1 ok write 1\n1 invoke write 2\n1 ok write 2\n";

    #[test]
    fn a_stale_read_is_sequential_and_a_read_that_goes_back_is_not() {
        assert_eq!(check(&format!("{WRITES}2 invoke read\n2 ok read 1\n2 invoke read\n2 ok read 2")), "valid");
        assert_eq!(check(&format!("{WRITES}2 invoke read\n2 ok read 2\n2 invoke read\n2 ok read 1")), "not-sequential");
    }

    #[test]
    fn long_histories_are_decided_by_the_linearizable_and_causal_checks() {
        let write = |at: usize| format!("{} invoke write {at}\n{} ok write {at}\n", at % 7, at % 7);
        let many_writes: String = (1..=2 * LONG_HISTORY_THRESHOLD).map(write).collect();
        assert_eq!(check(&format!("{many_writes}8 invoke read\n8 ok read {}", 2 * LONG_HISTORY_THRESHOLD)), "valid");
        let backward_reads = format!("{many_writes}8 invoke read\n8 ok read 8\n8 invoke read\n8 ok read 1");
        assert_eq!(check(&backward_reads), "WriteCORead");
    }

    #[test]
    fn an_unknown_verdict_mentions_repeated_values() {
        let write = |at: usize| format!("{} invoke write {}\n{} ok write {}\n", at % 7, at % 9, at % 7, at % 9);
        let many_writes: String = (1..=LONG_HISTORY_THRESHOLD).map(write).collect();
        let lines = format!("{many_writes}8 invoke read\n8 ok read 3\n9 invoke read\n9 ok read 4");
        let limited_checker =
            Sequential { limits: Limits { states: 10, ..Limits::default() }, ..Sequential::default() };
        let Verdict::Unknown(cause) = limited_checker.check(&parse_history(&lines)) else {
            panic!("ten states are enough to decide")
        };
        assert!(cause.to_string().contains("every written value to be unique"), "{cause}");
    }

    #[test]
    fn sequential_consistency_is_not_local() {
        let dekker = "1 invoke write x=1\n1 ok write x=1\n2 invoke write y=1\n2 ok write y=1\n\
            1 invoke read y=nil\n1 ok read y=nil\n2 invoke read x=nil\n2 ok read x=nil";
        assert_eq!(check(dekker), "not-sequential");
    }

    #[test]
    fn pending_writes_may_or_may_not_happen() {
        assert_eq!(check("1 invoke write 1\n1 info write 1\n2 invoke read\n2 ok read 1"), "valid");
        assert_eq!(check("1 invoke write 1\n1 info write 1\n2 invoke read\n2 ok read nil"), "valid");
        assert_eq!(check("1 invoke write 1\n1 fail write 1\n2 invoke read\n2 ok read 1"), "not-sequential");
        assert_eq!(check("1 invoke cas [5 1]\n1 info cas [5 1]\n2 invoke read\n2 ok read 1"), "not-sequential");
    }

    #[test]
    fn a_pending_write_may_take_effect_after_later_operations_of_its_process() {
        let late_write = "1 invoke write 1\n1 info write 1\n1 invoke read\n1 ok read nil\n1 invoke read\n1 ok read ";
        assert_eq!(check(&format!("{late_write}1")), "valid");
        assert_eq!(check(&format!("{late_write}1\n1 invoke read\n1 ok read nil")), "not-sequential");
    }

    #[test]
    fn respects_the_state_limit_and_minimizes_evidence() {
        let lines =
            format!("{WRITES}2 invoke read\n2 ok read 2\n2 invoke read\n2 ok read 1\n3 invoke read\n3 ok read 2");
        let limited_checker = Sequential { limits: Limits { states: 1, ..Limits::default() }, ..Sequential::default() };
        assert_eq!(anomalies(&limited_checker, &lines), "unknown");
        let Verdict::Invalid(evidence) = Sequential::default().check(&parse_history(&lines)) else {
            panic!("the value goes backward")
        };
        assert_eq!(evidence[0].operations, [0, 2, 4, 6]);
    }

    /// Returns whether any order that preserves process order is legal, by trying every such order.
    fn brute_force(accesses: &[Access<'_>], placed: u32, values: &BTreeMap<&Value, Value>) -> bool {
        let is_remaining = |at: &usize| placed >> at & 1 == 0;
        let can_go_next = |at: &usize| {
            !(0..*at).any(|first| is_remaining(&first) && accesses[first].incarnation == accesses[*at].incarnation)
        };
        (0..accesses.len()).filter(is_remaining).all(|at| accesses[at].is_pending())
            || (0..accesses.len()).filter(is_remaining).filter(can_go_next).any(|at| {
                let (access, placed) = (&accesses[at], placed | 1 << at);
                let mut next_values = values.clone();
                let current = values.get(access.key).cloned().unwrap_or_default();
                if let Some(new) = access.written_value() {
                    next_values.insert(access.key, new.clone());
                }
                (access.is_legal_in(&current) && brute_force(accesses, placed, &next_values))
                    || (access.is_pending() && brute_force(accesses, placed, values))
            })
    }

    #[test]
    fn agrees_with_brute_force_on_random_histories() {
        let mut counts = [0_u64; 2];
        for seed in 0..random::history_count() {
            let history = random::register_history(seed);
            let accesses = decode_accesses(&history, &Value::Nil).unwrap();
            let is_valid = brute_force(&accesses, 0, &BTreeMap::new());
            let verdict = Sequential::default().check(&history);
            let describe_all = || accesses.iter().map(Access::describe).collect::<Vec<_>>().join("\n");
            assert_eq!(verdict.is_invalid(), !is_valid, "seed {seed}: {verdict:?}\n{}", describe_all());
            assert!(!matches!(verdict, Verdict::Unknown(_)), "seed {seed}: {verdict:?}");
            counts[usize::from(is_valid)] += 1;
        }
        println!("(violated, satisfied): {counts:?}");
        assert!(random::history_count() < 20_000 || counts.iter().all(|count| *count > 100));
    }
}
