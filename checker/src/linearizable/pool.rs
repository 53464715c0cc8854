//! A worker pool for checking independent objects. Results are returned in object order, regardless of thread
//! scheduling.

use std::num::NonZero;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Returns the number of workers to use for `job_count` jobs, which is at most the number of cores.
pub(crate) fn worker_count(job_count: usize) -> usize {
    let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
    job_count.clamp(1, cores)
}

/// Runs `run_job` on every index in `0..job_count` and returns the `Some` results in index order.
pub(crate) fn parallel_filter_map<R: Send>(
    job_count: usize,
    thread_count: usize,
    run_job: impl Fn(usize) -> Option<R> + Sync,
) -> Vec<R> {
    /// The maximum number of jobs that a worker claims at once. One atomic operation per job would cost more than
    /// checking a short history.
    const MAX_BATCH_SIZE: usize = 64;
    let batch_size = (job_count / thread_count / 4).clamp(1, MAX_BATCH_SIZE);
    let next_job = AtomicUsize::new(0);
    let worker = || {
        let mut worker_results: Vec<(usize, R)> = Vec::new();
        loop {
            let batch_start = next_job.fetch_add(batch_size, Ordering::Relaxed);
            if batch_start >= job_count {
                return worker_results;
            }
            worker_results.extend(
                (batch_start..job_count.min(batch_start + batch_size))
                    .filter_map(|index| Some((index, run_job(index)?))),
            );
        }
    };
    let mut results = Vec::new();
    std::thread::scope(|scope| {
        let handles: Vec<_> = (1..thread_count).map(|_| scope.spawn(worker)).collect();
        results.extend(worker());
        for handle in handles {
            results.extend(handle.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
        }
    });
    crate::sort::by_key(&mut results, |(index, _)| *index);
    results.into_iter().map(|(_, result)| result).collect()
}
