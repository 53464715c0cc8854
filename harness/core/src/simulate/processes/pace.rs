//! Reports what the programs are doing when simulated time nearly stops, or stays slow for a long time. Without this
//! notice, a busy-wait loop or a message storm would look like a hang in netsplit.

use std::time::{Duration, Instant};

use super::engine::State;
use crate::notice;
use crate::recording::format_timestamp;

/// The real time between two measurements.
const SAMPLE_INTERVAL: Duration = Duration::from_secs(5);

/// The thresholds for a notice, as `(slowdown, intervals)`. A threshold is reached when real time exceeds simulated
/// time by that factor for that many consecutive intervals.
const SLOWDOWN_THRESHOLDS: [(u32, usize); 2] = [(4, 6), (50, 1)];

/// The number of system calls per interval that separates a busy-wait loop from a starting program, even on a loaded
/// machine. A program that is starting or preparing a node is not reported after only one slow interval.
const BUSY_LOOP_SYSCALLS: u64 = 20_000;

/// The maximum number of system calls that the notice lists.
const MAX_LISTED_SYSCALLS: usize = 3;

/// Measures how fast simulated time advances.
pub(super) struct PaceMonitor {
    last_sample: Instant,
    last_sim_time: Duration,
    /// The real and the simulated duration of each interval.
    intervals: Vec<(Duration, Duration)>,
    has_reported: bool,
}

impl PaceMonitor {
    pub(super) fn new() -> PaceMonitor {
        PaceMonitor { last_sample: now(), last_sim_time: Duration::ZERO, intervals: Vec::new(), has_reported: false }
    }

    /// Records the current interval and returns its real duration, if the interval is over.
    fn sample(&mut self, time: Duration) -> Option<Duration> {
        let real_elapsed = Some(self.last_sample.elapsed())
            .filter(|real_elapsed| !self.has_reported && *real_elapsed >= SAMPLE_INTERVAL)?;
        self.intervals.push((real_elapsed, time.saturating_sub(self.last_sim_time)));
        (self.last_sample, self.last_sim_time) = (now(), time);
        Some(real_elapsed)
    }
}

/// Returns the total real and simulated duration of the most recent intervals, if they reach a slowdown threshold.
fn detect_slowdown(intervals: &[(Duration, Duration)]) -> Option<(Duration, Duration)> {
    SLOWDOWN_THRESHOLDS.into_iter().find_map(|(slowdown, count)| {
        let recent = &intervals[intervals.len().checked_sub(count)?..];
        let sums = || {
            (
                recent.iter().map(|(real_elapsed, _)| real_elapsed).sum(),
                recent.iter().map(|(_, sim_elapsed)| sim_elapsed).sum(),
            )
        };
        recent.iter().all(|(real_elapsed, sim_elapsed)| *sim_elapsed * slowdown < *real_elapsed).then(sums)
    })
}

#[expect(clippy::disallowed_methods, reason = "the progress notice is not part of the run")]
fn now() -> Instant {
    Instant::now()
}

impl State {
    /// Reports the busiest node and its system calls if simulated time advances too slowly. This happens at most once
    /// per run.
    pub(super) fn check_pace(&mut self, time: Duration) {
        let Some(interval) = self.pace.sample(time) else { return };
        let calls = self.nodes.iter().map(|node| self.engine.take_calls(node.id)).collect::<Vec<_>>();
        let Some((real_elapsed, sim_elapsed)) = detect_slowdown(&self.pace.intervals) else { return };
        let total = |calls: &[(&str, u64)]| calls.iter().map(|(_, count)| count).sum::<u64>();
        let busiest = self.nodes.iter().zip(&calls).max_by_key(|(_, calls)| total(calls));
        let Some((node, calls)) = busiest.filter(|(_, calls)| !calls.is_empty()) else { return };
        let may_be_starting = node.is_preparing || total(calls) < BUSY_LOOP_SYSCALLS;
        if may_be_starting && real_elapsed == interval {
            return;
        }
        self.pace.has_reported = true;
        let total_calls = total(calls);
        let shares = calls
            .iter()
            .take(MAX_LISTED_SYSCALLS)
            .map(|&(name, count)| format!("{name} {}%", 100 * count / total_calls));
        let shares = shares.collect::<Vec<_>>().join(", ");
        let (name, real_elapsed, interval) = (&node.name, real_elapsed.as_secs(), interval.as_secs());
        // This depends on the real machine, so it must not go to the log, which has to be identical for identical runs.
        notice::emit(&format!(
            "simulated time is advancing slowly: {} in {real_elapsed} s of real time (now at {}). The busiest node is \
             {name}, with {total_calls} system calls in the last {interval} s ({shares})",
            format_timestamp(sim_elapsed),
            format_timestamp(time)
        ));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_a_stall_immediately_and_a_slowdown_when_sustained() {
        let detect = |moved_ms: &[u64]| {
            let intervals: Vec<_> = moved_ms.iter().map(|ms| (SAMPLE_INTERVAL, Duration::from_millis(*ms))).collect();
            detect_slowdown(&intervals)
                .map(|(real_elapsed, sim_elapsed)| (real_elapsed.as_secs(), sim_elapsed.as_millis()))
        };
        assert_eq!(detect(&[9000, 20]), Some((5, 20)));
        assert_eq!(detect(&[9000, 500, 500, 500, 500, 500]), None);
        assert_eq!(detect(&[9000, 500, 500, 500, 500, 500, 500]), Some((30, 3000)));
        assert_eq!(detect(&[2000; 20]), None);
    }
}
