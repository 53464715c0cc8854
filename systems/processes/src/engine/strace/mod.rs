//! Logs the system calls of a node in the format of `strace -f -ttt`, without changing the run.
//!
//! The engine normally stops a thread only for the calls that its seccomp filter traps. On a logged node it resumes
//! threads with `PTRACE_SYSCALL` instead, so they also stop at the entry and the exit of every other call. This module
//! consumes those additional stops, and the scheduler never sees them. Arguments are read before the engine rewrites
//! them, and results after the engine has translated them, so the log shows what the program sees.
//!
//! | Module | Purpose |
//! |---|---|
//! | `log` | Writes the lines, and tracks each thread's unfinished call |
//! | `signatures` | Lists the argument types of each system call |
//! | `arguments`, `structures` | Format arguments and results |
//! | `names` | Lists the names of flags and constants |
#![allow(clippy::enum_glob_use, reason = "the tables use most variants")]

mod arguments;
mod log;
mod names;
mod signatures;
mod structures;

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::os::unix::ffi::OsStrExt;

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use crate::engine::arch::{self, CLOCK_CODE_ADDRESS, CLOCK_PAGE_ADDRESS, SYSCALL_INSTRUCTION};
use crate::engine::delivery::ERESTARTNOINTR;
use crate::engine::direct_calls::is_in_fast_half;
use crate::engine::sys::{self, Exit, ResumeMode, StopReason};
use crate::engine::turn::ignore_esrch;
use crate::engine::{Engine, Memory, Process, Registers, Thread, ThreadId};
use crate::{Error, NodeId, Program};
use arguments::{Invocation, quote, signal_name};
use log::{LinePrefix, SyscallLog};

/// The values of `PTRACE_GETEVENTMSG` at the entry and the exit of a system call, since Linux 5.3.
const ENTRY_MESSAGE: libc::c_long = 1;
const EXIT_MESSAGE: libc::c_long = 2;

/// The address of the flag that makes the stub for `epoll_wait` repeat an empty poll through the engine.
const QUEUED_INPUT_FLAG_ADDRESS: u64 = CLOCK_PAGE_ADDRESS + 36;

/// The system call logs of a cluster.
#[derive(Debug, Default)]
pub(crate) struct SyscallLogs {
    by_node: BTreeMap<NodeId, SyscallLog>,
    /// The running thread, if it stops at system call entries and exits only for the sake of the log.
    observed_tid: Option<Pid>,
}

impl Engine {
    /// Writes the system calls, signals and exits of all programs on a node to `file` from now on.
    pub fn start_syscall_log(&mut self, node: NodeId, file: File) {
        self.syscall_logs.by_node.insert(node, SyscallLog::new(file));
    }

    /// Ends a node's log, and returns the first error that occurred while writing it.
    pub fn finish_syscall_log(&mut self, node: NodeId) -> io::Result<()> {
        self.syscall_logs.by_node.remove(&node).map_or(Ok(()), SyscallLog::finish)
    }

    /// Returns the mode with which to resume a thread in place of `mode`. Follow it with [`Engine::wait_and_log`].
    pub(super) fn logging_resume_mode(&mut self, id: ThreadId, mode: ResumeMode) -> ResumeMode {
        let is_observed = mode == ResumeMode::Continue && self.is_logged(id);
        self.syscall_logs.observed_tid = is_observed.then(|| self.tasks[id].tid);
        if is_observed { ResumeMode::UntilSyscallExit } else { mode }
    }

