//! Programs that are kept to one processor of this machine, for whoever compares runs on several.

/// Keeps all that `start` starts to one of the processors that this thread may use: the first for 0, and so on in turns. Where that is
/// not possible it starts as always.
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
pub fn kept_to_processor<T>(cpu_index: usize, start: impl FnOnce() -> T) -> T {
    use nix::sched::{CpuSet, sched_getaffinity, sched_setaffinity};
    use nix::unistd::Pid;

    let current_thread = Pid::from_raw(0);
    let Ok(original_set) = sched_getaffinity(current_thread) else { return start() };
    let allowed_cpus: Vec<usize> =
        (0..CpuSet::count()).filter(|&cpu_index| original_set.is_set(cpu_index) == Ok(true)).collect();
    let mut single_cpu = CpuSet::new();
    let pin_result = single_cpu
        .set(allowed_cpus[cpu_index % allowed_cpus.len()])
        .and_then(|()| sched_setaffinity(current_thread, &single_cpu));
    let result = start();
    if pin_result.is_ok() {
        // It was allowed before.
        let _ = sched_setaffinity(current_thread, &original_set);
    }
    result
}

/// Other systems choose the processors.
#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
pub fn kept_to_processor<T>(_: usize, start: impl FnOnce() -> T) -> T {
    start()
}
