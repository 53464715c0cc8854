//! Measures pauses: the periods in which clients get no successful response.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_checker::data::is_acknowledged;
use netsplit_nemesis::{Fault, Step};

use crate::judge::Results;
use crate::plan::CLIENTS;
use crate::plan::case::Case;
use crate::recording::Recording;
use crate::recording::action_record::is_success;

/// Returns the time at which the system served a request. A refusal, such as "this alias is taken", counts.
pub fn served_at(operation: &Operation<'_>) -> Option<Duration> {
    operation.completion().filter(|completion| is_success(*completion)).map(|completion| completion.time)
}

/// Returns the first attempt of each request, with the time at which any of its attempts was served.
pub fn requests<'h>(recording: &Recording, operations: &[Operation<'h>]) -> Vec<(Operation<'h>, Option<Duration>)> {
    let first_attempt = |attempt: &Operation<'_>| recording.retries.get(&attempt.invocation().index).copied();
    let served_retries: BTreeMap<u64, Duration> =
        operations.iter().filter_map(|attempt| first_attempt(attempt).zip(served_at(attempt))).collect();

    let with_time = |request: &Operation<'h>| {
        (*request, served_at(request).or_else(|| served_retries.get(&request.invocation().index).copied()))
    };
    operations.iter().filter(|attempt| first_attempt(attempt).is_none()).map(with_time).collect()
}

/// The periods in which a load balancer avoids each node that serves clients.
pub struct Outages(Vec<(String, Vec<Range<Duration>>)>);

impl Outages {
    /// Lists the periods in which a node is stopped or unreachable. A health check notices one after `delay`.
    pub fn new(case: &Case, recording: &Recording, delay: Duration) -> Outages {
        Outages::by_rule(case, recording, delay, is_down)
    }

    /// Also lists the periods in which a fault hits a node that is up, or cuts it off from the majority.
    pub fn with_impaired_nodes(case: &Case, recording: &Recording) -> Outages {
        let nodes = case.client_facing_nodes();
        Outages::by_rule(case, recording, Duration::ZERO, |fault, hosts, node| {
            let is_reached = |peer: &&String| !fault.blocks(hosts, node, peer) && !fault.blocks(hosts, peer, node);
            let is_target = !fault.targets().is_empty() && hosts.iter().any(|host| host == node);
            is_down(fault, hosts, node) || is_target || 2 * nodes.iter().filter(is_reached).count() < nodes.len()
        })
    }

    /// `is_avoided` gets a fault, the hosts that it hit, and a node.
    fn by_rule(
        case: &Case,
        recording: &Recording,
        delay: Duration,
        is_avoided: impl Fn(&Fault, &[String], &str) -> bool,
    ) -> Outages {
        // Clients that ask the service for its primary have no load balancer.
        if case.settings().discovers_nodes {
            return Outages(Vec::new());
        }

        let periods_of = |node: &String| {
            let is_affected = |step: &&Step| {
                let hosts = recording.impacts.get(&step.id).map_or(&[][..], |impact| &impact.hosts);
                is_avoided(&step.fault, hosts, node)
            };
            let steps = case.schedule.iter().filter(is_affected);
            let intervals = steps.flat_map(|step| recording.resolve_step(step).active_intervals(case.length_ms));
            intervals.map(|(start, end)| Duration::from_millis(start) + delay..Duration::from_millis(end)).collect()
        };
        Outages(case.client_facing_nodes().iter().map(|node| (node.clone(), periods_of(node))).collect())
    }

    /// Returns whether a load balancer would have sent the request to another node.
    pub fn divert(&self, request: &Operation<'_>) -> bool {
        let is_down =
            |periods: &[Range<Duration>]| periods.iter().any(|period| period.contains(&request.invocation().time));
        self.0.iter().any(|(node, periods)| node == request.node() && is_down(periods))
            && !self.0.iter().all(|(_, periods)| is_down(periods))
    }
}

fn is_down(fault: &Fault, hosts: &[String], node: &str) -> bool {
    let is_stopped = fault.stops_processes() && hosts.iter().any(|host| host == node);
    is_stopped || fault.blocks(hosts, CLIENTS, node) || fault.blocks(hosts, node, CLIENTS)
}

