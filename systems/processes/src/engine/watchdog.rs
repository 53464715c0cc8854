//! A background thread that kills programs which exceed their [`Bounds`], and interrupts threads that may be spinning.
//!
//! The watchdog works in real time, so an interruption must not change the run. It interrupts a thread only after the thread has used CPU time
//! without a stop, and never in a system call that a signal could cut short. [`crate::engine::spinning`] decides what happens next.

use std::collections::BTreeMap;
use std::fs;
use std::sync::atomic::{AtomicI32, AtomicU64, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use nix::libc::SIGKILL;
use nix::unistd::{Pid, gettid};

use crate::engine::sys;
use crate::program::{Bounds, NodeId};

/// How often it looks.
const LOOK: Duration = Duration::from_millis(50);

/// A thread is looked at when it has used the processor for so long without a stop, and then after each doubling.
const FIRST_LOOK: Duration = Duration::from_millis(20);

/// The doubling ends at this interval of CPU time.
const MAX_LOOK_INTERVAL: Duration = Duration::from_secs(1);

/// A program may call the system for so many times longer without ever waiting.
const STEP: u32 = 10;

#[derive(Debug)]
pub(crate) struct Watchdog {
    state: Arc<State>,
    /// Its end is the thread's.
    end: Option<Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

/// What the engine tells the thread, and the other way round.
#[derive(Debug)]
struct State {
    /// The engine's own thread.
    engine: Pid,
    /// How often a program has stopped.
    stops: AtomicU64,
    /// How often all programs waited.
    steps: AtomicU64,
    /// The process that runs, or 0.
    running: AtomicI32,
    /// Its thread, from when it is resumed until it has stopped.
    thread: Mutex<Option<Running>>,
    /// Interrupts threads just after they have stopped by themselves, which otherwise happens only on a busy machine.
    #[cfg(test)]
    disturbs: std::sync::atomic::AtomicBool,
    processes: Mutex<BTreeMap<i32, Watched>>,
    verdict: Mutex<Option<(Watched, String)>>,
}

/// A thread between being resumed and its next stop.
#[derive(Debug)]
struct Running {
    tid: Pid,
    interruptible: bool,
    /// How much CPU time the thread had used without a stop when the watchdog interrupted it.
    interrupted_after: Option<Duration>,
}

impl Running {
    fn interrupt(&mut self, silent_for: Duration) {
        if self.interruptible {
            self.interrupted_after = Some(silent_for);
            sys::stop(self.tid);
        }
    }
}

/// A process that is watched.
#[derive(Clone, Debug)]
pub(crate) struct Watched {
    pub(crate) node: NodeId,
    pub(crate) program: String,
}

impl Watchdog {
    pub(crate) fn new(bounds: Bounds) -> Watchdog {
        let state = Arc::new(State {
            engine: gettid(),
            stops: AtomicU64::default(),
            steps: AtomicU64::default(),
            running: AtomicI32::default(),
            thread: Mutex::default(),
            #[cfg(test)]
            disturbs: false.into(),
            processes: Mutex::default(),
            verdict: Mutex::default(),
        });
        let (end, ended) = mpsc::channel();
        let watched = state.clone();
        let thread = std::thread::spawn(move || {
            let mut silence = Silence { stop: (0, Duration::ZERO), step: (0, Duration::ZERO), stretch: None };
            let mut effort = Effort { looked: Instant::now(), used: BTreeMap::new() };
            while ended.recv_timeout(LOOK) == Err(RecvTimeoutError::Timeout) {
                watched.look(&bounds, &mut silence, &mut effort);
            }
        });
        Watchdog { state, end: Some(end), thread: Some(thread) }
    }

    pub(crate) fn watch(&self, process: Pid, node: NodeId, program: &str) {
        lock(&self.state.processes).insert(process.as_raw(), Watched { node, program: program.to_owned() });
    }

    pub(crate) fn forget(&self, process: Pid) {
        lock(&self.state.processes).remove(&process.as_raw());
    }

    /// The engine lets a thread of this process run.
    pub(crate) fn runs(&self, process: Pid) {
        self.state.running.store(process.as_raw(), Ordering::Relaxed);
    }

    /// Records that a thread is about to be resumed. Only an `interruptible` thread is interrupted for inspection.
    pub(crate) fn goes_on(&self, tid: Pid, interruptible: bool) {
        *lock(&self.state.thread) = Some(Running { tid, interruptible, interrupted_after: None });
    }

    /// Records that the thread has stopped. If the watchdog has interrupted it, returns how much CPU time it had used without a stop.
    pub(crate) fn stopped(&self, by_itself: bool) -> Option<Duration> {
        let mut thread = lock(&self.state.thread);
        #[cfg(test)]
        if by_itself
            && self.state.disturbs.load(Ordering::Relaxed)
            && self.state.stops.load(Ordering::Relaxed).is_multiple_of(3)
        {
            thread.iter_mut().for_each(|thread| thread.interrupt(FIRST_LOOK));
        }
        self.state.stops.fetch_add(u64::from(by_itself), Ordering::Relaxed);
        thread.take()?.interrupted_after
    }

    /// Interrupts threads at arbitrary moments until the watchdog is dropped. Runs must not change.
    #[cfg(test)]
    pub(crate) fn disturb(&self) {
        self.state.disturbs.store(true, Ordering::Relaxed);
        let state = Arc::downgrade(&self.state);
        std::thread::spawn(move || {
            while let Some(state) = state.upgrade() {
                lock(&state.thread).iter_mut().for_each(|thread| thread.interrupt(FIRST_LOOK));
                std::thread::sleep(Duration::from_micros(500));
            }
        });
    }

    /// Records that the engine has preempted the running thread, which starts a new period for [`Bounds::silence`].
    pub(crate) fn preempted(&self) {
        self.state.stops.fetch_add(1, Ordering::Relaxed);
    }

    /// All programs wait.
    pub(crate) fn all_wait(&self) {
        self.state.running.store(0, Ordering::Relaxed);
        self.state.steps.fetch_add(1, Ordering::Relaxed);
    }

    /// Whom it killed, and why.
    pub(crate) fn verdict(&self) -> Option<(Watched, String)> {
        lock(&self.state.verdict).take()
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        drop(self.end.take());
        if let Some(thread) = self.thread.take() {
            // It has no way to panic that matters now.
            let _ = thread.join();
        }
    }
}

/// How often programs had stopped and all had waited when that last changed, and how long they have worked since.
struct Silence {
    stop: (u64, Duration),
    step: (u64, Duration),
    stretch: Option<Stretch>,
}

/// A period in which one thread has run without stopping by itself.
struct Stretch {
    tid: Pid,
    /// The value of [`State::stops`] throughout the period.
    stops: u64,
    /// The thread's total CPU time when the watchdog first saw the period.
    start_ns: u64,
    /// The CPU time within the period after which the thread is interrupted next.
    next_look: Duration,
}

/// How much everybody had worked at the last look. On a busy machine that says more than real time: who gets no processor is not guilty.
struct Effort {
    looked: Instant,
    /// In nanoseconds, by the number of each process, and of the engine's thread.
    used: BTreeMap<i32, u64>,
}

impl Effort {
    /// How long the programs and the engine have worked since the last look. A program that is stuck in a system call does so, too.
    fn since_last_look(&mut self, used: BTreeMap<i32, u64>, is_stuck: bool) -> Duration {
        let real = std::mem::replace(&mut self.looked, Instant::now()).elapsed();
        let before = std::mem::replace(&mut self.used, used);
        let grown = |(who, now): (&i32, &u64)| now.saturating_sub(before.get(who).copied().unwrap_or(*now));
        let worked = Duration::from_nanos(self.used.iter().map(grown).sum());
        if is_stuck { real } else { worked }
    }
}

impl State {
    /// Interrupts a thread that has run for long without a stop, so that the engine can inspect it. The lock keeps the engine from resuming
    /// any thread meanwhile, which may take long on a busy machine.
    fn show_silent(&self, silence: &mut Silence) {
        let mut running = lock(&self.thread);
        let Some(running) = running.as_mut() else { return };
        let (tid, stops, used_ns) = (running.tid, self.stops.load(Ordering::Relaxed), used_nanoseconds(running.tid));
        match &mut silence.stretch {
            Some(stretch) if (stretch.tid, stretch.stops) == (tid, stops) => {
                let silent_for = Duration::from_nanos(used_ns.saturating_sub(stretch.start_ns));
                if silent_for >= stretch.next_look {
                    stretch.next_look = (stretch.next_look * 2).min(silent_for + MAX_LOOK_INTERVAL);
                    running.interrupt(silent_for);
                }
            }
            other => *other = Some(Stretch { tid, stops, start_ns: used_ns, next_look: FIRST_LOOK }),
        }
    }

    fn look(&self, bounds: &Bounds, silence: &mut Silence, effort: &mut Effort) {
        let running = self.running.load(Ordering::Relaxed);
        self.show_silent(silence);
        let stopped = self.stops.load(Ordering::Relaxed) != silence.stop.0;
        let processes = lock(&self.processes).clone();
        let mut used: BTreeMap<i32, u64> =
            processes.keys().map(|&pid| (pid, sys::processor_nanoseconds(Pid::from_raw(pid)))).collect();
        used.insert(self.engine.as_raw(), used_nanoseconds(self.engine));
        let is_stuck = !stopped && lock(&self.thread).as_ref().is_some_and(|running| sleeps(running.tid));
        let worked = effort.since_last_look(used, is_stuck);
        for (counter, (seen, since)) in [(&self.stops, &mut silence.stop), (&self.steps, &mut silence.step)] {
            let count = counter.load(Ordering::Relaxed);
            *since = if count != *seen || running == 0 { Duration::ZERO } else { *since + worked };
            *seen = count;
        }
        if let Some(process) = processes.get(&running) {
            let most = bounds.silence;
            if silence.stop.1 > most {
                self.end(&processes, process, format!("ran for {most:?} without a system call"));
            } else if silence.step.1 > most * STEP {
                self.end(&processes, process, format!("never waited for {:?}", most * STEP));
            }
        }
        let mut resident: BTreeMap<NodeId, u64> = BTreeMap::new();
        for (pid, process) in &processes {
            *resident.entry(process.node).or_default() += resident_bytes(*pid);
        }
        for (node, _) in resident.into_iter().filter(|&(_, bytes)| bytes > bounds.memory_bytes) {
            let largest = processes
                .iter()
                .filter(|(_, process)| process.node == node)
                .max_by_key(|(pid, _)| resident_bytes(**pid));
            if let Some((_, process)) = largest {
                self.end(&processes, process, format!("took more than {} MiB of memory", bounds.memory_bytes >> 20));
            }
        }
    }

    /// Kills all processes of a node: whoever took too much may have passed it on.
    fn end(&self, processes: &BTreeMap<i32, Watched>, guilty: &Watched, excess: String) {
        lock(&self.verdict).get_or_insert((guilty.clone(), excess));
        for (&pid, _) in processes.iter().filter(|(_, process)| process.node == guilty.node) {
            sys::signal(Pid::from_raw(pid), SIGKILL);
        }
    }
}

/// The processor time that a thread has used.
fn used_nanoseconds(thread: Pid) -> u64 {
    let text = fs::read_to_string(format!("/proc/{thread}/schedstat")).unwrap_or_default();
    text.split(' ').next().and_then(|used| used.parse().ok()).unwrap_or_default()
}

/// Whether a thread waits in the kernel.
fn sleeps(thread: Pid) -> bool {
    let text = fs::read_to_string(format!("/proc/{thread}/stat")).unwrap_or_default();
    text.rsplit(") ").next().is_some_and(|rest| rest.starts_with(['S', 'D']))
}

/// Memory that is shared counts for one of those who share it: the one that has more of its own.
fn resident_bytes(pid: i32) -> u64 {
    let text = fs::read_to_string(format!("/proc/{pid}/statm")).unwrap_or_default();
    let pages =
        |field| text.split(' ').nth(field).and_then(|pages: &str| pages.parse::<u64>().ok()).unwrap_or_default();
    pages(1).saturating_sub(pages(2)) * 4096
}

/// What is behind it is whole at any time, also when its holder panicked.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
