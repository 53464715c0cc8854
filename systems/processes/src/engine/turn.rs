//! Runs one thread's turn (its time slice). The thread runs from one system call to the next until it blocks or is
//! preempted.

use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use crate::engine::clock::{READS_PER_MICROSECOND, to_nanos};
use crate::engine::direct_calls::is_in_stub;
use crate::engine::spin_detection::StepOutcome;
use crate::engine::sys::{self, ResumeMode, StopReason};
use crate::engine::{Engine, Memory, Registers, ResumeAction, Thread, ThreadId, Wait, arch};
use crate::{Error, NodeId};

/// The maximum number of system calls in one turn. Without this limit, a thread that polls for another thread's
/// progress would run forever.
const MAX_CALLS_PER_TURN: u32 = 100;

/// The maximum number of system calls that a node makes in one instant of simulated time. Further calls wait for the
/// next instant. Without this limit, a thread that polls until a later time would run forever and starve the other
/// threads.
pub(super) const MAX_CALLS_PER_INSTANT: u32 = 1000;
/// The maximum simulated time that may pass in one turn before the thread's next system call has to wait.
pub(super) const TIME_SLICE: Duration = Duration::from_millis(1);

impl Engine {
    /// Runs a thread for one turn, and charges the time that passed on its node to the thread as CPU time.
    pub(crate) fn run_turn(&mut self, id: ThreadId) -> Result<(), Error> {
        let Thread { node, process, cpu_time: thread_cpu_time, .. } = self.tasks[id];
        let mut stop = None;
        if let Some(spin_loop) = self.thread(id).spin_loop.take() {
            match self.recheck_spin_loop(id, spin_loop)? {
                StepOutcome::Suspended => return Ok(()),
                StepOutcome::Stopped(tid, reason) => stop = Some((tid, reason)),
                StepOutcome::Continue => {}
            }
        }
        let node_state = &mut self.nodes[node.0];
        (node_state.needs_readiness_check, node_state.has_run) = (true, true);
        node_state.clock.advance_to(self.time.now());
        node_state.clock.set_cpu_times(self.tasks[process].cpu_time, thread_cpu_time);
        let turn_start = node_state.clock.time_since_run_start();
        self.time.turn_start = turn_start;
        let result = self.run_until_blocked(id, stop);
        let elapsed = self.nodes[node.0].clock.time_since_run_start().saturating_sub(turn_start);
        self.tasks.charge_cpu_time(process, id, elapsed);
        self.fire_cpu_timers(process);
        result
    }

    /// Returns the current time on a node, and the time that has elapsed in this turn.
    pub(super) fn node_time_and_elapsed(&self, node: NodeId) -> (Duration, Duration) {
        let now = self.nodes[node.0].clock.time_since_run_start();
        (now, now.saturating_sub(self.time.turn_start))
    }

