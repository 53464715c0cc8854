//! Handles the system calls that read a clock or sleep.

use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::clock::is_wall_clock;
use crate::engine::{Action, Call, CallResult, Engine, Wait};

/// The delay that is added to every timer, since real timers also fire late. Ruby waits again, forever, if it is woken
/// exactly at its deadline.
pub(crate) const TIMER_SLACK: Duration = Duration::from_micros(1);

impl Engine {
    pub(crate) fn handle_time(&mut self, call: &Call) -> CallResult {
        let memory = call.memory();
        let [arg0, arg1, arg2, ..] = call.args;
        match call.number {
            S::clock_gettime => {
                let now = self.read_clock(call, arg0 as i32)?;
                memory.write_timespec(arg1, now)?;
            }
            S::gettimeofday => {
                let now = self.node(call).clock.read(libc::CLOCK_REALTIME);
                if arg0 != 0 {
                    memory.write_timeval(arg0, now)?;
                }
            }
            S::time => {
                let seconds = self.node(call).clock.read(libc::CLOCK_REALTIME).as_secs();
                if arg0 != 0 {
                    memory.write_words(arg0, &[seconds])?;
                }
                return Ok(Action::Return(seconds as i64));
            }
            S::clock_getres if arg1 != 0 => memory.write_timespec(arg1, Duration::from_nanos(1))?,
            S::clock_getres => {}
            S::times => {
                if arg0 != 0 {
                    // The fields of `tms` are the user time, the system time, and the same two values for children.
                    let cpu_time = self.node(call).clock.read(libc::CLOCK_PROCESS_CPUTIME_ID);
                    let children_cpu_time = self.process(call).children_cpu_time;
                    memory.write_words(arg0, &[to_clock_ticks(cpu_time), 0, to_clock_ticks(children_cpu_time), 0])?;
                }
                let now = self.node(call).clock.read(libc::CLOCK_MONOTONIC);
                return Ok(Action::Return(to_clock_ticks(now) as i64));
            }
            S::getrusage => {
                let usage_time = match arg0 as i32 {
                    libc::RUSAGE_CHILDREN => self.process(call).children_cpu_time,
                    libc::RUSAGE_THREAD => self.node(call).clock.read(libc::CLOCK_THREAD_CPUTIME_ID),
                    _ => self.node(call).clock.read(libc::CLOCK_PROCESS_CPUTIME_ID),
                };
                memory.write_words(arg1, &encode_rusage(usage_time))?;
            }
            S::nanosleep => return Ok(self.sleep(call, memory.read_timespec(arg0)?)),
            S::clock_nanosleep => {
                let time = memory.read_timespec(arg2)?;
                let is_absolute = arg1 & libc::TIMER_ABSTIME as u64 != 0;
                let time = if is_absolute { self.absolute_to_relative_timeout(call, arg0 as i32, time) } else { time };
                return Ok(self.sleep(call, time));
            }
            // Only the engine's caller may set the clocks.
            _ => return Err(Errno::EPERM.into()),
        }
        Ok(Action::Return(0))
    }

    /// Reads a clock. A negative ID refers to the CPU-time clock of a specific process or thread. See
    /// `clock_getcpuclockid(3)`.
    fn read_clock(&mut self, call: &Call, clockid: i32) -> Result<Duration, Errno> {
        const CPUCLOCK_PERTHREAD: i32 = 4;
        let virtual_id = !(clockid >> 3);
        if clockid >= 0 || virtual_id == 0 {
            let caller_clock = if clockid & CPUCLOCK_PERTHREAD == 0 {
                libc::CLOCK_PROCESS_CPUTIME_ID
            } else {
                libc::CLOCK_THREAD_CPUTIME_ID
            };
            return Ok(self.node(call).clock.read(if clockid < 0 { caller_clock } else { clockid }));
        }
        let thread = self.tasks.node_threads(call.node).find(|(_, thread)| thread.virtual_tid == virtual_id);
        let (id, thread) = thread.ok_or(Errno::EINVAL)?;
        if id == call.thread || clockid & CPUCLOCK_PERTHREAD == 0 && thread.process == call.process {
            return self.read_clock(call, !0 << 3 | clockid & 7);
        }
        Ok(if clockid & CPUCLOCK_PERTHREAD == 0 { self.tasks[thread.process].cpu_time } else { thread.cpu_time })
    }

    /// Returns the time remaining until `clock_id` reaches `absolute_time`. For a wall clock, also records the
    /// deadline, so that the wait ends if the clock is set past it.
    pub(crate) fn absolute_to_relative_timeout(
        &mut self,
        call: &Call,
        clock_id: i32,
        absolute_time: Duration,
    ) -> Duration {
        if is_wall_clock(clock_id) {
            self.thread(call.thread).wall_deadline = Some(absolute_time);
        }
        self.node(call).clock.time_until(clock_id, absolute_time)
    }

    fn sleep(&self, call: &Call, duration: Duration) -> Action {
        Action::Wait(Wait::Sleep, Some(self.deadline_after(call, duration)))
    }

    /// Returns the deadline of a timeout that starts now, according to the node's clock.
    pub(crate) fn deadline_after(&self, call: &Call, timeout: Duration) -> Duration {
        self.nodes[call.node.0].clock.time_since_run_start().saturating_add(timeout).saturating_add(TIMER_SLACK)
    }
}

/// Converts a duration to clock ticks of 10 ms, the unit of `times` and `/proc`.
pub(crate) fn to_clock_ticks(time: Duration) -> u64 {
    time.as_millis() as u64 / 10
}

/// Returns a `struct rusage` with this user CPU time. All other fields are zero.
pub(crate) fn encode_rusage(cpu_time: Duration) -> [u64; 18] {
    let mut fields = [0; 18];
    (fields[0], fields[1]) = (cpu_time.as_secs(), u64::from(cpu_time.subsec_micros()));
    fields
}
