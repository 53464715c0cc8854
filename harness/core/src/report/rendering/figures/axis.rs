//! The time axis that all figures share, with faults drawn as shaded bands in the background.
//!
//! An axis consists of one or more segments, each with its own scale. Long periods without relevant events are replaced
//! by a break. This keeps both a write and a stale read legible, even if they are half a minute apart.

use std::time::Duration;

use maud::{Html, html};

use crate::report::facts::context::ReportContext;
use crate::report::sentences::fault_text::FaultWindow;
use crate::report::sentences::formatting;

/// The width of a figure, in SVG view box units.
pub(crate) const WIDTH: u64 = 1000;
/// The x coordinate of the plot's left edge. Lane labels are drawn to the left of this edge.
pub(crate) const PLOT_LEFT: u64 = 96;
/// The x coordinate of the plot's right edge.
pub(crate) const PLOT_RIGHT: u64 = WIDTH - 14;
/// The height of a line of text.
pub(crate) const LINE_HEIGHT: u64 = 15;
/// The width of the gap between two segments.
const BREAK_WIDTH: u64 = 52;
/// The maximum number of segments. More segments would be too narrow to read.
const MAX_SEGMENTS: usize = 6;

/// A time interval that is mapped linearly to a range of x coordinates.
#[derive(Clone, Copy, Debug)]
struct Segment {
    start_time: Duration,
    end_time: Duration,
    left_x: u64,
    right_x: u64,
}

/// Maps times to the x coordinates of a figure.
pub(crate) struct Axis {
    segments: Vec<Segment>,
}

impl Axis {
    /// Creates an axis without breaks. The axis spans at least one millisecond.
    pub(crate) fn new(from: Duration, to: Duration) -> Axis {
        let end_time = to.max(from + Duration::from_millis(1));
        Axis { segments: vec![Segment { start_time: from, end_time, left_x: PLOT_LEFT, right_x: PLOT_RIGHT }] }
    }

