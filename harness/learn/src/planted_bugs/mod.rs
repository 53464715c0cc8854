//! Checks that netsplit detects every deliberate bug and reports nothing for the correct implementations.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`bugs`] | Lists the buggy variants and their correct implementations. |
//! | [`describe`] | Formats the result tables. |
//!
//! A variant and its correct implementation run with the same seeds, so they get the same operations at the same times
//! and similar faults. A bug is *detected* if a run violates the variant's claim with one of the bug's expected
//! anomalies. Any finding in a run of the correct implementation is a *false positive*. If that implementation does not
//! claim to tolerate the faults, it may lose data, so only the bug's anomalies are false positives.

pub mod bugs;
pub mod describe;

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::ops::Range;

use crate::judge::Signature;
use crate::registry::Registry;
use crate::shrink::Size;
use bugs::{Bug, run_params};
use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_campaign::specification::cell::{Cell, RunParams};
use netsplit_campaign::statistics::{TimeToDetection, time_to_detection};
use netsplit_campaign::{SweepError, counterexamples};

/// The signatures found in each cell's runs, in the order of their seeds. Several bugs may share the cell of one correct
/// implementation.
pub type SignaturesByCell = BTreeMap<Cell, Vec<Vec<Signature>>>;

/// Runs the buggy variant and its correct implementation with the same `seeds`. Cells that are already in `runs`
/// are not run again.
pub fn test_seeds(
    bug: Bug,
    seeds: Range<u64>,
    runs: &mut SignaturesByCell,
    registry: &Registry,
    jobs: &Jobs<'_>,
) -> Result<BugResult, JobsError<SweepError>> {
    for cell in bug.cells() {
        if let Entry::Vacant(vacant_entry) = runs.entry(cell) {
            let seed_runs: Vec<RunParams> = seeds.clone().map(|seed| run_params(vacant_entry.key(), seed)).collect();
            vacant_entry.insert(jobs.try_map(&seed_runs, |params| Ok(params.run(registry)?.signatures()))?);
        }
    }

    let is_claimed = bug.has_claimed_faults(registry).map_err(|error| SweepError::Plan(error.into()))?;
    let mut result = BugResult::from_runs(bug, runs, is_claimed);
    for (seed, _) in result.first.iter_mut().chain(&mut result.alarms.1) {
        *seed += seeds.start;
    }
    Ok(result)
}

/// The detection results for one bug.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BugResult {
    /// The bug that was tested.
    pub bug: Bug,
    /// The number of seeds that were run.
    pub seeds: u64,
    /// The number of seeds that detected the bug.
    pub found: u64,
    /// The first seed that detected the bug, and the signature of the finding.
    pub first: Option<(u64, Signature)>,
    /// The number of seeds needed to detect the bug.
    pub time_to_detection: TimeToDetection,
    /// The number of false positives in the correct implementation, and the seed and signature of the first one.
    pub alarms: (u64, Option<(u64, Signature)>),
}

impl BugResult {
    /// Computes the result from the runs of `bug` and of its correct implementation. For `is_claimed`, see
    /// [`Bug::has_claimed_faults`].
    pub fn from_runs(bug: Bug, runs: &SignaturesByCell, is_claimed: bool) -> BugResult {
        let [buggy_runs, correct_runs] = bug.cells().map(|cell| runs[&cell].as_slice());
        let detections: Vec<Option<Signature>> =
            buggy_runs.iter().map(|signatures| bug.find_detection(signatures)).collect();
        let first_finding = |detections: &[Option<Signature>]| {
            (0..).zip(detections).find_map(|(seed, signature)| Some((seed, signature.clone()?)))
        };
        let hits: Vec<bool> = detections.iter().map(Option::is_some).collect();
        let find_false_positive = |signatures: &Vec<Signature>| {
            if is_claimed { signatures.first().cloned() } else { bug.find_detection(signatures) }
        };
        let false_positives: Vec<Option<Signature>> = correct_runs.iter().map(find_false_positive).collect();
        let count_findings = |detections: &[Option<Signature>]| detections.iter().flatten().count() as u64;
        BugResult {
            bug,
            seeds: buggy_runs.len() as u64,
            found: count_findings(&detections),
            first: first_finding(&detections),
            time_to_detection: time_to_detection(&hits),
            alarms: (count_findings(&false_positives), first_finding(&false_positives)),
        }
    }

    /// Returns `true` if the bug was detected and the correct implementation had no false positives.
    pub fn passed(&self) -> bool {
        self.found > 0 && self.alarms.0 == 0
    }
}

/// The size of a bug's shrunk counterexample.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExampleSize {
    /// The number of faults.
    pub faults: usize,
    /// The number of operations, excluding setup operations and final reads.
    pub operations: usize,
    /// Whether the shrinker confirmed that nothing more can be removed.
    pub is_minimal: bool,
}

/// The target for the median number of faults in a shrunk example. The median must not exceed it.
pub const MAX_MEDIAN_FAULTS: usize = 3;

/// The target for the median number of operations in a shrunk example. The median must not exceed it.
pub const MAX_MEDIAN_OPERATIONS: usize = 8;

