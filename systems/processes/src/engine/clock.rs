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
//! | from 32 on | room for [`Clock::note`] |
//!
//! A second page, which programs can't change, has the code that reads the first. Behind it stands what direct calls may do: three sets of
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

use crate::engine::direct::{DESCRIPTORS, OTHERS, READS as READS_OF_FILES};
use crate::engine::processor::{CLOCK_CODE, CODE, PAGE};
use crate::engine::random;
use crate::engine::sys::SharedWords;
use crate::error::Error;

/// The date of runs that no other was set for: a day in November 2023.
pub(crate) const WALL_START: Duration = Duration::from_secs(1_700_000_000);

pub(crate) const READS_PER_MICROSECOND: u64 = 32;

/// The words of the page.
const SHOWN: usize = 0;
const READS: usize = 1;
const GRANTED: usize = 2;
const CLOSED: usize = 3;
const LOOKS: usize = 4;
const NUMBERS: usize = 5;
const ADDED: usize = 8;

/// No descriptor has this number.
const NONE: u64 = u32::MAX as u64;

/// The words of the second one.
const DIRECT: usize = 0x800 / 8;
const DIRECT_CALLS: usize = 0x980 / 8;
const DIRECT_READS: usize = 0x990 / 8;

/// The clocks that programs read without a system call have the numbers below this.
const CLOCKS: i32 = 12;

/// Where in the page the notes start.
const NOTES: u64 = 256;

#[derive(Debug)]
pub(crate) struct Clock {
    page: File,
    words: SharedWords,
    code: SharedWords,
    /// The engine's time when the page was last written.
    written: Duration,
    /// What a wall clock that is right adds to the time since the start, in nanoseconds.
    wall: u64,
    /// What a monotonic clock adds. It wraps when the machine starts anew.
    monotonic: u64,
    /// How far the wall clock is wrong.
    ahead_ns: i64,
    /// How much later than the date of the run this machine's clock begins.
    offset: Duration,
    boot_id: String,
}

impl Clock {
    /// Machines are never switched on in the same microsecond: where they were, programs that draw from the time draw the same.
    pub(crate) fn new(random: &mut ChaCha8Rng, date: Duration) -> Result<Clock, Error> {
        let page = memfd_create(c"clock", MFdFlags::MFD_CLOEXEC | MFdFlags::MFD_ALLOW_SEALING)
            .map_err(Error::system("creating a node's clock page"))?;
        let page = File::from(page);
        page.set_len(0x2000)
            .and_then(|()| page.write_all_at(&CLOCK_CODE, CODE - PAGE))
            .map_err(Error::system("writing a node's clock page"))?;
        // Every program on the node inherits the file. The seals prevent it from resizing the file or blocking writes.
        let seals = SealFlag::F_SEAL_SHRINK | SealFlag::F_SEAL_GROW | SealFlag::F_SEAL_SEAL;
        fcntl(&page, FcntlArg::F_ADD_SEALS(seals)).map_err(Error::system("sealing a node's clock page"))?;
        let map = |offset| SharedWords::new(&page, offset).map_err(Error::system("mapping a node's clock page"));
        let (words, code) = (map(0)?, map(CODE - PAGE)?);
        for (place, calls) in [&READS_OF_FILES[..], &OTHERS].into_iter().enumerate() {
            code.set(DIRECT_CALLS + place, calls.iter().fold(0, |bits, call| bits | 1 << call.id()));
        }
        words.set(CLOSED, NONE);
        let offset = Duration::from_nanos(random.next_u64() % 1_000_000);
        let monotonic = 1_000_000_000_000 + random.next_u64() % 1_000_000_000_000;
        let boot_id = random::uuid(random);
        let mut clock =
            Clock { page, words, code, written: Duration::ZERO, wall: 0, monotonic, ahead_ns: 0, offset, boot_id };
        clock.set_date(date);
        Ok(clock)
    }

