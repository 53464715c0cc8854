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

use crate::judge::signature::Signature;
use crate::registry::Registry;
use crate::shrink::Size;
use bugs::Bug;
use netsplit_campaign::cell::{self, Cell, Draw};
use netsplit_campaign::jobs::{Halted, Jobs};
use netsplit_campaign::statistics::{TimeToDetection, time_to_detection};
use netsplit_campaign::{NotRun, counterexamples};

/// The length of a run's main phase: shorter runs miss what takes several faults.
const LENGTH: Duration = Duration::from_secs(15);

/// What every run of a cell showed, seed by seed from zero: a bug's, or that of a twin, which may be that of several bugs.
pub type Runs = BTreeMap<Cell, Vec<Vec<Signature>>>;

impl Bug {
    /// Its own cell, and its twin's.
    pub fn cells(&self) -> [Cell; 2] {
        [self.system, self.twin].map(|system| Cell::new(system, self.workload, self.nemesis))
    }

    /// The first of these findings by which it shows.
    pub(crate) fn shows_in(&self, signatures: &[Signature]) -> Option<Signature> {
        signatures.iter().find(|one| self.shows(one)).cloned()
    }

    /// The first of the seeds up to `last` in which it shows, and how.
    pub fn first(&self, last: u64, registry: &Registry) -> Result<Option<(u64, Signature)>, NotRun> {
        let [own, _] = self.cells();
        for seed in 0..=last {
            if let Some(shown) = self.shows_in(&draw(&own, seed).trial(registry)?.signatures()) {
                return Ok(Some((seed, shown)));
            }
        }
        Ok(None)
    }
}

fn draw(cell: &Cell, seed: u64) -> Draw {
    Draw { cell: cell.clone(), size: cell::RunSize::of_length(LENGTH), seed, cluster: None }
}

/// Looks for a bug with so many seeds, in what `runs` has not yet of it and its twin.
pub fn look_for(
    bug: Bug,
    seeds: u64,
    runs: &mut Runs,
    registry: &Registry,
    jobs: &Jobs<'_>,
) -> Result<BugResult, Halted<NotRun>> {
    for cell in bug.cells() {
        if let Entry::Vacant(missing) = runs.entry(cell) {
            let draws: Vec<Draw> = (0..seeds).map(|seed| draw(missing.key(), seed)).collect();
            missing.insert(jobs.all(&draws, |draw| Ok(draw.trial(registry)?.signatures()))?);
        }
    }
    Ok(BugResult::of(bug, runs))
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
    pub fn of(bug: Bug, runs: &Runs) -> BugResult {
        let [own, twin] = bug.cells().map(|cell| runs[&cell].as_slice());
        let shown: Vec<Option<Signature>> = own.iter().map(|signatures| bug.shows_in(signatures)).collect();
        let first = |shown: &[Option<Signature>]| {
            let mut all = shown.iter().enumerate();
            all.find_map(|(seed, one)| one.clone().map(|one| (seed as u64, one)))
        };
        let hits: Vec<bool> = shown.iter().map(Option::is_some).collect();
        let alarms: Vec<Option<Signature>> = twin.iter().map(|signatures| signatures.first().cloned()).collect();
        let count = |shown: &[Option<Signature>]| shown.iter().flatten().count() as u64;
        BugResult {
            bug,
            seeds: own.len() as u64,
            found: count(&shown),
            first: first(&shown),
            time_to_detection: time_to_detection(&hits),
            alarms: (count(&alarms), first(&alarms)),
        }
    }

    /// Found, and its twin is silent.
    pub fn is_right(&self) -> bool {
        self.found > 0 && self.alarms.0 == 0
    }
}

/// A bug's smallest witness.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Witness {
    /// How many faults it has.
    pub faults: usize,
    /// How many operations, beside those of its set-up and the final reads.
    pub operations: usize,
    /// Whether it is known that nothing can be left out.
    pub is_minimal: bool,
}

