//! Measures pauses: the periods in which clients get no successful response.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_checker::data::is_acknowledged;
use netsplit_nemesis::Step;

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

/// The periods in which a health check knows that a node is stopped or unreachable.
pub struct Outages(Vec<(String, Vec<Range<Duration>>)>);

impl Outages {
    /// Lists the outages of each node that serves clients. The health check notices one after `delay`.
    pub fn new(case: &Case, recording: &Recording, delay: Duration) -> Outages {
        // Clients that ask the service for its primary have no load balancer.
        if case.settings().discovers_nodes {
            return Outages(Vec::new());
        }

        let periods_of = |node: &String| {
            let is_affected = |step: &&Step| {
                let hosts = recording.impacts.get(&step.id).map_or(&[][..], |impact| &impact.hosts);
                let is_stopped = step.fault.stops_processes() && hosts.contains(node);
                is_stopped || step.fault.blocks(hosts, CLIENTS, node) || step.fault.blocks(hosts, node, CLIENTS)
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

/// A request, as far as it concerns a pause.
#[derive(Clone, Copy, Debug)]
pub struct Request<'h> {
    /// The time of its first attempt.
    pub sent_at: Duration,
    /// The time at which it was served, if it was.
    pub served_at: Option<Duration>,
    /// The node that its client happened to choose, if the client could have chosen another.
    pub chosen_node: Option<&'h str>,
}

/// Returns the longest pause of a run, from its first fault to the end of its last, for clients that avoid a node while it
/// is down.
pub fn of_run(case: &Case, recording: &Recording, results: &Results, operations: &[Operation<'_>]) -> Duration {
    let Some(period) = period_of_faults(results) else { return Duration::ZERO };
    let outages = Outages::new(case, recording, Duration::ZERO);
    let mut requests = requests(recording, operations);
    requests.retain(|(request, _)| !outages.divert(request));

    let used_nodes: BTreeSet<&str> = requests.iter().map(|(request, _)| request.node()).collect();
    let has_choice = used_nodes.len() > 1 && !case.settings().discovers_nodes;
    let pause_of = |requests: Vec<Request<'_>>| {
        // This is the expected maximum of the gaps between requests at random times.
        let count = f64::from(u32::try_from(requests.len()).unwrap_or(u32::MAX)).max(1.0);
        let interval = Duration::from_millis(case.length_ms - case.start_ms).mul_f64(count.ln() / count);
        measure(&requests, &period, &period, interval)
    };
    reads_and_writes(&requests, has_choice).map(pause_of).into_iter().max().unwrap_or_default()
}

/// Returns the time from the start of the first fault to the end of the last.
pub fn period_of_faults(results: &Results) -> Option<Range<Duration>> {
    let windows_ms = results.effects.iter().map(|effect| effect.window_ms);
    let (start_ms, end_ms) = windows_ms.reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))?;
    Some(Duration::from_millis(start_ms)..Duration::from_millis(end_ms))
}

/// Returns the longest wait of the `requests` in `period`, or zero if a slower route explains it.
///
/// The other requests of the period `typical` show the latency of that route. Requests are at most `interval` apart.
pub fn measure(
    requests: &[Request<'_>],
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

/// Returns the longest wait in the reads or in the other requests of `period`, whatever its cause.
pub(crate) fn longest_pause(operations: &[Operation<'_>], period: &Range<Duration>) -> Duration {
    let requests: Vec<_> = operations.iter().map(|request| (*request, served_at(request))).collect();
    let waits = reads_and_writes(&requests, false).map(|requests| length(&longest_wait(&requests, period)));
    waits.into_iter().max().unwrap_or_default()
}

/// Separates the reads from the other requests. A refused write does not end a pause, so it is omitted.
fn reads_and_writes<'h>(requests: &[(Operation<'h>, Option<Duration>)], has_choice: bool) -> [Vec<Request<'h>>; 2] {
    let to_request = |(request, served_at): &(Operation<'h>, Option<Duration>)| Request {
        sent_at: request.invocation().time,
        served_at: *served_at,
        chosen_node: request.invocation().node.filter(|_| has_choice),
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
fn longest_wait(requests: &[Request<'_>], period: &Range<Duration>) -> Range<Duration> {
    let mut longest = Duration::ZERO..Duration::ZERO;
    let mut next_success = None;
    for (position, request) in requests.iter().enumerate().rev() {
        next_success = next_success.into_iter().chain(request.served_at).min();
        let wait = request.sent_at..next_success.unwrap_or(period.end);
        if period.contains(&wait.start)
            && length(&wait) > length(&longest)
            && !is_at_one_node(&requests[position..], &wait)
        {
            longest = wait;
        }
    }
    longest
}

/// Returns whether all requests from the first half of a wait happened to go to one node. The others may have been serving.
fn is_at_one_node(requests: &[Request<'_>], wait: &Range<Duration>) -> bool {
    let mut early_requests = requests.iter().take_while(|request| request.sent_at <= wait.start + length(wait) / 2);
    requests[0].chosen_node.is_some() && early_requests.all(|request| request.chosen_node == requests[0].chosen_node)
}

fn length(period: &Range<Duration>) -> Duration {
    period.end.saturating_sub(period.start)
}
