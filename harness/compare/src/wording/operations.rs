//! Puts the outcome of an operation into the few words of a cell.

use super::cell::TableCell;
use super::figure_text::format_value;
use super::terms::format_tenths;
use crate::inputs::{Operation, Situation};
use crate::table::Scorecard;
use crate::table::figures::{AVAILABLE_SHARE, CATCH_UP, LOST_WRITES, READS_SERVED, RPO};
use crate::table::sightings::Cause;
use crate::table::situations::SituationRow;

/// The acknowledged writes that an operation loses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OperationLoss {
    /// The writes from a limited period, such as those that no other host had yet.
    New,
    /// The writes since the start of the run.
    Old,
}

impl OperationLoss {
    pub(crate) fn of(card: &Scorecard, row: &SituationRow) -> Option<OperationLoss> {
        // A replacement starts with the loss of a host, whose runs send a burst of writes at the worst moment.
        let is_implied = row.situation == Situation::REPLACEMENT && card.lost_writes.has(&Cause::HostLoss);
        match row.value(&RPO) {
            Some(span) if span.is_infinite() => Some(OperationLoss::Old),
            _ => (row.lost_writes > 0 || is_implied).then_some(OperationLoss::New),
        }
    }

    fn text(self) -> &'static str {
        match self {
            OperationLoss::New => "loses new writes",
            OperationLoss::Old => "loses old writes",
        }
    }
}

/// Names an operation as the heading of a row.
pub(crate) fn heading(operation: Operation) -> &'static str {
    match operation {
        Operation::Replace => "Hosts are replaced",
        Operation::Deploy => "Nodes are redeployed",
        Operation::Resize => "A node leaves and joins",
        Operation::Restore => "Hosts are restored",
    }
}

/// Returns whether an operation was still in progress at the end of its run.
pub(crate) fn is_stuck(row: &SituationRow) -> bool {
    row.value(&CATCH_UP).is_some_and(f64::is_infinite)
}

/// Describes the losses from the replacement of every host, and the time that a new host needs to get its copies back.
pub(crate) fn replacement(card: &Scorecard) -> TableCell {
    let Some(row) = card.during(&Situation::REPLACEMENT) else { return TableCell::not_measured() };
    let Some(refill_ms) = row.value(&CATCH_UP) else { return TableCell::not_measured() };
    let refill = format!("refill {}", format_tenths(refill_ms));

    match OperationLoss::of(card, row) {
        _ if is_stuck(row) => TableCell::new("did not complete", true),
        Some(loss @ OperationLoss::Old) => TableCell::about_data(loss.text(), true),
        Some(loss) => TableCell::about_data(format!("{}; {refill}", loss.text()), true),
        None if row.value(&LOST_WRITES).is_some() => TableCell::plain(format!("no loss; {refill}")),
        None => TableCell::not_measured(),
    }
}

/// Describes the service during an operation, and any lost writes.
pub(crate) fn outcome(card: &Scorecard, row: &SituationRow) -> TableCell {
    let Some(share) = row.served() else { return TableCell::not_measured() };
    let served = format!("{} served", format_value(&READS_SERVED, share));

    match OperationLoss::of(card, row) {
        _ if is_stuck(row) => TableCell::new(format!("did not complete, {served}"), true),
        Some(loss) => TableCell::about_data(format!("{served}, {}", loss.text()), true),
        None => TableCell::new(served, share < AVAILABLE_SHARE),
    }
}
