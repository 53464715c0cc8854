//! Tests the orders in which the operations of a counterexample could have taken effect.
//!
//! To test an order, the run's checker gets a history in which the operations run one at a time in that order.

use std::time::Duration;

use netsplit_checker::{Checker, Event, Evidence, Kind, Operation, Outcome, Verdict};
use netsplit_runtime::system::Level;
use netsplit_workloads::ConsistencyGuarantee;

use super::account::operations::{is_read, precedes};
use super::context::ReportContext;

/// Anomalies that mean that a read returned a value that was never written. A counterexample may omit writes that its
/// reads observed, so these anomalies can be false positives here.
pub(crate) const MISSING_WRITE_ANOMALIES: &[&str] =
    &["garbage-read", "never-written", "phantom", "thin-air-read", "unexpected"];

/// The search for a longest legal order gives up after this many orders.
const MAX_TESTED_ORDERS: usize = 2000;

/// Runs the checker of a run that must be linearizable on single orders.
pub(crate) struct OrderChecker(Box<dyn Checker>);

/// A longest order that respects real time and explains all of its results, as Porcupine shows it.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct LegalOrder {
    /// The indexes of the operations.
    pub(crate) operations: Vec<u64>,
    /// An operation that real time allows next, but whose result is impossible there.
    pub(crate) blocked: u64,
}

impl OrderChecker {
    /// Returns `None` unless the run is checked for linearizability, and `name` is a checker of its workload.
    pub(crate) fn new(context: &ReportContext<'_>, name: &str) -> Option<OrderChecker> {
        if context.case.checked_level() != Level::Linearizable {
            return None;
        }

        let guarantee = ConsistencyGuarantee { level: Level::Linearizable, settled_from: u64::MAX };
        (context.case.workload.checkers)(guarantee).into_iter().find(|checker| checker.name() == name).map(OrderChecker)
    }

    /// Returns why an order is invalid, or nothing if it is valid. The operation at position `n` has the index `2n`.
    pub(crate) fn check(&self, order: &[&Operation<'_>]) -> Vec<Evidence> {
        let events = order.iter().flat_map(|operation| [operation.invocation(), successful_completion(operation)]);
        let renumber = |(index, event)| Event { index, time: Duration::from_millis(index), ..event };
        match self.0.check(&(0..).zip(events).map(renumber).collect()) {
            Verdict::Invalid(evidence) => evidence,
            _ => Vec::new(),
        }
    }

    /// Returns a longest legal order of `operations`. Returns `None` if they are linearizable on their own, if none can
    /// come first, or if the search is too long.
    pub(crate) fn longest_legal_order(
        &self,
        operations: &[&Operation<'_>],
        culprit: Option<u64>,
    ) -> Option<LegalOrder> {
        let may_have_effect = |own: &&Operation<'_>| own.is_ok() || own.outcome() == Outcome::Info && !is_read(own);
        let operations: Vec<&Operation<'_>> = operations.iter().copied().filter(may_have_effect).collect();
        let ok_count = |order: &[&Operation<'_>]| order.iter().filter(|operation| operation.is_ok()).count();

        // The search is breadth-first, so an order has no write with an unknown outcome that it does not need.
        let mut orders: Vec<Vec<&Operation<'_>>> = vec![Vec::new()];
        let mut best = None;
        let mut tested_count = 0;
        let mut position = 0;
        while let Some(order) = orders.get(position).cloned() {
            position += 1;
            if ok_count(&order) == ok_count(&operations) {
                return None;
            }

            for next in next_operations(&operations, &order) {
                tested_count += 1;
                let longer_order = [order.as_slice(), &[next]].concat();
                let rank = Some((ok_count(&order), Some(next.index()) == culprit));
                if tested_count > MAX_TESTED_ORDERS {
                    return None;
                } else if self.check(&longer_order).is_empty() {
                    orders.push(longer_order);
                } else if next.is_ok() && rank > best.as_ref().map(|(best_rank, _)| *best_rank) {
                    let operations = order.iter().map(|operation| operation.index()).collect();
                    best = rank.zip(Some(LegalOrder { operations, blocked: next.index() }));
                }
            }
        }
        best.map(|(_, order)| order).filter(|order| !order.operations.is_empty())
    }
}

/// Returns the operations that are not in `order`, and that need not wait for another such operation.
fn next_operations<'a, 'h>(operations: &[&'a Operation<'h>], order: &[&Operation<'_>]) -> Vec<&'a Operation<'h>> {
    let mut remaining = operations.to_vec();
    remaining.retain(|operation| order.iter().all(|placed| placed.index() != operation.index()));
    remaining.iter().copied().filter(|operation| remaining.iter().all(|other| !precedes(other, operation))).collect()
}

/// Returns the completion of an operation. A write with an unknown outcome takes effect at its place in the order.
fn successful_completion<'h>(operation: &Operation<'h>) -> Event<'h> {
    match operation.completion() {
        Some(completion) if operation.is_ok() => completion,
        _ => Event { kind: Kind::Ok, ..operation.invocation() },
    }
}
