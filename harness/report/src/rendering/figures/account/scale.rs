//! The horizontal scale of the figure. It keeps the order of events, but not their distances: a message takes 10 ms and
//! an outage takes seconds, and both must be legible.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use crate::rendering::figures::axis::WIDTH;

/// The x coordinate at which the lanes start.
pub(super) const LEFT: u64 = 58;
const RIGHT_MARGIN: u64 = 10;
const MIN_STEP: u64 = 12;

/// Maps the times of events to x coordinates.
pub(super) struct Scale {
    positions: BTreeMap<Duration, u64>,
    pub(super) width: u64,
}

impl Scale {
    /// Creates a scale that has all `times`, and on which each labeled period has the width that its label needs.
    pub(super) fn new(mut times: BTreeSet<Duration>, labels: &[(Range<Duration>, u64)]) -> Scale {
        times.extend(labels.iter().flat_map(|(period, _)| [period.start, period.end]));
        let mut positions = BTreeMap::new();
        let mut next_x = 0;
        for time in times {
            let ending_labels = labels.iter().filter(|(period, _)| period.end == time);
            let label_ends = ending_labels.filter_map(|(period, width)| Some(positions.get(&period.start)? + width));
            let x = label_ends.fold(next_x, u64::max);
            positions.insert(time, x);
            next_x = x + MIN_STEP;
        }

        // Spread the remaining space evenly.
        let needed_width = LEFT + next_x.saturating_sub(MIN_STEP) + RIGHT_MARGIN;
        let spare_width = WIDTH.saturating_sub(needed_width);
        let gap_count = (positions.len() as u64).saturating_sub(1).max(1);
        for (rank, x) in (0..).zip(positions.values_mut()) {
            *x += LEFT + spare_width * rank / gap_count;
        }
        Scale { positions, width: needed_width + spare_width }
    }

    /// Returns the position of the last event at or before `time`.
    pub(super) fn x(&self, time: Duration) -> u64 {
        self.positions.range(..=time).next_back().map_or(LEFT, |(_, x)| *x)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_period_gets_the_width_of_its_label_and_events_keep_their_order() {
        let times = [0, 10, 11, 5000].map(Duration::from_millis);
        let scale = Scale::new(times.into(), &[(times[1]..times[2], 1200)]);
        let positions = times.map(|time| scale.x(time));
        assert!(positions.is_sorted_by(|a, b| a < b) && positions[3] < scale.width, "{positions:?}");
        assert_eq!(positions[2] - positions[1], 1200);
    }
}
