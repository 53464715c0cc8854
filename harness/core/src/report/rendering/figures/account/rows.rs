//! The vertical scale of the figure. Each moment has a row that is as high as its labels need, so no two labels
//! overlap. The scale keeps the order of events but not their distances: a message takes 10 ms and an outage takes
//! seconds.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::report::rendering::figures::axis::LabelLayout;

/// The height of a line of labels.
pub(super) const LINE_HEIGHT: u64 = 18;
const ROW_GAP: u64 = 7;

/// The parts of one instant, in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Phase {
    Fault,
    /// Messages arrive, and change the hosts.
    Change,
    Send,
}

pub(super) type Moment = (Duration, Phase);

/// Collects the moments and their labels.
#[derive(Default)]
pub(super) struct RowBuilder(BTreeMap<Moment, LabelLayout>);

impl RowBuilder {
    pub(super) fn add(&mut self, moment: Moment) {
        self.0.entry(moment).or_default();
    }

    /// Reserves a range of x coordinates in the row of `moment`, and returns its offset from the top of that row.
    pub(super) fn reserve(&mut self, moment: Moment, left: u64, width: u64) -> u64 {
        self.0.entry(moment).or_default().place(left + 2, left + width - 2) * LINE_HEIGHT
    }

    /// Stacks the rows below `top`.
    pub(super) fn finish(self, top: u64) -> Rows {
        let mut next_top = top;
        let mut spans = BTreeMap::new();
        for (moment, layout) in self.0 {
            let bottom = next_top + layout.line_count() * LINE_HEIGHT;
            spans.insert(moment, [next_top, bottom]);
            next_top = bottom + ROW_GAP;
        }
        Rows { spans, top, bottom: next_top }
    }
}

/// Maps moments to y coordinates.
pub(super) struct Rows {
    spans: BTreeMap<Moment, [u64; 2]>,
    pub(super) top: u64,
    pub(super) bottom: u64,
}

impl Rows {
    /// Returns the top of the first row at or after `moment`.
    pub(super) fn top_of(&self, moment: Moment) -> u64 {
        self.spans.range(moment..).next().map_or(self.bottom, |(_, [top, _])| *top)
    }

    /// Returns the bottom of the last row at or before `moment`.
    pub(super) fn bottom_of(&self, moment: Moment) -> u64 {
        self.spans.range(..=moment).next_back().map_or(self.top, |(_, [_, bottom])| *bottom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_labels_that_would_overlap_get_another_line() {
        let [early, late] = [10, 5000].map(|ms| (Duration::from_millis(ms), Phase::Change));
        let mut builder = RowBuilder::default();
        builder.add(late);
        let offsets = [0, 100, 150].map(|left| builder.reserve(early, left, 80));

        let rows = builder.finish(0);
        assert_eq!(offsets, [0, 0, LINE_HEIGHT]);
        assert_eq!([rows.bottom_of(early), rows.top_of(late)], [2 * LINE_HEIGHT, 2 * LINE_HEIGHT + ROW_GAP]);
    }
}
