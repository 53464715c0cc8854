//! Runs candidate plans and finds the first candidate that reproduces the failure.
//!
//! Candidates run in parallel, but their results are applied in order, and results after the first success are
//! discarded. The chosen candidate, the number of runs and the work spent therefore do not depend on the number of jobs
//! or on the speed of the machine.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};

use sha2::{Digest, Sha256};

use super::{Options, Size, final_read_guard, work};
use crate::judge::Overall;
use crate::judge::experiment::{Change, Experiment};
use crate::judge::signature::Signature;
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::simulate::{ProgramError, SimulationError};

/// The number of runs that a time budget reserves for the final determinism check.
const DETERMINISM_CHECK_RUNS: u32 = 2;

/// The number of runs that a time budget reserves for the experiments.
const RESERVED_EXPERIMENT_RUNS: u32 = 8;

/// An experiment to run: the ID of the changed fault (if any), the change, and the resulting plan.
pub(super) type ExperimentSpec = (Option<u32>, Change, Plan);

/// Runs candidates until the time budget or the work limit is reached.
pub(crate) struct Oracle<'a> {
    /// The original case, which resolves the names in each candidate.
    case: Case,
    signature: Signature,
    /// Whether the original run was conclusive, in which case the search accepts only conclusive runs. See
    /// [`final_read_guard`].
    must_be_conclusive: bool,
    options: &'a Options<'a>,
    /// The work limit for the search, in the units of [`work::run_cost`]. The experiments may exceed this limit by 50%.
    max_work: u64,
    start_time: Instant,
    state: Mutex<SearchProgress>,
}

#[derive(Default)]
struct SearchProgress {
    run_count: usize,
    work_spent: u64,
    /// The wall-clock duration of the smallest failing run.
    run_duration: Duration,
    is_exhausted: bool,
    /// The digests of the plans that do not reproduce the failure. Every round of passes proposes many of them again.
    rejected_digests: BTreeSet<[u8; 32]>,
}

/// The reason for running a batch of plans.
#[derive(Clone, Copy, PartialEq, Eq)]
enum BatchPurpose {
    /// The batch ends at the first plan that reproduces the failure.
    Search,
    /// The result of every plan is needed.
    Experiments,
}

/// The result of running one plan.
struct Attempt {
    digest: [u8; 32],
    cost: u64,
    duration: Duration,
    /// The verdict, or `None` if the programs did not start. Programs can fail to start with fewer nodes or a shorter
    /// startup time.
    verdict: Option<Overall>,
    /// The run, if it reproduces the failure.
    failing_trial: Option<Trial>,
}

/// The state that the workers of one batch share.
struct Batch<'p> {
    plans: &'p mut (dyn Iterator<Item = (usize, Plan)> + Send),
    /// The digests of the plans that were started.
    started_digests: BTreeSet<[u8; 32]>,
    /// The results, keyed by plan index.
    results: BTreeMap<usize, Result<Attempt, SimulationError>>,
    work_spent: u64,
    /// Whether the outcome of the batch is known, so that no more plans need to start.
    should_stop: bool,
}

