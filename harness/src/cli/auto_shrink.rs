//! Shrinks the first run with each kind of failure, within a budget, before `netsplit run` reports it.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use netsplit_core::pipeline::Analysis;
use netsplit_core::run_files::ReportRequest;
use serde_json::{Value, json};

use super::run::Batch;
use super::shrink_progress::with_progress;
use super::{CliError, interrupt, write_error};
use crate::capsule;
use crate::judge::signature::Signature;
use crate::pipeline::Trial;
use crate::shrink::{Options, ShrinkError, ShrinkResult, Size, search_limits, shrink_within, work};

/// The total wall-clock time for shrinking failures of real programs. Simulated systems have a work limit for each
/// failure instead.
const REAL_PROGRAM_BUDGET: Duration = Duration::from_secs(30);

/// A shrunk run and the location of its files.
pub(super) struct ShrunkRun {
    /// The size of the original run.
    pub(super) original_size: Size,
    /// The result of shrinking.
    pub(super) shrunk: ShrinkResult,
    /// The analysis of the shrunk run.
    pub(super) analysis: Analysis,
    /// The directory that contains the shrunk run's files.
    pub(super) dir: PathBuf,
}

/// Shrinks the first run with each kind of finding, starting with the most severe. A run that cannot be shrunk is
/// omitted from the result, but its finding is still valid.
pub(super) fn shrink_each_finding<'r>(
    runs: impl Iterator<Item = &'r Trial>,
    batch: &Batch<'_>,
) -> Result<Vec<ShrunkRun>, CliError> {
    let mut findings: Vec<(&Trial, Signature)> = Vec::new();
    for trial in runs.filter(|trial| !trial.case.is_nondeterministic()) {
        for signature in trial.signatures() {
            if findings.iter().all(|(_, seen_signature)| *seen_signature != signature) {
                findings.push((trial, signature));
            }
        }
    }
    findings.sort_by_key(|(trial, _)| std::cmp::Reverse(trial.results.overall));
    let deadline = now() + REAL_PROGRAM_BUDGET;
    let jobs = batch.jobs.count();
    let mut shrunk_runs = Vec::new();
    for (trial, signature) in findings {
        let Some(shrink_result) = try_shrink(trial, &signature, jobs, deadline.saturating_duration_since(now())) else {
            continue;
        };
        let anomaly_suffix = if shrunk_runs.is_empty() { String::new() } else { format!("-{}", signature.anomaly) };
        let dir = batch.out_dir.join(format!("{}{anomaly_suffix}-shrunk", batch.dir_name(&shrink_result.trial.case)));
        let analysis = shrink_result.trial.analyze();

        // Leave `latest` pointing at the original run, because scripts read its files.
        let files = ReportRequest::new(&shrink_result.trial, &analysis, &dir).files(batch.redis_version.as_deref());
        files.and_then(|files| capsule::write_run_dir(&dir, &files)).map_err(|error| write_error(&dir, &error))?;
        let original_size = Size::from_plan(&trial.case);
        shrunk_runs.push(ShrunkRun { original_size, shrunk: shrink_result, analysis, dir });
    }
    Ok(shrunk_runs)
}

fn try_shrink(trial: &Trial, signature: &Signature, jobs: usize, time_left: Duration) -> Option<ShrinkResult> {
    let (budget, max_work) = search_limits(&trial.case, None, time_left, work::DEFAULT_WORK_LIMIT);
    if budget.is_zero() || interrupt::stop_requested() {
        return None;
    }
    let shrink_result = shrink_with_progress(trial.clone(), signature, (jobs, budget, max_work)).ok();
    shrink_result.filter(|shrink_result| shrink_result.trial.case.plan != trial.case.plan)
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
        let options = Options { jobs, budget, stop: &interrupt::stop_requested, progress };
        let mut shrunk = shrink_within(trial, signature, &options, max_work)?;
        shrunk.trial.results.put_first(signature);
        Ok(shrunk)
    })
}

impl ShrunkRun {
    /// Returns the JSON summary of the shrunk run.
    pub(super) fn to_json(&self) -> Value {
        let ShrunkRun { original_size: size_before, shrunk, dir, .. } = self;
        json!({
            "signature": shrunk.signature.to_string(), "before": size_before.to_json(),
            "after": Size::from_plan(&shrunk.trial.case).to_json(), "is_minimal": shrunk.is_minimal, "runs": shrunk.runs,
            "folder": dir,
        })
    }
}

#[expect(clippy::disallowed_methods, reason = "budgets and run rates are measured in real time")]
pub(super) fn now() -> Instant {
    Instant::now()
}
