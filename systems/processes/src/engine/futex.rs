//! Emulates futexes. Threads block in the engine rather than in the kernel, so that the wakeup order is deterministic.
//!
//! A futex is identified by its memory, not by its address. Shared memory may be mapped at different addresses, and
//! after `fork` the same address may refer to two private copies.

use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::{Action, Call, CallResult, Engine, Memory, ProcessId, ResumeAction, ThreadId, Wait};

/// The location of a futex word.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FutexLocation {
    pub(crate) process: ProcessId,
    pub(crate) address: u64,
    /// Whether other processes may use the futex.
    pub(crate) is_shared: bool,
}

impl FutexLocation {
    /// Returns the futex that a `futex` call names in its first argument.
    pub(crate) fn of(call: &Call) -> FutexLocation {
        let is_shared = call.int_arg(1) & libc::FUTEX_PRIVATE_FLAG == 0;
        FutexLocation { process: call.process, address: call.args[0], is_shared }
    }
}

impl Engine {
    pub(crate) fn handle_futex(&mut self, call: &Call) -> CallResult {
        match call.number {
            S::sched_yield => {
                // A thread that yields in a loop is waiting for another thread or for time to pass, so advance the
                // clock.
                self.node(call).clock.charge_reads(64);
                return Ok(Action::Yield);
            }
            S::futex_waitv => return Err(Errno::ENOSYS.into()),
            _ => {}
        }
        let [uaddr, op, val, val2, uaddr2, val3] = call.args;
        let futex = FutexLocation::of(call);
        let val3_bits = val3 as u32;
        match op as i32 & libc::FUTEX_CMD_MASK {
            libc::FUTEX_WAIT => self.wait_futex(call, u32::MAX, false),
            libc::FUTEX_WAIT_BITSET => self.wait_futex(call, val3_bits, true),
            libc::FUTEX_WAKE => Ok(Action::Return(self.wake_futex(futex, val as i32, u32::MAX))),
            libc::FUTEX_WAKE_BITSET => Ok(Action::Return(self.wake_futex(futex, val as i32, val3_bits))),
            command @ (libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE) => {
                if command == libc::FUTEX_CMP_REQUEUE && call.memory().read_u32(uaddr)? != val3_bits {
                    return Err(Errno::EAGAIN.into());
                }
                let woken_count = self.wake_futex(futex, val as i32, u32::MAX);
                Ok(Action::Return(woken_count + self.requeue_waiters(futex, val2 as i32, uaddr2)))
            }
            libc::FUTEX_WAKE_OP => self.futex_wake_op(call, futex),
            command @ (libc::FUTEX_LOCK_PI | libc::FUTEX_LOCK_PI2) => {
                // `FUTEX_LOCK_PI` has no clock flag and always uses the wall clock.
                let is_realtime = command == libc::FUTEX_LOCK_PI || op as i32 & libc::FUTEX_CLOCK_REALTIME != 0;
                let deadline = self.futex_deadline(call, Some(is_realtime))?;
                self.futex_lock_pi(call, false, deadline)
            }
            libc::FUTEX_TRYLOCK_PI => self.futex_lock_pi(call, true, None),
            libc::FUTEX_UNLOCK_PI => self.futex_unlock_pi(call),
            _ => Err(Errno::ENOSYS.into()),
        }
    }

    fn wait_futex(&mut self, call: &Call, bitset: u32, is_absolute: bool) -> CallResult {
        let [uaddr, op, val, ..] = call.args;
        let current_value = call.memory().read_u32(uaddr)?;
        if current_value != val as u32 {
            return Err(Errno::EAGAIN.into());
        }
        let is_realtime = op as i32 & libc::FUTEX_CLOCK_REALTIME != 0;
        let deadline = self.futex_deadline(call, is_absolute.then_some(is_realtime))?;
        Ok(Action::Wait(self.futex_wait(call, bitset, current_value), deadline))
    }

    /// Returns a wait for the call's futex, which is queued behind all earlier waits.
    pub(crate) fn futex_wait(&mut self, call: &Call, bitset: u32, expected_value: u32) -> Wait {
        let FutexLocation { address, is_shared, .. } = FutexLocation::of(call);
        Wait::Futex { address, is_shared, bitset, expected_value, wait_order: self.wait_queues.next_futex_ticket() }
    }

    /// Returns the deadline of a futex wait, if it has one. With `absolute_realtime` set to `None`, the timeout is
    /// relative. Otherwise it is an absolute time on the wall clock (`true`) or the monotonic clock (`false`).
    fn futex_deadline(&mut self, call: &Call, absolute_realtime: Option<bool>) -> Result<Option<Duration>, Errno> {
        if call.args[3] == 0 {
            return Ok(None);
        }
        let timeout = call.memory().read_timespec(call.args[3])?;
        let clock = |is_realtime| if is_realtime { libc::CLOCK_REALTIME } else { libc::CLOCK_MONOTONIC };
        let timeout = absolute_realtime
            .map_or(timeout, |is_realtime| self.absolute_to_relative_timeout(call, clock(is_realtime), timeout));
        Ok(Some(self.deadline_after(call, timeout)))
    }

