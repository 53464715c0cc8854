//! Measures the latency of each kind of request.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use netsplit_checker::Operation;

use super::served_at;
use crate::measure::requests;
use crate::measure::statistics::Ratio;
use crate::plan::case::Case;

/// The conditions under which latency is measured.
pub const DEFINITION: &str = "The median and the 99th percentile (p50 / p99) of the successful requests in the runs without \
    faults, in simulated time. The first fifth of each run does not count, and neither does a client's first request to a \
    node, which opens a connection. By default, a message takes 5 to 15 ms one way and an fsync takes 6 ms.";

/// The kinds of requests whose latencies are reported separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RequestKind {
    /// A read that changes nothing.
    Read,
    /// A read of a link that also counts a click, if the design has click counters.
    Click,
    /// An update of an existing link or key, or the only kind of write that a workload has.
    Write,
    /// A claim of an alias, which only some designs support.
    Claim,
    /// Any other request, such as a new link, a transaction or an application's action.
    Other,
}

/// The measured requests of one run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Latencies {
    /// The successful requests, out of all measured requests.
    pub(crate) served: Ratio,
    samples: Vec<(RequestKind, Duration)>,
    failures: Vec<RequestKind>,
}

impl Latencies {
    /// Returns the latencies of one kind of request. `None` selects the requests that are the same work for every
    /// design, so that a design is not slower only because it has more features.
    pub(crate) fn of_kind(&self, kind: Option<RequestKind>) -> Vec<Duration> {
        let is_selected = |sample_kind| match kind {
            Some(kind) => sample_kind == kind,
            None => !matches!(sample_kind, RequestKind::Click | RequestKind::Claim),
        };
        self.samples.iter().filter(|(kind, _)| is_selected(*kind)).map(|(_, latency)| *latency).collect()
    }

    /// Returns the latencies of one kind of request, with [`Duration::MAX`] for each request that failed.
    pub(crate) fn with_failures(&self, kind: RequestKind) -> Vec<Duration> {
        let mut latencies = self.of_kind(Some(kind));
        latencies.extend(self.failures.iter().filter(|failure| **failure == kind).map(|_| Duration::MAX));
        latencies
    }
}

/// Returns the part of the main phase whose requests count.
pub(crate) fn after_warm_up(case: &Case) -> Range<Duration> {
    let [start, end] = [case.start_ms, case.length_ms].map(Duration::from_millis);
    start + end.saturating_sub(start) / 5..end
}

/// Measures the requests of a run of `case`.
pub(crate) fn measure(case: &Case, operations: &[Operation<'_>]) -> Latencies {
    let period = after_warm_up(case);
    // Under faults, a client is idle for a whole timeout after each request. On slow links, most requests are therefore
    // the first of their client, and leaving them out would leave only the end of the run.
    let counts_new_connections = !case.schedule.is_empty();
    let mut connections = BTreeSet::new();
    let mut latencies = Latencies::default();
    for operation in operations {
        let sent_at = operation.invocation.time;
        let opens_connection = connections.insert((operation.process(), &operation.invocation.node));
        if !period.contains(&sent_at) {
            continue;
        }
        let response_time = served_at(operation);
        latencies.served.record(response_time.is_some());
        if response_time.is_none() {
            latencies.failures.push(requests::kind_of(case, operation));
        }
        if let Some(time) = response_time.filter(|_| counts_new_connections || !opens_connection) {
            latencies.samples.push((requests::kind_of(case, operation), time.saturating_sub(sent_at)));
        }
    }
    latencies
}
