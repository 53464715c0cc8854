//! Hybrid logical clocks. Their timestamps respect causality like Lamport timestamps, and stay as close to the wall
//! clock as causality allows.
//!
//! Source: Kulkarni, Demirbas, Madappa, Avva and Leone, "Logical Physical Clocks" (OPODIS 2014). As in section 6 of the
//! paper, the physical and logical parts are packed into a single integer.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::node::clock::Clock;

/// The number of bits in the logical part of a timestamp.
const LOGICAL_BITS: u32 = 16;

/// A hybrid timestamp. The high bits hold wall-clock milliseconds, and the low bits count events within the same
/// millisecond.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Timestamp(pub(super) u64);

impl Timestamp {
    /// Returns the physical part. The logical part adds nanoseconds, so that different timestamps stay different.
    pub(super) fn wall_time(self) -> Duration {
        Duration::from_millis(self.0 >> LOGICAL_BITS) + Duration::from_nanos(self.0 % (1 << LOGICAL_BITS))
    }
}

/// A node's hybrid logical clock. Each new timestamp is greater than every timestamp that the clock has issued or
/// observed, even if the wall clock jumps.
#[derive(Debug)]
pub(super) struct HybridClock {
    wall_clock: Clock,
    latest_timestamp: Timestamp,
}

impl HybridClock {
    pub(super) fn new(wall_clock: Clock) -> HybridClock {
        HybridClock { wall_clock, latest_timestamp: Timestamp::default() }
    }

    /// Returns the timestamp for a new event. If the logical counter overflows, it carries into the next millisecond,
    /// which preserves the order.
    pub(super) fn tick(&mut self) -> Timestamp {
        let wall_ms = u64::try_from(self.wall_clock.now().as_millis()).unwrap_or(u64::MAX);
        let wall_timestamp = wall_ms.min(u64::MAX >> LOGICAL_BITS) << LOGICAL_BITS;
        self.latest_timestamp = Timestamp(wall_timestamp.max(self.latest_timestamp.0 + 1));
        self.latest_timestamp
    }

    /// Observes a timestamp from another source, so that all future timestamps are greater.
    pub(super) fn observe(&mut self, timestamp: Timestamp) {
        self.latest_timestamp = self.latest_timestamp.max(timestamp);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{HybridClock, Timestamp};
    use crate::node::clock::Clock;

    #[test]
    fn timestamps_follow_an_accurate_wall_clock() {
        let wall_clock = Clock::default();
        let mut clock = HybridClock::new(wall_clock.clone());
        let now_ms = u64::try_from(wall_clock.now().as_millis()).unwrap();
        assert_eq!(clock.tick(), Timestamp(now_ms << 16));
        assert_eq!(clock.tick(), Timestamp((now_ms << 16) + 1));
    }

    proptest! {
        #[test]
        fn timestamps_increase_despite_wall_clock_jumps(events in prop::collection::vec((-5000..5000_i64, any::<u32>()), 1..100)) {
            let wall_clock = Clock::default();
            let mut clock = HybridClock::new(wall_clock.clone());
            let mut previous_timestamp = Timestamp::default();
            for (jump_ms, remote_stamp) in events {
                wall_clock.jump(jump_ms);
                let remote_timestamp = Timestamp(u64::from(remote_stamp) << 20);
                clock.observe(remote_timestamp);
                let timestamp = clock.tick();
                prop_assert!(timestamp > previous_timestamp && timestamp > remote_timestamp);
                previous_timestamp = timestamp;
            }
        }
    }
}
