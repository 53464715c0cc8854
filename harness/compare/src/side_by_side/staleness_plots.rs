//! Plots latency against staleness, and the probability of a fresh read against the time since the write.

use std::time::Duration;

use maud::{Html, html};

use super::plot::{Axis, Frame, LEFT, LINE, TOP, WIDTH, curve_class, render_key};
use crate::report::formatting::format_list;
use crate::statistics::{Estimate, to_ms};
use crate::table::figures::{FRESH_AFTER, MEAN_LATENCY};
use crate::table::{Profile, Scorecard};
use crate::wording::figure_text::{format_estimate, format_value};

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

fn points(cards: &[Scorecard]) -> Vec<Point<'_>> {
    let points = cards.iter().filter_map(|card| {
        let (latency, staleness) = card.estimate(&MEAN_LATENCY, None).zip(card.estimate(&FRESH_AFTER, None))?;
        Some(Point { label: &card.label, latency, staleness })
    });
    points.filter(|point| point.latency.value.is_finite() && point.staleness.value.is_finite()).collect()
}

/// Renders one numbered point for each design, and a list of the numbers.
pub(super) fn render_frontier(cards: &[Scorecard]) -> Html {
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

/// Renders the probability of a fresh read against the time since the update, for all designs on one pair of axes.
///
/// Source: Bailis et al., "Probabilistically Bounded Staleness for Practical Partial Quorums" (2012).
pub(super) fn render_curves(profiles: &[Profile]) -> Html {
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
    let marks = html! {
        @for (index, (steps, (profile, _))) in steps.iter().zip(&stale).enumerate() {
            path class=(curve_class(index)) d=(curve_path(&frame, steps)) { title { (profile.label()) } }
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
                            (render_key(index))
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
