//! Emulates `alarm`, interval timers, POSIX timers and timerfds. A timer reports its expiration with a signal or
//! through a descriptor.

use std::collections::BTreeMap;
use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::NodeId;
use crate::engine::clock::is_wall_clock;
use crate::engine::event_files::{EventFile, drain_eventfd};
use crate::engine::siginfo::Siginfo;
use crate::engine::time::TIMER_SLACK;
use crate::engine::{Action, Call, CallResult, Engine, Memory, Process, ProcessId, sys};

/// The timer IDs reserved for `setitimer`: -1 for real time (shared with `alarm`), and -2 and -3 for CPU time. POSIX
/// timer IDs start at 0.
const ITIMER_IDS: std::ops::Range<i32> = -3..0;
const ITIMER_REAL_ID: i32 = -1;

/// The timer ID of a timerfd is this base plus its descriptor number.
pub(crate) const TIMERFD_ID_BASE: i32 = 1 << 20;

/// An interval timer, POSIX timer or timerfd.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Timer {
    clock_id: i32,
    /// The next expiration, in engine time or in the process's CPU time. `None` if the timer is disarmed.
    expires_at: Option<Duration>,
    /// The wall-clock time of the next expiration, if the timer was set to an absolute wall-clock time.
    wall_deadline: Option<Duration>,
    /// The period of the timer, or zero for a one-shot timer.
    interval: Duration,
    /// The signal that the timer sends, or 0 for none.
    signal: i32,
    /// The `sigev_value` that accompanies the signal.
    sigev_value: u64,
    /// The virtual ID of the thread that receives the signal, or `None` if any thread may receive it.
    target_tid: Option<i32>,
    /// The number of overruns since the pending signal was sent, or `None` if no signal is pending.
    pending_overruns: Option<i32>,
    /// The overrun count of the most recently delivered signal.
    last_overrun_count: i32,
    /// Whether setting the clock cancels the timer (`TFD_TIMER_CANCEL_ON_SET`).
    cancel_on_set: bool,
    /// Whether a clock change has canceled the timer and no read has reported that yet.
    is_canceled: bool,
}

impl Timer {
    fn uses_cpu_clock(&self) -> bool {
        matches!(self.clock_id, libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID | ..0)
    }
}

impl Engine {
    pub(crate) fn handle_timer(&mut self, call: &Call) -> CallResult {
        let [arg0, arg1, ..] = call.args;
        match call.number {
            S::alarm => {
                let remaining_time = self.timer_remaining(call, ITIMER_REAL_ID);
                let alarm_delay = Duration::from_secs(u64::from(arg0 as u32));
                self.set_itimer(call, ITIMER_REAL_ID, alarm_delay, Duration::ZERO);
                Ok(Action::Return(remaining_time.as_secs() as i64 + i64::from(remaining_time.subsec_nanos() > 0)))
            }
            S::getitimer | S::setitimer => self.handle_itimer(call),
            S::timer_create => self.create_timer(call),
            S::timer_delete => {
                let removed_timer = self.process(call).timers.remove(&(arg0 as i32));
                removed_timer.map(|_| Action::Return(0)).ok_or(Errno::EINVAL.into())
            }
            S::timer_getoverrun => {
                let timer = self.process(call).timers.get(&(arg0 as i32)).ok_or(Errno::EINVAL)?;
                Ok(Action::Return(i64::from(timer.last_overrun_count)))
            }
            S::timer_gettime => self.write_timer_value(call, arg0 as i32, arg1, Memory::write_timespec),
            S::timer_settime => self.set_timer(call, arg0 as i32),
            S::timerfd_create => {
                // A timerfd is emulated with an eventfd, whose counter the engine increments on each expiration.
                let fd = self.create_event_file(call, arg1, None)?;
                let timer = Timer { clock_id: arg0 as i32, ..Timer::default() };
                self.process(call).timers.insert(TIMERFD_ID_BASE + fd, timer);
                Ok(Action::Return(i64::from(fd)))
            }
            _ => self.handle_timerfd(call),
        }
    }

