//! The fallback description for a linearizability violation that matches no more specific anomaly.

use super::context::{MAX_LISTED, format_list};
use super::{Anomaly, Context, Evidence, Title};
use crate::Operation;

/// Maximum number of allowed results that the description lists.
const MAX_LISTED_RESULTS: usize = 3;

/// A violation in which no order of the operations explains the result of the culprit (the offending operation).
#[derive(Debug)]
pub(crate) struct NoValidOrder {
    /// The index of the offending operation, and its description in the model's terms.
    culprit: (u64, String),
    /// The index and description of every other operation in the counterexample.
    other_ops: Vec<(u64, String)>,
    /// The values that the culprit could have returned, if it returns a value.
    allowed_results: Vec<String>,
}

/// Looks up the operations that `evidence` lists. Returns an empty vector if any of them is missing. `operations` must
/// be in invocation order.
pub(crate) fn counterexample_ops<'h>(operations: &[Operation<'h>], evidence: &Evidence) -> Vec<Operation<'h>> {
    let find_operation =
        |index| operations.binary_search_by_key(index, Operation::index).ok().map(|position| operations[position]);
    evidence.operations.iter().map(find_operation).collect::<Option<_>>().unwrap_or_default()
}

impl NoValidOrder {
    /// Creates the anomaly from a counterexample. `describe_op` describes an operation in the model's terms. Returns
    /// `None` if the evidence has no culprit.
    pub(crate) fn from_evidence(
        operations: &[Operation<'_>],
        evidence: &Evidence,
        describe_op: &dyn Fn(&Operation<'_>) -> Option<String>,
    ) -> Option<NoValidOrder> {
        let involved_ops = counterexample_ops(operations, evidence);
        let index_and_description = |operation: &Operation<'_>| Some((operation.index(), describe_op(operation)?));
        let culprit = involved_ops.iter().find(|operation| Some(operation.index()) == evidence.culprit)?;
        Some(NoValidOrder {
            culprit: index_and_description(culprit)?,
            other_ops: involved_ops
                .iter()
                .filter(|other| other.index() != culprit.index())
                .filter_map(index_and_description)
                .collect(),
            allowed_results: if matches!(culprit.f(), "read" | "get" | "dequeue" | "pop") {
                evidence.legal.clone()
            } else {
                Vec::new()
            },
        })
    }
}

impl Anomaly for NoValidOrder {
    fn is_fallback(&self) -> bool {
        true
    }

    fn title(&self, _: &Context<'_>) -> Title {
        Title::new("Not linearizable", "returned results that no order of the operations explains")
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let key_phrase = context.format_key_phrase("on", "key", key);
        let format_op = |(index, description): &(u64, String)| format!("{} ({description})", context.format_op(*index));
        let mut sentences =
            vec![format!("No order of the operations{key_phrase} explains {}", format_op(&self.culprit))];
        let recent_ops = &self.other_ops[self.other_ops.len().saturating_sub(MAX_LISTED)..];
        let op_list = format_list(recent_ops.iter().map(format_op));
        sentences.push(match self.other_ops.len() {
            0 => "That result is impossible even without any other operation".to_owned(),
            1 => format!("The only other operation involved is {op_list}"),
            2..=MAX_LISTED => format!("The other operations involved are {op_list}"),
            count => format!("The last of the {count} other operations involved are {op_list}"),
        });
        if (1..=MAX_LISTED_RESULTS).contains(&self.allowed_results.len()) {
            sentences.push(format!(
                "The expected result of #{} is {}",
                self.culprit.0,
                self.allowed_results.join(" or ")
            ));
        }
        sentences.join(". ")
    }
}
