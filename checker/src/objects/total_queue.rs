//! Checks a queue as a multiset, like Jepsen's `total-queue` checker. Once the queue is drained, every enqueued value
//! must have been dequeued exactly once.
//!
//! * *Lost*: acknowledged but never dequeued.
//! * *Unexpected*: dequeued, but never enqueued or only by failed enqueues.
//! * *Duplicated*: dequeued more often than it may have been enqueued.
//! * *Recovered*: dequeued although the outcome of its enqueue is unknown. This is not a violation.
//!
//! This checker is stricter than Jepsen's in two ways: it rejects duplicates, and values whose enqueue failed. It is
//! more lenient in one way: a value that an indeterminate dequeue or drain may have removed is reported as unknown
//! instead of lost.

mod finding;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use self::finding::QueueAnomaly;
use crate::history::PairingError;
use crate::{Checker, Evidence, History, Outcome, Value, Verdict, sort};

/// A checker for queues. `enqueue` takes a value, `dequeue` returns a value, and `drain` returns the list of all
/// remaining values.
#[derive(Clone, Copy, Debug, Default)]
pub struct TotalQueue;

/// Like [`TotalQueue`], but a value may be delivered more than once, as in Jepsen's checker.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct AtLeastOnceQueue;

/// The number of values with each outcome. Repeated values are counted once per occurrence.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    /// The number of attempted enqueues.
    pub attempted: u64,
    /// The number of acknowledged enqueues.
    pub acknowledged: u64,
    /// The number of values returned by dequeues and drains.
    pub dequeued: u64,
    /// The number of values that were acknowledged but never dequeued.
    pub lost: u64,
    /// The number of values that were dequeued but never enqueued.
    pub unexpected: u64,
    /// The number of dequeues in excess of a value's enqueues.
    pub duplicated: u64,
    /// The number of values that were dequeued although their enqueue was not acknowledged.
    pub recovered: u64,
}

/// The enqueues of one value, grouped by outcome, and the operations that dequeued it.
#[derive(Clone, Debug, Default)]
struct ValueHistory {
    acked_enqueues: Vec<u64>,
    /// The enqueues with an unknown outcome.
    pending_enqueues: Vec<u64>,
    failed_enqueues: Vec<u64>,
    dequeues: Vec<u64>,
}

impl ValueHistory {
    fn possible_enqueue_count(&self) -> usize {
        self.acked_enqueues.len() + self.pending_enqueues.len()
    }

    fn excess_dequeue_count(&self) -> usize {
        self.dequeues.len().saturating_sub(self.possible_enqueue_count())
    }

    fn is_redelivered(&self) -> bool {
        self.excess_dequeue_count() > 0 && self.possible_enqueue_count() > 0
    }

    fn lost_count(&self) -> usize {
        self.acked_enqueues.len().saturating_sub(self.dequeues.len())
    }
}

/// The history of each value, indexed by `(queue key, value)`.
type ValueHistories<'h> = BTreeMap<(&'h Value, &'h Value), ValueHistory>;

/// The removals from one queue whose outcome is unknown.
#[derive(Clone, Copy, Default)]
struct PendingRemovals {
    dequeue_count: usize,
    drain_count: usize,
    /// The last drain that completed successfully.
    last_drain: Option<u64>,
}

/// Returns the history of each value and the pending removals of each queue.
fn collect_value_histories(
    history: &History,
) -> Result<(ValueHistories<'_>, BTreeMap<&Value, PendingRemovals>), PairingError> {
    let (mut histories, mut pending_removals) = (ValueHistories::new(), BTreeMap::<_, PendingRemovals>::new());
    for operation in history.operations()? {
        let (key, index) = (operation.key(), operation.index());
        match (operation.f(), operation.outcome()) {
            ("enqueue", outcome) => {
                let value_history = histories.entry((key, operation.argument())).or_default();
                match outcome {
                    _ if operation.had_no_effect() => value_history.failed_enqueues.push(index),
                    Outcome::Ok(_) => value_history.acked_enqueues.push(index),
                    _ => value_history.pending_enqueues.push(index),
                }
            }
            ("dequeue", Outcome::Ok(value)) if !value.is_nil() => {
                histories.entry((key, value)).or_default().dequeues.push(index);
            }
            ("drain", Outcome::Ok(Value::List(values))) => {
                pending_removals.entry(key).or_default().last_drain = Some(index);
                for value in values.iter() {
                    histories.entry((key, value)).or_default().dequeues.push(index);
                }
            }
            ("dequeue", Outcome::Info) => pending_removals.entry(key).or_default().dequeue_count += 1,
            ("drain", Outcome::Info) => pending_removals.entry(key).or_default().drain_count += 1,
            _ => {}
        }
    }
    Ok((histories, pending_removals))
}

