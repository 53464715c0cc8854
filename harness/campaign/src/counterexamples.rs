//! Shrinks counterexamples for the gallery with a limit on the number of runs. Unlike a time limit, this limit gives
//! the same result on every machine.

use std::sync::atomic::{AtomicUsize, Ordering};

use crate::judge::Signature;
use crate::pipeline::Trial;
use crate::shrink::{Options, ShrinkError, ShrinkResult, shrink};

/// Shrinks `trial` while preserving `signature`, trying at most `max_candidates` candidates. Ends early if
/// `should_stop` returns `true`.
///
/// Candidates run one at a time. Otherwise, the set of candidates tried before the limit would depend on the number of
/// jobs.
pub fn shrink_bounded(
    trial: Trial,
    signature: &Signature,
    max_candidates: usize,
    should_stop: &(dyn Fn() -> bool + Sync),
) -> Result<ShrinkResult, ShrinkError> {
    let candidates_tried = AtomicUsize::new(0);
    let options = Options {
        stop: &|| candidates_tried.fetch_add(1, Ordering::Relaxed) >= max_candidates || should_stop(),
        ..Options::default()
    };
    shrink(trial, signature, &options)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::plan::Config;
    use crate::plan::case::Case;
    use crate::registry::Registry;
    use crate::shrink::Size;

    #[test]
    fn shrinking_with_a_candidate_limit_is_deterministic() {
        let config = Config {
            system: "redis-stale-cache".into(),
            nemesis: "none".into(),
            time_limit: Duration::from_secs(2),
            ..Config::default()
        };
        let generate_case = || Case::generate(0, &config, &Registry::builtin()).expect("the names are known");
        let shrink_with_limit = |max_candidates| {
            let trial = Trial::run(generate_case()).expect("no Redis is needed");
            let signature = trial.signatures().into_iter().next().expect("seed 0 detects the bug");
            shrink_bounded(trial, &signature, max_candidates, &|| false).expect("shrinking succeeds")
        };
        let (first_result, second_result) = (shrink_with_limit(6), shrink_with_limit(6));
        assert_eq!(first_result.trial.case.plan, second_result.trial.case.plan);
        assert!(!first_result.is_minimal && first_result.runs <= 6, "{} runs", first_result.runs);
        let original_size = Size::from_plan(&generate_case());
        assert!(Size::from_plan(&first_result.trial.case).operations < original_size.operations);
    }
}
