//! The convergence section of the report. It shows each node's final reads and whether they match the most common
//! response.

use std::fmt::Write;
use std::time::Duration;

use maud::{Html, html};

use super::axis::{Axis, LINE_HEIGHT};
use super::rates::render_svg;
use super::shapes::{render_dots, render_host_lane};
use crate::judge::convergence::{self, Agreement, FinalRead};
use crate::report::facts::context::ReportContext;
use crate::report::rendering::document::Block;
use crate::report::rendering::table::captioned::CaptionedTable;
use crate::report::sentences::formatting;

/// The maximum number of nodes in the chart. Additional nodes appear only in the table.
const MAX_CHART_NODES: usize = 16;
/// The maximum number of dots in the chart. If there are more reads, the chart shows a sample.
const MAX_CHART_DOTS: usize = 2000;
const LANE_HEIGHT: u64 = 22;

/// The style of the dots for each outcome of a final read: the CSS class, and the downward offset within the lane.
const DOT_STYLES: [(Agreement, &str, u64); 3] =
    [(Agreement::Agrees, "ok", 0), (Agreement::Differs, "bad", 6), (Agreement::Unanswered, "info", 3)];

/// Builds the convergence section with its chart and table. Returns `None` if the run has no final reads.
pub(crate) fn subsection(context: &ReportContext<'_>) -> Option<Block> {
    let reads = convergence::final_reads(context.case, &context.operations);
    if reads.is_empty() {
        return None;
    }
    let sample_interval = reads.len().div_ceil(MAX_CHART_DOTS);
    let mut caption =
        "Each row is a node, and each dot is a final read at the time of its response. Green dots match the \
         most common response. Red dots differ from it. Amber reads failed and were retried. The dotted line \
         marks the end of the main phase."
            .to_owned();
    if sample_interval > 1 {
        let _infallible = write!(caption, " The chart shows 1 in {sample_interval} reads.");
    }
    let blocks = vec![
        Block::Text(describe_convergence(context, &reads)),
        Block::Figure(render_chart(context, &reads, sample_interval), caption),
        Block::collapsed_table("Final reads as a table", build_final_reads_table(context, &reads)),
    ];
    Some(Block::Subsection("Convergence".to_owned(), blocks))
}

/// Returns a short summary of whether the nodes converged.
fn describe_convergence(context: &ReportContext<'_>, reads: &[FinalRead<'_>]) -> String {
    let divergent_nodes: Vec<_> =
        context.case.finale_nodes.iter().filter(|node| count_reads(reads, node, Agreement::Differs) > 0).collect();
    if let Some(convergence_time) = convergence::convergence_time(context.case, reads) {
        let agreement = match context.case.finale_nodes.as_slice() {
            [node] => format!("Only {node} was read, so the final reads do not show whether the nodes converged."),
            nodes => format!("The {} nodes that were read returned the same final values.", nodes.len()),
        };
        let quiet_period = Duration::from_millis(context.case.settled_ms() - context.case.length_ms);
        return format!(
            "{agreement} The last response arrived {} after the main phase ended. This time includes a wait of at \
             least {} before the first final read.",
            formatting::format_duration(convergence_time),
            formatting::format_duration(quiet_period)
        );
    }
    if divergent_nodes.is_empty() {
        "All responses to the final reads agree, but some final reads got no response.".to_owned()
    } else {
        format!(
            "The nodes did not converge. The final reads at {} differ from the most common response.",
            formatting::format_list(&divergent_nodes)
        )
    }
}

fn count_reads(reads: &[FinalRead<'_>], node: &str, agreement: Agreement) -> usize {
    reads.iter().filter(|read| read.node == node && read.agreement == agreement).count()
}

fn build_final_reads_table(context: &ReportContext<'_>, reads: &[FinalRead<'_>]) -> CaptionedTable {
    let headers = ["node", "agrees", "differs", "failed", "last response"];
    let mut table = CaptionedTable::new_numeric("Final reads at each node", &headers);
    for node in &context.case.finale_nodes {
        let answered_reads = reads.iter().filter(|read| read.node == node && read.agreement != Agreement::Unanswered);
        let last_response =
            answered_reads.map(|read| read.at).max().map_or_else(|| "never".to_owned(), formatting::format_timestamp);
        let read_counts = DOT_STYLES.map(|(agreement, ..)| count_reads(reads, node, agreement).to_string());
        table.add_row(std::iter::once(node.clone()).chain(read_counts).chain([last_response]));
    }
    table.truncated(60)
}

/// Renders the SVG chart with one lane for each node. Only one in `sample_interval` reads is plotted.
fn render_chart(context: &ReportContext<'_>, reads: &[FinalRead<'_>], sample_interval: usize) -> Html {
    let axis = Axis::new(context.heal_time(), context.end);
    let nodes: Vec<_> = context.case.finale_nodes.iter().take(MAX_CHART_NODES).collect();
    let (top, bottom) = (8, 8 + LANE_HEIGHT * nodes.len() as u64);
    let dot_position = |read: &FinalRead<'_>, y_offset: u64| {
        let lane = nodes.iter().position(|node| *node == read.node)?;
        Some((axis.x(read.at), top + LANE_HEIGHT / 2 - 3 + y_offset + LANE_HEIGHT * lane as u64))
    };
    let body = html! {
        (axis.render_ticks(top, bottom))
        (axis.render_heal_line(context, bottom))
        @for (lane_index, node) in nodes.iter().enumerate() {
            @let y = top + LANE_HEIGHT * (lane_index as u64 + 1);
            (render_host_lane(node, y - LINE_HEIGHT / 2, y))
        }
        @for (agreement, class, y_offset) in DOT_STYLES {
            @let shown = reads.iter().step_by(sample_interval).filter(|read| read.agreement == agreement);
            (render_dots(class, shown.filter_map(|read| dot_position(read, y_offset))))
        }
    };
    render_svg(&axis, bottom, "agreement", "Final reads at each node", &body)
}
