//! The virtual time of a cluster. Each node derives its own [clock](super::clock) from this time.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crate::engine::clock::DEFAULT_START_DATE;

/// The current virtual time, the date at which the run starts, and statistics about the timeouts that programs set.
#[derive(Debug)]
pub(crate) struct Timeline {
    // Never decreases, and does not change while `Engine::run` executes programs.
    now: Duration,
    /// The time on the running thread's node when the thread's turn began.
    // Can be later than `now`, because reading the clock advances a node's time.
    pub(super) turn_start: Duration,
    start_date: Duration,
    // Differs between runs, so it must never be visible to a program.
    host_start_time: Duration,
    // Every key is a multiple of 500 ms, up to 30 s.
    timeout_counts: BTreeMap<Duration, u64>,
}

impl Timeline {
    /// Creates a timeline at time zero, with the default date.
    pub(crate) fn new() -> Timeline {
        Timeline {
            now: Duration::ZERO,
            turn_start: Duration::ZERO,
            start_date: DEFAULT_START_DATE,
            host_start_time: SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default(),
            timeout_counts: BTreeMap::new(),
        }
    }

    /// Returns the virtual time since the start of the run.
    pub(crate) fn now(&self) -> Duration {
        self.now
    }

    /// Advances the virtual time. Returns `false` and does nothing unless `time` is in the future.
    pub(crate) fn advance_to(&mut self, time: Duration) -> bool {
        let has_advanced = time > self.now;
        self.now = self.now.max(time);
        has_advanced
    }

    /// Returns the simulated date at the start of the run, as the time since the Unix epoch.
    pub(crate) fn start_date(&self) -> Duration {
        self.start_date
    }

    /// Sets the simulated date at the start of the run.
    pub(crate) fn set_date(&mut self, since_epoch: Duration) {
        self.start_date = since_epoch;
    }

    /// Returns the host's date at the start of the run. Files with an older timestamp existed before the run.
    pub(crate) fn host_start_time(&self) -> Duration {
        self.host_start_time
    }

    /// Counts a timeout that a program has set, if it is within 2 ms of a multiple of 500 ms, up to 30 s.
    pub(crate) fn record_timeout(&mut self, timeout: Duration) {
        let padded_millis = u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX).saturating_add(2);
        if padded_millis % 500 <= 4 && (1..=60).contains(&(padded_millis / 500)) {
            *self.timeout_counts.entry(Duration::from_millis(padded_millis / 500 * 500)).or_default() += 1;
        }
    }

    /// Returns how many times each timeout was recorded.
    pub(crate) fn timeout_counts(&self) -> &BTreeMap<Duration, u64> {
        &self.timeout_counts
    }
}
