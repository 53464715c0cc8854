//! The near-linear engine for stacks in which every value is pushed once. It follows Lee & Mathur, "Efficient
//! Decrease-and-Conquer Linearizability Monitoring" (2024, arXiv 2410.04581). The engine repeatedly eliminates a value
//! whose removal cannot make an illegal history legal. If no remaining value can be eliminated, there is no legal
//! order.
//!
//! A value whose push and pop overlap can be pushed and popped at the same instant, so it is eliminated immediately.
//! Any other value is definitely present from the return of its push to the invocation of its pop. The stack can be
//! empty at any moment when no value is definitely present. Such a moment splits the history into two independent
//! histories, because each value lies entirely on one side. A pop that returns empty must contain at least one such
//! moment.
//!
//! Between two such moments the stack is never empty, so some value must be at the bottom. That value must be pushed
//! before any other push returns, and popped after the last other pop is invoked. Any value that qualifies can be
//! chosen: in a legal order, the linearization points outside the value's widest interval can be moved to the ends of
//! that interval, and the value then encloses them. Eliminating the value splits the range wherever it was the only
//! value present. If no value qualifies, the values that cover the range contradict each other.
//!
//! A value that is never popped is treated as popped after all other calls. A pending push counts only if its value was
//! popped. If there is a pending pop, an apparent violation is left undecided.

use std::ops::Range;

use super::lifecycles::{Lifecycle, Lifecycles, covering_calls};
use super::segment_tree::{MIN_HEIGHT, MaxSegmentTree};
use super::{Call, Decision, PENDING};
use crate::models::stack::{StackOp, StackRet, effect_of};

type StackCall = Call<StackOp, StackRet>;

/// Decides whether `calls` are linearizable. Returns `None` if a value is pushed twice, or if a pending pop could
/// affect the result.
pub(crate) fn decide(calls: &[StackCall]) -> Option<Decision> {
    let lifecycles = Lifecycles::from_calls(calls, effect_of)?;
    if let Some(violation) = lifecycles.find_invalid_removal(calls, "never-pushed", "popped-before-pushed") {
        return Some(violation);
    }
    let mut timeline = Timeline::new(calls, &lifecycles.values);
    match timeline.find_false_empty(calls, &lifecycles.empty_removes).or_else(|| timeline.find_order_violation()) {
        None => Some(Decision::Linearizable),
        Some(_) if !lifecycles.pending_removes.is_empty() => None,
        violation => violation,
    }
}

/// A value that is definitely on the stack for some interval. `push` and `pop` are call positions. The ranges are
/// indices (ranks) into [`Timeline::endpoints`].
struct Presence {
    push: usize,
    pop: Option<usize>,
    /// The interval from the return of the push to the invocation of the pop, during which the value is definitely
    /// present.
    interval: Range<usize>,
    /// The widest interval during which the value can be present. The push can take effect as early as endpoint
    /// `start`, and the pop as late as endpoint `end - 1`.
    widest_interval: Range<usize>,
    is_eliminated: bool,
}

/// An endpoint of a presence interval. At equal times, interval ends sort before interval starts, so the stack can be
/// empty between the pop and the push.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Endpoint {
    time: u64,
    is_start: bool,
    value_index: usize,
}

/// The presence intervals of all values. Gap `r` is the span between endpoint `r` and endpoint `r + 1`.
struct Timeline {
    endpoints: Vec<Endpoint>,
    values: Vec<Presence>,
    /// For each gap, the negated number of values that are definitely present.
    occupancy: MaxSegmentTree,
    /// At each value's start rank, the negated start of its widest interval. The entry is cleared once the value can be
    /// pushed first.
    earliest_push: MaxSegmentTree,
    /// At the start rank of each value that can be pushed first, the end of its widest interval.
    latest_pop: MaxSegmentTree,
}

impl Timeline {
    fn new(calls: &[StackCall], lifecycles: &[Lifecycle]) -> Timeline {
        let mut values: Vec<Presence> =
            lifecycles.iter().filter_map(|lifecycle| Presence::new(calls, *lifecycle)).collect();
        let mut endpoints: Vec<Endpoint> = Vec::with_capacity(2 * values.len());
        for (value_index, presence) in values.iter().enumerate() {
            endpoints.push(Endpoint { time: calls[presence.push].ret, is_start: true, value_index });
            endpoints.push(Endpoint {
                time: presence.pop.map_or(PENDING, |pop| calls[pop].call),
                is_start: false,
                value_index,
            });
        }
        endpoints.sort_unstable();
        for (rank, endpoint) in endpoints.iter().enumerate() {
            let interval = &mut values[endpoint.value_index].interval;
            *if endpoint.is_start { &mut interval.start } else { &mut interval.end } = rank;
        }
        let new_tree = |height| MaxSegmentTree::filled(endpoints.len(), height);
        let (mut occupancy, mut earliest_push, latest_pop) = (new_tree(0), new_tree(MIN_HEIGHT), new_tree(MIN_HEIGHT));
        for presence in &mut values {
            let (push_invoked_at, pop_returned_at) =
                (calls[presence.push].call, presence.pop.map_or(PENDING, |pop| calls[pop].ret));
            presence.widest_interval.start = endpoints.partition_point(|endpoint| endpoint.time < push_invoked_at);
            presence.widest_interval.end = endpoints.partition_point(|endpoint| endpoint.time <= pop_returned_at);
            occupancy.add_to_range(presence.interval.clone(), -1);
            earliest_push.add_to_range(presence.tree_slot(), -to_i32(presence.widest_interval.start) - MIN_HEIGHT);
        }
        Timeline { endpoints, values, occupancy, earliest_push, latest_pop }
    }

