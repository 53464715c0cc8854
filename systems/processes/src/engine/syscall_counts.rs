//! Counts system calls per node, to help diagnose where a run spends its time.

use syscalls::Sysno as S;

use crate::NodeId;
use crate::engine::{Call, Engine};

impl Engine {
    pub(crate) fn count_call(&mut self, call: &Call) {
        let counts = &mut self.node(call).call_counts;
        let number = call.number.id() as usize;
        if counts.len() <= number {
            counts.resize(number + 1, 0);
        }
        counts[number] += 1;
    }

    /// Returns and resets a node's system call counts, most frequent first. Calls that the engine does not intercept
    /// are not counted.
    pub fn take_calls(&mut self, node: NodeId) -> Vec<(&'static str, u64)> {
        let counts = std::mem::take(&mut self.nodes[node.0].call_counts);
        let nonzero_counts = counts.into_iter().enumerate().filter(|&(_, count)| count > 0);
        let mut calls: Vec<(&str, u64)> =
            nonzero_counts.filter_map(|(number, count)| Some((S::new(number)?.name(), count))).collect();
        calls.sort_by_key(|&(name, count)| (std::cmp::Reverse(count), name));
        calls
    }
}