/// A request, as far as it concerns a pause.
#[derive(Clone, Copy, Debug)]
pub struct Request {
    /// The time of its first attempt.
    pub sent_at: Duration,
    /// The time at which it was served, if it was.
    pub served_at: Option<Duration>,
}

/// Returns the longest pause of a run, from its first fault to the end of its last, at the nodes that the faults spare.
///
/// A run has few clients. If all of them wait at an impaired node, that shows nothing about the other nodes.
pub fn of_run(case: &Case, recording: &Recording, results: &Results, operations: &[Operation<'_>]) -> Duration {
    let Some(period) = period_of_faults(results) else { return Duration::ZERO };
    let outages = Outages::with_impaired_nodes(case, recording);
    let mut requests = requests(recording, operations);
    requests.retain(|(request, _)| !outages.divert(request));

    let pause_of = |requests: Vec<Request>| {
        let count = u32::try_from(requests.len()).unwrap_or(u32::MAX).max(1);
        measure(&requests, &period, &period, length(&case.main_phase()) / count)
    };
    reads_and_writes(&requests).map(pause_of).into_iter().max().unwrap_or_default()
}

/// Returns the time from the start of the first fault to the end of the last.
pub fn period_of_faults(results: &Results) -> Option<Range<Duration>> {
    let windows_ms = results.effects.iter().map(|effect| effect.window_ms);
    let (start_ms, end_ms) = windows_ms.reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))?;
    Some(Duration::from_millis(start_ms)..Duration::from_millis(end_ms))
}

/// Returns the longest wait of the `requests` in `period`, or zero if a slower route explains it.
///
/// The other requests of the period `typical` show the latency of that route. Requests are about `interval` apart.
pub fn measure(
    requests: &[Request],
    period: &Range<Duration>,
    typical: &Range<Duration>,
    interval: Duration,
) -> Duration {
    let wait = longest_wait(requests, period);
    let others =
        requests.iter().filter(|request| typical.contains(&request.sent_at) && !wait.contains(&request.sent_at));
    let mut latencies: Vec<Duration> =
        others.filter_map(|request| Some(request.served_at?.saturating_sub(request.sent_at))).collect();
    latencies.sort_unstable();
    let p90 = latencies.get((latencies.len() * 9).div_ceil(10).saturating_sub(1)).copied().unwrap_or_default();

    // A new connection doubles the latency.
    if length(&wait) > interval + 2 * p90 { length(&wait) } else { Duration::ZERO }
}

/// Returns the longest wait in the reads or in the other requests of `period`, whatever its cause. A plan that must
/// outlast a failover needs this upper bound of the pause.
pub(crate) fn wait_of_any_cause(operations: &[Operation<'_>], period: &Range<Duration>) -> Duration {
    let requests: Vec<_> = operations.iter().map(|request| (*request, served_at(request))).collect();
    let waits = reads_and_writes(&requests).map(|requests| length(&longest_wait(&requests, period)));
    waits.into_iter().max().unwrap_or_default()
}

/// Separates the reads from the other requests. A refused write does not end a pause, so it is omitted.
fn reads_and_writes(requests: &[(Operation<'_>, Option<Duration>)]) -> [Vec<Request>; 2] {
    let to_request = |(request, served_at): &(Operation<'_>, Option<Duration>)| Request {
        sent_at: request.invocation().time,
        served_at: *served_at,
    };
    [true, false].map(|is_read| {
        let is_refused = |request: &Operation<'_>| !is_read && request.is_ok() && !is_acknowledged(request);
        let selected =
            requests.iter().filter(|(request, _)| (request.f() == "read") == is_read && !is_refused(request));
        selected.map(to_request).collect()
    })
}

/// Returns the longest time from a request of `period` to the next success of that request or of a later one. Without
/// such a success, the wait ends with the period. The `requests` are in the order in which they were sent.
fn longest_wait(requests: &[Request], period: &Range<Duration>) -> Range<Duration> {
    let mut longest = Duration::ZERO..Duration::ZERO;
    let mut next_success = None;
    for request in requests.iter().rev() {
        next_success = next_success.into_iter().chain(request.served_at).min();
        let wait = request.sent_at..next_success.unwrap_or(period.end);
        if period.contains(&wait.start) && length(&wait) > length(&longest) {
            longest = wait;
        }
    }
    longest
}

fn length(period: &Range<Duration>) -> Duration {
    period.end.saturating_sub(period.start)
}
