//! A background thread that kills programs that exceed their [`Bounds`], and interrupts threads that may be spinning.
//!
//! The watchdog works in real time, so an interruption must not change the run. It interrupts a thread only after the
//! thread has used CPU time without a stop, and never in a system call that a signal could interrupt.
//! [`crate::engine::spin_detection`] decides what happens next.

use std::collections::BTreeMap;
use std::fs;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicI32, AtomicU64};
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use nix::libc::SIGKILL;
use nix::unistd::{Pid, gettid};

use crate::engine::sys;
use crate::{Bounds, NodeId};

/// The real-time interval between the watchdog's checks.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The CPU time that a thread may use without a stop before it is first inspected. The threshold doubles after each
/// inspection.
const FIRST_INSPECTION_DELAY: Duration = Duration::from_millis(20);

/// The maximum CPU time between two inspections of a thread.
const MAX_INSPECTION_INTERVAL: Duration = Duration::from_secs(1);

/// A program that makes system calls but never blocks is killed after this multiple of [`Bounds::silence`].
const NEVER_BLOCKS_FACTOR: u32 = 10;

/// The engine's handle to the watchdog thread.
#[derive(Debug)]
pub(crate) struct Watchdog {
    state: Arc<SharedState>,
    /// Dropping this sender stops the watchdog thread.
    shutdown_sender: Option<Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

/// The state that the engine shares with the watchdog thread.
#[derive(Debug, Default)]
struct SharedState {
    /// The ID of the thread that runs the engine.
    engine_tid: i32,
    /// The number of times that a traced thread has stopped.
    stop_count: AtomicU64,
    /// The number of times that all programs have been blocked at once.
    idle_count: AtomicU64,
    /// The PID of the running process, or 0 if none is running.
    running_pid: AtomicI32,
    /// The running thread, from the time that it is resumed until it stops.
    running_thread: Mutex<Option<RunningThread>>,
    /// Whether to interrupt threads just after they have stopped on their own. Outside of tests, this race occurs only
    /// on a busy host.
    #[cfg(test)]
    injects_interrupts: std::sync::atomic::AtomicBool,
    processes: Mutex<BTreeMap<i32, WatchedProcess>>,
    /// The first process that exceeded a limit, and a description of the violation.
    violation: Mutex<Option<(WatchedProcess, String)>>,
}

/// A thread between being resumed and its next stop.
#[derive(Debug)]
struct RunningThread {
    tid: Pid,
    is_interruptible: bool,
    /// How much CPU time the thread had used without a stop when the watchdog interrupted it.
    interrupted_after: Option<Duration>,
}

impl RunningThread {
    fn interrupt(&mut self, time_since_stop: Duration) {
        if self.is_interruptible {
            self.interrupted_after = Some(time_since_stop);
            sys::stop_thread(self.tid);
        }
    }
}

/// A process that the watchdog monitors.
#[derive(Clone, Debug)]
pub(crate) struct WatchedProcess {
    pub(crate) node: NodeId,
    pub(crate) program: String,
}

impl Watchdog {
    pub(crate) fn new(bounds: Bounds) -> Watchdog {
        let state = Arc::new(SharedState { engine_tid: gettid().as_raw(), ..SharedState::default() });
        let (shutdown, shutdown_receiver) = mpsc::channel();
        let shared_state = state.clone();
        let thread = std::thread::spawn(move || {
            let mut progress = ProgressTracker::default();
            let mut cpu_usage = CpuUsage { last_check: Instant::now(), cpu_ns: BTreeMap::new() };
            while shutdown_receiver.recv_timeout(POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                shared_state.check_limits(&bounds, &mut progress, &mut cpu_usage);
            }
        });
        Watchdog { state, shutdown_sender: Some(shutdown), thread: Some(thread) }
    }

    pub(crate) fn watch(&self, pid: Pid, node: NodeId, program: &str) {
        lock(&self.state.processes).insert(pid.as_raw(), WatchedProcess { node, program: program.to_owned() });
    }

    pub(crate) fn unwatch(&self, pid: Pid) {
        lock(&self.state.processes).remove(&pid.as_raw());
    }

    /// Records that the engine is about to run a thread of this process.
    pub(crate) fn set_running_process(&self, pid: Pid) {
        self.state.running_pid.store(pid.as_raw(), Relaxed);
    }

    /// Records that a thread is about to be resumed. Only an `is_interruptible` thread is interrupted for inspection.
    pub(crate) fn record_resume(&self, tid: Pid, is_interruptible: bool) {
        *lock(&self.state.running_thread) = Some(RunningThread { tid, is_interruptible, interrupted_after: None });
    }

