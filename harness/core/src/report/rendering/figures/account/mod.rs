//! Renders an account as a space-time diagram (Lamport 1978), in which time runs downward. It therefore fits on a
//! phone, and next to the numbered steps on a wide screen.
//!
//! | Module | Purpose |
//! |---|---|
//! | `lanes`, `labels` | Select the content of the figure. |
//! | `diagram`, `columns`, `rows` | Place it. |

mod columns;
mod diagram;
mod labels;
mod lanes;
mod rows;

use std::collections::BTreeSet;

use maud::{Html, html};

use super::shapes::{BADGE_SIZE, arrowhead, cross, render_badge};
use crate::report::facts::account::Account;
use crate::report::facts::context::ReportContext;
use crate::report::rendering::layout::{COLORS, FIGURE_STYLE};
use crate::report::sentences::formatting::{format_timestamp, truncate};
use crate::report::sentences::step::Step;
use crate::report::sentences::value_names::{NamedValue, ValueNames};
use crate::untrusted::escape_for_file;
use columns::Column;
use diagram::{Arrow, ArrowEnd, Cut, Diagram, Label, MARGIN, Strip};
use rows::{LINE_HEIGHT, Phase, Rows};

const PADDING: u64 = 8;

/// A placed diagram.
pub(crate) struct Figure {
    diagram: Diagram,
    rows: Rows,
    /// The sentences that explain the symbols.
    pub(crate) caption: String,
}

impl Figure {
    /// Places an account, with the numbers of `steps`.
    pub(crate) fn new(
        context: &ReportContext<'_>,
        account: &Account<'_>,
        names: &ValueNames,
        steps: &[Step],
    ) -> Figure {
        let (diagram, rows) = diagram::build(context, account, names, steps);
        let legend = [
            (true, "Time runs down, not to scale."),
            (steps.iter().any(|step| step.is_deciding), "A red number is the deciding event."),
            (account.copies().next().is_some(), "A bar is a stored value."),
            (diagram.strips.iter().any(|strip| strip.class == "volatile"), "Dashed bars are not on disk."),
            (account.copies().any(|copy| !copy.value.siblings.is_empty()), "A plus sign adds a sibling."),
            (!diagram.readings.is_empty(), "A ring is a read."),
            (!diagram.cuts.is_empty(), "A zigzag line is a partition."),
        ];
        let sentences: Vec<&str> = legend.into_iter().filter(|(is_shown, _)| *is_shown).map(|(_, text)| text).collect();
        Figure { diagram, rows, caption: sentences.join(" ") }
    }

    /// Renders an SVG element, which needs the style sheet of a page.
    pub(crate) fn svg(&self) -> Html {
        let view_box = format!("0 0 {} {}", self.diagram.width, self.rows.bottom + PADDING);
        html! { svg.account viewBox=(view_box) role="img" aria-label=(self.caption) { (render(&self.diagram, &self.rows)) } }
    }

    /// Renders an SVG file. It has its own background, because it cannot know that of the page around it.
    pub(crate) fn file(&self) -> String {
        let [width, height] = [self.diagram.width, self.rows.bottom].map(|length| length + 2 * PADDING);
        let file = html! {
            svg.account xmlns="http://www.w3.org/2000/svg" width=(width) height=(height) viewBox=(format!("0 0 {width} {height}")) {
                style { @for style in [COLORS, FIGURE_STYLE] { (Html::from_already_escaped_const(style)) } }
                rect.paper width=(width) height=(height) rx=(PADDING) {}
                g transform=(format!("translate({PADDING} {PADDING})")) { (render(&self.diagram, &self.rows)) }
            }
        };
        escape_for_file(&file.into_string()) + "\n"
    }
}

/// Renders the figure with the numbers of `steps`, and a caption that explains its symbols and names.
pub(crate) fn render_with_caption(
    context: &ReportContext<'_>,
    account: &Account<'_>,
    names: &ValueNames,
    steps: &[Step],
) -> Html {
    let figure = Figure::new(context, account, names, steps);
    html! {
        figure {
            (figure.svg())
            figcaption {
                (figure.caption)
                @if !names.all().is_empty() { " Values:" }
                @for named in names.all() { br; (render_chip(named)) " " (truncate(&named.value)) }
            }
        }
    }
}

/// Renders the name of a value in its color.
pub(crate) fn render_chip(named: &NamedValue) -> Html {
    html! { span class=(format!("chip hue{}", named.position)) title=(truncate(&named.value)) { (named.name) } }
}

