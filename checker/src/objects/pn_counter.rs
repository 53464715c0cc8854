//! Checks eventually consistent counters. As in Maelstrom's `pn-counter`, only the final reads after the quiet period
//! are checked.
//!
//! Each final read must equal the sum of all acknowledged amounts plus any subset of the pending amounts. If
//! `settled_from` is not set, a read is final if it was invoked after the last update completed. For a pending update,
//! the invocation is used instead of the completion.

use std::collections::BTreeSet;

use crate::data::{DataType, update_amount};
use crate::objects::counter::Counter;
use crate::{Checker, History, Operation, Outcome, Verdict};

/// A checker for eventually consistent counters. It accepts the same operations as [`Counter`].
#[derive(Clone, Copy, Debug, Default)]
pub struct PnCounter {
    /// The counter's initial value.
    pub initial: i64,
    /// The history index from which reads are final. If `None`, it is inferred from the history.
    pub settled_from: Option<u64>,
}

/// Returns the position of the last update's completion, or of its invocation if the outcome is unknown.
fn last_update_position(operations: &[Operation<'_>]) -> Option<usize> {
    let end_position = |operation: &Operation<'_>| match operation.outcome() {
        Outcome::Info => operation.invoked_at(),
        _ => operation.completed_at().unwrap_or(operation.invoked_at()),
    };
    operations.iter().filter(|operation| update_amount(operation).is_some()).map(end_position).max()
}

impl Checker for PnCounter {
    fn name(&self) -> &'static str {
        "pn-counter"
    }

    fn data_type(&self) -> Option<DataType> {
        Some(DataType::Counter)
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = try_verdict!(history.operations());
        let last_update = last_update_position(&operations);
        let is_before_settling = |operation: &Operation<'_>| match self.settled_from {
            Some(start_index) => operation.index() < start_index,
            None => Some(operation.invoked_at()) < last_update,
        };
        let reads = || operations.iter().filter(|operation| operation.f() == "read");
        // An early read may return any value, so it is dropped.
        let dropped_events: BTreeSet<usize> =
            reads().filter(|read| is_before_settling(read)).flat_map(Operation::positions).collect();
        if !reads().any(|read| !is_before_settling(read) && read.is_ok()) {
            return Verdict::vacuous("no read succeeded after the last increment");
        }
        let kept_events = history.events().enumerate().filter(|(position, _)| !dropped_events.contains(position));
        let history = kept_events.map(|(_, event)| event).collect();
        Counter { initial: self.initial, settled_from: Some(0), may_lag: false }.check(&history)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::check_and_summarize;

    fn check(lines: &str) -> String {
        check_and_summarize(&PnCounter::default(), lines)
    }

    const TWO_ACKED_ADDS: &str = "0 invoke add 2\n0 ok add 2\n0 invoke add 3\n0 ok add 3\n";

    #[test]
    fn every_final_read_shows_the_exact_sum() {
        assert_eq!(check(&format!("{TWO_ACKED_ADDS}1 invoke read\n1 ok read 5\n1 invoke read\n1 ok read 5")), "valid");
        assert_eq!(
            check(&format!("{TWO_ACKED_ADDS}1 invoke read\n1 ok read 5\n1 invoke read\n1 ok read 4")),
            "below-lower-bound"
        );
    }

    #[test]
    fn early_reads_are_ignored() {
        assert_eq!(check(&format!("1 invoke read\n1 ok read 9\n{TWO_ACKED_ADDS}1 invoke read\n1 ok read 5")), "valid");
        assert_eq!(check(&format!("1 invoke read\n1 ok read 9\n{TWO_ACKED_ADDS}")), "vacuous");
    }

    #[test]
    fn a_pending_amount_counts_once_or_never() {
        let lines = "0 invoke add 4\n0 info add 4\n1 invoke read\n1 ok read ";
        assert_eq!(check(&format!("{lines}0")), "valid");
        assert_eq!(check(&format!("{lines}4")), "valid");
        assert_eq!(check(&format!("{lines}2")), "inexact-final-read");
    }
}