    /// Handles `timerfd_gettime` and `timerfd_settime`.
    fn handle_timerfd(&mut self, call: &Call) -> CallResult {
        self.descriptor(call, call.fd())?;
        let timerfd = self.find_event_file(call, call.fd()).filter(|(.., file)| file.signal_mask.is_none());
        let (process, owner_fd, file) = timerfd.ok_or(Errno::EINVAL)?;
        // The timer may belong to another process that shares the descriptor.
        let (call, timer_id) = (&Call { process, ..*call }, TIMERFD_ID_BASE + owner_fd);
        if call.number == S::timerfd_gettime {
            return self.write_timer_value(call, timer_id, call.args[1], Memory::write_timespec);
        }
        // Setting the timer discards unread expirations.
        drain_eventfd(&file.engine_copy)?;
        let action = self.set_timer(call, timer_id)?;
        let timer = self.process(call).timers.get_mut(&timer_id).ok_or(Errno::EINVAL)?;
        (timer.cancel_on_set, timer.is_canceled) = (call.args[1] & 3 == 3 && is_wall_clock(timer.clock_id), false);
        Ok(action)
    }

    /// Handles `getitimer` and `setitimer`. CPU-time timers expire according to the process's simulated CPU time.
    fn handle_itimer(&mut self, call: &Call) -> CallResult {
        let [which, new_value, old_value, ..] = call.args;
        let timer_id = ITIMER_REAL_ID - which as i32;
        if !ITIMER_IDS.contains(&timer_id) {
            return Err(Errno::EINVAL.into());
        }
        if call.number == S::getitimer {
            return self.write_timer_value(call, timer_id, new_value, Memory::write_timeval);
        }
        self.write_timer_value(call, timer_id, old_value, Memory::write_timeval)?;
        if new_value != 0 {
            let (interval, initial_delay) =
                (call.memory().read_timeval(new_value)?, call.memory().read_timeval(new_value + 16)?);
            self.set_itimer(call, timer_id, initial_delay, interval);
        }
        Ok(Action::Return(0))
    }

    fn set_itimer(&mut self, call: &Call, timer_id: i32, initial_delay: Duration, interval: Duration) {
        let (clock_id, signal) = match timer_id {
            ITIMER_REAL_ID => (libc::CLOCK_MONOTONIC, libc::SIGALRM),
            -2 => (libc::CLOCK_PROCESS_CPUTIME_ID, libc::SIGVTALRM),
            _ => (libc::CLOCK_PROCESS_CPUTIME_ID, libc::SIGPROF),
        };
        let mut timer = Timer { clock_id, interval, signal, ..Timer::default() };
        timer.expires_at = (!initial_delay.is_zero()).then(|| self.expiration_time(call, &timer, initial_delay));
        self.process(call).timers.insert(timer_id, timer);
    }

    fn create_timer(&mut self, call: &Call) -> CallResult {
        let [clockid, sevp, timerid_ptr, ..] = call.args;
        let memory = call.memory();
        let timers = &self.process(call).timers;
        let timer_id = (0..TIMERFD_ID_BASE).find(|timer_id| !timers.contains_key(timer_id)).ok_or(Errno::EAGAIN)?;
        let mut timer =
            Timer { clock_id: clockid as i32, signal: libc::SIGALRM, sigev_value: timer_id as u64, ..Timer::default() };
        if sevp != 0 {
            timer.sigev_value = memory.read_u64(sevp)?;
            timer.signal = memory.read_u32(sevp + 8)? as i32;
            match memory.read_u32(sevp + 12)? as i32 {
                libc::SIGEV_NONE => timer.signal = 0,
                libc::SIGEV_THREAD_ID => timer.target_tid = Some(memory.read_u32(sevp + 16)? as i32),
                _ => {}
            }
        }
        memory.write(timerid_ptr, &timer_id.to_le_bytes())?;
        self.process(call).timers.insert(timer_id, timer);
        Ok(Action::Return(0))
    }

    /// Returns the current time on the clock that drives this timer.
    fn timer_now(&mut self, call: &Call, timer: &Timer) -> Duration {
        let clock = &self.node(call).clock;
        if timer.uses_cpu_clock() { clock.read(libc::CLOCK_PROCESS_CPUTIME_ID) } else { clock.time_since_run_start() }
    }

    fn expiration_time(&mut self, call: &Call, timer: &Timer, delay: Duration) -> Duration {
        self.time.record_timeout(delay);
        self.timer_now(call, timer).saturating_add(delay).saturating_add(TIMER_SLACK)
    }

    /// Returns how often programs have used each multiple of 500 ms, up to 30 s, as a timer duration or wait timeout.
    /// Such round values typically come from configuration files.
    pub fn timers_set(&self) -> BTreeMap<Duration, u64> {
        self.time.timeout_counts.clone()
    }

    fn timer_remaining(&mut self, call: &Call, timer_id: i32) -> Duration {
        let Some(timer) = self.process(call).timers.get(&timer_id).copied() else { return Duration::ZERO };
        let now = self.timer_now(call, &timer);
        timer
            .expires_at
            .map_or(Duration::ZERO, |expiration| expiration.saturating_sub(now).max(Duration::from_micros(1)))
    }

