//! The state of a simulation, and the role of each thread in it.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use super::watchdog::Watchdog;
use super::workers::{Worker, Workers};

/// A reading of the simulated clocks.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Clocks {
    pub(crate) monotonic: Duration,
    pub(crate) wall: Duration,
}

impl Clocks {
    /// Creates the reading of `Instant::now` and of `SystemTime::now`.
    pub(crate) fn new(monotonic: Duration, wall: Duration) -> Clocks {
        Clocks { monotonic, wall }
    }
}

/// Calls `run` with random numbers from `seed` and the time from `read_clocks`, which must not panic.
///
/// `HashMap` and `rand` generate their keys once per thread, so call this function first on a new thread.
pub(crate) fn simulate<T>(seed: u64, read_clocks: fn() -> Clocks, run: impl FnOnce() -> T) -> T {
    // The linker drops the replacements unless something refers to them.
    std::hint::black_box(super::exports::getrandom as *const ());
    // This crate seeds itself from the ID of the thread, which depends on earlier runs.
    fastrand::seed(seed);

    let simulation = Simulation {
        seed,
        read_clocks,
        rngs: Mutex::default(),
        workers: Workers::default(),
        watchdog: Watchdog::default(),
    };
    Thread { simulation: Arc::new(simulation), worker: None }.enter(run)
}

/// The state that the threads of one simulation share.
pub(crate) struct Simulation {
    seed: u64,
    read_clocks: fn() -> Clocks,
    /// A generator for each size of request. A library that seeds itself once per process, and so only in the first run,
    /// then rarely changes the numbers that others get.
    rngs: Mutex<BTreeMap<usize, ChaCha8Rng>>,
    pub(crate) workers: Workers,
    pub(crate) watchdog: Watchdog,
}

impl Simulation {
    pub(crate) fn fill_random(&self, buffer: &mut [u8]) {
        let mut rngs = lock(&self.rngs);
        let rng = rngs.entry(buffer.len()).or_insert_with(|| {
            let mut rng = ChaCha8Rng::seed_from_u64(self.seed);
            rng.set_stream(buffer.len() as u64);
            rng
        });
        rng.fill_bytes(buffer);
    }
}

/// The main thread of a simulation, or a thread that it has started.
pub(crate) struct Thread {
    pub(crate) simulation: Arc<Simulation>,
    /// `None` for the main thread.
    pub(crate) worker: Option<Arc<Worker>>,
}

thread_local! {
    /// A raw pointer has no destructor, so it stays readable inside an allocator and while the thread exits.
    static CURRENT: Cell<*const Thread> = const { Cell::new(std::ptr::null()) };
}

/// Restores [`CURRENT`], also after a panic.
struct RestoreCurrent(*const Thread);

impl Drop for RestoreCurrent {
    fn drop(&mut self) {
        CURRENT.set(self.0);
    }
}

impl Thread {
    /// Calls `run` as this thread.
    pub(crate) fn enter<T>(&self, run: impl FnOnce() -> T) -> T {
        let _restore = RestoreCurrent(CURRENT.replace(self));
        run()
    }

    /// Calls `handle` if the current thread belongs to a simulation. Inside `handle`, all C functions are the real ones.
    pub(crate) fn with_current<T>(handle: impl FnOnce(&Thread) -> Option<T>) -> Option<T> {
        let restore = RestoreCurrent(CURRENT.replace(std::ptr::null()));
        // SAFETY: The pointer is null unless `enter` is borrowing the value further up this thread's stack.
        handle(unsafe { restore.0.as_ref() }?)
    }

    /// Returns whether this thread gets the simulated time and random numbers.
    pub(crate) fn is_simulated(&self) -> bool {
        self.worker.as_ref().is_none_or(|worker| worker.is_in_pool())
    }

    pub(crate) fn clocks(&self) -> Clocks {
        match self.worker {
            Some(_) => self.simulation.workers.clocks(),
            None => (self.simulation.read_clocks)(),
        }
    }
}

/// Locks `mutex` without a panic, which would abort the process inside a C function.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
