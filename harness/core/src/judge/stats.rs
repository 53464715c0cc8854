//! Computes availability and latency statistics.
//!
//! The statistics are counts by outcome, the fraction of `ok` operations and latency percentiles. They are reported
//! overall and by operation, node and fault window. They never affect a verdict.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::history::PairingError;
use netsplit_checker::{History, Operation, Outcome};
use serde::{Deserialize, Serialize};

/// The exact latency percentiles of the `ok` operations, by the nearest-rank method.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Latency {
    /// The median latency.
    pub p50: Duration,
    /// The 95th percentile latency.
    pub p95: Duration,
    /// The 99th percentile latency.
    pub p99: Duration,
    /// The maximum latency.
    pub max: Duration,
}

/// The outcome counts and latency of a group of operations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// The number of operations that succeeded.
    pub ok: u64,
    /// The number of operations that had no effect.
    pub fail: u64,
    /// The number of operations whose outcome is unknown, including those that never completed.
    pub info: u64,
    /// The fraction of operations that were `ok`, in thousandths and rounded down. `None` if there were no operations.
    pub availability_permille: Option<u32>,
    /// The latency percentiles, or `None` if no operation was `ok`.
    pub latency: Option<Latency>,
}

/// The statistics for a period during which a fault was active.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Window {
    /// The time of the fault's first event.
    pub from: Duration,
    /// The time at which the fault was healed.
    pub to: Duration,
    /// The summary of all operations that overlap the window.
    pub overall: Summary,
    /// The same operations, grouped by the node that received the request. This allows comparing the two sides of a
    /// partition.
    pub per_node: BTreeMap<String, Summary>,
}

/// The availability and latency statistics of a history.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stats {
    /// The summary of all operations.
    pub overall: Summary,
    /// The summary for each operation name.
    pub per_f: BTreeMap<String, Summary>,
    /// The summary for each node that received requests. Operations with an unknown node are omitted.
    pub per_node: BTreeMap<String, Summary>,
    /// The statistics for each fault window, in the order in which the windows were given.
    pub windows: Vec<Window>,
    /// The summary of the operations that do not overlap any fault window.
    pub outside: Summary,
}

/// Accumulates the outcomes of a group of operations.
#[derive(Default)]
struct OutcomeCounter {
    ok_latencies: Vec<Duration>,
    fail_count: u64,
    info_count: u64,
}

impl OutcomeCounter {
    fn add(&mut self, operation: &Operation<'_>) {
        match operation.outcome() {
            Outcome::Ok(_) => {
                self.ok_latencies
                    .push(completion_time(operation).unwrap_or_default().saturating_sub(operation.invocation().time));
            }
            Outcome::Fail => self.fail_count += 1,
            Outcome::Info => self.info_count += 1,
        }
    }

    fn summary(mut self) -> Summary {
        self.ok_latencies.sort_unstable();
        let ok_count = self.ok_latencies.len() as u64;
        let total = ok_count + self.fail_count + self.info_count;
        let permille = (ok_count * 1000)
            .checked_div(total)
            .map(|permille| u32::try_from(permille).expect("a share is at most 1000"));
        let percentile = |percent: usize| {
            self.ok_latencies.get((self.ok_latencies.len() * percent).div_ceil(100).saturating_sub(1)).copied()
        };
        let latency = || {
            Some(Latency { p50: percentile(50)?, p95: percentile(95)?, p99: percentile(99)?, max: percentile(100)? })
        };
        Summary {
            ok: ok_count,
            fail: self.fail_count,
            info: self.info_count,
            availability_permille: permille,
            latency: latency(),
        }
    }
}

/// Returns the completion time, or `None` if the operation never completed.
fn completion_time(operation: &Operation<'_>) -> Option<Duration> {
    operation.completion().map(|event| event.time)
}

/// Returns whether an operation overlaps a time window. An operation that never completed extends indefinitely.
fn overlaps(operation: &Operation<'_>, (from, to): (Duration, Duration)) -> bool {
    operation.invocation().time <= to && completion_time(operation).is_none_or(|end| end >= from)
}

fn summarize_by<'a, 'h: 'a>(
    operations: impl Iterator<Item = &'a Operation<'h>>,
    group_name_of: impl Fn(&Operation<'h>) -> Option<&'h str>,
) -> BTreeMap<String, Summary> {
    let mut counters: BTreeMap<&str, OutcomeCounter> = BTreeMap::new();
    for operation in operations {
        if let Some(group_name) = group_name_of(operation) {
            counters.entry(group_name).or_default().add(operation);
        }
    }
    counters.into_iter().map(|(group_name, tally)| (group_name.to_owned(), tally.summary())).collect()
}

fn node_name<'h>(operation: &Operation<'h>) -> Option<&'h str> {
    operation.invocation().node
}

fn summarize<'a, 'h: 'a>(operations: impl Iterator<Item = &'a Operation<'h>>) -> Summary {
    let mut counter = OutcomeCounter::default();
    operations.for_each(|operation| counter.add(operation));
    counter.summary()
}

impl Stats {
    /// Computes the statistics of `history`. Each entry of `windows` is a fault's start time and heal time. Fails if
    /// the events cannot be paired.
    pub fn from_history(history: &History, windows: &[(Duration, Duration)]) -> Result<Stats, PairingError> {
        Ok(Stats::from_operations(history.operations()?, windows))
    }

