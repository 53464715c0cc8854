//! One-shot software breakpoints. Each breakpoint stops the first thread that reaches it and is then removed.

use std::collections::BTreeMap;

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use crate::Error;
use crate::engine::arch::BREAKPOINT_INSTRUCTION;
use crate::engine::instructions::{LOOKBEHIND_BYTES, ends_with_call_or_function_end};
use crate::engine::start::poke;
use crate::engine::turn::ignore_esrch;
use crate::engine::{Engine, Memory, ProcessId, Registers, Thread, ThreadId};

/// Maps each breakpoint's process and address to the original code byte.
pub(crate) type Breakpoints = BTreeMap<(ProcessId, u64), u8>;

impl Engine {
    /// Sets a breakpoint at `address` if the preceding code suggests that it is a function entry or a return address.
    pub(crate) fn try_set_breakpoint(&mut self, process: ProcessId, tid: Pid, address: u64) -> Result<(), Error> {
        let (memory_owner, start_address) =
            (self.tasks.memory_owner(process), address.saturating_sub(LOOKBEHIND_BYTES as u64));
        let Ok(mut code) = Memory(tid).read::<LOOKBEHIND_BYTES>(start_address) else { return Ok(()) };
        // Decode the original bytes, not the breakpoints that have replaced them.
        for (&(_, breakpoint_address), &original_byte) in
            self.breakpoints.range((memory_owner, start_address)..(memory_owner, address))
        {
            code[(breakpoint_address - start_address) as usize] = original_byte;
        }
        if ends_with_call_or_function_end(&code) { self.set_breakpoint(process, tid, address) } else { Ok(()) }
    }

    /// Sets a breakpoint at `address`, which must be the start of an instruction.
    pub(crate) fn set_breakpoint(&mut self, process: ProcessId, tid: Pid, address: u64) -> Result<(), Error> {
        let process = self.tasks.memory_owner(process);
        if self.breakpoints.contains_key(&(process, address)) {
            return Ok(());
        }
        let Ok([original_byte]) = Memory(tid).read::<1>(address) else { return Ok(()) };
        // The breakpoint is skipped if the code is not writable.
        if try_poke(tid, address, &[BREAKPOINT_INSTRUCTION]).map_err(Error::system("setting a breakpoint"))? {
            self.breakpoints.insert((process, address), original_byte);
        }
        Ok(())
    }

    /// Returns whether the thread was trapped by a breakpoint. The address alone is not enough, because single-stepping
    /// a jump can also stop just after a breakpoint.
    fn is_after_breakpoint(&self, thread_id: ThreadId, registers: &Registers) -> bool {
        let Thread { process, tid, .. } = self.tasks[thread_id];
        self.breakpoints.contains_key(&(self.tasks.memory_owner(process), registers.rip.wrapping_sub(1)))
            && ptrace::getsiginfo(tid).is_ok_and(|signal| signal.si_code == libc::SI_KERNEL)
    }

    /// If the thread has hit a breakpoint, removes the breakpoint, rewinds `rip` to its address and returns `true`.
    pub(crate) fn handle_breakpoint_hit(&mut self, thread_id: ThreadId, registers: &Registers) -> Result<bool, Error> {
        let Thread { process, tid, .. } = self.tasks[thread_id];
        if !self.is_after_breakpoint(thread_id, registers) {
            return Ok(false);
        }
        let address = registers.rip - 1;
        let removed_byte = self.breakpoints.remove(&(self.tasks.memory_owner(process), address));
        let Some(original_byte) = removed_byte else { return Ok(false) };
        ignore_esrch(poke(tid, address, &[original_byte]))?;
        ignore_esrch(ptrace::setregs(tid, Registers { rip: address, ..*registers }))?;
        Ok(true)
    }

    /// Removes the breakpoints of all matching processes. This is called before a fork or exec, and when breakpoints
    /// are no longer needed.
    pub(crate) fn remove_breakpoints(&mut self, matches_process: impl Fn(ProcessId) -> bool) -> Result<(), Error> {
        for ((process, address), original_byte) in self.breakpoints.extract_if(.., |key, _| matches_process(key.0)) {
            let Some(thread) = self.tasks.process_threads(process).next() else { continue };
            // All threads are stopped and share memory, so any thread of the process can be used.
            try_poke(thread.tid, address, &[original_byte]).map_err(Error::system("removing a breakpoint"))?;
        }
        Ok(())
    }
}

/// Writes to a program's code. Returns `false` if the code is unmapped or not writable, or if the process has exited.
pub(crate) fn try_poke(tid: Pid, address: u64, bytes: &[u8]) -> Result<bool, Errno> {
    match poke(tid, address, bytes) {
        Err(Errno::EIO | Errno::EFAULT | Errno::ESRCH) => Ok(false),
        result => result.map(|()| true),
    }
}
