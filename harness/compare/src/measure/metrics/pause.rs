//! Measures the pause in the service after the failure of a host or a region.
//!
//! Downtime and the RTO are both this pause. They differ only in what fails.

use std::ops::Range;
use std::time::Duration;

use netsplit_checker::Operation;

use super::outage::{self, Downtime, Outage, RESOLUTION};
use super::served_at;
use crate::measure::estimate::{Estimate, to_ms};
use crate::measure::statistics::Ratio;

pub(crate) const DEFINITION: &str = "The longest pause in the reads or the updates of any region's clients after a host or \
    a region loses power. Clients send both at a steady rate, and avoid the failed nodes after a study's failover delay. The \
    pause is the longest time without a successful response, or the time until the last unsuccessful request was sent, \
    whichever is longer. A slower route is not a pause. “Down” means that requests still failed when the measurement ended.";

/// The number of keys that the steady reads rotate through, and also the steady updates. A failure can affect only some.
pub(crate) const STEADY_KEYS: u32 = 6;

/// Returns the time between two steady reads, and between two steady updates, of one region's clients.
pub(crate) fn request_interval(fault_length: Duration) -> Duration {
    const REQUESTS_PER_FAULT: u128 = 60;
    const MAX_INTERVAL_MS: u64 = 200;
    let interval_ms = u64::try_from(fault_length.as_millis() / REQUESTS_PER_FAULT).unwrap_or(u64::MAX);
    Duration::from_millis(interval_ms.min(MAX_INTERVAL_MS))
}

/// Returns the time in which steady requests visit every key.
pub(crate) fn key_cycle(interval: Duration) -> Duration {
    RESOLUTION.max(interval * (STEADY_KEYS + 1))
}

/// The effect of one failure on the clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Pause {
    /// The pause in the reads, or `None` if the clients send none.
    pub(crate) reads: Option<Downtime>,
    /// The pause in the updates, or `None` if the clients send none.
    pub(crate) writes: Option<Downtime>,
    /// The successful updates during the failure, out of the measured updates.
    pub(crate) served_writes: Ratio,
    /// The time between two requests, or `None` if they came at random times.
    interval: Option<Duration>,
}