/// The median size of the shrunk examples of all bugs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MedianExampleSize {
    /// The number of examples.
    pub witnesses: usize,
    /// The number of examples that are known to be minimal.
    pub minimal: usize,
    /// The median number of faults.
    pub faults: usize,
    /// The median number of operations.
    pub operations: usize,
}

impl MedianExampleSize {
    /// Computes the medians, or returns `None` if there are no examples. For an even count, uses the larger of the two
    /// middle values.
    pub fn from_examples(examples: &[ExampleSize]) -> Option<MedianExampleSize> {
        let median = |size: fn(&ExampleSize) -> usize| {
            let mut sizes: Vec<usize> = examples.iter().map(size).collect();
            sizes.sort_unstable();
            sizes.get(sizes.len() / 2).copied()
        };
        Some(MedianExampleSize {
            witnesses: examples.len(),
            minimal: examples.iter().filter(|example| example.is_minimal).count(),
            faults: median(|example| example.faults)?,
            operations: median(|example| example.operations)?,
        })
    }

    /// Returns `true` if both medians are within their targets.
    pub fn meet_targets(&self) -> bool {
        self.faults <= MAX_MEDIAN_FAULTS && self.operations <= MAX_MEDIAN_OPERATIONS
    }
}

/// The maximum number of candidate plans to try when shrinking an example.
pub const MAX_CANDIDATES: usize = 4000;

/// Shrinks the first run that detected the bug and returns its size. Returns `None` if the bug was missed.
pub fn shrink_example(
    bug_result: &BugResult,
    registry: &Registry,
    should_stop: &(dyn Fn() -> bool + Sync),
) -> Result<Option<ExampleSize>, SweepError> {
    let Some((seed, signature)) = &bug_result.first else { return Ok(None) };
    let [buggy_cell, _] = bug_result.bug.cells();
    let shrunk = counterexamples::shrink_bounded(
        run_params(&buggy_cell, *seed).run(registry)?,
        signature,
        MAX_CANDIDATES,
        should_stop,
    )?;
    let size = Size::from_plan(&shrunk.trial.case);
    Ok(Some(ExampleSize { faults: size.faults, operations: size.operations, is_minimal: shrunk.is_minimal }))
}

#[cfg(test)]
mod tests {
    use super::*;

    const BUG: Bug = Bug { system: "a", twin: "b", workload: "w", nemesis: "n", anomalies: &["lost"], nodes: None };

    fn signatures_with(anomaly: &str) -> Vec<Signature> {
        vec![Signature { system: "a".into(), checker: "c".into(), anomaly: anomaly.into() }]
    }

    fn bug_result(buggy_runs: Vec<Vec<Signature>>, correct_runs: Vec<Vec<Signature>>) -> BugResult {
        let [buggy_cell, correct_cell] = BUG.cells();
        let runs = SignaturesByCell::from([(buggy_cell, buggy_runs), (correct_cell, correct_runs)]);
        BugResult::from_runs(BUG, &runs, true)
    }

    #[test]
    fn under_unclaimed_faults_only_the_anomalies_of_the_bug_are_false_positives() {
        let correct_runs = vec![signatures_with("stale-read"), signatures_with("lost")];
        let runs = SignaturesByCell::from(BUG.cells().map(|cell| (cell, correct_runs.clone())));
        assert_eq!([true, false].map(|is_claimed| BugResult::from_runs(BUG, &runs, is_claimed).alarms.0), [2, 1]);
    }

    #[test]
    fn median_example_target_is_three_faults_and_eight_operations() {
        let example = |faults, operations, is_minimal| ExampleSize { faults, operations, is_minimal };
        assert_eq!(MedianExampleSize::from_examples(&[]), None);
        let small_medians =
            MedianExampleSize::from_examples(&[example(0, 900, false), example(9, 1, true), example(3, 8, true)]);
        assert_eq!(small_medians, Some(MedianExampleSize { witnesses: 3, minimal: 2, faults: 3, operations: 8 }));
        assert!(small_medians.is_some_and(|medians| medians.meet_targets()));
        let large_medians = MedianExampleSize::from_examples(&[example(0, 8, true), example(0, 9, true)]);
        assert_eq!(large_medians.map(|medians| (medians.operations, medians.meet_targets())), Some((9, false)));
    }

    #[test]
    fn unexpected_anomaly_is_not_a_detection_but_is_a_false_positive() {
        let unexpected_anomaly_result = bug_result(vec![vec![], signatures_with("stuck")], vec![vec![], vec![]]);
        assert_eq!(
            (
                unexpected_anomaly_result.found,
                unexpected_anomaly_result.first.clone(),
                unexpected_anomaly_result.passed()
            ),
            (0, None, false)
        );
        let detected_result = bug_result(vec![vec![], signatures_with("lost")], vec![vec![], vec![]]);
        assert_eq!(
            (detected_result.found, detected_result.first.as_ref().map(|(seed, _)| *seed), detected_result.passed()),
            (1, Some(1), true)
        );
        let false_positive = bug_result(vec![signatures_with("lost"); 2], vec![vec![], signatures_with("stuck")]);
        assert_eq!((false_positive.alarms.0, false_positive.passed()), (1, false));
    }
}
