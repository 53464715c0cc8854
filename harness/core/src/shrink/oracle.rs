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
use crate::judge::experiment::{Change, Experiment};
use crate::judge::signature::Signature;
use crate::judge::{Overall, Run, durability};
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::simulate::{ErrorScope, SimulationError};

/// The number of runs that a time budget reserves for the final determinism check.
const DETERMINISM_CHECK_RUNS: u32 = 2;

/// The number of runs that a time budget reserves for the experiments.
const RESERVED_EXPERIMENT_RUNS: u32 = 8;

/// An experiment to run: the ID of the changed fault (if any), the change, and the resulting plan.
pub(super) type ExperimentSpec = (Option<u32>, Change, Plan);

/// A case with shorter time limits.
pub struct ShortenedCase {
    /// The case to run instead of the candidate.
    pub case: Case,
    /// The smallest of the limits that were shortened. A run that waits less is unaffected by the change.
    pub smallest_limit: Duration,
}

/// Returns the simulated time for which a run continued after its main phase.
pub fn wait_after_main_phase(trial: &Trial) -> Duration {
    trial.recording.simulated.saturating_sub(trial.case.main_phase().end)
}

/// Runs candidates until the time budget or the work limit is reached.
pub struct Oracle<'a> {
    /// The original case, which resolves the names in each candidate.
    case: Case,
    signature: Signature,
    /// Whether the original run was conclusive, in which case the search accepts only conclusive runs. See
    /// [`final_read_guard`].
    must_be_conclusive: bool,
    /// Whether the failure is a lost write that the design forbids.
    is_forbidden_loss: bool,
    /// Decides whether a run with the right signature fails for the original reason.
    pub guard: Box<dyn Fn(&Trial) -> bool + Sync>,
    /// Gives candidates shorter time limits. A failure under those limits still has to be confirmed.
    pub shortcut: Option<fn(&Case) -> Option<ShortenedCase>>,
    options: &'a Options<'a>,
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
    /// The size of the smallest failing run.
    size: Option<Size>,
    /// The digests of the plans that do not reproduce the failure. Every round of passes proposes many of them again.
    rejected_digests: BTreeSet<[u8; 32]>,
}

impl SearchProgress {
    fn record(&mut self, attempt: &Attempt, purpose: BatchPurpose) {
        self.run_count += 1;
        self.work_spent += attempt.cost;
        if purpose == BatchPurpose::Search && attempt.is_failing {
            self.run_duration = attempt.duration;
        } else if purpose == BatchPurpose::Search && attempt.verdict.is_some() {
            self.rejected_digests.insert(attempt.digest);
        }
    }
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
    /// Whether the run reproduces the failure.
    is_failing: bool,
    /// The run. A batch keeps it only if it reproduces the failure.
    trial: Option<Trial>,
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

fn has_forbidden_loss(Trial { case, recording, results, .. }: &Trial) -> bool {
    Run::new(case, recording).assess_anomalies(results).losses().any(|loss| loss.basis.is_binding())
}

impl<'a> Oracle<'a> {
    pub(crate) fn new(original: &Trial, signature: Signature, options: &'a Options<'a>) -> Oracle<'a> {
        let (case, must_be_conclusive) = (original.case.clone(), final_read_guard::is_conclusive(original, &signature));
        let state = Mutex::new(SearchProgress { size: Some(Size::from_plan(&case)), ..SearchProgress::default() });
        Oracle {
            guard: Box::new(|_| true),
            // A loss that the design allows has the same signature as one that it forbids.
            is_forbidden_loss: signature.checker == durability::CHECKER_NAME && has_forbidden_loss(original),
            case,
            signature,
            must_be_conclusive,
            shortcut: None,
            options,
            start_time: now(),
            state,
        }
    }

    /// Returns the index and the run of the first valid candidate that reproduces the failure, if one is found within
    /// the limits.
    pub(crate) fn find_first_failing(
        &self,
        candidates: impl Iterator<Item = Plan> + Send,
    ) -> Result<Option<(usize, Trial)>, SimulationError> {
        let last_attempt = self.run_batch(&mut candidates.enumerate(), BatchPurpose::Search)?.pop();
        Ok(last_attempt.and_then(|(index, attempt)| Some((index, attempt.trial?))))
    }

    /// Runs one candidate within the limits. Returns the run and whether it reproduces the failure.
    pub fn probe(&self, plan: Plan) -> Result<Option<(Trial, bool)>, SimulationError> {
        let digest = plan_digest(&plan);
        let Some(case) = self.case.with_plan(plan).ok().filter(|_| !self.is_out_of_time()) else { return Ok(None) };
        let attempt = self.run_candidate(case, digest)?;
        self.state().record(&attempt, BatchPurpose::Search);
        self.report_runs(0);
        Ok(attempt.trial.map(|trial| (trial, attempt.is_failing)))
    }

    /// Runs `case` with its own time limits, regardless of the budget. Returns the run if it reproduces the failure.
    pub fn run_with_real_limits(&self, case: Case) -> Result<Option<Trial>, SimulationError> {
        let digest = plan_digest(&case);
        let attempt = self.run_attempt(case, digest, BatchPurpose::Search)?;
        self.state().record(&attempt, BatchPurpose::Search);
        Ok(attempt.trial.filter(|_| attempt.is_failing))
    }

