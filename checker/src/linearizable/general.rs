//! The general engine: a depth-first search for a legal order (Wing & Gong 1993), with the memoization of Lowe 2017.
//!
//! A configuration is the set of calls linearized so far, plus the resulting model state. At any point in the history,
//! all calls that have returned are linearized, and no call that is invoked later is. A configuration therefore needs
//! no bit set over the whole history. It is stored as the highest linearized call, the few lower calls that are not
//! linearized, the linearized pending calls, and the state.
//!
//! Three rules prune the search without changing its result:
//!
//! * A read-only call is linearized as soon as it is legal.
//! * Equal pending calls are linearized oldest first.
//! * A pending call that would not change the state is never linearized.
//!
//! The search uses an explicit stack instead of recursion.

use super::ties;
use super::visited::{StateTable, VisitedSet};
use crate::Cause;
use crate::hash::HashMap;
use crate::history::to_u32;
use crate::limits::Budget;
use crate::models::{Call, Calls, Model};

/// The result of a search for a legal order.
#[derive(Clone, Debug)]
pub(crate) enum SearchResult<M> {
    /// A legal order exists.
    Linearizable,
    /// No legal order exists.
    NotLinearizable(DeadEnd<M>),
    /// The search reached a resource limit.
    Unknown(Cause),
}

/// The furthest point in the history that a failed search reached.
#[derive(Clone, Debug)]
pub(crate) struct DeadEnd<M> {
    /// The position of the first call whose result no order can explain.
    pub(crate) culprit: usize,
    /// The model states in which the culprit could have taken effect, up to `MAX_REPORTED_STATES` of them.
    pub(crate) states: Vec<M>,
}

/// Searches for a legal order of `calls`, which must be sorted by invocation time. Pending calls that are marked in
/// `is_skippable` are skipped.
pub(crate) fn search<M: Model>(
    initial: &M,
    calls: &Calls<M>,
    is_skippable: &[bool],
    budget: &Budget,
) -> SearchResult<M> {
    search_with_effort_limit(initial, calls, is_skippable, budget, &mut u64::MAX.clone())
}

/// Like [`search`], but limits the work to `remaining_effort` units and subtracts the units used from
/// `remaining_effort`. Unlike a timeout, this limit gives the same result on every machine.
pub(crate) fn search_with_effort_limit<M: Model>(
    initial: &M,
    calls: &Calls<M>,
    is_skippable: &[bool],
    budget: &Budget,
    remaining_effort: &mut u64,
) -> SearchResult<M> {
    let completed_calls = positions_where(calls.len(), |i| !calls[i].is_pending());
    let pending_calls = positions_where(calls.len(), |i| calls[i].is_pending() && !is_skippable[i]);
    let mut search = Search::new(initial, calls, completed_calls, pending_calls);
    let result = search.run(budget, *remaining_effort);
    *remaining_effort = remaining_effort.saturating_sub(search.effort_spent);
    result
}

/// Returns the number of bytes that a search over `call_count` calls needs before its first step, including the calls
/// themselves.
pub(crate) fn min_memory_bytes<M: Model>(call_count: usize) -> usize {
    // Each call needs four `u32` entries (`completed_calls` or `pending_calls`, `prev_equal_pending`, `next` and
    // `prev`) and room on a stack that grows by doubling.
    let overhead_per_call = 4 * size_of::<u32>() + 3 * size_of::<Frame>();
    call_count * (size_of::<Call<M::Op, M::Ret>>() + overhead_per_call)
}

fn positions_where(len: usize, predicate: impl Fn(usize) -> bool) -> Vec<u32> {
    (0..len).filter(|&i| predicate(i)).map(to_u32).collect()
}

const NONE: u32 = u32::MAX;
const MAX_REPORTED_STATES: usize = 16;
/// The effort charged for looking up a configuration. Examining a call costs 1.
const LOOKUP_COST: u64 = 20;

/// A linearized call, with the previous values that backtracking must restore.
struct Frame {
    /// The call's index in `completed_calls`. Pending calls are numbered after the list's sentinel.
    index: u32,
    state_id: u32,
    high_water_mark: u32,
    /// Whether the call is a legal read. Backtracking does not need to try alternatives to such a read.
    is_forced_read: bool,
}

