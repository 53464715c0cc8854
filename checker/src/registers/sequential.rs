//! Checks sequential consistency (Lamport 1979). Some total order of all operations must preserve each process's order,
//! and every read must return the last write to its key.
//!
//! The problem is NP-hard. The checker uses a memoized search and returns an unknown verdict if it exceeds its budget.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::history::to_u32;
use crate::limits::{Budget, Limits};
use crate::linearizable::Linearizable;
use crate::models::RegisterSpec;
use crate::registers::access::{self, Access};
use crate::registers::happens_before::{check_order, decode_with_sources, decode_within_budget};
use crate::registers::total_order;
use crate::{Cause, Checker, Evidence, History, Value, Verdict};

/// The maximum number of accesses for which the evidence is minimized.
const MAX_ACCESSES_TO_SHRINK: usize = 60;
/// The total number of states that minimization may explore. Unlike a timeout, this limit is the same on every machine.
const MAX_SHRINK_STATES: u64 = 100_000;

/// Histories with at most this many accesses go directly to the exhaustive search.
const SHORT_HISTORY_THRESHOLD: usize = 60;
/// Histories with more accesses are searched only if their causal order does not decide.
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
}

/// An access, with the IDs of its key and its written value.
struct InternedAccess<'a, 'h> {
    access: &'a Access<'h>,
    key_id: usize,
    written_id: Option<u32>,
}

struct Search<'a, 'h> {
    accesses_by_process: Vec<Vec<InternedAccess<'a, 'h>>>,
    key_count: usize,
    /// The values, indexed by ID. The initial value has ID 0.
    values: Vec<&'a Value>,
}

