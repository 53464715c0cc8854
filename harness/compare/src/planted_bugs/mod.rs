//! Is every planted bug found, and is nothing found where there is none?
//!
//! | part | what it is |
//! |---|---|
//! | [`bugs`] | the bugs and their right twins, as data |
//! | [`describe`] | the tables |
//!
//! Bug and twin are run with the same seeds: the same operations at the same times, through faults that were drawn alike.
//! A bug is *found* in a run that contradicts its claim by one of the anomalies that it is known for; an *alarm* is any
//! finding at all in a run of a twin.

pub mod bugs;
pub mod describe;

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::time::Duration;

#[doc(hidden)]
pub use crate::compat::in_planted_bugs::*;
use crate::judge::signature::Signature;
use crate::registry::Registry;
use crate::shrink::Size;
use bugs::Bug;
use netsplit_campaign::cell::{self, Cell, RunParams};
use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_campaign::statistics::{TimeToDetection, time_to_detection};
use netsplit_campaign::{SweepError, counterexamples};

/// The length of a run's main phase: shorter runs miss what takes several faults.
const RUN_LENGTH: Duration = Duration::from_secs(15);

/// What every run of a cell showed, seed by seed from zero: a bug's, or that of a twin, which may be that of several bugs.
pub type SignaturesByCell = BTreeMap<Cell, Vec<Vec<Signature>>>;

impl Bug {
    /// Its own cell, and its twin's.
    pub fn cells(&self) -> [Cell; 2] {
        [self.system, self.twin].map(|system| Cell::new(system, self.workload, self.nemesis))
    }

    /// The first of these findings by which it shows.
    pub(crate) fn find_detection(&self, signatures: &[Signature]) -> Option<Signature> {
        signatures.iter().find(|signature| self.is_detected_by(signature)).cloned()
    }

    /// The first of the seeds up to `last_seed` in which it shows, and how.
    pub fn first_detection(&self, last_seed: u64, registry: &Registry) -> Result<Option<(u64, Signature)>, SweepError> {
        let [buggy_cell, _] = self.cells();
        for seed in 0..=last_seed {
            if let Some(signature) = self.find_detection(&params(&buggy_cell, seed).run(registry)?.signatures()) {
                return Ok(Some((seed, signature)));
            }
        }
        Ok(None)
    }
}

fn params(cell: &Cell, seed: u64) -> RunParams {
    RunParams { cell: cell.clone(), size: cell::RunSize::with_length(RUN_LENGTH), seed, cluster: None }
}

/// Looks for a bug with so many seeds, in what `runs` has not yet of it and its twin.
pub fn test_bug(
    bug: Bug,
    seeds: u64,
    runs: &mut SignaturesByCell,
    registry: &Registry,
    jobs: &Jobs<'_>,
) -> Result<BugResult, JobsError<SweepError>> {
    for cell in bug.cells() {
        if let Entry::Vacant(missing) = runs.entry(cell) {
            let seed_runs: Vec<RunParams> = (0..seeds).map(|seed| params(missing.key(), seed)).collect();
            missing.insert(jobs.try_map(&seed_runs, |draw| Ok(draw.run(registry)?.signatures()))?);
        }
    }
    Ok(BugResult::from_runs(bug, runs))
}

/// Its name in version 0.1.0.
#[deprecated(since = "0.2.0", note = "renamed to `BugResult`")]
pub type Fared = BugResult;

/// How a bug fared.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BugResult {
    /// The bug.
    pub bug: Bug,
    /// How many seeds were run.
    pub seeds: u64,
    /// How many of them found it.
    pub found: u64,
    /// The first that did, and what it showed.
    pub first: Option<(u64, Signature)>,
    /// How many seeds it takes.
    pub time_to_detection: TimeToDetection,
    /// How many runs of the twin showed anything, and the first: its seed and what.
    pub alarms: (u64, Option<(u64, Signature)>),
}

impl BugResult {
    /// Counts what the runs of `bug` and its twin showed.
    pub fn from_runs(bug: Bug, runs: &SignaturesByCell) -> BugResult {
        let [buggy_runs, correct_runs] = bug.cells().map(|cell| runs[&cell].as_slice());
        let detections: Vec<Option<Signature>> =
            buggy_runs.iter().map(|signatures| bug.find_detection(signatures)).collect();
        let first_finding = |detections: &[Option<Signature>]| {
            let mut by_seed = detections.iter().enumerate();
            by_seed.find_map(|(seed, signature)| signature.clone().map(|signature| (seed as u64, signature)))
        };
        let hits: Vec<bool> = detections.iter().map(Option::is_some).collect();
        let false_positives: Vec<Option<Signature>> =
            correct_runs.iter().map(|signatures| signatures.first().cloned()).collect();
        let count = |detections: &[Option<Signature>]| detections.iter().flatten().count() as u64;
        BugResult {
            bug,
            seeds: buggy_runs.len() as u64,
            found: count(&detections),
            first: first_finding(&detections),
            time_to_detection: time_to_detection(&hits),
            alarms: (count(&false_positives), first_finding(&false_positives)),
        }
    }

