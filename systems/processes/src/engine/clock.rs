//! A node's clock: it stands while its programs run, and moves when the engine's time does.
//!
//! Programs read it without a system call, from a page that all processes of the node share with the engine:
//!
//! | word | holds |
//! |---|---|
//! | 0 | the time since the start, in nanoseconds |
//! | 1 | how often the clock was read: 32 reads take a microsecond, so that a loop that waits for a time to come ends |
//! | 2 | how many [direct calls](super::direct) are left |
//! | 3 | the descriptor that one of them has closed |
//! | 4 | how many may look for input in vain; in the upper half, whether those stop all the same |
//! | 5 | the numbers of the thread that runs and of its process |
//! | 8 to 19 | what each clock adds to the time, by its number |
//! | from 32 on | room for [`Clock::write_scratch`] |
//!
//! A second page, which programs can't change, has the code that reads the first. Behind it stands what direct calls
//! may do: three sets of
//! descriptors, two of calls, and how often the clock may have been read.

use std::fs::File;
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::fs::FileExt;
use std::time::Duration;

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, SealFlag, fcntl};
use nix::libc;
use nix::sys::memfd::{MFdFlags, memfd_create};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::RngCore;

use crate::engine::direct::{MAX_DIRECT_FDS, OTHER_TRANSFER_CALLS, READ_CALLS as READS_OF_FILES};
use crate::engine::processor::{CLOCK_CODE, CLOCK_CODE_ADDRESS, CLOCK_PAGE_ADDRESS};
use crate::engine::random;
use crate::engine::sys::SharedPage;
use crate::error::Error;

/// The date of runs that no other was set for: a day in November 2023.
pub(crate) const WALL_START: Duration = Duration::from_secs(1_700_000_000);

pub(crate) const READS_PER_MICROSECOND: u64 = 32;

/// The words of the page.
const TIME_WORD: usize = 0;
const READ_COUNT_WORD: usize = 1;
const CALL_BUDGET_WORD: usize = 2;
const CLOSED_FD_WORD: usize = 3;
const POLL_BUDGET_WORD: usize = 4;
const TID_PID_WORD: usize = 5;
const FIRST_OFFSET_WORD: usize = 8;

/// No descriptor has this number.
const NO_FD: u64 = u32::MAX as u64;

/// The words of the second one.
const FD_BITMAPS_WORD: usize = 0x800 / 8;
const CALL_BITMAPS_WORD: usize = 0x980 / 8;
const MAX_READS_WORD: usize = 0x990 / 8;

/// The clocks that programs read without a system call have the numbers below this.
const CLOCK_COUNT: i32 = 12;

/// Where in the page the notes start.
const SCRATCH_OFFSET: u64 = 256;

#[derive(Debug)]
pub(crate) struct Clock {
    page: File,
    words: SharedPage,
    code: SharedPage,
    /// The engine's time when the page was last written.
    last_update: Duration,
    /// What a wall clock that is right adds to the time since the start, in nanoseconds.
    wall_offset_ns: u64,
    /// What a monotonic clock adds. It wraps when the machine starts anew.
    monotonic_offset_ns: u64,
    /// How far the wall clock is wrong.
    skew_ns: i64,
    /// How much later than the date of the run this machine's clock begins.
    start_jitter: Duration,
    boot_id: String,
}

impl Clock {
    /// Machines are never switched on in the same microsecond: where they were, programs that draw from the time draw the same.
    pub(crate) fn new(rng: &mut ChaCha8Rng, date: Duration) -> Result<Clock, Error> {
        let page = memfd_create(c"clock", MFdFlags::MFD_CLOEXEC | MFdFlags::MFD_ALLOW_SEALING)
            .map_err(Error::system("creating a node's clock page"))?;
        let page = File::from(page);
        page.set_len(0x2000)
            .and_then(|()| page.write_all_at(&CLOCK_CODE, CLOCK_CODE_ADDRESS - CLOCK_PAGE_ADDRESS))
            .map_err(Error::system("writing a node's clock page"))?;
        // Every program on the node inherits the file. The seals prevent it from resizing the file or blocking writes.
        let seals = SealFlag::F_SEAL_SHRINK | SealFlag::F_SEAL_GROW | SealFlag::F_SEAL_SEAL;
        fcntl(&page, FcntlArg::F_ADD_SEALS(seals)).map_err(Error::system("sealing a node's clock page"))?;
        let map_page = |offset| SharedPage::new(&page, offset).map_err(Error::system("mapping a node's clock page"));
        let (words, code) = (map_page(0)?, map_page(CLOCK_CODE_ADDRESS - CLOCK_PAGE_ADDRESS)?);
        for (index, calls) in [&READS_OF_FILES[..], &OTHER_TRANSFER_CALLS].into_iter().enumerate() {
            code.set(CALL_BITMAPS_WORD + index, calls.iter().fold(0, |bits, call| bits | 1 << call.id()));
        }
        words.set(CLOSED_FD_WORD, NO_FD);
        let offset = Duration::from_nanos(rng.next_u64() % 1_000_000);
        let monotonic = 1_000_000_000_000 + rng.next_u64() % 1_000_000_000_000;
        let boot_id = random::uuid(rng);
        let mut clock = Clock {
            page,
            words,
            code,
            last_update: Duration::ZERO,
            wall_offset_ns: 0,
            monotonic_offset_ns: monotonic,
            skew_ns: 0,
            start_jitter: offset,
            boot_id,
        };
        clock.set_date(date);
        Ok(clock)
    }

