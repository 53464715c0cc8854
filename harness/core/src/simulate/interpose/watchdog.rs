//! Detects a job of `spawn_blocking` that waits forever.
//!
//! tokio does not advance a paused clock while a job is unfinished. A job that waits for a later event would therefore
//! hang the simulation.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::runtime::{self, Handle};

use super::real;
use super::simulation::{Thread, lock};
use super::workers::{POLL_INTERVAL, TURN_TIMEOUT};

#[derive(Default)]
pub(crate) struct Watchdog {
    /// The runtime in which [`watch`] is running.
    watched_runtime: Mutex<Option<runtime::Id>>,
    has_stuck_job: AtomicBool,
}

/// Returns whether a job of the current simulation waits forever. Dropping its runtime would wait as well.
pub(crate) fn has_stuck_job() -> bool {
    Thread::with_current(|thread| Some(thread.simulation.watchdog.has_stuck_job.load(Ordering::Relaxed))) == Some(true)
}

impl Watchdog {
    /// Watches the current runtime until no job is unfinished.
    pub(crate) fn start(&self) {
        if let Ok(runtime) = Handle::try_current()
            && lock(&self.watched_runtime).replace(runtime.id()) != Some(runtime.id())
        {
            runtime.spawn(watch());
        }
    }
}

async fn watch() {
    let Some(simulation) = Thread::with_current(|thread| Some(thread.simulation.clone())) else { return };
    let watchdog = &simulation.watchdog;

    // Another task may release the job at this instant, or another thread may soon release a lock.
    let deadline = real::monotonic_time() + TURN_TIMEOUT;
    while real::monotonic_time() < deadline && !has_stuck_job() {
        if !is_unfinished_after_turn() {
            *lock(&watchdog.watched_runtime) = None;
            return;
        }
        tokio::task::yield_now().await;
        std::thread::sleep(POLL_INTERVAL);
    }

    // The simulation can only report the job after its current step has ended.
    watchdog.has_stuck_job.store(true, Ordering::Relaxed);
    loop {
        tokio::time::advance(Duration::from_millis(1)).await;
    }
}

fn is_unfinished_after_turn() -> bool {
    let is_unfinished = Thread::with_current(|thread| {
        thread.simulation.workers.give_turn(|| thread.clocks());
        Some(thread.simulation.workers.has_unfinished_job())
    });
    is_unfinished == Some(true)
}