    /// Found, and its twin is silent.
    pub fn passed(&self) -> bool {
        self.found > 0 && self.alarms.0 == 0
    }
}

/// A bug's smallest witness.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExampleSize {
    /// How many faults it has.
    pub faults: usize,
    /// How many operations, beside those of its set-up and the final reads.
    pub operations: usize,
    /// Whether it is known that nothing can be left out.
    pub is_minimal: bool,
}

/// The most faults that the median witness is to have.
pub const MAX_MEDIAN_FAULTS: usize = 3;

/// The most operations that it is to have.
pub const MAX_MEDIAN_OPERATIONS: usize = 8;

/// How large the witnesses of all bugs are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Medians {
    /// How many there are.
    pub witnesses: usize,
    /// How many of them are known to be minimal.
    pub minimal: usize,
    /// The median of their faults.
    pub faults: usize,
    /// The median of their operations.
    pub operations: usize,
}

impl Medians {
    /// Of these witnesses; `None` of none. Of two middle ones the larger is taken.
    pub fn from_examples(examples: &[ExampleSize]) -> Option<Medians> {
        let median = |size: fn(&ExampleSize) -> usize| {
            let mut sizes: Vec<usize> = examples.iter().map(size).collect();
            sizes.sort_unstable();
            sizes.get(sizes.len() / 2).copied()
        };
        Some(Medians {
            witnesses: examples.len(),
            minimal: examples.iter().filter(|example| example.is_minimal).count(),
            faults: median(|example| example.faults)?,
            operations: median(|example| example.operations)?,
        })
    }

    /// Whether they are as small as they are to be.
    pub fn meet_targets(&self) -> bool {
        self.faults <= MAX_MEDIAN_FAULTS && self.operations <= MAX_MEDIAN_OPERATIONS
    }
}

/// As many candidates does the search for a witness ask about.
pub const MAX_CANDIDATES: usize = 4000;

/// Shrinks the first run that found a bug; `None` if none did.
pub fn shrink_example(
    bug_result: &BugResult,
    registry: &Registry,
    should_stop: &(dyn Fn() -> bool + Sync),
) -> Result<Option<ExampleSize>, SweepError> {
    let Some((seed, signature)) = &bug_result.first else { return Ok(None) };
    let [buggy_cell, _] = bug_result.bug.cells();
    let shrunk = counterexamples::shrink_bounded(
        params(&buggy_cell, *seed).run(registry)?,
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

    const BUG: Bug = Bug { system: "a", twin: "b", workload: "w", nemesis: "n", anomalies: &["lost"] };

    fn signature(anomaly: &str) -> Vec<Signature> {
        vec![Signature { system: "a".into(), checker: "c".into(), anomaly: anomaly.into() }]
    }

    fn bug_result(buggy_runs: Vec<Vec<Signature>>, correct_runs: Vec<Vec<Signature>>) -> BugResult {
        let [buggy_cell, correct_cell] = BUG.cells();
        BugResult::from_runs(BUG, &SignaturesByCell::from([(buggy_cell, buggy_runs), (correct_cell, correct_runs)]))
    }

    #[test]
    fn median_example_target_is_three_faults_and_eight_operations() {
        let example = |faults, operations, is_minimal| ExampleSize { faults, operations, is_minimal };
        assert_eq!(Medians::from_examples(&[]), None);
        let small = Medians::from_examples(&[example(0, 900, false), example(9, 1, true), example(3, 8, true)]);
        assert_eq!(small, Some(Medians { witnesses: 3, minimal: 2, faults: 3, operations: 8 }));
        assert!(small.is_some_and(|medians| medians.meet_targets()));
        let large = Medians::from_examples(&[example(0, 8, true), example(0, 9, true)]);
        assert_eq!(large.map(|medians| (medians.operations, medians.meet_targets())), Some((9, false)));
    }

    #[test]
    fn unexpected_anomaly_is_not_a_detection_but_is_a_false_positive() {
        let unexpected = bug_result(vec![vec![], signature("stuck")], vec![vec![], vec![]]);
        assert_eq!((unexpected.found, unexpected.first.clone(), unexpected.passed()), (0, None, false));
        let detected = bug_result(vec![vec![], signature("lost")], vec![vec![], vec![]]);
        assert_eq!(
            (detected.found, detected.first.as_ref().map(|(seed, _)| *seed), detected.passed()),
            (1, Some(1), true)
        );
        let false_positive = bug_result(vec![signature("lost"); 2], vec![vec![], signature("stuck")]);
        assert_eq!((false_positive.alarms.0, false_positive.passed()), (1, false));
    }
}
