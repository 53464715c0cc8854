//! The near-linear engine for grow-only sets in which each element is added once. The reads determine the order.
//!
//! The sets that were read must form a chain, with each set a subset of the next. An element's add takes effect between
//! the last read that lacks the element and the first read that contains it. The calls therefore fall into slots: the
//! adds of the smallest set's elements, the reads of that set, the adds of the next set's extra elements, and so on.
//! The last slot holds the adds that no read observed. The order of the slots is fixed, and the order within a slot is
//! free.
//!
//! A legal order exists if and only if no call in a later slot returned before a call in an earlier slot was invoked.
//! Checking pairs of slots is sufficient (Gibbons & Korach 1997, section 4, shows this for clusters).

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Call, Decision};
use crate::Value;
use crate::hash::HashMap;
use crate::models::set::SetOp;

type SetCall = Call<SetOp, Option<Arc<BTreeSet<Value>>>>;

/// The position of a read, and the elements that it returned.
type SetRead<'c> = (usize, &'c BTreeSet<Value>);

/// Sorted `(slot, call position)` pairs.
type Slots = Vec<(usize, usize)>;

/// Decides whether `calls` are linearizable. Returns `None` if an element is added more than once.
pub(crate) fn decide(calls: &[SetCall]) -> Option<Decision> {
    let mut adds: HashMap<&Value, usize> = HashMap::default();
    let mut reads: Vec<SetRead<'_>> = Vec::new();
    for (position, call) in calls.iter().enumerate() {
        match (&call.op, &call.ret_value) {
            (SetOp::Add(element), _) if adds.insert(element, position).is_some() => return None,
            (SetOp::Read, Some(Some(elements))) => reads.push((position, elements)),
            (SetOp::Read, Some(None)) => return Some(Decision::violation("duplicated", [position])),
            _ => {}
        }
    }
    crate::sort::by_key(&mut reads, |(position, elements)| (elements.len(), *position));
    let include_observed_adds = |positions: Vec<usize>| {
        let observed_elements = positions
            .iter()
            .filter_map(|&position| calls[position].ret_value.as_ref()?.as_ref())
            .flat_map(|set| set.iter());
        let add_positions: Vec<usize> = observed_elements.filter_map(|element| adds.get(element).copied()).collect();
        positions.into_iter().chain(add_positions)
    };
    let slots = match assign_slots(calls, &adds, &reads) {
        Ok(slots) => slots,
        Err((anomaly, calls)) => return Some(Decision::violation(anomaly, include_observed_adds(calls))),
    };
    Some(match find_order_violation(calls, &slots) {
        None => Decision::Linearizable,
        Some((first, second)) => {
            // If both calls are adds, the counterexample needs a read that shows which add came first.
            let first_observing_read = |position: usize| match &calls[position].op {
                SetOp::Add(element) => reads.iter().find(|(_, elements)| elements.contains(element)).map(|read| read.0),
                SetOp::Read | SetOp::Remove(_) => None,
            };
            let ordering_read = if calls[second].op == SetOp::Read { None } else { first_observing_read(first) };
            Decision::violation(
                "stale-read",
                include_observed_adds([Some(first), Some(second), ordering_read].into_iter().flatten().collect()),
            )
        }
    })
}

/// Assigns calls to slots. On failure, returns the anomaly's name and the calls that contradict each other.
fn assign_slots<'c>(
    calls: &[SetCall],
    adds: &HashMap<&'c Value, usize>,
    reads: &[SetRead<'c>],
) -> Result<Slots, (&'static str, Vec<usize>)> {
    let mut slots = Vec::with_capacity(calls.len());
    let mut is_add_observed = vec![false; calls.len()];
    let empty_set = BTreeSet::new();
    let (mut slot, mut previous_read) = (0, (None, &empty_set));
    for &(position, elements) in reads {
        if elements.len() > previous_read.1.len() || previous_read.0.is_none() {
            slot += 2;
            if !previous_read.1.is_subset(elements) {
                return Err(("incomparable-reads", previous_read.0.into_iter().chain([position]).collect()));
            }
            for element in elements.difference(previous_read.1) {
                let Some(&add) = adds.get(element) else { return Err(("never-added", vec![position])) };
                is_add_observed[add] = true;
                slots.push((slot - 1, add));
            }
            previous_read = (Some(position), elements);
        } else if elements != previous_read.1 {
            return Err(("incomparable-reads", previous_read.0.into_iter().chain([position]).collect()));
        }
        slots.push((slot, position));
    }
    let unobserved_adds = adds.values().copied().filter(|&add| !is_add_observed[add] && !calls[add].is_pending());
    slots.extend(unobserved_adds.map(|add| (slot + 1, add)));
    slots.sort_unstable();
    Ok(slots)
}

/// Finds calls `(a, b)` where `a` is in an earlier slot than `b`, but was invoked after `b` returned.
fn find_order_violation(calls: &[SetCall], slots: &[(usize, usize)]) -> Option<(usize, usize)> {
    let mut last_invoked: Option<usize> = None;
    for slot in slots.chunk_by(|a, b| a.0 == b.0) {
        let first_returned = slot
            .iter()
            .map(|(_, position)| *position)
            .min_by_key(|&position| (calls[position].ret, position))
            .expect("no chunk is empty");
        if let Some(last_invoked) =
            last_invoked.filter(|&last_invoked| calls[first_returned].ret < calls[last_invoked].call)
        {
            return Some((last_invoked, first_returned));
        }
        last_invoked = slot
            .iter()
            .map(|(_, position)| *position)
            .chain(last_invoked)
            .max_by_key(|&position| (calls[position].call, position));
    }
    None
}
