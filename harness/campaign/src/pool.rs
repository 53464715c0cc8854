//! Several workers, each lent to one run at a time.

use std::path::Path;
use std::sync::Mutex;

use super::protocol::{Reply, Request};
use super::record::{Ended, Numbers, RunRecord};
use super::regressions::{self, Kept, Regression};
use super::spec::{Draw, Limits};
use super::tasks::Task;
use super::worker::{Lost, Worker};
use crate::judge::signature::Signature;

/// So many runs are done in one process: what a leak of memory or of handles would add up to ends with it.
const MOST_RUNS: usize = 200;

/// Workers that wait, and how many runs each has done.
pub struct Pool<'a> {
    waiting: Mutex<Vec<(Worker, usize)>>,
    limits: Limits,
    stop: &'a (dyn Fn() -> bool + Sync),
}

impl Pool<'_> {
    /// No worker yet: they are started when they are needed. Once `stop` says so, what is under way is given up, and nothing is begun.
    pub fn new(limits: Limits, stop: &(dyn Fn() -> bool + Sync)) -> Pool<'_> {
        Pool { waiting: Mutex::default(), limits, stop }
    }

    /// Does a run, and if it has to be run again, does it in another process too; `None` if it was stopped.
    pub fn record(&self, task: &Task) -> Option<RunRecord> {
        let ended = match self.run(task, false)? {
            Ended::Judged(numbers) if task.again => match self.run(task, true)? {
                Ended::Judged(again) => Ended::Judged(Numbers { again: Some(again.digest), ..numbers }),
                other => other,
            },
            ended => ended,
        };
        let Draw { cell, seed, .. } = task.draw.clone();
        Some(RunRecord { number: task.number, canary: task.cell.is_none(), cell, seed, ended })
    }

    /// Replays a kept capsule, with so many runs at a time.
    pub fn replay(&self, file: &Path, jobs: usize) -> Regression {
        self.replayed(file, &Request::Replay(file.to_owned(), jobs))
    }

    /// The same of a capsule that shows `signature`.
    pub fn replay_for(&self, file: &Path, signature: &Signature, jobs: usize) -> Regression {
        self.replayed(file, &Request::ReplayFor(file.to_owned(), signature.clone(), jobs))
    }

    fn replayed(&self, file: &Path, request: &Request) -> Regression {
        let (kept, why) = match self.ask(request, false) {
            Ok(Reply::Kept(kept)) => return kept,
            Ok(other) => (Kept::Stale, format!("unexpected response from a worker process: {other:?}")),
            Err(Lost::Stopped) => (Kept::Skipped, "the campaign ran out of time or was interrupted".to_owned()),
            Err(lost) => (Kept::Stale, lost.to_string()),
        };
        Regression { file: regressions::name(file), kept, why }
    }

    fn run(&self, task: &Task, in_new: bool) -> Option<Ended> {
        let request = match task.cell {
            Some(_) => Request::Run(task.draw.clone()),
            None => Request::Canary(task.draw.seed),
        };
        let ended = match self.ask(&request, in_new) {
            Ok(Reply::Ran(numbers)) => Ended::Judged(numbers),
            Ok(Reply::Failed(why)) => Ended::NotRun { why },
            Ok(other) => Ended::NotRun { why: format!("unexpected response from a worker process: {other:?}") },
            Err(Lost::Stopped) => return None,
            Err(Lost::Hung) => Ended::Hung { seconds: self.limits.seconds },
            Err(Lost::OutOfMemory) => Ended::OutOfMemory { memory_mib: self.limits.memory_mib },
            Err(Lost::Ended(how)) => Ended::Aborted { how },
        };
        Some(ended)
    }

    /// Asks a worker: one that waits if there is one, and goes on waiting; or one that is new, and ends with its answer.
    pub fn ask(&self, request: &Request, in_new: bool) -> Result<Reply, Lost> {
        if (self.stop)() {
            return Err(Lost::Stopped);
        }
        let waiting = if in_new { None } else { self.waiting.lock().expect("the lock is not poisoned").pop() };
        let (mut worker, runs) = if let Some(worker) = waiting {
            worker
        } else {
            let started = Worker::start(self.limits);
            (started.map_err(|error| Lost::Ended(format!("cannot start a worker process: {error}")))?, 0)
        };
        let reply = worker.ask(request, self.stop)?;
        if !in_new && runs + 1 < MOST_RUNS {
            self.waiting.lock().expect("the lock is not poisoned").push((worker, runs + 1));
        }
        Ok(reply)
    }
}
