//! Draws the axes of a plot, and styles its curves.

use maud::{Html, html};

pub(super) const LEFT: f64 = 56.0;
pub(super) const WIDTH: f64 = 320.0;
pub(super) const TOP: f64 = 22.0;

/// The height of a line of text, which is also the least distance between two labels.
pub(super) const LINE: f64 = 12.0;

/// The number of colors and dash patterns in the style sheet. Their combinations tell the curves apart.
const COLOR_COUNT: usize = 6;
const DASH_COUNT: usize = 3;

pub(super) fn curve_class(index: usize) -> String {
    format!("curve color-{} dash-{}", index % COLOR_COUNT, (index + index / COLOR_COUNT) % DASH_COUNT)
}

/// Renders a piece of a curve for a legend.
pub(super) fn render_key(index: usize) -> Html {
    html! { svg.key viewBox="0 0 30 10" aria-hidden="true" { path class=(curve_class(index)) d="M0 5h30" {} } }
}

/// A linear axis that starts at zero.
pub(super) struct Axis {
    /// The values that have a label, in ascending order. The last one ends the axis.
    ticks: Vec<(f64, String)>,
}

impl Axis {
    /// Returns an axis that ends at a round number.
    pub(super) fn covering(values: impl Iterator<Item = f64>) -> Axis {
        let max = values.fold(1.0, f64::max);
        let mut steps = (0..9).flat_map(|exponent| [1.0, 2.0, 5.0].map(|digit| digit * 10_f64.powi(exponent)));
        let step = steps.find(|step| 5.0 * step >= max).unwrap_or(max);
        let step_count = (1..5).find(|count| f64::from(*count) * step >= max).unwrap_or(5);

        let values = (0..=step_count).map(|index| f64::from(index) * step);
        Axis { ticks: values.map(|value| (value, value.to_string())).collect() }
    }

    /// Returns an axis on which each of at least two labels has the value of its position.
    pub(super) fn of_labels(labels: impl Iterator<Item = String>) -> Axis {
        Axis { ticks: (0..).map(f64::from).zip(labels).collect() }
    }

    fn share(&self, value: f64) -> f64 {
        value / self.ticks[self.ticks.len() - 1].0
    }
}

/// The axes of a plot and its height.
pub(super) struct Frame {
    pub(super) x_axis: Axis,
    pub(super) y_axis: Axis,
    pub(super) height: f64,
}

impl Frame {
    pub(super) fn x(&self, value: f64) -> f64 {
        (10.0 * (LEFT + WIDTH * self.x_axis.share(value))).round() / 10.0
    }

    pub(super) fn y(&self, value: f64) -> f64 {
        (10.0 * (TOP + self.height * (1.0 - self.y_axis.share(value)))).round() / 10.0
    }

    pub(super) fn render(&self, [x_title, y_title]: [&str; 2], description: &str, marks: &Html) -> Html {
        let bottom = TOP + self.height;
        html! {
            svg viewBox={ "0 0 400 " (bottom + 3.0 * LINE) } role="img" aria-label=(description) {
                text.tick x="0" y=(LINE - 1.0) { (y_title) }
                @for &(tick, ref label) in &self.y_axis.ticks {
                    line.grid x1=(LEFT) x2=(LEFT + WIDTH) y1=(self.y(tick)) y2=(self.y(tick)) {}
                    text.tick x=(LEFT - 8.0) y=(self.y(tick) + 4.0) text-anchor="end" { (label) }
                }
                @for &(tick, ref label) in &self.x_axis.ticks {
                    text.tick x=(self.x(tick)) y=(bottom + LINE + 5.0) text-anchor="middle" { (label) }
                }
                text.tick x=(LEFT + WIDTH / 2.0) y=(bottom + 3.0 * LINE - 3.0) text-anchor="middle" { (x_title) }
                (marks)
            }
        }
    }
}
