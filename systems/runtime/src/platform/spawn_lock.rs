//! Prevents child processes from being spawned while any engine in this process is running.
//!
//! Between `fork` and `exec`, a child holds copies of all descriptors, including the descriptors of engines on other
//! threads. If an engine closes a pipe during that window, the pipe stays open until the child closes its copy. That
//! timing varies between runs.

use std::sync::{PoisonError, RwLock, RwLockReadGuard};

/// A running engine holds the read lock, and code that spawns a process holds the write lock. The lock guards no data,
/// so poisoning can be ignored.
static SPAWN_LOCK: RwLock<()> = RwLock::new(());

/// Returns a guard that prevents processes from being spawned while it is held.
pub fn block_spawns() -> RwLockReadGuard<'static, ()> {
    SPAWN_LOCK.read().unwrap_or_else(PoisonError::into_inner)
}

/// Calls `work` while no engine in this process is running. Use this function to spawn your own processes:
/// `between_runs(|| command.output())`. Otherwise, a run on another thread may become nondeterministic.
pub fn between_runs<T>(work: impl FnOnce() -> T) -> T {
    let _guard = SPAWN_LOCK.write().unwrap_or_else(PoisonError::into_inner);
    work()
}
