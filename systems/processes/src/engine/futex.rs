//! Futexes: threads that wait for one another do it here, so that who wakes is the same in every run.
//!
//! A futex is identified by its memory, not by its address. Shared memory may be mapped at different addresses, and after `fork` the same
//! address may refer to two private copies.

use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::memory::Memory;
use crate::engine::tasks::{Next, ProcessId, ThreadId, Wait};

const FUTEX_LOCK_PI2: i32 = 13;

/// Where a futex is.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Place {
    pub(crate) process: ProcessId,
    pub(crate) address: u64,
    /// Other processes may use it.
    pub(crate) shared: bool,
}

impl Engine {
    pub(crate) fn handle_futex(&mut self, call: &Call) -> Result<Action, Fault> {
        match call.number {
            S::sched_yield => {
                // Who yields in a loop waits for time to pass, or for another thread.
                self.node(call).clock.pass(64);
                return Ok(Action::Yield);
            }
            S::futex_waitv => return Err(Errno::ENOSYS.into()),
            _ => {}
        }
        let [address, operation, count, time_or_count, other, last] = call.args;
        let shared = operation as i32 & libc::FUTEX_PRIVATE_FLAG == 0;
        let bits = last as u32;
        match operation as i32 & libc::FUTEX_CMD_MASK {
            libc::FUTEX_WAIT => self.wait_futex(call, shared, u32::MAX, false),
            libc::FUTEX_WAIT_BITSET => self.wait_futex(call, shared, bits, true),
            libc::FUTEX_WAKE => Ok(Action::Answer(self.wake_futex(call, address, shared, count as i32, u32::MAX))),
            libc::FUTEX_WAKE_BITSET => Ok(Action::Answer(self.wake_futex(call, address, shared, count as i32, bits))),
            command @ (libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE) => {
                if command == libc::FUTEX_CMP_REQUEUE && call.memory().half(address)? != bits {
                    return Err(Errno::EAGAIN.into());
                }
                let woken = self.wake_futex(call, address, shared, count as i32, u32::MAX);
                Ok(Action::Answer(woken + self.requeue(call, address, shared, time_or_count as i32, other)))
            }
            libc::FUTEX_WAKE_OP => self.wake_and_change(call, shared),
            command @ (libc::FUTEX_LOCK_PI | FUTEX_LOCK_PI2) => {
                // The older one has no flag for its clock, which tells the date.
                let wall = command == libc::FUTEX_LOCK_PI || operation as i32 & libc::FUTEX_CLOCK_REALTIME != 0;
                let deadline = self.futex_deadline(call, Some(wall))?;
                self.lock(call, false, deadline)
            }
            libc::FUTEX_TRYLOCK_PI => self.lock(call, true, None),
            libc::FUTEX_UNLOCK_PI => self.unlock(call),
            _ => Err(Errno::ENOSYS.into()),
        }
    }

    fn wait_futex(&mut self, call: &Call, shared: bool, bits: u32, absolute: bool) -> Result<Action, Fault> {
        let [address, operation, expected, ..] = call.args;
        let seen = call.memory().half(address)?;
        if seen != expected as u32 {
            return Err(Errno::EAGAIN.into());
        }
        let wall = operation as i32 & libc::FUTEX_CLOCK_REALTIME != 0;
        let deadline = self.futex_deadline(call, absolute.then_some(wall))?;
        let place = self.wait_queues.next_futex_ticket();
        Ok(Action::Wait(Wait::Futex { address, shared, bits, seen, place }, deadline))
    }

    /// Until when a thread waits for a futex: for a while, or until the wall clock or the monotonic one shows a time.
    fn futex_deadline(&mut self, call: &Call, until_wall: Option<bool>) -> Result<Option<Duration>, Errno> {
        if call.args[3] == 0 {
            return Ok(None);
        }
        let time = call.memory().timespec(call.args[3])?;
        let clock = |wall| if wall { libc::CLOCK_REALTIME } else { libc::CLOCK_MONOTONIC };
        let time = until_wall.map_or(time, |wall| self.wait_until(call, clock(wall), time));
        Ok(Some(self.deadline(call, time)))
    }

    /// Those who wait there, in the order in which they began to.
    pub(crate) fn waiters(&self, at: Place, mask: u32) -> Vec<ThreadId> {
        let node = self.tasks.processes[&at.process].node;
        // Another process may have shared memory at another address.
        let (from, to) = if at.shared { (0, u64::MAX) } else { (at.address, at.address) };
        let waiting: Vec<(u64, ThreadId, Place)> = self
            .wait_queues
            .futex_waiters(from, to)
            .filter_map(|id| Some((id, self.tasks.threads.get(&id).filter(|thread| thread.node == node)?)))
            .filter_map(|(id, thread)| match thread.wait {
                Some(Wait::Futex { address, bits, place, shared, .. }) if bits & mask != 0 => {
                    Some((place, id, Place { process: thread.process, address, shared }))
                }
                _ => None,
            })
            .collect();
        let mut found: Vec<(u64, ThreadId)> = Vec::new();
        for (place, id, other) in waiting {
            let meets = other.process == at.process && other.address == at.address
                || other.shared
                    && at.shared
                    && self.is_same_word(at, Memory(self.tasks.threads[&id].tid), other.address);
            if meets {
                found.push((place, id));
            }
        }
        found.sort_unstable();
        found.into_iter().map(|(_, id)| id).collect()
    }