impl<'a> Oracle<'a> {
    pub(crate) fn new(original: &Trial, signature: Signature, options: &'a Options<'a>, max_work: u64) -> Oracle<'a> {
        let (case, must_be_conclusive) = (original.case.clone(), final_read_guard::is_conclusive(original, &signature));
        Oracle { case, signature, must_be_conclusive, options, max_work, start_time: now(), state: Mutex::default() }
    }

    /// Returns the index and the run of the first valid candidate that reproduces the failure, if one is found within
    /// the limits.
    pub(crate) fn find_first_failing(
        &self,
        candidates: impl Iterator<Item = Plan> + Send,
    ) -> Result<Option<(usize, Trial)>, SimulationError> {
        let last_attempt = self.run_batch(&mut candidates.enumerate(), BatchPurpose::Search)?.pop();
        Ok(last_attempt.and_then(|(index, attempt)| Some((index, attempt.failing_trial?))))
    }

    /// Runs each of the given experiments, as far as the limits allow.
    pub(super) fn run_experiment_batch(&self, specs: Vec<ExperimentSpec>) -> Result<Vec<Experiment>, SimulationError> {
        let (changes, plans): (Vec<_>, Vec<_>) =
            specs.into_iter().map(|(step, change, plan)| ((step, change), plan)).unzip();
        let attempts = self.run_batch(&mut plans.into_iter().enumerate(), BatchPurpose::Experiments)?;
        let experiments = attempts.into_iter().filter_map(|(index, attempt)| {
            let (step, change) = changes[index].clone();
            Some(Experiment { step, change, shows: attempt.failing_trial.is_some(), overall: attempt.verdict? })
        });
        Ok(experiments.collect())
    }

    /// Runs `plans` in parallel, and returns exactly the attempts that a single job would have made.
    fn run_batch(
        &self,
        plans: &mut (dyn Iterator<Item = (usize, Plan)> + Send),
        purpose: BatchPurpose,
    ) -> Result<Vec<(usize, Attempt)>, SimulationError> {
        let is_search = purpose == BatchPurpose::Search;
        let max_work = if is_search { self.max_work } else { self.max_work.saturating_add(self.max_work / 2) };
        let work_spent = self.state().work_spent;
        let batch =
            Batch { plans, started_digests: BTreeSet::new(), results: BTreeMap::new(), work_spent, should_stop: false };
        let batch = Mutex::new(batch);
        std::thread::scope(|scope| {
            for _ in 0..self.options.jobs.max(1) {
                scope.spawn(|| self.run_worker(&batch, purpose, max_work));
            }
        });
        let (mut state, mut attempts) = (self.state(), Vec::new());
        for (index, attempt) in batch.into_inner().expect("no worker thread panicked").results {
            if state.work_spent >= max_work {
                break;
            }
            let attempt = attempt?;
            state.run_count += 1;
            state.work_spent += attempt.cost;
            let is_reproduced = is_search && attempt.failing_trial.is_some();
            if is_reproduced {
                state.run_duration = attempt.duration;
            } else if is_search && attempt.verdict.is_some() {
                state.rejected_digests.insert(attempt.digest);
            }
            attempts.push((index, attempt));
            if is_reproduced {
                break;
            }
        }
        state.is_exhausted |= is_search && state.work_spent >= max_work;
        Ok(attempts)
    }

    /// Runs plans in order until the batch is decided. All earlier plans have started by then, so no plan is missed.
    fn run_worker(&self, batch: &Mutex<Batch<'_>>, purpose: BatchPurpose, max_work: u64) {
        let is_search = purpose == BatchPurpose::Search;
        loop {
            let mut batch_state = batch.lock().expect("no worker thread panicked");
            let is_over_budget =
                || if is_search { self.is_out_of_time() } else { !self.has_time_for(DETERMINISM_CHECK_RUNS) };
            if batch_state.should_stop || batch_state.work_spent >= max_work || is_over_budget() {
                return;
            }
            let Some((index, plan)) = batch_state.plans.next() else { return };
            let digest = Sha256::digest(serde_json::to_vec(&plan).expect("plans serialize to JSON")).into();
            if is_search
                && (self.state().rejected_digests.contains(&digest) || !batch_state.started_digests.insert(digest))
            {
                continue;
            }
            drop(batch_state);
            let Ok(case) = self.case.with_plan(plan) else { continue };
            let attempt = self.run_attempt(case, digest, purpose);
            let mut batch_state = batch.lock().expect("no worker thread panicked");
            batch_state.work_spent += attempt.as_ref().map_or(0, |attempt| attempt.cost);
            batch_state.should_stop |=
                attempt.as_ref().map_or(true, |attempt| is_search && attempt.failing_trial.is_some());
            batch_state.results.insert(index, attempt);
        }
    }

    fn run_attempt(&self, case: Case, digest: [u8; 32], purpose: BatchPurpose) -> Result<Attempt, SimulationError> {
        let start_time = now();
        let trial = match Trial::run(case) {
            Err(SimulationError::Programs(ProgramError::NotReady { .. })) => None,
            result => Some(result?),
        };
        let must_be_conclusive = purpose == BatchPurpose::Search && self.must_be_conclusive;
        let reproduces_failure = |trial: &Trial| {
            trial.signatures().contains(&self.signature)
                && (!must_be_conclusive || final_read_guard::is_conclusive(trial, &self.signature))
        };
        Ok(Attempt {
            digest,
            cost: trial.as_ref().map_or(0, work::run_cost),
            duration: start_time.elapsed(),
            verdict: trial.as_ref().map(|trial| trial.results.overall),
            failing_trial: trial.filter(reproduces_failure),
        })
    }

    fn state(&self) -> MutexGuard<'_, SearchProgress> {
        self.state.lock().expect("no worker thread panicked")
    }

    /// Returns whether the time budget allows `run_count` more runs that each take as long as the smallest failing run.
    fn has_time_for(&self, run_count: u32) -> bool {
        let run_duration = self.state().run_duration;
        self.start_time.elapsed() + run_count * run_duration < self.options.budget && !(self.options.stop)()
    }

    /// Returns whether the search has to end. If runs are slow, the last quarter of the time budget is left to the
    /// experiments.
    fn is_out_of_time(&self) -> bool {
        let is_in_last_quarter = self.start_time.elapsed() > self.options.budget / 4 * 3;
        if !self.has_time_for(DETERMINISM_CHECK_RUNS + if is_in_last_quarter { RESERVED_EXPERIMENT_RUNS } else { 1 }) {
            self.state().is_exhausted = true;
        }
        self.is_exhausted()
    }

    /// Returns whether half of the time budget is spent.
    pub(crate) fn is_half_of_budget_spent(&self) -> bool {
        self.start_time.elapsed() > self.options.budget / 2
    }

    /// Returns whether a limit ended the search.
    pub(crate) fn is_exhausted(&self) -> bool {
        self.state().is_exhausted
    }

    /// Returns the number of runs so far, excluding parallel runs whose results were discarded.
    pub(crate) fn run_count(&self) -> usize {
        self.state().run_count
    }

    /// Returns the signature of the failure.
    pub(crate) fn signature(&self) -> &Signature {
        &self.signature
    }

    /// Reports the smallest plan so far to the progress callback.
    pub(crate) fn report_progress(&self, plan: &Plan) {
        (self.options.progress)(&Size::from_plan(plan), self.run_count());
    }
}

#[expect(clippy::disallowed_methods, reason = "the time budget is measured in real time")]
fn now() -> Instant {
    Instant::now()
}
