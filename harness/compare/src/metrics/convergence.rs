//! Measures how long nodes return outdated values after a partition has healed.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::{Operation, Value};

use super::{group_by_key, is_acknowledged, is_write};
use crate::statistics::{Estimate, to_ms};

/// Measures a run that polls every node from `healed_at` on. Only a key whose writes were all acknowledged counts,
/// because another write can still take effect at any time. Returns `None` if no such key was read at all `node_count`
/// nodes.
pub(crate) fn measure(operations: &[Operation<'_>], healed_at: Duration, node_count: usize) -> Option<Estimate> {
    let has_settled_writes = |operations: &Vec<Operation<'_>>| {
        let mut writes = operations.iter().filter(|operation| is_write(operation)).peekable();
        writes.peek().is_some() && writes.all(is_acknowledged)
    };
    let keys = group_by_key(operations).into_iter().filter(has_settled_writes);
    keys.filter_map(|operations| measure_key(&operations, healed_at, node_count)).reduce(Estimate::max)
}

fn measure_key(operations: &[Operation<'_>], healed_at: Duration, node_count: usize) -> Option<Estimate> {
    let mut reads_by_node: BTreeMap<Option<&str>, Vec<(f64, &Value)>> = BTreeMap::new();
    for read in operations.iter().filter(|operation| operation.f() == "read") {
        if let Some((delay, value)) = read.invocation().time.checked_sub(healed_at).zip(read.response()) {
            reads_by_node.entry(read.invocation().node).or_default().push((to_ms(delay), value));
        }
    }
    let final_values: Vec<&Value> =
        reads_by_node.values().filter_map(|reads| reads.last()).map(|(_, value)| *value).collect();
    if final_values.windows(2).any(|pair| pair[0] != pair[1]) {
        return Some(Estimate::exact(f64::INFINITY));
    }
    // A node has caught up between its last outdated read and its next read.
    let catch_up_time = |reads: &Vec<(f64, &Value)>| match reads
        .iter()
        .rposition(|(_, value)| *value != final_values[0])
    {
        Some(last) => Estimate::new(f64::midpoint(reads[last].0, reads[last + 1].0), reads[last].0, reads[last + 1].0),
        None => Estimate::exact(0.0),
    };
    reads_by_node.values().map(catch_up_time).reduce(Estimate::max).filter(|_| reads_by_node.len() == node_count)
}
