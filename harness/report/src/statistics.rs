//! The statistics section, which summarizes operation outcomes. For set and auction workloads, it also summarizes the
//! elements or items.

use netsplit_checker::auction;
use netsplit_checker::set_full::{Counts, SetFull};
use netsplit_checker::stats::Summary;

use super::document::{Block, Tile};
use super::story::ReportContext;
use super::table::captioned::{CaptionedTable, MarkedRow};
use super::words;
use crate::judge::total_operations;

/// The maximum number of rows in a summary table.
const MAX_ROWS: usize = 60;

const SUMMARY_HEADINGS: [&str; 10] =
    ["", "attempted", "ok", "fail", "info", "success rate", "p50", "p95", "p99", "max"];

/// Returns the content of the statistics section.
pub(super) fn blocks(story: &ReportContext<'_>) -> Vec<Block> {
    let stats = &story.results.stats;
    let mut blocks = vec![Block::Tiles(operation_tiles(&stats.overall))];
    if let Some(counts) = element_counts(story) {
        blocks.push(Block::Text(format!(
            "Clients tried to add {} ({} acknowledged):",
            words::count(counts.attempted, "element"),
            counts.acknowledged
        )));
        blocks.push(Block::Tiles(element_tiles(&counts)));
    }
    if let Some(winners) = winner_counts(story) {
        blocks.push(Block::Text("Winners that the nodes announced for each item:".to_owned()));
        blocks.push(Block::Tiles(auction_tiles(&winners)));
    }
    let total_row = std::iter::once(("all".to_owned(), &stats.overall));
    let per_f = stats.per_f.iter().map(|(f, summary)| (f.clone(), summary));
    blocks.push(Block::Table(summary_table("By operation", total_row.chain(per_f))));
    let per_node = stats.per_node.iter().map(|(node, summary)| (node.clone(), summary));
    let fault_free_row = std::iter::once(("no fault active".to_owned(), &stats.outside));
    let fault_rows = stats.windows.iter().zip(story.faults()).map(|(window, fault)| {
        (
            format!("{} – {} {}", words::format_timestamp(window.from), words::format_timestamp(window.to), fault.name),
            &window.overall,
        )
    });
    for (name, table) in [
        ("Results by node", summary_table("By node", per_node)),
        (
            "Results during each fault",
            summary_table("Operations that overlap each fault", fault_free_row.chain(fault_rows)),
        ),
    ] {
        if !table.is_empty() {
            blocks.push(Block::Details(name.to_owned(), vec![Block::Table(table)]));
        }
    }
    blocks
}

fn tile(name: &str, count: u64) -> Tile {
    Tile { name: name.to_owned(), value: count.to_string(), is_bad: false }
}

fn operation_tiles(overall: &Summary) -> Vec<Tile> {
    let success_rate = words::format_percent(overall.availability_permille);
    vec![
        tile("attempted", total_operations(overall)),
        tile("acknowledged", overall.ok),
        tile("failed", overall.fail),
        tile("indeterminate", overall.info),
        Tile { name: "success rate".to_owned(), value: success_rate, is_bad: false },
    ]
}

/// Counts the set elements by outcome. Returns `None` if the `set-full` checker did not run or no add was attempted.
fn element_counts(story: &ReportContext<'_>) -> Option<Counts> {
    story.results.verdicts.iter().find(|result| result.checker == "set-full")?;
    SetFull::default()
        .report(&story.recording.history)
        .ok()
        .map(|report| report.counts)
        .filter(|counts| counts.attempted > 0)
}

fn element_tiles(counts: &Counts) -> Vec<Tile> {
    let violation_tile = |name, count: u64| Tile { is_bad: count > 0, ..tile(name, count) };
    vec![
        tile("kept", counts.stable),
        violation_tile("lost", counts.lost),
        tile("unacknowledged but present", counts.recovered),
        violation_tile("stale", counts.stale),
        violation_tile("duplicated", counts.duplicated),
        violation_tile("unexpected", counts.phantom + counts.failed_but_visible),
    ]
}

/// Returns the number of winners of each item, or `None` if the `auction` checker did not run.
fn winner_counts(story: &ReportContext<'_>) -> Option<Vec<usize>> {
    story.results.verdicts.iter().find(|result| result.checker == "auction")?;
    auction::winners(&story.recording.history).ok()
}

fn auction_tiles(winners: &[usize]) -> Vec<Tile> {
    let oversold_count = winners.iter().filter(|count| **count > 1).count() as u64;
    let max_winners = winners.iter().max().copied().unwrap_or_default() as u64;
    vec![
        tile("items sold", winners.len() as u64),
        Tile { is_bad: oversold_count > 0, ..tile("sold more than once", oversold_count) },
        tile("maximum winners per item", max_winners),
    ]
}

fn summary_row(name: &str, summary: &Summary) -> MarkedRow {
    let counts = [total_operations(summary), summary.ok, summary.fail, summary.info];
    let mut cells = vec![words::truncate(name)];
    cells.extend(counts.iter().map(u64::to_string));
    cells.push(words::format_percent(summary.availability_permille));
    cells.extend(match summary.latency {
        Some(latency) => [latency.p50, latency.p95, latency.p99, latency.max].map(words::format_millis),
        None => [const { "–" }; 4].map(str::to_owned),
    });
    MarkedRow { cells, ..MarkedRow::default() }
}

fn summary_table<'s>(caption: &str, rows: impl Iterator<Item = (String, &'s Summary)>) -> CaptionedTable {
    let mut table = CaptionedTable::new_numeric(caption, &SUMMARY_HEADINGS);
    table.extend(rows.map(|(name, summary)| summary_row(&name, summary)));
    table.truncated(MAX_ROWS)
}
