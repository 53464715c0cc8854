//! A few workers over many independent objects. The results are in the objects' order, whoever was faster.

use std::num::NonZero;
use std::sync::atomic::{AtomicUsize, Ordering};

/// How many workers so many pieces of work keep busy.
pub(crate) fn worker_count(job_count: usize) -> usize {
    let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
    job_count.clamp(1, cores)
}

/// What `work` has to say of the numbers below `job_count`, in their order.
pub(crate) fn collect<R: Send>(job_count: usize, workers: usize, work: impl Fn(usize) -> Option<R> + Sync) -> Vec<R> {
    /// Pieces that a worker takes at once: an atomic operation each would cost more than a short history.
    const MAX_BATCH_SIZE: usize = 64;
    let batch_size = (job_count / workers / 4).clamp(1, MAX_BATCH_SIZE);
    let next = AtomicUsize::new(0);
    let worker = || {
        let mut worker_results: Vec<(usize, R)> = Vec::new();
        loop {
            let batch_start = next.fetch_add(batch_size, Ordering::Relaxed);
            if batch_start >= job_count {
                return worker_results;
            }
            worker_results.extend(
                (batch_start..job_count.min(batch_start + batch_size)).filter_map(|index| Some((index, work(index)?))),
            );
        }
    };
    let mut results = Vec::new();
    std::thread::scope(|scope| {
        let handles: Vec<_> = (1..workers).map(|_| scope.spawn(worker)).collect();
        results.extend(worker());
        for handle in handles {
            results.extend(handle.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
        }
    });
    crate::sort::by_key(&mut results, |(index, _)| *index);
    results.into_iter().map(|(_, result)| result).collect()
}
