//! Plots latency, staleness and availability against a parameter, for designs that differ only in that parameter.

use std::collections::BTreeMap;

use maud::{Html, html};
use netsplit_core::system_name::SystemName;

use super::plot::{Axis, Frame, curve_class, render_key};
use crate::inputs::Situation;
use crate::statistics::to_f64;
use crate::table::Scorecard;
use crate::table::figures::{Figure, READ_P50, READS_SERVED, STALE_READS, Unit, WRITE_P50, WRITES_SERVED};

/// The figures of the reads and of the writes in each plot, with its title and its situation.
const PLOTS: [(&str, Situation, &[Figure]); 5] = [
    ("Median latency (ms)", Situation::Healthy, &[READ_P50, WRITE_P50]),
    ("Stale reads of the healthy workload (%)", Situation::Healthy, &[STALE_READS]),
    ("Stale reads in the worst partition (%)", Situation::Partition, &[STALE_READS]),
    ("Served in the worst partition (%)", Situation::Partition, &[READS_SERVED, WRITES_SERVED]),
    ("Served while one host is down (%)", Situation::NodeLoss, &[READS_SERVED, WRITES_SERVED]),
];

/// Renders the plots of each parameter that has several values while the others stay the same.
pub(super) fn render(cards: &[Scorecard]) -> Html {
    let mut sweeps: BTreeMap<(&str, String), Vec<(&str, &Scorecard)>> = BTreeMap::new();
    for card in cards {
        for assignment in SystemName::parse(card.system).assignments() {
            let (parameter, value) = assignment.split_once('=').expect("a parameter has a value");
            let others: Vec<&str> = card.system.split(':').filter(|part| *part != assignment).collect();
            sweeps.entry((parameter, others.join(":"))).or_default().push((value, card));
        }
    }
    sweeps.retain(|_, designs| designs.len() > 1);

    html! {
        @for (index, ((parameter, system), designs)) in sweeps.iter().enumerate() {
            details.sweep open[index == 0] {
                summary { "The effect of " code { (parameter) } " on " (system) }
                p.legend { span { (render_key(0)) "reads" } span { (render_key(1)) "writes" } }
                div.plots { @for plot in &PLOTS { (render_plot(parameter, designs, plot)) } }
            }
        }
    }
}

fn render_plot(
    parameter: &str,
    designs: &[(&str, &Scorecard)],
    (title, situation, figures): &(&str, Situation, &[Figure]),
) -> Html {
    let points_of = |figure: &Figure| -> Vec<(f64, f64)> {
        let scale = if figure.unit == Unit::Time { 1.0 } else { 100.0 };
        let to_point = |(index, (_, card)): (u64, &(&str, &Scorecard))| {
            Some((to_f64(index), scale * card.during(situation)?.value(figure)?))
        };
        (0..).zip(designs).filter_map(to_point).filter(|(_, value)| value.is_finite()).collect()
    };
    let lines: Vec<Vec<(f64, f64)>> = figures.iter().map(points_of).collect();
    let frame = Frame {
        x_axis: Axis::of_labels(designs.iter().map(|(value, _)| (*value).to_owned())),
        y_axis: Axis::covering(lines.iter().flatten().map(|(_, value)| *value)),
        height: 140.0,
    };

    let marks = html! {
        @for (line, points) in lines.iter().enumerate() {
            polyline class=(curve_class(line)) points={ @for (x, y) in points { (frame.x(*x)) "," (frame.y(*y)) " " } } {}
            @for (x, y) in points { circle class=(curve_class(line)) cx=(frame.x(*x)) cy=(frame.y(*y)) r="2" { title { (format!("{y:.1}")) } } }
        }
    };
    html! { @if lines.iter().any(|points| !points.is_empty()) { figure { (frame.render([parameter, title], title, &marks)) } } }
}
