//! Mutexes that know their owner: robust ones, which tell when it ended, and those that pass on its priority.
//!
//! Their word holds the number of the owner's thread. Programs write the one that they see, so the kernel would not find it.

use nix::errno::Errno;
use nix::libc;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::futex::Place;
use crate::engine::memory::Memory;
use crate::engine::sys;
use crate::engine::tasks::{Next, ProcessId, ThreadId, Wait};

const OWNER: u32 = 0x3fff_ffff;
const OWNER_DIED: u32 = 0x4000_0000;
const WAITERS: u32 = 0x8000_0000;

/// The kernel follows no longer list either.
const LONGEST_LIST: usize = 2048;

impl Engine {
    /// `FUTEX_LOCK_PI` and its relatives. All threads have one priority, so that only the owner matters.
    pub(crate) fn lock(
        &mut self,
        call: &Call,
        tries: bool,
        deadline: Option<std::time::Duration>,
    ) -> Result<Action, Fault> {
        let (address, shared) = (call.args[0], call.args[1] as i32 & libc::FUTEX_PRIVATE_FLAG == 0);
        let word = call.memory().half(address)?;
        let own = self.tasks.threads[&call.thread].number as u32;
        if word & OWNER == 0 {
            call.memory().write(address, &(own | word & !OWNER).to_le_bytes())?;
            return Ok(Action::Answer(0));
        }
        if word & OWNER == own {
            return Err(Errno::EDEADLK.into());
        }
        if tries {
            return Err(Errno::EAGAIN.into());
        }
        let seen = word | WAITERS;
        call.memory().write(address, &seen.to_le_bytes())?;
        let place = self.wait_queues.next_futex_ticket();
        Ok(Action::Wait(Wait::Futex { address, shared, bits: u32::MAX, seen, place }, deadline))
    }

    /// `FUTEX_UNLOCK_PI`: the mutex goes to whoever has waited longest.
    pub(crate) fn unlock(&mut self, call: &Call) -> Result<Action, Fault> {
        let word = call.memory().half(call.args[0])?;
        if word & OWNER != self.tasks.threads[&call.thread].number as u32 {
            return Err(Errno::EPERM.into());
        }
        let shared = call.args[1] as i32 & libc::FUTEX_PRIVATE_FLAG == 0;
        self.pass_on(Place { process: call.process, address: call.args[0], shared }, 0)?;
        Ok(Action::Answer(0))
    }

    /// Gives a mutex to the first who waits for it, or to nobody.
    fn pass_on(&mut self, place: Place, mark: u32) -> Result<(), Errno> {
        let waiters = self.waiters(place, u32::MAX);
        let mut word = mark;
        if let Some(&next) = waiters.first() {
            word |= self.tasks.threads[&next].number as u32 | if waiters.len() > 1 { WAITERS } else { 0 };
        }
        self.memory_of(place.process).write(place.address, &word.to_le_bytes())?;
        if let Some(&next) = waiters.first() {
            self.wake(next, Next::Answer(0));
        }
        Ok(())
    }

    fn memory_of(&self, process: ProcessId) -> Memory {
        Memory(self.tasks.processes[&process].pid)
    }

    /// Before a process ends: whoever shares robust mutexes with it learns of it.
    pub(crate) fn leave_all_mutexes(&mut self, process: ProcessId) {
        let threads: Vec<ThreadId> =
            self.tasks.threads.iter().filter(|(_, thread)| thread.process == process).map(|(&id, _)| id).collect();
        for id in threads {
            self.leave_mutexes(id);
        }
    }

    /// Marks the robust mutexes that a thread holds: see `get_robust_list(2)`.
    pub(crate) fn leave_mutexes(&mut self, id: ThreadId) {
        let Some(head) = sys::robust_list(self.tasks.threads[&id].tid).filter(|&head| head != 0) else { return };
        // A list that is broken was broken for the kernel too.
        let _ = self.walk(id, head);
    }

    fn walk(&mut self, id: ThreadId, head: u64) -> Result<(), Errno> {
        let memory = Memory(self.tasks.threads[&id].tid);
        let [mut next, offset, pending] = [memory.word(head)?, memory.word(head + 8)?, memory.word(head + 16)?];
        for _ in 0..LONGEST_LIST {
            if next & !1 == head {
                break;
            }
            let following = memory.word(next & !1)?;
            if next & !1 != pending & !1 {
                self.leave_mutex(id, next, offset)?;
            }
            next = following;
        }
        if pending & !1 != 0 {
            self.leave_mutex(id, pending, offset)?;
        }
        Ok(())
    }

    /// The lowest bit of the entry says that the mutex passes on priorities.
    fn leave_mutex(&mut self, id: ThreadId, entry: u64, offset: u64) -> Result<(), Errno> {
        let (number, process) = (self.tasks.threads[&id].number as u32, self.tasks.threads[&id].process);
        let address = (entry & !1).wrapping_add(offset);
        let memory = self.memory_of(process);
        let word = memory.half(address)?;
        if word & OWNER != number {
            return Ok(());
        }
        let place = Place { process, address, shared: true };
        if entry & 1 == 1 {
            return self.pass_on(place, OWNER_DIED);
        }
        memory.write(address, &(word & WAITERS | OWNER_DIED).to_le_bytes())?;
        if let Some(&next) = self.waiters(place, u32::MAX).first() {
            self.wake(next, Next::Answer(0));
        }
        Ok(())
    }
}