struct Search<'c, M: Model> {
    calls: &'c Calls<M>,
    /// The positions in `calls` of the calls that returned.
    completed_calls: Vec<u32>,
    /// The positions in `calls` of the calls that never returned, excluding the skippable calls.
    pending_calls: Vec<u32>,
    /// For each pending call, the closest earlier pending call with an equal operation, or `NONE`.
    prev_equal_pending: Vec<u32>,
    /// For each position in `calls`, the position of a call that precedes it only by its process, or `NONE`. Empty if no
    /// call has such a predecessor.
    tied_predecessors: Vec<u32>,
    /// Whether the call at each position is linearized. Empty if `tied_predecessors` is.
    is_linearized: Vec<bool>,
    /// A bit set of the pending calls that are linearized.
    linearized_pending_bits: Vec<u32>,
    /// A circular doubly linked list of the completed calls that are not yet linearized. The sentinel has index
    /// `completed_calls.len()`.
    next: Vec<u32>,
    prev: Vec<u32>,
    states: StateTable<M>,
    visited: VisitedSet,
    stack: Vec<Frame>,
    state_id: u32,
    /// One more than the highest index of a linearized completed call.
    high_water_mark: u32,
    /// The earliest return time of any call that is not yet linearized. A call invoked after this time cannot be
    /// linearized next.
    earliest_return_time: u64,
    /// A reusable buffer for the encoded current configuration.
    config_key: Vec<u32>,
    /// The greatest value of `earliest_return_time` that the search has reached.
    furthest_return_time: u64,
    /// The IDs of the states in which the search reached `furthest_return_time`.
    furthest_states: Vec<u32>,
    /// The effort used so far: calls examined, plus words written for configurations and states.
    effort_spent: u64,
    /// The value of `effort_spent` at which the clock is checked next.
    next_time_check: u64,
}

impl<'c, M: Model> Search<'c, M> {
    fn new(initial: &M, calls: &'c Calls<M>, completed_calls: Vec<u32>, pending_calls: Vec<u32>) -> Search<'c, M> {
        let sentinel = to_u32(completed_calls.len());
        let ties = ties::among(calls);
        let mut tied_predecessors = vec![NONE; if ties.is_empty() { 0 } else { calls.len() }];
        for [predecessor, position] in ties {
            tied_predecessors[position as usize] = predecessor;
        }

        // Equal calls are only interchangeable if they wait for the same predecessor.
        let mut last_by_op: HashMap<(&M::Op, Option<u32>), u32> = HashMap::default();
        let identity = |position: usize| (&calls[position].op, tied_predecessors.get(position).copied());
        let prev_equal_pending = (0..to_u32(pending_calls.len()))
            .map(|p| last_by_op.insert(identity(pending_calls[p as usize] as usize), p).unwrap_or(NONE))
            .collect();
        Search {
            calls,
            prev_equal_pending,
            is_linearized: vec![false; tied_predecessors.len()],
            tied_predecessors,
            linearized_pending_bits: vec![0; pending_calls.len().div_ceil(32)],
            next: (1..=sentinel).chain([0]).collect(),
            prev: [sentinel].into_iter().chain(0..sentinel).collect(),
            completed_calls,
            pending_calls,
            states: StateTable::new(initial.clone()),
            visited: VisitedSet::with_overhead(min_memory_bytes::<M>(calls.len())),
            stack: Vec::new(),
            state_id: 0,
            high_water_mark: 0,
            earliest_return_time: 0,
            config_key: Vec::new(),
            furthest_return_time: 0,
            furthest_states: Vec::new(),
            effort_spent: calls.len() as u64,
            next_time_check: 0,
        }
    }

    fn sentinel(&self) -> u32 {
        to_u32(self.completed_calls.len())
    }

    fn position_of(&self, index: u32) -> usize {
        let index = index as usize;
        let position = if index < self.completed_calls.len() {
            self.completed_calls[index]
        } else {
            self.pending_calls[index - self.completed_calls.len() - 1]
        };
        position as usize
    }

    fn call_at(&self, index: u32) -> &'c Call<M::Op, M::Ret> {
        &self.calls[self.position_of(index)]
    }

