//! Disables the time-stamp counter (TSC) on the engine's thread while programs run.
//!
//! Programs run with the TSC disabled. If the engine's setting differed, every context switch between them would change
//! it, which costs as much as the rest of a ptrace stop.

use std::cell::Cell;

use super::Engine;
use super::sys::{IS_TSC_ENABLED, disable_tsc, set_tsc_enabled};

thread_local! {
    /// The number of live [`TscGuard`] guards on this thread.
    static GUARD_COUNT: Cell<u32> = const { Cell::new(0) };
}

/// A guard that re-enables the TSC when the last guard on the thread is dropped.
#[derive(Debug)]
pub(crate) struct TscGuard(());

impl TscGuard {
    /// Creates a guard without disabling the TSC yet, because no program runs in most simulation steps.
    pub(crate) fn new() -> TscGuard {
        GUARD_COUNT.set(GUARD_COUNT.get() + 1);
        TscGuard(())
    }

    /// Disables the TSC. Call this just before a program runs.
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
    /// Runs `work`, reducing the CPU cost of its repeated calls to [`Engine::run`] by keeping the thread set up for
    /// programs between calls.
    ///
    /// This does not affect the result of a run. `work` may read clocks, but it must not start a process except through
    /// the engine.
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
        // An allocator or a panic handler may read the clock at any time.
        let tsc_guard = TscGuard::new();
        tsc_guard.disable_tsc();
        assert!(Instant::now() <= Instant::now());
        tsc_guard.disable_tsc();
        assert!(!kernel_allows_tsc(), "the time-stamp counter stays disabled between programs");
    }
}