    /// Writes a timer's interval and remaining time to the program's memory, unless the address is null.
    fn write_timer_value(&mut self, call: &Call, timer_id: i32, address: u64, write_time: WriteTimeFn) -> CallResult {
        if address != 0 {
            let interval = self.process(call).timers.get(&timer_id).map_or(Duration::ZERO, |timer| timer.interval);
            write_time(call.memory(), address, interval)?;
            write_time(call.memory(), address + 16, self.timer_remaining(call, timer_id))?;
        }
        Ok(Action::Return(0))
    }

    fn set_timer(&mut self, call: &Call, timer_id: i32) -> CallResult {
        let [_, flags, new_value, old_value, ..] = call.args;
        let mut timer = *self.process(call).timers.get(&timer_id).ok_or(Errno::EINVAL)?;
        self.write_timer_value(call, timer_id, old_value, Memory::write_timespec)?;
        let (interval, initial_expiration) =
            (call.memory().read_timespec(new_value)?, call.memory().read_timespec(new_value + 16)?);
        let is_absolute = flags & libc::TIMER_ABSTIME as u64 != 0;
        let delay = match is_absolute {
            false => initial_expiration,
            true if timer.uses_cpu_clock() => initial_expiration.saturating_sub(self.timer_now(call, &timer)),
            true => self.node(call).clock.time_until(timer.clock_id, initial_expiration),
        };
        timer.interval = interval;
        timer.expires_at = (!initial_expiration.is_zero()).then(|| self.expiration_time(call, &timer, delay));
        timer.wall_deadline =
            timer.expires_at.and(is_absolute.then_some(initial_expiration)).filter(|_| is_wall_clock(timer.clock_id));
        self.process(call).timers.insert(timer_id, timer);
        Ok(Action::Return(0))
    }

    /// Returns the earliest expiration among the timers of nodes that are not paused. CPU-time timers are excluded.
    pub(crate) fn next_timer_expiration(&self) -> Option<Duration> {
        let unpaused_processes = self.tasks.processes.values().filter(|process| !self.nodes[process.node.0].is_paused);
        let timers = unpaused_processes.flat_map(|process| process.timers.values());
        timers.filter(|timer| !timer.uses_cpu_clock()).filter_map(|timer| timer.expires_at).min()
    }

    /// Fires all timers that are due, in order of expiration. CPU-time timers and paused nodes are excluded.
    pub(crate) fn fire_due_timers(&mut self) {
        let now = self.time.now();
        let mut due_timers: Vec<(Duration, ProcessId, i32)> = Vec::new();
        for (&id, process) in self.tasks.processes.iter().filter(|(_, process)| !self.nodes[process.node.0].is_paused) {
            for (&timer_id, timer) in process.timers.iter().filter(|(_, timer)| !timer.uses_cpu_clock()) {
                due_timers.extend(
                    timer
                        .expires_at
                        .filter(|&expiration| expiration <= now)
                        .map(|expiration| (expiration, id, timer_id)),
                );
            }
        }
        due_timers.sort_unstable();
        for (_, id, timer_id) in due_timers {
            self.fire_timer(id, timer_id, now);
        }
    }

    /// Fires the CPU-time timers of a process that are due.
    pub(crate) fn fire_cpu_timers(&mut self, id: ProcessId) {
        let Some(process) = self.tasks.processes.get(&id).filter(|process| !process.timers.is_empty()) else { return };
        let cpu_time = process.cpu_time;
        let timers = process.timers.iter().filter(|(_, timer)| timer.uses_cpu_clock());
        let due_timer_ids: Vec<i32> = timers
            .filter(|(_, timer)| timer.expires_at.is_some_and(|expiration| expiration <= cpu_time))
            .map(|(&timer_id, _)| timer_id)
            .collect();
        for timer_id in due_timer_ids {
            self.fire_timer(id, timer_id, cpu_time);
        }
    }

    fn fire_timer(&mut self, id: ProcessId, timer_id: i32, now: Duration) {
        let timer = self.timer_mut(id, timer_id).expect("no thread has run since the timer was listed");
        // A periodic timer that is handled late has expired several times.
        let (due_time, interval) = (timer.expires_at.unwrap_or(now), timer.interval.max(TIMER_SLACK));
        let expirations = if timer.interval.is_zero() {
            1
        } else {
            1 + (now.saturating_sub(due_time).as_nanos() / interval.as_nanos()) as u32
        };
        timer.expires_at =
            (!timer.interval.is_zero()).then(|| due_time.saturating_add(interval.saturating_mul(expirations)));
        timer.wall_deadline = None;
        let timer = *timer;
        if timer.signal != 0 {
            self.send_timer_signal(id, timer_id, expirations as i32);
        }
        self.notify_timerfd(id, timer_id, u64::from(expirations));
    }

