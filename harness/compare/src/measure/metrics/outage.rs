//! Measures how one stream of requests is affected while hosts are powered off.

use std::ops::Range;
use std::time::Duration;

use netsplit_checker::Operation;

use super::served_at;
use crate::measure::statistics::Ratio;

pub(crate) const WRITES_DEFINITION: &str = "The share of updates that succeeded while one host was powered off. Each host \
    fails in a separate run, and the range spans the hosts. Clients avoid the failed host, as they would behind a load \
    balancer, after a study's failover delay. Updates from the last quarter of the failure do not count, because they may still be in progress at its end.";

/// The shortest measurable downtime. Writes arrive at random times, so shorter gaps also occur in normal operation.
pub const RESOLUTION: Duration = Duration::from_millis(500);

/// The interruption of requests, from least to most severe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Downtime {
    /// Requests succeeded again after this time.
    Recovered(Duration),
    /// Some requests kept failing, for example those to the keys of the failed host.
    PartlyUntilRestart,
    /// Requests did not resume.
    UntilRestart,
}

impl Downtime {
    pub(crate) const NONE: Downtime = Downtime::Recovered(Duration::ZERO);

    /// Classifies the longest time without an acknowledged write in a failure of length `failure_length`.
    pub fn from_gap(gap: Duration, failure_length: Duration) -> Downtime {
        if gap + RESOLUTION > failure_length { Downtime::UntilRestart } else { Downtime::Recovered(gap) }
    }

    /// Returns the length of the interruption in a failure of length `failure_length`.
    pub(crate) fn length(self, failure_length: Duration) -> Duration {
        if let Downtime::Recovered(length) = self { length } else { failure_length }
    }

    /// Formats the downtime for a reader.
    pub fn label(self) -> String {
        match self {
            Downtime::Recovered(length) if length < RESOLUTION => "< 0.5 s".to_owned(),
            Downtime::Recovered(length) => format!("{:.1} s", length.as_secs_f64()),
            Downtime::PartlyUntilRestart => "until restart (some writes)".to_owned(),
            Downtime::UntilRestart => "until restart".to_owned(),
        }
    }
}

/// The effect of one failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outage {
    /// The successful requests, out of the measured requests.
    pub(crate) served: Ratio,
    /// The longest time without a successful response.
    pub longest_gap: Duration,
    /// The time from the failure until the last unsuccessful request was sent.
    pub(crate) last_failure: Duration,
    pub(crate) downtime: Downtime,
}

/// Measures writes that were sent at random times. Returns `None` if no write succeeded before the failure.
pub fn measure(writes: &[Operation<'_>], failure: &Range<Duration>) -> Option<Outage> {
    measure_with(writes, failure, RESOLUTION, &served_at)
}

/// Like [`measure`], for any requests. Requests have resumed if none failed in the last `quiet_time` that is measured.
pub(super) fn measure_with(
    requests: &[Operation<'_>],
    failure: &Range<Duration>,
    quiet_time: Duration,
    success_time: &dyn Fn(&Operation<'_>) -> Option<Duration>,
) -> Option<Outage> {
    let first_success = requests.iter().filter_map(success_time).min().filter(|time| *time <= failure.start)?;
    let length = failure.end.saturating_sub(failure.start);
    let mut success_times: Vec<Duration> =
        requests.iter().filter_map(success_time).map(|time| time.clamp(failure.start, failure.end)).collect();
    success_times.push(failure.end);
    success_times.sort_unstable();
    let longest_gap = success_times.windows(2).map(|pair| pair[1].saturating_sub(pair[0])).max()?;

    let window = failure.start..failure.start + length * 3 / 4;
    let measured = || requests.iter().filter(|request| window.contains(&request.invocation.time));
    let succeeded = |request: &Operation<'_>| success_time(request).is_some_and(|time| time < failure.end);
    let fails_anyway = requests.iter().any(|request| {
        let ended_before_failure = request.completion.is_some_and(|completion| completion.time < failure.start);
        request.invocation.time > first_success && ended_before_failure && !succeeded(request)
    });
    let failures = measured().filter(|request| !fails_anyway && !succeeded(request));
    let last_failed_at = failures.map(|request| request.invocation.time).max();
    let last_failure = last_failed_at.unwrap_or_default().saturating_sub(failure.start);
    let by_failures = match last_failed_at {
        None => Downtime::NONE,
        Some(time) if time + quiet_time < window.end => Downtime::Recovered(last_failure),
        // Responses that were already on their way when the host failed do not show that requests resumed.
        Some(_) if !requests.iter().any(|request| request.invocation.time >= failure.start && succeeded(request)) => {
            Downtime::UntilRestart
        }
        Some(_) if measured().any(succeeded) && longest_gap < length / 2 => Downtime::PartlyUntilRestart,
        // A cache served the first requests, and then expired.
        Some(_) if !requests.iter().any(|request| request.invocation.time >= window.end && succeeded(request)) => {
            Downtime::UntilRestart
        }
        // A late failover ended the outage.
        Some(_) => Downtime::Recovered(last_failure),
    };
    let downtime = Downtime::from_gap(longest_gap, length).max(by_failures);
    Some(Outage { served: measured().map(succeeded).collect(), longest_gap, last_failure, downtime })
}

#[cfg(test)]
mod tests {
    use netsplit_checker::{Actor, Event, History, Kind, Value};

    use super::*;

    /// Returns the downtime of a failure from 2 s to 10 s. A write is sent every 100 ms and takes 10 ms.
    fn downtime(fails: fn(u64) -> bool) -> Option<String> {
        let mut history = History::default();
        for sent_ms in (0..10_000).step_by(100) {
            for (kind, ms) in
                [(Kind::Invoke, sent_ms), (if fails(sent_ms) { Kind::Fail } else { Kind::Ok }, sent_ms + 10)]
            {
                history.events.push(Event {
                    index: history.events.len() as u64,
                    time: Duration::from_millis(ms),
                    process: Actor::Process(0),
                    node: None,
                    kind,
                    f: "add".into(),
                    key: Value::Nil,
                    value: Value::Nil,
                    error: None,
                });
            }
        }
        let failure = Duration::from_secs(2)..Duration::from_secs(10);
        measure(&history.operations().unwrap(), &failure).map(|outage| outage.downtime.label())
    }

    #[test]
    fn downtime_covers_total_and_partial_outages() {
        assert_eq!(downtime(|_| false).unwrap(), "< 0.5 s");
        assert_eq!(downtime(|ms| ms >= 2000).unwrap(), "until restart");
        assert_eq!(downtime(|ms| (2000..4000).contains(&ms)).unwrap(), "2.0 s");
        assert_eq!(downtime(|ms| (2000..9000).contains(&ms)).unwrap(), "7.0 s");
        assert_eq!(downtime(|ms| ms >= 2000 && ms % 400 == 0).unwrap(), "until restart (some writes)");
        assert_eq!(downtime(|ms| (2000..=4000).contains(&ms) && ms % 400 == 0).unwrap(), "2.0 s");
    }

    #[test]
    fn the_failure_is_not_blamed_for_writes_that_fail_without_it() {
        assert_eq!(downtime(|ms| ms % 400 == 0).unwrap(), "< 0.5 s");
        assert_eq!(downtime(|_| true), None);
    }
}