    pub(crate) fn page_fd(&self) -> RawFd {
        self.page.as_raw_fd()
    }

    /// What a wall clock that is right shows at the start of the run.
    pub(crate) fn set_date(&mut self, date: Duration) {
        self.wall_offset_ns = nanoseconds(date + self.start_jitter);
        self.write_offsets();
    }

    /// The machine starts anew, as after a loss of power.
    pub(crate) fn reboot(&mut self, rng: &mut ChaCha8Rng) {
        let uptime_ns = 5_000_000_000 + rng.next_u64() % 5_000_000_000;
        self.monotonic_offset_ns = uptime_ns.wrapping_sub(nanoseconds(self.since_start()));
        self.boot_id = random::uuid(rng);
        self.write_offsets();
    }

    /// The same until the machine starts anew.
    pub(crate) fn boot_id(&self) -> &str {
        &self.boot_id
    }

    /// Moves it to the engine's time; a clock that reads took further waits there.
    pub(crate) fn advance_to(&mut self, now: Duration) {
        if self.last_update != now {
            self.words.set(TIME_WORD, nanoseconds(self.since_start().max(now)));
            self.words.set(READ_COUNT_WORD, 0);
            self.last_update = now;
        }
    }

    /// Sets the wall clock ahead of the true time, or behind it.
    pub(crate) fn set_skew(&mut self, skew_ns: i64) {
        self.skew_ns = skew_ns;
        self.write_offsets();
    }

    fn write_offsets(&self) {
        for clock_id in 0..CLOCK_COUNT {
            self.words.set(FIRST_OFFSET_WORD + clock_id as usize, self.clock_offset_ns(clock_id));
        }
    }

    /// What the process and the thread that run next have used of the processor.
    pub(crate) fn set_cpu_times(&self, process: Duration, thread: Duration) {
        let now = nanoseconds(self.since_start());
        for (clock, cpu_time) in [(libc::CLOCK_PROCESS_CPUTIME_ID, process), (libc::CLOCK_THREAD_CPUTIME_ID, thread)] {
            self.words.set(FIRST_OFFSET_WORD + clock as usize, nanoseconds(cpu_time).wrapping_sub(now));
        }
    }

    /// The program may make so many direct calls, and so many of them may look for input and find none, until this time
    /// since the cluster began. Those stop all the same if the engine `may_have_input` more.
    pub(crate) fn grant_direct_calls(&self, calls: u64, empty_polls: u32, may_have_input: bool, until: Duration) {
        let remaining_ns = nanoseconds(until).saturating_sub(self.words.get(TIME_WORD));
        self.code.set(MAX_READS_WORD, remaining_ns.div_ceil(1000) * READS_PER_MICROSECOND);
        self.words.set(CALL_BUDGET_WORD, calls);
        self.words.set(POLL_BUDGET_WORD, u64::from(empty_polls) | u64::from(may_have_input) << 32);
    }

    /// What the thread that runs next and its process are called.
    pub(crate) fn publish_ids(&self, tid: i32, pid: i32) {
        self.words.set(TID_PID_WORD, u64::from(tid as u32) | u64::from(pid as u32) << 32);
    }

    /// How many of both are left. There are none from now on.
    pub(crate) fn take_grant(&self) -> (u64, u32) {
        let remaining_calls = self.words.get(CALL_BUDGET_WORD) as u32 as i32;
        self.words.set(CALL_BUDGET_WORD, 0);
        (remaining_calls.max(0) as u64, self.words.get(POLL_BUDGET_WORD) as u32)
    }

    /// The descriptor that a direct call has closed since this was last asked.
    pub(crate) fn take_closed_fd(&self) -> Option<i32> {
        let closed_fd = self.words.get(CLOSED_FD_WORD);
        self.words.set(CLOSED_FD_WORD, NO_FD);
        (closed_fd != NO_FD).then_some(closed_fd as i32)
    }

    /// The descriptors that direct calls may read, those with which they may do more, and those that they may close.
    pub(crate) fn publish_direct_fds(&self, descriptors: &[[u64; MAX_DIRECT_FDS / 64]; 3]) {
        for (index, &bits) in descriptors.iter().flatten().enumerate() {
            self.code.set(FD_BITMAPS_WORD + index, bits);
        }
    }