    /// Returns the threads that wait on a futex with a bitset that overlaps `mask`, in FIFO order.
    pub(crate) fn find_futex_waiters(&self, location: FutexLocation, mask: u32) -> Vec<ThreadId> {
        let node = self.tasks[location.process].node;
        // Another process may have mapped the shared memory at a different address.
        let (min_address, max_address) =
            if location.is_shared { (0, u64::MAX) } else { (location.address, location.address) };
        let mut waiters = Vec::new();
        for id in self.wait_queues.futex_waiters(min_address, max_address) {
            let Some(thread) = self.tasks.threads.get(&id).filter(|thread| thread.node == node) else { continue };
            let Some(Wait::Futex { address, bitset, wait_order, is_shared, .. }) = thread.wait else { continue };
            let is_same_futex = || {
                thread.process == location.process && address == location.address
                    || is_shared && location.is_shared && self.is_same_word(location, Memory(thread.tid), address)
            };
            if bitset & mask != 0 && is_same_futex() {
                waiters.push((wait_order, id));
            }
        }
        waiters.sort_unstable();
        waiters.into_iter().map(|(_, id)| id).collect()
    }

    /// Returns whether `location` and the word at `address` in `memory` are the same physical memory.
    ///
    /// The engine does not see `munmap` or `mremap`, so it cannot cache mappings. Instead, it briefly changes the first
    /// word and checks whether the second word changed too. No program can notice this, because all threads are
    /// stopped.
    fn is_same_word(&self, location: FutexLocation, memory: Memory, address: u64) -> bool {
        const PAGE_SIZE: u64 = 4096;
        if location.address % PAGE_SIZE != address % PAGE_SIZE {
            return false;
        }
        // The main thread may have exited, and then its memory cannot be read.
        let mut threads = self.tasks.process_threads(location.process);
        let futex_memory =
            threads.find_map(|thread| Some((Memory(thread.tid), Memory(thread.tid).read_u32(location.address).ok()?)));
        let Some((futex_memory, value)) = futex_memory.filter(|&(_, value)| memory.read_u32(address) == Ok(value))
        else {
            return false;
        };
        let sees_write = |(writer, write_address): (Memory, u64), (reader, read_address): (Memory, u64)| {
            writer.write(write_address, &(!value).to_le_bytes())?;
            let observed_value = reader.read_u32(read_address);
            writer.write(write_address, &value.to_le_bytes())?;
            Ok::<_, Errno>(observed_value? != value)
        };
        // Either mapping may be read-only.
        let (first_word, second_word) = ((futex_memory, location.address), (memory, address));
        sees_write(first_word, second_word).or_else(|_| sees_write(second_word, first_word)).unwrap_or(false)
    }

    fn wake_futex(&mut self, futex: FutexLocation, max_waiters: i32, bitset: u32) -> i64 {
        let waiters = self.find_futex_waiters(futex, bitset);
        let waiters_to_wake = waiters.into_iter().take(usize::try_from(max_waiters).unwrap_or_default());
        waiters_to_wake.map(|id| self.wake(id, ResumeAction::Return(0))).count() as i64
    }

    fn requeue_waiters(&mut self, source: FutexLocation, max_waiters: i32, target_address: u64) -> i64 {
        let waiters = self.find_futex_waiters(source, u32::MAX);
        let mut requeued_count = 0;
        for id in waiters.into_iter().take(usize::try_from(max_waiters).unwrap_or_default()) {
            if let Some(Wait::Futex { address, .. }) = &mut self.thread(id).wait {
                // The waiter may have mapped the memory at another address than the caller.
                let target_address = address.wrapping_add(target_address.wrapping_sub(source.address));
                let old_address = std::mem::replace(address, target_address);
                self.wait_queues.requeue_futex(id, old_address, target_address);
                requeued_count += 1;
            }
        }
        requeued_count
    }

    /// Implements `FUTEX_WAKE_OP`, which old C libraries use for condition variables. See futex(2) for the encoding of
    /// `val3`.
    fn futex_wake_op(&mut self, call: &Call, futex: FutexLocation) -> CallResult {
        let [_, _, val, val2, uaddr2, val3] = call.args;
        let sign_extend = |value: u64| (value as i32) << 20 >> 20;
        let (oparg, cmparg) = (sign_extend(val3 >> 12 & 0xfff), sign_extend(val3 & 0xfff));
        let oparg = if val3 >> 31 & 1 == 1 { 1 << (oparg & 31) } else { oparg };
        let old_value = call.memory().read_u32(uaddr2)? as i32;
        let new_value = match val3 >> 28 & 7 {
            0 => oparg,
            1 => old_value.wrapping_add(oparg),
            2 => old_value | oparg,
            3 => old_value & !oparg,
            4 => old_value ^ oparg,
            _ => return Err(Errno::ENOSYS.into()),
        };
        call.memory().write(uaddr2, &new_value.to_le_bytes())?;
        let condition_holds = match val3 >> 24 & 15 {
            0 => old_value == cmparg,
            1 => old_value != cmparg,
            2 => old_value < cmparg,
            3 => old_value <= cmparg,
            4 => old_value > cmparg,
            5 => old_value >= cmparg,
            _ => return Err(Errno::ENOSYS.into()),
        };
        let mut woken_count = self.wake_futex(futex, val as i32, u32::MAX);
        if condition_holds {
            woken_count += self.wake_futex(FutexLocation { address: uaddr2, ..futex }, val2 as i32, u32::MAX);
        }
        Ok(Action::Return(woken_count))
    }

    /// Wakes the threads whose futex word has changed. When a thread exits, the kernel clears its thread ID word, which
    /// joining threads wait on.
    pub(crate) fn wake_joiners(&mut self, process: ProcessId) {
        self.wake_all(ResumeAction::Return(0), |thread| {
            let Some(Wait::Futex { address, expected_value, .. }) = thread.wait else { return false };
            thread.process == process && Memory(thread.tid).read_u32(address).is_ok_and(|value| value != expected_value)
        });
    }
}