impl<'a, 'h> Search<'a, 'h> {
    fn new(accesses: &'a [Access<'h>], initial: &'a Value) -> Search<'a, 'h> {
        let mut key_ids: BTreeMap<&Value, usize> = BTreeMap::new();
        let (mut values, mut value_ids) = (vec![initial], BTreeMap::from([(initial, 0)]));
        let mut processes: BTreeMap<usize, Vec<InternedAccess<'_, '_>>> = BTreeMap::new();
        for access in accesses {
            let next_id = key_ids.len();
            let key_id = *key_ids.entry(access.key).or_insert(next_id);
            let written_id = access.written_value().map(|value| {
                *value_ids.entry(value).or_insert_with(|| {
                    values.push(value);
                    to_u32(values.len() - 1)
                })
            });
            processes.entry(access.incarnation).or_default().push(InternedAccess { access, key_id, written_id });
        }
        Search { accesses_by_process: processes.into_values().collect(), key_count: key_ids.len(), values }
    }

    fn next_access(&self, state: &State, process: usize) -> Option<&InternedAccess<'a, 'h>> {
        self.accesses_by_process[process].get(state[process] as usize)
    }

    fn is_legal(&self, state: &State, next: &InternedAccess<'_, '_>) -> bool {
        next.access.is_legal_in(self.values[state[self.accesses_by_process.len() + next.key_id] as usize])
    }

    /// Applies every read that is legal in `state`. A read changes nothing, so delaying it never helps.
    fn apply_reads(&self, state: &mut State) {
        for process in 0..self.accesses_by_process.len() {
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
        for process in 0..self.accesses_by_process.len() {
            let Some(interned_access) = self.next_access(state, process) else { continue };
            let mut next_state = state.clone();
            next_state[process] += 1;
            if interned_access.access.is_pending() {
                candidates.push((interned_access.access.index, next_state.clone()));
            }
            if let (true, Some(written_id)) = (self.is_legal(state, interned_access), interned_access.written_id) {
                next_state[self.accesses_by_process.len() + interned_access.key_id] = written_id;
                candidates.push((interned_access.access.index, next_state));
            }
        }
        crate::sort::by_key(&mut candidates, |(index, _)| std::cmp::Reverse(*index));
        candidates.into_iter().map(|(_, state)| state).collect()
    }

    /// Returns whether only pending accesses remain. Pending accesses need not take effect.
    fn is_done(&self, state: &State) -> bool {
        self.accesses_by_process.iter().zip(state).all(|(process_accesses, &progress)| {
            process_accesses[progress as usize..].iter().all(|entry| entry.access.is_pending())
        })
    }

    /// Runs the search, and adds the number of visited states to `explored_count`.
    fn run(&self, budget: &Budget, explored_count: &mut u64) -> Result<SearchResult, Cause> {
        let mut stack = vec![vec![0; self.accesses_by_process.len() + self.key_count].into_boxed_slice()];
        let (mut visited_states, mut max_depth, mut blocked_ops) = (BTreeSet::new(), 0, Vec::new());
        while let Some(mut state) = stack.pop() {
            self.apply_reads(&mut state);
            if visited_states.contains(&state) {
                continue;
            }
            if self.is_done(&state) {
                return Ok(SearchResult::OrderFound);
            }
            self.check_limits(budget, *explored_count, visited_states.len() + stack.len())?;
            let depth = state[..self.accesses_by_process.len()].iter().sum::<u32>() + 1;
            if depth > max_depth {
                max_depth = depth;
                let next_accesses =
                    (0..self.accesses_by_process.len()).filter_map(|process| self.next_access(&state, process));
                blocked_ops = next_accesses.map(|entry| entry.access.index).collect();
            }
            stack.extend(self.successors(&state));
            visited_states.insert(state);
            *explored_count += 1;
        }
        Ok(SearchResult::NoOrder(blocked_ops))
    }

    /// Returns an error if the next state would exceed a limit. `stored_states` states are in memory, and the next
    /// state adds up to two successors per process.
    fn check_limits(&self, budget: &Budget, explored_count: u64, stored_states: usize) -> Result<(), Cause> {
        // B-tree nodes are at least half full, and the stack grows by doubling.
        let payload_bytes = (self.accesses_by_process.len() + self.key_count) * size_of::<u32>();
        let state_bytes = 3 * size_of::<State>() + payload_bytes + access::ALLOCATION_BYTES;
        let bytes = (stored_states + 2 * self.accesses_by_process.len() + 1) * state_bytes;
        if explored_count >= budget.limits.states {
            return Err(Cause::States(budget.limits.states));
        }
        budget.check_memory(bytes)?;
        budget.check_deadline()
    }
}

impl Sequential {
    /// Shrinks a counterexample by removing accesses that the violation does not need. A write is kept while any
    /// remaining access observes it.
    fn shrink<'h>(&self, accesses: &[Access<'h>]) -> Vec<Access<'h>> {
        let limits = Limits { states: self.limits.states.min(MAX_SHRINK_STATES), time: Duration::MAX, ..self.limits };
        let (budget, mut explored_count) = (Budget::start(limits), 0);
        let mut kept_accesses = accesses.to_vec();
        for position in (0..accesses.len()).rev().filter(|_| accesses.len() <= MAX_ACCESSES_TO_SHRINK) {
            let access = &kept_accesses[position];
            let observes_access = |other: &Access<'_>| {
                other.index != access.index
                    && other.key == access.key
                    && other.observed_value().is_some()
                    && other.observed_value() == access.written_value()
            };
            if kept_accesses.iter().any(observes_access) {
                continue;
            }
            let mut candidate = kept_accesses.clone();
            candidate.remove(position);
            if matches!(
                Search::new(&candidate, &self.initial).run(&budget, &mut explored_count),
                Ok(SearchResult::NoOrder(_))
            ) {
                kept_accesses = candidate;
            }
        }
        kept_accesses
    }

    /// Returns a pass if the history is linearizable, which implies sequential consistency and is fast to check.
    fn pass_if_linearizable(&self, history: &History) -> Option<Verdict> {
        let specification = RegisterSpec::new(self.initial.clone());
        let quick_limits = Limits { time: self.limits.time / 8, ..self.limits };
        let verdict = Linearizable::new(specification).limits(quick_limits).check(history);
        matches!(verdict, Verdict::Valid { .. }).then_some(verdict)
    }

    /// Checks a history that is too long for an exhaustive search. An error gives the reason that only a search can
    /// decide.
    fn check_long_history(&self, history: &History, budget: &Budget) -> Result<Verdict, Cause> {
        let (accesses, source_writes) = match decode_with_sources(history, &self.initial, budget) {
            Ok(decoded) => decoded,
            Err(Verdict::Unknown(cause @ Cause::Undecided(_))) => return Err(cause),
            Err(verdict) => return Ok(verdict),
        };
        Ok(check_order(&accesses, source_writes, 1, budget, |order| {
            let edges = total_order::infer_dependencies(order, budget)?;
            let try_order = |time_of: &dyn Fn(usize) -> u64| {
                total_order::greedy_order_is_valid(order, &self.initial, &edges, time_of)
            };
            let found_order =
                try_order(&|position| accesses[position].completion_index.unwrap_or(accesses[position].index))
                    || try_order(&|position| accesses[position].index);
            let reason = "no violation was found, but neither was an order that explains every read; make each process read \
                 more often, or check fewer operations at a time";
            Ok(if found_order { Verdict::VALID } else { Verdict::undecided(reason) })
        }))
    }
}

