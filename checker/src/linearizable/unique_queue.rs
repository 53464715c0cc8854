//! The near-linear engine for queues in which every value is enqueued once (Henzinger, Sezgin & Vafeiadis,
//! "Aspect-oriented linearizability proofs", CONCUR 2013, theorem 1; Bouajjani, Emmi, Enea & Hamza, ICALP 2015).
//!
//! Such a queue can violate linearizability in four ways:
//!
//! 1. A value is dequeued without having been enqueued first.
//! 2. A value is dequeued twice.
//! 3. A value overtakes another: it is enqueued later but dequeued earlier. This does not apply to unordered queues.
//! 4. A dequeue finds the queue empty, although some value is definitely present at every moment of that dequeue. A
//!    value is definitely present from the return of its enqueue to the invocation of its dequeue.
//!
//! The check needs two sorts and a union of intervals.
//!
//! A pending enqueue counts only if its value was dequeued, and is then treated as returning after all other calls. A
//! pending dequeue may have removed any value that no other dequeue returned. A violation that does not involve those
//! values is a violation regardless. If there is none, each value that must have been removed is assigned to a pending
//! dequeue, with the earliest deadline going to the earliest dequeue. If the resulting history is legal, so is the
//! original. Otherwise the general engine decides.

use super::lifecycles::{Lifecycle, Lifecycles, covering_calls};
use super::{Call, Decision};
use crate::models::queue::{QueueOp, QueueRet, effect_of};

type QueueCall = Call<QueueOp, QueueRet>;

/// The interval during which a value is definitely in the queue, and the positions of the value's calls.
#[derive(Clone, Copy)]
struct PresenceInterval {
    enqueue: usize,
    /// The return time of the enqueue, which starts the interval.
    start_time: u64,
    dequeue: Option<usize>,
    /// The invocation time of the dequeue, or `u64::MAX` if the value was never dequeued.
    end_time: u64,
}

/// Decides whether `calls` are linearizable. Returns `None` if a value is enqueued twice, or if the effect of pending
/// dequeues cannot be determined without a search.
pub(crate) fn decide(calls: &[QueueCall], ordered: bool) -> Option<Decision> {
    let lifecycles = Lifecycles::from_calls(calls, effect_of)?;
    if let Some(violation) = lifecycles.find_invalid_removal(calls, "never-enqueued", "dequeued-before-enqueued") {
        return Some(violation);
    }
    let Lifecycles { values, empty_removes: empty_dequeues, pending_removes: mut pending_dequeues } = lifecycles;
    if !ordered && empty_dequeues.is_empty() {
        pending_dequeues.clear();
    }
    let mut intervals: Vec<PresenceInterval> =
        values.iter().filter_map(|lifecycle| PresenceInterval::new(calls, *lifecycle)).collect();
    intervals.retain(|presence| pending_dequeues.is_empty() || presence.dequeue.is_some());
    crate::sort::by_key(&mut intervals, |presence| (presence.start_time, presence.enqueue));
    let order_violation = if ordered { find_overtaking(calls, &values, &intervals) } else { None };
    let violation = order_violation.or_else(|| find_false_empty(calls, &intervals, &empty_dequeues));
    if violation.is_some() || pending_dequeues.is_empty() {
        return violation.or(Some(Decision::Linearizable));
    }
    // In an unordered queue, only an empty dequeue forces values to have been removed.
    let ordered_values = if ordered { &values[..] } else { &[] };
    let removal_deadlines = compute_deadlines(calls, ordered_values, &empty_dequeues);
    let resolved_calls = resolve_pending_dequeues(calls, &values, &removal_deadlines, pending_dequeues);
    decide(&resolved_calls, ordered).filter(|decision| *decision == Decision::Linearizable)
}

/// Returns sorted `(time, deadline)` pairs. A value that was enqueued before `time` must be removed by `deadline`. Each
/// deadline is the minimum over its own pair and all later pairs.
fn compute_deadlines(calls: &[QueueCall], ordered_values: &[Lifecycle], empty_dequeues: &[usize]) -> Vec<(u64, u64)> {
    let dequeued_value_deadlines = ordered_values
        .iter()
        .filter_map(|lifecycle| Some((calls[lifecycle.insert?].call, calls[lifecycle.remove?].ret)));
    let mut removal_deadlines: Vec<(u64, u64)> = dequeued_value_deadlines
        .chain(empty_dequeues.iter().map(|&index| (calls[index].call, calls[index].ret)))
        .collect();
    removal_deadlines.sort_unstable();
    for index in (1..removal_deadlines.len()).rev() {
        removal_deadlines[index - 1].1 = removal_deadlines[index - 1].1.min(removal_deadlines[index].1);
    }
    removal_deadlines
}

/// Returns a copy of `calls` in which each value that must have been removed is assigned to a pending dequeue. The
/// remaining pending dequeues are dropped.
fn resolve_pending_dequeues(
    calls: &[QueueCall],
    values: &[Lifecycle],
    removal_deadlines: &[(u64, u64)],
    mut pending_dequeues: Vec<usize>,
) -> Vec<QueueCall> {
    let deadline_for = |lifecycle: &Lifecycle| {
        let enqueue = lifecycle.insert.filter(|&index| lifecycle.remove.is_none() && !calls[index].is_pending())?;
        let deadline_index = removal_deadlines.partition_point(|(start_time, _)| *start_time < calls[enqueue].ret);
        Some((removal_deadlines.get(deadline_index)?.1, enqueue))
    };
    let mut required_removals: Vec<(u64, usize)> = values.iter().filter_map(deadline_for).collect();
    required_removals.sort_unstable();
    crate::sort::by_key(&mut pending_dequeues, |&index| calls[index].call);
    let mut resolved_calls = calls.to_vec();
    for (&index, (_, enqueue)) in pending_dequeues.iter().zip(required_removals) {
        let QueueOp::Enqueue(value) = &calls[enqueue].op else { continue };
        resolved_calls[index].ret_value = Some(QueueRet::Value(value.clone()));
    }
    resolved_calls.retain(|call| call.op != QueueOp::Dequeue || call.ret_value.is_some());
    resolved_calls
}