    pub(crate) fn page(&self) -> RawFd {
        self.page.as_raw_fd()
    }

    /// What a wall clock that is right shows at the start of the run.
    pub(crate) fn set_date(&mut self, date: Duration) {
        self.wall = nanoseconds(date + self.offset);
        self.write();
    }

    /// The machine starts anew, as after a loss of power.
    pub(crate) fn restart(&mut self, random: &mut ChaCha8Rng) {
        let booted = 5_000_000_000 + random.next_u64() % 5_000_000_000;
        self.monotonic = booted.wrapping_sub(nanoseconds(self.since_start()));
        self.boot_id = random::uuid(random);
        self.write();
    }

    /// The same until the machine starts anew.
    pub(crate) fn boot_id(&self) -> &str {
        &self.boot_id
    }

    /// Moves it to the engine's time; a clock that reads took further waits there.
    pub(crate) fn set(&mut self, now: Duration) {
        if self.written != now {
            self.words.set(SHOWN, nanoseconds(self.since_start().max(now)));
            self.words.set(READS, 0);
            self.written = now;
        }
    }

    /// Sets the wall clock ahead of the true time, or behind it.
    pub(crate) fn skew(&mut self, ahead_ns: i64) {
        self.ahead_ns = ahead_ns;
        self.write();
    }

    fn write(&self) {
        for number in 0..CLOCKS {
            self.words.set(ADDED + number as usize, self.added(number));
        }
    }

    /// What the process and the thread that run next have used of the processor.
    pub(crate) fn set_used(&self, process: Duration, thread: Duration) {
        let now = nanoseconds(self.since_start());
        for (clock, used) in [(libc::CLOCK_PROCESS_CPUTIME_ID, process), (libc::CLOCK_THREAD_CPUTIME_ID, thread)] {
            self.words.set(ADDED + clock as usize, nanoseconds(used).wrapping_sub(now));
        }
    }

    /// The program may make so many direct calls, and so many of them may look for input and find none, until this time since the cluster
    /// began. Those stop all the same if the engine `may_bring` more.
    pub(crate) fn grant(&self, calls: u64, looks: u32, may_bring: bool, until: Duration) {
        let left = nanoseconds(until).saturating_sub(self.words.get(SHOWN));
        self.code.set(DIRECT_READS, left.div_ceil(1000) * READS_PER_MICROSECOND);
        self.words.set(GRANTED, calls);
        self.words.set(LOOKS, u64::from(looks) | u64::from(may_bring) << 32);
    }

    /// What the thread that runs next and its process are called.
    pub(crate) fn show_numbers(&self, thread: i32, process: i32) {
        self.words.set(NUMBERS, u64::from(thread as u32) | u64::from(process as u32) << 32);
    }

    /// How many of both are left. There are none from now on.
    pub(crate) fn take_grant(&self) -> (u64, u32) {
        let left = self.words.get(GRANTED) as u32 as i32;
        self.words.set(GRANTED, 0);
        (left.max(0) as u64, self.words.get(LOOKS) as u32)
    }

    /// The descriptor that a direct call has closed since this was last asked.
    pub(crate) fn take_closed(&self) -> Option<i32> {
        let closed = self.words.get(CLOSED);
        self.words.set(CLOSED, NONE);
        (closed != NONE).then_some(closed as i32)
    }

    /// The descriptors that direct calls may read, those with which they may do more, and those that they may close.
    pub(crate) fn show_direct(&self, descriptors: &[[u64; DESCRIPTORS / 64]; 3]) {
        for (place, &bits) in descriptors.iter().flatten().enumerate() {
            self.code.set(DIRECT + place, bits);
        }
    }

    /// Lets as much time pass as it takes to read the clock so often.
    pub(crate) fn pass(&self, reads: u64) {
        self.words.set(READS, self.words.get(READS) + reads);
    }

