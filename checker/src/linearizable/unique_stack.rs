//! The near-linear engine for stacks in which every value is pushed once, after Lee & Mathur, "Efficient
//! Decrease-and-Conquer Linearizability Monitoring" (2024, arXiv 2410.04581): values that can be left out without making
//! an illegal history legal are left out one by one, and where none can be, there is no order.
//!
//! A value whose push and pop overlap may come and go at one moment, and is left out at once. Any other is surely in from
//! the return of its push to the call of its pop. Where at some moment none is surely in, the stack can be empty then: each
//! value is wholly before that moment or wholly after it, and both sides are histories of their own. A pop that found
//! nothing needs such a moment, and any will do.
//!
//! Between two such moments the stack is never empty, so some value lies under all others: it is pushed before the first
//! push of another has to be over, and popped after the last pop of another has begun. Every value that can be is as good
//! as any: given an order, move all other points that are outside of its longest time to that time's ends, and it can be
//! put around them. So one is left out, and where it alone was in, its time falls apart. If none can be, values that are
//! in without a gap from the first to the last of these moments already contradict each other.
//!
//! A value that nobody popped counts as popped after everything. A push that never returned counts only if its value was
//! popped, and a pop that never returned only leaves open what otherwise would be a contradiction.

use std::ops::Range;

use super::heights::{Heights, LOW};
use super::lifecycles::{Effect, Lifecycle, Lifecycles};
use super::{Call, Decision, PENDING};
use crate::models::stack::{StackOp, StackRet};

type StackCall = Call<StackOp, StackRet>;

/// Decides, if every value is pushed once and no unanswered pop matters.
pub(crate) fn decide(calls: &[StackCall]) -> Option<Decision> {
    let lifecycles = Lifecycles::from_calls(calls, effect)?;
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

fn effect(call: &StackCall) -> Effect<'_> {
    match (&call.op, &call.ret_value) {
        (StackOp::Push(value), _) => Effect::Insert(value),
        (StackOp::Pop, Some(StackRet::Value(value))) => Effect::Remove(value),
        (StackOp::Pop, Some(StackRet::Empty)) => Effect::Empty,
        (StackOp::Pop, _) => Effect::PendingRemove,
    }
}

/// A value that is surely in for some time. All but the calls are ranks among the [`Timeline::endpoints`].
struct Presence {
    push: usize,
    pop: Option<usize>,
    /// The return of its push and the call of its pop: in between it is surely in.
    interval: Range<usize>,
    /// It can be pushed as early as the end of this rank, and popped as late as the end before this one.
    widest_interval: Range<usize>,
    eliminated: bool,
}

/// An end of the time for which a value is surely in. Of equal moments those that end come before those that begin: then
/// no value is surely in when the one is popped and the other pushed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Endpoint {
    time: u64,
    is_start: bool,
    value: usize,
}

/// The values that are surely in for some time. The gap of a rank is what is between the end of that rank and the next.
struct Timeline {
    endpoints: Vec<Endpoint>,
    values: Vec<Presence>,
    /// For each gap how many values are surely in, below zero.
    occupancy: Heights,
    /// Where a value's time begins, the rank of its longest time's begin, below zero; until that has come.
    earliest_push: Heights,
    /// And then the end of its longest time.
    latest_pop: Heights,
}

impl Timeline {
    fn new(calls: &[StackCall], lifecycles: &[Lifecycle]) -> Timeline {
        let mut values: Vec<Presence> =
            lifecycles.iter().filter_map(|lifecycle| Presence::new(calls, *lifecycle)).collect();
        let mut endpoints: Vec<Endpoint> = Vec::with_capacity(2 * values.len());
        for (value, presence) in values.iter().enumerate() {
            endpoints.push(Endpoint { time: calls[presence.push].ret, is_start: true, value });
            endpoints.push(Endpoint {
                time: presence.pop.map_or(PENDING, |pop| calls[pop].call),
                is_start: false,
                value,
            });
        }
        endpoints.sort_unstable();
        for (rank, endpoint) in endpoints.iter().enumerate() {
            let interval = &mut values[endpoint.value].interval;
            *if endpoint.is_start { &mut interval.start } else { &mut interval.end } = rank;
        }
        let new_tree = |height| Heights::filled(endpoints.len(), height);
        let (mut occupancy, mut earliest_push, latest_pop) = (new_tree(0), new_tree(LOW), new_tree(LOW));
        for presence in &mut values {
            let (from, until) = (calls[presence.push].call, presence.pop.map_or(PENDING, |pop| calls[pop].ret));
            presence.widest_interval.start = endpoints.partition_point(|endpoint| endpoint.time < from);
            presence.widest_interval.end = endpoints.partition_point(|endpoint| endpoint.time <= until);
            occupancy.raise(presence.interval.clone(), -1);
            earliest_push.raise(presence.tree_slot(), -to_i32(presence.widest_interval.start) - LOW);
        }
        Timeline { endpoints, values, occupancy, earliest_push, latest_pop }
    }

