//! Runs the jobs of `spawn_blocking` while the main thread waits, so that the two never race.
//!
//! A thread of tokio's blocking pool sleeps on a futex until the main thread wakes it with a job. After every futex call,
//! the main thread gives the workers a *turn*: it waits until they all sleep again. A job has therefore finished when
//! `spawn_blocking` returns, unless it waits for a lock or a channel.

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::runtime::{self, Handle};

use super::real;
use super::simulation::{Clocks, lock};

/// How long a thread waits for another thread that may never take part in the turns.
pub(crate) const TURN_TIMEOUT: Duration = Duration::from_secs(1);

/// The real time between two looks at another thread.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_micros(20);

/// The threads that the main thread has started from inside a runtime.
#[derive(Default)]
pub(crate) struct Workers {
    threads: Mutex<Vec<Arc<Worker>>>,
    has_turn: AtomicBool,
    /// The time of the latest turn.
    clocks: Mutex<Clocks>,
}

/// A thread that may belong to the blocking pool of a runtime.
pub(crate) struct Worker {
    runtime_id: runtime::Id,
    state: Mutex<State>,
    /// Whether the thread last went to sleep in the middle of a job.
    has_unfinished_job: AtomicBool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// The thread has not slept yet. A thread of the pool does so at once, because its creator holds the pool's lock.
    Starting,
    Running,
    Sleeping(Futex),
    /// The thread has exited, or it does not belong to the pool.
    Gone,
}

/// A word in memory, and the value at which a thread sleeps on it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Futex {
    pub(crate) address: usize,
    pub(crate) value: u32,
}

impl Workers {
    /// Waits until a new thread has shown whether it belongs to the pool, and adds it if so.
    pub(crate) fn add(&self, worker: &Arc<Worker>) {
        wait_with_timeout(|| *lock(&worker.state) != State::Starting);

        if worker.is_in_pool() {
            lock(&self.threads).push(worker.clone());
        } else {
            worker.leave();
        }
    }

    /// Waits on the main thread until no worker can make progress.
    pub(crate) fn give_turn(&self, read_clocks: impl FnOnce() -> Clocks) {
        let mut threads = lock(&self.threads);
        threads.retain(|worker| worker.is_in_pool());
        if !threads.iter().any(|worker| worker.wake_if_due()) {
            return;
        }

        *lock(&self.clocks) = read_clocks();
        self.has_turn.store(true, Ordering::SeqCst);
        while threads.iter().any(|worker| worker.wake_if_due()) {
            std::thread::sleep(POLL_INTERVAL);
        }
        self.has_turn.store(false, Ordering::SeqCst);
    }

    /// Calls `sleep`, which waits on `futex`, on the thread of `worker`. Then waits for the next turn.
    ///
    /// # Safety
    ///
    /// The futex must stay valid until this function returns.
    pub(crate) unsafe fn sleep<T>(&self, worker: &Worker, futex: Futex, sleep: impl FnOnce() -> T) -> T {
        if !worker.begin_sleep(futex) {
            return sleep();
        }

        let result = sleep();
        *lock(&worker.state) = State::Running;
        wait_with_timeout(|| self.has_turn.load(Ordering::SeqCst));
        result
    }

    pub(crate) fn has_unfinished_job(&self) -> bool {
        lock(&self.threads).iter().any(|worker| worker.is_in_pool() && worker.has_unfinished_job.load(Ordering::SeqCst))
    }

    pub(crate) fn clocks(&self) -> Clocks {
        *lock(&self.clocks)
    }
}

impl Worker {
    /// Describes a thread that is about to start, or returns `None` outside a runtime.
    pub(crate) fn for_current_runtime() -> Option<Arc<Worker>> {
        Some(Arc::new(Worker {
            runtime_id: current_runtime_id()?,
            state: Mutex::new(State::Starting),
            has_unfinished_job: AtomicBool::new(false),
        }))
    }

    pub(crate) fn is_in_pool(&self) -> bool {
        matches!(*lock(&self.state), State::Running | State::Sleeping(_))
    }

    pub(crate) fn leave(&self) {
        *lock(&self.state) = State::Gone;
    }

    /// Returns whether the thread belongs to the pool.
    fn begin_sleep(&self, futex: Futex) -> bool {
        let mut state = lock(&self.state);
        let is_in_pool = match *state {
            State::Starting => current_runtime_id() == Some(self.runtime_id),
            State::Running | State::Sleeping(_) => true,
            State::Gone => false,
        };

        self.has_unfinished_job.store(tokio::task::try_id().is_some(), Ordering::SeqCst);
        *state = if is_in_pool { State::Sleeping(futex) } else { State::Gone };
        is_in_pool
    }

    /// Wakes the thread if its futex has changed. Returns whether the thread can make progress.
    fn wake_if_due(&self) -> bool {
        let state = lock(&self.state);
        let State::Sleeping(Futex { address, value }) = *state else { return *state == State::Running };

        // SAFETY: The futex is valid while its thread is in `Workers::sleep`, which it cannot leave without `state`.
        let word = unsafe { AtomicU32::from_ptr(address as *mut u32) };
        if word.load(Ordering::SeqCst) == value {
            return false;
        }

        // The main thread may have woken only another sleeper. Every user of a futex tolerates an extra wakeup.
        // SAFETY: Waking does not access memory.
        unsafe { real::syscall()(libc::SYS_futex, address, libc::FUTEX_WAKE | libc::FUTEX_PRIVATE_FLAG, i32::MAX) };
        true
    }
}

fn current_runtime_id() -> Option<runtime::Id> {
    Handle::try_current().ok().map(|runtime| runtime.id())
}

fn wait_with_timeout(is_done: impl Fn() -> bool) {
    let deadline = real::monotonic_time() + TURN_TIMEOUT;
    while !is_done() && real::monotonic_time() < deadline {
        std::thread::sleep(POLL_INTERVAL);
    }
}
