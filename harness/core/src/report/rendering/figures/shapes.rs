//! Small shapes that several figures use.

use std::fmt::Write;

use maud::{Html, html};

use super::axis::{PLOT_LEFT, PLOT_RIGHT};
use crate::report::sentences::formatting;

/// The width and the height of the space for a step's number.
pub(super) const BADGE_SIZE: u64 = 18;

/// Renders the number of a step of the cause, centered at a point.
pub(super) fn render_badge(number: usize, x: u64, y: u64) -> Html {
    html! { g.number { circle cx=(x) cy=(y) r="8" {} text x=(x) y=(y + 4) text-anchor="middle" { (number) } } }
}

/// Renders the name of a host, and the horizontal line of its lane.
pub(super) fn render_host_lane(host: &str, label_y: u64, line_y: u64) -> Html {
    html! {
        text.lanelabel x="4" y=(label_y) { (formatting::truncate_to(host, 12)) }
        line.lane x1=(PLOT_LEFT) y1=(line_y) x2=(PLOT_RIGHT) y2=(line_y) {}
    }
}

/// Renders dots as a single SVG path. A path is about a tenth of the size of separate `circle` elements.
pub(super) fn render_dots(class: &str, points: impl Iterator<Item = (u64, u64)>) -> Html {
    let mut path = String::new();
    for (x, y) in points {
        let _infallible = write!(path, "M{x} {y}h0");
    }
    html! { path class={ "dots " (class) } d=(path) {} }
}

/// Returns the path of a cross.
pub(super) fn cross(x: u64, y: u64) -> String {
    format!("M{x} {y}m-4 -4l8 8m0 -8l-8 8")
}

/// Returns the path of a triangle at the end of a line.
pub(super) fn arrowhead(start: [u64; 2], tip: [u64; 2]) -> String {
    let [dx, dy] = [0, 1].map(|axis| start[axis].cast_signed() - tip[axis].cast_signed());
    let length = (dx * dx + dy * dy).isqrt().max(1);
    let [x, y] = tip.map(u64::cast_signed);
    let corner = |side: i64| format!("{} {}", x + (7 * dx + side * dy) / length, y + (7 * dy - side * dx) / length);
    format!("M{x} {y}L{}L{}z", corner(3), corner(-3))
}
