//! Explains, step by step, why no valid order of the operations exists.
//!
//! A checker's evidence normally contains the explanation. For linearizability, this module rebuilds the explanation
//! from the operations, adding timestamps and real-time ordering constraints: an operation that starts after another
//! operation completes must take effect after it (Herlihy & Wing 1990).

use netsplit_checker::{Evidence, Operation, Outcome};

use super::formatting::{
    format_count, format_list, format_request, format_response, format_timestamp, references, short_exchange, truncate,
};
use crate::report::facts::context::ReportContext;
use crate::report::facts::orders::LegalOrder;

/// Returns the steps of the explanation. Each step refers to operations as `#index`.
pub(crate) fn explanation_steps(
    context: &ReportContext<'_>,
    checker: &str,
    evidence: &Evidence,
    operations: &[&Operation<'_>],
) -> Vec<String> {
    let culprit = context.operation(evidence.culprit);
    match culprit {
        Some(culprit) if checker == "linearizable" && operations.len() > 1 => {
            // List each operation with its real-time ordering constraints, and conclude with why `culprit` is invalid.
            let steps = operations.iter().map(|operation| {
                describe_operation(context, operation) + &describe_predecessors(operation, operations)
            });
            steps.chain([format_conclusion(context, evidence, culprit)]).collect()
        }
        Some(culprit) if !evidence.legal.is_empty() => {
            let mut steps: Vec<String> = evidence.steps.iter().take(MAX_STEPS).cloned().collect();
            if evidence.steps.len() > MAX_STEPS {
                steps.push(format!("Omitted: {}.", format_count(evidence.steps.len() - MAX_STEPS, "similar step")));
            }
            steps.push(format_conclusion(context, evidence, culprit));
            steps
        }
        _ => evidence.steps.clone(),
    }
}

/// The maximum number of a checker's steps that are shown before the conclusion. The counter checker produces a step
/// for every increment.
const MAX_STEPS: usize = 8;

/// Describes an operation's request and outcome, for example `#2: At 0.120 s, process 4 sent write "k2" "x". The
/// response from n1 at 0.125 s was ok.`
fn describe_operation(context: &ReportContext<'_>, operation: &Operation<'_>) -> String {
    let request = truncate(&format_request(operation));
    let node = operation.invocation().node.unwrap_or("the system");
    let start_time = format_timestamp(operation.invocation().time);
    let outcome_text = match (operation.outcome(), operation.completion()) {
        (Outcome::Ok(_), Some(event)) => {
            let response = truncate(format_response(context, operation).as_deref().unwrap_or("ok"));
            format!("The response from {node} at {} was {response}.", format_timestamp(event.time))
        }
        (Outcome::Fail, Some(event)) => {
            format!("It failed at {} and had no effect.", format_timestamp(event.time))
        }
        _ => "Its outcome is unknown, so it may take effect at any later time, or never.".to_owned(),
    };
    // After a redirect, the history names the node that responded, not the node that first received the request.
    let destination = if operation.is_ok() { String::new() } else { format!(" to {node}") };
    format!(
        "#{}: At {start_time}, process {} sent {request}{destination}. {outcome_text}",
        operation.index(),
        operation.process()
    )
}

/// Returns a sentence that names the operations that `operation` must take effect after, or an empty string if there
/// are none. Predecessors that are implied by transitivity are omitted.
fn describe_predecessors(operation: &Operation<'_>, operations: &[&Operation<'_>]) -> String {
    // The completion is an upper bound on when an operation took effect only if its outcome is known.
    let precedes = |a: &Operation<'_>, b: &Operation<'_>| {
        a.completed_at().is_some_and(|end| end < b.invoked_at()) && a.outcome() != Outcome::Info
    };
    let predecessors: Vec<_> = operations.iter().filter(|candidate| precedes(candidate, operation)).collect();
    let direct = predecessors.iter().filter(|earlier| !predecessors.iter().any(|later| precedes(earlier, later)));
    match references(direct.map(|earlier| earlier.index())).as_slice() {
        [] => String::new(),
        [predecessor] => {
            format!(" It started after {predecessor} completed, so it must take effect after {predecessor}.")
        }
        predecessor_names => {
            let predecessor_names = format_list(predecessor_names);
            format!(" It started after {predecessor_names} completed, so it must take effect after them.")
        }
    }
}

/// Returns the final step, which states that no valid order explains `culprit`.
fn format_conclusion(context: &ReportContext<'_>, evidence: &Evidence, culprit: &Operation<'_>) -> String {
    let index = culprit.index();
    let legal_values: Vec<String> = evidence.legal.iter().take(8).map(|value| truncate(value)).collect();
    match (legal_values.is_empty(), format_response(context, culprit)) {
        (false, Some(response)) if culprit.f() == "read" => format!(
            "The other operations allow only this result for #{index}: {}. Its actual result was {}, so no \
             valid order exists.",
            legal_values.join(" or "),
            truncate(&response)
        ),
        _ => format!("No valid order of these operations explains #{index} ({}).", short_exchange(context, culprit)),
    }
}

/// Describes the order that the timeline marks.
pub(crate) fn describe_legal_order(order: &LegalOrder) -> String {
    format!(
        "A longest legal order of these operations is {}. The result of #{} is impossible after it.",
        references(&order.operations).join(", "),
        order.blocked
    )
}
