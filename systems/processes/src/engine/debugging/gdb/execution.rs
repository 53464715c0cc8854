//! Implements gdb's breakpoints and single steps without the rest of the engine seeing them.
//!
//! Breakpoints are in memory only while a thread of the debugged process runs its own code. The engine therefore reads
//! the original instructions, and a forked child inherits no breakpoints. The resulting traps are handled here and do
//! not count toward the thread's turn.

use std::os::unix::ffi::OsStrExt;

use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use super::{Stop, Target, watchpoints};
use crate::Error;
use crate::engine::arch::BREAKPOINT_INSTRUCTION;
use crate::engine::debugging::image::{self, AddressSpace};
use crate::engine::sys::{self, ResumeMode, StopReason};
use crate::engine::{Engine, Registers, ThreadId};

/// A running thread for which breakpoints are inserted.
#[derive(Debug)]
pub(super) struct ArmedThread {
    tid: Pid,
    /// The address and the original byte of each inserted breakpoint.
    original_bytes: Vec<(u64, u8)>,
    has_watchpoints: bool,
    is_stepped_by_gdb: bool,
    is_stepped_by_engine: bool,
}

/// A stop of a thread that concerns gdb.
struct Trap {
    /// The stop to report, or `None` if the thread continues silently.
    stop: Option<Stop>,
    /// Whether the engine must handle the stop too.
    is_shared: bool,
}

impl Engine {
    /// Inserts gdb's breakpoints for a thread that is about to resume in `mode`. Returns the mode to use instead.
    pub(crate) fn arm_debugger(&mut self, id: ThreadId, mode: ResumeMode) -> ResumeMode {
        let is_stepped_by_gdb = self.with_target(|engine, target| {
            let thread = &engine.tasks[id];
            let only_thread = target.only_thread.filter(|&tid| engine.tasks.find_thread(target.node, tid).is_ok());
            let is_resumed_by_gdb = only_thread.is_none_or(|tid| tid == thread.virtual_tid);
            // A thread that runs until the end of a system call executes none of its own code.
            if thread.process != target.process || !is_resumed_by_gdb || mode == ResumeMode::UntilSyscallExit {
                return false;
            }
            let insert = |&address: &u64| {
                let original_byte = *target.memory.read(address, 1).first()?;
                target.memory.write(address, &[BREAKPOINT_INSTRUCTION]).ok().map(|()| (address, original_byte))
            };
            let is_stepped_by_gdb = target.stepping_thread == Some(thread.virtual_tid);
            target.armed_thread = Some(ArmedThread {
                tid: thread.tid,
                original_bytes: target.breakpoints.iter().filter_map(insert).collect(),
                has_watchpoints: watchpoints::enable(thread, &target.watchpoints),
                is_stepped_by_gdb,
                is_stepped_by_engine: mode == ResumeMode::Step,
            });
            is_stepped_by_gdb
        });
        if is_stepped_by_gdb == Some(true) { ResumeMode::Step } else { mode }
    }

    /// Waits for the next stop that the engine must handle while the thread `id` runs. gdb gets control at each of its
    /// own stops in the meantime.
    pub(crate) fn wait_for_stop(&mut self, id: ThreadId) -> Result<(Pid, StopReason), Error> {
        loop {
            let (tid, reason) = self.wait_and_log(id)?;
            let trap = self.with_target(|engine, target| engine.take_trap(target, id, tid, reason)).flatten();
            let Some(Trap { stop, is_shared }) = trap else { return Ok((tid, reason)) };
            // A late interruption by the watchdog stays pending, and the engine ignores it after the next resume.
            self.watchdog.record_stop(true);
            if !is_shared {
                self.log_single_step(id);
            }
            if let Some(stop) = stop {
                self.without_watchdog(self.tasks[id].process, |engine| {
                    engine.with_target(|engine, target| engine.report_stop(target, &stop))
                });
            }
            if is_shared {
                return Ok((tid, reason));
            }
            self.run_thread(id, 0)?;
        }
    }

