//! The time axis that all figures share, with faults drawn as shaded bands in the background.
//!
//! An axis consists of one or more segments, each with its own scale. Long periods without relevant events are replaced
//! by a break. This keeps both a write and a stale read legible, even if they are half a minute apart.

use std::time::Duration;

use maud::{Markup, html};

use super::story::ReportContext;
use super::words;

/// The width of a figure, in SVG view box units.
pub(super) const WIDTH: u64 = 1000;
/// The x coordinate of the plot's left edge. Lane labels are drawn to the left of this edge.
pub(super) const PLOT_LEFT: u64 = 96;
/// The x coordinate of the plot's right edge.
pub(super) const PLOT_RIGHT: u64 = WIDTH - 14;
/// The height of a line of text.
pub(super) const LINE_HEIGHT: u64 = 15;
/// The width of the gap between two segments.
const BREAK_WIDTH: u64 = 52;
/// The maximum number of segments. More segments would be too narrow to read.
const MAX_SEGMENTS: usize = 6;

/// A time interval that is mapped linearly to a range of x coordinates.
#[derive(Clone, Copy, Debug)]
struct Segment {
    from: Duration,
    to: Duration,
    left: u64,
    right: u64,
}

/// Maps times to the x coordinates of a figure.
pub(super) struct Axis {
    segments: Vec<Segment>,
}

impl Axis {
    /// Creates an axis without breaks. The axis spans at least one millisecond.
    pub(super) fn new(from: Duration, to: Duration) -> Axis {
        Axis {
            segments: vec![Segment {
                from,
                to: to.max(from + Duration::from_millis(1)),
                left: PLOT_LEFT,
                right: PLOT_RIGHT,
            }],
        }
    }

    /// Creates an axis that covers `spans` with some padding, and has a break between spans that are far apart.
    pub(super) fn covering(mut spans: Vec<(Duration, Duration)>) -> Axis {
        spans.sort();
        let total: Duration = spans.iter().map(|(from, to)| to.saturating_sub(*from)).sum();
        let padding = (total / 10).max(Duration::from_millis(15));
        let max_gap = (total / 2).max(Duration::from_millis(100)) + 2 * padding;
        let mut merged: Vec<(Duration, Duration)> = Vec::new();
        for (from, to) in spans {
            let is_full = merged.len() == MAX_SEGMENTS;
            match merged.last_mut() {
                Some(last) if is_full || from <= last.1 + max_gap => last.1 = last.1.max(to),
                _ => merged.push((from, to)),
            }
        }
        let padded_spans = merged.into_iter().map(|(from, to)| (from.saturating_sub(padding), to + padding));
        Axis::from_spans(&padded_spans.collect::<Vec<_>>())
    }

    /// Creates an axis with one segment per span. A segment's width is proportional to the square root of its duration,
    /// so a short segment stays legible next to a long segment.
    fn from_spans(spans: &[(Duration, Duration)]) -> Axis {
        let weight = |(from, to): &(Duration, Duration)| (to.saturating_sub(*from)).as_micros().isqrt().max(1);
        let total_weight: u128 = spans.iter().map(weight).sum::<u128>().max(1);
        let total_break_width = BREAK_WIDTH * (spans.len() as u64).saturating_sub(1);
        let available_width = u128::from(PLOT_RIGHT - PLOT_LEFT - total_break_width);
        let mut left = PLOT_LEFT;
        let segments = spans.iter().map(|span| {
            let width = u64::try_from(available_width * weight(span) / total_weight)
                .expect("a piece is narrower than the figure")
                .max(8);
            let segment = Segment { from: span.0, to: span.1, left, right: (left + width).min(PLOT_RIGHT) };
            left = (segment.right + BREAK_WIDTH).min(PLOT_RIGHT - 8);
            segment
        });
        let segments: Vec<Segment> = segments.collect();
        if segments.is_empty() { Axis::new(Duration::ZERO, Duration::ZERO) } else { Axis { segments } }
    }

    /// Returns the x coordinate of `time`. A time inside a break maps to the middle of the break, and a time outside
    /// the axis maps to the nearest end.
    pub(super) fn x(&self, time: Duration) -> u64 {
        for (index, segment) in self.segments.iter().enumerate() {
            if time < segment.from {
                return if index == 0 { segment.left } else { segment.left - BREAK_WIDTH / 2 };
            }
            if time <= segment.to {
                return segment.x(time);
            }
        }
        self.segments.last().expect("an axis has a piece").right
    }

    /// Returns whether `from..=to` overlaps any segment.
    pub(super) fn overlaps(&self, from: Duration, to: Duration) -> bool {
        self.segments.iter().any(|segment| from <= segment.to && to >= segment.from)
    }

