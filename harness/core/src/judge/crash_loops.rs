//! Detects programs that crash repeatedly when no fault explains the crashes.
//!
//! The supervisor restarts a program that exits, so clients may not notice a crash loop. A single exit can be
//! deliberate, and a program may fail during startup until its dependencies are up. Neither case counts as a crash
//! loop.

use std::time::Duration;

use super::disturbances::Disturbances;
use crate::plan::case::Case;
use crate::recording::{Mistake, Recording};
use crate::untrusted::sanitize;

/// Minimum number of failures in a crash loop.
const MIN_FAILURES: usize = 3;

/// Returns one finding for each node that is in a crash loop.
pub(super) fn find(case: &Case, recording: &Recording) -> Vec<Mistake> {
    let disturbances = Disturbances::from_run(case, recording);
    let first_fault = case.schedule.iter().map(|step| Duration::from_millis(step.at_ms)).min();
    let crash_loop = |(node, statuses): (&String, &Vec<(Duration, i32)>)| {
        let may_recover =
            !case.has_unclaimed_faults() && !disturbances.may_see_storage_failure(node, recording.simulated);
        let phases = Phases {
            start: Duration::from_millis(case.start_ms),
            first_fault: first_fault.unwrap_or(Duration::MAX),
            healed: may_recover.then(|| Duration::from_millis(case.length_ms)),
            end: recording.simulated,
        };
        let failures: Vec<Duration> = statuses.iter().filter(|(_, status)| *status != 0).map(|(at, _)| *at).collect();
        let at = phases.loop_detected_at(&failures)?;
        let node_exits = recording.exits.iter().filter(|node_exits| node_exits.host == *node);
        let reason = &node_exits.min_by_key(|node_exits| Duration::from_millis(node_exits.at_ms).abs_diff(at))?.reason;
        let text = format!("is in a crash loop and failed {} times: {}", failures.len(), sanitize(reason, 300));
        Some(Mistake { at, node: node.clone(), kind: "crash-loop", text })
    };
    recording.statuses.iter().filter_map(crash_loop).collect()
}

/// The times that divide a run into phases.
struct Phases {
    start: Duration,
    first_fault: Duration,
    /// The time at which all faults are healed. `None` if the faults may have damaged the node permanently.
    healed: Option<Duration>,
    end: Duration,
}

impl Phases {
    /// Returns the time of the failure that completes a crash loop. `failures` is sorted.
    fn loop_detected_at(&self, failures: &[Duration]) -> Option<Duration> {
        let loop_between =
            |from, to| failures.iter().copied().filter(|at| (from..to).contains(at)).nth(MIN_FAILURES - 1);
        let [.., previous, last] = *failures else { return None };
        let never_recovered = self.end.saturating_sub(last) <= last.saturating_sub(previous) * 2;
        // Failures during startup and after faults count only if they continue until the end of the run.
        let lasting_loop =
            || loop_between(Duration::ZERO, self.first_fault).or_else(|| loop_between(self.healed?, Duration::MAX));
        loop_between(self.start, self.first_fault)
            .or_else(|| lasting_loop().filter(|_| never_recovered && last >= self.start))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_unexplained_or_lasting_failures_are_a_crash_loop() {
        let [start, first_fault, healed, end] = [5, 10, 20, 25].map(Duration::from_secs);
        let detected = |healed, failures: &[u64]| {
            let failures: Vec<Duration> = failures.iter().copied().map(Duration::from_secs).collect();
            Phases { start, first_fault, healed, end }.loop_detected_at(&failures).map(|at| at.as_secs())
        };
        for (failures, expected) in [
            (&[6, 7, 9][..], Some(9)),
            (&[0, 1, 2, 3, 4, 23, 24], Some(2)),
            (&[20, 22, 24], Some(24)),
            (&[6, 7], None),
            (&[0, 1, 2, 3, 4, 5], None),
            (&[11, 12, 13, 14, 20, 21, 22], None),
        ] {
            assert_eq!(detected(Some(healed), failures), expected, "{failures:?}");
        }
        assert_eq!(detected(None, &[20, 22, 24]), None);
    }
}
