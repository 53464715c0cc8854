//! One processor for the engine and its programs. They run in turns, and a turn passes twice as fast where no other must wake up.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use nix::sched::{CpuSet, sched_getaffinity, sched_getcpu, sched_setaffinity};
use nix::unistd::Pid;

/// Holds this thread, and what it starts, on one processor until it is dropped.
#[derive(Debug)]
pub(crate) struct CpuPin {
    /// Where it was allowed to run, and where it runs now.
    pinned: Option<(CpuSet, usize)>,
}

/// How many engines of this process each processor has.
static ENGINES_PER_CPU: Mutex<BTreeMap<usize, usize>> = Mutex::new(BTreeMap::new());

impl CpuPin {
    /// The processor with the fewest engines, and this one if it is among them: the kernel has looked for an idle one. Where it refuses,
    /// all is as it was, and slower.
    pub(crate) fn new() -> CpuPin {
        let this_thread = Pid::from_raw(0);
        let (Ok(previous_mask), Ok(current_cpu)) = (sched_getaffinity(this_thread), sched_getcpu()) else {
            return CpuPin { pinned: None };
        };
        let allowed_cpus = (0..CpuSet::count()).filter(|&cpu| previous_mask.is_set(cpu) == Ok(true));
        let mut engine_counts = lock_engine_counts();
        let best_cpu =
            allowed_cpus.min_by_key(|cpu| (engine_counts.get(cpu).copied().unwrap_or_default(), *cpu != current_cpu));
        let pinned_cpu = best_cpu.filter(|&cpu| {
            let mut mask = CpuSet::new();
            mask.set(cpu).and_then(|()| sched_setaffinity(this_thread, &mask)).is_ok()
        });
        if let Some(cpu) = pinned_cpu {
            *engine_counts.entry(cpu).or_default() += 1;
        }
        CpuPin { pinned: pinned_cpu.map(|cpu| (previous_mask, cpu)) }
    }
}

impl Drop for CpuPin {
    fn drop(&mut self) {
        if let Some((previous_mask, cpu)) = &self.pinned {
            lock_engine_counts().entry(*cpu).and_modify(|count| *count -= 1);
            // It was allowed before.
            let _ = sched_setaffinity(Pid::from_raw(0), previous_mask);
        }
    }
}

/// The numbers are right at any time, also when a holder panicked.
fn lock_engine_counts() -> MutexGuard<'static, BTreeMap<usize, usize>> {
    ENGINES_PER_CPU.lock().unwrap_or_else(PoisonError::into_inner)
}
