//! Measures stale reads by their age, which depends far less on the workload than their share does.

use std::time::Duration;

use netsplit_checker::Operation;

use super::freshness::Freshness;
use super::{CompletedRun, group_by_key, is_acknowledged, is_write, served_at};
use crate::statistics::{Estimate, to_ms};

/// Returns the age of the oldest stale read in milliseconds. Only later reads that are fresh show where the staleness ends.
pub(super) fn measure(
    completed_run: &CompletedRun<'_>,
    operations: &[Operation<'_>],
    freshness: &Freshness,
) -> Estimate {
    let CompletedRun { run, trial, settings, .. } = *completed_run;
    let age = oldest_stale_read(operations, freshness);

    let observable_age = if run.scenario.has_long_fault() {
        run.fault_length(settings)
    } else {
        observable_age(operations, trial.case.settled_at())
    };
    if age > observable_age / 2 { Estimate::more_than(to_ms(age)) } else { Estimate::exact(to_ms(age)) }
}

/// Returns the longest time from the acknowledgment of a write to a read of its register that still missed it. A write
/// without an acknowledgment counts from the first read that returned it.
fn oldest_stale_read(operations: &[Operation<'_>], freshness: &Freshness) -> Duration {
    let mut oldest = Duration::ZERO;
    for operations in group_by_key(operations) {
        let writes = || operations.iter().filter(|operation| operation.f() != "read");

        for read in operations.iter().filter(|read| read.f() == "read" && freshness.is_anomaly(read)) {
            let source = writes().find(|write| read.response() == Some(write.argument()));
            let written_at = source.and_then(Operation::completed_at);
            let newer_writes = writes().filter(|write| Some(write.invoked_at()) > written_at);

            let known_at = |write: &Operation<'_>| {
                let readers = operations.iter().filter(|read| read.response() == Some(write.argument()));
                if is_acknowledged(write) { served_at(write) } else { readers.filter_map(served_at).min() }
            };
            let outdated_at = newer_writes.filter_map(known_at).min().unwrap_or(Duration::MAX);
            oldest = oldest.max(read.invocation().time.saturating_sub(outdated_at)).max(Duration::from_millis(1));
        }
    }
    oldest
}

/// Returns the highest age that a stale read could have shown: the longest time from the acknowledgment of a key's first
/// update to a read of it before `final_reads_from`.
fn observable_age(operations: &[Operation<'_>], final_reads_from: Duration) -> Duration {
    let age_of_key = |operations: &[Operation<'_>]| {
        let updates = operations.iter().filter(|write| is_write(write) && is_acknowledged(write));
        let reads = operations.iter().filter(|read| read.f() == "read").map(|read| read.invocation().time);
        reads.filter(|time| *time < final_reads_from).max()?.checked_sub(updates.filter_map(served_at).min()?)
    };
    group_by_key(operations).iter().filter_map(|operations| age_of_key(operations)).max().unwrap_or_default()
}
