//! Robust mutexes, which report that their owner has died, and priority-inheritance (PI) mutexes.
//!
//! The futex word of these mutexes contains the owner's thread ID. Programs store their virtual ID, which the kernel
//! would not recognize, so the engine emulates them.

use nix::errno::Errno;
use nix::libc::{FUTEX_OWNER_DIED, FUTEX_TID_MASK, FUTEX_WAITERS};

use crate::engine::futex::FutexLocation;
use crate::engine::{Action, Call, CallResult, Engine, Memory, ProcessId, ResumeAction, Thread, ThreadId, sys};

/// The maximum number of robust list entries to visit. The kernel has the same limit.
const ROBUST_LIST_LIMIT: usize = 2048;

impl Engine {
    /// Implements `FUTEX_LOCK_PI` and its variants. All threads have the same priority, so only ownership matters.
    pub(crate) fn futex_lock_pi(
        &mut self,
        call: &Call,
        is_trylock: bool,
        deadline: Option<std::time::Duration>,
    ) -> CallResult {
        let address = call.args[0];
        let futex_word = call.memory().read_u32(address)?;
        let caller_tid = self.tasks[call.thread].virtual_tid as u32;
        if futex_word & FUTEX_TID_MASK == 0 {
            call.memory().write(address, &(caller_tid | futex_word & !FUTEX_TID_MASK).to_le_bytes())?;
            return Ok(Action::Return(0));
        }
        if futex_word & FUTEX_TID_MASK == caller_tid {
            return Err(Errno::EDEADLK.into());
        }
        if is_trylock {
            return Err(Errno::EAGAIN.into());
        }
        let contended_word = futex_word | FUTEX_WAITERS;
        call.memory().write(address, &contended_word.to_le_bytes())?;
        Ok(Action::Wait(self.futex_wait(call, u32::MAX, contended_word), deadline))
    }

    /// Implements `FUTEX_UNLOCK_PI`. The mutex goes to the thread that has waited longest.
    pub(crate) fn futex_unlock_pi(&mut self, call: &Call) -> CallResult {
        let futex_word = call.memory().read_u32(call.args[0])?;
        if futex_word & FUTEX_TID_MASK != self.tasks[call.thread].virtual_tid as u32 {
            return Err(Errno::EPERM.into());
        }
        self.hand_over_mutex(FutexLocation::of(call), 0)?;
        Ok(Action::Return(0))
    }

    /// Hands a PI mutex to its first waiter, or unlocks it if there is none. The bits in `extra_bits` are set in the
    /// futex word.
    fn hand_over_mutex(&mut self, location: FutexLocation, extra_bits: u32) -> Result<(), Errno> {
        let waiters = self.find_futex_waiters(location, u32::MAX);
        let mut futex_word = extra_bits;
        if let Some(&next_owner) = waiters.first() {
            futex_word |= self.tasks[next_owner].virtual_tid as u32 | if waiters.len() > 1 { FUTEX_WAITERS } else { 0 };
        }
        self.memory_of(location.process).write(location.address, &futex_word.to_le_bytes())?;
        if let Some(&next_owner) = waiters.first() {
            self.wake(next_owner, ResumeAction::Return(0));
        }
        Ok(())
    }

    fn memory_of(&self, process: ProcessId) -> Memory {
        Memory(self.tasks[process].pid)
    }

    /// Releases the robust mutexes of every thread in an exiting process, so that other processes learn that the owner
    /// died.
    pub(crate) fn release_all_robust_mutexes(&mut self, process: ProcessId) {
        for id in self.tasks.thread_ids(|thread| thread.process == process) {
            self.release_robust_mutexes(id);
        }
    }

    /// Marks the robust mutexes that an exiting thread holds as having a dead owner. See `get_robust_list(2)`.
    pub(crate) fn release_robust_mutexes(&mut self, id: ThreadId) {
        let Some(head) = sys::robust_list_head(self.tasks[id].tid).filter(|&head| head != 0) else { return };
        // Ignore a corrupt list, as the kernel does.
        let _ = self.walk_robust_list(id, head);
    }

    fn walk_robust_list(&mut self, id: ThreadId, head: u64) -> Result<(), Errno> {
        let memory = Memory(self.tasks[id].tid);
        let [mut entry, futex_offset, pending_entry] = memory.read_words(head)?;
        for _ in 0..ROBUST_LIST_LIMIT {
            if entry & !1 == head {
                break;
            }
            let next_entry = memory.read_u64(entry & !1)?;
            if entry & !1 != pending_entry & !1 {
                self.release_robust_mutex(id, entry, futex_offset)?;
            }
            entry = next_entry;
        }
        if pending_entry & !1 != 0 {
            self.release_robust_mutex(id, pending_entry, futex_offset)?;
        }
        Ok(())
    }

    /// Releases one robust list entry if the thread owns it. The lowest bit of `entry` marks a PI mutex.
    fn release_robust_mutex(&mut self, id: ThreadId, entry: u64, futex_offset: u64) -> Result<(), Errno> {
        let Thread { virtual_tid, process, .. } = self.tasks[id];
        let address = (entry & !1).wrapping_add(futex_offset);
        let memory = self.memory_of(process);
        let futex_word = memory.read_u32(address)?;
        if futex_word & FUTEX_TID_MASK != virtual_tid as u32 {
            return Ok(());
        }
        let location = FutexLocation { process, address, is_shared: true };
        if entry & 1 == 1 {
            return self.hand_over_mutex(location, FUTEX_OWNER_DIED);
        }
        memory.write(address, &(futex_word & FUTEX_WAITERS | FUTEX_OWNER_DIED).to_le_bytes())?;
        if let Some(&waiter) = self.find_futex_waiters(location, u32::MAX).first() {
            self.wake(waiter, ResumeAction::Return(0));
        }
        Ok(())
    }
}
