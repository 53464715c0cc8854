//! Tells late, stalled and lost work apart.
//!
//! A system that processes its writes in the background, such as a job queue, can miss acknowledged work in the final
//! reads for three reasons:
//!
//! | Case | Observation |
//! |---|---|
//! | Late | A later round of final reads finds the work. |
//! | Stalled | The newest work is missing, including work that was accepted after the last fault. |
//! | Lost | The work stays missing, although the system has processed newer work. |

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_checker::{Operation, Value};
use netsplit_core::judge::CheckerResult;

use crate::diagnosis::accesses::list_items;
use crate::diagnosis::recovery::periods::HealedPeriod;

/// The anomalies that disappear if a system catches up.
const LAG_ANOMALIES: [&str; 5] = ["lost", "divergence", "overwritten", "below-lower-bound", "inexact-final-read"];

/// The number of consecutive jobs that a healed system must leave undone to count as stalled. A single job can be
/// late because it was delivered to a connection that the fault had broken.
const MIN_STALLED_JOBS: usize = 3;

/// Returns whether there are violations, and all of them could disappear in later reads.
pub fn is_behind(results: &[CheckerResult]) -> bool {
    let mut anomalies =
        results.iter().flat_map(CheckerResult::evidence).map(|evidence| evidence.anomaly.as_str()).peekable();
    anomalies.peek().is_some() && anomalies.all(|anomaly| LAG_ANOMALIES.contains(&anomaly))
}

/// The jobs of a set or queue workload at one point in time. A job is an added or enqueued value, and it is done once
/// an operation has returned it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Backlog {
    /// The number of acknowledged jobs.
    pub accepted: usize,
    /// The number of acknowledged jobs that are not done.
    pub(crate) missing: usize,
    /// The invocation index and time of each job after the newest job that is done.
    pub(super) newest_missing: Vec<(u64, Duration)>,
    /// The invocation index of the last operation that returned jobs.
    pub(super) last_read: Option<u64>,
}

impl Backlog {
    /// Measures the backlog from the operations that completed by `time`.
    pub fn at(operations: &[Operation<'_>], time: Duration) -> Backlog {
        let mut operations = Vec::from_iter(operations);
        operations.retain(|operation| operation.completion().is_some_and(|completion| completion.time <= time));
        let (mut backlog, mut done_jobs) = (Backlog::default(), BTreeSet::<&Value>::new());
        for operation in operations.iter().filter(|operation| matches!(operation.f(), "read" | "dequeue" | "drain")) {
            if let Some(value) = operation.response() {
                done_jobs.extend(list_items(value));
                backlog.last_read = Some(operation.index());
            }
        }
        let is_accepted_job =
            |operation: &&Operation<'_>| operation.is_ok() && matches!(operation.f(), "add" | "enqueue");
        for job in operations.into_iter().filter(is_accepted_job) {
            backlog.accepted += 1;
            if done_jobs.contains(job.argument()) {
                backlog.newest_missing.clear();
            } else {
                backlog.missing += 1;
                backlog.newest_missing.push((job.index(), job.invocation().time));
            }
        }
        backlog
    }

    /// Returns the number of acknowledged jobs that are done.
    pub fn done(&self) -> usize {
        self.accepted - self.missing
    }

    /// Returns whether the system left undone the jobs that it accepted after `healed_at`.
    pub fn is_stalled(&self, healed_at: Duration) -> bool {
        self.newest_missing.iter().filter(|(_, time)| *time >= healed_at).count() >= MIN_STALLED_JOBS
    }
}

/// Returns the backlog at the end of `period` if no job was done between two reads that are `min_time` apart. The
/// second value is the time between the reads.
pub(super) fn find_stall_between_faults(
    operations: &[Operation<'_>],
    period: &HealedPeriod,
    min_time: Duration,
) -> Option<(Backlog, Duration)> {
    let mut reads = operations.iter().filter_map(|operation| {
        let (start, end) = (operation.invocation().time, operation.completion()?.time);
        let is_read = operation.f() == "read" && matches!(operation.response(), Some(Value::List(_)));
        (is_read && period.contains(start) && period.contains(end)).then_some((start, end))
    });
    let ((_, first_end), (last_start, last_end)) = (reads.next()?, reads.next_back()?);
    let stalled_for = Some(last_start.saturating_sub(first_end)).filter(|time| *time >= min_time)?;
    let (before, after) = (Backlog::at(operations, first_end), Backlog::at(operations, last_end));
    let had_work = before.newest_missing.iter().any(|(_, time)| period.contains(*time));
    (had_work && before.done() == after.done() && after.is_stalled(period.start)).then_some((after, stalled_for))
}
