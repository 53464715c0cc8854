//! A node's virtual clock. Apart from a small cost per read, it advances only when the engine's time does.
//!
//! Programs read the clock without a system call, from a page that all processes on the node share with the engine:
//!
//! | Word | Contents |
//! |---|---|
//! | 0 | The time since the start of the run, in nanoseconds |
//! | 1 | The number of clock reads. 32 reads add a microsecond, so that busy-waiting on the clock terminates. |
//! | 2 | The number of remaining [direct calls](super::direct_calls) |
//! | 3 | The descriptor that a direct call has closed |
//! | 4 | The number of remaining empty polls. The upper half says whether those polls must still trap. |
//! | 5 | The virtual thread ID and process ID of the running thread |
//! | 8 to 19 | Each clock's offset from word 0, indexed by clock ID |
//! | 32 and up | Scratch space for [`Clock::write_scratch`] |
//!
//! A second page, which is read-only for programs, contains the code that reads the first page. The limits for direct
//! calls follow that code: three descriptor bitmaps, two system call bitmaps, and the maximum number of clock reads.

use std::fs::File;
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::fs::FileExt;
use std::time::Duration;

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, SealFlag, fcntl};
use nix::libc;
use nix::sys::memfd::{MFdFlags, memfd_create};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::Rng;

use crate::Error;
use crate::engine::arch::{CLOCK_CODE, CLOCK_CODE_ADDRESS, CLOCK_PAGE_ADDRESS};
use crate::engine::direct_calls::{MAX_DIRECT_FDS, OTHER_TRANSFER_CALLS, READ_CALLS as READS_OF_FILES};
use crate::engine::random;
use crate::engine::sys::SharedPage;

/// The default wall-clock time at the start of a run, which is in November 2023.
pub(crate) const DEFAULT_START_DATE: Duration = Duration::from_secs(1_700_000_000);

pub(crate) const READS_PER_MICROSECOND: u64 = 32;

/// Word indexes in the data page. See the module documentation for the layout.
const TIME_WORD: usize = 0;
const READ_COUNT_WORD: usize = 1;
const CALL_BUDGET_WORD: usize = 2;
const CLOSED_FD_WORD: usize = 3;
const POLL_BUDGET_WORD: usize = 4;
const TID_PID_WORD: usize = 5;
const FIRST_OFFSET_WORD: usize = 8;

/// A sentinel value that is never a valid file descriptor.
const NO_FD: u64 = u32::MAX as u64;

/// Word indexes in the code page.
const FD_BITMAPS_WORD: usize = 0x800 / 8;
const CALL_BITMAPS_WORD: usize = 0x980 / 8;
const MAX_READS_WORD: usize = 0x990 / 8;

/// Programs can read clocks with an ID below this value without a system call.
const CLOCK_COUNT: i32 = 12;

/// The byte offset of the scratch space in the data page.
const SCRATCH_OFFSET: u64 = 256;

#[derive(Debug)]
pub(crate) struct Clock {
    /// The memfd that backs the data page and the code page.
    memfd: File,
    /// The page that holds the time and the direct call budget. Programs can write to this page.
    data_page: SharedPage,
    /// The page that holds the clock code and the limits for direct calls.
    code_page: SharedPage,
    /// The engine's time when the page was last updated.
    last_update: Duration,
    /// The offset of an unskewed wall clock from the time since the start of the run.
    wall_offset_ns: u64,
    /// The offset of the monotonic clock. After a reboot it can be negative, so it uses wrapping arithmetic.
    monotonic_offset_ns: u64,
    /// The wall clock's skew. A positive value means that the clock is ahead.
    skew_ns: i64,
    /// A small random delay that this node adds to the run's start date.
    start_jitter: Duration,
    /// Changes only when the node reboots.
    pub(crate) boot_id: String,
    /// The number of reads with which the next instant begins. It is too small to add time.
    pub(crate) next_read_count: u64,
}

