//! Handles system call entry and exit stops.

use nix::errno::Errno;
use nix::sys::ptrace;
use syscalls::Sysno as S;

use crate::Error;
use crate::engine::turn::{MAX_CALLS_PER_INSTANT, TIME_SLICE, ignore_esrch, try_read_registers};
use crate::engine::{Action, Call, CallError, Engine, Registers, ResumeAction, Thread, ThreadId, Wait, arch};

impl Engine {
    /// Handles a thread's stop at system call entry. Returns whether the thread can keep running.
    pub(super) fn handle_syscall_entry(&mut self, thread_id: ThreadId) -> Result<bool, Error> {
        let Some(entry_registers) = try_read_registers(self.tasks[thread_id].tid)? else { return Ok(true) };
        self.charge_clock_polling(thread_id, &entry_registers);
        self.handle_syscall_with_registers(thread_id, entry_registers)
    }

    /// Like `handle_syscall_entry`, for a thread whose registers have already been read.
    pub(super) fn handle_syscall_with_registers(
        &mut self,
        thread_id: ThreadId,
        entry_registers: Registers,
    ) -> Result<bool, Error> {
        let thread = self.thread(thread_id);
        (thread.entry_registers, thread.restart_code, thread.spin_inspection_count) = (entry_registers, None, 0);
        if thread.syscall().0.is_none() {
            thread.resume_action = ResumeAction::Return(-(Errno::ENOSYS as i64));
            return Ok(true);
        }
        let call = self.decode_call(thread_id, entry_registers)?;
        let now = self.time.now();
        let node = self.node(&call);
        node.calls_this_instant += 1;
        let call_count = node.calls_this_instant;
        let (node_time, elapsed) = self.node_time_and_elapsed(call.node);
        // A node that never blocks would stop virtual time, so delay it once it has used up its calls or its time
        // slice.
        if call_count > MAX_CALLS_PER_INSTANT || elapsed >= TIME_SLICE {
            self.tasks.charge_cpu_time(call.process, thread_id, TIME_SLICE.saturating_sub(elapsed));
            let resume_at = node_time.max(now + TIME_SLICE);
            self.block_thread(thread_id, Wait::Throttled, Some(resume_at));
            return Ok(false);
        }
        self.count_call(&call);
        if self.maybe_delay_call(&call)? {
            return Ok(false);
        }
        self.apply_pending_moves(&call)?;
        if !self.sockets.reset_on_accept.is_empty() {
            self.apply_deferred_resets(&call)?;
        }
        if call.number == S::exit && self.tasks.is_leader_with_siblings(&call) {
            return self.handle_leader_exit(&call).map(|()| false);
        }
        self.track_loopback_activity(&call);
        let is_direct_close = self.can_close_directly(&call);
        let result = match self.enforce_program_filter(&call)? {
            Some(rejection) => Ok(rejection),
            None => self.stall_before(&call).map_or_else(|| self.dispatch_call(&call), Ok),
        };
        let action = match result {
            Ok(action) => action,
            Err(CallError::Errno(error)) => Action::Return(-(error as i64)),
            Err(CallError::Fatal(error)) => return Err(error),
        };
        match action {
            Action::PassToKernel => {
                if let Some(registers) = self.try_make_direct(&call, is_direct_close)? {
                    self.thread(thread_id).entry_registers = registers;
                    ignore_esrch(ptrace::setregs(call.tid, registers))?;
                }
            }
            Action::PassToKernelThen(registers, exit_action) => {
                self.thread(thread_id).exit_action = Some(exit_action);
                if registers != call.entry_registers {
                    ignore_esrch(ptrace::setregs(call.tid, registers))?;
                }
            }
            Action::Return(value) => {
                if matches!(call.number, S::getpid | S::gettid)
                    && let Some(registers) = self.try_make_direct(&call, false)?
                {
                    self.thread(thread_id).entry_registers = registers;
                }
                self.thread(thread_id).resume_action = ResumeAction::Return(value);
            }
            Action::Yield => {
                self.thread(thread_id).resume_action = ResumeAction::Return(0);
                self.deprioritize_thread(thread_id);
                return Ok(false);
            }
            Action::Wait(wait, deadline) => {
                self.block_thread(thread_id, wait, deadline);
                return Ok(false);
            }
        }
        Ok(true)
    }

    pub(crate) fn decode_call(&self, thread_id: ThreadId, entry_registers: Registers) -> Result<Call, Error> {
        let Thread { process, node, tid, .. } = self.tasks[thread_id];
        let (number, args) = arch::decode_syscall(&entry_registers);
        let Some(number) = S::new(number as usize) else {
            let (node, program) = self.node_and_program_names(process);
            return Err(Error::NotRepeatable { node, program, call: format!("system call {number}") });
        };
        Ok(Call { thread: thread_id, process, node, tid, number, args, entry_registers })
    }

    /// Handles the exit stop of a system call whose result the engine post-processes.
    pub(super) fn handle_syscall_exit(&mut self, thread_id: ThreadId) -> Result<(), Error> {
        let thread = self.thread(thread_id);
        let Some(exit_action) = thread.exit_action.take() else { return Ok(()) };
        let (tid, entry_registers) = (thread.tid, thread.entry_registers);
        let Some(exit_registers) = try_read_registers(tid)? else { return Ok(()) };
        let call = self.decode_call(thread_id, entry_registers)?;
        let registers = match self.finish_syscall(&call, exit_action, exit_registers.rax as i64) {
            Ok(registers) => registers,
            Err(CallError::Errno(error)) => arch::finish_syscall(&entry_registers, -(error as i64)),
            Err(CallError::Fatal(error)) => return Err(error),
        };
        ignore_esrch(ptrace::setregs(tid, registers))
    }
}
