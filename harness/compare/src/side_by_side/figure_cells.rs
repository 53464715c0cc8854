//! Defines the rows that a study adds to the table, and the table of each region.

use super::summary::Summary;
use crate::table::Scorecard;
use crate::table::figures::{self, AVAILABLE_SHARE, Figure, Unit};
use crate::wording::cell::TableCell;
use crate::wording::figure_text::{format_estimate, format_interval};

/// The name of a row, its figure, and how the figure is measured.
type Row = (&'static str, Figure, &'static str);

const DETAILED_ROWS: [Row; 9] = [
    (
        "Mean latency",
        figures::MEAN_LATENCY,
        "The mean over the plain reads and the writes of the runs without faults. There is no mean if one of them failed.",
    ),
    (
        "Stale without faults",
        figures::STALE_READS,
        "The share of stale reads in the runs without faults. It grows with the number of updates per key and second.",
    ),
    (
        "99% fresh after",
        figures::FRESH_AFTER,
        "The time from the acknowledgment of an update until 99% of the reads that start then return it, without faults.",
    ),
    (
        "Own write missed",
        figures::MISSED_OWN_WRITES,
        "The share of reads that missed the update which their client had just completed. Each request goes to a random one \
         of the nearest nodes, as behind a load balancer without sticky sessions.",
    ),
    (
        "Convergence time",
        figures::CONVERGENCE,
        "The longest time from the end of a partition until no node returns an outdated value. A failed read is not outdated.",
    ),
    (
        "Messages per request",
        figures::MESSAGES,
        "The messages between the hosts without faults, divided by the requests. Heartbeats and gossip count, so the figure \
         falls as the request rate rises.",
    ),
    (
        "Cross-region bytes",
        figures::CROSS_REGION_BYTES,
        "The payload of the messages between the hosts of different regions, divided by the requests. The example systems \
         send uncompressed JSON and short values.",
    ),
    (
        "Region lost: RTO",
        figures::RTO,
        "The recovery time: the pause after the loss of the region. The clients of \
         the lost region survive, and move to the next nearest nodes.",
    ),
    (
        "Region lost: RPO",
        figures::RPO,
        "The recovery point: how long before the loss of a region the oldest update was acknowledged that no surviving region \
         returns. Messages on their way out of the region are lost with it. “Unreadable” means that the Redis server is gone or \
         that the other regions cannot serve reads.",
    ),
];

const ROWS_OF_A_REGION: [Row; 8] = [
    (
        "Isolated: reads ok",
        figures::ISOLATED_READS,
        "The share of the plain reads of a region's clients that succeeded in the second half of its isolation, after any \
         failover. These clients reach only their own region.",
    ),
    ("Isolated: writes ok", figures::ISOLATED_WRITES, "The same for their updates."),
    ("Reads ok elsewhere", figures::READS_ELSEWHERE, "The same for the reads of the clients in all other regions."),
    ("Writes ok elsewhere", figures::WRITES_ELSEWHERE, "The same for their updates."),
    (
        "Region lost: reads ok",
        figures::READS_AFTER_LOSS,
        "The share of all clients' reads that succeeded in the second half of the time for which the region was lost, after any \
         failover. The RTO measures the failover.",
    ),
    ("Region lost: writes ok", figures::WRITES_AFTER_LOSS, "The same for their updates."),
    ("Region lost: RTO", figures::RTO, ""),
    ("Region lost: RPO", figures::RPO, ""),
];

/// Adds the rows of a detailed comparison. With several regions, they show the worst region.
pub(super) fn add_detailed_rows(summary: &mut Summary, cards: &[Scorecard]) {
    for row in &DETAILED_ROWS {
        add_row(summary, row, cards, None);
    }
}

/// Returns the heading and the table of each region, if there are several.
pub fn region_summaries(cards: &[Scorecard]) -> Vec<(String, Summary)> {
    let summarize = |(index, region): (usize, &String)| {
        let mut summary = Summary::of(cards);
        for (name, percentiles) in [
            ("Read latency", [figures::READ_P50, figures::READ_P99]),
            ("Write latency", [figures::WRITE_P50, figures::WRITE_P99]),
        ] {
            let estimates = |card: &Scorecard| percentiles.each_ref().map(|figure| card.estimate(figure, Some(index)));
            summary.add_row(name, "", cards.iter().map(estimates).map(TableCell::latency));
        }
        for row in &ROWS_OF_A_REGION {
            add_row(&mut summary, row, cards, Some(index));
        }
        (format!("Region {region}"), summary)
    };
    cards.iter().take(1).flat_map(|card| &card.regions).enumerate().map(summarize).collect()
}

fn add_row(summary: &mut Summary, (name, figure, method): &Row, cards: &[Scorecard], region: Option<usize>) {
    summary.add_row(name, method, cards.iter().map(|card| to_cell(card, figure, region)));
}

/// Formats a figure for the clients of one region, or for all clients.
fn to_cell(card: &Scorecard, figure: &Figure, region: Option<usize>) -> TableCell {
    let Some(estimate) = card.estimate(figure, region) else { return TableCell::not_measured() };
    let is_rpo = *figure == figures::RPO;
    let text = format_estimate(figure, estimate);
    let mut cell = match figure.unit {
        Unit::Availability => TableCell::new(text, estimate.value < AVAILABLE_SHARE),
        Unit::Time | Unit::PerRequest if !is_rpo => TableCell::new(text, estimate.value.is_infinite()),
        _ => TableCell::about_data(text, estimate.value > 0.0),
    };
    if estimate.value > 0.0 && estimate.low < estimate.high && estimate.high.is_finite() {
        cell.evidence.push(format!("CI {}", format_interval(figure, estimate)));
    }
    let is_worst_case = [figures::RPO, figures::RTO, figures::CONVERGENCE].contains(figure);
    // One seed meets only one phase of the timers.
    if is_worst_case && estimate.value.is_finite() && estimate.high.is_infinite() {
        cell.text = format!("≥ {}", cell.text);
    }
    cell
}
