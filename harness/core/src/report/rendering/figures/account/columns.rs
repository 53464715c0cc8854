//! Orders the columns of the figure, so that each side of a partition is contiguous and has its own clients.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use crate::plan::CLIENTS;
use crate::report::facts::context::ReportContext;
use crate::report::facts::message_trace::blockages;
use crate::report::facts::replicas::overlaps;

pub(super) struct Column {
    pub(super) name: String,
    /// The hosts on the same side of every partition. A column of clients sends requests only to these hosts.
    pub(super) side: Vec<String>,
    /// The center.
    pub(super) x: u64,
}

/// Returns the columns from left to right, without their coordinates. Clients send requests to the `entry_nodes`.
pub(super) fn arrange(
    context: &ReportContext<'_>,
    hosts: &[String],
    entry_nodes: &[&str],
    window: &RangeInclusive<Duration>,
) -> Vec<Column> {
    let is_separated = |a: &str, b: &str| {
        let mut periods = blockages(context, a, b).iter().chain(blockages(context, b, a));
        periods.any(|period| overlaps(period, window))
    };
    let mut sides: BTreeMap<Vec<bool>, Vec<String>> = BTreeMap::new();
    for host in hosts {
        sides.entry(hosts.iter().map(|other| is_separated(host, other)).collect()).or_default().push(host.clone());
    }

    let mut columns = Vec::new();
    for side in sides.values() {
        let mut names = side.clone();
        if side.iter().any(|host| entry_nodes.contains(&host.as_str())) {
            // The clients are on the outside, so that the hosts face each other across the cut.
            names.insert(if columns.is_empty() { 0 } else { side.len() }, CLIENTS.to_owned());
        }
        columns.extend(names.into_iter().map(|name| Column { name, side: side.clone(), x: 0 }));
    }
    columns
}
