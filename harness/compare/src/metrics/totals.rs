//! Measures all requests of a run together, for `matrix.csv` and for the columns of `compare.csv` about random faults.

use netsplit_core::pause;
use netsplit_core::recording::Recording;
use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_checker::Operation;

use super::streams::{RequestKind, after_warm_up};
use crate::plan::case::Case;
use crate::statistics::Ratio;

/// The requests after the warm-up, including those to nodes that are down.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Totals {
    /// The successful requests.
    pub served: Ratio,
    /// The latencies of the successful requests that every design supports.
    pub latencies: Vec<Duration>,
}

impl Totals {
    /// Measures the `operations` of a run of `case`.
    pub fn new(case: &Case, recording: &Recording, operations: &[Operation<'_>]) -> Totals {
        let period = after_warm_up(case);
        let mut connections = BTreeSet::new();
        let mut totals = Totals::default();

        for (request, served_at) in &pause::requests(recording, operations) {
            let opens_connection = connections.insert((request.process(), request.invocation().node));
            if !period.contains(&request.invocation().time) {
                continue;
            }

            let latency = served_at.map(|time| time.saturating_sub(request.invocation().time));
            totals.served.record(latency.is_some());
            // Under faults, most requests can be the first of their client, which is idle for a timeout after each.
            let is_typical = !opens_connection || !case.schedule.is_empty();
            totals.latencies.extend(latency.filter(|_| is_typical && RequestKind::of(case, request).is_common()));
        }
        totals
    }
}