    /// Removes the breakpoints after a stop of the thread `tid`, and determines whether the stop concerns gdb.
    fn take_trap(&self, target: &mut Target, id: ThreadId, tid: Pid, reason: StopReason) -> Option<Trap> {
        let thread = &self.tasks[id];
        if reason == StopReason::Event(libc::PTRACE_EVENT_EXEC) && thread.process == target.process {
            return Some(self.follow_exec(target, tid));
        }
        let armed = target.armed_thread.take_if(|armed| armed.tid == tid)?;
        armed.remove_breakpoints(target);
        let StopReason::Signal(signal @ (libc::SIGTRAP | libc::SIGSEGV)) = reason else { return None };
        let (info, registers) = (sys::siginfo(tid).ok()?, ptrace::getregs(tid).ok()?);
        let (code, fault_address) = (info.code(), image::word_at(&info.0, 2));
        let stop = |reason: String| {
            let allows_register_writes = thread.restart_code.is_none();
            Some(Stop { reason, allows_register_writes, ..Stop::new(thread.virtual_tid, libc::SIGTRAP) })
        };
        let has_breakpoint = |address| armed.original_bytes.iter().any(|&(breakpoint, _)| breakpoint == address);
        if signal == libc::SIGSEGV {
            // A function that gdb calls returns to a breakpoint on the stack, which is not executable.
            let is_breakpoint = code > 0 && fault_address == registers.rip && has_breakpoint(registers.rip);
            return is_breakpoint.then(|| Trap { stop: stop("swbreak:;".into()), is_shared: false });
        }
        if code == libc::SI_KERNEL {
            let rip = Some(registers.rip.wrapping_sub(1)).filter(|&address| has_breakpoint(address))?;
            ptrace::setregs(tid, Registers { rip, ..registers }).ok()?;
            return Some(Trap { stop: stop("swbreak:;".into()), is_shared: false });
        }
        let is_shared = armed.is_stepped_by_engine;
        if armed.has_watchpoints
            && matches!(code, libc::TRAP_TRACE | libc::TRAP_HWBKPT)
            && let Some(reason) = watchpoints::stop_reason(tid, &target.watchpoints)
        {
            return Some(Trap { stop: stop(reason), is_shared });
        }
        // The remaining hardware breakpoints belong to spin detection.
        if !armed.is_stepped_by_gdb || code <= 0 || code == libc::TRAP_HWBKPT {
            return None;
        }
        let is_visible = !self.is_in_engine_code(thread.process, registers.rip);
        Some(Trap { stop: stop(String::new()).filter(|_| is_visible), is_shared })
    }

    /// Switches to the program that the debugged process has just executed. gdb then sets its breakpoints again.
    fn follow_exec(&self, target: &mut Target, tid: Pid) -> Trap {
        target.breakpoints.clear();
        target.watchpoints.clear();
        (target.armed_thread, target.tls_descriptor_address) = (None, None);
        match AddressSpace::open(tid) {
            Ok(memory) => target.memory = memory,
            Err(_) => target.connection.close(),
        }
        let reason = format!("exec:{};", hex::encode(image::executable_path(tid).as_os_str().as_bytes()));
        let stop = Stop { reason, ..Stop::new(self.tasks[target.process].virtual_pid, libc::SIGTRAP) };
        Trap { stop: Some(stop), is_shared: true }
    }
}

impl ArmedThread {
    /// Restores the original code and disables the watchpoints. Errors mean that the thread or the code is gone.
    fn remove_breakpoints(&self, target: &Target) {
        for &(address, original_byte) in &self.original_bytes {
            // The program may have replaced the code.
            if target.memory.read(address, 1) == [BREAKPOINT_INSTRUCTION] {
                let _ = target.memory.write(address, &[original_byte]);
            }
        }
        if self.has_watchpoints {
            let _ = watchpoints::disable(self.tid, &target.watchpoints);
        }
    }
}
