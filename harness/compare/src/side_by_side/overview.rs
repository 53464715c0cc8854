//! The table that fits on one screen, and its title.

use super::ListedAnomaly;
use super::situations::add_named_rows;
use super::summary::Summary;
use crate::inputs::Situation;
use crate::metrics::anomaly::{DUPLICATE_ALIAS, LOST_WRITE, STALE_READ};
use crate::report::format_count;
use crate::table::Scorecard;
use crate::table::figures::{CACHE_HITS, Figure, MEAN_LATENCY, READ_P50, REDIRECT_P50, WRITE_P50};
use crate::table::scorecard::{Guarantee, PING_COUNTER, SHORTENER};
use crate::wording::cell::{TableCell, Tone};
use crate::wording::figure_text::format_value;
use crate::wording::{anomalies, costs, models, operations, terms};

/// The name of a row, its definition, the only situation that it describes, and its cell for a design.
type Row = (&'static str, &'static str, Option<Situation>, fn(&Scorecard) -> TableCell);

const ROWS: [Row; 10] = [
    (
        "Guarantee",
        "The consistency model that the design claims, unless a checker refuted it. Linearizable means that every read sees \
         all completed writes. Eventual means that the nodes agree some time after the last write.",
        None,
        anomalies::guarantee,
    ),
    (
        "Lost writes",
        "The events after which no node returned an acknowledged write. In a race, two users claim the same alias, or one \
         deletes a link that another updates. A placement is one fault on given hosts, which meets requests in every stage.",
        None,
        anomalies::lost_writes,
    ),
    (
        "Stale reads",
        "How long after a completed write a read still missed it: without faults, and in the worst situation. If reads are \
         fresh without faults, the cell names the faults that make them stale.",
        None,
        anomalies::stale_reads,
    ),
    (
        "Alias given twice",
        "Whether several users got an alias that they raced for.",
        None,
        anomalies::duplicate_aliases,
    ),
    (
        "Creator gets 404",
        "Whether a user who opens a new link at once, at any nearby node, gets “not found”: the share of such links without \
         faults, or else whether it happened in a partition.",
        None,
        anomalies::missed_new_links,
    ),
    (
        "Takedown delay",
        "The longest time after the acknowledgment of a delete at which the link still redirected: without faults, and in a \
         partition.",
        None,
        anomalies::takedown,
    ),
    (
        "Up in a partition",
        "The nodes at which at least 90% of the reads and of the updates succeeded in every long partition.",
        Some(Situation::Partition),
        terms::partition,
    ),
    (
        "One host fails",
        "The longest pause in the reads or the updates after a host fails. Each host fails in a run of its own, and \
         clients avoid it, as they would behind a load balancer. “Down” means that requests still failed at the end.",
        Some(Situation::NodeLoss),
        terms::host_failure,
    ),
    (
        "One region fails",
        "The same pause after the loss of all hosts of a region. This is the RTO.",
        Some(Situation::RegionLoss),
        terms::region_failure,
    ),
    (
        "Hosts replaced",
        "What is lost if every host is replaced with an empty one, each as soon as the previous one is ready, and the longest \
         time that a new host needed to get its copies back.",
        Some(Situation::REPLACEMENT),
        operations::replacement,
    ),
];

/// The rows whose runs have neither a report nor a plot.
const LINK_ROWS: [&str; 2] = ["Creator gets 404", "Takedown delay"];

const LATENCY_ROWS: [(&str, &str, Figure); 3] = [
    ("Read (median)", "The median latency of a plain read without faults.", READ_P50),
    ("Click (median)", "The same for a redirect, which also counts a click on the link.", REDIRECT_P50),
    ("Write (median)", "The same for an update, or for a new link if the design has no updates.", WRITE_P50),
];

/// Returns whether a design gets only a sentence, because it is the ping counter next to link shorteners.
pub(super) fn is_aside(card: &Scorecard, cards: &[Scorecard]) -> bool {
    card.service == PING_COUNTER && cards.iter().any(|other| other.service == SHORTENER)
}

fn columns(cards: &[Scorecard]) -> Vec<&Scorecard> {
    cards.iter().filter(|card| !is_aside(card, cards)).collect()
}

/// Returns the value that all designs share, if there is one.
fn common<T: PartialEq>(cards: &[&Scorecard], value: fn(&Scorecard) -> T) -> Option<T> {
    cards.first().map(|card| value(card)).filter(|first| cards.iter().all(|card| value(card) == *first))
}

/// Returns the table with the facts that distinguish the designs.
pub fn overview(cards: &[Scorecard]) -> Summary {
    with_examples(cards, &[])
}

/// Returns the URL of the example behind a cell. A host that stays down leaves no final reads for a report, but a plot.
fn find_example(card: &Scorecard, row: &str, examples: &[ListedAnomaly]) -> String {
    let shows_row = |ListedAnomaly { anomaly, .. }: &&ListedAnomaly| match row {
        "Lost writes" => anomaly.name == LOST_WRITE,
        "Stale reads" => anomaly.name == STALE_READ,
        "Alias given twice" => anomaly.name == DUPLICATE_ALIAS,
        "Guarantee" => anomaly.refutes_claim(),
        _ => false,
    };
    let example = examples.iter().filter(|listed| listed.system == card.label).find(shows_row);
    example.map_or("#requests", |listed| &listed.report).to_owned()
}

