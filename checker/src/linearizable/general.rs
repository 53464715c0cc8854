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

use hashbrown::HashMap;

use super::index::to_u32;
use super::seen::{InsertResult, States, VisitedSet};
use crate::Cause;
use crate::hash::BuildWordHasher;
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
/// `skippable` are skipped.
pub(crate) fn search<M: Model>(initial: &M, calls: &Calls<M>, skippable: &[bool], budget: &Budget) -> SearchResult<M> {
    search_with_effort_limit(initial, calls, skippable, budget, &mut u64::MAX.clone())
}

/// Like [`search`], but limits the work to `effort` units and subtracts the units used from `effort`. Unlike a timeout,
/// this limit gives the same result on every machine.
pub(crate) fn search_with_effort_limit<M: Model>(
    initial: &M,
    calls: &Calls<M>,
    skippable: &[bool],
    budget: &Budget,
    effort: &mut u64,
) -> SearchResult<M> {
    let completed: Vec<u32> = positions_where(calls.len(), |i| !calls[i].is_pending());
    let pending: Vec<u32> = positions_where(calls.len(), |i| calls[i].is_pending() && !skippable[i]);
    let mut search = Search::new(initial, calls, completed, pending);
    let result = search.run(budget, *effort);
    *effort = effort.saturating_sub(search.effort_spent);
    result
}

/// Returns the number of bytes that a search over `calls` calls needs before its first step, including the calls
/// themselves.
pub(crate) fn min_memory_bytes<M: Model>(calls: usize) -> usize {
    // Each call needs four `u32` entries (`completed` or `pending`, `prev_equal`, `next` and `prev`) and room on a
    // stack that grows by doubling.
    let overhead_per_call = 4 * size_of::<u32>() + 3 * size_of::<Frame>();
    calls * (size_of::<Call<M::Op, M::Ret>>() + overhead_per_call)
}

fn positions_where(len: usize, keep: impl Fn(usize) -> bool) -> Vec<u32> {
    (0..len).filter(|&i| keep(i)).map(to_u32).collect()
}

const NONE: u32 = u32::MAX;
const MAX_REPORTED_STATES: usize = 16;
/// The effort charged for looking up a configuration. Examining a call costs 1.
const LOOKUP_COST: u64 = 20;

/// A linearized call, with the previous values that backtracking must restore.
struct Frame {
    /// The call's index in `completed`. Pending calls are numbered after the list's anchor.
    index: u32,
    state: u32,
    high_water: u32,
    /// Whether the call is a legal read. Backtracking does not need to try alternatives to such a read.
    forced: bool,
}

struct Search<'c, M: Model> {
    calls: &'c Calls<M>,
    completed: Vec<u32>,
    pending: Vec<u32>,
    /// For each pending call, the closest earlier pending call with an equal operation, or `NONE`.
    prev_equal: Vec<u32>,
    pending_linearized: Vec<u32>,
    /// A circular doubly linked list of the completed calls that are not yet linearized. The anchor (sentinel) has
    /// index `completed.len()`.
    next: Vec<u32>,
    prev: Vec<u32>,
    states: States<M>,
    seen: VisitedSet,
    stack: Vec<Frame>,
    state: u32,
    /// One more than the highest index of a linearized completed call.
    high_water: u32,
    /// The earliest return time of any call that is not yet linearized. A call invoked after this time cannot be
    /// linearized next.
    horizon: u64,
    key: Vec<u32>,
    furthest_horizon: u64,
    furthest_states: Vec<u32>,
    /// The effort used so far: calls examined, plus words written for configurations and states.
    effort_spent: u64,
    next_time_check: u64,
}

