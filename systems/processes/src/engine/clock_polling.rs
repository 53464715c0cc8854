//! Reduces the CPU cost of threads that read the clock in a loop until a deadline.
//!
//! A clock read takes 1/32 µs of simulated time, but an interpreter needs hundreds of times more CPU time for each
//! iteration of such a loop. A scheduler that wakes 10 ms early and polls until its task is due would cost seconds.

use crate::engine::arch::{CLOCK_CODE, CLOCK_CODE_ADDRESS, SYSCALL_INSTRUCTION};
use crate::engine::clock::{Clock, READS_PER_MICROSECOND};
use crate::engine::{Engine, Registers, ThreadId};

/// With acceleration, a node uses up a time slice each time that it has read the clock this often in one instant.
const READS_PER_ACCELERATED_SLICE: u32 = 1024;

/// Shortens the following slices to a prime number of reads. Otherwise, the clock would always jump at the same point of
/// a loop, and a program that waits for a tick between two particular reads might never see one.
const SKIPPED_READS: u64 = 3;

/// The cost of a time slice, in clock reads.
const READS_PER_SLICE: u64 = 1024 * READS_PER_MICROSECOND;

/// The offset in [`CLOCK_CODE`] of the bit mask that selects the reads that call `sched_yield`.
const YIELD_MASK_OFFSET: usize = 0xe2;

/// The offset in [`CLOCK_CODE`] of the instruction that follows the call to `sched_yield`.
const YIELD_RETURN_OFFSET: usize = 0xef;

const _: () = {
    assert!(CLOCK_CODE[YIELD_MASK_OFFSET] == 0xff && CLOCK_CODE[YIELD_MASK_OFFSET + 1] == 0x7f);
    assert!(CLOCK_CODE[YIELD_RETURN_OFFSET - 2] == SYSCALL_INSTRUCTION[0]);
    assert!(CLOCK_CODE[YIELD_RETURN_OFFSET - 1] == SYSCALL_INSTRUCTION[1]);
};

/// The number of clock reads without a stop that identifies a loop as one that polls the clock.
const MIN_POLLING_READS: u64 = 64;

/// The engine's state for threads that poll the clock.
#[derive(Debug, Default)]
pub(crate) struct ClockPolling {
    is_accelerated: bool,
    /// The number of reads on the running thread's node when the thread was last resumed.
    pub(super) reads_at_resume: u64,
}

impl ClockPolling {
    /// Applies the acceleration, if it is on, to the clock of a node that has not started a program yet.
    pub(crate) fn configure(&self, clock: &Clock) {
        if self.is_accelerated {
            clock.patch_code(YIELD_MASK_OFFSET, &(READS_PER_ACCELERATED_SLICE - 1).to_le_bytes());
        }
    }
}

impl Engine {
    /// Makes time pass 32 times faster for programs that read the clock in a loop.
    ///
    /// Call this before starting any program. Two runs are identical only if they agree on this setting.
    pub fn accelerate_clock_polling(&mut self) {
        self.clock_polling.is_accelerated = true;
        self.nodes.iter().for_each(|node| self.clock_polling.configure(&node.clock));
    }

    /// Uses up the time slice of a thread that has entered a system call, if the clock code made that call.
    pub(super) fn charge_clock_polling(&mut self, id: ThreadId, entry_registers: &Registers) {
        if entry_registers.rip != CLOCK_CODE_ADDRESS + YIELD_RETURN_OFFSET as u64 {
            return;
        }
        let clock = &mut self.nodes[self.tasks[id].node.0].clock;
        if self.clock_polling.is_accelerated {
            clock.charge_reads(READS_PER_SLICE);
        }
        clock.next_read_count = SKIPPED_READS;
    }

    /// Returns whether the running thread keeps reading the clock. Such a loop makes a system call after a fixed number
    /// of reads, and its registers never repeat, so single-stepping the loop would only waste time.
    pub(super) fn is_polling_clock(&self, id: ThreadId) -> bool {
        let read_count = self.nodes[self.tasks[id].node.0].clock.read_count();
        read_count.saturating_sub(self.clock_polling.reads_at_resume) >= MIN_POLLING_READS
    }
}