impl Checker for Sequential {
    fn name(&self) -> &'static str {
        "sequential"
    }

    fn set_limits(&mut self, limits: Limits) -> bool {
        self.limits = limits;
        true
    }

    fn check(&self, history: &History) -> Verdict {
        let budget = Budget::start(self.limits);
        let accesses = try_verdict!(decode_within_budget(history, &self.initial, &budget));
        if accesses.len() > SHORT_HISTORY_THRESHOLD
            && let Some(verdict) = self.pass_if_linearizable(history)
        {
            return verdict;
        }

        let fast_result = (accesses.len() > LONG_HISTORY_THRESHOLD).then(|| self.check_long_history(history, &budget));
        let reason = match fast_result {
            Some(Ok(verdict)) => return verdict,
            Some(Err(reason)) => Some(reason),
            None => None,
        };
        match Search::new(&accesses, &self.initial).run(&budget, &mut 0) {
            Err(cause) => Verdict::Unknown(match reason {
                Some(reason) => {
                    Cause::Undecided(format!("{cause}; the faster method for long histories does not apply: {reason}"))
                }
                None => cause,
            }),
            Ok(SearchResult::OrderFound) => access::pass_verdict(&accesses),
            Ok(SearchResult::NoOrder(blocked_ops)) => {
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
    use crate::history::notation::{check_and_summarize, parse_history};
    use crate::history::random;
    use crate::registers::access::decode_accesses;

    fn check(lines: &str) -> String {
        check_and_summarize(&Sequential::default(), lines)
    }

    const WRITES: &str = "1 invoke write 1\n1 ok write 1\n1 invoke write 2\n1 ok write 2\n";

    #[test]
    fn allows_stale_reads_but_rejects_nonmonotonic_reads() {
        assert_eq!(check(&format!("{WRITES}2 invoke read\n2 ok read 1\n2 invoke read\n2 ok read 2")), "valid");
        assert_eq!(check(&format!("{WRITES}2 invoke read\n2 ok read 2\n2 invoke read\n2 ok read 1")), "not-sequential");
    }

    #[test]
    fn long_histories_are_decided_by_the_linearizable_and_causal_checks() {
        let write_lines =
            |value: usize| format!("{} invoke write {value}\n{} ok write {value}\n", value % 7, value % 7);
        let many_writes: String = (1..=2 * LONG_HISTORY_THRESHOLD).map(write_lines).collect();
        assert_eq!(check(&format!("{many_writes}8 invoke read\n8 ok read {}", 2 * LONG_HISTORY_THRESHOLD)), "valid");
        let backward_reads = format!("{many_writes}8 invoke read\n8 ok read 8\n8 invoke read\n8 ok read 1");
        assert_eq!(check(&backward_reads), "WriteCORead");
    }

    #[test]
    fn a_linearizable_history_of_medium_length_needs_no_search() {
        let write_and_read = |value: usize| {
            let (writer, reader) = (value % 7, 7 + value % 5);
            format!(
                "{writer} invoke write {value}\n{writer} ok write {value}\n{reader} invoke read\n{reader} ok read {value}\n"
            )
        };
        let lines: String = (1..=100).map(write_and_read).collect();

        let limited_checker =
            Sequential { limits: Limits { states: 10, ..Limits::default() }, ..Sequential::default() };
        assert_eq!(check_and_summarize(&limited_checker, &lines), "valid");
    }

    #[test]
    fn an_unknown_verdict_mentions_repeated_values() {
        let write_lines =
            |index: usize| format!("{} invoke write {}\n{} ok write {}\n", index % 7, index % 9, index % 7, index % 9);
        let many_writes: String = (1..=LONG_HISTORY_THRESHOLD).map(write_lines).collect();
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
        let store_buffering_history = "1 invoke write x=1\n1 ok write x=1\n2 invoke write y=1\n2 ok write y=1\n\
            1 invoke read y=nil\n1 ok read y=nil\n2 invoke read x=nil\n2 ok read x=nil";
        assert_eq!(check(store_buffering_history), "not-sequential");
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
        assert_eq!(check_and_summarize(&limited_checker, &lines), "unknown");
        let Verdict::Invalid(evidence) = Sequential::default().check(&parse_history(&lines)) else {
            panic!("the value goes backward")
        };
        assert_eq!(evidence[0].operations, [0, 2, 4, 6]);
    }

    /// Returns whether any order that preserves process order is legal, by trying every such order.
    fn has_legal_order(accesses: &[Access<'_>], placed_mask: u32, values: &BTreeMap<&Value, Value>) -> bool {
        let is_remaining = |position: &usize| placed_mask >> position & 1 == 0;
        let can_go_next = |position: &usize| {
            !(0..*position)
                .any(|first| is_remaining(&first) && accesses[first].incarnation == accesses[*position].incarnation)
        };
        (0..accesses.len()).filter(is_remaining).all(|position| accesses[position].is_pending())
            || (0..accesses.len()).filter(is_remaining).filter(can_go_next).any(|position| {
                let (access, placed_mask) = (&accesses[position], placed_mask | 1 << position);
                let mut next_values = values.clone();
                let current = values.get(access.key).cloned().unwrap_or_default();
                if let Some(new) = access.written_value() {
                    next_values.insert(access.key, new.clone());
                }
                (access.is_legal_in(&current) && has_legal_order(accesses, placed_mask, &next_values))
                    || (access.is_pending() && has_legal_order(accesses, placed_mask, values))
            })
    }

    #[test]
    fn agrees_with_brute_force_on_random_histories() {
        let mut verdict_counts = [0_u64; 2];
        for seed in 0..random::history_count() {
            let history = random::register_history(seed);
            let accesses = decode_accesses(&history, &Value::Nil).unwrap();
            let is_valid = has_legal_order(&accesses, 0, &BTreeMap::new());
            let verdict = Sequential::default().check(&history);
            let describe_all = || accesses.iter().map(Access::describe).collect::<Vec<_>>().join("\n");
            assert_eq!(verdict.is_invalid(), !is_valid, "seed {seed}: {verdict:?}\n{}", describe_all());
            assert!(!matches!(verdict, Verdict::Unknown(_)), "seed {seed}: {verdict:?}");
            verdict_counts[usize::from(is_valid)] += 1;
        }
        println!("(violated, satisfied): {verdict_counts:?}");
        assert!(random::history_count() < 20_000 || verdict_counts.iter().all(|count| *count > 100));
    }
}