    /// Adds expirations to the counter of a timerfd, which makes it readable. Does nothing for other timers.
    fn notify_timerfd(&mut self, id: ProcessId, timer_id: i32, expirations: u64) {
        let process = &self.tasks[id];
        if let Some(EventFile { engine_copy: copy, .. }) = process.event_files.get(&(timer_id - TIMERFD_ID_BASE)) {
            // The write fails only if 2^64 expirations are unread.
            let _ = nix::unistd::write(copy, &expirations.to_le_bytes());
            self.nodes[process.node.0].needs_readiness_check = true;
        }
    }

    /// Sends a timer's signal. If a POSIX timer's previous signal is still pending, the expirations count as overruns
    /// instead.
    fn send_timer_signal(&mut self, id: ProcessId, timer_id: i32, expirations: i32) {
        let process = self.tasks.process_mut(id);
        let timer = process.timers.get_mut(&timer_id).expect("no thread has run since the timer was listed");
        if let Some(overruns) = timer.pending_overruns.as_mut().filter(|_| timer_id >= 0) {
            *overruns = overruns.saturating_add(expirations);
            return;
        }
        timer.pending_overruns = Some(expirations - 1);
        let timer = *timer;
        if ITIMER_IDS.contains(&timer_id) {
            sys::kill(process.pid, timer.signal);
        } else {
            let Process { pid, node, .. } = *process;
            let thread = timer.target_tid.and_then(|thread| self.tasks.host_tid(node, thread).ok());
            sys::queue_signal(pid, thread, &Siginfo::for_timer(timer.signal, timer_id, timer.sigev_value));
        }
        self.signals.mark_maybe_pending(id);
    }

    /// Records that a timer's signal was delivered, and returns its overrun count.
    pub(crate) fn record_timer_signal_delivery(&mut self, process: ProcessId, timer_id: i32) -> i32 {
        let Some(timer) = self.timer_mut(process, timer_id) else { return 0 };
        timer.last_overrun_count = timer.pending_overruns.take().unwrap_or_default();
        timer.last_overrun_count
    }

    /// Reschedules the waits and timers that have wall-clock deadlines after a node's wall clock was set.
    pub(crate) fn handle_wall_clock_change(&mut self, node: NodeId) {
        let wall_waiters: Vec<_> =
            self.tasks.node_threads(node).filter_map(|(id, thread)| Some((id, thread.wall_deadline?))).collect();
        for (id, wall_deadline) in wall_waiters {
            let deadline = self.nodes[node.0].clock.to_run_time(libc::CLOCK_REALTIME, wall_deadline) + TIMER_SLACK;
            let old_deadline = self.thread(id).deadline.replace(deadline);
            self.wait_queues.move_deadline(id, old_deadline, deadline);
        }
        let clock = &self.nodes[node.0].clock;
        let mut canceled_timers = Vec::new();
        for (&id, process) in self.tasks.processes.iter_mut().filter(|(_, process)| process.node == node) {
            for (&timer_id, timer) in &mut process.timers {
                if let Some(wall_deadline) = timer.wall_deadline {
                    timer.expires_at = Some(clock.to_run_time(libc::CLOCK_REALTIME, wall_deadline) + TIMER_SLACK);
                }
                if timer.cancel_on_set {
                    timer.is_canceled = true;
                    canceled_timers.push((id, timer_id));
                }
            }
        }
        for (id, timer_id) in canceled_timers {
            self.notify_timerfd(id, timer_id, 1);
        }
    }

    /// Returns whether a clock change has canceled this timerfd, and clears the flag so that only one read reports it.
    pub(crate) fn take_timerfd_cancellation(&mut self, process: ProcessId, owner_fd: i32) -> bool {
        self.timer_mut(process, TIMERFD_ID_BASE + owner_fd).is_some_and(|timer| std::mem::take(&mut timer.is_canceled))
    }

    fn timer_mut(&mut self, process: ProcessId, timer_id: i32) -> Option<&mut Timer> {
        self.tasks.processes.get_mut(&process)?.timers.get_mut(&timer_id)
    }
}

type WriteTimeFn = fn(Memory, u64, Duration) -> Result<(), Errno>;
