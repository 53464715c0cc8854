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
//! An addition that returned the new sum has a fixed position in the order. The other additions fill the remaining
//! positions.
//!
//! With different amounts, the problem is NP-hard (subset sum) and is left to the general engine.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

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

    let mut sweep = Sweep { is_applied: vec![false; calls.len()], ..Sweep::default() };
    for (_, is_return, index) in endpoints {
        let call = &calls[index];
        let is_add = !matches!(call.op, CounterOp::Read | CounterOp::Add(0));
        let sum = call.ret_value.flatten().map(|sum| i128::from(sum) - i128::from(initial));
        let is_legal = match (sum.map(|sum| sum / amount), is_add, is_return) {
            _ if sum.is_some_and(|sum| sum % amount != 0) => false,
            (Some(count), _, true) => sweep.apply_until(|sweep| sweep.applied_count >= count),
            (Some(count), true, false) => {
                count > sweep.applied_count && sweep.fixed_adds.insert(count, index).is_none()
            }
            (Some(count), false, false) => count >= sweep.applied_count,
            (None, true, true) => sweep.apply_until(|sweep| sweep.is_applied[index]),
            (None, true, false) => {
                sweep.open_adds.push(Reverse((call.ret, index)));
                true
            }
            (None, false, _) => true,
        };
        if !is_legal {
            return Some(Decision::violation("impossible-sum", calls_invoked_by(call.ret)));
        }
    }
    Some(Decision::Linearizable)
}

/// The additions that have been invoked so far.
#[derive(Default)]
struct Sweep {
    applied_count: i128,
    is_applied: Vec<bool>,
    /// The unapplied additions that returned a sum, by their position in the order, counted from 1.
    fixed_adds: BTreeMap<i128, usize>,
    /// The other unapplied additions, by their return time.
    open_adds: BinaryHeap<Reverse<(u64, usize)>>,
}

impl Sweep {
    /// Applies additions until `is_done`. Returns `false` if no addition can take the next position.
    fn apply_until(&mut self, is_done: impl Fn(&Sweep) -> bool) -> bool {
        while !is_done(self) {
            self.applied_count += 1;
            let fixed_add = self.fixed_adds.remove(&self.applied_count);
            let Some(add) = fixed_add.or_else(|| self.open_adds.pop().map(|Reverse((_, add))| add)) else {
                return false;
            };
            self.is_applied[add] = true;
        }
        true
    }
}
