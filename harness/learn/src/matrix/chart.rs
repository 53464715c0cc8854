//! Charts the trade-offs, with one row per system: consistency versus availability during partitions, and consistency
//! versus latency otherwise.
//!
//! Source: Abadi, "Consistency Tradeoffs in Modern Distributed Database System Design" (2012), which calls this
//! trade-off PACELC.

use maud::{Html, html};

use super::describe::to_ms;
use super::row::MatrixRow;

/// The consistency models from strongest to weakest, keyed by
/// [`ModelResults::strongest_rank`](super::model_results::ModelResults::strongest_rank).
const MODELS: [(u8, &str); 5] = [
    (4, "linearizable"),
    (3, "sequential"),
    (2, "causal"),
    (1, "session guarantees only"),
    (0, "none of these models"),
];

const PARTITION_CHART_TITLE: &str = "Consistency and availability during partitions";
const LATENCY_CHART_TITLE: &str = "Consistency and latency without faults";

pub(super) const PLOT_LEFT: u32 = 166;
pub(super) const PLOT_WIDTH: u32 = 280;
pub(super) const PLOT_RIGHT: u32 = PLOT_LEFT + PLOT_WIDTH;
const SVG_WIDTH: u32 = PLOT_RIGHT + 156;
pub(super) const ROW_HEIGHT: u32 = 18;

/// One system's row in a chart: the positions of two dots, from 0 (left) to 1 (right), and a label with both values.
struct SystemRow<'a> {
    result: &'a MatrixRow,
    filled_dot: f64,
    hollow_dot: f64,
    label: String,
}

/// Renders both charts without the buggy variants, followed by a collapsed copy that includes them.
pub(super) fn render_charts(results: &[MatrixRow]) -> Html {
    let (buggy_results, correct_results): (Vec<&MatrixRow>, Vec<&MatrixRow>) =
        results.iter().partition(|result| is_buggy_variant(&result.system, results));
    let all_results: Vec<&MatrixRow> = results.iter().collect();
    html! {
        div.charts { (render_chart_pair(&correct_results)) }
        @if !buggy_results.is_empty() {
            details { summary { "Show these charts with the buggy variants and trade-offs" } div.charts { (render_chart_pair(&all_results)) } }
        }
    }
}

/// Returns `true` if the system is a buggy variant, which means that all of its claims are deliberately too strong.
fn is_buggy_variant(system: &str, results: &[MatrixRow]) -> bool {
    let mut claims =
        results.iter().filter(|result| result.system == system).filter_map(|result| result.claim).peekable();
    claims.peek().is_some() && claims.all(|(_, is_overclaimed)| is_overclaimed)
}

/// Renders the availability chart and the latency chart. A chart is omitted if its nemesis has no runs.
fn render_chart_pair(results: &[&MatrixRow]) -> Html {
    let rows_for_nemesis = |nemesis: &str, make_row: fn(&MatrixRow) -> Option<SystemRow<'_>>| -> Vec<SystemRow<'_>> {
        let is_included = |result: &&MatrixRow| result.nemesis == nemesis && result.models.strongest_rank().is_some();
        results.iter().copied().filter(is_included).filter_map(make_row).collect()
    };
    let mut availability_rows = rows_for_nemesis("partition", availability_row);
    availability_rows
        .sort_by(|a, b| (b.hollow_dot, b.filled_dot).partial_cmp(&(a.hollow_dot, a.filled_dot)).expect("numbers"));
    availability_rows.sort_by_key(|row| row.result.violates_claim());
    let mut latency_rows = rows_for_nemesis("none", latency_row);
    latency_rows
        .sort_by(|a, b| (a.filled_dot, a.hollow_dot).partial_cmp(&(b.filled_dot, b.hollow_dot)).expect("numbers"));
    latency_rows.sort_by_key(|row| row.result.violates_claim());
    html! {
        @if !availability_rows.is_empty() {
            (render_chart(PARTITION_CHART_TITLE, &["0%", "25%", "50%", "75%", "100%"], &availability_rows, &html! {
                "Successful requests on the majority side (filled dot) and the minority side (hollow dot), each in "
                "its worst long partition. A system with a Redis server serves only the side that has that server. "
                "Systems are grouped by the strongest consistency model that held in all their runs. By "
                "the CAP theorem, no system can be both linearizable and available on both sides."
            }))
        }
        @if !latency_rows.is_empty() {
            (render_chart(LATENCY_CHART_TITLE, &["1 ms", "10 ms", "100 ms", "1 s"], &latency_rows, &html! {
                "Median latency (filled dot) and p99 latency (hollow dot), on a logarithmic scale. A system that waits "
                "for other nodes is slower on every request, even without faults. The figures mix plain reads and writes, "
                "which the table above separates. Systems without a register workload appear only in the detailed results."
            }))
        }
    }
}

