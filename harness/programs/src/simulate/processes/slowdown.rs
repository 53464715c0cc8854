//! Reports the programs' activity when simulated time nearly stops, or stays slow for a long time. Without this notice,
//! a busy-wait loop or a message storm would look like a hang in netsplit.

use std::time::{Duration, Instant};

use netsplit_core::notice;
use netsplit_core::recording::format_timestamp;

use super::engine::ProgramsState;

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

/// The system calls with which a file watcher polls for changes.
const FILE_POLLING_SYSCALLS: [&str; 5] = ["stat", "lstat", "newfstatat", "statx", "getdents64"];

/// Measures how fast simulated time advances.
pub(super) struct SlowdownMonitor {
    last_sample_at: Instant,
    last_sim_time: Duration,
    /// The real and the simulated duration of each interval.
    intervals: Vec<(Duration, Duration)>,
    has_reported: bool,
}

impl SlowdownMonitor {
    pub(super) fn new() -> SlowdownMonitor {
        SlowdownMonitor {
            last_sample_at: now(),
            last_sim_time: Duration::ZERO,
            intervals: Vec::new(),
            has_reported: false,
        }
    }

    /// Records the current interval and returns its real duration, if the interval is over.
    fn sample(&mut self, sim_time: Duration) -> Option<Duration> {
        let real_elapsed = self.last_sample_at.elapsed();
        if self.has_reported || real_elapsed < SAMPLE_INTERVAL {
            return None;
        }
        self.intervals.push((real_elapsed, sim_time.saturating_sub(self.last_sim_time)));
        (self.last_sample_at, self.last_sim_time) = (now(), sim_time);
        Some(real_elapsed)
    }
}

/// Returns the total real and simulated duration of the most recent intervals, if they reach a slowdown threshold.
fn detect_slowdown(intervals: &[(Duration, Duration)]) -> Option<(Duration, Duration)> {
    SLOWDOWN_THRESHOLDS.into_iter().find_map(|(slowdown, interval_count)| {
        let recent_intervals = &intervals[intervals.len().checked_sub(interval_count)?..];
        let is_slow = recent_intervals.iter().all(|(real, simulated)| *simulated * slowdown < *real);
        let (real_times, simulated_times): (Vec<Duration>, Vec<Duration>) = recent_intervals.iter().copied().unzip();
        is_slow.then(|| (real_times.iter().sum(), simulated_times.iter().sum()))
    })
}

/// Returns a sentence to append to the notice if most system calls poll files, and otherwise an empty string.
fn advise(syscall_counts: &[(&str, u64)]) -> &'static str {
    let count_calls = |polls_files: bool| -> u64 {
        let calls = syscall_counts.iter().filter(|(name, _)| FILE_POLLING_SYSCALLS.contains(name) == polls_files);
        calls.map(|(_, count)| count).sum()
    };
    if count_calls(true) > count_calls(false) {
        ". If it watches its files, as `--reload` does, remove that option from its `command`"
    } else {
        ""
    }
}

#[expect(clippy::disallowed_methods, reason = "the progress notice is not part of the run")]
fn now() -> Instant {
    Instant::now()
}

impl ProgramsState {
    /// Reports the busiest node and its system calls if simulated time advances too slowly. This happens at most once
    /// per run.
    pub(super) fn check_for_slowdown(&mut self, sim_time: Duration) {
        let Some(interval) = self.pace_monitor.sample(sim_time) else { return };
        let syscall_counts_by_node = self.nodes.iter().map(|node| self.engine.take_calls(node.id)).collect::<Vec<_>>();
        let Some((real_elapsed, sim_elapsed)) = detect_slowdown(&self.pace_monitor.intervals) else { return };
        let sum_counts = |syscall_counts: &[(&str, u64)]| syscall_counts.iter().map(|(_, count)| count).sum::<u64>();
        let busiest_node =
            self.nodes.iter().zip(&syscall_counts_by_node).max_by_key(|(_, syscall_counts)| sum_counts(syscall_counts));
        let Some((node, syscall_counts)) = busiest_node.filter(|(_, syscall_counts)| !syscall_counts.is_empty()) else {
            return;
        };
        let total_calls = sum_counts(syscall_counts);
        let may_be_starting = node.is_preparing || total_calls < BUSY_LOOP_SYSCALLS;
        if may_be_starting && real_elapsed == interval {
            return;
        }
        self.pace_monitor.has_reported = true;
        let syscall_percentages = syscall_counts
            .iter()
            .take(MAX_LISTED_SYSCALLS)
            .map(|&(name, count)| format!("{name} {}%", 100 * count / total_calls));
        let syscall_percentages = syscall_percentages.collect::<Vec<_>>().join(", ");
        let (name, real_elapsed, interval) = (&node.name, real_elapsed.as_secs(), interval.as_secs());
        // This depends on the real machine, so it must not go to the log, which has to be identical for identical runs.
        notice::emit(&format!(
            "simulated time is advancing slowly: {} in {real_elapsed} s of real time (now at {}). The busiest node is \
             {name}, with {total_calls} system calls in the last {interval} s ({syscall_percentages}){}",
            format_timestamp(sim_elapsed),
            format_timestamp(sim_time),
            advise(syscall_counts)
        ));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_a_stall_immediately_and_a_slowdown_when_sustained() {
        let detect = |sim_elapsed_ms: &[u64]| {
            let intervals: Vec<_> =
                sim_elapsed_ms.iter().map(|ms| (SAMPLE_INTERVAL, Duration::from_millis(*ms))).collect();
            detect_slowdown(&intervals)
                .map(|(real_elapsed, sim_elapsed)| (real_elapsed.as_secs(), sim_elapsed.as_millis()))
        };
        assert_eq!(detect(&[9000, 20]), Some((5, 20)));
        assert_eq!(detect(&[9000, 500, 500, 500, 500, 500]), None);
        assert_eq!(detect(&[9000, 500, 500, 500, 500, 500, 500]), Some((30, 3000)));
        assert_eq!(detect(&[2000; 20]), None);
    }

    #[test]
    fn suspects_a_file_watcher_only_if_most_calls_poll_files() {
        assert!(advise(&[("newfstatat", 45), ("close", 40), ("getdents64", 15)]).contains("--reload"));
        assert_eq!(advise(&[("sched_yield", 60), ("newfstatat", 40)]), "");
    }
}