    /// Records that the thread has stopped. If the watchdog has interrupted the thread, returns how much CPU time it
    /// had used without a stop.
    ///
    /// `is_own_stop` is true if the program's own progress caused the stop, rather than an interruption or a
    /// breakpoint.
    pub(crate) fn record_stop(&self, is_own_stop: bool) -> Option<Duration> {
        let mut thread = lock(&self.state.running_thread);
        #[cfg(test)]
        if is_own_stop
            && self.state.injects_interrupts.load(Relaxed)
            && self.state.stop_count.load(Relaxed).is_multiple_of(3)
        {
            thread.iter_mut().for_each(|thread| thread.interrupt(FIRST_INSPECTION_DELAY));
        }
        self.state.stop_count.fetch_add(u64::from(is_own_stop), Relaxed);
        thread.take()?.interrupted_after
    }

    /// Interrupts threads at arbitrary moments until the watchdog is dropped. Tests use this method to check that
    /// interruptions do not change a run.
    #[cfg(test)]
    pub(crate) fn inject_interrupts(&self) {
        self.state.injects_interrupts.store(true, Relaxed);
        let state = Arc::downgrade(&self.state);
        std::thread::spawn(move || {
            while let Some(state) = state.upgrade() {
                lock(&state.running_thread).iter_mut().for_each(|thread| thread.interrupt(FIRST_INSPECTION_DELAY));
                std::thread::sleep(Duration::from_micros(500));
            }
        });
    }

    /// Records that the engine has preempted the running thread, which starts a new period for [`Bounds::silence`].
    pub(crate) fn record_preemption(&self) {
        self.state.stop_count.fetch_add(1, Relaxed);
    }

    /// Records that all programs are blocked.
    pub(crate) fn record_idle(&self) {
        self.state.running_pid.store(0, Relaxed);
        self.state.idle_count.fetch_add(1, Relaxed);
    }

    /// Takes the process that the watchdog killed and the reason, if there is one.
    pub(crate) fn take_violation(&self) -> Option<(WatchedProcess, String)> {
        lock(&self.state.violation).take()
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        drop(self.shutdown_sender.take());
        if let Some(thread) = self.thread.take() {
            // A panic in the watchdog thread no longer matters during shutdown.
            let _ = thread.join();
        }
    }
}

/// Tracks how long programs have run without making progress.
#[derive(Default)]
struct ProgressTracker {
    /// The last observed stop count, and the CPU time used since it changed.
    stop_count_and_elapsed: (u64, Duration),
    /// The last observed idle count, and the CPU time used since it changed.
    idle_count_and_elapsed: (u64, Duration),
    current_burst: Option<CpuBurst>,
}

/// A period during which one thread has run without stopping on its own.
struct CpuBurst {
    tid: Pid,
    /// The value of [`SharedState::stop_count`] throughout the period.
    stop_count: u64,
    /// The thread's total CPU time when the watchdog first saw the period.
    start_ns: u64,
    /// The CPU time within the period after which the thread is interrupted next.
    next_inspection: Duration,
}

/// The CPU usage at the last check. Limits are based on CPU time rather than real time, so that a program is not
/// penalized for being starved on a busy host.
struct CpuUsage {
    last_check: Instant,
    /// The CPU time of each process and of the engine's thread, keyed by host ID.
    cpu_ns: BTreeMap<i32, u64>,
}

impl CpuUsage {
    /// Returns the CPU time that the programs and the engine have used since the last check. If a program is stuck in a
    /// system call, returns the elapsed real time instead.
    fn since_last_check(&mut self, cpu_ns: BTreeMap<i32, u64>, is_stuck: bool) -> Duration {
        let real_elapsed = std::mem::replace(&mut self.last_check, Instant::now()).elapsed();
        let previous_cpu_ns = std::mem::replace(&mut self.cpu_ns, cpu_ns);
        let cpu_delta = |(pid, current_ns): (&i32, &u64)| {
            current_ns.saturating_sub(previous_cpu_ns.get(pid).copied().unwrap_or(*current_ns))
        };
        let cpu_elapsed = Duration::from_nanos(self.cpu_ns.iter().map(cpu_delta).sum());
        if is_stuck { real_elapsed } else { cpu_elapsed }
    }
}

impl SharedState {
    /// Interrupts a thread that has run for a long time without a stop, so that the engine can inspect it. The lock
    /// prevents the engine from resuming any thread during this check, which can be slow on a busy host.
    fn interrupt_long_running_thread(&self, progress: &mut ProgressTracker) {
        let mut running_thread = lock(&self.running_thread);
        let Some(running_thread) = running_thread.as_mut() else { return };
        let (tid, stop_count, used_ns) =
            (running_thread.tid, self.stop_count.load(Relaxed), thread_cpu_time_nanos(running_thread.tid));
        match &mut progress.current_burst {
            Some(burst) if (burst.tid, burst.stop_count) == (tid, stop_count) => {
                let time_since_stop = Duration::from_nanos(used_ns.saturating_sub(burst.start_ns));
                if time_since_stop >= burst.next_inspection {
                    burst.next_inspection = (burst.next_inspection * 2).min(time_since_stop + MAX_INSPECTION_INTERVAL);
                    running_thread.interrupt(time_since_stop);
                }
            }
            slot => {
                *slot = Some(CpuBurst { tid, stop_count, start_ns: used_ns, next_inspection: FIRST_INSPECTION_DELAY });
            }
        }
    }