    /// Waits for the next stop that the thread would also have made without a log, and logs the calls up to that stop.
    pub(super) fn wait_and_log(&mut self, id: ThreadId) -> Result<(Pid, StopReason), Error> {
        loop {
            let (tid, stop) =
                sys::wait(self.tasks.waitpid_target(id)).map_err(Error::system("waiting for a program"))?;
            if stop != StopReason::SyscallExit || self.syscall_logs.observed_tid != Some(tid) {
                return Ok((tid, stop));
            }
            match (ptrace::getevent(tid), ptrace::getregs(tid)) {
                (Ok(ENTRY_MESSAGE), Ok(registers)) => self.log_entry(id, &registers),
                (Ok(EXIT_MESSAGE), Ok(registers)) if is_provisional_poll(tid, &registers) => {}
                (Ok(EXIT_MESSAGE), Ok(registers)) => self.log_result(id, registers.rax as i64),
                (Ok(_), Ok(_)) => return Err(Error::system("logging system calls before Linux 5.3")(Errno::ENOSYS)),
                // The thread was killed, which the next wait reports.
                _ => {}
            }
            ignore_esrch(sys::resume(tid, ResumeMode::UntilSyscallExit, 0))?;
        }
    }

    /// Logs a stop that the engine is about to handle.
    pub(super) fn log_before_stop(&mut self, id: ThreadId, stop: StopReason) {
        if stop == StopReason::Event(libc::PTRACE_EVENT_EXEC) {
            self.log_result(id, 0);
        } else if stop == StopReason::Event(libc::PTRACE_EVENT_SECCOMP)
            && let Some(registers) = self.registers_if_logged(id)
        {
            // A thread that is being single-stepped has made no entry stop.
            self.log_entry(id, &registers);
        }
    }

    /// Logs a stop that the engine has just handled.
    pub(super) fn log_after_stop(&mut self, id: ThreadId, stop: StopReason) {
        if !matches!(stop, StopReason::SyscallExit | StopReason::Signal(_)) {
            return;
        }
        let Some(registers) = self.registers_if_logged(id) else { return };
        let Thread { tid, resume_signal: signal, entry_registers, .. } = self.tasks[id];
        // The engine makes a thread repeat a call to continue a long write, or to retry a lock.
        let is_repeating =
            registers.orig_rax == u64::MAX && registers.rip + SYSCALL_INSTRUCTION.len() as u64 == entry_registers.rip;
        if stop == StopReason::Signal(libc::SIGTRAP) && signal == 0 && registers.orig_rax != u64::MAX {
            self.log_single_step(id);
        } else if !is_repeating {
            self.log_result(id, registers.rax as i64);
        } else if signal != 0 {
            self.log_result(id, -ERESTARTNOINTR);
        }
        if signal != 0
            && let Ok(info) = sys::siginfo(tid)
            && let Some((log, prefix)) = self.log_of(id)
        {
            log.write_line(prefix, &format!("--- {} {} ---", signal_name(signal), structures::siginfo(&info.0)));
        }
    }

    /// Logs the instruction that a thread has just been single-stepped over, if it was a system call.
    pub(super) fn log_single_step(&mut self, id: ThreadId) {
        if let Some(registers) = self.registers_if_logged(id).filter(|registers| registers.orig_rax != u64::MAX) {
            self.log_entry(id, &registers);
            if !is_provisional_poll(self.tasks[id].tid, &registers) {
                self.log_result(id, registers.rax as i64);
            }
        }
    }

    /// Logs the `execve` with which the engine has started a program.
    pub(super) fn log_program_start(&mut self, id: ThreadId, program: &Program) {
        let Some((log, prefix)) = self.log_of(id) else { return };
        let path = quote(program.path.as_os_str().as_bytes());
        let arguments = program.arguments.iter().map(|argument| quote(argument.as_bytes()));
        let argv = std::iter::once(path.clone()).chain(arguments).collect::<Vec<_>>().join(", ");
        log.write_line(prefix, &format!("execve({path}, [{argv}], /* {} vars */) = 0", program.environment.len()));
    }

    /// Logs the end of a thread that the engine is about to remove.
    pub(super) fn log_thread_exit(&mut self, id: ThreadId) {
        let Some(thread) = self.tasks.threads.get(&id) else { return };
        let process = self.tasks.processes.get(&thread.process);
        let has_own_status = thread.exited_alone() && process.is_some_and(|process| process.pid != thread.tid);
        let status = thread.entry_registers.rdi as u8;
        let Some((log, prefix)) = self.log_of(id) else { return };
        log.finish_call(id, prefix, None);
        if has_own_status {
            log.write_line(prefix, &format!("+++ exited with {status} +++"));
        }
    }