fn render(diagram: &Diagram, rows: &Rows) -> Html {
    html! {
        @for Column { name, x, .. } in &diagram.columns {
            text.name x=(x) y="14" text-anchor="middle" { (name) }
            line.lifeline x1=(x) y1=(rows.top - 4) x2=(x) y2=(rows.bottom) {}
        }
        (render_margin(diagram, rows))
        @for strip in &diagram.strips { (render_strip(rows, strip)) }
        @for cut in &diagram.cuts { (render_cut(rows, cut)) }
        @for arrow in &diagram.arrows { (render_arrow(rows, arrow)) }
        @for label in &diagram.labels { (render_label(rows, label)) }
        @for (x, moment) in &diagram.readings { circle.consulted cx=(x) cy=(rows.top_of(*moment)) r="4" {} }
    }
}

/// Renders the numbers of the steps, each with its time and a line to its host.
fn render_margin(diagram: &Diagram, rows: &Rows) -> Html {
    let mut labeled_times = BTreeSet::new();
    html! {
        @for (number, step) in (1..).zip(&diagram.numbers) {
            @let y = rows.top_of(step.moment) + step.offset + LINE_HEIGHT / 2;
            @let (at, _) = step.moment;
            @if labeled_times.insert(at) { text.tick x=(BADGE_SIZE + 3) y=(y + 4) { (format_timestamp(at)) } }
            g.deciding[step.is_deciding] {
                (render_badge(number, BADGE_SIZE / 2, y))
                @if let Some(x) = step.host_x { line.guide x1=(MARGIN) y1=(y) x2=(x) y2=(y) {} }
            }
        }
    }
}

fn render_strip(rows: &Rows, strip: &Strip) -> Html {
    let (_, phase) = strip.moments.start;
    let top = if phase == Phase::Send { rows.bottom_of(strip.moments.start) } else { rows.top_of(strip.moments.start) };
    let height = rows.top_of(strip.moments.end).saturating_sub(top).max(2);
    html! { rect class=(strip.class) x=(strip.left) y=(top) width=(strip.width) height=(height) rx="2" {} }
}

/// Renders a partition as a zigzag line.
fn render_cut(rows: &Rows, cut: &Cut) -> Html {
    let [top, bottom] = [cut.moments.start, cut.moments.end].map(|moment| rows.top_of(moment));
    let [top, bottom] =
        if cut.moments.is_empty() { [top + 10, rows.bottom_of(cut.moments.end) + 14] } else { [top, bottom] };
    let teeth = "l6 5l-6 5".repeat(usize::try_from(bottom.saturating_sub(top) / 10).unwrap_or_default());
    html! { path.cut d=(format!("M{} {top}{teeth}", cut.x - 3)) {} }
}

fn render_label(rows: &Rows, label: &Label) -> Html {
    // An arrow starts at the bottom of its row, and a bar at the top.
    let top = match label.moment {
        (_, Phase::Send) => rows.bottom_of(label.moment) - LINE_HEIGHT - label.offset,
        _ => rows.top_of(label.moment) + label.offset,
    };
    html! {
        g class=(label.class) {
            rect x=(label.left) y=(top) width=(label.width) height=(LINE_HEIGHT - 2) rx="5" {}
            text x=(label.left + label.width / 2) y=(top + 12) text-anchor="middle" { (label.text) }
        }
    }
}

/// Renders a message. It ends at the line of a partition, or waits there until the partition heals.
fn render_arrow(rows: &Rows, arrow: &Arrow) -> Html {
    let start = [arrow.from_x, rows.bottom_of(arrow.sent)];
    let stop_x = arrow.cut.as_ref().map_or(arrow.from_x.midpoint(arrow.to_x), |cut| cut.x);
    let cut_top = arrow.cut.as_ref().map_or(0, |cut| rows.bottom_of(cut.moments.start));
    let stop = [stop_x, start[1].max(cut_top) + 4];
    let points = match arrow.end {
        ArrowEnd::Arrival(moment) => {
            let tip = [arrow.to_x, rows.top_of(moment).max(start[1])];
            if arrow.cut.is_some() {
                vec![start, stop, [stop_x, tip[1].saturating_sub(4)], tip]
            } else {
                vec![start, tip]
            }
        }
        ArrowEnd::Late => vec![start, stop, [stop_x, rows.bottom]],
        ArrowEnd::Lost => vec![start, stop],
    };
    let coordinates: Vec<String> = points.iter().map(|[x, y]| format!("{x},{y}")).collect();

    html! {
        g.message.lost[arrow.end == ArrowEnd::Lost].anomalous[arrow.is_anomalous] {
            title { (truncate(&arrow.title)) }
            polyline points=(coordinates.join(" ")) {}
            @match (arrow.end, points.as_slice()) {
                (ArrowEnd::Arrival(_), [.., last_bend, tip]) => path d=(arrowhead(*last_bend, *tip)) {},
                (ArrowEnd::Lost, _) => path d=(cross(stop[0], stop[1])) {},
                _ => {},
            }
        }
    }
}
