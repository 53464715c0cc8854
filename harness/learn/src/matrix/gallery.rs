//! Builds the gallery by shrinking one counterexample per anomaly and writing each to its own directory.

use std::path::{Path, PathBuf};

use netsplit_campaign::SweepError;
use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_core::pipeline::Contents;

use super::Scope;
use super::aggregate::Aggregate;
use super::counterexamples::{self, Counterexample};
use super::tour::STOPS;
use crate::capsule;
use crate::report::Frequency;
use crate::shrink::{Size, with_experiments};

/// Finds the first counterexample for each anomaly in `aggregates`.
///
/// If `include_buggy_variants` is `true`, also runs the buggy variants with their own workloads, and adds those that
/// produce an anomaly that is not yet covered. It then adds the allowed anomalies with which the gallery starts.
pub fn find_examples(
    scope: &Scope,
    first_seed: u64,
    aggregates: &[Aggregate],
    include_buggy_variants: bool,
    jobs: &Jobs<'_>,
) -> Result<Vec<Counterexample>, JobsError<SweepError>> {
    let mut examples = counterexamples::from_aggregates(aggregates, scope.seeds);
    let bugs = if include_buggy_variants { counterexamples::uncovered_bugs(scope, &examples) } else { Vec::new() };
    let signatures_by_seed =
        |cell| jobs.try_map(&scope.runs(first_seed, &[cell]), |params| Ok(params.run(&scope.registry)?.signatures()));
    for bug in bugs {
        let runs = signatures_by_seed(bug.cells()[0].clone())?;
        let is_new = |candidate: &Counterexample| {
            !examples.iter().any(|existing| existing.signature.anomaly == candidate.signature.anomaly)
        };
        if let Some(example) = counterexamples::from_bug_runs(&bug, &runs).filter(is_new) {
            examples.push(Counterexample { seed: first_seed + example.seed, ..example });
        }
    }

    for stop in STOPS.iter().filter(|stop| include_buggy_variants && scope.includes(stop.system)) {
        let Some(cell) = stop.cell() else { continue };
        let runs = signatures_by_seed(cell.clone())?;
        let signature = runs.iter().flatten().find(|signature| signature.anomaly == stop.anomaly);
        let example = signature.and_then(|signature| counterexamples::from_runs(&cell, signature.clone(), &runs));
        examples.extend(example.map(|example| Counterexample { seed: first_seed + example.seed, ..example }));
    }
    Ok(examples)
}

/// A shrunk counterexample whose files have not been written yet.
#[derive(Debug)]
pub struct ShrunkExample {
    dir: PathBuf,
    files: capsule::OutputFiles,
    size: Size,
}

impl ShrunkExample {
    /// Writes the example's directory, and returns the size of its run.
    pub fn write(self) -> Result<Size, SweepError> {
        capsule::write_run_dir(&self.dir, &self.files).map_err(SweepError::write_error(&self.dir))?;
        Ok(self.size)
    }
}

/// Shrinks each counterexample for the gallery in `dir`, trying at most `max_candidates` candidates.
pub fn shrink_examples(
    scope: &Scope,
    first_seed: u64,
    counterexamples: &[Counterexample],
    max_candidates: usize,
    dir: &Path,
    jobs: &Jobs<'_>,
) -> Result<Vec<ShrunkExample>, JobsError<SweepError>> {
    let examples = jobs.try_map(counterexamples, |example| {
        let shrunk_trial = example.shrink(scope, max_candidates, jobs.stop)?.trial;
        let trial = with_experiments(shrunk_trial, &example.signature)?;
        let dir = dir.join(example.dir_name());
        let command = example.command_from(first_seed, scope);
        let frequency = Frequency { command: Some(&command), ..example.frequency };
        let files = trial.files(&dir, Contents::ReportsWith(frequency));
        let files = files.map_err(SweepError::write_error(&dir))?;
        Ok(ShrunkExample { dir, files, size: Size::from_plan(&trial.case) })
    })?;
    // Interrupted shrinking leaves runs that are larger than necessary, so do not report success.
    if (jobs.stop)() {
        return Err(JobsError::Stopped { done: 0, all: counterexamples.len() as u64 });
    }
    Ok(examples)
}