    /// Logs the end of a process whose threads have all been removed.
    pub(super) fn log_process_exit(&mut self, process: &Process, exit: Exit) {
        let prefix = self.line_prefix(process.node, process.virtual_pid);
        let Some(log) = self.syscall_logs.by_node.get_mut(&process.node) else { return };
        match exit {
            Exit::Code(code) => log.write_line(prefix, &format!("+++ exited with {code} +++")),
            Exit::Signal(signal) => log.write_line(prefix, &format!("+++ killed by {} +++", signal_name(signal))),
        }
    }

    fn log_entry(&mut self, id: ThreadId, registers: &Registers) {
        let (number, mut args) = arch::decode_syscall(registers);
        // The engine's replacement for the vDSO yields once per millisecond. That call is not the program's.
        let is_in_clock_code = (CLOCK_CODE_ADDRESS..CLOCK_CODE_ADDRESS + 0x1000).contains(&registers.rip);
        if is_in_clock_code && number == libc::SYS_sched_yield as u64 {
            return;
        }
        let memory = Memory(self.tasks[id].tid);
        if is_direct_poll(registers) {
            args[3] = original_poll_timeout(memory, registers);
        }
        if let Some((log, prefix)) = self.log_of(id) {
            log.begin_call(id, prefix, Invocation { number, args, memory });
        }
    }

    /// Completes a thread's unfinished call, if it has one.
    fn log_result(&mut self, id: ThreadId, result: i64) {
        let restart_code = self.tasks.threads.get(&id).and_then(|thread| thread.restart_code);
        if let Some((log, prefix)) = self.log_of(id) {
            log.finish_call(id, prefix, Some(restart_code.map_or(result, |code| -code)));
        }
    }

    fn is_logged(&self, id: ThreadId) -> bool {
        let logs = &self.syscall_logs.by_node;
        !logs.is_empty() && self.tasks.threads.get(&id).is_some_and(|thread| logs.contains_key(&thread.node))
    }

    fn registers_if_logged(&self, id: ThreadId) -> Option<Registers> {
        self.is_logged(id).then(|| ptrace::getregs(self.tasks[id].tid).ok())?
    }

    /// Returns the log of a thread's node, and the prefix for a line about the thread.
    fn log_of(&mut self, id: ThreadId) -> Option<(&mut SyscallLog, LinePrefix)> {
        let thread = self.is_logged(id).then(|| &self.tasks[id])?;
        let (node, prefix) = (thread.node, self.line_prefix(thread.node, thread.virtual_tid));
        Some((self.syscall_logs.by_node.get_mut(&node)?, prefix))
    }

    fn line_prefix(&self, node: NodeId, virtual_tid: i32) -> LinePrefix {
        let cluster_time = self.time.now();
        LinePrefix {
            virtual_tid,
            time: self.nodes[node.0].clock.time_since_run_start().max(cluster_time),
            cluster_time,
        }
    }
}

/// Returns whether the call comes from the stub that tries an `epoll_wait` with a timeout of zero.
fn is_direct_poll(registers: &Registers) -> bool {
    is_in_fast_half(registers.rip) && matches!(registers.orig_rax as i64, libc::SYS_epoll_wait | libc::SYS_epoll_pwait)
}

/// Returns the timeout that the program passed. The stub keeps it at the top of the stack.
fn original_poll_timeout(memory: Memory, registers: &Registers) -> u64 {
    memory.read_u64(registers.rsp).unwrap_or_default()
}

/// Returns whether a stub's poll has found nothing, so that the stub is about to repeat the call through the engine.
fn is_provisional_poll(tid: Pid, registers: &Registers) -> bool {
    is_direct_poll(registers)
        && registers.rax == 0
        && (original_poll_timeout(Memory(tid), registers) as i32 != 0
            || Memory(tid).read_u32(QUEUED_INPUT_FLAG_ADDRESS) != Ok(0))
}