    /// Runs a thread until its turn ends. `pending_stop` has already been observed and must be handled first.
    fn run_until_blocked(&mut self, id: ThreadId, mut pending_stop: Option<(Pid, StopReason)>) -> Result<(), Error> {
        self.confirm_approval(id);
        if matches!(self.tasks[id].resume_action, ResumeAction::HandleAgain) {
            let thread = self.thread(id);
            thread.resume_action = ResumeAction::Resume;
            let entry_registers = thread.entry_registers;
            let can_continue = self.handle_syscall_with_registers(id, entry_registers)?;
            let thread = self.thread(id);
            if !matches!(thread.wait, Some(Wait::Throttled)) {
                thread.previous_deadline = None;
                if !can_continue && std::mem::take(&mut thread.has_signal) {
                    let process = thread.process;
                    self.signals.mark_maybe_pending(process);
                }
            }
            if !can_continue {
                return Ok(());
            }
        }
        self.watchdog.set_running_process(self.tasks[self.tasks[id].process].pid);
        let mut call_count = 0;
        if pending_stop.is_none() {
            self.resume_thread(id, call_count)?;
        }
        loop {
            let (tid, stop) = match pending_stop.take() {
                Some(stop) => stop,
                None => self.wait_for_stop(id)?,
            };
            if stop == StopReason::Signal(libc::SIGSTOP) && tid == self.tasks[id].tid {
                let Some(time_since_syscall) = self.watchdog.record_stop(false).filter(|_| self.can_inspect_thread(id))
                else {
                    self.run_thread(id, 0)?;
                    continue;
                };
                call_count += self.count_direct_calls(id);
                match self.detect_spin_loop(id, time_since_syscall)? {
                    StepOutcome::Stopped(tid, stop) => pending_stop = Some((tid, stop)),
                    StepOutcome::Suspended => return Ok(()),
                    StepOutcome::Continue => self.resume_thread(id, call_count)?,
                }
                continue;
            }
            call_count += self.count_direct_calls(id);
            let is_own_stop = match stop {
                StopReason::Signal(libc::SIGSTOP) => false,
                // The trap is a breakpoint, unless the thread is being single-stepped.
                StopReason::Signal(libc::SIGTRAP) => self.is_single_stepping(id),
                _ => true,
            };
            let interrupt_pending = self.watchdog.record_stop(is_own_stop).is_some();
            let Some(stopped_id) = self.tasks.id_by_tid(tid) else {
                self.tasks.early_stops.insert(tid);
                continue;
            };
            let stopped_id = if matches!(stop, StopReason::Event(libc::PTRACE_EVENT_EXEC)) && stopped_id != id {
                self.replace_leader(id, stopped_id);
                id
            } else {
                stopped_id
            };
            if stop == StopReason::Signal(libc::SIGTRAP)
                && stopped_id == id
                && let Some(spin_loop) = self.known_spin_loop(id)?
            {
                match self.recheck_spin_loop(id, spin_loop)? {
                    StepOutcome::Stopped(tid, stop) => pending_stop = Some((tid, stop)),
                    StepOutcome::Suspended => return Ok(()),
                    StepOutcome::Continue => self.resume_thread(id, call_count)?,
                }
                continue;
            }
            if matches!(stop, StopReason::Exited(_)) && self.tasks.is_killed_by_exec(id, stopped_id) {
                self.remove_exited_thread(stopped_id);
                continue;
            }
            // Only a thread that is being killed stops out of turn.
            if stopped_id != id && !matches!(stop, StopReason::Exited(_)) {
                continue;
            }
            if interrupt_pending && stop == StopReason::Event(libc::PTRACE_EVENT_SECCOMP) {
                pending_stop = self.restart_call_after_interrupt(id)?;
                continue;
            }
            call_count += u32::from(stop == StopReason::Event(libc::PTRACE_EVENT_SECCOMP));
            self.log_before_stop(stopped_id, stop);
            let can_continue = self.handle_stop(id, stopped_id, stop, call_count)?;
            self.log_after_stop(stopped_id, stop);
            if !can_continue {
                return Ok(());
            }
            if stopped_id == id {
                self.resume_thread(id, call_count)?;
            }
        }
    }

    /// Handles a system call that raced with the watchdog's `SIGSTOP`. The signal is still pending and would interrupt
    /// the call, so this method lets the signal arrive first and makes the thread repeat the call. Returns the next
    /// stop.
    fn restart_call_after_interrupt(&mut self, id: ThreadId) -> Result<Option<(Pid, StopReason)>, Error> {
        let tid = self.tasks[id].tid;
        if let Some(entry_registers) = try_read_registers(tid)? {
            ignore_esrch(ptrace::setregs(tid, arch::repeat_syscall(&entry_registers)))?;
        }
        resume_past_interrupts(tid, ResumeMode::Continue, self.tasks.waitpid_target(id)).map(Some)
    }