    /// Performs one periodic check, and kills any node that exceeds its CPU or memory limit.
    fn check_limits(&self, bounds: &Bounds, progress: &mut ProgressTracker, cpu_usage: &mut CpuUsage) {
        let running_pid = self.running_pid.load(Relaxed);
        self.interrupt_long_running_thread(progress);
        let has_stopped = self.stop_count.load(Relaxed) != progress.stop_count_and_elapsed.0;
        let processes = lock(&self.processes).clone();
        let mut cpu_ns: BTreeMap<i32, u64> =
            processes.keys().map(|&pid| (pid, sys::cpu_time_nanos(Pid::from_raw(pid)))).collect();
        cpu_ns.insert(self.engine_tid, thread_cpu_time_nanos(Pid::from_raw(self.engine_tid)));
        let is_stuck = !has_stopped
            && lock(&self.running_thread).as_ref().is_some_and(|running_thread| is_sleeping(running_thread.tid));
        let elapsed = cpu_usage.since_last_check(cpu_ns, is_stuck);
        for (counter, (last_count, time_unchanged)) in [
            (&self.stop_count, &mut progress.stop_count_and_elapsed),
            (&self.idle_count, &mut progress.idle_count_and_elapsed),
        ] {
            let count = counter.load(Relaxed);
            *time_unchanged =
                if count != *last_count || running_pid == 0 { Duration::ZERO } else { *time_unchanged + elapsed };
            *last_count = count;
        }
        if let Some(process) = processes.get(&running_pid) {
            let limit = bounds.silence;
            if progress.stop_count_and_elapsed.1 > limit {
                self.kill_node(&processes, process, format!("ran for {limit:?} without a system call"));
            } else if progress.idle_count_and_elapsed.1 > limit * NEVER_BLOCKS_FACTOR {
                self.kill_node(&processes, process, format!("never waited for {:?}", limit * NEVER_BLOCKS_FACTOR));
            }
        }
        let mut resident_bytes_by_node: BTreeMap<NodeId, u64> = BTreeMap::new();
        for (pid, process) in &processes {
            *resident_bytes_by_node.entry(process.node).or_default() += resident_bytes(*pid);
        }
        for (node, _) in resident_bytes_by_node.into_iter().filter(|&(_, bytes)| bytes > bounds.memory_bytes) {
            let largest_process = processes
                .iter()
                .filter(|(_, process)| process.node == node)
                .max_by_key(|(pid, _)| resident_bytes(**pid));
            if let Some((_, process)) = largest_process {
                self.kill_node(
                    &processes,
                    process,
                    format!("took more than {} MiB of memory", bounds.memory_bytes >> 20),
                );
            }
        }
    }

    /// Records a violation and kills all processes of the offender's node, because the offender may have passed its
    /// resources on to another process.
    fn kill_node(&self, processes: &BTreeMap<i32, WatchedProcess>, offender: &WatchedProcess, reason: String) {
        lock(&self.violation).get_or_insert((offender.clone(), reason));
        for (&pid, _) in processes.iter().filter(|(_, process)| process.node == offender.node) {
            sys::kill(Pid::from_raw(pid), SIGKILL);
        }
    }
}

/// Returns the CPU time that a thread has used, or 0 if it cannot be read.
fn thread_cpu_time_nanos(tid: Pid) -> u64 {
    let schedstat = fs::read_to_string(format!("/proc/{tid}/schedstat")).unwrap_or_default();
    schedstat.split(' ').next().and_then(|nanos| nanos.parse().ok()).unwrap_or_default()
}

/// Returns whether a thread is sleeping in the kernel.
fn is_sleeping(tid: Pid) -> bool {
    let stat = fs::read_to_string(format!("/proc/{tid}/stat")).unwrap_or_default();
    stat.rsplit(") ").next().is_some_and(|rest| rest.starts_with(['S', 'D']))
}

/// Returns the resident memory of a process, excluding shared pages.
fn resident_bytes(pid: i32) -> u64 {
    let statm = fs::read_to_string(format!("/proc/{pid}/statm")).unwrap_or_default();
    let page_count =
        |field_index| statm.split(' ').nth(field_index).and_then(|field| field.parse::<u64>().ok()).unwrap_or_default();
    page_count(1).saturating_sub(page_count(2)) * 4096
}

/// Locks a mutex and ignores poisoning. The guarded data is consistent at all times, even if a holder panicked.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
