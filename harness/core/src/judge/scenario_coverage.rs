//! Counts the fault scenarios of an application that a set of runs has covered, for `run` and for campaigns.

use std::collections::BTreeSet;
use std::num::NonZeroU64;
use std::ops::Range;

use netsplit_nemesis::Fault;
use serde::{Deserialize, Serialize};

use super::Results;
use crate::plan::case::Case;

/// The contribution of one run to the coverage of an application.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct RunCoverage {
    /// The number of the application's scenarios, if the run's faults are one of them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scenario_count: Option<NonZeroU64>,
    /// The IDs of the steps that were aimed at a call and hit none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub missed_calls: Vec<u32>,
}

impl RunCoverage {
    /// Measures a finished run.
    pub fn new(case: &Case, results: &Results) -> RunCoverage {
        let has_hit = |id: u32| results.effects.iter().any(|effect| effect.step == id && effect.is_effective());
        let call_steps = case.schedule.iter().filter(|step| matches!(step.fault, Fault::Call { .. }));
        RunCoverage {
            scenario_count: case.registry.deployment().count_scenarios(case).and_then(NonZeroU64::new),
            missed_calls: call_steps.map(|step| step.id).filter(|id| !has_hit(*id)).collect(),
        }
    }
}

/// The scenarios that have run. A scenario is covered once all call faults of one of its runs have hit a call.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ScenarioCoverage {
    count: Option<NonZeroU64>,
    ran: BTreeSet<u64>,
    covered: BTreeSet<u64>,
}

impl ScenarioCoverage {
    /// Adds the run of `seed`.
    pub fn add(&mut self, seed: u64, run: &RunCoverage) {
        let Some(count) = run.scenario_count else { return };
        self.count = Some(count);
        self.ran.insert(seed % count);
        if run.missed_calls.is_empty() {
            self.covered.insert(seed % count);
        }
    }

    /// Returns the lowest seeds that select the scenarios without a run.
    pub fn never_run(&self) -> Vec<Range<u64>> {
        let starts = std::iter::once(0).chain(self.ran.iter().map(|index| index + 1));
        let ends = self.ran.iter().copied().chain(self.count.map(NonZeroU64::get));
        starts.zip(ends).map(|(start, end)| start..end).filter(|seeds| !seeds.is_empty()).collect()
    }

    /// Describes the coverage, and suggests the seeds that run every scenario. Returns `None` if no scenario has run.
    pub fn describe(&self) -> Option<String> {
        let count = self.count?.get();
        let covered_count = self.covered.len() as u64;
        let ran_count = self.ran.len() as u64;

        let share = if covered_count == count { "all".to_owned() } else { format!("{covered_count} of") };
        let mut parts = vec![format!("{share} {count} scenarios of the application")];
        if ran_count > covered_count {
            parts.push(format!("{} more ran, but had a fault that hit no call", ran_count - covered_count));
        }
        if ran_count < count {
            parts.push(format!("`--seeds 0..{count}` runs them all"));
        } else {
            parts.push("more seeds repeat them with other times".to_owned());
        }
        Some(parts.join("; "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scenario_is_covered_once_its_call_faults_hit() {
        let mut coverage = ScenarioCoverage::default();
        assert_eq!(coverage.describe(), None);

        let mut add = |seed, missed_calls| {
            coverage.add(seed, &RunCoverage { scenario_count: NonZeroU64::new(2), missed_calls });
            coverage.describe().unwrap()
        };
        assert_eq!(add(9, vec![]), "1 of 2 scenarios of the application; `--seeds 0..2` runs them all");
        assert!(add(10, vec![0]).starts_with("1 of 2 scenarios of the application; 1 more ran"));
        assert!(add(11, vec![0]).starts_with("1 of 2 "));
        assert!(add(12, vec![]).starts_with("all 2 "));
    }

    #[test]
    fn lists_the_scenarios_without_a_run() {
        let mut coverage = ScenarioCoverage::default();
        for seed in [13, 14, 19] {
            coverage.add(seed, &RunCoverage { scenario_count: NonZeroU64::new(10), missed_calls: Vec::new() });
        }
        assert_eq!(coverage.never_run(), [0..3, 5..9]);
    }
}
