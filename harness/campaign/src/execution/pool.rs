//! A pool of worker processes. Each worker executes one run at a time.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Mutex;

use super::protocol::{Reply, Request, Response};
use super::record::{AssessedRecord, RunOutcome, RunRecord};
use super::worker::{Worker, WorkerError};
use crate::judge::Signature;
use crate::regressions::{self, Regression, RegressionStatus};
use crate::specification::spec::{Limits, RunParams};
use crate::specification::tasks::Task;

/// The maximum number of runs per worker process. Replacing workers keeps memory and handle leaks from accumulating.
const MAX_RUNS_PER_WORKER: usize = 200;

/// A pool of idle workers, each stored with the number of runs that it has executed.
pub struct Pool<'a> {
    idle_workers: Mutex<Vec<(Worker, usize)>>,
    limits: Limits,
    should_stop: &'a (dyn Fn() -> bool + Sync),
}

impl Pool<'_> {
    /// Creates an empty pool. Workers are started on demand. Once `should_stop` returns `true`, requests in progress
    /// are abandoned and no new request starts.
    pub fn new(limits: Limits, should_stop: &(dyn Fn() -> bool + Sync)) -> Pool<'_> {
        Pool { idle_workers: Mutex::default(), limits, should_stop }
    }

    /// Executes a run, and repeats it in a new process if the task includes a determinism check. Returns `None` if the
    /// pool was stopped.
    pub(crate) fn execute_and_assess(&self, task: &Task) -> Option<AssessedRecord> {
        let mut entry = self.run(task, false)?;
        let has_finding = entry.record.has_finding();
        if let RunOutcome::Judged(summary) = &mut entry.record.ended
            && task.again
        {
            let rerun_summary = match self.run(task, true) {
                Some(AssessedRecord { record: RunRecord { ended: RunOutcome::Judged(summary), .. }, .. }) => summary,
                // A repetition that does not finish must not replace a finding.
                _ if has_finding => return Some(entry),
                unfinished => return unfinished,
            };
            match netsplit_programs::deployment_of(task.draw.cluster.as_ref()).random_address_warning() {
                Some(warning) if rerun_summary.digest != summary.digest => summary.guesses.extend([warning.to_owned()]),
                _ => summary.again = Some(rerun_summary.digest),
            }
        }
        Some(entry)
    }

    /// Repeats a run with only the faults of `families`, and returns the signatures of its findings. A run that does not
    /// finish has none.
    pub(crate) fn signatures_under(&self, params: &RunParams, families: &BTreeSet<String>) -> Vec<Signature> {
        match self.send(&Request::RunUnder(params.clone(), families.clone()), false) {
            Ok(Reply::Ran(run)) => run.found.iter().map(|finding| finding.signature(&params.cell.system)).collect(),
            _ => Vec::new(),
        }
    }

    /// Replays a regression test, executing up to `jobs` runs in parallel.
    pub fn replay(&self, file: &Path, jobs: usize) -> Regression {
        self.send_replay(file, &Request::Replay(file.to_owned(), jobs))
    }

    /// Like [`Self::replay`], but looks for the bug identified by `signature`.
    pub fn replay_for(&self, file: &Path, signature: &Signature, jobs: usize) -> Regression {
        self.send_replay(file, &Request::ReplayFor(file.to_owned(), signature.clone(), jobs))
    }

    fn send_replay(&self, file: &Path, request: &Request) -> Regression {
        let (status, reason) = match self.send(request, false) {
            Ok(Reply::Kept(status)) => return status,
            Ok(reply) => (RegressionStatus::Stale, reply.describe_unexpected()),
            Err(error @ WorkerError::Stopped) => (RegressionStatus::Unreached, error.to_string()),
            Err(error) => (RegressionStatus::Stale, error.to_string()),
        };
        Regression::new(regressions::file_name(file), status, reason)
    }

    fn run(&self, task: &Task, fresh_worker: bool) -> Option<AssessedRecord> {
        let request = match task.cell {
            Some(_) => Request::Run(task.draw.clone()),
            None => Request::Canary(task.draw.seed),
        };
        let mut response = self.exchange(&request, fresh_worker);
        let assessment = response.as_mut().ok().and_then(|response| response.assessment.take());
        let coverage = response.as_ref().map_or_default(|response| response.coverage.clone());

        let outcome = match response.map(|response| response.reply) {
            Ok(Reply::Ran(summary)) => RunOutcome::Judged(summary),
            Ok(Reply::Failed(reason)) => RunOutcome::NotRun { why: reason },
            Ok(reply) => RunOutcome::NotRun { why: reply.describe_unexpected() },
            Err(WorkerError::Stopped) => return None,
            Err(WorkerError::Hung) => RunOutcome::Hung { seconds: self.limits.seconds },
            Err(WorkerError::OutOfMemory) => RunOutcome::OutOfMemory { memory_mib: self.limits.memory_mib },
            Err(WorkerError::Ended(exit_description)) => RunOutcome::Aborted { how: exit_description },
        };

        let RunParams { cell, seed, .. } = task.draw.clone();
        let mut record = RunRecord { number: task.number, canary: task.cell.is_none(), cell, seed, ended: outcome };
        // Such a name would make the whole journal unreadable.
        if let Some(name) = record.find_invalid_name() {
            let why = format!("its finding has the name `{}`; use only letters, digits and `-`", name.escape_debug());
            record.ended = RunOutcome::NotRun { why };
        }
        Some(AssessedRecord { record, assessment, coverage })
    }

    /// Sends a request to a worker and waits for the response.
    ///
    /// If `fresh_worker` is `true`, a new worker handles the request and then exits. Otherwise an idle worker is used
    /// if there is one, and the worker returns to the pool afterward.
    pub fn send(&self, request: &Request, fresh_worker: bool) -> Result<Reply, WorkerError> {
        self.exchange(request, fresh_worker).map(|response| response.reply)
    }

    fn exchange(&self, request: &Request, fresh_worker: bool) -> Result<Response, WorkerError> {
        if (self.should_stop)() {
            return Err(WorkerError::Stopped);
        }
        let idle_workers = || self.idle_workers.lock().expect("the lock is not poisoned");
        let start_error = |error| WorkerError::Ended(format!("cannot start a worker process: {error}"));
        let idle_worker = if fresh_worker { None } else { idle_workers().pop() };
        let (mut worker, run_count) = match idle_worker {
            Some(worker) => worker,
            None => (Worker::start(self.limits).map_err(start_error)?, 0),
        };
        let response = worker.exchange(request, self.should_stop)?;
        if !fresh_worker && run_count + 1 < MAX_RUNS_PER_WORKER {
            idle_workers().push((worker, run_count + 1));
        }
        Ok(response)
    }
}
