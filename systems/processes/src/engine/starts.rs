//! No process starts while an engine of this process runs.
//!
//! Between `fork` and `exec` a new process has copies of all our descriptors, those of engines on other threads too. A pipe whose last
//! copy an engine closes in that moment seems open until the new process has closed its own, which is sooner in one run than in the next.

use std::sync::{PoisonError, RwLock, RwLockReadGuard};

use crate::engine::Engine;

/// Engines that run read, and whoever starts a process writes. It guards no data, so a panic leaves nothing broken behind it.
static SPAWN_LOCK: RwLock<()> = RwLock::new(());

/// While this is held, no process starts.
pub(crate) fn block_spawns() -> RwLockReadGuard<'static, ()> {
    SPAWN_LOCK.read().unwrap_or_else(PoisonError::into_inner)
}

impl Engine {
    /// Does `work`, which starts a process of the caller's own, while no engine of this process runs:
    /// `Engine::between_runs(|| command.output())`. Without it, a run on another thread may differ from others of its seed.
    pub fn between_runs<T>(work: impl FnOnce() -> T) -> T {
        let _guard = SPAWN_LOCK.write().unwrap_or_else(PoisonError::into_inner);
        work()
    }
}
