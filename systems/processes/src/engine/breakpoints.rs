//! Places in the code of programs at which the first thread that comes by stops.

use std::collections::BTreeMap;

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use crate::engine::Engine;
use crate::engine::instructions::{BEFORE_BYTES, ends_with_call_or_function};
use crate::engine::memory::Memory;
use crate::engine::processor::{BREAKPOINT, Registers};
use crate::engine::start::poke;
use crate::engine::tasks::{ProcessId, ThreadId};
use crate::engine::turn::survives;
use crate::error::Error;

/// What stands at each place otherwise.
pub(crate) type Breakpoints = BTreeMap<(ProcessId, u64), u8>;

impl Engine {
    /// Sets one where a function seems to begin or to go on after a call, if the code agrees.
    pub(crate) fn try_breakpoint(&mut self, process: ProcessId, tid: Pid, address: u64) -> Result<(), Error> {
        let (owner, from) = (self.tasks.memory_owner(process), address.saturating_sub(BEFORE_BYTES as u64));
        let Ok(mut code) = Memory(tid).read::<BEFORE_BYTES>(from) else { return Ok(()) };
        for (&(_, place), &before) in self.breakpoints.range((owner, from)..(owner, address)) {
            code[(place - from) as usize] = before;
        }
        if ends_with_call_or_function(&code) { self.set_breakpoint(process, tid, address) } else { Ok(()) }
    }

    /// An instruction has to begin there.
    pub(crate) fn set_breakpoint(&mut self, process: ProcessId, tid: Pid, address: u64) -> Result<(), Error> {
        let process = self.tasks.memory_owner(process);
        if self.breakpoints.contains_key(&(process, address)) {
            return Ok(());
        }
        let Ok([before]) = Memory(tid).read::<1>(address) else { return Ok(()) };
        match poke(tid, address, &[BREAKPOINT]) {
            Ok(()) => drop(self.breakpoints.insert((process, address), before)),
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
    pub(crate) fn meets_breakpoint(&mut self, id: ThreadId, registers: &Registers) -> Result<bool, Error> {
        let (process, tid) = (self.tasks.threads[&id].process, self.tasks.threads[&id].tid);
        if !self.is_after_breakpoint(id, registers) {
            return Ok(false);
        }
        let address = registers.rip - 1;
        let known = self.breakpoints.remove(&(self.tasks.memory_owner(process), address));
        let Some(before) = known else { return Ok(false) };
        survives(poke(tid, address, &[before]))?;
        survives(ptrace::setregs(tid, libc::user_regs_struct { rip: address, ..*registers }))?;
        Ok(true)
    }

    /// Before a process has a copy of its memory or another program, and when no thread is to stop any more.
    pub(crate) fn remove_breakpoints(&mut self, of: impl Fn(ProcessId) -> bool) -> Result<(), Error> {
        let gone: Vec<(ProcessId, u64)> =
            self.breakpoints.keys().copied().filter(|&(process, _)| of(process)).collect();
        for key in gone {
            let Some(before) = self.breakpoints.remove(&key) else { continue };
            // Any thread of the process will do, and all stand.
            let thread = self.tasks.threads.values().find(|thread| thread.process == key.0);
            let Some(tid) = thread.map(|thread| thread.tid) else { continue };
            match poke(tid, key.1, &[before]) {
                // The code is gone, or the process is.
                Ok(()) | Err(Errno::EIO | Errno::EFAULT | Errno::ESRCH) => {}
                Err(error) => return Err(Error::system("removing a breakpoint")(error)),
            }
        }
        Ok(())
    }
}