impl Pause {
    /// Measures the steady reads and updates of each region's clients. Returns `None` if some of them never succeeded
    /// before the failure.
    pub(crate) fn of_steady_requests(
        regions: &[Vec<Operation<'_>>],
        failure: &Range<Duration>,
        interval: Duration,
        is_useless: &dyn Fn(&Operation<'_>) -> bool,
    ) -> Option<Pause> {
        let mut pause = Pause { reads: None, writes: None, served_writes: Ratio::default(), interval: Some(interval) };
        let success_time = |request: &Operation<'_>| served_at(request).filter(|_| !is_useless(request));
        let measure_stream = |requests: &[Operation<'_>]| {
            let outage = outage::measure_with(requests, failure, key_cycle(interval), &success_time)?;
            // The route around the failure can be slower, which delays the first response without any pause. A new
            // connection doubles that delay.
            let usual_gap = interval + slowest_late_response(requests, failure) * 2;
            Some(Outage { downtime: without_usual_gaps(&outage, usual_gap), ..outage })
        };
        for requests in regions {
            let (reads, writes): (Vec<_>, Vec<_>) = requests.iter().partition(|request| request.f() == "read");
            let writes = measure_stream(&writes)?;
            pause.reads = pause.reads.max(Some(measure_stream(&reads)?.downtime));
            pause.writes = pause.writes.max(Some(writes.downtime));
            pause.served_writes.add(writes.served);
        }
        Some(pause)
    }

    /// Measures a run that has only writes, at random times. Returns `None` if none succeeded before the failure.
    pub(crate) fn of_random_writes(writes: &[Operation<'_>], failure: &Range<Duration>) -> Option<Pause> {
        let outage = outage::measure(writes, failure)?;
        let writes = Some(without_usual_gaps(&outage, RESOLUTION));
        Some(Pause { reads: None, writes, served_writes: outage.served, interval: None })
    }

    /// Omits the reads or the updates if a workload with this share of reads has none.
    pub(crate) fn for_read_share(self, share: f64) -> Pause {
        Pause { reads: self.reads.filter(|_| share > 0.0), writes: self.writes.filter(|_| share < 1.0), ..self }
    }

    /// Returns the longer of the pauses in the reads and in the updates.
    pub(crate) fn downtime(self) -> Downtime {
        self.reads.max(self.writes).unwrap_or(Downtime::NONE)
    }

    /// Returns the pause in milliseconds. It is infinite if requests still failed at the end.
    pub(crate) fn estimate(self) -> Estimate {
        match (self.downtime(), self.interval) {
            (Downtime::NONE, Some(_)) => Estimate::exact(0.0),
            (Downtime::NONE, None) => Estimate::new(0.0, 0.0, to_ms(RESOLUTION)),
            // The service can have resumed at any time since the previous request.
            (Downtime::Recovered(length), interval) => {
                Estimate::exact(to_ms(length)).with_overestimate(to_ms(interval.unwrap_or_default()))
            }
            (Downtime::PartlyUntilRestart | Downtime::UntilRestart, _) => Estimate::exact(f64::INFINITY),
        }
    }
}

/// Returns the highest latency of a successful request from the second half of the failure.
fn slowest_late_response(requests: &[Operation<'_>], failure: &Range<Duration>) -> Duration {
    let second_half = (failure.start + failure.end) / 2..failure.end;
    let late_requests = requests.iter().filter(|request| second_half.contains(&request.invocation.time));
    let latencies = late_requests.filter_map(|request| served_at(request)?.checked_sub(request.invocation.time));
    latencies.max().unwrap_or_default()
}

fn without_usual_gaps(outage: &Outage, usual_gap: Duration) -> Downtime {
    match outage.downtime {
        Downtime::Recovered(_) if outage.longest_gap <= usual_gap => Downtime::Recovered(outage.last_failure),
        downtime => downtime,
    }
}

#[cfg(test)]
mod tests {
    use netsplit_checker::{Actor, Event, History, Kind, Value};

    use super::*;

    /// Measures a failure from 2 s to 10 s, with a read and an update every 100 ms. `latency_ms` maps the function and
    /// the time of a request to its latency, or to `None` if it fails.
    fn measure(latency_ms: fn(&str, u64) -> Option<u64>) -> Pause {
        let mut events = Vec::new();
        let requests = (50..10_000).step_by(100).flat_map(|sent_ms| [("read", sent_ms), ("write", sent_ms)]);
        for (process, (f, sent_ms)) in (0..).zip(requests) {
            let latency_ms = latency_ms(f, sent_ms);
            let outcome = if latency_ms.is_some() { Kind::Ok } else { Kind::Fail };
            for (kind, ms) in [(Kind::Invoke, sent_ms), (outcome, sent_ms + latency_ms.unwrap_or(1))] {
                events.push(Event {
                    index: 0,
                    time: Duration::from_millis(ms),
                    process: Actor::Process(process),
                    node: None,
                    kind,
                    f: f.into(),
                    key: Value::Nil,
                    value: Value::Nil,
                    error: None,
                });
            }
        }
        events.sort_by_key(|event| event.time);
        (0..).zip(&mut events).for_each(|(index, event)| event.index = index);
        let history = History { events };
        let failure = Duration::from_secs(2)..Duration::from_secs(10);
        Pause::of_steady_requests(&[history.operations().unwrap()], &failure, Duration::from_millis(100), &|_| false)
            .unwrap()
    }

    #[test]
    fn a_slower_route_is_not_a_pause_but_a_short_election_is() {
        let slower_route = measure(|_, ms| Some(if ms < 2000 { 10 } else { 400 }));
        assert_eq!(slower_route.estimate(), Estimate::exact(0.0));
        let held_requests = measure(|_, ms| Some(if (2000..2300).contains(&ms) { 2310 - ms } else { 10 }));
        assert_eq!(held_requests.estimate(), Estimate::new(310.0, 210.0, 310.0));
    }

    #[test]
    fn opening_a_connection_is_not_a_pause() {
        let pause = measure(|_, ms| {
            Some(if ms == 3050 {
                60
            } else if ms == 2950 {
                10
            } else {
                30
            })
        });
        assert_eq!(pause.estimate(), Estimate::exact(0.0));
    }

    #[test]
    fn a_design_that_serves_only_updates_is_down() {
        let pause = measure(|f, ms| (f == "write" || ms < 2000).then_some(10));
        assert_eq!([pause.reads, pause.writes], [Some(Downtime::UntilRestart), Some(Downtime::NONE)]);
        assert!(pause.estimate().value.is_infinite());
    }
}
