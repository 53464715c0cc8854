//! Measures convergence: whether all nodes return the same value for each final read, and how long that took.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::specification::is_quiet;
use netsplit_checker::{Operation, Outcome, Value};

use crate::plan::Plan;

/// How a final read compares with the other reads of the same request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Agreement {
    /// The read returned the most common response to its request.
    Agrees,
    /// The read returned a value other than the most common response.
    Differs,
    /// The read did not succeed. It was retried if time remained.
    Unanswered,
}

/// A read from the final phase of a run, after all faults have healed.
#[derive(Clone, Copy, Debug)]
pub struct FinalRead<'a> {
    /// The node that received the request.
    pub node: &'a str,
    /// The key and value of the request.
    pub asked: (&'a Value, &'a Value),
    /// The time at which the read completed.
    pub at: Duration,
    /// Whether the response matches the most common response.
    pub agreement: Agreement,
}

/// Returns the final reads of a run, in invocation order.
pub fn final_reads<'a>(plan: &Plan, operations: &[Operation<'a>]) -> Vec<FinalRead<'a>> {
    // The final operations of the `actions` workload only show that the services respond.
    if plan.runs_actions() {
        return Vec::new();
    }
    let settled_at = plan.settled_at();
    let final_ops: Vec<&Operation<'a>> = operations
        .iter()
        .filter(|operation| operation.invocation().time >= settled_at && !is_quiet(operation.f()))
        .collect();
    let expected_responses = most_common_responses(&final_ops);
    let to_read = |operation: &&Operation<'a>| {
        let completion = operation.completion()?;
        let request = request_of(operation);
        let agreement = match operation.outcome() {
            Outcome::Ok(response) if expected_responses.get(&request) == Some(&response) => Agreement::Agrees,
            Outcome::Ok(_) => Agreement::Differs,
            Outcome::Fail | Outcome::Info => Agreement::Unanswered,
        };
        Some(FinalRead { node: operation.node(), asked: request, at: completion.time, agreement })
    };
    final_ops.iter().filter_map(to_read).collect()
}

fn request_of<'a>(operation: &Operation<'a>) -> (&'a Value, &'a Value) {
    (operation.key(), operation.argument())
}

/// Returns the most common response to each request. Ties go to the smallest value, so that the result is
/// deterministic.
fn most_common_responses<'a>(operations: &[&Operation<'a>]) -> BTreeMap<(&'a Value, &'a Value), &'a Value> {
    let mut counts: BTreeMap<_, BTreeMap<&Value, usize>> = BTreeMap::new();
    for operation in operations {
        if let Some(response) = operation.response() {
            *counts.entry(request_of(operation)).or_default().entry(response).or_default() += 1;
        }
    }
    let pick_most_common =
        |responses: BTreeMap<&'a Value, usize>| responses.into_iter().rev().max_by_key(|(_, count)| *count);
    counts.into_iter().filter_map(|(request, responses)| Some((request, pick_most_common(responses)?.0))).collect()
}

/// Returns the time from healing the faults until every node had responded to every final read. Returns `None` if the
/// responses disagree or any response is missing.
pub fn convergence_time(plan: &Plan, reads: &[FinalRead<'_>]) -> Option<Duration> {
    let successful_reads = || reads.iter().filter(|read| read.agreement != Agreement::Unanswered);
    if successful_reads().any(|read| read.agreement == Agreement::Differs) {
        return None;
    }
    let request_node_pairs: BTreeSet<_> = successful_reads().map(|read| (read.asked, read.node)).collect();
    let last_completion = successful_reads().map(|read| read.at).max()?;
    (request_node_pairs.len() == plan.finale.len() * plan.finale_nodes.len())
        .then(|| last_completion.saturating_sub(plan.main_phase().end))
}
