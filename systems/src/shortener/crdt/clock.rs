//! Hybrid logical clocks: stamps that follow causes like Lamport's and stay as near to the wall clock as causes allow.
//!
//! Source: Kulkarni, Demirbas, Madappa, Avva and Leone, "Logical Physical Clocks" (OPODIS 2014). As in its section 6, the
//! physical and the logical part share one word, so that a stamp is one number.

use serde::{Deserialize, Serialize};

use crate::node::clock::Clock;

/// Bits of the logical part.
const LOGICAL_BITS: u32 = 16;

/// A moment: milliseconds of a wall clock above, a count of events within the same millisecond below.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Timestamp(pub(super) u64);

/// One node's clock. What it stamps is later than all that it has stamped or witnessed, whatever the wall clock does.
#[derive(Debug)]
pub(super) struct HybridClock {
    wall: Clock,
    latest: Timestamp,
}

impl HybridClock {
    pub(super) fn new(wall: Clock) -> HybridClock {
        HybridClock { wall, latest: Timestamp::default() }
    }

    /// The stamp of a new event. A count that overflows runs into the next millisecond, which keeps the order.
    pub(super) fn tick(&mut self) -> Timestamp {
        let wall_ms = u64::try_from(self.wall.now().as_millis()).unwrap_or(u64::MAX);
        let wall = wall_ms.min(u64::MAX >> LOGICAL_BITS) << LOGICAL_BITS;
        self.latest = Timestamp(wall.max(self.latest.0 + 1));
        self.latest
    }

    /// Takes note of a stamp that came from elsewhere: everything from now on is later.
    pub(super) fn observe(&mut self, stamp: Timestamp) {
        self.latest = self.latest.max(stamp);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{HybridClock, Timestamp};
    use crate::node::clock::Clock;

    #[test]
    fn timestamps_follow_an_accurate_wall_clock() {
        let wall = Clock::default();
        let mut clock = HybridClock::new(wall.clone());
        let now_ms = u64::try_from(wall.now().as_millis()).unwrap();
        assert_eq!(clock.tick(), Timestamp(now_ms << 16));
        assert_eq!(clock.tick(), Timestamp((now_ms << 16) + 1));
    }

    proptest! {
        #[test]
        fn stamps_only_grow_however_the_wall_clock_jumps(events in prop::collection::vec((-5000..5000_i64, any::<u32>()), 1..100)) {
            let wall = Clock::default();
            let mut clock = HybridClock::new(wall.clone());
            let mut latest = Timestamp::default();
            for (jump_ms, remote_stamp) in events {
                wall.jump(jump_ms);
                let heard = Timestamp(u64::from(remote_stamp) << 20);
                clock.observe(heard);
                let stamp = clock.tick();
                prop_assert!(stamp > latest && stamp > heard);
                latest = stamp;
            }
        }
    }
}
