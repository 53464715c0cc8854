//! Measures a *stream*: one kind of request from one group of clients in one situation.

use std::ops::Range;
use std::time::Duration;

use netsplit_core::pause;

use crate::statistics::Ratio;

/// The shortest pause that requests at random times can show. Shorter gaps also occur in normal operation.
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

    /// Formats the downtime for a CSV file.
    pub fn label(self) -> String {
        match self {
            Downtime::Recovered(length) if length < RESOLUTION => "< 0.5 s".to_owned(),
            Downtime::Recovered(length) => format!("{:.1} s", length.as_secs_f64()),
            Downtime::PartlyUntilRestart => "until restart (some writes)".to_owned(),
            Downtime::UntilRestart => "until restart".to_owned(),
        }
    }
}

/// One request of a stream.
#[derive(Clone, Copy, Debug)]
pub(super) struct Attempt {
    pub(super) sent_at: Duration,
    /// The time of the response, unless the request failed.
    pub(super) served_at: Option<Duration>,
    pub(super) opens_connection: bool,
    /// Whether a passing fault impaired the node. A series of such requests shows no pause of the other nodes.
    pub(super) is_at_impaired_node: bool,
}

impl Attempt {
    fn latency(&self) -> Option<Duration> {
        Some(self.served_at?.saturating_sub(self.sent_at))
    }
}

/// The times at which a run is measured.
pub(super) struct Window {
    /// The requests that were sent in this period can be part of a pause.
    pub(super) period: Range<Duration>,
    /// Whether one fault lasts throughout the period. Otherwise, faults come and go, and end with the period.
    pub(super) is_long_fault: bool,
    /// Whether the latencies include new connections, because faults that come and go make clients reconnect.
    pub(super) counts_new_connections: bool,
    /// The longest time between two requests.
    pub(super) interval: Duration,
    /// The time in which the requests visit every key.
    pub(super) key_cycle: Duration,
    /// The mean time that a request gains because a tick of the simulation delivers it as if it had left at the tick's start.
    pub(super) head_start: Duration,
}

impl Window {
    /// Returns the period of the shares and the latencies. The first half of a long fault is left to the failover.
    pub(super) fn measured(&self) -> Range<Duration> {
        let Range { start, end } = self.period;
        if self.is_long_fault { (start + end) / 2..end } else { start..end }
    }
}

/// The figures of a stream.
#[derive(Clone, Debug, Default)]
pub(crate) struct Stream {
    pub(crate) served: Ratio,
    /// The same share, including any failover.
    pub(crate) served_from_start: Ratio,
    /// The latencies of the successful requests that reused a connection, or of all if none did or the window counts all.
    pub(crate) latencies: Vec<Duration>,
    /// The pause, or `None` if no request succeeded before the fault.
    pub(crate) downtime: Option<Downtime>,
}

impl Stream {
    /// Measures `attempts`, which are in the order in which they were sent.
    pub(super) fn new(attempts: &[Attempt], window: &Window) -> Stream {
        let measured = sent_in(attempts, &window.measured());
        let served = |attempts: &[Attempt]| attempts.iter().map(|attempt| attempt.served_at.is_some()).collect();
        let latencies_of = |opens_connection| -> Vec<Duration> {
            measured
                .iter()
                .filter(|attempt| attempt.opens_connection == opens_connection)
                .filter_map(Attempt::latency)
                .map(|latency| latency + window.head_start)
                .collect()
        };

        let mut latencies = latencies_of(false);
        if latencies.is_empty() || window.counts_new_connections {
            latencies.extend(latencies_of(true));
        }

        Stream {
            served: served(measured),
            served_from_start: served(sent_in(attempts, &window.period)),
            downtime: downtime(attempts, window),
            latencies,
        }
    }
}

fn sent_in<'a>(attempts: &'a [Attempt], period: &Range<Duration>) -> &'a [Attempt] {
    let position = |time| attempts.partition_point(|attempt| attempt.sent_at < time);
    &attempts[position(period.start)..position(period.end.max(period.start))]
}

