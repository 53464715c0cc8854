//! Runs work items in parallel and delivers the results in order.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, mpsc};

/// Controls the parallelism, cancellation and progress reporting of a sweep. These settings never affect the results.
#[derive(Clone, Copy)]
pub struct Jobs<'a> {
    /// The number of items to process in parallel.
    pub at_a_time: usize,
    /// Called before each item starts. Once it returns `true`, no further item starts.
    pub stop: &'a (dyn Fn() -> bool + Sync),
    /// Called after each item with the number of completed items and the total.
    pub progress: &'a dyn Fn(u64, u64),
}

impl Jobs<'static> {
    /// Returns settings with one job per core, no cancellation and no progress reporting.
    pub fn quiet() -> Jobs<'static> {
        let core_count = std::thread::available_parallelism().map_or(1, usize::from);
        Jobs { at_a_time: core_count, stop: &|| false, progress: &|_, _| () }
    }
}

/// The reason why some work items were not completed.
#[derive(Debug, thiserror::Error)]
pub enum JobsError<E> {
    /// The work was canceled.
    #[error("stopped after {done} of {all}")]
    Stopped {
        /// The number of completed items.
        done: u64,
        /// The total number of items.
        all: u64,
    },
    /// A work item failed.
    #[error(transparent)]
    Failed(#[from] E),
}

impl Jobs<'_> {
    /// Applies `work` to every item and returns the results in order. Stops at the first error.
    pub fn try_map<I: Sync, T: Send, E: Send>(
        &self,
        items: &[I],
        work: impl Fn(&I) -> Result<T, E> + Sync,
    ) -> Result<Vec<T>, JobsError<E>> {
        self.try_map_until(items, work, |_| false)
    }

    /// Like [`Jobs::try_map`], but the results end with the first that `is_last` accepts, whatever the number of threads.
    pub fn try_map_until<I: Sync, T: Send, E: Send>(
        &self,
        items: &[I],
        work: impl Fn(&I) -> Result<T, E> + Sync,
        is_last: impl Fn(&T) -> bool,
    ) -> Result<Vec<T>, JobsError<E>> {
        let total = items.len() as u64;
        let item_at = |number: u64| &items[usize::try_from(number).expect("the number is an index into the items")];
        let (mut results, mut first_error) = (Vec::with_capacity(items.len()), None);
        self.for_each_ordered(
            0..total,
            |number| work(item_at(number)),
            |_, outcome| {
                match outcome {
                    _ if results.last().is_some_and(&is_last) => {}
                    Ok(result) => results.push(result),
                    Err(error) => first_error = first_error.take().or(Some(error)),
                }
                (self.progress)(results.len() as u64, total);
                first_error.is_none() && !results.last().is_some_and(&is_last)
            },
        );
        match first_error {
            Some(error) => Err(JobsError::Failed(error)),
            None if (results.len() as u64) < total && !results.last().is_some_and(is_last) => {
                Err(JobsError::Stopped { done: results.len() as u64, all: total })
            }
            None => Ok(results),
        }
    }

    /// Calls `work` for every number, and passes the results to `on_result` in order.
    ///
    /// Once `on_result` returns `false`, no further work starts. The results of work already in progress are still
    /// passed to `on_result`.
    pub fn for_each_ordered<T: Send>(
        &self,
        numbers: Range<u64>,
        work: impl Fn(u64) -> T + Sync,
        mut on_result: impl FnMut(u64, T) -> bool,
    ) {
        let results = Mutex::new(BTreeMap::new());
        let lock_results = || results.lock().expect("no thread panics while it holds the lock");
        let store_result = |number| {
            let result = work(number);
            lock_results().insert(number, result);
        };

        let is_stopped = AtomicBool::new(false);
        let mut next_expected = numbers.start;
        let take_result = |number| lock_results().remove(&number);
        let mut deliver_results = || {
            while let Some(result) = take_result(next_expected) {
                if !on_result(next_expected, result) {
                    is_stopped.store(true, Ordering::Relaxed);
                }
                next_expected += 1;
            }
        };
        self.run_workers(numbers, &is_stopped, &store_result, &mut deliver_results);
    }

    /// Calls `work` for every number on the worker threads, and `on_done` on this thread after each of those calls.
    ///
    /// This function is not generic, so the threading code is compiled only once.
    fn run_workers(
        &self,
        numbers: Range<u64>,
        is_stopped: &AtomicBool,
        work: &(dyn Fn(u64) + Sync),
        on_done: &mut dyn FnMut(),
    ) {
        let next_offset = AtomicU64::new(0);
        let should_stop = self.stop;
        let next_number = || {
            if should_stop() || is_stopped.load(Ordering::Relaxed) {
                return None;
            }
            let number = numbers.start.checked_add(next_offset.fetch_add(1, Ordering::Relaxed))?;
            (number < numbers.end).then_some(number)
        };

        let (sender, receiver) = mpsc::sync_channel(self.at_a_time);
        std::thread::scope(|scope| {
            for _ in 0..self.at_a_time {
                let sender = sender.clone();
                scope.spawn(move || {
                    while let Some(number) = next_number() {
                        work(number);
                        if sender.send(()).is_err() {
                            break;
                        }
                    }
                });
            }
            drop(sender);
            for () in receiver {
                on_done();
            }
        });
    }
}

impl<E> JobsError<E> {
    /// Converts the error of a failed job.
    pub fn map<F>(self, convert: impl FnOnce(E) -> F) -> JobsError<F> {
        match self {
            JobsError::Stopped { done, all } => JobsError::Stopped { done, all },
            JobsError::Failed(error) => JobsError::Failed(convert(error)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FOUR_JOBS: Jobs<'static> = Jobs { at_a_time: 4, stop: &|| false, progress: &|_, _| () };

    #[test]
    fn results_arrive_in_order_until_the_callback_stops() {
        let mut results = Vec::new();
        FOUR_JOBS.for_each_ordered(
            3..40,
            |number| number * number,
            |number, square| {
                results.push((number, square));
                true
            },
        );
        assert_eq!(results, (3..40).map(|number| (number, number * number)).collect::<Vec<_>>());
        let mut count = 0;
        FOUR_JOBS.for_each_ordered(
            0..1_000_000,
            |number| number,
            |_, _| {
                count += 1;
                false
            },
        );
        assert!((1..1000).contains(&count), "{count}");
    }

    #[test]
    fn distinguishes_failure_from_cancellation() {
        let items: Vec<u64> = (0..100).collect();
        let doubled_items = FOUR_JOBS.try_map(&items, |number| Ok::<_, String>(number * 2)).expect("nothing fails");
        assert_eq!(doubled_items, (0..100).map(|number| number * 2).collect::<Vec<_>>());
        let failed_result =
            FOUR_JOBS.try_map(&items, |number| if *number == 7 { Err("seven".to_owned()) } else { Ok(()) });
        assert!(matches!(failed_result, Err(JobsError::Failed(message)) if message == "seven"));
        let stopped_result = Jobs { stop: &|| true, ..FOUR_JOBS }.try_map(&items, |_| Ok::<_, String>(()));
        assert!(matches!(stopped_result, Err(JobsError::Stopped { done: 0, all: 100 })));
    }
}