    /// Returns the state after a call, if the call is legal and waits for no earlier call of its process.
    fn step(&self, index: u32, ret: Option<&M::Ret>) -> Option<M> {
        let position = self.position_of(index);
        let predecessor = self.tied_predecessors.get(position).filter(|predecessor| **predecessor != NONE);
        if predecessor.is_some_and(|predecessor| !self.is_linearized[*predecessor as usize]) {
            return None;
        }
        self.states.get(self.state_id).step(&self.calls[position].op, ret)
    }

    fn set_linearized(&mut self, index: u32, is_linearized: bool) {
        if !self.is_linearized.is_empty() {
            let position = self.position_of(index);
            self.is_linearized[position] = is_linearized;
        }
    }

    fn run(&mut self, budget: &Budget, effort_limit: u64) -> SearchResult<M> {
        loop {
            self.linearize_reads();
            if self.next[self.sentinel() as usize] == self.sentinel() {
                return SearchResult::Linearizable;
            }
            self.record_progress();
            self.encode_config_key();
            let mut resume_after = match self.visited.insert(&self.config_key, &self.states, &budget.limits) {
                Ok(is_new) => is_new.then(|| self.sentinel()),
                Err(cause) => return SearchResult::Unknown(cause),
            };
            loop {
                if let Some(cause) = self.exceeded_limit(budget, effort_limit) {
                    return SearchResult::Unknown(cause);
                }
                if let Some(resume_after) = resume_after
                    && self.linearize_next_call(resume_after)
                {
                    break;
                }
                match self.backtrack() {
                    Some(index) => resume_after = Some(index),
                    None => return self.failure_result(),
                }
            }
        }
    }

    /// Returns the cause if the search has run out of time or effort.
    fn exceeded_limit(&mut self, budget: &Budget, effort_limit: u64) -> Option<Cause> {
        /// The effort between two checks of the clock.
        const TIME_CHECK_INTERVAL: u64 = 10_000;
        if self.effort_spent > effort_limit {
            return Some(Cause::States(budget.limits.states));
        }
        if self.effort_spent < self.next_time_check {
            return None;
        }
        self.next_time_check = self.effort_spent + TIME_CHECK_INTERVAL;
        budget.check_deadline().err()
    }

    /// Linearizes every read that is legal in the current state, and updates `earliest_return_time`.
    fn linearize_reads(&mut self) {
        self.earliest_return_time = u64::MAX;
        let mut index = self.next[self.sentinel() as usize];
        while index != self.sentinel() {
            let call = self.call_at(index);
            if call.call > self.earliest_return_time {
                break;
            }
            self.effort_spent += 1;
            let next = self.next[index as usize];
            let ret = call.ret_value.as_ref();
            if M::is_read(&call.op, ret) && self.step(index, ret).is_some() {
                self.linearize(index, self.state_id, true);
            } else {
                self.earliest_return_time = self.earliest_return_time.min(call.ret);
            }
            index = next;
        }
    }

    /// Linearizes the first legal call whose index follows `resume_after`. Pass the sentinel to start from the
    /// beginning. Returns `false` if there is no such call.
    fn linearize_next_call(&mut self, resume_after: u32) -> bool {
        let sentinel = self.sentinel();
        if resume_after <= sentinel {
            let mut index = self.next[resume_after as usize];
            while index != sentinel && self.call_at(index).call <= self.earliest_return_time {
                let call = self.call_at(index);
                let ret = call.ret_value.as_ref();
                self.effort_spent += 1;
                if !M::is_read(&call.op, ret)
                    && let Some(state) = self.step(index, ret)
                {
                    let state = self.intern_state(state);
                    self.linearize(index, state, false);
                    return true;
                }
                index = self.next[index as usize];
            }
        }
        let first_pending = resume_after.saturating_sub(sentinel);
        for pending_index in first_pending..to_u32(self.pending_calls.len()) {
            let call = self.call_at(sentinel + 1 + pending_index);
            if call.call > self.earliest_return_time {
                break;
            }
            self.effort_spent += 1;
            let prev_equal = self.prev_equal_pending[pending_index as usize];
            if self.is_pending_linearized(pending_index)
                || (prev_equal != NONE && !self.is_pending_linearized(prev_equal))
            {
                continue;
            }
            let Some(state) = self.step(sentinel + 1 + pending_index, None) else { continue };
            let state = self.intern_state(state);
            if state != self.state_id {
                self.linearize(sentinel + 1 + pending_index, state, false);
                return true;
            }
        }
        false
    }

