//! The virtual time of a cluster. Each node derives its own [clock](super::clock) from this time.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crate::engine::clock::DEFAULT_START_DATE;

/// The current virtual time, the date at which the run starts, and statistics about the timeouts that programs set.
#[derive(Debug, Default)]
pub(crate) struct Timeline {
    // Never decreases, and does not change while `Engine::run` executes programs.
    now: Duration,
    /// The time on the running thread's node when the thread's turn began.
    // Can be later than `now`, because reading the clock advances a node's time.
    pub(super) turn_start: Duration,
    /// The simulated date at the start of the run, as the time since the Unix epoch.
    pub(super) start_date: Duration,
    /// The host's date at the start of the run. Files with an older timestamp existed before the run.
    // Differs between runs, so it must never be visible to a program.
    pub(super) host_start_time: Duration,
    /// How many times each timeout was recorded.
    // Every key is a multiple of 500 ms, up to 30 s.
    pub(super) timeout_counts: BTreeMap<Duration, u64>,
}

impl Timeline {
    /// Creates a timeline at time zero, with the default date.
    pub(crate) fn new() -> Timeline {
        Timeline {
            start_date: DEFAULT_START_DATE,
            host_start_time: SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default(),
            ..Timeline::default()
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

    /// Counts a timeout that a program has set, if it is within 2 ms of a multiple of 500 ms, up to 30 s.
    pub(crate) fn record_timeout(&mut self, timeout: Duration) {
        let padded_millis = u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX).saturating_add(2);
        if padded_millis % 500 <= 4 && (1..=60).contains(&(padded_millis / 500)) {
            *self.timeout_counts.entry(Duration::from_millis(padded_millis / 500 * 500)).or_default() += 1;
        }
    }
}