    /// A pop that found nothing, though values were surely in the stack all the while.
    fn find_false_empty(&self, calls: &[StackCall], empty_pops: &[usize]) -> Option<Decision> {
        // an end of a time at that very moment has passed, and a beginning has not
        let endpoints_before =
            |moment| self.endpoints.partition_point(|endpoint| (endpoint.time, endpoint.is_start) < (moment, true));
        empty_pops.iter().find_map(|&empty| {
            let gaps = endpoints_before(calls[empty].call).checked_sub(1)?..endpoints_before(calls[empty].ret);
            let never_empty = self.occupancy.find(&gaps, 0).is_none();
            never_empty.then(|| Decision::violation("not-empty", self.covering_calls(&gaps).into_iter().chain([empty])))
        })
    }

    /// Leaves out values that can lie under all others, until none is left; or gives some of which none can.
    fn find_order_violation(&mut self) -> Option<Decision> {
        let all_gaps = 0..self.endpoints.len();
        let mut worklist = vec![all_gaps];
        while let Some(gaps) = worklist.pop() {
            if gaps.is_empty() {
                continue;
            }
            if let Some(empty_gap) = self.occupancy.find(&gaps, 0) {
                worklist.extend([gaps.start..empty_gap, empty_gap + 1..gaps.end]);
            } else if let Some(value) = self.find_bottom_value(&gaps) {
                self.eliminate(value);
                worklist.push(gaps);
            } else {
                return Some(Decision::violation("out-of-order", self.covering_calls(&gaps)));
            }
        }
        None
    }

    /// A value that can lie under all others that are in during these gaps, which no moment without any divides.
    fn find_bottom_value(&mut self, gaps: &Range<usize>) -> Option<usize> {
        // later, smaller ranges begin later: what can be pushed first now, can be then
        while let Some(rank) = self.earliest_push.find(gaps, -to_i32(gaps.start)) {
            let presence = &self.values[self.endpoints[rank].value];
            self.earliest_push.raise(presence.tree_slot(), LOW);
            self.latest_pop.raise(presence.tree_slot(), to_i32(presence.widest_interval.end) - LOW);
        }
        let rank = self.latest_pop.find(gaps, to_i32(gaps.end) + 1)?;
        Some(self.endpoints[rank].value)
    }

    fn eliminate(&mut self, value: usize) {
        let presence = &mut self.values[value];
        presence.eliminated = true;
        self.occupancy.raise(presence.interval.clone(), 1);
        self.latest_pop.raise(presence.tree_slot(), LOW);
    }

    /// The calls of few values that together are surely in during all these gaps.
    fn covering_calls(&self, gaps: &Range<usize>) -> Vec<usize> {
        let (mut call_positions, mut covered_until) = (Vec::new(), gaps.start);
        let values =
            self.endpoints.iter().filter(|endpoint| endpoint.is_start).map(|endpoint| &self.values[endpoint.value]);
        let mut values = values.filter(|presence| !presence.eliminated).peekable();
        while covered_until < gaps.end {
            let mut longest: Option<&Presence> = None;
            while let Some(presence) = values.next_if(|presence| presence.interval.start <= covered_until) {
                if longest.is_none_or(|longest| longest.interval.end < presence.interval.end) {
                    longest = Some(presence);
                }
            }
            let Some(longest) = longest else { break };
            covered_until = longest.interval.end;
            call_positions.extend([Some(longest.push), longest.pop].into_iter().flatten());
        }
        call_positions
    }
}

impl Presence {
    /// Unless it may come and go at one moment, or never came. Ranks are not known yet.
    fn new(calls: &[StackCall], lifecycle: Lifecycle) -> Option<Presence> {
        let push = lifecycle.insert?;
        let until = lifecycle.remove.map_or(PENDING, |pop| calls[pop].call);
        let presence =
            Presence { push, pop: lifecycle.remove, interval: 0..0, widest_interval: 0..0, eliminated: false };
        (calls[push].ret < until).then_some(presence)
    }

    /// Its place where a height belongs to the value.
    fn tree_slot(&self) -> Range<usize> {
        self.interval.start..self.interval.start + 1
    }
}

fn to_i32(n: usize) -> i32 {
    i32::try_from(n).expect("fewer than 2^31 calls")
}
