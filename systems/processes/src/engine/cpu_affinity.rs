//! Pins the engine and its programs to one CPU. They run in turns, and switching is twice as fast when no other CPU has
//! to wake up.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use nix::sched::{CpuSet, sched_getaffinity, sched_getcpu, sched_setaffinity};
use nix::unistd::Pid;

/// A guard that pins this thread, and everything it starts, to one CPU until it is dropped.
#[derive(Debug)]
pub(crate) struct CpuPin {
    /// The previous affinity mask and the chosen CPU, or `None` if pinning failed.
    previous_mask_and_cpu: Option<(CpuSet, usize)>,
}

/// The number of this process's engines that are pinned to each CPU.
static ENGINES_PER_CPU: Mutex<BTreeMap<usize, usize>> = Mutex::new(BTreeMap::new());

impl CpuPin {
    /// Pins this thread to the CPU with the fewest engines. Ties go to the current CPU, which the kernel chose because
    /// it was idle. If pinning fails, the engine still works but is slower.
    pub(crate) fn new() -> CpuPin {
        let this_thread = Pid::from_raw(0);
        let (Ok(previous_mask), Ok(current_cpu)) = (sched_getaffinity(this_thread), sched_getcpu()) else {
            return CpuPin { previous_mask_and_cpu: None };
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
        CpuPin { previous_mask_and_cpu: pinned_cpu.map(|cpu| (previous_mask, cpu)) }
    }
}

impl Drop for CpuPin {
    fn drop(&mut self) {
        if let Some((previous_mask, cpu)) = &self.previous_mask_and_cpu {
            lock_engine_counts().entry(*cpu).and_modify(|count| *count -= 1);
            // Restoring a mask that was valid before should not fail.
            let _ = sched_setaffinity(Pid::from_raw(0), previous_mask);
        }
    }
}

/// Locks the per-CPU counts. They are always consistent, so poisoning is ignored.
fn lock_engine_counts() -> MutexGuard<'static, BTreeMap<usize, usize>> {
    ENGINES_PER_CPU.lock().unwrap_or_else(PoisonError::into_inner)
}
