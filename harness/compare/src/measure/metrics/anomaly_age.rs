//! Measures stale reads and lost writes in time, which depends far less on the workload than their shares do.

use std::time::Duration;

use netsplit_checker::{Operation, Outcome};

use super::freshness::Freshness;
use super::{group_by_key, is_acknowledged, is_write, served_at};
use crate::measure::estimate::{Estimate, to_ms};

/// Lost writes that are further apart belong to different incidents.
const INCIDENT_GAP: Duration = Duration::from_secs(2);

fn is_anomaly(operation: &Operation<'_>, freshness: &Freshness) -> bool {
    operation.completed_at.is_some_and(|position| freshness.positions.contains(&position))
}

/// Returns the longest time from the acknowledgment of a write to a read of its register that still missed it.
pub(crate) fn oldest_stale_read(operations: &[Operation<'_>], freshness: &Freshness) -> Duration {
    let mut oldest = Duration::ZERO;
    for operations in group_by_key(operations) {
        let writes = || operations.iter().filter(|operation| operation.f() != "read");

        for read in operations.iter().filter(|read| read.f() == "read" && is_anomaly(read, freshness)) {
            let source = writes().find(|write| read.outcome() == Outcome::Ok(&write.invocation.value));
            let written_at = source.and_then(|write| write.completed_at);
            let newer_writes = writes().filter(|write| is_acknowledged(write) && Some(write.invoked_at) > written_at);

            let outdated_at = newer_writes.filter_map(served_at).min().unwrap_or(Duration::MAX);
            oldest = oldest.max(read.invocation.time.saturating_sub(outdated_at)).max(Duration::from_millis(1));
        }
    }
    oldest
}

/// Returns the highest age that a stale read could have shown: the longest time from the acknowledgment of a key's first
/// update to a read of it before `final_reads_from`.
pub(crate) fn observable_age(operations: &[Operation<'_>], final_reads_from: Duration) -> Duration {
    let age_of_key = |operations: &[Operation<'_>]| {
        let updates = operations.iter().filter(|write| is_write(write) && is_acknowledged(write));
        let reads = operations.iter().filter(|read| read.f() == "read").map(|read| read.invocation.time);
        reads.filter(|time| *time < final_reads_from).max()?.checked_sub(updates.filter_map(served_at).min()?)
    };
    group_by_key(operations).iter().filter_map(|operations| age_of_key(operations)).max().unwrap_or_default()
}

/// Returns the times at which the lost writes were acknowledged, in ascending order.
pub(crate) fn loss_times(operations: &[Operation<'_>], freshness: &Freshness) -> Vec<Duration> {
    let lost_writes = operations.iter().filter(|write| write.f() != "read" && is_anomaly(write, freshness));
    let mut times: Vec<Duration> = lost_writes.filter_map(served_at).collect();
    times.sort_unstable();
    times
}

/// Returns whether even the first write that was acknowledged after `start` is lost.
pub(crate) fn loses_first_write(operations: &[Operation<'_>], freshness: &Freshness, start: Duration) -> bool {
    let mut writes = operations.iter().filter(|write| write.f() != "read" && is_acknowledged(write));
    writes.find(|write| write.invocation.time >= start).is_some_and(|write| is_anomaly(write, freshness))
}

/// Returns the longest period in which writes were acknowledged and then lost. Writes are `interval` apart. A loss that
/// continues at `open_from` ends only because the fault does, so its length is a lower limit.
pub(crate) fn loss_span(times: &[Duration], interval: Duration, open_from: Option<Duration>) -> Estimate {
    let span_of = |incident: &[Duration]| {
        let last = incident[incident.len() - 1];
        let span_ms = to_ms(last.saturating_sub(incident[0])).max(1.0);
        if open_from.is_some_and(|time| last >= time) {
            Estimate::more_than(span_ms)
        } else {
            Estimate::new(span_ms, span_ms, span_ms + to_ms(interval))
        }
    };
    times.chunk_by(|a, b| *a + INCIDENT_GAP >= *b).map(span_of).fold(Estimate::exact(0.0), Estimate::max)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_span_is_that_of_one_incident_and_has_no_end_if_only_the_healing_ends_it() {
        let span = |seconds: &[u64]| {
            let times: Vec<Duration> = seconds.iter().copied().map(Duration::from_secs).collect();
            loss_span(&times, Duration::ZERO, Some(Duration::from_secs(10)))
        };
        assert_eq!(span(&[]), Estimate::exact(0.0));
        assert_eq!(span(&[1, 2, 7, 8, 9]), Estimate::exact(2000.0));
        assert_eq!(span(&[7, 8, 9, 10]), Estimate::more_than(3000.0));
    }
}
