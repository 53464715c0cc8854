//! One thread's turn: it runs from system call to system call until it waits.

use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use crate::engine::Engine;
use crate::engine::clock::{READS_PER_MICROSECOND, nanoseconds};
use crate::engine::direct::is_in_stub;
use crate::engine::processor::{self, Registers};
use crate::engine::spinning::Led;
use crate::engine::sys::{self, Stop, Until};
use crate::engine::tasks::{Next, Thread, ThreadId, Wait};
use crate::error::Error;
use crate::program::NodeId;

/// A turn ends after so many calls: threads that spin until another has run would else wait for ever.
const CALLS: u32 = 100;

/// After so many calls of a node in one moment, or when so much time passed in one turn, each further one waits until the next: who spins
/// until it is later would else do so for ever, and others would not run meanwhile.
pub(super) const CALLS_AT_ONCE: u32 = 1000;
pub(super) const MOMENT: Duration = Duration::from_millis(1);

impl Engine {
    /// Lets a thread run, and counts the time that passed on its node as its own use of the processor.
    pub(crate) fn turn(&mut self, id: ThreadId) -> Result<(), Error> {
        let Thread { node, process, used, .. } = self.tasks.threads[&id];
        let mut stop = None;
        if let Some(spin) = self.thread(id).spin.take() {
            match self.look_at_spin(id, spin)? {
                Led::Waits => return Ok(()),
                Led::Stopped(tid, why) => stop = Some((tid, why)),
                Led::On => {}
            }
        }
        let at = &mut self.nodes[node.0];
        (at.may_be_ready, at.ran) = (true, true);
        at.clock.set(self.time.now());
        at.clock.set_used(self.tasks.processes[&process].used, used);
        let began = at.clock.since_start();
        self.time.turn_began = began;
        let turned = self.take_turn(id, stop);
        let passed = self.nodes[node.0].clock.since_start().saturating_sub(began);
        self.tasks.charge_cpu_time(process, id, passed);
        self.ring_by_use(process);
        turned
    }

    /// The time that a node's programs see, and how much of it passed in this turn.
    pub(super) fn passed(&self, node: NodeId) -> (Duration, Duration) {
        let shown = self.nodes[node.0].clock.since_start();
        (shown, shown.saturating_sub(self.time.turn_began))
    }

    /// Until the thread waits. It may have stopped already.
    fn take_turn(&mut self, id: ThreadId, stop: Option<(Pid, Stop)>) -> Result<(), Error> {
        let mut seen = stop;
        self.confirm_approval(id);
        if matches!(self.tasks.threads[&id].next, Next::HandleAgain) {
            let thread = self.thread(id);
            thread.next = Next::Resume;
            let entry = thread.entry;
            let goes_on = self.calls(id, entry)?;
            let thread = self.thread(id);
            if !matches!(thread.wait, Some(Wait::HeldBack)) {
                thread.waited_until = None;
                if !goes_on && std::mem::take(&mut thread.has_signal) {
                    let process = thread.process;
                    self.signals.mark(process);
                }
            }
            if !goes_on {
                return Ok(());
            }
        }
        self.watchdog.runs(self.tasks.processes[&self.tasks.threads[&id].process].pid);
        let mut calls = 0;
        if seen.is_none() {
            self.go_on(id, calls)?;
        }
        loop {
            let (tid, stop) = match seen.take() {
                Some(stop) => stop,
                None => sys::wait(self.tasks.waitpid_target(id)).map_err(Error::system("waiting for a program"))?,
            };
            if stop == Stop::Signal(libc::SIGSTOP) && tid == self.tasks.threads[&id].tid {
                let Some(silent_for) = self.watchdog.stopped(false).filter(|_| self.may_inspect(id)) else {
                    self.run_thread(id, 0)?;
                    continue;
                };
                calls += self.count_direct(id);
                match self.look_at_silence(id, silent_for)? {
                    Led::Stopped(tid, stop) => seen = Some((tid, stop)),
                    Led::Waits => return Ok(()),
                    Led::On => self.go_on(id, calls)?,
                }
                continue;
            }
            calls += self.count_direct(id);
            let by_itself = match stop {
                Stop::Signal(libc::SIGSTOP) => false,
                // At a breakpoint, unless it stops at each instruction.
                Stop::Signal(libc::SIGTRAP) => self.is_followed(id),
                _ => true,
            };
            let was_asked = self.watchdog.stopped(by_itself).is_some();
            let Some(stopped) = self.tasks.id_of(tid) else {
                self.tasks.record_early_stop(tid);
                continue;
            };
            let stopped = if matches!(stop, Stop::Event(libc::PTRACE_EVENT_EXEC)) && stopped != id {
                self.take_over(id, stopped);
                id
            } else {
                stopped
            };
            if stop == Stop::Signal(libc::SIGTRAP)
                && stopped == id
                && let Some(spin) = self.known_spin(id)?
            {
                match self.look_at_spin(id, spin)? {
                    Led::Stopped(tid, stop) => seen = Some((tid, stop)),
                    Led::Waits => return Ok(()),
                    Led::On => self.go_on(id, calls)?,
                }
                continue;
            }
            if matches!(stop, Stop::Ended(_)) && self.tasks.is_killed_by_exec(id, stopped) {
                self.bury(stopped);
                continue;
            }
            // Only a thread that is being killed stops out of turn.
            if stopped != id && !matches!(stop, Stop::Ended(_)) {
                continue;
            }
            if was_asked && stop == Stop::Event(libc::PTRACE_EVENT_SECCOMP) {
                seen = self.call_undisturbed(id)?;
                continue;
            }
            calls += u32::from(stop == Stop::Event(libc::PTRACE_EVENT_SECCOMP));
            if !self.see_to(id, stopped, stop, calls)? {
                return Ok(());
            }
            if stopped == id {
                self.go_on(id, calls)?;
            }
        }
    }

