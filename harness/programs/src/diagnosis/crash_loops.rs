//! Detects programs that crash repeatedly when no fault explains the crashes.
//!
//! The supervisor restarts a program that exits, so clients may not notice a crash loop. A single exit can be
//! deliberate, and a program may fail during startup until its dependencies are up. Neither case counts as a crash
//! loop.

use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::recording::{NodeFailure, Recording};
use netsplit_core::untrusted::sanitize;

use crate::diagnosis::disturbances::Disturbances;

/// The anomaly name of this finding.
pub(super) const ERROR_KIND: &str = "crash-loop";

/// Minimum number of failures in a crash loop.
const MIN_FAILURES: usize = 3;

/// Returns one finding for each node that is in a crash loop.
pub(super) fn find_crash_loops(case: &Case, recording: &Recording) -> Vec<NodeFailure> {
    let disturbances = Disturbances::from_run(case, recording);
    let first_fault_time = case.schedule.iter().map(|step| Duration::from_millis(step.at_ms)).min();
    let detect_crash_loop = |(node, statuses): (&String, &Vec<(Duration, i32)>)| {
        let may_recover =
            !case.has_unclaimed_faults() && !disturbances.may_see_storage_failure(node, recording.simulated);
        let phases = PhaseBoundaries {
            main_phase_start: case.main_phase().start,
            first_fault_at: first_fault_time.unwrap_or(Duration::MAX),
            healed_at: may_recover.then(|| case.main_phase().end),
            run_end: recording.simulated,
        };
        let failure_times: Vec<Duration> =
            statuses.iter().filter(|(_, status)| *status != 0).map(|(at, _)| *at).collect();
        let at = phases.loop_detected_at(&failure_times)?;
        let node_exits = recording.exits.iter().filter(|node_exits| node_exits.host == *node);
        let reason = &node_exits.min_by_key(|exit| Duration::from_millis(exit.at_ms).abs_diff(at))?.reason;
        let text = format!("is in a crash loop and failed {} times: {}", failure_times.len(), sanitize(reason, 300));
        Some(NodeFailure { at, node: node.clone(), kind: ERROR_KIND, text })
    };
    recording.statuses.iter().filter_map(detect_crash_loop).collect()
}

/// The times that divide a run into phases.
struct PhaseBoundaries {
    main_phase_start: Duration,
    first_fault_at: Duration,
    /// The time at which all faults are healed. `None` if the faults may have damaged the node permanently.
    healed_at: Option<Duration>,
    run_end: Duration,
}

impl PhaseBoundaries {
    /// Returns the time of the failure that completes a crash loop. `failure_times` is sorted.
    fn loop_detected_at(&self, failure_times: &[Duration]) -> Option<Duration> {
        let loop_between =
            |from, to| failure_times.iter().copied().filter(|at| (from..to).contains(at)).nth(MIN_FAILURES - 1);
        let [.., previous_failure, last_failure] = *failure_times else { return None };
        let never_recovered =
            self.run_end.saturating_sub(last_failure) <= last_failure.saturating_sub(previous_failure) * 2;
        // Failures during startup and after faults count only if they continue until the end of the run.
        let lasting_loop = || {
            loop_between(Duration::ZERO, self.first_fault_at).or_else(|| loop_between(self.healed_at?, Duration::MAX))
        };
        loop_between(self.main_phase_start, self.first_fault_at)
            .or_else(|| lasting_loop().filter(|_| never_recovered && last_failure >= self.main_phase_start))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_unexplained_or_lasting_failures_are_a_crash_loop() {
        let [start, first_fault, healed_at, end] = [5, 10, 20, 25].map(Duration::from_secs);
        let detection_time_secs = |healed_at, failures: &[u64]| {
            let failures: Vec<Duration> = failures.iter().copied().map(Duration::from_secs).collect();
            PhaseBoundaries { main_phase_start: start, first_fault_at: first_fault, healed_at, run_end: end }
                .loop_detected_at(&failures)
                .map(|at| at.as_secs())
        };
        for (failures, expected) in [
            (&[6, 7, 9][..], Some(9)),
            (&[0, 1, 2, 3, 4, 23, 24], Some(2)),
            (&[20, 22, 24], Some(24)),
            (&[6, 7], None),
            (&[0, 1, 2, 3, 4, 5], None),
            (&[11, 12, 13, 14, 20, 21, 22], None),
        ] {
            assert_eq!(detection_time_secs(Some(healed_at), failures), expected, "{failures:?}");
        }
        assert_eq!(detection_time_secs(None, &[20, 22, 24]), None);
    }
}
