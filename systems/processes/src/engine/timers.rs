//! Alarms and timers that ring by a signal or on a descriptor.

use std::collections::BTreeMap;
use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::clock::is_wall;
use crate::engine::event_files::{EventFile, drain};
use crate::engine::memory::Memory;
use crate::engine::siginfo::Siginfo;
use crate::engine::sys;
use crate::engine::tasks::ProcessId;
use crate::engine::time::LATE;
use crate::program::NodeId;

/// The numbers of the alarms that `setitimer` sets: of real time, as `alarm`, and of processor time. Others count from 0.
pub(crate) const ALARMS: std::ops::Range<i32> = -3..0;
const ALARM: i32 = -1;

/// Timers on descriptors have the number of the descriptor after this.
pub(crate) const DESCRIPTORS: i32 = 1 << 20;

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Timer {
    clock: i32,
    /// When it rings next: by the engine's time, or by the process's use of the processor.
    at: Option<Duration>,
    /// The point on the wall clock at which it rings next, if it was set to one.
    wall: Option<Duration>,
    /// After what time it rings again; never, if that is zero.
    every: Duration,
    /// The signal that it sends; none, if that is 0.
    signal: i32,
    /// What comes with it.
    value: u64,
    /// The number of the thread that gets it, if not any.
    thread: Option<i32>,
    /// How often it rang since its last signal that nobody has taken yet, and before the last that was.
    untaken: Option<i32>,
    overruns: i32,
    /// Whether it rings when its clock is set, and has for that reason.
    cancels: bool,
    cancelled: bool,
}

impl Timer {
    fn of_processor(&self) -> bool {
        matches!(self.clock, libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID | ..0)
    }
}

impl Engine {
    pub(crate) fn handle_timer(&mut self, call: &Call) -> Result<Action, Fault> {
        let [first, second, ..] = call.args;
        match call.number {
            S::alarm => {
                let left = self.left(call, ALARM);
                let first = Duration::from_secs(u64::from(first as u32));
                self.set_alarm(call, ALARM, first, Duration::ZERO);
                Ok(Action::Answer(left.as_secs() as i64 + i64::from(left.subsec_nanos() > 0)))
            }
            S::getitimer | S::setitimer => self.handle_alarm(call),
            S::timer_create => self.create_timer(call),
            S::timer_delete => {
                let removed = self.process(call).timers.remove(&(first as i32));
                removed.map(|_| Action::Answer(0)).ok_or(Errno::EINVAL.into())
            }
            S::timer_getoverrun => {
                let timer = self.process(call).timers.get(&(first as i32)).ok_or(Errno::EINVAL)?;
                Ok(Action::Answer(i64::from(timer.overruns)))
            }
            S::timer_gettime => self.tell(call, first as i32, second, Memory::write_timespec),
            S::timer_settime => self.set(call, first as i32),
            S::timerfd_create => {
                // An event descriptor, whose count the engine raises when the timer rings.
                let number = self.create_event_file(call, second, None)?;
                let timer = Timer { clock: first as i32, ..Timer::default() };
                self.process(call).timers.insert(DESCRIPTORS + number, timer);
                Ok(Action::Answer(i64::from(number)))
            }
            _ => self.handle_timerfd(call),
        }
    }

    /// `timerfd_gettime` and `timerfd_settime`.
    fn handle_timerfd(&mut self, call: &Call) -> Result<Action, Fault> {
        self.descriptor(call, call.int(0))?;
        let found = self.find_event_file(call, call.int(0)).filter(|(.., file)| file.signals.is_none());
        let (process, home, file) = found.ok_or(Errno::EINVAL)?;
        // The timer may be kept by another process that shares the descriptor.
        let (call, number) = (&Call { process, ..*call }, DESCRIPTORS + home);
        if call.number == S::timerfd_gettime {
            return self.tell(call, number, call.args[1], Memory::write_timespec);
        }
        // Setting the timer discards unread expirations.
        drain(&file.copy)?;
        let answer = self.set(call, number)?;
        let timer = self.process(call).timers.get_mut(&number).ok_or(Errno::EINVAL)?;
        (timer.cancels, timer.cancelled) = (call.args[1] & 3 == 3 && is_wall(timer.clock), false);
        Ok(answer)
    }

    /// `getitimer` and `setitimer`: the alarms of processor time ring by the time that the process seems to use.
    fn handle_alarm(&mut self, call: &Call) -> Result<Action, Fault> {
        let [which, new, old, ..] = call.args;
        let number = ALARM - which as i32;
        if !ALARMS.contains(&number) {
            return Err(Errno::EINVAL.into());
        }
        if call.number == S::getitimer {
            return self.tell(call, number, new, Memory::write_timeval);
        }
        self.tell(call, number, old, Memory::write_timeval)?;
        if new != 0 {
            let (every, first) = (call.memory().timeval(new)?, call.memory().timeval(new + 16)?);
            self.set_alarm(call, number, first, every);
        }
        Ok(Action::Answer(0))
    }

