//! The availability chart, which shows the share of successful requests for each node over time.

use std::fmt::Write;
use std::time::Duration;

use maud::{Html, html};

use super::axis::Axis;
use super::rates::{Buckets, OUTCOME_CLASSES, count_outcomes, render_run_chart};
use super::shapes::render_host_lane;
use crate::report::facts::context::ReportContext;
use crate::report::rendering::document::Block;
use crate::report::rendering::sections::statistics::outcome_cells;
use crate::report::rendering::table::captioned::CaptionedTable;
use crate::report::sentences::formatting;

/// The maximum number of nodes in the chart. The table is not limited to these nodes.
const MAX_NODES: usize = 16;
/// The maximum number of rows in the table.
const MAX_ROWS: usize = 120;
/// The height of a node's lane, in SVG units.
const LANE_HEIGHT: u64 = 26;
/// The height of a full bar within a lane, in SVG units.
const BAR_HEIGHT: u64 = 20;

/// Returns the chart and its data table. Returns `None` if the history does not name any nodes.
pub(crate) fn subsection(context: &ReportContext<'_>) -> Option<Block> {
    let stats_by_node = &context.results.stats.per_node;
    if stats_by_node.is_empty() {
        return None;
    }
    let mut caption =
        "Each row shows the outcomes of the requests to one node: green is ok, gray is fail and amber is info. \
         A gap means that the node received no requests."
            .to_owned();
    if stats_by_node.len() > MAX_NODES {
        let _infallible = write!(caption, " The chart shows the first {MAX_NODES} of {} nodes.", stats_by_node.len());
    }
    let mut blocks = vec![Block::Figure(render_chart(context), caption)];
    let table = build_table(context);
    if !table.is_empty() {
        blocks.push(Block::collapsed_table("Availability during each fault as a table", table));
    }
    Some(Block::Subsection("Availability of each node".to_owned(), blocks))
}

fn build_table(context: &ReportContext<'_>) -> CaptionedTable {
    let headings = ["fault and node", "requests", "ok", "fail", "info", "success rate"];
    let mut table = CaptionedTable::new_numeric(
        "Requests that overlap each fault, including its first and last instant, by node",
        &headings,
    );
    for (window, fault) in context.results.stats.windows.iter().zip(context.faults()) {
        for (node, summary) in &window.per_node {
            let row_label = format!(
                "{} {}: {node}",
                formatting::format_timestamp(fault.start_time),
                formatting::truncate_to(&fault.label, 60)
            );
            table.add_row(outcome_cells(row_label, summary));
        }
    }
    table.truncated(MAX_ROWS)
}

fn render_chart(context: &ReportContext<'_>) -> Html {
    let axis = Axis::new(Duration::ZERO, context.end);
    let top = axis.plot_top(context);
    let nodes: Vec<&str> = context.results.stats.per_node.keys().take(MAX_NODES).map(String::as_str).collect();
    let bottom = top + LANE_HEIGHT * nodes.len() as u64;
    let paths = bar_paths(&axis, &Buckets::new(context), &nodes, top);
    let plot = html! {
        @for (index, node) in nodes.iter().enumerate() {
            @let y = top + LANE_HEIGHT * (index as u64 + 1);
            (render_host_lane(node, y - 8, y))
        }
        @for (class, path) in OUTCOME_CLASSES.iter().zip(&paths) { path class=(format!("bar {class}")) d=(path) {} }
    };
    render_run_chart(context, &axis, bottom, "availability", "Availability of each node over time", &plot)
}

/// Returns one SVG path for each outcome class. Each node has one stacked bar per time bucket, with `ok` at the bottom,
/// then `fail`, then `info`.
fn bar_paths(axis: &Axis, buckets: &Buckets<'_, '_>, nodes: &[&str], top: u64) -> [String; 3] {
    let mut paths = [const { String::new() }; 3];
    for (bucket_start, operations) in buckets.iter() {
        let (x, end_x) = (axis.x(bucket_start), axis.x(bucket_start + buckets.width));
        let width = end_x.saturating_sub(x + 1).max(1);
        for (index, node) in nodes.iter().enumerate() {
            let requests: Vec<_> = operations.iter().copied().filter(|operation| operation.node() == *node).collect();
            let counts = count_outcomes(&requests);
            let total = counts.iter().sum::<u64>().max(1);
            let baseline = top + LANE_HEIGHT * (index as u64 + 1);
            let mut count_below = 0;
            for (path, count) in paths.iter_mut().zip(counts) {
                let bar_bottom = BAR_HEIGHT * count_below / total;
                let bar_top = BAR_HEIGHT * (count_below + count) / total;
                if bar_top > bar_bottom {
                    let _infallible =
                        write!(path, "M{x} {}h{width}v-{}h-{width}z", baseline - bar_bottom, bar_top - bar_bottom);
                }
                count_below += count;
            }
        }
    }
    paths
}
