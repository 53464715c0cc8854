//! Ends a run in which a task never lets simulated time pass.
//!
//! All tasks share one thread, and the clock advances only while they all wait. Nothing can interrupt that thread, so the
//! watchdog abandons it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

use super::{panics, run_thread};
use crate::plan::to_millis;
use crate::recording::EarlyTermination;

/// The real time that one step may take. Real programs have the same limit between two system calls.
pub(super) const MAX_STEP_TIME: Duration = Duration::from_secs(20);

/// The watchdog counts these intervals instead of reading a clock, so a suspended machine or a debugger does not alarm it.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The state that a run shares with its watchdog.
#[derive(Default)]
pub(super) struct Watch {
    pub(super) cancel_flag: AtomicBool,
    /// One more than the simulated milliseconds at which the current step began, or 0 between steps.
    step: AtomicU64,
}

impl Watch {
    pub(super) fn begin_step(&self, now: Duration) {
        self.step.store(to_millis(now) + 1, Ordering::Relaxed);
    }

    pub(super) fn end_step(&self) {
        self.step.store(0, Ordering::Relaxed);
    }
}

/// Calls `run` on a new thread, and passes `cancel_flag` on to it. Fails if one step takes longer than `max_step_time`.
pub(super) fn watch<T: Send + 'static>(
    cancel_flag: &AtomicBool,
    max_step_time: Duration,
    run: impl FnOnce(&Watch) -> T + Send + 'static,
) -> Result<T, EarlyTermination> {
    let watch = Arc::new(Watch::default());
    let (is_running, has_ended) = channel::<()>();
    let shared_watch = watch.clone();
    let thread = run_thread().spawn(move || {
        let _is_running = is_running;
        run(&shared_watch)
    });
    let thread = thread.expect("a thread can be spawned");

    let mut last_step = 0;
    let mut step_time = Duration::ZERO;
    while has_ended.recv_timeout(POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
        watch.cancel_flag.store(cancel_flag.load(Ordering::Relaxed), Ordering::Relaxed);

        let step = watch.step.load(Ordering::Relaxed);
        step_time = if step != 0 && step == last_step { step_time + POLL_INTERVAL } else { Duration::ZERO };
        last_step = step;

        if step_time > max_step_time {
            // If the task ever yields, the abandoned run must not continue.
            watch.cancel_flag.store(true, Ordering::Relaxed);
            return Err(describe_stall(step - 1, max_step_time));
        }
    }

    Ok(thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
}

fn describe_stall(at_ms: u64, max_step_time: Duration) -> EarlyTermination {
    panics::cut_off(format!(
        "a task never yields: simulated time stayed at {at_ms} ms for {max_step_time:?} of real time. Look for a blocking \
         call, or for a loop that awaits neither a timer nor a message"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: Duration = Duration::from_millis(50);

    fn wait_for_cancellation(watch: &Watch) {
        while !watch.cancel_flag.load(Ordering::Relaxed) {
            std::thread::yield_now();
        }
    }

    #[test]
    fn a_step_that_never_ends_is_abandoned() {
        let result = watch(&AtomicBool::new(false), LIMIT, |watch| {
            watch.begin_step(Duration::from_secs(3));
            wait_for_cancellation(watch);
        });
        assert!(result.unwrap_err().message.contains("stayed at 3000 ms"));
    }

    #[test]
    fn work_between_steps_has_no_limit_and_can_be_canceled() {
        let result = watch(&AtomicBool::new(true), Duration::ZERO, wait_for_cancellation);
        assert_eq!(result, Ok(()));
    }
}
