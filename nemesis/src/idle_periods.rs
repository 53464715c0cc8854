//! Idle periods, in which clients send no requests while faults continue.
//!
//! Under constant writes, each write repairs the damage from the previous write. A node that missed one update receives
//! the next update and catches up. Bugs in background repair therefore appear only when no write follows.

use std::ops::Range;

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::{Nemesis, Schedule};

/// Makes clients go idle periodically. This nemesis injects no faults, so its schedule is empty.
pub const IDLE_PERIODS: Nemesis = Nemesis {
    name: "lull",
    about: "not a fault: clients go idle occasionally and at the end of the run",
    families: &[],
    schedule: |_, _, _| Schedule::new(),
};

/// Generates the idle periods for a main phase of `length_ms`, latest first. The latest period ends with the phase.
pub fn generate_idle_periods(rng: &mut ChaCha8Rng, length_ms: u64) -> Vec<Range<u64>> {
    let unit_ms = (length_ms / 10).clamp(1, 1000);
    let mut idle_periods = Vec::new();
    let mut until_ms = length_ms;
    loop {
        let from_ms = until_ms.saturating_sub(rng.random_range(unit_ms..=3 * unit_ms));
        idle_periods.push(from_ms..until_ms);
        until_ms = from_ms.saturating_sub(rng.random_range(2 * unit_ms..=6 * unit_ms));
        if until_ms < 3 * unit_ms {
            return idle_periods;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::generate_idle_periods;
    use crate::tests::rng;

    #[test]
    fn clients_are_idle_at_the_end_but_not_throughout() {
        for seed in 0..50 {
            for length_ms in [10, 2000, 30_000] {
                let idle_periods = generate_idle_periods(&mut rng(seed), length_ms);
                assert_eq!(idle_periods[0].end, length_ms);
                assert!(idle_periods.windows(2).all(|pair| pair[1].end < pair[0].start), "{idle_periods:?}");
                let idle_ms: u64 = idle_periods.iter().map(|period| period.end - period.start).sum();
                assert!(idle_ms * 4 < length_ms * 3, "{idle_periods:?} of {length_ms} ms");
            }
        }
    }
}
