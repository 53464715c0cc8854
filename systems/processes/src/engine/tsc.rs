//! The engine's thread does without the time stamp counter while programs run, as these do. The processor else changes that setting with each
//! switch between them, which takes as long as all the rest of a stop.

use std::cell::Cell;

use super::Engine;
use super::sys::{IS_TSC_ENABLED, disable_tsc, set_tsc_enabled};

thread_local! {
    /// How many [`TscGuard`] live on this thread.
    static GUARD_COUNT: Cell<u32> = const { Cell::new(0) };
}

/// The counter is allowed again when the last of these is dropped.
#[derive(Debug)]
pub(crate) struct TscGuard(());

impl TscGuard {
    /// It is not forbidden yet: in most steps of a cluster no program runs.
    pub(crate) fn new() -> TscGuard {
        GUARD_COUNT.set(GUARD_COUNT.get() + 1);
        TscGuard(())
    }

    /// A program is about to run.
    #[expect(clippy::unused_self, reason = "only an existing guard can enable the counter again")]
    pub(crate) fn disable_tsc(&self) {
        if IS_TSC_ENABLED.get() {
            disable_tsc();
        }
    }
}

impl Drop for TscGuard {
    fn drop(&mut self) {
        GUARD_COUNT.set(GUARD_COUNT.get() - 1);
        if GUARD_COUNT.get() == 0 && !IS_TSC_ENABLED.get() {
            set_tsc_enabled(true);
        }
    }
}

impl Engine {
    /// Does `work`, which calls [`Engine::run`] again and again, with less CPU time: the thread stays set up for programs between the calls.
    /// Runs are the same with and without it. `work` may read clocks, but must start no process except through the engine.
    pub fn with_batched_runs<T>(work: impl FnOnce() -> T) -> T {
        let _tsc_guard = TscGuard::new();
        work()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::*;
    use crate::engine::sys::kernel_allows_tsc;

    #[test]
    fn tsc_stays_disabled_until_the_batch_ends() {
        Engine::with_batched_runs(|| {
            assert!(kernel_allows_tsc());
            TscGuard::new().disable_tsc();
            assert!(!kernel_allows_tsc());
        });
        assert!(kernel_allows_tsc());
    }

    #[test]
    fn host_can_read_clocks_while_tsc_is_disabled() {
        // an allocator or a panic may do so at any time
        let tsc_guard = TscGuard::new();
        tsc_guard.disable_tsc();
        assert!(Instant::now() <= Instant::now());
        tsc_guard.disable_tsc();
        assert!(!kernel_allows_tsc(), "the time-stamp counter stays disabled between programs");
    }
}
