//! Measures how writes are affected while one host is powered off.

use std::ops::Range;
use std::time::Duration;

use netsplit_checker::Operation;

use super::served_at;
use crate::measure::statistics::Ratio;

pub(crate) const WRITES_DEFINITION: &str = "The share of writes that succeeded while one host was powered off. Each host \
    fails in a separate run, and the range spans the hosts. Clients avoid the failed host, as they would behind a load \
    balancer, after a study's failover delay. Writes from the last quarter of the failure do not count, because they may still be in progress at its end.";

pub(crate) const DOWNTIME_DEFINITION: &str = "The worst interruption of writes in the same runs: the longest time without an \
    acknowledged write, or the time from the failure until the last unsuccessful write was sent, whichever is longer. \
    “Until restart” means that writes were still failing when the measurement ended. If writes also failed before the \
    failure, only the time without an acknowledged write counts.";

/// The shortest measurable downtime. Writes arrive at random times, so shorter gaps also occur in normal operation.
pub(crate) const RESOLUTION: Duration = Duration::from_millis(500);

/// The interruption of writes, from least to most severe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Downtime {
    /// Writes succeeded again after this time.
    Recovered(Duration),
    /// Some writes kept failing, for example those to the keys of the failed host.
    PartlyUntilRestart,
    /// Writes did not resume.
    UntilRestart,
}

impl Downtime {
    /// Classifies the longest time without an acknowledged write in a failure of length `failure_length`.
    pub(crate) fn from_gap(gap: Duration, failure_length: Duration) -> Downtime {
        if gap + RESOLUTION > failure_length { Downtime::UntilRestart } else { Downtime::Recovered(gap) }
    }

    /// Returns the length of the interruption in a failure of length `failure_length`.
    pub(crate) fn length(self, failure_length: Duration) -> Duration {
        if let Downtime::Recovered(length) = self { length } else { failure_length }
    }

    /// Formats the downtime for a reader.
    pub(crate) fn label(self) -> String {
        match self {
            Downtime::Recovered(length) if length < RESOLUTION => "< 0.5 s".to_owned(),
            Downtime::Recovered(length) => format!("{:.1} s", length.as_secs_f64()),
            Downtime::PartlyUntilRestart => "until restart (some writes)".to_owned(),
            Downtime::UntilRestart => "until restart".to_owned(),
        }
    }
}

/// The effect of one host's failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Outage {
    /// The successful writes, out of the measured writes.
    pub(crate) writes: Ratio,
    /// The longest time without an acknowledged write.
    pub(crate) longest_gap: Duration,
    pub(crate) downtime: Downtime,
}

/// Measures a run that has only writes. Returns `None` if no write succeeded before the failure.
pub(crate) fn measure(writes: &[Operation<'_>], failure: &Range<Duration>) -> Option<Outage> {
    let first_success = writes.iter().filter_map(served_at).min().filter(|time| *time <= failure.start)?;
    let length = failure.end.saturating_sub(failure.start);
    let mut success_times: Vec<Duration> =
        writes.iter().filter_map(served_at).map(|time| time.clamp(failure.start, failure.end)).collect();
    success_times.push(failure.end);
    success_times.sort_unstable();
    let longest_gap = success_times.windows(2).map(|pair| pair[1].saturating_sub(pair[0])).max()?;

    let window = failure.start..failure.start + length * 3 / 4;
    let measured_writes = || writes.iter().filter(|write| window.contains(&write.invocation.time));
    let succeeded = |write: &Operation<'_>| served_at(write).is_some_and(|time| time < failure.end);
    let fails_anyway = writes.iter().any(|write| {
        let ended_before_failure = write.completion.is_some_and(|completion| completion.time < failure.start);
        write.invocation.time > first_success && ended_before_failure && !succeeded(write)
    });
    let last_failure = measured_writes().filter(|write| !succeeded(write)).map(|write| write.invocation.time).max();
    let by_failures = match last_failure.filter(|_| !fails_anyway) {
        None => Downtime::Recovered(Duration::ZERO),
        Some(time) if time + RESOLUTION < window.end => Downtime::Recovered(time.saturating_sub(failure.start)),
        // Responses that were already on their way when the host failed do not show that writes resumed.
        Some(_) if !writes.iter().any(|write| write.invocation.time >= failure.start && succeeded(write)) => {
            Downtime::UntilRestart
        }
        Some(_) if measured_writes().any(succeeded) && longest_gap < length / 2 => Downtime::PartlyUntilRestart,
        // A late failover ended the outage.
        Some(time) => Downtime::Recovered(time.saturating_sub(failure.start)),
    };
    let downtime = Downtime::from_gap(longest_gap, length).max(by_failures);
    Some(Outage { writes: measured_writes().map(succeeded).collect(), longest_gap, downtime })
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
