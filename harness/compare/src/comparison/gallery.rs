//! Making the gallery: a counterexample for every anomaly, shrunk and written to a folder of its own.

use std::path::Path;

use super::Scope;
use super::aggregate::Aggregate;
use super::counterexamples::{self, Counterexample};
use crate::capsule;
use crate::pipeline::Trial;
use crate::shrink::{Size, with_experiments};
use netsplit_campaign::NotRun;
use netsplit_campaign::jobs::{Halted, Jobs};

/// Where each anomaly of `aggregates` was found first, and with `planted` where the bugs are that show an anomaly which no aggregate does,
/// each in the runs that are made for it.
pub fn find(
    scope: &Scope,
    aggregates: &[Aggregate],
    planted: bool,
    jobs: &Jobs<'_>,
) -> Result<Vec<Counterexample>, Halted<NotRun>> {
    let mut found = counterexamples::of(aggregates, scope.seeds);
    let bugs = if planted { counterexamples::planted(scope, &found) } else { Vec::new() };
    for bug in bugs {
        let runs = scope.run(&bug.cells()[..1], jobs, Trial::signatures)?;
        let runs: Vec<_> = runs.into_iter().map(|(_, signatures)| signatures).collect();
        let is_new = |one: &Counterexample| {
            !found.iter().any(|known: &Counterexample| known.signature.anomaly == one.signature.anomaly)
        };
        found.extend(counterexamples::of_bug(&bug, &runs).filter(is_new));
    }
    Ok(found)
}

/// Writes a small run for each counterexample, found among `most` candidates, to a folder that has nothing else then, and says how
/// small each is.
pub fn write(
    scope: &Scope,
    counterexamples: &[Counterexample],
    most: usize,
    folder: &Path,
    jobs: &Jobs<'_>,
) -> Result<Vec<Size>, Halted<NotRun>> {
    if folder.exists() {
        std::fs::remove_dir_all(folder).map_err(NotRun::files(folder))?;
    }
    std::fs::create_dir_all(folder).map_err(NotRun::files(folder))?;
    let sizes = jobs.all(counterexamples, |one| {
        let smallest = one.smallest(scope, most, jobs.stop)?.trial;
        let trial = with_experiments(smallest, &one.signature)?;
        let folder = folder.join(one.name());
        let files = trial.files_counted_by(&folder, one.frequency, &one.command(scope));
        files.and_then(|files| capsule::write(&folder, &files)).map_err(NotRun::files(&folder))?;
        Ok(Size::of(&trial.case))
    })?;
    // a search that was stopped ends with a run that is larger than it has to be
    if (jobs.stop)() {
        return Err(Halted::Stopped { done: 0, all: counterexamples.len() as u64 });
    }
    Ok(sizes)
}