impl TotalQueue {
    /// Returns the number of values with each outcome. Fails if the history's events cannot be paired.
    pub fn counts(&self, history: &History) -> Result<Counts, PairingError> {
        let mut counts = Counts::default();
        for value_history in collect_value_histories(history)?.0.values() {
            let possible_enqueues = value_history.possible_enqueue_count();
            counts.attempted += (possible_enqueues + value_history.failed_enqueues.len()) as u64;
            counts.acknowledged += value_history.acked_enqueues.len() as u64;
            counts.dequeued += value_history.dequeues.len() as u64;
            counts.lost += value_history.lost_count() as u64;
            let excess_dequeues = value_history.excess_dequeue_count() as u64;
            *(if possible_enqueues == 0 { &mut counts.unexpected } else { &mut counts.duplicated }) += excess_dequeues;
            counts.recovered +=
                value_history.dequeues.len().min(possible_enqueues).saturating_sub(value_history.acked_enqueues.len())
                    as u64;
        }
        Ok(counts)
    }
}

fn check_value(key: &Value, value: &Value, value_history: &ValueHistory, last_drain: Option<u64>) -> Option<Evidence> {
    let ValueHistory { acked_enqueues, pending_enqueues, failed_enqueues, dequeues } = value_history;
    let (anomaly_name, operations) = if value_history.lost_count() > 0 {
        ("lost", acked_enqueues.clone())
    } else if value_history.excess_dequeue_count() == 0 {
        return None;
    } else if value_history.possible_enqueue_count() == 0 {
        ("unexpected", [&failed_enqueues[..], dequeues].concat())
    } else {
        ("duplicated", [&acked_enqueues[..], pending_enqueues, dequeues].concat())
    };
    let operations = sort::unique(operations);
    let enqueue_steps = acked_enqueues.iter().map(|index| format!("#{index} enqueued {value}"));
    let pending_steps = pending_enqueues.iter().map(|index| format!("#{index} may have enqueued {value}"));
    let evidence = Evidence {
        steps: enqueue_steps
            .chain(pending_steps)
            .chain(dequeues.iter().map(|index| format!("#{index} dequeued {value}")))
            .collect(),
        culprit: if anomaly_name == "lost" { operations.first() } else { dequeues.last() }.copied(),
        ..Evidence::new(anomaly_name, key, operations)
    };
    let anomaly = QueueAnomaly {
        message: value.clone(),
        history: value_history.clone(),
        drain: last_drain.filter(|last_drain| acked_enqueues.iter().all(|enqueue| enqueue < last_drain)),
    };
    Some(evidence.with_anomaly(anomaly))
}

impl Checker for TotalQueue {
    fn name(&self) -> &'static str {
        "total-queue"
    }

    fn check(&self, history: &History) -> Verdict {
        check_delivery(history, false)
    }
}

impl Checker for AtLeastOnceQueue {
    fn name(&self) -> &'static str {
        "at-least-once-queue"
    }

    fn check(&self, history: &History) -> Verdict {
        check_delivery(history, true)
    }
}