impl PresenceInterval {
    fn new(calls: &[QueueCall], lifecycle: Lifecycle) -> Option<PresenceInterval> {
        let enqueue = lifecycle.insert?;
        let end_time = lifecycle.remove.map_or(u64::MAX, |dequeue| calls[dequeue].call);
        let presence =
            PresenceInterval { enqueue, start_time: calls[enqueue].ret, dequeue: lifecycle.remove, end_time };
        (!calls[enqueue].is_pending()).then_some(presence)
    }
}

/// Finds two values where the value that was definitely enqueued later was definitely dequeued earlier.
fn find_overtaking(calls: &[QueueCall], values: &[Lifecycle], presences: &[PresenceInterval]) -> Option<Decision> {
    let mut later_values: Vec<(usize, usize)> =
        values.iter().filter_map(|lifecycle| lifecycle.insert.zip(lifecycle.remove)).collect();
    crate::sort::by_key(&mut later_values, |(enqueue, _)| (calls[*enqueue].call, *enqueue));
    let mut earlier_values = presences.iter().peekable();
    let mut last_dequeued: Option<&PresenceInterval> = None;
    for (enqueue, dequeue) in later_values {
        while let Some(candidate) = earlier_values.next_if(|candidate| candidate.start_time < calls[enqueue].call) {
            if last_dequeued.is_none_or(|last| last.end_time < candidate.end_time) {
                last_dequeued = Some(candidate);
            }
        }
        if let Some(overtaken) = last_dequeued.filter(|last| calls[dequeue].ret < last.end_time) {
            let calls = [Some(overtaken.enqueue), overtaken.dequeue, Some(enqueue), Some(dequeue)];
            return Some(Decision::violation("out-of-order", calls.into_iter().flatten()));
        }
    }
    None
}

/// Finds a dequeue that returned empty although some value was definitely in the queue throughout the call.
fn find_false_empty(calls: &[QueueCall], presences: &[PresenceInterval], empty_dequeues: &[usize]) -> Option<Decision> {
    // Merge the presence intervals into disjoint `(start, end)` intervals during which the queue is definitely not
    // empty.
    let mut nonempty_intervals: Vec<(u64, u64)> = Vec::new();
    for presence in presences.iter().filter(|presence| presence.start_time < presence.end_time) {
        match nonempty_intervals.last_mut() {
            Some((_, end_time)) if presence.start_time < *end_time => *end_time = presence.end_time.max(*end_time),
            _ => nonempty_intervals.push((presence.start_time, presence.end_time)),
        }
    }
    for &empty_dequeue in empty_dequeues {
        let call = &calls[empty_dequeue];
        let started_count = nonempty_intervals.partition_point(|(start_time, _)| *start_time < call.call);
        if started_count > 0 && call.ret < nonempty_intervals[started_count - 1].1 {
            // A value is present only after the time at which its enqueue returns.
            let intervals =
                presences.iter().filter(|presence| presence.start_time < presence.end_time).map(|presence| {
                    (presence.start_time + 1..presence.end_time, [Some(presence.enqueue), presence.dequeue])
                });
            let covering = covering_calls(call.call..call.ret + 1, intervals);
            return Some(Decision::violation("not-empty", covering.into_iter().chain([empty_dequeue])));
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use crate::Limits;
    use crate::history::notation::check_and_summarize;
    use crate::linearizable::Linearizable;
    use crate::models::queue::QueueSpec;

    /// Returns the verdict for a fixed prefix followed by `suffix`, with the general search disabled.
    fn check_without_search(ordered: bool, suffix: &str) -> String {
        let prefix = "0 invoke enqueue 1\n0 ok enqueue 1\n0 invoke enqueue 2\n0 ok enqueue 2\n9 invoke dequeue\n9 info dequeue\n";
        let limits = Limits { states: 0, ..Limits::default() };
        check_and_summarize(&Linearizable::new(QueueSpec { ordered }).limits(limits), &format!("{prefix}{suffix}"))
    }

    #[test]
    fn assigns_missing_values_to_pending_dequeues() {
        let dequeue = |value: &str| format!("1 invoke dequeue\n1 ok dequeue {value}\n");
        assert_eq!(check_without_search(true, &dequeue("2")), "valid");
        assert_eq!(check_without_search(true, &[dequeue("2"), dequeue("nil")].concat()), "valid");
        assert_eq!(check_without_search(false, &[dequeue("1"), dequeue("nil")].concat()), "valid");
        assert_eq!(check_without_search(true, &[dequeue("2"), dequeue("1")].concat()), "out-of-order");
        assert_eq!(check_without_search(true, &[dequeue("nil"), dequeue("2")].concat()), "not-empty");
        assert_eq!(
            check_without_search(true, &dequeue("nil")),
            "unknown",
            "one dequeue cannot remove two values, so a search is needed"
        );
    }
}
