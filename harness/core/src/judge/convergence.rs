//! Convergence: whether all nodes answer the final reads each the same, and when they did.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::{Operation, Outcome, Value};

#[doc(hidden)]
pub use crate::compat::in_judge_convergence::*;
use crate::plan::Plan;

/// Its name in version 0.1.0.
#[deprecated(since = "0.2.0", note = "it is `Agreement` now")]
pub type Fared = Agreement;

/// How a final read fared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Agreement {
    /// It was answered as most were that asked the same.
    Agrees,
    /// It was answered otherwise.
    Differs,
    /// It was not answered, and asked again if there was time.
    Unanswered,
}

/// A final read.
#[derive(Clone, Copy, Debug)]
pub struct Read<'a> {
    /// The node that was asked.
    pub node: &'a str,
    /// What was asked: a key and a value.
    pub asked: (&'a Value, &'a Value),
    /// When it ended.
    pub at: Duration,
    /// How.
    pub agreement: Agreement,
}

/// The final reads of a run in the order of their invocations.
pub fn final_reads<'a>(plan: &Plan, operations: &[Operation<'a>]) -> Vec<Read<'a>> {
    let settle_time = Duration::from_millis(plan.settled_ms());
    let final_ops: Vec<&Operation<'a>> =
        operations.iter().filter(|operation| operation.invocation.time >= settle_time).collect();
    let expected_responses = most_common_responses(&final_ops);
    let to_read = |operation: &&Operation<'a>| {
        let completion = operation.completion?;
        let request = request_of(operation);
        let agreement = match operation.outcome() {
            Outcome::Ok(response) if expected_responses.get(&request) == Some(&response) => Agreement::Agrees,
            Outcome::Ok(_) => Agreement::Differs,
            Outcome::Fail | Outcome::Info => Agreement::Unanswered,
        };
        let node = operation.invocation.node.as_deref().unwrap_or_default();
        Some(Read { node, asked: request, at: completion.time, agreement })
    };
    final_ops.iter().filter_map(to_read).collect()
}

/// When every fault is healed.
fn heal_time(plan: &Plan) -> Duration {
    Duration::from_millis(plan.length_ms)
}

fn request_of<'a>(operation: &Operation<'a>) -> (&'a Value, &'a Value) {
    (&operation.invocation.key, &operation.invocation.value)
}

/// What was answered most often to each question; of several the least, so that it is the same every time.
fn most_common_responses<'a>(operations: &[&Operation<'a>]) -> BTreeMap<(&'a Value, &'a Value), &'a Value> {
    let mut counts: BTreeMap<_, BTreeMap<&Value, usize>> = BTreeMap::new();
    for operation in operations {
        if let Outcome::Ok(response) = operation.outcome() {
            *counts.entry(request_of(operation)).or_default().entry(response).or_default() += 1;
        }
    }
    let most_common =
        |responses: BTreeMap<&'a Value, usize>| responses.into_iter().rev().max_by_key(|(_, count)| *count);
    counts.into_iter().filter_map(|(request, responses)| Some((request, most_common(responses)?.0))).collect()
}

/// How long after the heal the last of all nodes had answered every final read, if all answers to each are the same.
pub fn convergence_time(plan: &Plan, reads: &[Read<'_>]) -> Option<Duration> {
    let successful_reads = || reads.iter().filter(|read| read.agreement != Agreement::Unanswered);
    if successful_reads().any(|read| read.agreement == Agreement::Differs) {
        return None;
    }
    let request_node_pairs: BTreeSet<_> = successful_reads().map(|read| (read.asked, read.node)).collect();
    let last_completion = successful_reads().map(|read| read.at).max()?;
    (request_node_pairs.len() == plan.finale.len() * plan.finale_nodes.len())
        .then(|| last_completion.saturating_sub(heal_time(plan)))
}
