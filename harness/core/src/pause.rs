//! Measures pauses: the periods in which clients get no successful response.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_checker::data::is_acknowledged;
use netsplit_nemesis::Step;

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

/// Returns the longest pause of the main phase, for clients that avoid a node while it is down.
pub fn of_run(case: &Case, recording: &Recording, operations: &[Operation<'_>]) -> Duration {
    let outages = Outages::new(case, recording, Duration::ZERO);
    let operations: Vec<_> = operations.iter().copied().filter(|request| !outages.divert(request)).collect();
    longest_pause(&operations, &case.main_phase())
}

/// Returns the longest pause in the reads or in the other requests of `period`. A refused write does not end a pause.
pub(crate) fn longest_pause(operations: &[Operation<'_>], period: &Range<Duration>) -> Duration {
    let pause_of = |is_read: bool| {
        let is_refused = |request: &Operation<'_>| !is_read && request.is_ok() && !is_acknowledged(request);
        let requests = operations.iter().filter(|request| (request.f() == "read") == is_read && !is_refused(request));
        longest_wait(requests.map(|request| (request.invocation().time, served_at(request))), period)
    };
    pause_of(true).max(pause_of(false))
}

/// Returns the longest time from a request of `period` to the next success of that request or of a later one. Without
/// such a success, the wait ends with the period.
///
/// Each request is the time at which it was sent and any time at which it was served, in the order of the first time.
pub fn longest_wait(
    requests: impl DoubleEndedIterator<Item = (Duration, Option<Duration>)>,
    period: &Range<Duration>,
) -> Duration {
    let mut longest = Duration::ZERO;
    let mut next_success = None;
    for (sent_at, served_at) in requests.rev() {
        next_success = next_success.into_iter().chain(served_at).min();
        if period.contains(&sent_at) {
            longest = longest.max(next_success.unwrap_or(period.end).saturating_sub(sent_at));
        }
    }
    longest
}
