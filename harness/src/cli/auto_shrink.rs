//! Shrinks a run with each kind of failure, within a budget, before `netsplit run` reports it.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use netsplit_core::judge::Signature;
use netsplit_core::pipeline::Trial;
use netsplit_core::shrink::{
    Options, READABLE_OPERATIONS, ShrinkError, ShrinkResult, Size, search_limits, shrink, work,
};
use serde_json::{Value, json};

use super::run::{Batch, FinishedRun};
use super::shrink_progress::with_progress;
use super::{Result, interrupt, write_error};

/// The total wall-clock time for shrinking failures of real programs. Simulated systems have a work limit for each
/// failure instead.
const REAL_PROGRAM_BUDGET: Duration = Duration::from_secs(30);

/// The most runs that are shrunk for one kind of failure, in the hope of a small example.
pub(super) const MAX_RUNS_PER_FINDING: usize = 3;

/// A shrunk run and the location of its files.
pub(super) struct ShrunkRun {
    /// The size of the original run.
    pub(super) original_size: Size,
    /// The result of shrinking.
    pub(super) shrunk: ShrinkResult,
    /// The directory that contains the shrunk run's files.
    pub(super) dir: PathBuf,
}

/// Returns one shrunk run for each kind of finding, starting with the most severe and then the smallest. A run that
/// cannot be shrunk is omitted from the result, but its finding is still valid.
pub(super) fn shrink_each_finding(finished_runs: &[FinishedRun], batch: &Batch<'_>) -> Result<Vec<ShrunkRun>> {
    let failures = finished_runs.iter().filter_map(|run| run.failure.as_ref());
    let mut runs: Vec<&Trial> =
        failures.filter(|trial| batch.shrink_failures && !trial.case.is_nondeterministic()).collect();
    runs.sort_by_key(|trial| Reverse(trial.results.overall));
    let deadline = now() + REAL_PROGRAM_BUDGET;

    let mut attempts_left = BTreeMap::new();
    let mut examples = Vec::new();
    for trial in runs {
        for (rank, signature) in trial.signatures().into_iter().enumerate() {
            let attempts = attempts_left.entry(signature.clone()).or_insert(MAX_RUNS_PER_FINDING);
            let time_left = deadline.saturating_duration_since(now());
            let (budget, max_work) = search_limits(&trial.case, None, time_left, work::DEFAULT_WORK_LIMIT);
            if *attempts == 0 || budget.is_zero() || interrupt::stop_requested() {
                continue;
            }

            let result = shrink_with_progress(trial.clone(), &signature, (batch.jobs.count(), budget, max_work)).ok();
            let operations = result.as_ref().map_or(0, |result| Size::from_plan(&result.trial.case).operations);
            *attempts = if operations > READABLE_OPERATIONS { *attempts - 1 } else { 0 };

            // A seed is labeled with its first signature, so that signature leads unless its example is large.
            let order = (Reverse(trial.results.overall), operations.max(READABLE_OPERATIONS), rank, operations);
            examples.extend(
                result.filter(|result| result.trial.case.plan != trial.case.plan).map(|result| (order, trial, result)),
            );
        }
    }
    examples.sort_by_key(|(order, ..)| *order);

    let mut shrunk_runs: Vec<ShrunkRun> = Vec::new();
    for (_, trial, shrunk) in examples {
        let signature = &shrunk.signature;
        if shrunk_runs.iter().any(|run| run.shrunk.signature == *signature) {
            continue;
        }

        let anomaly_suffix = if shrunk_runs.is_empty() { String::new() } else { format!("-{}", signature.anomaly) };
        let dir = batch.out_dir.join(format!("{}{anomaly_suffix}-shrunk", batch.dir_name(&shrunk.trial.case)));
        // Leave `latest` pointing at the original run, because scripts read its files.
        shrunk.trial.write(&dir).map_err(|error| write_error(&dir, &error))?;
        shrunk_runs.push(ShrunkRun { original_size: Size::from_plan(&trial.case), shrunk, dir });
    }
    Ok(shrunk_runs)
}

/// Shrinks `trial` with the given number of jobs, time budget and work limit, and shows the progress.
pub(super) fn shrink_with_progress(
    trial: Trial,
    signature: &Signature,
    (jobs, budget, max_work): (usize, Duration, u64),
) -> Result<ShrinkResult, ShrinkError> {
    let is_slow = trial.case.settings().has_expensive_runs;
    with_progress("shrinking", |display| {
        let progress = &|size: &Size, run_count: usize| display.update(size, run_count, is_slow);
        progress(&Size::from_plan(&trial.case), 0);
        let options =
            Options { jobs, budget, max_work, stop: &interrupt::stop_requested, progress, ..Options::default() };
        shrink(trial, signature, &options)
    })
}

impl ShrunkRun {
    /// Returns the JSON summary of the shrunk run.
    pub(super) fn to_json(&self) -> Value {
        let ShrunkRun { original_size, shrunk, dir, .. } = self;
        json!({
            "signature": shrunk.signature.to_string(), "before": original_size.to_json(),
            "after": Size::from_plan(&shrunk.trial.case).to_json(), "is_minimal": shrunk.is_minimal, "runs": shrunk.runs,
            "folder": dir,
        })
    }
}

#[expect(clippy::disallowed_methods, reason = "budgets, run rates and delays are measured in real time")]
pub(super) fn now() -> Instant {
    Instant::now()
}
