//! The timers of plans that lack `Behavior::LinearSynTimeouts`.

use std::time::Duration;

use super::SynTimers;

impl SynTimers {
    /// Sends the SYN again at 1, 3, 7, 15, 31 and 63 seconds.
    pub const EXPONENTIAL: SynTimers = SynTimers { linear_count: 0, timeout: Duration::from_secs(127) };
}
