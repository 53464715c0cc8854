//! Places in the code of programs at which the first thread that comes by stops.

use std::collections::BTreeMap;

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use crate::engine::Engine;
use crate::engine::instructions::{LOOKBEHIND_BYTES, ends_with_call_or_function};
use crate::engine::memory::Memory;
use crate::engine::processor::{BREAKPOINT, Registers};
use crate::engine::start::poke;
use crate::engine::tasks::{ProcessId, ThreadId};
use crate::engine::turn::ignore_esrch;
use crate::error::Error;

/// What stands at each place otherwise.
pub(crate) type Breakpoints = BTreeMap<(ProcessId, u64), u8>;

impl Engine {
    /// Sets one where a function seems to begin or to go on after a call, if the code agrees.
    pub(crate) fn try_set_breakpoint(&mut self, process: ProcessId, tid: Pid, address: u64) -> Result<(), Error> {
        let (owner, start) = (self.tasks.memory_owner(process), address.saturating_sub(LOOKBEHIND_BYTES as u64));
        let Ok(mut code) = Memory(tid).read::<LOOKBEHIND_BYTES>(start) else { return Ok(()) };
        for (&(_, breakpoint_address), &original_byte) in self.breakpoints.range((owner, start)..(owner, address)) {
            code[(breakpoint_address - start) as usize] = original_byte;
        }
        if ends_with_call_or_function(&code) { self.set_breakpoint(process, tid, address) } else { Ok(()) }
    }

    /// An instruction has to begin there.
    pub(crate) fn set_breakpoint(&mut self, process: ProcessId, tid: Pid, address: u64) -> Result<(), Error> {
        let process = self.tasks.memory_owner(process);
        if self.breakpoints.contains_key(&(process, address)) {
            return Ok(());
        }
        let Ok([original_byte]) = Memory(tid).read::<1>(address) else { return Ok(()) };
        match poke(tid, address, &[BREAKPOINT]) {
            Ok(()) => drop(self.breakpoints.insert((process, address), original_byte)),
            // The code can't be written, and the thread does not stop there.
            Err(Errno::EIO | Errno::EFAULT | Errno::ESRCH) => {}
            Err(error) => return Err(Error::system("setting a breakpoint")(error)),
        }
        Ok(())
    }

    /// Whether one has trapped the thread. A single step may also end right behind one, by a jump.
    pub(crate) fn is_after_breakpoint(&self, id: ThreadId, registers: &Registers) -> bool {
        let (process, tid) = (self.tasks.threads[&id].process, self.tasks.threads[&id].tid);
        self.breakpoints.contains_key(&(self.tasks.memory_owner(process), registers.rip.wrapping_sub(1)))
            && ptrace::getsiginfo(tid).is_ok_and(|signal| signal.si_code == libc::SI_KERNEL)
    }

    /// If the thread has come to a breakpoint, that is gone, and the thread stands where it was.
    pub(crate) fn handle_breakpoint_hit(&mut self, id: ThreadId, registers: &Registers) -> Result<bool, Error> {
        let (process, tid) = (self.tasks.threads[&id].process, self.tasks.threads[&id].tid);
        if !self.is_after_breakpoint(id, registers) {
            return Ok(false);
        }
        let address = registers.rip - 1;
        let removed_byte = self.breakpoints.remove(&(self.tasks.memory_owner(process), address));
        let Some(original_byte) = removed_byte else { return Ok(false) };
        ignore_esrch(poke(tid, address, &[original_byte]))?;
        ignore_esrch(ptrace::setregs(tid, libc::user_regs_struct { rip: address, ..*registers }))?;
        Ok(true)
    }

    /// Before a process has a copy of its memory or another program, and when no thread is to stop any more.
    pub(crate) fn remove_breakpoints(&mut self, matches_process: impl Fn(ProcessId) -> bool) -> Result<(), Error> {
        let keys_to_remove: Vec<(ProcessId, u64)> =
            self.breakpoints.keys().copied().filter(|&(process, _)| matches_process(process)).collect();
        for key in keys_to_remove {
            let Some(original_byte) = self.breakpoints.remove(&key) else { continue };
            // Any thread of the process will do, and all stand.
            let thread = self.tasks.threads.values().find(|thread| thread.process == key.0);
            let Some(tid) = thread.map(|thread| thread.tid) else { continue };
            match poke(tid, key.1, &[original_byte]) {
                // The code is gone, or the process is.
                Ok(()) | Err(Errno::EIO | Errno::EFAULT | Errno::ESRCH) => {}
                Err(error) => return Err(Error::system("removing a breakpoint")(error)),
            }
        }
        Ok(())
    }
}
