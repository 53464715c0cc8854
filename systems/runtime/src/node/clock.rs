//! A node's wall clock, which is subject to clock skew: it can jump forward or backward, and it can drift.
//!
//! Timers are not affected by skew. As on a real machine, they use a monotonic clock.

use std::sync::Arc;
use std::time::Duration;

use crate::net::message_log;
use crate::sync::Mutex;

/// The wall clock of one machine. Clones share the same skew.
#[derive(Clone, Debug)]
pub struct Clock {
    /// Returns the true time.
    time_source: fn() -> Duration,
    skew: Arc<Mutex<Skew>>,
}

/// Creates a clock that follows simulated time.
impl Default for Clock {
    fn default() -> Clock {
        Clock::from_time_source(|| START_TIME + message_log::now())
    }
}

/// A clock's offset from the true time, and its drift rate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Skew {
    offset_ns: i128,
    drift_ppm: i64,
    drifting_since_ns: i128,
}

/// The time that an unskewed clock shows at the start of a run. It is far enough from zero that a clock can jump
/// backward.
pub const START_TIME: Duration = Duration::from_secs(1_000_000);

impl Clock {
    /// Creates a clock without skew. `time_source` returns the true time since an epoch that all machines share.
    pub fn from_time_source(time_source: fn() -> Duration) -> Clock {
        Clock { time_source, skew: Arc::default() }
    }

    /// Returns the clock's time, including skew, since the epoch that all machines share.
    pub fn now(&self) -> Duration {
        let skew = *self.skew.lock();
        let now_ns = self.true_time_ns();
        let drift_ns = (now_ns - skew.drifting_since_ns) * i128::from(skew.drift_ppm) / 1_000_000;
        let skewed_ns = now_ns + skew.offset_ns + drift_ns;
        Duration::from_nanos(u64::try_from(skewed_ns.max(0)).unwrap_or(u64::MAX))
    }

    /// Returns how far the clock is ahead of the true time. The value is negative if the clock is behind.
    pub fn skew_ms(&self) -> i64 {
        let skew_ns = as_ns(self.now()) - self.true_time_ns();
        i64::try_from(skew_ns / 1_000_000).unwrap_or(i64::MAX)
    }

    /// Moves the clock forward by `offset_ms` milliseconds, or backward if `offset_ms` is negative.
    pub fn jump(&self, offset_ms: i64) {
        self.skew.lock().offset_ns += i128::from(offset_ms) * 1_000_000;
    }

    /// Makes a simulated clock gain `ppm` microseconds per second, starting at simulated time `now`. A negative rate
    /// makes the clock lose time. The caller passes `now` because simulated time cannot be read between simulation
    /// steps.
    pub fn set_drift(&self, ppm: i64, now: Duration) {
        let mut skew = self.skew.lock();
        let now_ns = as_ns(START_TIME + now);
        // Fold the drift accumulated at the old rate into the offset, so that the clock does not jump.
        skew.offset_ns += (now_ns - skew.drifting_since_ns) * i128::from(skew.drift_ppm) / 1_000_000;
        skew.drifting_since_ns = now_ns;
        skew.drift_ppm = ppm;
    }

    /// Removes all skew, as synchronizing with a time server would.
    pub fn reset_skew(&self) {
        *self.skew.lock() = Skew::default();
    }

    fn true_time_ns(&self) -> i128 {
        as_ns((self.time_source)())
    }
}

fn as_ns(duration: Duration) -> i128 {
    i128::try_from(duration.as_nanos()).unwrap_or(i128::MAX)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{Clock, START_TIME};

    #[test]
    fn jump_skews_the_clock_until_it_is_reset() {
        let clock = Clock::default();
        clock.jump(-1500);
        assert_eq!(clock.skew_ms(), -1500);
        clock.set_drift(1000, Duration::ZERO);
        clock.reset_skew();
        assert_eq!(clock.skew_ms(), 0);
    }

    #[test]
    fn drift_accumulates_from_its_start_time() {
        let clock = Clock::from_time_source(|| START_TIME + Duration::from_secs(30));
        clock.set_drift(100_000, Duration::from_secs(20));
        assert_eq!(clock.skew_ms(), 1000);
        clock.set_drift(-100_000, Duration::from_secs(25));
        assert_eq!(clock.skew_ms(), 0, "the clock gained half a second and then lost half a second");
    }
}
