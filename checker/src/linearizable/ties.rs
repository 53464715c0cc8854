//! Finds the calls whose order only their process shows.
//!
//! If a clock is coarse, the intervals of a client's consecutive operations can overlap. See [`History`](crate::History).

use crate::hash::HashMap;
use crate::history::to_u32;
use crate::models::{Call, PENDING};

/// The positions of two calls of one process, of which the first returned before the second was invoked.
pub(super) type Tie = [u32; 2];

/// Returns each call that overlaps the last earlier call of its process that returned. `calls` has the process, the
/// invocation time and the return time of each call, in invocation order.
pub(super) fn find(calls: impl Iterator<Item = (u64, u64, u64)>) -> Vec<Tie> {
    let mut last_returns: HashMap<u64, (u32, u64)> = HashMap::default();
    let mut ties = Vec::new();
    for (position, (process, call, ret)) in calls.enumerate() {
        let position = to_u32(position);
        let previous = match ret {
            PENDING => last_returns.get(&process).copied(),
            _ => last_returns.insert(process, (position, ret)),
        };
        ties.extend(previous.filter(|(_, ret)| *ret >= call).map(|(previous, _)| [previous, position]));
    }
    ties
}

pub(super) fn among<Op, Ret>(calls: &[Call<Op, Ret>]) -> Vec<Tie> {
    find(calls.iter().map(|call| (call.process, call.call, call.ret)))
}
