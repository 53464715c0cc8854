//! A near-linear linearizability engine for counters whose additions all have the same amount. A sum then corresponds
//! to a number of additions.
//!
//! The engine sweeps over the invocations and returns in order, and applies each addition as late as possible. An
//! addition is applied when it returns, or when a read returns that must have seen more additions. In the latter case,
//! the addition that returns first is chosen.
//!
//! At every point, the fewest possible additions have been applied, and the remaining additions have the latest
//! deadlines. Swapping two additions never invalidates an order, so the sweep finds a valid order if any exists.
//!
//! A read is a violation if it returned fewer additions than had been applied at its invocation, or more than had been
//! invoked by its return.
//!
//! With different amounts, the problem is NP-hard (subset sum) and is left to the general engine.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::{Call, Decision};
use crate::models::counter::CounterOp;

type CounterCall = Call<CounterOp, Option<i64>>;

/// Checks linearizability. Returns `None` if the additions have different nonzero amounts.
pub(crate) fn decide(initial: i64, calls: &[CounterCall]) -> Option<Decision> {
    let amounts = || calls.iter().filter_map(|call| if let CounterOp::Add(n) = call.op { Some(n) } else { None });
    let amount = i128::from(amounts().find(|&amount| amount != 0).unwrap_or(1));
    if amounts().any(|other| other != 0 && i128::from(other) != amount) {
        return None;
    }
    let observed_sum_and_amount =
        |call: &CounterCall| Some((i128::from(call.ret_value??) - i128::from(initial), amount));
    let calls_invoked_by = |end_time: u64| (0..calls.len()).filter(move |&index| calls[index].call <= end_time);
    // At equal times, an invocation sorts before a return.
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
                let Some((sum, amount)) = observed_sum_and_amount(call) else { continue };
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
