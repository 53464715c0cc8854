//! Plots latency against staleness, and the probability of a fresh read against the time since the write.

use std::time::Duration;

use maud::{Markup, html};

use crate::report::formatting::format_list;
use crate::statistics::Estimate;
use crate::statistics::to_ms;
use crate::table::figures::{FRESH_AFTER, MEAN_LATENCY};
use crate::table::{Profile, Scorecard};
use crate::wording::figure_text::{format_estimate, format_value};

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

fn points(cards: &[Scorecard]) -> Vec<Point<'_>> {
    let points = cards.iter().filter_map(|card| {
        let (latency, staleness) = card.estimate(&MEAN_LATENCY, None).zip(card.estimate(&FRESH_AFTER, None))?;
        Some(Point { label: &card.label, latency, staleness })
    });
    points.filter(|point| point.latency.value.is_finite() && point.staleness.value.is_finite()).collect()
}

/// Renders one numbered point for each design, and a list of the numbers.
pub(super) fn render_frontier(cards: &[Scorecard]) -> Markup {
    let points = points(cards);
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
    let missing: Vec<&str> = cards
        .iter()
        .map(|card| &*card.label)
        .filter(|label| points.iter().all(|point| point.label != *label))
        .collect();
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

/// The number of colors and dash patterns in the style sheet. Their combinations tell the curves apart.
const COLOR_COUNT: usize = 6;
const DASH_COUNT: usize = 3;

/// Renders the probability of a fresh read against the time since the update, for all designs on one pair of axes.
///
/// Source: Bailis et al., "Probabilistically Bounded Staleness for Practical Partial Quorums" (2012).
pub(super) fn render_curves(profiles: &[Profile]) -> Markup {
    let curves = profiles.iter().map(|profile| (profile, profile.staleness()));
    let (stale, fresh): (Vec<_>, Vec<_>) =
        curves.filter(|(_, curve)| curve.total().all > 0).partition(|(_, curve)| curve.total().hits > 0);
    let fresh: Vec<&str> = fresh.iter().map(|(profile, _)| profile.label()).collect();
    let steps: Vec<Vec<(Duration, f64)>> = stale.iter().map(|(_, curve)| curve.fitted_steps()).collect();
    let end_ms = steps.iter().flatten().map(|(age, _)| to_ms(*age)).fold(0.0, f64::max);
    let frame = Frame {
        x_axis: Axis::covering(std::iter::once(1.05 * end_ms)),
        y_axis: Axis::covering(std::iter::once(100.0)),
        height: 200.0,
    };
    let class = |index: usize| {
        format!("curve color-{} dash-{}", index % COLOR_COUNT, (index + index / COLOR_COUNT) % DASH_COUNT)
    };
    let marks = html! {
        @for (index, (steps, (profile, _))) in steps.iter().zip(&stale).enumerate() {
            path class=(class(index)) d=(curve_path(&frame, steps)) { title { (profile.label()) } }
        }
    };
    html! {
        @if !fresh.is_empty() { p { "This probe found no stale read in " (format_list(&fresh)) "." } }
        @if !stale.is_empty() {
            div.plots {
                figure { (frame.render(["Time since the update was acknowledged (ms)", "Fresh reads (%)"], "Fresh reads after an update", &marks)) }
                ul.curves {
                    @for (index, (profile, _)) in stale.iter().enumerate() {
                        li {
                            svg viewBox="0 0 30 10" aria-hidden="true" { path class=(class(index)) d="M0 5h30" {} }
                            (profile.label())
                            @if let Some(time) = profile.estimate(&FRESH_AFTER, None) { ": 99% after " (format_estimate(&FRESH_AFTER, time)) }
                        }
                    }
                }
            }
        }
    }
}

/// Returns the SVG path of a step function from the age of a read to its probability of being stale.
fn curve_path(frame: &Frame, steps: &[(Duration, f64)]) -> String {
    let y = |stale_share: f64| frame.y(100.0 * (1.0 - stale_share));
    let start = steps.iter().take(1).map(|(_, share)| format!("M{LEFT} {}", y(*share)));
    let rises = steps.iter().skip(1).map(|(age, share)| format!("H{}V{}", frame.x(to_ms(*age)), y(*share)));
    start.chain(rises).chain([format!("H{}", LEFT + WIDTH)]).collect()
}