/// Like [`overview`], with a link from each anomaly to its example.
pub(super) fn with_examples(cards: &[Scorecard], examples: &[ListedAnomaly]) -> Summary {
    let cards = columns(cards);
    let mut summary = Summary::of(cards.iter().copied()).with_corner("Worst seen");

    if common(&cards, |card| card.service).is_none() {
        summary.add_row("Service", "", cards.iter().map(|card| TableCell::plain(card.service)));
    }
    if common(&cards, |card| card.nodes).is_none() {
        summary.add_row("Nodes", "", cards.iter().map(|card| TableCell::plain(card.nodes.to_string())));
    }
    summary.add_row(
        "Setup",
        "The deployment that the design stands for.",
        cards.iter().map(|card| models::describe(card)),
    );

    // A link shortener is expected to have every row that each comparison measures.
    let has_shortener = cards.iter().any(|card| card.service == SHORTENER);
    for (name, definition, situation, to_cell) in ROWS {
        let is_expected = has_shortener && !matches!(situation, Some(Situation::RegionLoss | Situation::Operation(_)));
        let to_linked_cell = |card: &Scorecard| {
            let cell = if situation.is_none() { limit_to_evidence(card, to_cell(card)) } else { to_cell(card) };
            let has_example = cell.tone == Tone::Anomaly && !LINK_ROWS.contains(&name) && !examples.is_empty();
            TableCell { link: has_example.then(|| find_example(card, name, examples)), ..cell }
        };
        summary.add_row(name, definition, explained_cells(&cards, situation.as_ref(), is_expected, to_linked_cell));
    }

    add_named_rows(&mut summary, &cards);

    summary.add_row(
        "Other failures",
        "",
        cards.iter().map(|card| match &costs::other_failures(card)[..] {
            [] => TableCell::not_measured(),
            failures => TableCell::new(failures.join(", "), true),
        }),
    );

    for (name, definition, figure) in &LATENCY_ROWS {
        let is_redirect = *figure == REDIRECT_P50;
        let to_cell = |card: &Scorecard| terms::latency(card, figure);
        summary.add_row(name, definition, explained_cells(&cards, None, has_shortener && !is_redirect, to_cell));
    }

    add_cache_hits(&mut summary, &cards);

    // An unchecked design must not decide which rows the table has.
    let has_only_other_requests = |card: &&Scorecard| {
        card.guarantee != Guarantee::Unchecked && card.value(&READ_P50).or(card.value(&WRITE_P50)).is_none()
    };
    if cards.iter().any(has_only_other_requests) {
        let cells = explained_cells(&cards, None, true, |card| terms::latency(card, &MEAN_LATENCY));
        summary.add_row("Latency (mean)", "The mean latency of all requests without faults.", cells);
    }
    summary
}

/// A design that has skipped some faults can have more anomalies than its runs showed.
fn limit_to_evidence(card: &Scorecard, cell: TableCell) -> TableCell {
    match cell.tone {
        _ if !card.has_skipped_faults => cell,
        Tone::Anomaly => TableCell { text: format!("{}; not searched further", cell.text), ..cell },
        Tone::Plain | Tone::Weakness => TableCell::not_measured(),
    }
}

/// Adds the hit rate, on which the latency of a design with a cache depends.
pub(super) fn add_cache_hits(summary: &mut Summary, cards: &[&Scorecard]) {
    let to_cell = |card: &&Scorecard| {
        card.value(&CACHE_HITS)
            .map_or_else(TableCell::not_measured, |share| TableCell::plain(format_value(&CACHE_HITS, share)))
    };
    summary.add_row(
        "Cache hits (mean)",
        "The share of the reads without faults that found a fresh entry.",
        cards.iter().map(to_cell),
    );
}

/// Returns the cells of a row, with the reason for each gap. A row that has only gaps and is not expected gets no
/// reasons, so that the table omits it.
pub(super) fn explained_cells(
    cards: &[&Scorecard],
    situation: Option<&Situation>,
    is_expected: bool,
    to_cell: impl Fn(&Scorecard) -> TableCell,
) -> std::vec::IntoIter<TableCell> {
    let mut cells: Vec<TableCell> = cards.iter().map(|card| to_cell(card)).collect();
    let has_row = is_expected || cells.iter().any(|cell| *cell != TableCell::not_measured());

    for (cell, card) in cells.iter_mut().zip(cards) {
        if has_row && *cell == TableCell::not_measured() {
            *cell = terms::gap(card, situation);
        }
    }
    cells.into_iter()
}

/// Names what is compared, as in `a link shortener on 5 nodes`.
pub(crate) fn subject(cards: &[Scorecard]) -> String {
    let cards = columns(cards);
    let service = match common(&cards, |card| card.service) {
        Some(SHORTENER) => "a link shortener".to_owned(),
        _ => format_count(cards.len(), "system"),
    };
    let nodes = common(&cards, |card| card.nodes).map(|nodes| format!(" on {}", format_count(nodes, "node")));
    let region_count = common(&cards, |card| card.regions.len()).filter(|count| *count > 0);
    let regions = region_count.map(|count| format!(" in {count} regions"));
    format!("{service}{}{}", nodes.unwrap_or_default(), regions.unwrap_or_default())
}