    /// Finds a pop that returned empty although some value was definitely on the stack throughout the call.
    fn find_false_empty(&self, calls: &[StackCall], empty_pops: &[usize]) -> Option<Decision> {
        // At exactly `moment`, an interval end counts as passed and an interval start does not.
        let endpoints_before =
            |moment| self.endpoints.partition_point(|endpoint| (endpoint.time, endpoint.is_start) < (moment, true));
        empty_pops.iter().find_map(|&empty_pop| {
            let gaps = endpoints_before(calls[empty_pop].call).checked_sub(1)?..endpoints_before(calls[empty_pop].ret);
            let is_never_empty = self.occupancy.find_first_at_least(&gaps, 0).is_none();
            is_never_empty
                .then(|| Decision::violation("not-empty", self.covering_calls(&gaps).into_iter().chain([empty_pop])))
        })
    }

    /// Repeatedly eliminates a value that can be at the bottom of the stack. Returns a violation if a range has no such
    /// value.
    fn find_order_violation(&mut self) -> Option<Decision> {
        let all_gaps = 0..self.endpoints.len();
        let mut worklist = vec![all_gaps];
        while let Some(gaps) = worklist.pop() {
            if gaps.is_empty() {
                continue;
            }
            if let Some(empty_gap) = self.occupancy.find_first_at_least(&gaps, 0) {
                worklist.extend([gaps.start..empty_gap, empty_gap + 1..gaps.end]);
            } else if let Some(value_index) = self.find_bottom_value(&gaps) {
                self.eliminate(value_index);
                worklist.push(gaps);
            } else {
                return Some(Decision::violation("out-of-order", self.covering_calls(&gaps)));
            }
        }
        None
    }

    /// Finds a value that can be below all other values that are present during `gaps`. Every gap in the range must be
    /// occupied.
    fn find_bottom_value(&mut self, gaps: &Range<usize>) -> Option<usize> {
        // Subranges never start earlier, so a value that can be pushed first now can also be pushed first in a later
        // call.
        while let Some(rank) = self.earliest_push.find_first_at_least(gaps, -to_i32(gaps.start)) {
            let presence = &self.values[self.endpoints[rank].value_index];
            self.earliest_push.add_to_range(presence.tree_slot(), MIN_HEIGHT);
            self.latest_pop.add_to_range(presence.tree_slot(), to_i32(presence.widest_interval.end) - MIN_HEIGHT);
        }
        let rank = self.latest_pop.find_first_at_least(gaps, to_i32(gaps.end) + 1)?;
        Some(self.endpoints[rank].value_index)
    }

    fn eliminate(&mut self, value_index: usize) {
        let presence = &mut self.values[value_index];
        presence.is_eliminated = true;
        self.occupancy.add_to_range(presence.interval.clone(), 1);
        self.latest_pop.add_to_range(presence.tree_slot(), MIN_HEIGHT);
    }

    /// Returns the calls of a small set of values whose presence intervals together cover `gaps`.
    fn covering_calls(&self, gaps: &Range<usize>) -> Vec<usize> {
        let values = self
            .endpoints
            .iter()
            .filter(|endpoint| endpoint.is_start)
            .map(|endpoint| &self.values[endpoint.value_index]);
        let values = values.filter(|presence| !presence.is_eliminated);
        covering_calls(
            gaps.clone(),
            values.map(|presence| (presence.interval.clone(), [Some(presence.push), presence.pop])),
        )
    }
}

impl Presence {
    /// Returns `None` if the value was never pushed, or if it can be pushed and popped at the same instant. The caller
    /// fills in the ranks.
    fn new(calls: &[StackCall], lifecycle: Lifecycle) -> Option<Presence> {
        let push = lifecycle.insert?;
        let pop_invoked_at = lifecycle.remove.map_or(PENDING, |pop| calls[pop].call);
        let presence =
            Presence { push, pop: lifecycle.remove, interval: 0..0, widest_interval: 0..0, is_eliminated: false };
        (calls[push].ret < pop_invoked_at).then_some(presence)
    }

    /// Returns the one-element range at which the segment trees store this value's entry.
    fn tree_slot(&self) -> Range<usize> {
        self.interval.start..self.interval.start + 1
    }
}

fn to_i32(n: usize) -> i32 {
    i32::try_from(n).expect("fewer than 2^31 calls")
}