    /// Handles a `ptrace` stop during the turn of thread `id`. Returns whether the turn continues.
    fn handle_stop(
        &mut self,
        id: ThreadId,
        stopped_id: ThreadId,
        stop: StopReason,
        call_count: u32,
    ) -> Result<bool, Error> {
        Ok(match stop {
            StopReason::Exited(exit) => {
                self.handle_thread_exit(stopped_id, exit)?;
                stopped_id != id && self.tasks.threads.contains_key(&id)
            }
            StopReason::Event(libc::PTRACE_EVENT_SECCOMP) => {
                if call_count == MAX_CALLS_PER_TURN {
                    self.deprioritize_thread(id);
                }
                // The engine's changes to a call are valid only until another thread runs, so the turn cannot end in
                // the middle of such a call.
                self.handle_syscall_entry(id)?
                    && (call_count < MAX_CALLS_PER_TURN || self.tasks[id].exit_action.is_some())
            }
            StopReason::SyscallExit if std::mem::take(&mut self.thread(id).in_long_call) => true,
            StopReason::SyscallExit => {
                self.handle_syscall_exit(id)?;
                // End the turn if a signal is pending, so that its recipient runs first.
                !self.signals.has_marked_processes()
                    && self.tasks.threads.get(&id).is_some_and(|thread| thread.wait.is_none())
            }
            StopReason::Event(event) => self.handle_ptrace_event(id, event)?,
            StopReason::Signal(signal) => {
                let trap_result = if signal == libc::SIGTRAP { self.handle_interleaving_trap(id)? } else { None };
                if trap_result.is_none() {
                    self.handle_signal_stop(id, signal)?;
                }
                trap_result.unwrap_or_else(|| self.tasks[id].wait.is_none())
            }
        })
    }

    /// Returns whether the engine can single-step an interrupted thread without changing the run.
    ///
    /// `interleave` counts each instruction of a thread that it single-steps, and a stub for direct calls may be
    /// halfway through updating its counters.
    fn can_inspect_thread(&self, id: ThreadId) -> bool {
        !self.is_single_stepping(id)
            && ptrace::getregs(self.tasks[id].tid).is_ok_and(|registers| !is_in_stub(registers.rip))
    }

    /// Returns the number of direct (untraced) system calls that the thread has made since it last resumed, and adds
    /// them to the node's count.
    fn count_direct_calls(&mut self, id: ThreadId) -> u32 {
        let node = self.tasks[id].node;
        let call_count = self.take_direct_call_count(id);
        if call_count > 0 {
            self.nodes[node.0].calls_this_instant += call_count;
            self.thread(id).spin_inspection_count = 0;
        }
        call_count
    }

    /// Applies the thread's pending result and signal, and resumes it. `call_count` is the number of system calls that
    /// it has made in this turn.
    fn resume_thread(&mut self, id: ThreadId, call_count: u32) -> Result<(), Error> {
        let thread = self.thread(id);
        let (tid, signal) = (thread.tid, std::mem::take(&mut thread.resume_signal));
        (thread.approval, thread.has_signal) = (None, false);
        thread.in_long_call &= matches!(thread.resume_action, ResumeAction::Resume) && thread.exit_action.is_none();
        let return_value = match std::mem::replace(&mut thread.resume_action, ResumeAction::Resume) {
            ResumeAction::Return(value) => Some(value),
            ResumeAction::Interrupted(restart_code) => {
                thread.restart_code = Some(restart_code);
                Some(-(Errno::EINTR as i64))
            }
            ResumeAction::Resume | ResumeAction::HandleAgain => None,
        };
        if let Some(value) = return_value {
            thread.exit_action = None;
            let registers = arch::skip_syscall(&thread.entry_registers, value);
            ignore_esrch(ptrace::setregs(tid, registers))?;
        }
        let Thread { node, process, .. } = self.tasks[id];
        if !self.tasks[process].spin_loops.is_empty() {
            self.set_spin_breakpoints(id)?;
        }
        let max_direct_calls = (MAX_CALLS_PER_TURN - 1)
            .saturating_sub(call_count)
            .min(MAX_CALLS_PER_INSTANT.saturating_sub(self.nodes[node.0].calls_this_instant));
        self.clock_polling.reads_at_resume = self.nodes[node.0].clock.read_count();
        self.grant_direct_calls(id, max_direct_calls, self.time.turn_start + TIME_SLICE);
        self.run_thread(id, signal)
    }