    fn set_alarm(&mut self, call: &Call, number: i32, first: Duration, every: Duration) {
        let (clock, signal) = match number {
            ALARM => (libc::CLOCK_MONOTONIC, libc::SIGALRM),
            -2 => (libc::CLOCK_PROCESS_CPUTIME_ID, libc::SIGVTALRM),
            _ => (libc::CLOCK_PROCESS_CPUTIME_ID, libc::SIGPROF),
        };
        let mut timer = Timer { clock, every, signal, ..Timer::default() };
        timer.at = (!first.is_zero()).then(|| self.rings_at(call, &timer, first));
        self.process(call).timers.insert(number, timer);
    }

    fn create_timer(&mut self, call: &Call) -> Result<Action, Fault> {
        let [clock, event, place, ..] = call.args;
        let memory = call.memory();
        let timers = &self.process(call).timers;
        let number = (0..DESCRIPTORS).find(|number| !timers.contains_key(number)).ok_or(Errno::EAGAIN)?;
        let mut timer = Timer { clock: clock as i32, signal: libc::SIGALRM, value: number as u64, ..Timer::default() };
        if event != 0 {
            timer.value = memory.word(event)?;
            timer.signal = memory.half(event + 8)? as i32;
            match memory.half(event + 12)? as i32 {
                libc::SIGEV_NONE => timer.signal = 0,
                libc::SIGEV_THREAD_ID => timer.thread = Some(memory.half(event + 16)? as i32),
                _ => {}
            }
        }
        memory.write(place, &number.to_le_bytes())?;
        self.process(call).timers.insert(number, timer);
        Ok(Action::Answer(0))
    }

    /// What the time is by which a timer of the caller rings.
    fn time_of(&mut self, call: &Call, timer: &Timer) -> Duration {
        let clock = &self.node(call).clock;
        if timer.of_processor() { clock.read(libc::CLOCK_PROCESS_CPUTIME_ID) } else { clock.since_start() }
    }

    fn rings_at(&mut self, call: &Call, timer: &Timer, wait: Duration) -> Duration {
        self.time.record_timeout(wait);
        self.time_of(call, timer).saturating_add(wait).saturating_add(LATE)
    }

    /// How often programs have set a timer, or bounded a wait, to each multiple of half a second up to thirty: such times are what people
    /// write into configurations.
    pub fn timers_set(&self) -> BTreeMap<Duration, u64> {
        self.time.timeout_counts().clone()
    }

    fn left(&mut self, call: &Call, number: i32) -> Duration {
        let Some(timer) = self.process(call).timers.get(&number).copied() else { return Duration::ZERO };
        let now = self.time_of(call, &timer);
        timer.at.map_or(Duration::ZERO, |at| at.saturating_sub(now).max(Duration::from_micros(1)))
    }

    fn tell(&mut self, call: &Call, number: i32, at: u64, write: Write) -> Result<Action, Fault> {
        if at != 0 {
            let every = self.process(call).timers.get(&number).map_or(Duration::ZERO, |timer| timer.every);
            write(call.memory(), at, every)?;
            write(call.memory(), at + 16, self.left(call, number))?;
        }
        Ok(Action::Answer(0))
    }

    fn set(&mut self, call: &Call, number: i32) -> Result<Action, Fault> {
        let [_, flags, new, old, ..] = call.args;
        let mut timer = *self.process(call).timers.get(&number).ok_or(Errno::EINVAL)?;
        self.tell(call, number, old, Memory::write_timespec)?;
        let (every, first) = (call.memory().timespec(new)?, call.memory().timespec(new + 16)?);
        let absolute = flags & libc::TIMER_ABSTIME as u64 != 0;
        let wait = match absolute {
            false => first,
            true if timer.of_processor() => first.saturating_sub(self.time_of(call, &timer)),
            true => self.node(call).clock.until(timer.clock, first),
        };
        timer.every = every;
        timer.at = (!first.is_zero()).then(|| self.rings_at(call, &timer, wait));
        timer.wall = timer.at.and(absolute.then_some(first)).filter(|_| is_wall(timer.clock));
        self.process(call).timers.insert(number, timer);
        Ok(Action::Answer(0))
    }

    /// When the next one rings on a node that isn't paused.
    pub(crate) fn next_alarm(&self) -> Option<Duration> {
        let running = self.tasks.processes.values().filter(|process| !self.nodes[process.node.0].paused);
        let timers = running.flat_map(|process| process.timers.values());
        timers.filter(|timer| !timer.of_processor()).filter_map(|timer| timer.at).min()
    }

    /// Rings all that are due.
    pub(crate) fn ring_alarms(&mut self) {
        let now = self.time.now();
        let mut due: Vec<(Duration, ProcessId, i32)> = Vec::new();
        for (&id, process) in self.tasks.processes.iter().filter(|(_, process)| !self.nodes[process.node.0].paused) {
            for (&number, timer) in process.timers.iter().filter(|(_, timer)| !timer.of_processor()) {
                due.extend(timer.at.filter(|&at| at <= now).map(|at| (at, id, number)));
            }
        }
        due.sort_unstable();
        for (_, id, number) in due {
            self.ring(id, number, now);
        }
    }