fn downtime(attempts: &[Attempt], window: &Window) -> Option<Downtime> {
    let Range { start, end } = window.period;
    if !window.is_long_fault {
        return Some(Downtime::Recovered(longest_wait(attempts, window)));
    }

    let has_failed = |attempt: &Attempt| attempt.served_at.is_none();
    let all_failed = |attempts: &[Attempt]| !attempts.is_empty() && attempts.iter().all(has_failed);
    let earlier = sent_in(attempts, &(Duration::ZERO..start));
    // The requests just before the fault can be its victims.
    let undisturbed = &earlier[..earlier.len().div_ceil(2)];
    if all_failed(undisturbed) {
        return None;
    }
    if all_failed(sent_in(attempts, &((start + 3 * end) / 4..end))) {
        return Some(Downtime::UntilRestart);
    }

    // The fault is not blamed for requests that also fail without it.
    let fails_anyway =
        undisturbed.iter().any(|attempt| has_failed(attempt) && attempt.sent_at + window.key_cycle < start);
    let last_failure = sent_in(attempts, &window.period).iter().rfind(|attempt| has_failed(attempt) && !fails_anyway);
    let last_failed_at = last_failure.map_or(start, |attempt| attempt.sent_at);
    if last_failed_at + window.key_cycle >= end {
        return Some(Downtime::PartlyUntilRestart);
    }
    Some(Downtime::Recovered(longest_wait(attempts, window).max(last_failed_at.saturating_sub(start))))
}

fn longest_wait(attempts: &[Attempt], window: &Window) -> Duration {
    let to_request = |&Attempt { sent_at, served_at, .. }| pause::Request { sent_at, served_at };
    let requests: Vec<_> = attempts.iter().filter(|attempt| !attempt.is_at_impaired_node).map(to_request).collect();
    pause::measure(&requests, &window.period, &window.measured(), window.interval)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Measures a fault from 2 s to 10 s, with a request every 100 ms. `latency_ms` maps the time of a request to its
    /// latency, or to `None` if it fails.
    fn measure(is_long_fault: bool, latency_ms: fn(u64) -> Option<u64>) -> Stream {
        let to_attempt = |ms| Attempt {
            is_at_impaired_node: false,
            sent_at: Duration::from_millis(ms),
            served_at: latency_ms(ms).map(|latency_ms| Duration::from_millis(ms + latency_ms)),
            opens_connection: false,
        };
        let attempts: Vec<Attempt> = (0..10_000).step_by(100).map(to_attempt).collect();

        let period = Duration::from_secs(2)..Duration::from_secs(10);
        let interval = Duration::from_millis(100);
        Stream::new(
            &attempts,
            &Window {
                period,
                is_long_fault,
                counts_new_connections: false,
                interval,
                key_cycle: 7 * interval,
                head_start: Duration::ZERO,
            },
        )
    }

    fn downtime(latency_ms: fn(u64) -> Option<u64>) -> Option<Downtime> {
        measure(true, latency_ms).downtime
    }

    fn recovered(ms: u64) -> Downtime {
        Downtime::Recovered(Duration::from_millis(ms))
    }

    #[test]
    fn a_failover_lowers_the_share_only_if_faults_come_and_go() {
        let [long_fault, short_faults] =
            [true, false].map(|is_long| measure(is_long, |ms| (!(2000..5000).contains(&ms)).then_some(10)));

        assert_eq!(
            [long_fault.served, short_faults.served],
            [Ratio { hits: 40, all: 40 }, Ratio { hits: 50, all: 80 }]
        );
        assert_eq!([long_fault.downtime, short_faults.downtime], [Some(recovered(3010)); 2]);
    }

    #[test]
    fn a_slower_route_and_a_new_connection_are_latency_but_a_held_request_is_a_pause() {
        assert_eq!(downtime(|ms| Some(if ms < 2000 { 10 } else { 400 })), Some(Downtime::NONE));
        assert_eq!(downtime(|ms| Some(if ms == 3000 { 60 } else { 30 })), Some(Downtime::NONE));
        assert_eq!(downtime(|ms| Some(if (2000..2300).contains(&ms) { 2310 - ms } else { 10 })), Some(recovered(310)));
    }

    #[test]
    fn downtime_covers_total_and_partial_outages() {
        assert_eq!(downtime(|ms| (ms < 2000).then_some(10)), Some(Downtime::UntilRestart));
        assert_eq!(downtime(|ms| (ms < 6000).then_some(10)), Some(Downtime::UntilRestart), "a cache has expired");
        assert_eq!(downtime(|ms| (!(2000..9000).contains(&ms)).then_some(10)), Some(recovered(7010)));
        assert_eq!(downtime(|ms| (ms < 2000 || ms % 400 > 0).then_some(10)), Some(Downtime::PartlyUntilRestart));
        assert_eq!(downtime(|ms| (!(2000..=4000).contains(&ms) || ms % 400 > 0).then_some(10)), Some(recovered(2000)));
    }

    #[test]
    fn the_fault_is_not_blamed_for_requests_that_fail_without_it() {
        assert_eq!(downtime(|ms| (ms % 400 > 0).then_some(10)), Some(Downtime::NONE));
        assert_eq!(downtime(|_| None), None);
    }
}