    /// Returns whether `at` and the word at `address` in `memory` are the same physical memory.
    ///
    /// The engine does not see `munmap` or `mremap`, so it cannot cache mappings. It changes one word briefly and reads the other instead. No
    /// program can notice this, because all threads are stopped.
    fn is_same_word(&self, at: Place, memory: Memory, address: u64) -> bool {
        const PAGE_SIZE: u64 = 4096;
        if at.address % PAGE_SIZE != address % PAGE_SIZE {
            return false;
        }
        // The main thread may have exited, and then its memory cannot be read.
        let mut threads = self.tasks.threads.values().filter(|thread| thread.process == at.process);
        let own = threads.find_map(|thread| Some((Memory(thread.tid), Memory(thread.tid).half(at.address).ok()?)));
        let Some((own, value)) = own.filter(|&(_, value)| memory.half(address) == Ok(value)) else { return false };
        let mirrors = |(writer, written): (Memory, u64), (reader, read): (Memory, u64)| {
            writer.write(written, &(!value).to_le_bytes())?;
            let seen = reader.half(read);
            writer.write(written, &value.to_le_bytes())?;
            Ok::<_, Errno>(seen? != value)
        };
        // Either mapping may be read-only.
        let (one, other) = ((own, at.address), (memory, address));
        mirrors(one, other).or_else(|_| mirrors(other, one)).unwrap_or(false)
    }

    fn wake_futex(&mut self, call: &Call, address: u64, shared: bool, count: i32, bits: u32) -> i64 {
        let waiters = self.waiters(Place { process: call.process, address, shared }, bits);
        let woken = waiters.into_iter().take(usize::try_from(count).unwrap_or_default());
        woken.map(|id| self.wake(id, Next::Answer(0))).count() as i64
    }

    fn requeue(&mut self, call: &Call, from: u64, shared: bool, count: i32, to: u64) -> i64 {
        let waiters = self.waiters(Place { process: call.process, address: from, shared }, u32::MAX);
        let mut moved = 0;
        for id in waiters.into_iter().take(usize::try_from(count).unwrap_or_default()) {
            if let Some(Wait::Futex { address, .. }) = &mut self.thread(id).wait {
                // The waiter may have mapped the memory at another address than the caller.
                let to = address.wrapping_add(to.wrapping_sub(from));
                let before = std::mem::replace(address, to);
                self.wait_queues.requeue_futex(id, before, to);
                moved += 1;
            }
        }
        moved
    }

    /// `FUTEX_WAKE_OP`, which old C libraries use for condition variables: futex(2) has what the numbers mean.
    fn wake_and_change(&mut self, call: &Call, shared: bool) -> Result<Action, Fault> {
        let [first, _, count, second_count, second, encoded] = call.args;
        let signed = |value: u64| (value as i32) << 20 >> 20;
        let (operand, compared) = (signed(encoded >> 12 & 0xfff), signed(encoded & 0xfff));
        let operand = if encoded >> 31 & 1 == 1 { 1 << (operand & 31) } else { operand };
        let old = call.memory().half(second)? as i32;
        let new = match encoded >> 28 & 7 {
            0 => operand,
            1 => old.wrapping_add(operand),
            2 => old | operand,
            3 => old & !operand,
            4 => old ^ operand,
            _ => return Err(Errno::ENOSYS.into()),
        };
        call.memory().write(second, &new.to_le_bytes())?;
        let holds = match encoded >> 24 & 15 {
            0 => old == compared,
            1 => old != compared,
            2 => old < compared,
            3 => old <= compared,
            4 => old > compared,
            5 => old >= compared,
            _ => return Err(Errno::ENOSYS.into()),
        };
        let mut woken = self.wake_futex(call, first, shared, count as i32, u32::MAX);
        if holds {
            woken += self.wake_futex(call, second, shared, second_count as i32, u32::MAX);
        }
        Ok(Action::Answer(woken))
    }

    /// A thread that ends clears a number for which others wait.
    pub(crate) fn wake_joiners(&mut self, process: ProcessId) {
        let mut joiners = Vec::new();
        for (&id, thread) in self.tasks.threads.iter().filter(|(_, thread)| thread.process == process) {
            if let Some(Wait::Futex { address, seen, .. }) = thread.wait
                && Memory(thread.tid).half(address).is_ok_and(|now| now != seen)
            {
                joiners.push(id);
            }
        }
        for id in joiners {
            self.wake(id, Next::Answer(0));
        }
    }
}