/// The most faults that the median witness is to have.
pub const MOST_FAULTS: usize = 3;

/// The most operations that it is to have.
pub const MOST_OPERATIONS: usize = 8;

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
    pub fn of(witnesses: &[Witness]) -> Option<Medians> {
        let median = |size: fn(&Witness) -> usize| {
            let mut sizes: Vec<usize> = witnesses.iter().map(size).collect();
            sizes.sort_unstable();
            sizes.get(sizes.len() / 2).copied()
        };
        Some(Medians {
            witnesses: witnesses.len(),
            minimal: witnesses.iter().filter(|witness| witness.is_minimal).count(),
            faults: median(|witness| witness.faults)?,
            operations: median(|witness| witness.operations)?,
        })
    }

    /// Whether they are as small as they are to be.
    pub fn are_small(&self) -> bool {
        self.faults <= MOST_FAULTS && self.operations <= MOST_OPERATIONS
    }
}

/// As many candidates does the search for a witness ask about.
pub const MOST_CANDIDATES: usize = 4000;

/// Shrinks the first run that found a bug; `None` if none did.
pub fn witness(
    bug_result: &BugResult,
    registry: &Registry,
    stop: &(dyn Fn() -> bool + Sync),
) -> Result<Option<Witness>, NotRun> {
    let Some((seed, signature)) = &bug_result.first else { return Ok(None) };
    let [own, _] = bug_result.bug.cells();
    let shrunk = counterexamples::smallest(draw(&own, *seed).trial(registry)?, signature, MOST_CANDIDATES, stop)?;
    let size = Size::of(&shrunk.trial.case);
    Ok(Some(Witness { faults: size.faults, operations: size.operations, is_minimal: shrunk.is_minimal }))
}

#[cfg(test)]
mod tests {
    use super::*;

    const BUG: Bug = Bug { system: "a", twin: "b", workload: "w", nemesis: "n", anomalies: &["lost"] };

    fn signature(anomaly: &str) -> Vec<Signature> {
        vec![Signature { system: "a".into(), checker: "c".into(), anomaly: anomaly.into() }]
    }

    fn bug_result(own: Vec<Vec<Signature>>, twin: Vec<Vec<Signature>>) -> BugResult {
        let [bug, right] = BUG.cells();
        BugResult::of(BUG, &Runs::from([(bug, own), (right, twin)]))
    }

    #[test]
    fn the_median_witness_is_held_to_three_faults_and_eight_operations() {
        let witness = |faults, operations, is_minimal| Witness { faults, operations, is_minimal };
        assert_eq!(Medians::of(&[]), None);
        let small = Medians::of(&[witness(0, 900, false), witness(9, 1, true), witness(3, 8, true)]);
        assert_eq!(small, Some(Medians { witnesses: 3, minimal: 2, faults: 3, operations: 8 }));
        assert!(small.is_some_and(|medians| medians.are_small()));
        let large = Medians::of(&[witness(0, 8, true), witness(0, 9, true)]);
        assert_eq!(large.map(|medians| (medians.operations, medians.are_small())), Some((9, false)));
    }

    #[test]
    fn another_anomaly_does_not_count_as_the_bug_but_any_counts_as_an_alarm() {
        let other = bug_result(vec![vec![], signature("stuck")], vec![vec![], vec![]]);
        assert_eq!((other.found, other.first.clone(), other.is_right()), (0, None, false));
        let found = bug_result(vec![vec![], signature("lost")], vec![vec![], vec![]]);
        assert_eq!((found.found, found.first.as_ref().map(|(seed, _)| *seed), found.is_right()), (1, Some(1), true));
        let alarmed = bug_result(vec![signature("lost"); 2], vec![vec![], signature("stuck")]);
        assert_eq!((alarmed.alarms.0, alarmed.is_right()), (1, false));
    }
}
