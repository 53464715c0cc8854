//! Clocks that are read by a system call, and sleep.

use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::clock::is_wall;
use crate::engine::tasks::Wait;

/// Every timer fires this late, as real ones do: Ruby waits again, for ever, when it is woken exactly at its deadline.
pub(crate) const LATE: Duration = Duration::from_micros(1);

impl Engine {
    pub(crate) fn handle_time(&mut self, call: &Call) -> Result<Action, Fault> {
        let memory = call.memory();
        let [first, second, third, ..] = call.args;
        match call.number {
            S::clock_gettime => {
                let shown = self.read_clock(call, first as i32)?;
                memory.write_timespec(second, shown)?;
            }
            S::gettimeofday => {
                let shown = self.node(call).clock.read(libc::CLOCK_REALTIME);
                if first != 0 {
                    memory.write_timeval(first, shown)?;
                }
            }
            S::time => {
                let seconds = self.node(call).clock.read(libc::CLOCK_REALTIME).as_secs();
                if first != 0 {
                    memory.write_words(first, &[seconds])?;
                }
                return Ok(Action::Answer(seconds as i64));
            }
            S::clock_getres if second != 0 => memory.write_timespec(second, Duration::from_nanos(1))?,
            S::clock_getres => {}
            S::times => {
                if first != 0 {
                    // in user mode, in the kernel, and the same of children
                    let own = self.node(call).clock.read(libc::CLOCK_PROCESS_CPUTIME_ID);
                    let of_children = self.process(call).used_by_children;
                    memory.write_words(first, &[ticks(own), 0, ticks(of_children), 0])?;
                }
                let shown = self.node(call).clock.read(libc::CLOCK_MONOTONIC);
                return Ok(Action::Answer(ticks(shown) as i64));
            }
            S::getrusage => {
                let used = match first as i32 {
                    libc::RUSAGE_CHILDREN => self.process(call).used_by_children,
                    libc::RUSAGE_THREAD => self.node(call).clock.read(libc::CLOCK_THREAD_CPUTIME_ID),
                    _ => self.node(call).clock.read(libc::CLOCK_PROCESS_CPUTIME_ID),
                };
                memory.write_words(second, &usage(used))?;
            }
            S::nanosleep => return Ok(self.sleep(call, memory.timespec(first)?)),
            S::clock_nanosleep => {
                let time = memory.timespec(third)?;
                let absolute = second & libc::TIMER_ABSTIME as u64 != 0;
                let time = if absolute { self.wait_until(call, first as i32, time) } else { time };
                return Ok(self.sleep(call, time));
            }
            // Only whoever runs the cluster sets its clocks.
            _ => return Err(Errno::EPERM.into()),
        }
        Ok(Action::Answer(0))
    }

    /// What a clock shows. That of another process or thread has a negative number: see `clock_getcpuclockid`.
    fn read_clock(&mut self, call: &Call, clock: i32) -> Result<Duration, Errno> {
        const OF_A_THREAD: i32 = 4;
        let number = !(clock >> 3);
        if clock >= 0 || number == 0 {
            let own =
                if clock & OF_A_THREAD == 0 { libc::CLOCK_PROCESS_CPUTIME_ID } else { libc::CLOCK_THREAD_CPUTIME_ID };
            return Ok(self.node(call).clock.read(if clock < 0 { own } else { clock }));
        }
        let thread = self.tasks.node_threads(call.node).find(|(_, thread)| thread.number == number);
        let (id, thread) = thread.ok_or(Errno::EINVAL)?;
        if id == call.thread || clock & OF_A_THREAD == 0 && thread.process == call.process {
            return self.read_clock(call, !0 << 3 | clock & 7);
        }
        Ok(if clock & OF_A_THREAD == 0 { self.tasks.processes[&thread.process].used } else { thread.used })
    }

    /// How long the caller waits until this clock shows `time`. If that tells the date, the wait ends when it is set to a later one.
    pub(crate) fn wait_until(&mut self, call: &Call, clock: i32, time: Duration) -> Duration {
        if is_wall(clock) {
            self.thread(call.thread).wall = Some(time);
        }
        self.node(call).clock.until(clock, time)
    }

    fn sleep(&self, call: &Call, time: Duration) -> Action {
        Action::Wait(Wait::Sleep, Some(self.deadline(call, time)))
    }

    /// When a time-out is over that begins now, by the clock that the program reads.
    pub(crate) fn deadline(&self, call: &Call, time: Duration) -> Duration {
        self.nodes[call.node.0].clock.since_start().saturating_add(time).saturating_add(LATE)
    }
}

/// The unit of `times` and of `/proc`: 10 ms.
pub(crate) fn ticks(time: Duration) -> u64 {
    time.as_millis() as u64 / 10
}

/// An `rusage` of this processor time. All else is that of no run.
pub(crate) fn usage(used: Duration) -> [u64; 18] {
    let mut words = [0; 18];
    (words[0], words[1]) = (used.as_secs(), u64::from(used.subsec_micros()));
    words
}
