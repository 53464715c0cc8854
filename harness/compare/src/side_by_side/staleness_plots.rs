//! Plots latency against staleness, and the probability of a stale read against the time since the write.

use maud::{Markup, html};

use super::cell::to_ms;
use crate::measure::Profile;
use crate::measure::estimate::Estimate;
use crate::measure::figure_text::{format_estimate, format_value};
use crate::measure::figures::{FRESH_AFTER, MEAN_LATENCY};
use crate::measure::statistics::{fraction, to_f64};
use crate::report::formatting::format_list;

/// The most bars of a staleness curve.
pub(super) const BIN_COUNT: u32 = 25;

const LEFT: f64 = 56.0;
const WIDTH: f64 = 320.0;
const TOP: f64 = 22.0;

/// The height of a line of text, which is also the least distance between two labels.
const LINE: f64 = 12.0;

/// A design in the plot of latency against staleness.
struct Point<'a> {
    label: &'a str,
    latency: Estimate,
    staleness: Estimate,
}

impl Point<'_> {
    /// Returns whether this design is at least as good as `other` on both axes, and better beyond the noise on one.
    fn beats(&self, other: &Point<'_>) -> bool {
        let axes = [(self.latency, other.latency), (self.staleness, other.staleness)];
        // Of two equal figures, the less certain one is not as good.
        axes.iter().all(|(own, other)| (own.value, own.high) <= (other.value, other.high))
            && axes.iter().any(|(own, other)| own.high < other.low)
    }
}

/// A linear axis from zero to a round number.
struct Axis {
    step: f64,
    step_count: u32,
}

impl Axis {
    fn covering(values: impl Iterator<Item = f64>) -> Axis {
        let max = values.fold(1.0, f64::max);
        let mut steps = (0..9).flat_map(|exponent| [1.0, 2.0, 5.0].map(|digit| digit * 10_f64.powi(exponent)));
        let step = steps.find(|step| 5.0 * step >= max).unwrap_or(max);
        Axis { step, step_count: (1..5).find(|count| f64::from(*count) * step >= max).unwrap_or(5) }
    }

    fn share(&self, value: f64) -> f64 {
        value / (self.step * f64::from(self.step_count))
    }

    fn ticks(&self) -> impl Iterator<Item = f64> {
        (0..=self.step_count).map(|index| f64::from(index) * self.step)
    }
}

/// The axes of a plot and its height.
struct Frame {
    x_axis: Axis,
    y_axis: Axis,
    height: f64,
}

impl Frame {
    fn x(&self, value: f64) -> f64 {
        (10.0 * (LEFT + WIDTH * self.x_axis.share(value))).round() / 10.0
    }

    fn y(&self, value: f64) -> f64 {
        (10.0 * (TOP + self.height * (1.0 - self.y_axis.share(value)))).round() / 10.0
    }

    fn render(&self, [x_title, y_title]: [&str; 2], description: &str, marks: &Markup) -> Markup {
        let bottom = TOP + self.height;
        html! {
            svg viewBox={ "0 0 400 " (bottom + 3.0 * LINE) } role="img" aria-label=(description) {
                text.tick x="0" y=(LINE - 1.0) { (y_title) }
                @for tick in self.y_axis.ticks() {
                    line.grid x1=(LEFT) x2=(LEFT + WIDTH) y1=(self.y(tick)) y2=(self.y(tick)) {}
                    text.tick x=(LEFT - 8.0) y=(self.y(tick) + 4.0) text-anchor="end" { (tick) }
                }
                @for tick in self.x_axis.ticks() {
                    text.tick x=(self.x(tick)) y=(bottom + LINE + 5.0) text-anchor="middle" { (tick) }
                }
                text.tick x=(LEFT + WIDTH / 2.0) y=(bottom + 3.0 * LINE - 3.0) text-anchor="middle" { (x_title) }
                (marks)
            }
        }
    }
}

fn points(profiles: &[Profile]) -> Vec<Point<'_>> {
    let points = profiles.iter().filter_map(|profile| {
        let (latency, staleness) = MEAN_LATENCY.estimate(profile, None).zip(FRESH_AFTER.estimate(profile, None))?;
        Some(Point { label: profile.label(), latency, staleness })
    });
    points.filter(|point| point.latency.value.is_finite() && point.staleness.value.is_finite()).collect()
}