impl Clock {
    /// Creates a clock with a random start offset. The offset keeps programs that seed an RNG from the time from
    /// getting the same seed on every node.
    pub(crate) fn new(rng: &mut ChaCha8Rng, date: Duration) -> Result<Clock, Error> {
        let memfd = memfd_create(c"clock", MFdFlags::MFD_CLOEXEC | MFdFlags::MFD_ALLOW_SEALING)
            .map_err(Error::system("creating a node's clock page"))?;
        let memfd = File::from(memfd);
        memfd
            .set_len(0x2000)
            .and_then(|()| memfd.write_all_at(&CLOCK_CODE, CLOCK_CODE_ADDRESS - CLOCK_PAGE_ADDRESS))
            .map_err(Error::system("writing a node's clock page"))?;
        // Every program on the node inherits the file. The seals prevent it from resizing the file or blocking writes.
        let seals = SealFlag::F_SEAL_SHRINK | SealFlag::F_SEAL_GROW | SealFlag::F_SEAL_SEAL;
        fcntl(&memfd, FcntlArg::F_ADD_SEALS(seals)).map_err(Error::system("sealing a node's clock page"))?;
        let map_page =
            |page_offset| SharedPage::new(&memfd, page_offset).map_err(Error::system("mapping a node's clock page"));
        let (data_page, code_page) = (map_page(0)?, map_page(CLOCK_CODE_ADDRESS - CLOCK_PAGE_ADDRESS)?);
        for (index, calls) in [&READS_OF_FILES[..], &OTHER_TRANSFER_CALLS].into_iter().enumerate() {
            code_page.set(CALL_BITMAPS_WORD + index, calls.iter().fold(0, |bits, call| bits | 1 << call.id()));
        }
        data_page.set(CLOSED_FD_WORD, NO_FD);
        let start_jitter = Duration::from_nanos(rng.next_u64() % 1_000_000);
        let monotonic_offset_ns = 1_000_000_000_000 + rng.next_u64() % 1_000_000_000_000;
        let boot_id = random::random_uuid(rng);
        let mut clock = Clock {
            memfd,
            data_page,
            code_page,
            last_update: Duration::ZERO,
            wall_offset_ns: 0,
            monotonic_offset_ns,
            skew_ns: 0,
            next_read_count: 0,
            start_jitter,
            boot_id,
        };
        clock.set_date(date);
        Ok(clock)
    }

    pub(crate) fn page_fd(&self) -> RawFd {
        self.memfd.as_raw_fd()
    }

    /// Sets the unskewed wall-clock time at the start of the run.
    pub(crate) fn set_date(&mut self, date: Duration) {
        self.wall_offset_ns = to_nanos(date + self.start_jitter);
        self.write_offsets();
    }

    /// Simulates a reboot, such as after a power loss. This resets the uptime and generates a new boot ID.
    pub(crate) fn reboot(&mut self, rng: &mut ChaCha8Rng) {
        let uptime_ns = 5_000_000_000 + rng.next_u64() % 5_000_000_000;
        self.monotonic_offset_ns = uptime_ns.wrapping_sub(to_nanos(self.time_since_run_start()));
        self.boot_id = random::random_uuid(rng);
        self.write_offsets();
    }

    /// Advances the clock to the engine's time. If reads have already moved the clock past `now`, it keeps its value so
    /// that it never goes backward.
    pub(crate) fn advance_to(&mut self, now: Duration) {
        if self.last_update != now {
            self.data_page.set(TIME_WORD, to_nanos(self.time_since_run_start().max(now)));
            self.data_page.set(READ_COUNT_WORD, std::mem::take(&mut self.next_read_count));
            self.last_update = now;
        }
    }

    /// Sets the wall clock's skew. A negative value puts the clock behind the true time.
    pub(crate) fn set_skew(&mut self, skew_ns: i64) {
        self.skew_ns = skew_ns;
        self.write_offsets();
    }

    fn write_offsets(&self) {
        for clock_id in 0..CLOCK_COUNT {
            self.data_page.set(FIRST_OFFSET_WORD + clock_id as usize, self.clock_offset_ns(clock_id));
        }
    }

