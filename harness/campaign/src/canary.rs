//! The canary: a bug that is known to show in about one run of a hundred, looked for in every campaign.
//!
//! That nothing was found means something only if what is there is found. A canary that shows less often than it must says
//! that detection has gone blind, in the nemesis, the client, the history or the checker, and one that shows more often says
//! that a run is not what it was. Its seeds are the campaign's own, so that every night looks at others.

use super::spec::{Cell, RunParams, RunSize};
#[doc(hidden)]
pub use crate::compat::in_canary::*;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::statistics::binomial_interval;

/// The anomalies by which it shows.
const ANOMALIES: [&str; 2] = ["above-upper-bound", "inexact-final-read"];

/// In how many of its runs it shows: 300 of the seeds 0..30000.
pub const EXPECTED_RATE: f64 = 0.0100;

/// How often a right canary is allowed to be called wrong: once in ten thousand campaigns.
const FALSE_POSITIVE_RATE: f64 = 1e-4;

/// How often it is run, unless somebody says otherwise: the fewest, in round numbers, of which none at all is outside the interval.
pub const DEFAULT_RUNS: u64 = 1000;

/// The canary's run of this seed: a node that sends again what may have been executed, so that a redirect counts twice if
/// the node stood still at the wrong instant.
pub fn run_params(seed: u64) -> RunParams {
    let cell = Cell { system: "redis-resend".into(), workload: "counter".into(), nemesis: "pause".into() };
    RunParams {
        cell,
        size: RunSize { nodes: 3, clients: 2, length_ms: 1000, rate: 2, ..RunSize::default() },
        seed,
        cluster: None,
    }
}

/// The same, ready to be run: it is netsplit's own, whatever systems a user has.
pub fn case(seed: u64) -> Case {
    run_params(seed).case(&Registry::builtin()).expect("the canary uses built-in names and valid sizes")
}

/// Whether it shows by this anomaly.
pub fn is_canary_anomaly(anomaly: &str) -> bool {
    ANOMALIES.contains(&anomaly)
}

/// The fewest and the most of so many runs in which it may show.
pub fn expected_range(runs: u64) -> (u64, u64) {
    binomial_interval(runs, EXPECTED_RATE, FALSE_POSITIVE_RATE)
}

/// How the canary fared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Canary {
    /// How many runs of it there were.
    pub runs: u64,
    /// In how many it showed.
    pub shown: u64,
}

impl Canary {
    /// Whether it showed as often as it must.
    pub fn passed(self) -> bool {
        let (min, max) = expected_range(self.runs);
        (min..=max).contains(&self.shown)
    }

    /// Whether there were enough runs that a blind harness would be noticed.
    pub fn has_enough_runs(self) -> bool {
        expected_range(self.runs).0 > 0
    }
}

/// `netsplit detected its own deliberate bug in 9 of 1000 runs (expected 1 to 24)`
impl std::fmt::Display for Canary {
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

    #[test]
    fn fails_on_too_few_or_too_many_detections() {
        let canary_with = |detections| Canary { runs: DEFAULT_RUNS, shown: detections };
        assert!(canary_with(0).has_enough_runs() && !canary_with(0).passed());
        assert!(canary_with(10).passed());
        assert!(!canary_with(30).passed());
        assert!(!Canary { runs: 100, shown: 0 }.has_enough_runs());
    }
}