    fn intern_state(&mut self, state: M) -> u32 {
        let bytes = state.size_bytes();
        self.effort_spent += bytes as u64 / 8;
        self.states.intern(state, bytes)
    }

    fn is_pending_linearized(&self, pending_index: u32) -> bool {
        self.linearized_pending_bits[pending_index as usize / 32] >> (pending_index % 32) & 1 == 1
    }

    fn linearize(&mut self, index: u32, state: u32, is_forced_read: bool) {
        self.stack.push(Frame {
            index,
            state_id: self.state_id,
            high_water_mark: self.high_water_mark,
            is_forced_read,
        });
        self.state_id = state;
        self.set_linearized(index, true);
        if index > self.sentinel() {
            self.toggle_pending(index);
            return;
        }
        self.high_water_mark = self.high_water_mark.max(index + 1);
        let (prev, next) = (self.prev[index as usize], self.next[index as usize]);
        self.next[prev as usize] = next;
        self.prev[next as usize] = prev;
    }

    fn toggle_pending(&mut self, index: u32) {
        let pending_index = index - self.sentinel() - 1;
        self.linearized_pending_bits[pending_index as usize / 32] ^= 1 << (pending_index % 32);
    }

    /// Undoes the last call that had alternatives, and the reads linearized after it. Returns the index of that call,
    /// or `None` if the search is exhausted.
    fn backtrack(&mut self) -> Option<u32> {
        loop {
            let Frame { index, state_id: state, high_water_mark, is_forced_read } = self.stack.pop()?;
            (self.state_id, self.high_water_mark) = (state, high_water_mark);
            self.set_linearized(index, false);
            if index > self.sentinel() {
                self.toggle_pending(index);
            } else {
                let (prev, next) = (self.prev[index as usize], self.next[index as usize]);
                self.next[prev as usize] = index;
                self.prev[next as usize] = index;
            }
            if !is_forced_read {
                self.update_earliest_return_time();
                return Some(index);
            }
        }
    }

    fn update_earliest_return_time(&mut self) {
        self.earliest_return_time = u64::MAX;
        let mut index = self.next[self.sentinel() as usize];
        while index != self.sentinel() && self.call_at(index).call <= self.earliest_return_time {
            self.effort_spent += 1;
            self.earliest_return_time = self.earliest_return_time.min(self.call_at(index).ret);
            index = self.next[index as usize];
        }
    }

    fn encode_config_key(&mut self) {
        self.config_key.clear();
        self.config_key.extend([self.state_id, self.high_water_mark]);
        let mut index = self.next[self.sentinel() as usize];
        while index < self.high_water_mark {
            self.config_key.push(self.high_water_mark - index);
            index = self.next[index as usize];
        }
        // Distances are never zero, so a zero separates them from the bit set that follows.
        self.config_key.push(0);
        self.config_key.extend_from_slice(&self.linearized_pending_bits);
        self.effort_spent += LOOKUP_COST + self.config_key.len() as u64;
    }

    fn record_progress(&mut self) {
        if self.earliest_return_time > self.furthest_return_time {
            self.furthest_return_time = self.earliest_return_time;
            self.furthest_states.clear();
        }
        if self.earliest_return_time == self.furthest_return_time
            && self.furthest_states.len() < MAX_REPORTED_STATES
            && !self.furthest_states.contains(&self.state_id)
        {
            self.furthest_states.push(self.state_id);
        }
    }

    fn failure_result(&self) -> SearchResult<M> {
        let culprit = self.completed_calls.iter().find(|&&i| self.calls[i as usize].ret == self.furthest_return_time);
        let culprit = *culprit.expect("the horizon is the return of a completed call") as usize;
        SearchResult::NotLinearizable(DeadEnd {
            culprit,
            states: self.furthest_states.iter().map(|&state| self.states.get(state).clone()).collect(),
        })
    }
}
