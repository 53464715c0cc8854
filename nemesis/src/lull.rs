//! Lulls: clients ask for a while, and then nobody does, while faults go on.
//!
//! Where everybody writes all the time, the next write mends what the one before it left undone: a node that was not notified of one is notified
//! of the next, and with it of all. What repairs without a write have to do shows only where none comes.

use std::ops::Range;

use rand::Rng;
use rand_chacha::ChaCha8Rng;

#[doc(hidden)]
pub use crate::compat::in_lull::*;
use crate::{Nemesis, Schedule};

/// The name on the command line. It breaks nothing, but says when clients rest, so that it has no schedule.
pub const LULL: Nemesis = Nemesis {
    name: "lull",
    about: "not a fault: clients go idle occasionally and at the end of the run",
    families: &[],
    schedule: |_, _, _| Schedule::new(),
};

/// Draws when nobody asks in a main phase of so many milliseconds: the last time is its end.
pub fn generate_lulls(rng: &mut ChaCha8Rng, length_ms: u64) -> Vec<Range<u64>> {
    let unit_ms = (length_ms / 10).clamp(1, 1000);
    let mut lulls = Vec::new();
    let mut until_ms = length_ms;
    loop {
        let from_ms = until_ms.saturating_sub(rng.random_range(unit_ms..=3 * unit_ms));
        lulls.push(from_ms..until_ms);
        until_ms = from_ms.saturating_sub(rng.random_range(2 * unit_ms..=6 * unit_ms));
        if until_ms < 3 * unit_ms {
            return lulls;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::generate_lulls;
    use crate::tests::rng;

    #[test]
    fn clients_are_idle_at_the_end_but_not_throughout() {
        for seed in 0..50 {
            for length_ms in [10, 2000, 30_000] {
                let lulls = generate_lulls(&mut rng(seed), length_ms);
                assert_eq!(lulls[0].end, length_ms);
                assert!(lulls.windows(2).all(|pair| pair[1].end < pair[0].start), "{lulls:?}");
                let idle_ms: u64 = lulls.iter().map(|lull| lull.end - lull.start).sum();
                assert!(idle_ms * 4 < length_ms * 3, "{lulls:?} of {length_ms} ms");
            }
        }
    }
}