    /// Creates an axis that covers `spans` with some padding, and has a break between spans that are far apart.
    pub(crate) fn covering(mut spans: Vec<(Duration, Duration)>) -> Axis {
        spans.sort();
        let total_duration: Duration = spans.iter().map(|(from, to)| to.saturating_sub(*from)).sum();
        let padding = (total_duration / 10).max(Duration::from_millis(15));
        let max_gap = (total_duration / 2).max(Duration::from_millis(100)) + 2 * padding;
        let mut merged_spans: Vec<(Duration, Duration)> = Vec::new();
        for (from, to) in spans {
            let is_full = merged_spans.len() == MAX_SEGMENTS;
            match merged_spans.last_mut() {
                Some(last_span) if is_full || from <= last_span.1 + max_gap => last_span.1 = last_span.1.max(to),
                _ => merged_spans.push((from, to)),
            }
        }
        let padded_spans = merged_spans.into_iter().map(|(from, to)| (from.saturating_sub(padding), to + padding));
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
            let segment =
                Segment { start_time: span.0, end_time: span.1, left_x: left, right_x: (left + width).min(PLOT_RIGHT) };
            left = (segment.right_x + BREAK_WIDTH).min(PLOT_RIGHT - 8);
            segment
        });
        let segments: Vec<Segment> = segments.collect();
        if segments.is_empty() { Axis::new(Duration::ZERO, Duration::ZERO) } else { Axis { segments } }
    }

    /// Returns the x coordinate of `time`. A time inside a break maps to the middle of the break, and a time outside
    /// the axis maps to the nearest end.
    pub(crate) fn x(&self, time: Duration) -> u64 {
        for (index, segment) in self.segments.iter().enumerate() {
            if time < segment.start_time {
                return if index == 0 { segment.left_x } else { segment.left_x - BREAK_WIDTH / 2 };
            }
            if time <= segment.end_time {
                return segment.x(time);
            }
        }
        self.segments.last().expect("an axis has a piece").right_x
    }

    /// Returns whether `from..=to` overlaps any segment.
    pub(crate) fn overlaps(&self, from: Duration, to: Duration) -> bool {
        self.segments.iter().any(|segment| from <= segment.end_time && to >= segment.start_time)
    }

    /// Describes the axis as text, such as `From 1.000 s to 2.000 s`. An axis with breaks lists each segment.
    pub(crate) fn describe(&self) -> String {
        let describe =
            |segment: &Segment| [segment.start_time, segment.end_time].map(formatting::format_timestamp).join(" to ");
        let intervals: Vec<String> = self.segments.iter().map(describe).collect();
        let scale_note = if intervals.len() > 1 { ", each interval on its own scale" } else { "" };
        format!("From {}{scale_note}.", formatting::format_list(&intervals))
    }

    /// Renders labeled grid lines from `top` to `bottom`. Each break is labeled with the duration that it skips.
    pub(crate) fn render_ticks(&self, top: u64, bottom: u64) -> Html {
        html! {
            @for tick in self.segments.iter().flat_map(Segment::ticks) {
                line.grid x1=(tick.x) y1=(top) x2=(tick.x) y2=(bottom) {}
            }
            @for segment in self.segments.iter().rev().skip(1) {
                rect.break x=(segment.right_x + 4) y=(top) width=(BREAK_WIDTH - 8) height=(bottom - top) {}
            }
            @for label in self.labels() {
                text.tick x=(label.x) y=(bottom + LINE_HEIGHT) text-anchor="middle" { (label.text) }
            }
        }
    }

    /// Returns the labels below the axis. A tick has no label if the label would overlap the label of a break.
    fn labels(&self) -> Vec<AxisLabel> {
        let break_labels = self.segments.windows(2).map(|pair| {
            let skipped = formatting::format_duration(pair[1].start_time.saturating_sub(pair[0].end_time));
            AxisLabel { x: pair[0].right_x + BREAK_WIDTH / 2, text: format!("⋯{skipped}⋯") }
        });
        let mut labels: Vec<AxisLabel> = break_labels.collect();
        for mut tick in self.segments.iter().flat_map(Segment::ticks) {
            tick.x = tick.x.min(WIDTH - tick.half_width());
            if !labels.iter().any(|label| label.overlaps(&tick)) {
                labels.push(tick);
            }
        }
        labels
    }

    /// Returns the y coordinate of the plot's top edge, which is below the fault labels.
    pub(crate) fn plot_top(&self, context: &ReportContext<'_>) -> u64 {
        let line_count = self.layout_bands(context).map(|band| band.label_line + 1).max().unwrap_or(0);
        8 + line_count.min(MAX_LABEL_LINES) * LINE_HEIGHT
    }

    /// Renders the line at which all faults have ended.
    pub(crate) fn render_heal_line(&self, context: &ReportContext<'_>, bottom: u64) -> Html {
        let x = self.x(context.heal_time());
        html! { line.heal x1=(x) y1="4" x2=(x) y2=(bottom) { title { "end of the main phase" } } }
    }

    /// Renders each fault as a band from `top` to `bottom`, with its label at the top.
    pub(crate) fn render_bands(&self, context: &ReportContext<'_>, top: u64, bottom: u64) -> Html {
        html! {
            @for (from, to) in self.unlabeled_ranges(context) { rect.band x=(from) y=(top) width=((to - from).max(2)) height=(bottom - top) {} }
            @for band in self.layout_bands(context) {
                g {
                    title { (band.description) }
                    rect class=(band.class) x=(band.x) y=(top) width=(band.width) height=(bottom - top) {}
                    @if band.label_line < MAX_LABEL_LINES {
                        text.bandlabel x=(band.label_x) y=(top + band.label_line * LINE_HEIGHT + 11) { (band.label) }
                    }
                }
            }
        }
    }

    /// Returns the faults that overlap the axis.
    pub(crate) fn visible_faults(&self, context: &ReportContext<'_>) -> impl Iterator<Item = FaultWindow> {
        context.faults().filter(|fault| self.overlaps(fault.start_time, fault.end_time))
    }

    /// Returns the x ranges of the effective faults beyond the first [`MAX_LABELED_BANDS`], which are shaded without a
    /// label. Overlapping ranges are merged.
    fn unlabeled_ranges(&self, context: &ReportContext<'_>) -> Vec<(u64, u64)> {
        let mut spans: Vec<_> = self
            .visible_faults(context)
            .skip(MAX_LABELED_BANDS)
            .filter(|fault| fault.is_effective)
            .map(|fault| (self.x(fault.start_time), self.x(fault.end_time)))
            .collect();
        spans.sort_unstable();
        let mut merged_ranges: Vec<(u64, u64)> = Vec::new();
        for (from, to) in spans {
            match merged_ranges.last_mut() {
                Some(last_range) if from <= last_range.1 => last_range.1 = last_range.1.max(to),
                _ => merged_ranges.push((from, to)),
            }
        }
        merged_ranges
    }

    fn layout_bands(&self, context: &ReportContext<'_>) -> impl Iterator<Item = Band> {
        let mut label_layout = LabelLayout::default();
        self.visible_faults(context).take(MAX_LABELED_BANDS).map(move |fault| {
            let (class, suffix) = if fault.is_effective { ("band", "") } else { ("band missed", " · no effect") };
            let label = format!("{}{suffix}", formatting::truncate_to(&fault.label, 48));
            let x = self.x(fault.start_time);
            let label_x = label_x(x + 3, &label);
            let label_line = label_layout.place(label_x, label_x + text_width(&label));
            let [from, to] = fault.timestamps();
            let description = format!("{from} – {to}: {}{suffix}", formatting::truncate(&fault.label));
            let width = (self.x(fault.end_time) - x).max(2);
            Band { x, width, label, label_x, description, label_line, class }
        })
    }
}

