//! Makes the dependencies of a node follow the run's seed and clocks, if the Cargo feature `deterministic-deps` is on.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock};

pub(super) use interposed::{has_stuck_job, run_deterministically};

use crate::plan::case::Case;

/// Calls `run` if `case` is the first run of its system, and discards the result unless it is an error.
///
/// Initializing a lazy `static` can use up a `HashMap` key or a random number, so the first execution would differ from all
/// later ones.
pub(super) fn warm_up<T, E>(case: &Case, run: impl FnOnce() -> Result<T, E>) -> Result<(), E> {
    static WARM_UPS: Mutex<BTreeMap<&str, Arc<OnceLock<()>>>> = Mutex::new(BTreeMap::new());

    let mut result = Ok(());
    if are_deterministic() {
        let system = case.system.base_name();
        let warm_up = WARM_UPS.lock().expect("the mutex is not poisoned").entry(system).or_default().clone();
        warm_up.get_or_init(|| result = run().map(drop));
    }
    result
}

/// Returns whether this build makes dependencies deterministic.
pub const fn are_deterministic() -> bool {
    cfg!(all(feature = "deterministic-deps", target_os = "linux", target_env = "gnu"))
}

/// The likely causes of nondeterminism in this build.
pub(crate) const NONDETERMINISM_HINT: &str = if !are_deterministic() {
    "Common causes are `HashMap`, `std::time`, unseeded random numbers, and `tokio::select!` without `biased`. On \
     Linux, netsplit's Cargo feature `deterministic-deps` makes these deterministic, also in dependencies."
} else if cfg!(tokio_unstable) {
    "Common causes are `static` state that outlives a run, threads, real files, `futures::select!`, and iterating over \
     a map from `hashbrown` or `ahash`."
} else {
    "`tokio::select!` is random, because this build lacks `--cfg tokio_unstable`. Add that flag to `build.rustflags` in \
     .cargo/config.toml, or to `RUSTFLAGS` if that variable is set."
};

#[cfg(all(feature = "deterministic-deps", target_os = "linux", target_env = "gnu"))]
mod interposed {
    use std::time::Duration;

    use netsplit_runtime::node::clock::START_TIME;
    use netsplit_runtime::node::process::Process;

    use crate::recording::log_capture;
    pub(crate) use crate::simulate::interpose::has_stuck_job;
    use crate::simulate::interpose::{self, Clocks};

    /// turmoil advances each new runtime by this time, after the runtime has copied the monotonic clock.
    const RUNTIME_HEAD_START: Duration = Duration::from_millis(1);

    /// Calls `run`, which must be the first work of its thread.
    pub(crate) fn run_deterministically<T>(seed: u64, run: impl FnOnce() -> T) -> T {
        interpose::simulate(seed, read_clocks, run)
    }

    fn read_clocks() -> Clocks {
        let Some(elapsed) = Process::current_time() else {
            let now = START_TIME + log_capture::time_between_steps();
            return Clocks::new(now, now);
        };

        let now = START_TIME + elapsed;
        let skewed_time = Process::current().and_then(|process| Some(process.node.as_ref()?.clock.now()));
        // Libraries convert between the `Instant` types of std and tokio, so the two must be equal.
        Clocks::new(now + RUNTIME_HEAD_START, skewed_time.unwrap_or(now))
    }
}

#[cfg(not(all(feature = "deterministic-deps", target_os = "linux", target_env = "gnu")))]
mod interposed {
    pub(crate) fn run_deterministically<T>(_seed: u64, run: impl FnOnce() -> T) -> T {
        run()
    }

    pub(crate) fn has_stuck_job() -> bool {
        false
    }
}