    /// Like [`Stats::from_history`], for operations that are already paired.
    pub fn from_operations(mut operations: Vec<Operation<'_>>, windows: &[(Duration, Duration)]) -> Stats {
        operations.sort_by_key(|operation| operation.invocation().time);
        let all_ops = || operations.iter();

        let mut is_outside = vec![true; operations.len()];
        let mut summaries = BTreeMap::new();
        for_each_window(&operations, windows, |(from, to), indices| {
            for &index in indices {
                is_outside[index] = false;
            }
            let overlapping_ops = || indices.iter().map(|&index| &operations[index]);
            let overall = summarize(overlapping_ops());
            let per_node = summarize_by(overlapping_ops(), node_name);
            summaries.insert((from, to), Window { from, to, overall, per_node });
        });

        Stats {
            overall: summarize(all_ops()),
            per_f: summarize_by(all_ops(), |operation| Some(operation.f())),
            per_node: summarize_by(all_ops(), node_name),
            windows: windows.iter().map(|window| summaries[window].clone()).collect(),
            outside: summarize(
                all_ops().zip(is_outside).filter_map(|(operation, outside)| outside.then_some(operation)),
            ),
        }
    }
}

/// Calls `visit` with each window and the indices of the operations that overlap it, in one sweep through the time.
/// `operations` must be sorted by the time of their invocations.
fn for_each_window(
    operations: &[Operation<'_>],
    windows: &[(Duration, Duration)],
    mut visit: impl FnMut((Duration, Duration), &[usize]),
) {
    let mut sorted_windows = windows.to_vec();
    sorted_windows.sort_unstable();

    let count_invoked_by = |time| operations.partition_point(|operation| operation.invocation().time <= time);
    let mut in_flight = Vec::new();
    let mut invoked_count = 0;
    for (from, to) in sorted_windows {
        in_flight.extend(invoked_count..count_invoked_by(from));
        invoked_count = count_invoked_by(from);
        in_flight.retain(|&index| overlaps(&operations[index], (from, from)));

        let candidates = in_flight.iter().copied().chain(invoked_count..count_invoked_by(to));
        let overlapping: Vec<usize> = candidates.filter(|&index| overlaps(&operations[index], (from, to))).collect();
        visit((from, to), &overlapping);
    }
}

#[cfg(test)]
mod tests {
    use netsplit_checker::{Actor, Event, Kind};

    use super::*;

    /// Returns a history with one event per millisecond.
    fn sample_history() -> History {
        let events = [
            (0, "n1", Kind::Invoke, "read"),
            (0, "n1", Kind::Ok, "read"),
            (1, "n2", Kind::Invoke, "write"),
            (0, "n1", Kind::Invoke, "read"),
            (0, "n1", Kind::Fail, "read"),
            (1, "n2", Kind::Info, "write"),
            (2, "n1", Kind::Invoke, "read"),
            (2, "n1", Kind::Ok, "read"),
            (3, "n1", Kind::Invoke, "read"),
        ];
        let to_event = |(index, (process, node, kind, f))| Event {
            index,
            time: ms(index),
            node: Some(node),
            ..Event::new(Actor::Process(process), kind, f)
        };
        (0..).zip(events).map(to_event).collect()
    }

    fn ms(millis: u64) -> Duration {
        Duration::from_millis(millis)
    }

    #[test]
    fn counts_by_outcome_operation_and_node() {
        let stats = Stats::from_history(&sample_history(), &[]).unwrap();
        let outcome_counts = |summary: &Summary| (summary.ok, summary.fail, summary.info);
        assert_eq!(outcome_counts(&stats.overall), (2, 1, 2));
        assert_eq!(stats.overall.availability_permille, Some(400));
        assert_eq!(outcome_counts(&stats.per_f["read"]), (2, 1, 1));
        assert_eq!(outcome_counts(&stats.per_node["n2"]), (0, 0, 1));
        assert_eq!(stats.per_node["n2"].latency, None);
        assert_eq!(stats.outside, stats.overall);
    }

    #[test]
    fn window_counts_overlapping_operations() {
        let stats = Stats::from_history(&sample_history(), &[(ms(4), ms(5))]).unwrap();
        let window = &stats.windows[0];
        assert_eq!((window.overall.ok, window.overall.fail, window.overall.info), (0, 1, 1));
        assert_eq!(window.per_node["n1"].fail, 1);
        assert_eq!((stats.outside.ok, stats.outside.fail, stats.outside.info), (2, 0, 1));
    }

    #[test]
    fn the_sweep_agrees_with_a_scan_for_every_pair_of_windows() {
        let history = sample_history();
        let operations = history.operations().unwrap();
        let windows: Vec<_> = (0..10).flat_map(|from| (from..10).map(move |to| (ms(from), ms(to)))).collect();
        for pair in windows.iter().flat_map(|first| windows.iter().map(|second| [*first, *second])) {
            let stats = Stats::from_history(&history, &pair).unwrap();
            for (window, range) in stats.windows.iter().zip(pair) {
                assert_eq!(window.overall, summarize(operations.iter().filter(|op| overlaps(op, range))), "{pair:?}");
            }
            let outside = operations.iter().filter(|op| !overlaps(op, pair[0]) && !overlaps(op, pair[1]));
            assert_eq!(stats.outside, summarize(outside), "{pair:?}");
        }
    }

    #[test]
    fn percentiles_use_the_nearest_rank() {
        let counter = OutcomeCounter { ok_latencies: (1..=200).rev().map(ms).collect(), ..OutcomeCounter::default() };
        let latency = counter.summary().latency.unwrap();
        assert_eq!(latency, Latency { p50: ms(100), p95: ms(190), p99: ms(198), max: ms(200) });
    }
}