impl Segment {
    fn x(&self, time: Duration) -> u64 {
        let offset_ns = time.clamp(self.start_time, self.end_time).saturating_sub(self.start_time).as_nanos();
        let span_ns = self.end_time.saturating_sub(self.start_time).as_nanos().max(1);
        let width = u128::from(self.right_x - self.left_x);
        self.left_x + u64::try_from(offset_ns * width / span_ns).expect("a point of the axis is within the width")
    }

    /// Returns the position and the time of each grid line.
    fn ticks(&self) -> impl Iterator<Item = AxisLabel> {
        let step_micros = self.tick_interval_micros();
        let first_tick_micros = self.start_time.as_micros().div_ceil(step_micros) * step_micros;
        let tick_times_micros = (0..)
            .map(move |n| first_tick_micros + n * step_micros)
            .take_while(|&micros| micros <= self.end_time.as_micros());
        tick_times_micros.map(move |micros| {
            let time = Duration::from_micros(u64::try_from(micros).expect("a run is shorter than 500,000 years"));
            AxisLabel { x: self.x(time), text: format_tick(time, step_micros) }
        })
    }

    /// Returns the smallest round tick interval, in microseconds, that leaves enough room for the labels.
    fn tick_interval_micros(&self) -> u128 {
        let span_micros = self.end_time.saturating_sub(self.start_time).as_micros();
        let max_ticks = u128::from((self.right_x - self.left_x) / 75).max(1);
        let mut steps = (0..).flat_map(|exponent| [1, 2, 5].map(|digit| digit * 10_u128.pow(exponent)));
        steps.find(|step| span_micros / step <= max_ticks).expect("the steps grow without limit")
    }
}

/// A text below the axis, centered at `x`.
#[derive(Debug)]
struct AxisLabel {
    x: u64,
    text: String,
}

impl AxisLabel {
    fn half_width(&self) -> u64 {
        text_width(&self.text) / 2
    }

    fn overlaps(&self, other: &AxisLabel) -> bool {
        self.x.abs_diff(other.x) < self.half_width() + other.half_width()
    }
}

/// The position and label of one fault's shaded band.
struct Band {
    x: u64,
    width: u64,
    label: String,
    label_x: u64,
    /// The tooltip text.
    description: String,
    /// The index of the text line that holds the label.
    label_line: u64,
    /// The CSS class, which shows whether the fault had an effect on the run.
    class: &'static str,
}