    /// Describes the axis as text, such as `From 1.000 s to 2.000 s`. An axis with breaks lists each segment.
    pub(super) fn describe(&self) -> String {
        let intervals: Vec<String> = self
            .segments
            .iter()
            .map(|segment| {
                format!("{} to {}", words::format_timestamp(segment.from), words::format_timestamp(segment.to))
            })
            .collect();
        let note = if intervals.len() > 1 { ", each interval on its own scale" } else { "" };
        format!("From {}{note}.", words::format_list(&intervals))
    }

    /// Renders labeled grid lines from `top` to `bottom`. Each break is labeled with the duration that it skips.
    pub(super) fn ticks(&self, top: u64, bottom: u64) -> Markup {
        html! {
            @for segment in &self.segments { (segment.ticks(top, bottom)) }
            @for pair in self.segments.windows(2) {
                rect.break x=(pair[0].right + 4) y=(top) width=(BREAK_WIDTH - 8) height=(bottom - top) {}
                text.tick x=(pair[0].right + BREAK_WIDTH / 2) y=(bottom + LINE_HEIGHT) text-anchor="middle" {
                    "⋯" (words::format_duration(pair[1].from.saturating_sub(pair[0].to))) "⋯"
                }
            }
        }
    }

    /// Returns the number of text lines that the fault labels need.
    pub(super) fn label_line_count(&self, story: &ReportContext<'_>) -> u64 {
        self.layout_bands(story).iter().map(|band| band.level + 1).max().unwrap_or(0).min(MAX_LABEL_LINES)
    }

    /// Renders each fault as a band from `top` to `bottom`, with its label at the top.
    pub(super) fn bands(&self, story: &ReportContext<'_>, top: u64, bottom: u64) -> Markup {
        let bands = self.layout_bands(story);
        html! {
            @for (from, to) in self.unlabeled_ranges(story) { rect.band x=(from) y=(top) width=((to - from).max(2)) height=(bottom - top) {} }
            @for band in &bands {
                @let class = if band.effective { "band" } else { "band missed" };
                g {
                    title { (band.description) }
                    rect class=(class) x=(band.x) y=(top) width=(band.width) height=(bottom - top) {}
                    @if band.level < MAX_LABEL_LINES {
                        text.bandlabel x=(band.label_x) y=(top + band.level * LINE_HEIGHT + 11) { (band.label) }
                    }
                }
            }
        }
    }

    /// Returns the x ranges of the effective faults beyond the first [`MAX_LABELED_BANDS`], which are shaded without a
    /// label. Overlapping ranges are merged.
    fn unlabeled_ranges(&self, story: &ReportContext<'_>) -> Vec<(u64, u64)> {
        let visible_faults = story.faults().filter(|fault| self.overlaps(fault.from, fault.to)).skip(MAX_LABELED_BANDS);
        let mut spans: Vec<(u64, u64)> = visible_faults
            .filter(|fault| fault.effective)
            .map(|fault| (self.x(fault.from), self.x(fault.to)))
            .collect();
        spans.sort_unstable();
        let mut merged: Vec<(u64, u64)> = Vec::new();
        for (from, to) in spans {
            match merged.last_mut() {
                Some(last) if from <= last.1 => last.1 = last.1.max(to),
                _ => merged.push((from, to)),
            }
        }
        merged
    }

    fn layout_bands(&self, story: &ReportContext<'_>) -> Vec<Band> {
        let mut levels = LabelLayout::default();
        let visible_faults = story.faults().filter(|fault| self.overlaps(fault.from, fault.to));
        let bands = visible_faults.take(MAX_LABELED_BANDS).map(|fault| {
            let suffix = if fault.effective { "" } else { " · no effect" };
            let label = format!("{}{suffix}", words::truncate_to(&fault.name, 48));
            let x = self.x(fault.from);
            let label_x = (x + 3).min(PLOT_RIGHT.saturating_sub(text_width(&label))).max(PLOT_LEFT);
            let level = levels.place(label_x, label_x + text_width(&label));
            let description = format!(
                "{} – {}: {}{suffix}",
                words::format_timestamp(fault.from),
                words::format_timestamp(fault.to),
                words::truncate(&fault.name)
            );
            let width = (self.x(fault.to) - x).max(2);
            Band { x, width, label, label_x, description, level, effective: fault.effective }
        });
        bands.collect()
    }
}

impl Segment {
    fn x(&self, time: Duration) -> u64 {
        let offset_ns = time.clamp(self.from, self.to).saturating_sub(self.from).as_nanos();
        let span_ns = self.to.saturating_sub(self.from).as_nanos().max(1);
        let width = u128::from(self.right - self.left);
        self.left + u64::try_from(offset_ns * width / span_ns).expect("a point of the axis is within the width")
    }