    /// The time since the cluster began, and what reading the clock took on top of it.
    pub(crate) fn since_start(&self) -> Duration {
        let reads = self.words.get(READS);
        Duration::from_nanos(self.words.get(SHOWN)) + Duration::from_micros(reads / READS_PER_MICROSECOND)
    }

    /// What a read of the clock with this number shows.
    pub(crate) fn read(&self, number: i32) -> Duration {
        self.pass(1);
        let added = match number {
            libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID => self.words.get(ADDED + number as usize),
            _ => self.added(number),
        };
        Duration::from_nanos(nanoseconds(self.since_start()).wrapping_add(added))
    }

    /// What the uptime was at this time since the cluster began.
    pub(crate) fn since_boot(&self, time: Duration) -> Duration {
        Duration::from_nanos(nanoseconds(time).wrapping_add(self.monotonic))
    }

    /// What this clock adds to the time since the start.
    fn added(&self, number: i32) -> u64 {
        if is_wall(number) { self.wall.saturating_add_signed(self.ahead_ns) } else { self.monotonic }
    }

    /// The time since the cluster began at which this clock shows `time`, or now if it has.
    pub(crate) fn at(&self, number: i32, time: Duration) -> Duration {
        let now = self.since_start();
        let shown = Duration::from_nanos(nanoseconds(now).wrapping_add(self.added(number)));
        now + time.saturating_sub(shown)
    }

    /// How long it takes until this clock shows `time`.
    pub(crate) fn until(&self, number: i32, time: Duration) -> Duration {
        self.at(number, time).saturating_sub(self.since_start())
    }

    /// Puts bytes where the node's processes can read and write them, and says at which address. The next note overwrites them.
    pub(crate) fn note(&self, bytes: &[u8]) -> u64 {
        self.try_note(bytes).expect("the note fits in the clock page")
    }

    /// The same for bytes that come from a program, which may be too many.
    pub(crate) fn try_note(&self, bytes: &[u8]) -> Result<u64, Errno> {
        if bytes.len() as u64 > 0x1000 - NOTES {
            return Err(Errno::ENAMETOOLONG);
        }
        self.page.write_all_at(bytes, NOTES).expect("the clock's memfd is large enough");
        Ok(PAGE + NOTES)
    }
}

/// Whether this clock tells the date, so that it can be set.
pub(crate) fn is_wall(number: i32) -> bool {
    const CLOCK_REALTIME_ALARM: i32 = 8;
    matches!(number, libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | CLOCK_REALTIME_ALARM | libc::CLOCK_TAI)
}

pub(crate) fn nanoseconds(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn new_clock() -> Clock {
        Clock::new(&mut random::stream(1, 0, 0), WALL_START).unwrap()
    }

    #[test]
    fn clock_file_cannot_be_resized_or_sealed_against_writes() {
        let mut clock = new_clock();
        for length in [0, 0x1000, 0x3000] {
            assert_eq!(clock.page.set_len(length).unwrap_err().raw_os_error(), Some(libc::EPERM), "length {length}");
        }
        assert_eq!(fcntl(&clock.page, FcntlArg::F_ADD_SEALS(SealFlag::F_SEAL_FUTURE_WRITE)), Err(Errno::EPERM));
        clock.set(Duration::from_secs(1));
        assert_eq!(clock.since_start(), Duration::from_secs(1));
        assert_eq!(clock.try_note(b"still writable"), Ok(PAGE + NOTES));
    }

    #[test]
    fn mapping_requires_a_sealed_file_that_contains_the_page() {
        let unsealed = File::from(memfd_create(c"unsealed", MFdFlags::MFD_CLOEXEC).unwrap());
        unsealed.set_len(0x1000).unwrap();
        assert!(SharedWords::new(&unsealed, 0).is_err());
        let clock = new_clock();
        assert!(SharedWords::new(&clock.page, 0x1000).is_ok());
        assert!(SharedWords::new(&clock.page, 0x2000).is_err());
    }
}
