//! The canary: a self-check in which every campaign searches for a deliberate bug that appears in about 1% of runs.
//!
//! A campaign without findings is meaningful only if netsplit can detect bugs. If the canary appears too rarely,
//! detection is broken in the nemesis, the client, the history or the checker. If it appears too often, the behavior of
//! runs has changed. The canary uses the campaign's own seeds, so each nightly campaign tests different runs.

use super::cell::{Cell, RunParams, RunSize};
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::statistics::binomial_interval;

/// The anomalies that indicate the canary bug.
const ANOMALIES: [&str; 2] = ["above-upper-bound", "inexact-final-read"];

/// The fraction of runs in which the canary bug appears, measured as 300 of the seeds 0..30000.
pub const EXPECTED_RATE: f64 = 0.0100;

/// The acceptable probability that the self-check fails by chance: one campaign in ten thousand.
const FALSE_POSITIVE_RATE: f64 = 1e-4;

/// The default number of canary runs in a large campaign. It is the smallest round number for which zero detections
/// falls outside the expected interval.
pub const DEFAULT_RUNS: u64 = 1000;

/// Returns the parameters of the canary run for `seed`. The node resends requests that may already have executed, so a
/// redirect is counted twice if the node pauses at the wrong moment.
pub fn run_params(seed: u64) -> RunParams {
    let cell = Cell::new("redis-resend", "counter", "pause");
    RunParams {
        cell,
        size: RunSize { nodes: 3, clients: 2, length_ms: 1000, rate: 2, ..RunSize::default() },
        seed,
        cluster: None,
    }
}

/// Returns the canary's test case for `seed`. It always uses the built-in registry, regardless of the user's systems.
pub fn test_case(seed: u64) -> Case {
    run_params(seed).generate_case(&Registry::builtin()).expect("the canary uses built-in names and valid sizes")
}

/// Returns `true` if this anomaly indicates the canary bug.
pub fn is_canary_anomaly(anomaly: &str) -> bool {
    ANOMALIES.contains(&anomaly)
}

/// Returns the minimum and maximum number of detections that are expected in `runs` runs.
pub fn expected_range(runs: u64) -> (u64, u64) {
    binomial_interval(runs, EXPECTED_RATE, FALSE_POSITIVE_RATE)
}

/// The result of the canary self-check.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CanaryResult {
    /// The number of canary runs.
    pub runs: u64,
    /// The number of runs in which the bug was detected.
    pub shown: u64,
}

impl CanaryResult {
    /// Returns `true` if the number of detections is within the expected range.
    pub fn passed(self) -> bool {
        let (min, max) = expected_range(self.runs);
        (min..=max).contains(&self.shown)
    }

    /// Returns `true` if there were enough runs that zero detections would fail the self-check.
    pub fn has_enough_runs(self) -> bool {
        expected_range(self.runs).0 > 0
    }
}

/// Formats the result, such as `netsplit detected its own deliberate bug in 9 of 1000 runs (expected 1 to 24)`.
impl std::fmt::Display for CanaryResult {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (min, max) = expected_range(self.runs);
        write!(f, "netsplit detected its own deliberate bug in {} of {} runs", self.shown, self.runs)?;
        let caveat = if self.has_enough_runs() { "" } else { "; too few runs for a reliable self-check" };
        write!(f, " (expected {min} to {max}{caveat})")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::specification::options::CampaignOptions;
    use crate::specification::spec::Spec;

    /// Returns the number of canary runs in a sharded campaign with two scenarios and the given TOML settings.
    fn canary_runs(settings: &str) -> u64 {
        let scenarios = "systems = ['redis']\nworkloads = ['register']\nnemeses = ['partition', 'crash']";
        let options: CampaignOptions = toml::from_str(&format!("{scenarios}\n{settings}")).unwrap();
        let (spec, _) = Spec::from_options(options, "2/3".parse().unwrap(), &Registry::builtin()).unwrap();
        spec.canary_runs
    }

    #[test]
    fn default_run_count_grows_with_the_campaign_up_to_a_limit() {
        for (seeds, expected) in [("7..8", 2), ("0..499", 998), ("0..500", 1000), ("0..501", 1000), ("0..", 1000)] {
            assert_eq!(canary_runs(&format!("seeds = '{seeds}'\nbudget = '1m'")), expected, "seeds {seeds}");
        }
    }

    #[test]
    fn short_runs_get_fewer_canary_runs() {
        assert_eq!(canary_runs("seeds = '0..50'\nduration = '2s'\nrate = 50"), 10);
        assert_eq!(canary_runs("seeds = '0..1'\nduration = '2s'\nrate = 50"), 1);
    }

    #[test]
    fn explicit_run_count_is_not_scaled() {
        assert_eq!(canary_runs("seeds = '0..1'\ncanary-runs = 2000"), 2000);
    }

    #[test]
    fn fails_on_too_few_or_too_many_detections() {
        let canary_with = |detections| CanaryResult { runs: DEFAULT_RUNS, shown: detections };
        assert!(canary_with(0).has_enough_runs() && !canary_with(0).passed());
        assert!(canary_with(10).passed());
        assert!(!canary_with(30).passed());
        assert!(!CanaryResult { runs: 100, shown: 0 }.has_enough_runs());
    }
}
