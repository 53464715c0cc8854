//! Runs the canary of campaigns at its full size.

use netsplit_campaign::canary::{Canary, DEFAULT_RUNS, case, is_canary_anomaly};
use netsplit_core::pipeline::Trial;

/// Fails if bug detection is broken at any stage between fault injection and the verdict.
#[test]
fn canary_is_detected_at_the_expected_rate() {
    let jobs = std::thread::available_parallelism().map_or(1, usize::from) as u64;
    let is_detected = |seed: u64| {
        let trial = Trial::run(case(seed)).expect("no Redis server is needed");
        trial.signatures().iter().any(|signature| is_canary_anomaly(&signature.anomaly))
    };
    let detections = std::thread::scope(|scope| {
        let failing_seeds = |job| {
            (job..DEFAULT_RUNS)
                .step_by(usize::try_from(jobs).expect("the job count fits in usize"))
                .filter(|seed| is_detected(*seed))
        };
        let handles: Vec<_> = (0..jobs).map(|job| scope.spawn(move || failing_seeds(job).count() as u64)).collect();
        handles.into_iter().map(|job| job.join().expect("no run panics")).sum()
    });
    let canary = Canary { runs: DEFAULT_RUNS, shown: detections };
    assert!(canary.passed(), "the canary failed: {canary}");
}
