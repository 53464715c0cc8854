//! Presents the table of situations: in full on the page and with `--detailed`, and otherwise the rows that the user named.

use super::overview::explained_cells;
use super::summary::Summary;
use crate::inputs::Situation;
use crate::report::format_count;
use crate::table::Scorecard;
use crate::table::figures::{
    CATCH_UP, DOWNTIME, READ_P50, READ_P99, READS_SERVED, RPO, STALE_AGE, WRITE_P50, WRITE_P99, WRITES_SERVED,
};
use crate::table::situations::SituationRow;
use crate::wording::cell::TableCell;
use crate::wording::figure_text::{format_estimate, format_value};
use crate::wording::operations::OperationLoss;
use crate::wording::{anomalies, terms};

/// Explains the table to a reader.
pub(super) const CAPTION: &str = "Each cell shows the worst placement of a host failure or a partition. \
    “Served” is the share of successful reads or updates, whichever is lower, of all clients and after any failover. \
    It is the mean of the seeds, and the other figures are their worst. \
    Latencies are p50 / p99. In a partition, the latencies and the pause are those of the clients that are not cut off.";

/// Returns the whole table, with the figures below each outcome.
pub(super) fn full_table(cards: &[Scorecard]) -> Summary {
    to_table(cards, |card, row| TableCell { evidence: details(card, row), ..outcome(card, row) })
}

/// Returns the whole table for a terminal.
pub fn situations(cards: &[Scorecard]) -> Summary {
    to_table(cards, |card, row| {
        TableCell::plain([vec![outcome(card, row).text], details(card, row)].concat().join("; "))
    })
}

fn to_table(cards: &[Scorecard], to_cell: fn(&Scorecard, &SituationRow) -> TableCell) -> Summary {
    let mut summary = Summary::of(cards);
    add_rows(&mut summary, &Vec::from_iter(cards), to_cell);
    summary
}

/// Adds a short row for each situation that is measured only because the user named it.
pub(super) fn add_named_rows(summary: &mut Summary, cards: &[&Scorecard]) {
    add_rows(summary, cards, |card, row| {
        if !row.has_own_row {
            return TableCell::not_measured();
        }

        let cell = outcome(card, row);
        let mut parts = vec![cell.text.clone()];
        let latency = row.value(&WRITE_P99).filter(|ms| ms.is_finite());
        parts.extend(latency.map(|ms| format!("write p99 {}", format_value(&WRITE_P99, ms))));
        TableCell { text: parts.join(", "), ..cell }
    });
}

fn add_rows(summary: &mut Summary, cards: &[&Scorecard], to_cell: fn(&Scorecard, &SituationRow) -> TableCell) {
    let mut rows: Vec<&SituationRow> = cards.iter().flat_map(|card| &card.situations).collect();
    rows.sort_by_key(|row| row.index);
    rows.dedup_by_key(|row| row.index);

    for SituationRow { situation, .. } in rows {
        let cells = explained_cells(cards, Some(situation), false, |card| {
            card.during(situation).map_or_else(TableCell::not_measured, |row| to_cell(card, row))
        });
        summary.add_row(&terms::heading(cards[0], situation), "", cells);
    }
}

pub(super) fn outcome(card: &Scorecard, row: &SituationRow) -> TableCell {
    let mut cell = terms::outcome(card, row);
    if row.lost_writes > 0 && row.situation != Situation::PowerLoss && !row.situation.is_operation() {
        cell = TableCell::about_data(format!("{}, loses writes", cell.text), true);
    }

    let pause = row.estimate(&DOWNTIME, None).filter(|pause| pause.value > 0.0 && pause.value.is_finite());
    if let Some(pause) = pause.filter(|_| !row.situation.is_loss_of_hosts()) {
        cell.text = format!("{}, {}", cell.text, terms::describe_pause(pause, Some(row)));
    }
    cell
}

fn details(card: &Scorecard, row: &SituationRow) -> Vec<String> {
    let mut lines = Vec::new();
    for (name, figures) in
        [("reads", [READS_SERVED, READ_P50, READ_P99]), ("writes", [WRITES_SERVED, WRITE_P50, WRITE_P99])]
    {
        let [Some(share), Some(p50), Some(p99)] = figures.map(|figure| row.value(&figure)) else { continue };
        let mut parts = Vec::from_iter((share < 1.0).then(|| format!("{} served", format_value(&READS_SERVED, share))));
        if p99.is_finite() {
            parts.push(format!("{p50:.0} / {p99:.0} ms"));
        } else if p50.is_finite() {
            parts.push(format!("p50 {p50:.0} ms"));
        }
        lines.push(format!("{name} {}", parts.join(", ")));
    }

    let catch_up = row.value(&CATCH_UP).filter(|ms| ms.is_finite());
    lines.extend(catch_up.map(|ms| format!("ready after {}", format_value(&CATCH_UP, ms))));

    let age = row.estimate(&STALE_AGE, None).filter(|age| age.value > 0.0);
    lines.extend(age.map(|age| format!("data {}", anomalies::format_age(age))));
    lines.extend(row.estimate(&RPO, None).map(|span| match row.lost_writes {
        _ if span.at_least.is_infinite() => "data unreadable".to_owned(),
        0 if row.lost_claims > 0 => format!("{} lost", format_count(row.lost_claims, "alias claim")),
        0 if OperationLoss::of(card, row).is_some() => "writes lost as in a host failure".to_owned(),
        0 => "no write lost".to_owned(),
        count if span.high.is_infinite() && count == 1 => "1 write lost".to_owned(),
        count => format!("{} lost, spanning {}", format_count(count, "write"), format_estimate(&RPO, span)),
    }));
    lines
}