    /// Resumes a thread with this signal, or with none if it is 0.
    pub(super) fn run_thread(&mut self, id: ThreadId, signal: i32) -> Result<(), Error> {
        let thread = &self.tasks[id];
        let resume_mode = if thread.exit_action.is_some() || thread.in_long_call {
            ResumeMode::UntilSyscallExit
        } else if self.is_single_stepping(id) {
            ResumeMode::Step
        } else {
            ResumeMode::Continue
        };
        let (tid, resume_mode) = (thread.tid, self.arm_debugger(id, resume_mode));
        self.watchdog.record_resume(tid, resume_mode != ResumeMode::UntilSyscallExit);
        ignore_esrch(sys::resume(tid, self.logging_resume_mode(id, resume_mode), signal))
    }

    /// Handles a signal-delivery-stop. A `SIGSEGV` may instead be a trapped read of the time stamp counter, which this
    /// method emulates.
    fn handle_signal_stop(&mut self, id: ThreadId, signal: i32) -> Result<(), Error> {
        let Thread { tid, node, .. } = self.tasks[id];
        if signal == libc::SIGSEGV {
            let Some(registers) = try_read_registers(tid)? else { return Ok(()) };
            let clock = &self.nodes[node.0].clock;
            // Each trapped read costs one microsecond. Otherwise, a loop that waits for a certain time would trap 32
            // times as often.
            clock.charge_reads(READS_PER_MICROSECOND);
            let tsc_value = to_nanos(clock.read(libc::CLOCK_MONOTONIC));
            let instruction_bytes = Memory(tid).read::<3>(registers.rip);
            if let Some(new_registers) =
                instruction_bytes.ok().and_then(|instruction| arch::emulate_rdtsc(&registers, instruction, tsc_value))
            {
                // A thread that reads the counter in a loop is waiting for time to pass.
                let (now, elapsed) = self.node_time_and_elapsed(node);
                if elapsed >= TIME_SLICE {
                    self.block_thread(id, Wait::Spin, Some(now));
                }
                return ignore_esrch(ptrace::setregs(tid, new_registers));
            }
        }
        self.thread(id).resume_signal = self.prepare_signal_delivery(id, signal)?;
        Ok(())
    }
}

/// Reads a thread's registers. Returns `None` if the thread was killed, which the next `waitpid` reports.
pub(super) fn try_read_registers(tid: Pid) -> Result<Option<Registers>, Error> {
    match ptrace::getregs(tid) {
        Err(Errno::ESRCH) => Ok(None),
        registers => registers.map(Some).map_err(Error::system("reading registers")),
    }
}

/// Ignores the `ESRCH` of a `ptrace` request on a killed thread. The next `waitpid` reports the thread's exit.
pub(crate) fn ignore_esrch(result: Result<(), Errno>) -> Result<(), Error> {
    match result {
        Err(Errno::ESRCH) => Ok(()),
        result => result.map_err(Error::system("tracing a program")),
    }
}

/// Returns the tid that a clone, fork or exec event refers to (`PTRACE_GETEVENTMSG`).
pub(crate) fn event_tid(tid: Pid) -> Result<Pid, Error> {
    Ok(Pid::from_raw(ptrace::getevent(tid).map_err(Error::system("reading a ptrace event"))? as i32))
}

/// Resumes a thread and returns the next stop of `target`, or of any thread. Skips the watchdog's interrupts of `tid`.
pub(crate) fn resume_past_interrupts(
    tid: Pid,
    mode: ResumeMode,
    target: Option<Pid>,
) -> Result<(Pid, StopReason), Error> {
    loop {
        ignore_esrch(sys::resume(tid, mode, 0))?;
        let stop = sys::wait(target).map_err(Error::system("waiting for a program"))?;
        if stop != (tid, StopReason::Signal(libc::SIGSTOP)) {
            return Ok(stop);
        }
    }
}