    /// Sets the CPU-time clocks for the process and thread that run next.
    pub(crate) fn set_cpu_times(&self, process_cpu_time: Duration, thread_cpu_time: Duration) {
        let now = to_nanos(self.time_since_run_start());
        for (clock, cpu_time) in
            [(libc::CLOCK_PROCESS_CPUTIME_ID, process_cpu_time), (libc::CLOCK_THREAD_CPUTIME_ID, thread_cpu_time)]
        {
            self.data_page.set(FIRST_OFFSET_WORD + clock as usize, to_nanos(cpu_time).wrapping_sub(now));
        }
    }

    /// Allows the program to make `max_calls` direct calls, of which `max_empty_polls` may be polls that find no input.
    /// The budget expires at `expires_at`, measured from the start of the run. If `may_have_input` is set, the engine
    /// may have more input to deliver, so empty polls still trap.
    pub(crate) fn grant_direct_calls(
        &self,
        max_calls: u64,
        max_empty_polls: u32,
        may_have_input: bool,
        expires_at: Duration,
    ) {
        let remaining_ns = to_nanos(expires_at).saturating_sub(self.data_page.get(TIME_WORD));
        self.code_page.set(MAX_READS_WORD, remaining_ns.div_ceil(1000) * READS_PER_MICROSECOND);
        self.data_page.set(CALL_BUDGET_WORD, max_calls);
        self.data_page.set(POLL_BUDGET_WORD, u64::from(max_empty_polls) | u64::from(may_have_input) << 32);
    }

    /// Publishes the virtual thread ID and process ID of the thread that runs next.
    pub(crate) fn publish_ids(&self, tid: i32, pid: i32) {
        self.data_page.set(TID_PID_WORD, u64::from(tid as u32) | u64::from(pid as u32) << 32);
    }

    /// Revokes the direct call budget, and returns the number of unused calls and unused empty polls.
    pub(crate) fn revoke_direct_call_budget(&self) -> (u64, u32) {
        let remaining_calls = self.data_page.get(CALL_BUDGET_WORD) as u32 as i32;
        self.data_page.set(CALL_BUDGET_WORD, 0);
        (remaining_calls.max(0) as u64, self.data_page.get(POLL_BUDGET_WORD) as u32)
    }

    /// Returns and clears the descriptor that a direct call has closed, if any.
    pub(crate) fn take_closed_fd(&self) -> Option<i32> {
        let closed_fd = self.data_page.get(CLOSED_FD_WORD);
        self.data_page.set(CLOSED_FD_WORD, NO_FD);
        (closed_fd != NO_FD).then_some(closed_fd as i32)
    }

    /// Publishes three bitmaps: the descriptors that direct calls may read, may use for other operations, and may
    /// close.
    pub(crate) fn publish_direct_fds(&self, fd_bitmaps: &[[u64; MAX_DIRECT_FDS / 64]; 3]) {
        for (index, &bits) in fd_bitmaps.iter().flatten().enumerate() {
            self.code_page.set(FD_BITMAPS_WORD + index, bits);
        }
    }

    /// Overwrites a part of the code that reads the clock.
    pub(crate) fn patch_code(&self, offset: usize, bytes: &[u8]) {
        let file_offset = CLOCK_CODE_ADDRESS - CLOCK_PAGE_ADDRESS + offset as u64;
        self.memfd.write_all_at(bytes, file_offset).expect("the clock's memfd is large enough");
    }

    /// Returns the number of clock reads since the clock last advanced to the engine's time.
    pub(crate) fn read_count(&self) -> u64 {
        self.data_page.get(READ_COUNT_WORD)
    }

    /// Advances the clock by the cost of `read_count` clock reads.
    pub(crate) fn charge_reads(&self, read_count: u64) {
        self.data_page.set(READ_COUNT_WORD, self.read_count() + read_count);
    }

    /// Returns the time since the start of the run, including the cost of clock reads.
    pub(crate) fn time_since_run_start(&self) -> Duration {
        let reads = self.read_count();
        Duration::from_nanos(self.data_page.get(TIME_WORD)) + Duration::from_micros(reads / READS_PER_MICROSECOND)
    }

    /// Returns the current value of the given clock, and charges for one read.
    pub(crate) fn read(&self, clock_id: i32) -> Duration {
        self.charge_reads(1);
        let offset_ns = match clock_id {
            libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID => {
                self.data_page.get(FIRST_OFFSET_WORD + clock_id as usize)
            }
            _ => self.clock_offset_ns(clock_id),
        };
        Duration::from_nanos(to_nanos(self.time_since_run_start()).wrapping_add(offset_ns))
    }

