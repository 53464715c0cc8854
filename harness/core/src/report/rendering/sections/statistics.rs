//! The statistics section, which summarizes operation outcomes. For set and auction workloads, it also summarizes the
//! elements or items.

use netsplit_checker::objects::auction;
use netsplit_checker::objects::set_full::{Counts, SetFull};

use crate::judge::availability::MainPhase;
use crate::judge::stats::Summary;
use crate::judge::total_operations;
use crate::report::facts::context::ReportContext;
use crate::report::rendering::document::{Block, Tile};
use crate::report::rendering::table::captioned::CaptionedTable;
use crate::report::sentences::formatting;

/// The maximum number of rows in a summary table.
const MAX_ROWS: usize = 60;

const SUMMARY_HEADINGS: [&str; 10] =
    ["", "attempted", "ok", "fail", "info", "success rate", "p50", "p95", "p99", "max"];

/// Returns the content of the statistics section.
pub(crate) fn blocks(context: &ReportContext<'_>) -> Vec<Block> {
    let stats = &context.results.stats;
    let mut blocks = vec![Block::Tiles(operation_tiles(context))];
    if let Some(counts) = element_counts(context) {
        blocks.push(Block::Text(format!(
            "Clients tried to add {} ({} acknowledged):",
            formatting::format_count(counts.attempted, "element"),
            counts.acknowledged
        )));
        blocks.push(Block::Tiles(element_tiles(&counts)));
    }
    if let Some(winners_per_item) = winner_counts(context) {
        blocks.push(Block::Text("Winners that the nodes announced for each item:".to_owned()));
        blocks.push(Block::Tiles(auction_tiles(&winners_per_item)));
    }
    let total_row = std::iter::once(("all".to_owned(), &stats.overall));
    let operation_rows = stats.per_f.iter().map(|(f, summary)| (f.clone(), summary));
    blocks.push(Block::Table(summary_table("By operation", total_row.chain(operation_rows))));
    let node_rows = stats.per_node.iter().map(|(node, summary)| (node.clone(), summary));
    let fault_free_row = std::iter::once(("no fault active".to_owned(), &stats.outside));
    let fault_rows = stats.windows.iter().zip(context.faults()).map(|(window, fault)| {
        let [from, to] = [window.from, window.to].map(formatting::format_timestamp);
        (format!("{from} – {to} {}", fault.label), &window.overall)
    });
    for (name, table) in [
        ("Results by node", summary_table("By node", node_rows)),
        (
            "Results during each fault",
            summary_table("Operations that overlap each fault", fault_free_row.chain(fault_rows)),
        ),
    ] {
        if !table.is_empty() {
            blocks.push(Block::collapsed_table(name, table));
        }
    }
    blocks
}

fn count_tile(name: &str, count: u64) -> Tile {
    Tile { name: name.to_owned(), value: count.to_string(), is_violation: false }
}

fn violation_tile(name: &str, count: u64) -> Tile {
    Tile { is_violation: count > 0, ..count_tile(name, count) }
}

fn operation_tiles(context: &ReportContext<'_>) -> Vec<Tile> {
    let summary = &context.results.stats.overall;
    let percent = MainPhase::new(context.case, &context.operations).success_percent();
    vec![
        count_tile("attempted", total_operations(summary)),
        count_tile("acknowledged", summary.ok),
        count_tile("failed", summary.fail),
        count_tile("indeterminate", summary.info),
        Tile { name: "succeeded in the main phase".to_owned(), value: format!("{percent}%"), is_violation: false },
    ]
}

/// Counts the set elements by outcome. Returns `None` if the `set-full` checker did not run or no add was attempted.
fn element_counts(context: &ReportContext<'_>) -> Option<Counts> {
    context.results.verdicts.iter().find(|result| result.checker == "set-full")?;
    let counts = SetFull::default().report(&context.recording.history).ok()?.counts;
    (counts.attempted > 0).then_some(counts)
}

fn element_tiles(counts: &Counts) -> Vec<Tile> {
    vec![
        count_tile("kept", counts.stable),
        violation_tile("lost", counts.lost),
        count_tile("unacknowledged but present", counts.recovered),
        violation_tile("stale", counts.stale),
        violation_tile("duplicated", counts.duplicated),
        violation_tile("unexpected", counts.phantom + counts.failed_but_visible),
    ]
}

/// Returns the number of winners of each item, or `None` if the `auction` checker did not run.
fn winner_counts(context: &ReportContext<'_>) -> Option<Vec<usize>> {
    context.results.verdicts.iter().find(|result| result.checker == "auction")?;
    auction::winners(&context.recording.history).ok()
}

fn auction_tiles(winners_per_item: &[usize]) -> Vec<Tile> {
    let oversold_count = winners_per_item.iter().filter(|count| **count > 1).count() as u64;
    let max_winners = winners_per_item.iter().max().copied().unwrap_or_default() as u64;
    vec![
        count_tile("items sold", winners_per_item.len() as u64),
        violation_tile("sold more than once", oversold_count),
        count_tile("maximum winners per item", max_winners),
    ]
}

/// Returns the name, the counts and the success rate of a group of operations.
pub(crate) fn outcome_cells(name: String, summary: &Summary) -> impl Iterator<Item = String> {
    let counts = [total_operations(summary), summary.ok, summary.fail, summary.info].map(|count| count.to_string());
    [name].into_iter().chain(counts).chain([formatting::format_percent(summary.availability_permille)])
}

fn summary_table<'s>(caption: &str, rows: impl Iterator<Item = (String, &'s Summary)>) -> CaptionedTable {
    let mut table = CaptionedTable::new_numeric(caption, &SUMMARY_HEADINGS);
    for (name, summary) in rows {
        let latencies = match summary.latency {
            Some(latency) => [latency.p50, latency.p95, latency.p99, latency.max].map(formatting::format_millis),
            None => ["–"; 4].map(str::to_owned),
        };
        table.add_row(outcome_cells(formatting::truncate(&name), summary).chain(latencies));
    }
    table.truncated(MAX_ROWS)
}
