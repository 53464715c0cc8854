//! Supports programs that install their own seccomp filter on top of the engine's filter.
//!
//! The kernel also applies both filters to the system calls that the engine injects into a thread, and the program's
//! filter may deny those calls. When a program installs a filter, the engine therefore rewrites each denial to
//! `SECCOMP_RET_TRACE`. The engine then enforces the denials itself and allows its own calls.

use std::rc::Rc;

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace;
use syscalls::Sysno as S;

use crate::Error;
use crate::engine::arch::CLOCK_CODE_ADDRESS;
use crate::engine::delivery::SignalStatus;
use crate::engine::seccomp_filters::strictest_result;
use crate::engine::siginfo::Siginfo;
use crate::engine::start::poke;
use crate::engine::{Action, Call, CallResult, Engine, Process, sys};

/// The BPF opcode that returns a constant.
const BPF_RETURN_CONSTANT: u16 = (libc::BPF_RET | libc::BPF_K) as u16;

/// The trace data that encodes a kill action or a trap action. For `SECCOMP_RET_ERRNO`, the trace data is the error
/// number.
const TRACE_DATA_KILL: u32 = 0xffff;
const TRACE_DATA_TRAP: u32 = 0xfffe;

/// A filter in a program's memory that is temporarily patched during the call that installs it.
#[derive(Clone, Debug)]
pub(crate) struct PatchedFilter {
    address: u64,
    original_instructions: Vec<u8>,
}

impl Engine {
    /// Handles `seccomp` and the equivalent `prctl`. The filter is patched while the kernel reads it.
    pub(crate) fn handle_seccomp(&mut self, call: &Call) -> CallResult {
        let installs_filter = match call.number {
            S::seccomp => call.int_arg(0) as u32 == libc::SECCOMP_SET_MODE_FILTER,
            _ => call.int_arg(1) as u32 == libc::SECCOMP_MODE_FILTER,
        };
        if !installs_filter {
            return Ok(Action::PassToKernel);
        }
        // A `sock_fprog` holds the instruction count and the address of the instructions.
        let memory = call.memory();
        let instruction_count = memory.read_u32(call.args[2])? as u16;
        let address = memory.read_u64(call.args[2] + 8)?;
        let original_filter = memory.read_bytes(address, instruction_count as usize * 8)?;
        let patched_filter: Vec<u8> =
            original_filter.as_chunks().0.iter().copied().flat_map(patch_instruction).collect();
        // The filter may be in read-only memory.
        poke(call.tid, address, &patched_filter)?;
        self.thread(call.thread).pending_filter =
            Some(PatchedFilter { address, original_instructions: original_filter });
        Ok(call.pass_then(finish_filter_install))
    }

    /// Enforces the program's own filter. Returns the action to take if the filter denies the call, or `None`
    /// otherwise.
    pub(crate) fn enforce_program_filter(&mut self, call: &Call) -> Result<Option<Action>, Error> {
        let is_from_clock_code = (CLOCK_CODE_ADDRESS..CLOCK_CODE_ADDRESS + 0x1000).contains(&call.entry_registers.rip);
        if !self.tasks[call.process].restrictions.has_seccomp_filter || is_from_clock_code {
            return Ok(None);
        }
        let trace_data = ptrace::getevent(call.tid).map_err(Error::system("reading a ptrace event"))? as u32;
        let Process { pid: host_pid, seccomp_filters: ref filters, .. } = self.tasks[call.process];
        let trace_data = match filters.len() {
            _ if trace_data == 0 => return Ok(None),
            0 | 1 => trace_data,
            _ => denial_trace_data(strictest_result(filters, call)).unwrap_or(trace_data),
        };
        match trace_data {
            TRACE_DATA_KILL => {
                let has_handler = SignalStatus::read(call.tid).is_some_and(|signals| signals.catches(libc::SIGSYS));
                sys::signal_thread(host_pid, call.tid, if has_handler { libc::SIGKILL } else { libc::SIGSYS });
            }
            TRACE_DATA_TRAP => {
                let siginfo = Siginfo::for_seccomp_trap(call.entry_registers.rip, call.number.id());
                self.signals.postpone(call.thread, siginfo);
                sys::signal_thread(host_pid, call.tid, libc::SIGSYS);
                return Ok(Some(Action::Return(i64::from(call.number.id()))));
            }
            errno => return Ok(Some(Action::Return(-i64::from(errno)))),
        }
        Ok(Some(Action::Return(-(Errno::ENOSYS as i64))))
    }
}

/// Rewrites an instruction that denies a call to return `SECCOMP_RET_TRACE`. Other instructions are unchanged.
fn patch_instruction(mut instruction: [u8; 8]) -> [u8; 8] {
    let [code_low, code_high, _, _, constant @ ..] = instruction;
    if u16::from_le_bytes([code_low, code_high]) == BPF_RETURN_CONSTANT
        && let Some(trace_data) = denial_trace_data(u32::from_le_bytes(constant))
    {
        instruction[4..].copy_from_slice(&(libc::SECCOMP_RET_TRACE | trace_data).to_le_bytes());
    }
    instruction
}

/// Returns the trace data that encodes a filter's return value, or `None` if the value does not deny the call.
fn denial_trace_data(filter_result: u32) -> Option<u32> {
    match filter_result & libc::SECCOMP_RET_ACTION_FULL {
        libc::SECCOMP_RET_ERRNO => Some((filter_result & libc::SECCOMP_RET_DATA).min(4095)),
        libc::SECCOMP_RET_TRAP => Some(TRACE_DATA_TRAP),
        libc::SECCOMP_RET_KILL_THREAD | libc::SECCOMP_RET_KILL_PROCESS => Some(TRACE_DATA_KILL),
        _ => None,
    }
}

/// Restores the original filter in the program's memory after the kernel has read it, and records the filter if it was
/// installed.
fn finish_filter_install(engine: &mut Engine, call: &Call, result: i64) -> CallResult<i64> {
    if let Some(PatchedFilter { address, original_instructions: original }) =
        engine.thread(call.thread).pending_filter.take()
    {
        poke(call.tid, address, &original)?;
        if result >= 0 {
            engine.process(call).seccomp_filters.push(Rc::new(original));
        }
    }
    engine.process(call).restrictions.has_seccomp_filter |= result >= 0;
    Ok(result)
}