    /// Runs each of the given experiments, as far as the limits allow.
    pub(super) fn run_experiment_batch(&self, specs: &[ExperimentSpec]) -> Result<Vec<Experiment>, SimulationError> {
        let mut plans = specs.iter().map(|(.., plan)| plan.clone()).enumerate();
        let attempts = self.run_batch(&mut plans, BatchPurpose::Experiments)?;
        let experiments = attempts.into_iter().filter_map(|(index, attempt)| {
            let (step, ref change, _) = specs[index];
            Some(Experiment { step, change: change.clone(), shows: attempt.is_failing, overall: attempt.verdict? })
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
        let max_work = if is_search {
            self.options.max_work
        } else {
            self.options.max_work.saturating_add(self.options.max_work / 2)
        };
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
            state.record(&attempt, purpose);
            let is_reproduced = is_search && attempt.is_failing;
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
            let digest = plan_digest(&plan);
            if is_search
                && (self.state().rejected_digests.contains(&digest) || !batch_state.started_digests.insert(digest))
            {
                continue;
            }
            drop(batch_state);
            let Ok(case) = self.case.with_plan(plan) else { continue };
            let attempt =
                if is_search { self.run_candidate(case, digest) } else { self.run_attempt(case, digest, purpose) };
            let attempt =
                attempt.map(|attempt| Attempt { trial: attempt.trial.filter(|_| attempt.is_failing), ..attempt });
            let mut batch_state = batch.lock().expect("no worker thread panicked");
            batch_state.work_spent += attempt.as_ref().map_or(0, |attempt| attempt.cost);
            batch_state.should_stop |= attempt.as_ref().map_or(true, |attempt| is_search && attempt.is_failing);
            batch_state.results.insert(index, attempt);
            self.report_runs(batch_state.results.len());
        }
    }

    /// Runs a candidate of the search, with the short time limits if they are in use.
    fn run_candidate(&self, case: Case, digest: [u8; 32]) -> Result<Attempt, SimulationError> {
        if let Some(shortened) = self.shortcut.and_then(|shorten| shorten(&case)) {
            let attempt = self.run_attempt(shortened.case, digest, BatchPurpose::Search)?;
            let has_reached_limit = |trial: &Trial| wait_after_main_phase(trial) >= shortened.smallest_limit;
            if attempt.is_failing {
                // Later candidates are derived from this plan, so it must have the real limits.
                return Ok(Attempt {
                    trial: attempt.trial.map(|trial| Trial::new(case, trial.recording, trial.results)),
                    ..attempt
                });
            }
            if !attempt.trial.as_ref().is_some_and(has_reached_limit) {
                return Ok(attempt);
            }
        }
        self.run_attempt(case, digest, BatchPurpose::Search)
    }

    fn run_attempt(&self, case: Case, digest: [u8; 32], purpose: BatchPurpose) -> Result<Attempt, SimulationError> {
        let start_time = now();
        let trial = match Trial::run(case) {
            Err(SimulationError { scope: ErrorScope::Startup, .. }) => None,
            result => Some(result?),
        };
        let must_be_conclusive = purpose == BatchPurpose::Search && self.must_be_conclusive;
        let reproduces_failure = |trial: &Trial| {
            trial.signatures().contains(&self.signature)
                && (self.options.condition)(trial)
                && (!self.is_forbidden_loss || has_forbidden_loss(trial))
                && (!must_be_conclusive || final_read_guard::is_conclusive(trial, &self.signature))
                && (purpose != BatchPurpose::Search || (self.guard)(trial))
        };
        Ok(Attempt {
            digest,
            cost: trial.as_ref().map_or(0, work::run_cost),
            verdict: trial.as_ref().map(|trial| trial.results.overall),
            is_failing: trial.as_ref().is_some_and(reproduces_failure),
            duration: start_time.elapsed(),
            trial,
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
    pub fn is_half_of_budget_spent(&self) -> bool {
        self.start_time.elapsed() > self.options.budget / 2
    }

    /// Returns whether a limit ended the search.
    pub fn is_exhausted(&self) -> bool {
        self.state().is_exhausted
    }

    /// Returns the number of runs so far, excluding parallel runs whose results were discarded.
    pub(crate) fn run_count(&self) -> usize {
        self.state().run_count
    }

    /// Returns the signature of the failure.
    pub fn signature(&self) -> &Signature {
        &self.signature
    }

    /// Reports the smallest plan so far to the progress callback.
    pub fn report_progress(&self, plan: &Plan) {
        let size = Size::from_plan(plan);
        self.state().size = Some(size);
        (self.options.progress)(&size, self.run_count());
    }

    /// Reports a finished run to the progress callback, if runs are slow. `pending_count` runs are not recorded yet.
    fn report_runs(&self, pending_count: usize) {
        let size = self.state().size.filter(|_| self.case.settings().has_expensive_runs);
        if let Some(size) = size {
            (self.options.progress)(&size, self.run_count() + pending_count);
        }
    }
}

fn plan_digest(plan: &Plan) -> [u8; 32] {
    // Capsules are pretty-printed too, so both share one compiled serializer.
    Sha256::digest(serde_json::to_vec_pretty(plan).expect("plans serialize to JSON")).into()
}

#[expect(clippy::disallowed_methods, reason = "the time budget is measured in real time")]
fn now() -> Instant {
    Instant::now()
}