    /// Converts a time since the start of the run to the node's uptime.
    pub(crate) fn to_uptime(&self, time: Duration) -> Duration {
        Duration::from_nanos(to_nanos(time).wrapping_add(self.monotonic_offset_ns))
    }

    /// Returns the given clock's offset from the time since the start of the run.
    fn clock_offset_ns(&self, clock_id: i32) -> u64 {
        if is_wall_clock(clock_id) {
            self.wall_offset_ns.saturating_add_signed(self.skew_ns)
        } else {
            self.monotonic_offset_ns
        }
    }

    /// Converts `time` on the given clock to a time since the start of the run. Returns the current time if `time` has
    /// already passed.
    pub(crate) fn to_run_time(&self, clock_id: i32, time: Duration) -> Duration {
        let now = self.time_since_run_start();
        let clock_now = Duration::from_nanos(to_nanos(now).wrapping_add(self.clock_offset_ns(clock_id)));
        now + time.saturating_sub(clock_now)
    }

    /// Returns the time remaining until the given clock reaches `time`.
    pub(crate) fn time_until(&self, clock_id: i32, time: Duration) -> Duration {
        self.to_run_time(clock_id, time).saturating_sub(self.time_since_run_start())
    }

    /// Copies `bytes` to scratch space that the node's processes can read and write, and returns its address. The next
    /// call overwrites the data. Panics if `bytes` does not fit.
    pub(crate) fn write_scratch(&self, bytes: &[u8]) -> u64 {
        self.try_write_scratch(bytes).expect("the note fits in the clock page")
    }

    /// Like [`Clock::write_scratch`], but fails with `ENAMETOOLONG` if `bytes` does not fit. Use this for data that
    /// comes from a program.
    pub(crate) fn try_write_scratch(&self, bytes: &[u8]) -> Result<u64, Errno> {
        if bytes.len() as u64 > 0x1000 - SCRATCH_OFFSET {
            return Err(Errno::ENAMETOOLONG);
        }
        self.memfd.write_all_at(bytes, SCRATCH_OFFSET).expect("the clock's memfd is large enough");
        Ok(CLOCK_PAGE_ADDRESS + SCRATCH_OFFSET)
    }
}

/// Returns whether the given clock is a wall clock, which can be skewed.
pub(crate) fn is_wall_clock(clock_id: i32) -> bool {
    matches!(
        clock_id,
        libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_REALTIME_ALARM | libc::CLOCK_TAI
    )
}

pub(crate) fn to_nanos(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn new_clock() -> Clock {
        Clock::new(&mut random::node_rng(1, 0, 0), DEFAULT_START_DATE).unwrap()
    }

    #[test]
    fn clock_file_cannot_be_resized_or_sealed_against_writes() {
        let mut clock = new_clock();
        for length in [0, 0x1000, 0x3000] {
            assert_eq!(clock.memfd.set_len(length).unwrap_err().raw_os_error(), Some(libc::EPERM), "length {length}");
        }
        assert_eq!(fcntl(&clock.memfd, FcntlArg::F_ADD_SEALS(SealFlag::F_SEAL_FUTURE_WRITE)), Err(Errno::EPERM));
        clock.advance_to(Duration::from_secs(1));
        assert_eq!(clock.time_since_run_start(), Duration::from_secs(1));
        assert_eq!(clock.try_write_scratch(b"still writable"), Ok(CLOCK_PAGE_ADDRESS + SCRATCH_OFFSET));
    }

    #[test]
    fn mapping_requires_a_sealed_file_that_contains_the_page() {
        let unsealed_file = File::from(memfd_create(c"unsealed", MFdFlags::MFD_CLOEXEC).unwrap());
        unsealed_file.set_len(0x1000).unwrap();
        assert!(SharedPage::new(&unsealed_file, 0).is_err());
        let clock = new_clock();
        assert!(SharedPage::new(&clock.memfd, 0x1000).is_ok());
        assert!(SharedPage::new(&clock.memfd, 0x2000).is_err());
    }
}
