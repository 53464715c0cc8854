//! Pins spawned programs to a single host CPU. This is useful for comparing runs across CPUs.

/// Calls `start` with this thread pinned to one CPU, so that all processes that it spawns inherit that affinity.
///
/// `cpu_index` is an index into the CPUs that this thread may use, and wraps around. If pinning fails, `start` runs
/// with the original affinity.
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
pub fn run_pinned_to_cpu<T>(cpu_index: usize, start: impl FnOnce() -> T) -> T {
    use nix::sched::{CpuSet, sched_getaffinity, sched_setaffinity};
    use nix::unistd::Pid;

    let current_thread = Pid::from_raw(0);
    let Ok(original_affinity) = sched_getaffinity(current_thread) else { return start() };
    let allowed_cpus: Vec<usize> =
        (0..CpuSet::count()).filter(|&cpu_index| original_affinity.is_set(cpu_index) == Ok(true)).collect();
    let mut single_cpu = CpuSet::new();
    let pin_result = single_cpu
        .set(allowed_cpus[cpu_index % allowed_cpus.len()])
        .and_then(|()| sched_setaffinity(current_thread, &single_cpu));
    let result = start();
    if pin_result.is_ok() {
        // Restoring the original affinity is not expected to fail.
        let _ = sched_setaffinity(current_thread, &original_affinity);
    }
    result
}

/// Calls `start`. CPU pinning is not supported on this platform.
#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
pub fn run_pinned_to_cpu<T>(_: usize, start: impl FnOnce() -> T) -> T {
    start()
}
