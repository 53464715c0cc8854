//! Runs the canary of campaigns at its full size.

use netsplit_campaign::canary::{Canary, RUNS, case, is_shown_by};
use netsplit_core::pipeline::Trial;

/// Fails if detection is switched off, anywhere between the fault and the verdict.
#[test]
fn the_canary_shows_as_often_as_it_must() {
    let jobs = std::thread::available_parallelism().map_or(1, usize::from) as u64;
    let is_seen = |seed: u64| {
        let trial = Trial::of(case(seed)).expect("no Redis server is needed");
        trial.signatures().iter().any(|signature| is_shown_by(&signature.anomaly))
    };
    let shown = std::thread::scope(|scope| {
        let share = |job| {
            (job..RUNS)
                .step_by(usize::try_from(jobs).expect("the job count fits in usize"))
                .filter(|seed| is_seen(*seed))
        };
        let working: Vec<_> = (0..jobs).map(|job| scope.spawn(move || share(job).count() as u64)).collect();
        working.into_iter().map(|job| job.join().expect("no run panics")).sum()
    });
    let canary = Canary { runs: RUNS, shown };
    assert!(canary.is_alive(), "the canary failed: {canary}");
}