impl<'c, M: Model> Search<'c, M> {
    fn new(initial: &M, calls: &'c Calls<M>, completed: Vec<u32>, pending: Vec<u32>) -> Search<'c, M> {
        let anchor = to_u32(completed.len());
        let mut last_by_op: HashMap<&M::Op, u32, BuildWordHasher> = HashMap::default();
        let prev_equal = (0..to_u32(pending.len()))
            .map(|p| last_by_op.insert(&calls[pending[p as usize] as usize].op, p).unwrap_or(NONE))
            .collect();
        Search {
            calls,
            prev_equal,
            pending_linearized: vec![0; pending.len().div_ceil(32)],
            next: (1..=anchor).chain([0]).collect(),
            prev: [anchor].into_iter().chain(0..anchor).collect(),
            completed,
            pending,
            states: States::new(initial.clone()),
            seen: VisitedSet::with_overhead(min_memory_bytes::<M>(calls.len())),
            stack: Vec::new(),
            state: 0,
            high_water: 0,
            horizon: 0,
            key: Vec::new(),
            furthest_horizon: 0,
            furthest_states: Vec::new(),
            effort_spent: calls.len() as u64,
            next_time_check: 0,
        }
    }

    fn anchor(&self) -> u32 {
        to_u32(self.completed.len())
    }

    fn call(&self, index: u32) -> &'c Call<M::Op, M::Ret> {
        let index = index as usize;
        let position = if index < self.completed.len() {
            self.completed[index]
        } else {
            self.pending[index - self.completed.len() - 1]
        };
        &self.calls[position as usize]
    }

    fn run(&mut self, budget: &Budget, effort: u64) -> SearchResult<M> {
        loop {
            self.linearize_reads();
            if self.next[self.anchor() as usize] == self.anchor() {
                return SearchResult::Linearizable;
            }
            self.record_progress();
            self.write_key();
            let mut after = match self.seen.insert(&self.key, &self.states, &budget.limits) {
                Ok(InsertResult::New) => Some(self.anchor()),
                Ok(InsertResult::AlreadyVisited) => None,
                Err(cause) => return SearchResult::Unknown(cause),
            };
            loop {
                if let Some(cause) = self.exceeded_limit(budget, effort) {
                    return SearchResult::Unknown(cause);
                }
                if let Some(after) = after
                    && self.advance(after)
                {
                    break;
                }
                match self.backtrack() {
                    Some(index) => after = Some(index),
                    None => return self.failure_result(),
                }
            }
        }
    }

    /// Returns the cause if the search has run out of time or effort.
    fn exceeded_limit(&mut self, budget: &Budget, effort: u64) -> Option<Cause> {
        /// The effort between two checks of the clock.
        const TIME_CHECK_INTERVAL: u64 = 10_000;
        if self.effort_spent > effort {
            return Some(Cause::States(budget.limits.states));
        }
        if self.effort_spent < self.next_time_check {
            return None;
        }
        self.next_time_check = self.effort_spent + TIME_CHECK_INTERVAL;
        budget.out_of_time()
    }

    /// Linearizes every read that is legal in the current state, and updates `horizon`.
    fn linearize_reads(&mut self) {
        self.horizon = u64::MAX;
        let mut index = self.next[self.anchor() as usize];
        while index != self.anchor() {
            let call = self.call(index);
            if call.call > self.horizon {
                break;
            }
            self.effort_spent += 1;
            let next = self.next[index as usize];
            let ret = call.ret_value.as_ref();
            if M::is_read(&call.op, ret) && self.states.get(self.state).step(&call.op, ret).is_some() {
                self.linearize(index, self.state, true);
            } else {
                self.horizon = self.horizon.min(call.ret);
            }
            index = next;
        }
    }

