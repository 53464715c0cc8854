//! Runs a campaign's canary, the self-check that netsplit detects a known bug, with the default number of runs.

use netsplit_campaign::canary::{CanaryResult, DEFAULT_RUNS, is_canary_anomaly, test_case};
use netsplit_core::pipeline::Trial;

/// Fails if bug detection is broken at any stage between fault injection and the verdict.
#[test]
fn canary_is_detected_at_the_expected_rate() {
    let thread_count = std::thread::available_parallelism().map_or(1, usize::from) as u64;
    let is_detected = |seed: u64| {
        let trial = Trial::run(test_case(seed)).expect("no Redis server is needed");
        trial.signatures().iter().any(|signature| is_canary_anomaly(&signature.anomaly))
    };
    let detection_count = std::thread::scope(|scope| {
        let failing_seeds = |job| {
            (job..DEFAULT_RUNS)
                .step_by(usize::try_from(thread_count).expect("the job count fits in usize"))
                .filter(|seed| is_detected(*seed))
        };
        let handles: Vec<_> =
            (0..thread_count).map(|job| scope.spawn(move || failing_seeds(job).count() as u64)).collect();
        handles.into_iter().map(|job| job.join().expect("no run panics")).sum()
    });
    let canary = CanaryResult { runs: DEFAULT_RUNS, shown: detection_count };
    assert!(canary.passed(), "the canary failed: {canary}");
}