/// Renders one numbered point for each design, and a list of the numbers.
pub(super) fn render_frontier(profiles: &[Profile]) -> Markup {
    let points = points(profiles);
    let frame = Frame {
        x_axis: Axis::covering(points.iter().map(|point| point.latency.value)),
        y_axis: Axis::covering(points.iter().map(|point| point.staleness.value)),
        height: 220.0,
    };
    let is_unbeaten = |point: &Point<'_>| !points.iter().any(|other| other.beats(point));
    let mut label_positions: Vec<(f64, f64)> = Vec::new();
    for point in &points {
        let (x, mut y) = (frame.x(point.latency.value) + 6.0, frame.y(point.staleness.value) - 5.0);
        let step = if y > TOP + frame.height / 2.0 { -LINE } else { LINE };
        while label_positions
            .iter()
            .any(|(other_x, other_y)| (x - other_x).abs() < 1.3 * LINE && (y - other_y).abs() < LINE)
        {
            y += step;
        }
        label_positions.push((x, y));
    }
    let marks = html! {
        @for (number, (point, (label_x, label_y))) in (1..).zip(points.iter().zip(&label_positions)) {
            @let (x, y) = (frame.x(point.latency.value), frame.y(point.staleness.value));
            line.grid x1=(x) y1=(y) x2=(label_x) y2=(label_y) {}
            circle.design.unbeaten[is_unbeaten(point)] cx=(x) cy=(y) r="4" { title { (point.label) } }
            text x=(label_x) y=(label_y) { (number) }
        }
    };
    let missing: Vec<&str> =
        profiles.iter().map(Profile::label).filter(|label| points.iter().all(|point| point.label != *label)).collect();
    html! {
        p {
            "A filled point is a design that no other design beats on both axes. The plot ignores availability and "
            "durability. "
            @if !missing.is_empty() { "It omits " (format_list(&missing)) ", for lack of a finite figure." }
        }
        div.plots {
            figure { (frame.render(["Mean latency (ms)", "99% of reads fresh after (ms)"], "Latency against staleness", &marks)) }
            ol {
                @for point in &points {
                    li {
                        (point.label) ": " (format_value(&MEAN_LATENCY, point.latency.value)) ", fresh after "
                        (format_estimate(&FRESH_AFTER, point.staleness))
                        @if is_unbeaten(point) { " " b { "(unbeaten)" } }
                    }
                }
            }
        }
    }
}

/// Renders the staleness curve of each design that had a stale read.
pub(super) fn render_curves(profiles: &[Profile]) -> Markup {
    let measured = profiles.iter().filter(|profile| profile.staleness().total().all > 0);
    let (stale, fresh): (Vec<&Profile>, Vec<&Profile>) =
        measured.partition(|profile| profile.staleness().total().hits > 0);
    let fresh: Vec<&str> = fresh.into_iter().map(Profile::label).collect();
    html! {
        @if !fresh.is_empty() { p { "The probe found no stale read in " (format_list(&fresh)) "." } }
        div.plots { @for profile in stale { (render_curve(profile)) } }
    }
}

fn render_curve(profile: &Profile) -> Markup {
    let curve = profile.staleness();
    let (width, bins) = curve.bins(BIN_COUNT);
    let width_ms = to_ms(width);
    let percentages: Vec<f64> = bins.iter().map(|reads| 100.0 * fraction(*reads).unwrap_or(0.0)).collect();
    let frame = Frame {
        x_axis: Axis::covering(std::iter::once(width_ms * to_f64(bins.len() as u64))),
        y_axis: Axis::covering(percentages.iter().copied()),
        height: 100.0,
    };
    let marks = html! {
        @for (index, (reads, percentage)) in (0..).zip(bins.iter().zip(percentages)) {
            @let (from, to) = (f64::from(index) * width_ms, f64::from(index + 1) * width_ms);
            rect.stale x=(frame.x(from)) y=(frame.y(percentage)) width=(frame.x(to) - frame.x(from)) height=(frame.y(0.0) - frame.y(percentage)) {
                title { (from) " to " (to) " ms: " (reads.hits) " of " (reads.all) " reads were stale" }
            }
        }
    };
    let fresh_after = FRESH_AFTER.estimate(profile, None).map(|estimate| format_estimate(&FRESH_AFTER, estimate));
    let caption = format!("99% fresh after: {} ({} reads).", fresh_after.unwrap_or_default(), curve.total().all);
    html! {
        figure {
            figcaption { b { (profile.label()) } " " (caption) }
            (frame.render(["Time since the acknowledgment (ms)", "Stale reads (%)"], &caption, &marks))
        }
    }
}