    /// Linearizes the first legal call whose index follows `after`. Pass the anchor to start from the beginning.
    /// Returns `false` if there is no such call.
    fn advance(&mut self, after: u32) -> bool {
        let anchor = self.anchor();
        if after <= anchor {
            let mut index = self.next[after as usize];
            while index != anchor && self.call(index).call <= self.horizon {
                let call = self.call(index);
                let ret = call.ret_value.as_ref();
                self.effort_spent += 1;
                if !M::is_read(&call.op, ret)
                    && let Some(state) = self.states.get(self.state).step(&call.op, ret)
                {
                    let state = self.intern_state(state);
                    self.linearize(index, state, false);
                    return true;
                }
                index = self.next[index as usize];
            }
        }
        let first_pending = after.saturating_sub(anchor);
        for p in first_pending..to_u32(self.pending.len()) {
            let call = self.call(anchor + 1 + p);
            if call.call > self.horizon {
                break;
            }
            self.effort_spent += 1;
            let prev_equal = self.prev_equal[p as usize];
            if self.is_pending_linearized(p) || (prev_equal != NONE && !self.is_pending_linearized(prev_equal)) {
                continue;
            }
            let Some(state) = self.states.get(self.state).step(&call.op, None) else { continue };
            let state = self.intern_state(state);
            if state != self.state {
                self.linearize(anchor + 1 + p, state, false);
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

    fn is_pending_linearized(&self, pending: u32) -> bool {
        self.pending_linearized[pending as usize / 32] >> (pending % 32) & 1 == 1
    }

    fn linearize(&mut self, index: u32, state: u32, forced: bool) {
        self.stack.push(Frame { index, state: self.state, high_water: self.high_water, forced });
        self.state = state;
        if index > self.anchor() {
            self.toggle_pending(index);
            return;
        }
        self.high_water = self.high_water.max(index + 1);
        let (prev, next) = (self.prev[index as usize], self.next[index as usize]);
        self.next[prev as usize] = next;
        self.prev[next as usize] = prev;
    }

    fn toggle_pending(&mut self, index: u32) {
        let pending = index - self.anchor() - 1;
        self.pending_linearized[pending as usize / 32] ^= 1 << (pending % 32);
    }

    /// Undoes the last call that had alternatives, and the reads linearized after it. Returns the index of that call,
    /// or `None` if the search is exhausted.
    fn backtrack(&mut self) -> Option<u32> {
        loop {
            let Frame { index, state, high_water, forced } = self.stack.pop()?;
            (self.state, self.high_water) = (state, high_water);
            if index > self.anchor() {
                self.toggle_pending(index);
            } else {
                let (prev, next) = (self.prev[index as usize], self.next[index as usize]);
                self.next[prev as usize] = index;
                self.prev[next as usize] = index;
            }
            if !forced {
                self.set_horizon();
                return Some(index);
            }
        }
    }

    fn set_horizon(&mut self) {
        self.horizon = u64::MAX;
        let mut index = self.next[self.anchor() as usize];
        while index != self.anchor() && self.call(index).call <= self.horizon {
            self.effort_spent += 1;
            self.horizon = self.horizon.min(self.call(index).ret);
            index = self.next[index as usize];
        }
    }

    fn write_key(&mut self) {
        self.key.clear();
        self.key.extend([self.state, self.high_water]);
        let mut index = self.next[self.anchor() as usize];
        while index < self.high_water {
            self.key.push(self.high_water - index);
            index = self.next[index as usize];
        }
        // Distances are never zero, so a zero separates them from the bit set that follows.
        self.key.push(0);
        self.key.extend_from_slice(&self.pending_linearized);
        self.effort_spent += LOOKUP_COST + self.key.len() as u64;
    }

    fn record_progress(&mut self) {
        if self.horizon > self.furthest_horizon {
            self.furthest_horizon = self.horizon;
            self.furthest_states.clear();
        }
        if self.horizon == self.furthest_horizon
            && self.furthest_states.len() < MAX_REPORTED_STATES
            && !self.furthest_states.contains(&self.state)
        {
            self.furthest_states.push(self.state);
        }
    }

    fn failure_result(&self) -> SearchResult<M> {
        let culprit = self.completed.iter().find(|&&i| self.calls[i as usize].ret == self.furthest_horizon);
        let culprit = *culprit.expect("the horizon is the return of a completed call") as usize;
        SearchResult::NotLinearizable(DeadEnd {
            culprit,
            states: self.furthest_states.iter().map(|&state| self.states.get(state).clone()).collect(),
        })
    }
}