    /// Lets as much time pass as it takes to read the clock so often.
    pub(crate) fn charge_reads(&self, reads: u64) {
        self.words.set(READ_COUNT_WORD, self.words.get(READ_COUNT_WORD) + reads);
    }

    /// The time since the cluster began, and what reading the clock took on top of it.
    pub(crate) fn since_start(&self) -> Duration {
        let reads = self.words.get(READ_COUNT_WORD);
        Duration::from_nanos(self.words.get(TIME_WORD)) + Duration::from_micros(reads / READS_PER_MICROSECOND)
    }

    /// What a read of the clock with this number shows.
    pub(crate) fn read(&self, clock_id: i32) -> Duration {
        self.charge_reads(1);
        let offset_ns = match clock_id {
            libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID => {
                self.words.get(FIRST_OFFSET_WORD + clock_id as usize)
            }
            _ => self.clock_offset_ns(clock_id),
        };
        Duration::from_nanos(nanoseconds(self.since_start()).wrapping_add(offset_ns))
    }

    /// What the uptime was at this time since the cluster began.
    pub(crate) fn since_boot(&self, time: Duration) -> Duration {
        Duration::from_nanos(nanoseconds(time).wrapping_add(self.monotonic_offset_ns))
    }

    /// What this clock adds to the time since the start.
    fn clock_offset_ns(&self, clock_id: i32) -> u64 {
        if is_wall_clock(clock_id) {
            self.wall_offset_ns.saturating_add_signed(self.skew_ns)
        } else {
            self.monotonic_offset_ns
        }
    }

    /// The time since the cluster began at which this clock shows `time`, or now if it has.
    pub(crate) fn to_run_time(&self, clock_id: i32, time: Duration) -> Duration {
        let now = self.since_start();
        let clock_now = Duration::from_nanos(nanoseconds(now).wrapping_add(self.clock_offset_ns(clock_id)));
        now + time.saturating_sub(clock_now)
    }

    /// How long it takes until this clock shows `time`.
    pub(crate) fn time_until(&self, clock_id: i32, time: Duration) -> Duration {
        self.to_run_time(clock_id, time).saturating_sub(self.since_start())
    }

    /// Puts bytes where the node's processes can read and write them, and says at which address. The next note overwrites them.
    pub(crate) fn write_scratch(&self, bytes: &[u8]) -> u64 {
        self.try_write_scratch(bytes).expect("the note fits in the clock page")
    }

    /// The same for bytes that come from a program, which may be too many.
    pub(crate) fn try_write_scratch(&self, bytes: &[u8]) -> Result<u64, Errno> {
        if bytes.len() as u64 > 0x1000 - SCRATCH_OFFSET {
            return Err(Errno::ENAMETOOLONG);
        }
        self.page.write_all_at(bytes, SCRATCH_OFFSET).expect("the clock's memfd is large enough");
        Ok(CLOCK_PAGE_ADDRESS + SCRATCH_OFFSET)
    }
}

/// Whether this clock tells the date, so that it can be set.
pub(crate) fn is_wall_clock(clock_id: i32) -> bool {
    const CLOCK_REALTIME_ALARM: i32 = 8;
    matches!(clock_id, libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | CLOCK_REALTIME_ALARM | libc::CLOCK_TAI)
}

pub(crate) fn nanoseconds(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn new_clock() -> Clock {
        Clock::new(&mut random::node_rng(1, 0, 0), WALL_START).unwrap()
    }

    #[test]
    fn clock_file_cannot_be_resized_or_sealed_against_writes() {
        let mut clock = new_clock();
        for length in [0, 0x1000, 0x3000] {
            assert_eq!(clock.page.set_len(length).unwrap_err().raw_os_error(), Some(libc::EPERM), "length {length}");
        }
        assert_eq!(fcntl(&clock.page, FcntlArg::F_ADD_SEALS(SealFlag::F_SEAL_FUTURE_WRITE)), Err(Errno::EPERM));
        clock.advance_to(Duration::from_secs(1));
        assert_eq!(clock.since_start(), Duration::from_secs(1));
        assert_eq!(clock.try_write_scratch(b"still writable"), Ok(CLOCK_PAGE_ADDRESS + SCRATCH_OFFSET));
    }

    #[test]
    fn mapping_requires_a_sealed_file_that_contains_the_page() {
        let unsealed = File::from(memfd_create(c"unsealed", MFdFlags::MFD_CLOEXEC).unwrap());
        unsealed.set_len(0x1000).unwrap();
        assert!(SharedPage::new(&unsealed, 0).is_err());
        let clock = new_clock();
        assert!(SharedPage::new(&clock.page, 0x1000).is_ok());
        assert!(SharedPage::new(&clock.page, 0x2000).is_err());
    }
}