    /// Rings those that wait until a process has used the processor for so long.
    pub(crate) fn ring_by_use(&mut self, id: ProcessId) {
        let Some(process) = self.tasks.processes.get(&id).filter(|process| !process.timers.is_empty()) else { return };
        let used = process.used;
        let timers = process.timers.iter().filter(|(_, timer)| timer.of_processor());
        let due: Vec<i32> =
            timers.filter(|(_, timer)| timer.at.is_some_and(|at| at <= used)).map(|(&number, _)| number).collect();
        for number in due {
            self.ring(id, number, used);
        }
    }

    fn ring(&mut self, id: ProcessId, number: i32, now: Duration) {
        let process = self.tasks.processes.get_mut(&id).expect("no thread has run since the timer was listed");
        let timer = process.timers.get_mut(&number).expect("no thread has run since the timer was listed");
        // One that nobody could take in time has rung several times.
        let (due, every) = (timer.at.unwrap_or(now), timer.every.max(LATE));
        let rings =
            if timer.every.is_zero() { 1 } else { 1 + (now.saturating_sub(due).as_nanos() / every.as_nanos()) as u32 };
        timer.at = (!timer.every.is_zero()).then(|| due.saturating_add(every.saturating_mul(rings)));
        timer.wall = None;
        let timer = *timer;
        if timer.signal != 0 {
            self.send_ring(id, number, rings as i32);
        }
        self.raise_count(id, number, u64::from(rings));
    }

    /// Makes the descriptor of a timer ready.
    fn raise_count(&mut self, id: ProcessId, number: i32, rings: u64) {
        let process = &self.tasks.processes[&id];
        if let Some(EventFile { copy, .. }) = process.event_files.get(&(number - DESCRIPTORS)) {
            // It fails when the program has not read for 2^64 rings.
            let _ = nix::unistd::write(copy, &rings.to_le_bytes());
            self.nodes[process.node.0].may_be_ready = true;
        }
    }

    /// Sends the signal of a timer, unless the last one still waits to be taken: then that one counts this.
    fn send_ring(&mut self, id: ProcessId, number: i32, rings: i32) {
        let process = self.tasks.processes.get_mut(&id).expect("no thread has run since the timer was listed");
        let timer = process.timers.get_mut(&number).expect("no thread has run since the timer was listed");
        if let Some(overruns) = timer.untaken.as_mut().filter(|_| number >= 0) {
            *overruns = overruns.saturating_add(rings);
            return;
        }
        timer.untaken = Some(rings - 1);
        let timer = *timer;
        if ALARMS.contains(&number) {
            sys::signal(process.pid, timer.signal);
        } else {
            let thread =
                timer.thread.and_then(|thread| self.tasks.host_tid(self.tasks.processes[&id].node, thread).ok());
            sys::queue(self.tasks.processes[&id].pid, thread, &Siginfo::of_timer(timer.signal, number, timer.value));
        }
        self.signals.mark(id);
    }

    /// A program takes the signal of a timer. Says how often the timer rang meanwhile.
    pub(crate) fn timer_signal_taken(&mut self, process: ProcessId, number: i32) -> i32 {
        let timers = self.tasks.processes.get_mut(&process).map(|process| &mut process.timers);
        let Some(timer) = timers.and_then(|timers| timers.get_mut(&number)) else { return 0 };
        timer.overruns = timer.untaken.take().unwrap_or_default();
        timer.overruns
    }

    /// The wall clock of a node was set: what waits until a point on it follows.
    pub(crate) fn follow_clock(&mut self, node: NodeId) {
        let moved: Vec<_> = self.tasks.node_threads(node).filter_map(|(id, thread)| Some((id, thread.wall?))).collect();
        for (id, wall) in moved {
            let at = self.nodes[node.0].clock.at(libc::CLOCK_REALTIME, wall) + LATE;
            let before = self.thread(id).deadline.replace(at);
            self.wait_queues.move_deadline(id, before, at);
        }
        let clock = &self.nodes[node.0].clock;
        let mut cancelled = Vec::new();
        for (&id, process) in self.tasks.processes.iter_mut().filter(|(_, process)| process.node == node) {
            for (&number, timer) in &mut process.timers {
                if let Some(wall) = timer.wall {
                    timer.at = Some(clock.at(libc::CLOCK_REALTIME, wall) + LATE);
                }
                if timer.cancels {
                    timer.cancelled = true;
                    cancelled.push((id, number));
                }
            }
        }
        for (id, number) in cancelled {
            self.raise_count(id, number, 1);
        }
    }

    /// Whether the timer behind a descriptor was cancelled since its clock was set: the next read says so, once.
    pub(crate) fn take_cancelled(&mut self, process: ProcessId, home: i32) -> bool {
        let timer =
            self.tasks.processes.get_mut(&process).and_then(|process| process.timers.get_mut(&(DESCRIPTORS + home)));
        timer.is_some_and(|timer| std::mem::take(&mut timer.cancelled))
    }
}

type Write = fn(Memory, u64, Duration) -> Result<(), Errno>;
