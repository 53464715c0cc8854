//! One-shot software breakpoints. Each breakpoint stops the first thread that reaches it and is then removed.

use std::collections::BTreeMap;

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use crate::Error;
use crate::engine::Engine;
use crate::engine::arch::{BREAKPOINT_INSTRUCTION, Registers};
use crate::engine::instructions::{LOOKBEHIND_BYTES, ends_with_call_or_function_end};
use crate::engine::memory::Memory;
use crate::engine::start::poke;
use crate::engine::tasks::{ProcessId, Thread, ThreadId};
use crate::engine::turn::ignore_esrch;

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
        match poke(tid, address, &[BREAKPOINT_INSTRUCTION]) {
            Ok(()) => drop(self.breakpoints.insert((process, address), original_byte)),
            // The code is not writable, so skip this breakpoint.
            Err(Errno::EIO | Errno::EFAULT | Errno::ESRCH) => {}
            Err(error) => return Err(Error::system("setting a breakpoint")(error)),
        }
        Ok(())
    }

    /// Returns whether the thread was trapped by a breakpoint. The address alone is not enough, because single-stepping
    /// a jump can also stop just after a breakpoint.
    fn is_after_breakpoint(&self, thread_id: ThreadId, registers: &Registers) -> bool {
        let Thread { process, tid, .. } = self.tasks.threads[&thread_id];
        self.breakpoints.contains_key(&(self.tasks.memory_owner(process), registers.rip.wrapping_sub(1)))
            && ptrace::getsiginfo(tid).is_ok_and(|signal| signal.si_code == libc::SI_KERNEL)
    }

    /// If the thread has hit a breakpoint, removes the breakpoint, rewinds `rip` to its address and returns `true`.
    pub(crate) fn handle_breakpoint_hit(&mut self, thread_id: ThreadId, registers: &Registers) -> Result<bool, Error> {
        let Thread { process, tid, .. } = self.tasks.threads[&thread_id];
        if !self.is_after_breakpoint(thread_id, registers) {
            return Ok(false);
        }
        let address = registers.rip - 1;
        let removed_byte = self.breakpoints.remove(&(self.tasks.memory_owner(process), address));
        let Some(original_byte) = removed_byte else { return Ok(false) };
        ignore_esrch(poke(tid, address, &[original_byte]))?;
        ignore_esrch(ptrace::setregs(tid, libc::user_regs_struct { rip: address, ..*registers }))?;
        Ok(true)
    }

    /// Removes the breakpoints of all matching processes. This is called before a fork or exec, and when breakpoints
    /// are no longer needed.
    pub(crate) fn remove_breakpoints(&mut self, matches_process: impl Fn(ProcessId) -> bool) -> Result<(), Error> {
        let keys_to_remove: Vec<(ProcessId, u64)> =
            self.breakpoints.keys().copied().filter(|&(process, _)| matches_process(process)).collect();
        for key in keys_to_remove {
            let Some(original_byte) = self.breakpoints.remove(&key) else { continue };
            // All threads are stopped and share memory, so any thread of the process can be used.
            let thread = self.tasks.threads.values().find(|thread| thread.process == key.0);
            let Some(tid) = thread.map(|thread| thread.tid) else { continue };
            match poke(tid, key.1, &[original_byte]) {
                // These errors mean that the code was unmapped or the process has exited.
                Ok(()) | Err(Errno::EIO | Errno::EFAULT | Errno::ESRCH) => {}
                Err(error) => return Err(Error::system("removing a breakpoint")(error)),
            }
        }
        Ok(())
    }
}
