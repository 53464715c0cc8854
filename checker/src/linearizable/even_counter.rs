//! The near-linear engine for counters whose additions are all of one amount: then a sum is a number of additions.
//!
//! A sweep over the calls' ends takes additions as late as it can: when one returns, or when a read returns that must have
//! seen more of them, and then the one that has to return first. So at every moment the fewest are taken, and those left
//! are the most patient: whatever order exists, the sweep finds one (an exchange of two additions in it does no harm). A
//! read that showed less when it was invoked, or for which too few additions were invoked when it returned, refutes. With
//! amounts that differ the question is NP-hard (sums of subsets), and left to the general engine.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::{Call, Decision};
use crate::models::counter::CounterOp;

type CounterCall = Call<CounterOp, Option<i64>>;

/// Decides, if all amounts but zero are the same.
pub(crate) fn decide(initial: i64, calls: &[CounterCall]) -> Option<Decision> {
    let amounts = || calls.iter().filter_map(|call| if let CounterOp::Add(n) = call.op { Some(n) } else { None });
    let amount = i128::from(amounts().find(|&amount| amount != 0).unwrap_or(1));
    if amounts().any(|other| other != 0 && i128::from(other) != amount) {
        return None;
    }
    let observed_sum = |call: &CounterCall| Some((i128::from(call.ret_value??) - i128::from(initial), amount));
    let calls_invoked_by = |end: u64| (0..calls.len()).filter(move |&index| calls[index].call <= end);
    // of equal times a call comes before a return
    let mut endpoints: Vec<(u64, bool, usize)> = Vec::with_capacity(2 * calls.len());
    for (index, call) in calls.iter().enumerate() {
        endpoints.push((call.call, false, index));
        if !call.is_pending() {
            endpoints.push((call.ret, true, index));
        }
    }
    endpoints.sort_unstable();
    let mut is_applied = vec![false; calls.len()];
    let mut open_adds: BinaryHeap<Reverse<(u64, usize)>> = BinaryHeap::new();
    let mut applied_count = 0_i128;
    for (_, is_return, index) in endpoints {
        let call = &calls[index];
        match call.op {
            CounterOp::Add(0) => {}
            CounterOp::Add(_) if !is_return => open_adds.push(Reverse((call.ret, index))),
            CounterOp::Add(_) => {
                applied_count += i128::from(!std::mem::replace(&mut is_applied[index], true));
            }
            CounterOp::Read => {
                let Some((sum, amount)) = observed_sum(call) else { continue };
                let required_count = sum / amount;
                if sum % amount != 0 || required_count < 0 || (!is_return && required_count < applied_count) {
                    return Some(Decision::violation("impossible-sum", calls_invoked_by(call.ret)));
                }
                while is_return && applied_count < required_count {
                    let Some(Reverse((_, earliest_add))) = open_adds.pop() else {
                        return Some(Decision::violation("impossible-sum", calls_invoked_by(call.ret)));
                    };
                    applied_count += i128::from(!std::mem::replace(&mut is_applied[earliest_add], true));
                }
            }
        }
    }
    Some(Decision::Linearizable)
}
