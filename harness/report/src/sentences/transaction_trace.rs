//! Describes a distributed transaction that other operations saw only in part, based on the nodes' reports.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_runtime::annotations::TransactionStep;
use netsplit_runtime::node::monitor::Invariant;

use super::formatting::{format_list, format_timestamp};
use super::step::Step;
use crate::facts::context::ReportContext;
use crate::facts::counterexample::find_violation;
use crate::facts::transactions::Transaction;

/// Describes the steps up to the time `end`.
pub(super) fn describe(context: &ReportContext<'_>, transaction: &Transaction<'_>, end: Duration) -> Vec<Step> {
    let participants = transaction.participants();
    let prepare_time = transaction.events(TransactionStep::Prepared).map(|event| event.at).max().unwrap_or_default();
    let name = match transaction.client_operation(context) {
        Some(operation) => format!("#{} (transaction {})", operation.index(), transaction.id),
        None => format!("transaction {}", transaction.id),
    };
    let introduction = format!(
        "{} coordinated {name}, and the {} {} had prepared to vote yes by {}.",
        transaction.coordinator,
        if participants.len() == 1 { "participant" } else { "participants" },
        format_list(&participants),
        format_timestamp(prepare_time)
    );
    let event_sentence =
        |at, node: &str, action| Step::on_host(at, node, format!("At {}, {node} {action}.", format_timestamp(at)));
    let mut sentences = vec![Step::on_host(prepare_time, transaction.coordinator, introduction)];
    for (step, event) in &transaction.steps {
        let action = match step {
            TransactionStep::Prepared => continue,
            TransactionStep::DecidedToCommit => "decided to commit",
            TransactionStep::Applied => "applied its part",
            TransactionStep::Aborted => "aborted its part",
        };
        sentences.push(event_sentence(event.at, &event.node, action));
    }
    let violation = context.counterexample().and_then(|(_, evidence)| find_violation(context, evidence));
    let is_described = |node: &str| {
        violation.is_some_and(|violation| matches!(&violation.invariant, Invariant::Kept(host, ..) if **host == *node))
    };
    // A node that goes down matters until it has finished its part, and the coordinator matters until the end.
    for node in participants.iter().copied().chain([transaction.coordinator]).collect::<BTreeSet<_>>() {
        let start = transaction.time_of(node, TransactionStep::Prepared).unwrap_or(prepare_time);
        let finish = transaction.time_of(node, TransactionStep::Applied).filter(|_| node != transaction.coordinator);
        let stop = context.stop_times(node).into_iter().find(|at| (start..=finish.unwrap_or(end)).contains(at));
        sentences.extend(stop.filter(|_| !is_described(node)).map(|at| event_sentence(at, node, "went down")));
    }
    for node in participants {
        if violation.is_none()
            && [TransactionStep::Applied, TransactionStep::Aborted]
                .iter()
                .all(|step| transaction.time_of(node, *step).is_none())
        {
            sentences.push(Step::on_host(
                end,
                node,
                format!("{node} had not applied its part by {}.", format_timestamp(end)),
            ));
        }
    }
    sentences
}