    fn ticks(&self, top: u64, bottom: u64) -> Markup {
        let step = self.tick_interval_micros();
        let first = self.from.as_micros().div_ceil(step) * step;
        let times = (0..).map(|n| first + n * step).take_while(|&micros| micros <= self.to.as_micros());
        html! {
            @for micros in times {
                @let time = Duration::from_micros(u64::try_from(micros).expect("a run is shorter than 500,000 years"));
                @let x = self.x(time);
                line.grid x1=(x) y1=(top) x2=(x) y2=(bottom) {}
                text.tick x=(x) y=(bottom + LINE_HEIGHT) text-anchor="middle" { (format_tick(time, step)) }
            }
        }
    }

    /// Returns the smallest round tick interval, in microseconds, that leaves enough room for the labels.
    fn tick_interval_micros(&self) -> u128 {
        let span = self.to.saturating_sub(self.from).as_micros();
        let max_ticks = u128::from((self.right - self.left) / 75).max(1);
        let mut decade = 1;
        loop {
            for step in [decade, 2 * decade, 5 * decade] {
                if span / step <= max_ticks {
                    return step;
                }
            }
            decade *= 10;
        }
    }
}

/// The position and label of one fault's shaded band.
struct Band {
    x: u64,
    width: u64,
    label: String,
    label_x: u64,
    description: String,
    level: u64,
    effective: bool,
}

/// The maximum number of text lines for fault labels.
const MAX_LABEL_LINES: u64 = 6;
/// The maximum number of labeled faults. Additional faults are only shaded.
const MAX_LABELED_BANDS: usize = 60;

/// Assigns labels to text lines so that no two labels overlap.
#[derive(Default)]
pub(super) struct LabelLayout {
    occupied_ranges: Vec<Vec<(u64, u64)>>,
}

impl LabelLayout {
    /// Reserves the x range from `from` to `to` on the first line that has room, and returns the index of that line.
    pub(super) fn place(&mut self, from: u64, to: u64) -> u64 {
        let has_room = |line: &Vec<(u64, u64)>| line.iter().all(|&(left, right)| right + 6 <= from || to + 6 <= left);
        let line_index = self.occupied_ranges.iter().position(has_room).unwrap_or(self.occupied_ranges.len());
        match self.occupied_ranges.get_mut(line_index) {
            Some(line) => line.push((from, to)),
            None => self.occupied_ranges.push(vec![(from, to)]),
        }
        line_index as u64
    }

    /// Returns the number of lines in use.
    pub(super) fn line_count(&self) -> u64 {
        self.occupied_ranges.len() as u64
    }
}

/// Returns a slight overestimate of a label's width.
pub(super) fn text_width(text: &str) -> u64 {
    text.chars().count() as u64 * 15 / 2
}

fn format_tick(time: Duration, step_micros: u128) -> String {
    match step_micros {
        1_000_000.. => format!("{} s", time.as_secs()),
        100_000.. => format!("{}.{} s", time.as_secs(), time.subsec_millis() / 100),
        10_000.. => format!("{}.{:02} s", time.as_secs(), time.subsec_millis() / 10),
        _ => words::format_timestamp(time),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn ms(millis: u64) -> Duration {
        Duration::from_millis(millis)
    }

    #[test]
    fn breaks_at_long_gaps_and_preserves_time_order() {
        let axis = Axis::covering(vec![(ms(30_000), ms(30_050)), (ms(100), ms(160)), (ms(200), ms(230))]);
        assert_eq!(axis.segments.len(), 2);
        let xs: Vec<u64> =
            [0, 100, 160, 230, 15_000, 30_000, 30_050, 60_000].map(|time_ms| axis.x(ms(time_ms))).to_vec();
        assert!(xs.is_sorted(), "{xs:?}");
        assert!(xs.iter().all(|x| (PLOT_LEFT..=PLOT_RIGHT).contains(x)), "{xs:?}");
        assert!(axis.overlaps(ms(150), ms(150)) && !axis.overlaps(ms(10_000), ms(20_000)));
    }

    #[test]
    fn a_short_segment_stays_legible_next_to_a_long_segment() {
        let axis = Axis::covering(vec![(ms(0), ms(20)), (ms(200_000), ms(260_000))]);
        assert!(axis.segments.iter().all(|segment| segment.right - segment.left >= 8), "{:?}", axis.segments);
        let spans = (0..40).map(|n| (ms(n * 500_000), ms(n * 500_000 + 9))).collect();
        let axis = Axis::covering(spans);
        assert!(axis.segments.len() <= MAX_SEGMENTS && axis.x(ms(39 * 500_000)) <= PLOT_RIGHT);
    }
}