fn check_delivery(history: &History, allows_redelivery: bool) -> Verdict {
    let (histories, pending_removals) = try_verdict!(collect_value_histories(history));
    if histories
        .values()
        .all(|value_history| value_history.dequeues.is_empty() && value_history.acked_enqueues.is_empty())
    {
        return Verdict::vacuous("nothing was enqueued or dequeued");
    }
    // Each indeterminate dequeue can explain one missing value. An indeterminate drain can explain all of them.
    let mut excused_losses: BTreeMap<&Value, usize> = BTreeMap::new();
    for ((key, _), value_history) in &histories {
        *excused_losses.entry(key).or_default() += value_history.lost_count();
    }
    excused_losses.retain(|key, missing_count| {
        let pending = pending_removals.get(key).copied().unwrap_or_default();
        *missing_count > 0 && (*missing_count <= pending.dequeue_count || pending.drain_count > 0)
    });
    let checked_values = histories
        .iter()
        .filter(|((key, _), value_history)| value_history.lost_count() == 0 || !excused_losses.contains_key(key));
    let violations: Vec<Evidence> = checked_values
        .filter(|(_, value_history)| !(allows_redelivery && value_history.is_redelivered()))
        .filter_map(|((key, value), value_history)| {
            check_value(key, value, value_history, pending_removals.get(key).and_then(|queue| queue.last_drain))
        })
        .collect();
    let excused_count: usize = excused_losses.values().sum();
    let reason = (excused_count > 0).then(|| {
        format!("{excused_count} values were never dequeued, but dequeues with unknown outcomes may have removed them")
    });
    Verdict::from_violations(violations, reason, || Verdict::VALID)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::{check_and_summarize, parse_history};

    fn check(lines: &str) -> String {
        check_and_summarize(&TotalQueue, lines)
    }

    const ENQUEUE_A: &str = "0 invoke enqueue a\n0 ok enqueue a\n";
    const DEQUEUE_A: &str = "1 invoke dequeue\n1 ok dequeue a\n";

    #[test]
    fn each_enqueued_value_is_dequeued_once() {
        assert_eq!(check(&format!("{ENQUEUE_A}{DEQUEUE_A}")), "valid");
        assert_eq!(check(ENQUEUE_A), "lost");
        assert_eq!(check(DEQUEUE_A), "unexpected");
        assert_eq!(check(&format!("{ENQUEUE_A}{DEQUEUE_A}{DEQUEUE_A}")), "duplicated");
        assert_eq!(check(&format!("{ENQUEUE_A}{ENQUEUE_A}{DEQUEUE_A}{DEQUEUE_A}")), "valid");
        assert_eq!(check("0 invoke dequeue\n0 fail dequeue"), "vacuous");
    }

    #[test]
    fn a_drain_dequeues_all_remaining_values() {
        assert_eq!(check(&format!("{ENQUEUE_A}{ENQUEUE_A}1 invoke drain\n1 ok drain [a a]")), "valid");
        assert_eq!(check(&format!("{ENQUEUE_A}1 invoke drain\n1 ok drain [a a]")), "duplicated");
    }

    #[test]
    fn a_dequeued_value_is_recovered_if_its_enqueue_is_pending_and_unexpected_if_it_failed() {
        let recovered_history = format!("0 invoke enqueue a\n0 info enqueue a\n{DEQUEUE_A}");
        assert_eq!(check(&recovered_history), "valid");
        assert_eq!(TotalQueue.counts(&parse_history(&recovered_history)).unwrap().recovered, 1);
        assert_eq!(check(&format!("0 invoke enqueue a\n0 fail enqueue a\n{DEQUEUE_A}")), "unexpected");
    }

    #[test]
    fn a_pending_dequeue_explains_one_missing_value() {
        assert_eq!(check(&format!("{ENQUEUE_A}1 invoke dequeue\n1 info dequeue")), "unknown");
        assert_eq!(check(&format!("{ENQUEUE_A}{ENQUEUE_A}1 invoke dequeue\n1 info dequeue")), "lost");
        assert_eq!(check(&format!("{ENQUEUE_A}1 invoke drain\n1 info drain")), "unknown");
    }

    #[test]
    fn a_pending_dequeue_does_not_explain_losses_in_another_queue() {
        let lost_history = "0 invoke enqueue x=a\n0 ok enqueue x=a\n1 invoke dequeue y=nil\n1 info dequeue y=nil";
        assert_eq!(check(lost_history), "lost");
        assert_eq!(check(&lost_history.replace("y=", "x=")), "unknown");
    }

    #[test]
    fn a_refused_enqueue_has_no_effect() {
        let refused_enqueue = "0 invoke enqueue a\n0 ok enqueue {refused nil}\n";
        assert_eq!(check(refused_enqueue), "vacuous");
        assert_eq!(check(&format!("{refused_enqueue}{DEQUEUE_A}")), "unexpected");
    }
}
