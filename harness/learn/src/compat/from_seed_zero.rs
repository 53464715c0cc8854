//! The released functions whose seeds always start at 0.

#![expect(missing_docs, reason = "the functions that replace these have the documentation")]

use std::path::Path;

use netsplit_campaign::SweepError;
use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_campaign::specification::cell::{Cell, RunParams};

use crate::matrix::aggregate::Aggregate;
use crate::matrix::counterexamples::Counterexample;
use crate::matrix::design_table::Designs;
use crate::matrix::row::MatrixRow;
use crate::matrix::{Scope, gallery};
use crate::pipeline::Trial;
use crate::planted_bugs::bugs::Bug;
use crate::planted_bugs::{self, BugResult, SignaturesByCell};
use crate::registry::Registry;
use crate::shrink::Size;
use netsplit_compare::experiment::MeasureError;

type SweepResult<T> = Result<T, JobsError<SweepError>>;

#[doc(hidden)]
impl Scope {
    pub fn run<T: Send>(
        &self,
        cells: &[Cell],
        jobs: &Jobs<'_>,
        extract: impl Fn(&Trial) -> T + Sync,
    ) -> SweepResult<Vec<(RunParams, T)>> {
        self.run_from(0, cells, jobs, extract)
    }

    pub fn measure(&self, cells: &[Cell], jobs: &Jobs<'_>) -> SweepResult<Vec<Aggregate>> {
        self.measure_from(0, cells, jobs)
    }
}

#[doc(hidden)]
impl Designs {
    pub fn for_rows(rows: &[MatrixRow], scope: &Scope, jobs: &Jobs<'_>) -> Result<Designs, JobsError<MeasureError>> {
        Designs::measure_from(0, rows, scope, jobs)
    }
}

#[doc(hidden)]
impl Counterexample {
    pub fn command(&self, scope: &Scope) -> String {
        self.command_from(0, scope)
    }
}

pub fn find_counterexamples(
    scope: &Scope,
    aggregates: &[Aggregate],
    include_buggy_variants: bool,
    jobs: &Jobs<'_>,
) -> SweepResult<Vec<Counterexample>> {
    gallery::find_examples(scope, 0, aggregates, include_buggy_variants, jobs)
}

pub fn write_gallery(
    scope: &Scope,
    counterexamples: &[Counterexample],
    max_candidates: usize,
    dir: &Path,
    jobs: &Jobs<'_>,
) -> SweepResult<Vec<Size>> {
    let _claim = netsplit_core::output_dir::claim_and_clear(dir).map_err(SweepError::write_error(dir))?;
    std::fs::create_dir_all(dir).map_err(SweepError::write_error(dir))?;
    let examples = gallery::shrink_examples(scope, 0, counterexamples, max_candidates, dir, jobs)?;
    examples.into_iter().map(|example| Ok(example.write()?)).collect()
}

pub fn test_bug(
    bug: Bug,
    seed_count: u64,
    runs: &mut SignaturesByCell,
    registry: &Registry,
    jobs: &Jobs<'_>,
) -> SweepResult<BugResult> {
    planted_bugs::test_seeds(bug, 0..seed_count, runs, registry, jobs)
}