fn availability_row(result: &MatrixRow) -> Option<SystemRow<'_>> {
    let majority_availability = result.service.majority?.fraction;
    let minority_availability = result.service.minority?.fraction;
    Some(SystemRow {
        result,
        filled_dot: majority_availability,
        hollow_dot: minority_availability,
        label: format!("{:.0}% / {:.0}%", 100.0 * majority_availability, 100.0 * minority_availability),
    })
}

fn latency_row(result: &MatrixRow) -> Option<SystemRow<'_>> {
    let (p50, p99) = (to_ms(result.service.p50?), to_ms(result.service.p99?));
    let log_position = |ms: f64| (ms.max(1.0).log10() / 3.0).min(1.0);
    Some(SystemRow {
        result,
        filled_dot: log_position(p50),
        hollow_dot: log_position(p99),
        label: format!("{p50:.0} / {p99:.0} ms"),
    })
}

fn render_chart(title: &str, ticks: &[&str], system_rows: &[SystemRow<'_>], caption: &Html) -> Html {
    let rows = group_by_model(system_rows);
    let marks = html! {
        @for (y, row) in (ROW_HEIGHT..).step_by(ROW_HEIGHT as usize).zip(&rows) {
            @match row {
                Row::Model(name) => text.model x="2" y=(y) { (name) },
                Row::System(system_row) => (render_system_row(y, system_row)),
            }
        }
    };
    render_frame(title, ticks, rows.len(), &marks, caption)
}

/// Renders the frame of a chart that has `row_count` rows and an axis labeled with `ticks`.
pub(super) fn render_frame(title: &str, ticks: &[&str], row_count: usize, marks: &Html, caption: &Html) -> Html {
    let bottom_y = ROW_HEIGHT * u32::try_from(row_count).expect("there are few systems") + ROW_HEIGHT / 2;
    let tick_intervals = u32::try_from(ticks.len() - 1).expect("there are few ticks");
    html! {
        figure {
            h3 { (title) }
            div.scroll tabindex="0" role="group" aria-label="Scrollable chart" {
                svg viewBox=(format!("0 0 {SVG_WIDTH} {}", bottom_y + 24)) role="img" aria-label=(title) {
                    @for (index, tick) in (0..).zip(ticks) {
                        @let x = PLOT_LEFT + PLOT_WIDTH * index / tick_intervals;
                        line.grid x1=(x) y1="4" x2=(x) y2=(bottom_y) {}
                        text.tick x=(x) y=(bottom_y + 16) text-anchor="middle" { (tick) }
                    }
                    (marks)
                }
            }
            figcaption { (caption) }
        }
    }
}

/// A row of a chart.
enum Row<'a> {
    /// A heading for the systems that satisfied this consistency model.
    Model(&'static str),
    System(&'a SystemRow<'a>),
}

fn group_by_model<'a>(all_rows: &'a [SystemRow<'a>]) -> Vec<Row<'a>> {
    let mut rows = Vec::new();
    for (rank, name) in MODELS {
        let mut group = all_rows.iter().filter(|row| row.result.models.strongest_rank() == Some(rank)).peekable();
        if group.peek().is_some() {
            rows.push(Row::Model(name));
        }
        rows.extend(group.map(Row::System));
    }
    rows
}

fn render_system_row(y: u32, SystemRow { result, filled_dot, hollow_dot, label }: &SystemRow<'_>) -> Html {
    let x = |fraction: f64| format!("{:.1}", f64::from(PLOT_LEFT) + f64::from(PLOT_WIDTH) * fraction);
    let center_y = y - 4;
    html! {
        g.dot.broken[result.violates_claim()] data-system=(result.system) data-faults=(result.nemesis) {
            text.lanelabel x=(PLOT_LEFT - 10) y=(y) text-anchor="end" { (result.system) }
            line x1=(x(*hollow_dot)) y1=(center_y) x2=(x(*filled_dot)) y2=(center_y) {}
            circle.hollow cx=(x(*hollow_dot)) cy=(center_y) r="4.5" {}
            circle cx=(x(*filled_dot)) cy=(center_y) r="4.5" {}
            text.tick x=(PLOT_RIGHT + 12) y=(y) { (label) @if result.violates_claim() { ", violated" } }
        }
    }
}