/// The maximum number of text lines for fault labels.
const MAX_LABEL_LINES: u64 = 6;
/// The maximum number of labeled faults. Additional faults are only shaded.
const MAX_LABELED_BANDS: usize = 60;

/// Assigns labels to text lines so that no two labels overlap.
#[derive(Default)]
pub(crate) struct LabelLayout {
    /// The x ranges that labels occupy on each text line.
    occupied_ranges: Vec<Vec<(u64, u64)>>,
}

impl LabelLayout {
    /// Reserves the x range from `left_x` to `right_x` on the first line that has room, and returns the index of that
    /// line.
    pub(crate) fn place(&mut self, left_x: u64, right_x: u64) -> u64 {
        let has_room =
            |line: &Vec<(u64, u64)>| line.iter().all(|&(left, right)| right + 6 <= left_x || right_x + 6 <= left);
        let line_index = self.occupied_ranges.iter().position(has_room).unwrap_or(self.occupied_ranges.len());
        match self.occupied_ranges.get_mut(line_index) {
            Some(line) => line.push((left_x, right_x)),
            None => self.occupied_ranges.push(vec![(left_x, right_x)]),
        }
        line_index as u64
    }

    /// Returns the number of lines in use.
    pub(crate) fn line_count(&self) -> u64 {
        self.occupied_ranges.len() as u64
    }
}

/// Returns the x position of a label that starts at `x`, unless it would extend past the edge of the figure.
pub(crate) fn label_x(x: u64, label: &str) -> u64 {
    x.min(PLOT_RIGHT.saturating_sub(text_width(label))).max(PLOT_LEFT)
}

/// Returns a slight overestimate of a label's width.
pub(crate) fn text_width(text: &str) -> u64 {
    text.chars().count() as u64 * 15 / 2
}

fn format_tick(time: Duration, step_micros: u128) -> String {
    match step_micros {
        1_000_000.. => format!("{} s", time.as_secs()),
        100_000.. => format!("{}.{} s", time.as_secs(), time.subsec_millis() / 100),
        10_000.. => format!("{}.{:02} s", time.as_secs(), time.subsec_millis() / 10),
        _ => formatting::format_timestamp(time),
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
        let x_coordinates: Vec<u64> =
            [0, 100, 160, 230, 15_000, 30_000, 30_050, 60_000].map(|time_ms| axis.x(ms(time_ms))).to_vec();
        assert!(x_coordinates.is_sorted(), "{x_coordinates:?}");
        assert!(x_coordinates.iter().all(|x| (PLOT_LEFT..=PLOT_RIGHT).contains(x)), "{x_coordinates:?}");
        assert!(axis.overlaps(ms(150), ms(150)) && !axis.overlaps(ms(10_000), ms(20_000)));
    }

    #[test]
    fn labels_neither_overlap_nor_leave_the_figure() {
        let axis = Axis::covering(vec![(ms(1000), ms(1045)), (ms(1500), ms(1545)), (ms(2700), ms(2725))]);
        let labels = axis.labels();
        assert_eq!(labels.iter().filter(|label| label.text.starts_with('⋯')).count(), 2);
        assert!(labels.len() > 8, "{labels:?}");
        for (index, label) in labels.iter().enumerate() {
            assert!(label.x + label.half_width() <= WIDTH, "{label:?}");
            assert!(!labels[..index].iter().any(|other| other.overlaps(label)), "{labels:?}");
        }
    }

    #[test]
    fn a_short_segment_stays_legible_next_to_a_long_segment() {
        let axis = Axis::covering(vec![(ms(0), ms(20)), (ms(200_000), ms(260_000))]);
        assert!(axis.segments.iter().all(|segment| segment.right_x - segment.left_x >= 8), "{:?}", axis.segments);
        let spans = (0..40).map(|n| (ms(n * 500_000), ms(n * 500_000 + 9))).collect();
        let axis = Axis::covering(spans);
        assert!(axis.segments.len() <= MAX_SEGMENTS && axis.x(ms(39 * 500_000)) <= PLOT_RIGHT);
    }
}