    /// A thread calls the system just when the watchdog asks it to stop: the signal for that is still to come, and would interrupt the call.
    /// So it comes first, and the thread makes the call once more. Says where it stops then.
    fn call_undisturbed(&mut self, id: ThreadId) -> Result<Option<(Pid, Stop)>, Error> {
        let tid = self.tasks.threads[&id].tid;
        if let Some(entry) = registers(tid)? {
            survives(ptrace::setregs(tid, processor::again(&entry)))?;
        }
        loop {
            survives(sys::run(tid, Until::Stop, 0))?;
            match sys::wait(self.tasks.waitpid_target(id)).map_err(Error::system("waiting for a program"))? {
                (of, Stop::Signal(libc::SIGSTOP)) if of == tid => {}
                stopped => return Ok(Some(stopped)),
            }
        }
    }

    /// Sees to what a thread stopped for in this turn, and says whether the turn goes on.
    fn see_to(&mut self, id: ThreadId, stopped: ThreadId, stop: Stop, calls: u32) -> Result<bool, Error> {
        Ok(match stop {
            Stop::Ended(exit) => {
                self.ended(stopped, exit)?;
                stopped != id && self.tasks.threads.contains_key(&id)
            }
            Stop::Event(libc::PTRACE_EVENT_SECCOMP) => {
                if calls == CALLS {
                    self.lets_others_run(id);
                }
                // What the engine has changed of a call holds only until another thread runs.
                self.called(id)? && (calls < CALLS || self.tasks.threads[&id].after.is_some())
            }
            Stop::CallEnds if std::mem::take(&mut self.thread(id).in_long_call) => true,
            Stop::CallEnds => {
                self.call_ended(id)?;
                // Who takes a signal runs before others.
                !self.signals.has_marked() && self.tasks.threads.get(&id).is_some_and(|thread| thread.wait.is_none())
            }
            Stop::Event(event) => self.happened(id, event)?,
            Stop::Signal(signal) => {
                let trapped = if signal == libc::SIGTRAP { self.trapped(id)? } else { None };
                if trapped.is_none() {
                    self.signal_came(id, signal)?;
                }
                trapped.unwrap_or_else(|| self.tasks.threads[&id].wait.is_none())
            }
        })
    }

    /// Returns whether the engine can single-step an interrupted thread without changing the run.
    ///
    /// `interleave` counts each instruction of a followed thread, and a stub for direct calls may be halfway through updating its counters.
    fn may_inspect(&self, id: ThreadId) -> bool {
        !self.is_followed(id)
            && ptrace::getregs(self.tasks.threads[&id].tid).is_ok_and(|registers| !is_in_stub(registers.rip))
    }

    /// How many calls the thread made without a stop since it went on.
    fn count_direct(&mut self, id: ThreadId) -> u32 {
        let node = self.tasks.threads[&id].node;
        let calls = self.take_direct(id);
        if calls > 0 {
            self.nodes[node.0].calls += calls;
            self.thread(id).looks = 0;
        }
        calls
    }

    /// Lets the thread run from where it stands. It has called the system so often in this turn.
    fn go_on(&mut self, id: ThreadId, calls: u32) -> Result<(), Error> {
        let thread = self.thread(id);
        let (tid, signal) = (thread.tid, std::mem::take(&mut thread.signal));
        (thread.approval, thread.has_signal) = (None, false);
        thread.in_long_call &= matches!(thread.next, Next::Resume) && thread.after.is_none();
        let answer = match std::mem::replace(&mut thread.next, Next::Resume) {
            Next::Answer(value) => Some(value),
            Next::Interrupted(restart) => {
                thread.restart = Some(restart);
                Some(-(Errno::EINTR as i64))
            }
            Next::Resume | Next::HandleAgain => None,
        };
        if let Some(value) = answer {
            thread.after = None;
            let registers = processor::answered(&thread.entry, value);
            survives(ptrace::setregs(tid, registers))?;
        }
        if !self.tasks.processes[&self.tasks.threads[&id].process].spins.is_empty() {
            self.watch_spins(id)?;
        }
        let node = self.tasks.threads[&id].node;
        let most = (CALLS - 1).saturating_sub(calls).min(CALLS_AT_ONCE.saturating_sub(self.nodes[node.0].calls));
        self.grant(id, most, self.time.turn_began + MOMENT);
        self.run_thread(id, signal)
    }

    /// Resumes a thread with this signal, or with none if it is 0.
    fn run_thread(&mut self, id: ThreadId, signal: i32) -> Result<(), Error> {
        let thread = &self.tasks.threads[&id];
        let until = if thread.after.is_some() || thread.in_long_call {
            Until::CallEnds
        } else if self.is_followed(id) {
            Until::Step
        } else {
            Until::Stop
        };
        self.watchdog.goes_on(thread.tid, until != Until::CallEnds);
        survives(sys::run(thread.tid, until, signal))
    }

    /// A signal arrives, or the program read the time stamp counter, which is made to fail.
    fn signal_came(&mut self, id: ThreadId, signal: i32) -> Result<(), Error> {
        let thread = &self.tasks.threads[&id];
        let tid = thread.tid;
        if signal == libc::SIGSEGV {
            let Some(registers) = registers(tid)? else { return Ok(()) };
            let clock = &self.nodes[thread.node.0].clock;
            // Each read that stops the program takes a microsecond: a loop that waits for a time would else stop 32 times as often.
            clock.pass(READS_PER_MICROSECOND);
            let counter = nanoseconds(clock.read(libc::CLOCK_MONOTONIC));
            let read = crate::engine::memory::Memory(tid).read::<3>(registers.rip);
            if let Some(after) =
                read.ok().and_then(|instruction| processor::counter_read(&registers, instruction, counter))
            {
                // Who reads it in a loop waits for time to pass.
                let (shown, passed) = self.passed(self.tasks.threads[&id].node);
                if passed >= MOMENT {
                    self.hold(id, Wait::Spin, Some(shown));
                }
                return survives(ptrace::setregs(tid, after));
            }
        }
        self.thread(id).signal = self.take_signal(id, signal)?;
        Ok(())
    }
}

/// None if the thread was killed: the next wait says so.
pub(super) fn registers(tid: Pid) -> Result<Option<Registers>, Error> {
    match ptrace::getregs(tid) {
        Err(Errno::ESRCH) => Ok(None),
        registers => registers.map(Some).map_err(Error::system("reading registers")),
    }
}

/// A thread that was killed is no failure: the next wait says so.
pub(crate) fn survives(result: Result<(), Errno>) -> Result<(), Error> {
    match result {
        Err(Errno::ESRCH) => Ok(()),
        result => result.map_err(Error::system("tracing a program")),
    }
}

/// The thread that a clone, fork or exec event is about.
pub(crate) fn newborn(tid: Pid) -> Result<Pid, Error> {
    Ok(Pid::from_raw(ptrace::getevent(tid).map_err(Error::system("reading a ptrace event"))? as i32))
}
