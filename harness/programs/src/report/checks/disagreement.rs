//! Explains why two queries disagree, by tracing the values that only one of them returned.

use netsplit_checker::{Operation, Outcome};

use super::FailedCheck;
use super::statements::{self, Statement, has_arrived, may_write};
use crate::diagnosis::checks::describe::code;
use crate::diagnosis::checks::request_mentions;
use crate::diagnosis::records::checks::Mismatch;
use crate::report::Fact;

/// Returns the last write among `operations` that sent a value on which the queries disagree, and that value. Returns
/// `None` if there is no such write, or if the check failed in another way.
pub(super) fn find_last_write<'o, 'h, 'c>(
    operations: &[&'o Operation<'h>],
    check: FailedCheck<'c, '_>,
) -> Option<(&'o Operation<'h>, &'c str)> {
    let Mismatch::Disagreement { distinct_values, .. } = check.mismatch() else { return None };
    let values = || distinct_values.iter().flatten().filter(|value| **value != check.evidence.key);
    let mut writes = (operations.iter().copied().rev())
        .filter(|operation| may_write(check.context, operation) && operation.outcome() != Outcome::Fail);
    writes.find_map(|write| Some((write, values().find(|value| request_mentions(write, value))?.as_str())))
}

/// Describes the last request that gave each of the two queried nodes its own value. `all_statements` are the requests
/// that mention the offending row.
pub(super) fn request_facts(check: FailedCheck<'_, '_>, all_statements: &[Statement<'_>]) -> Vec<Fact> {
    let Mismatch::Disagreement { distinct_values, other_node, .. } = check.mismatch() else { return Vec::new() };
    let nodes = [check.violation.observation.node.as_deref(), other_node.as_deref()];
    let is_delivered_to =
        |statement: &Statement<'_>, node: &str| statement.to == node && has_arrived(statement.outcome);
    let find_last = |(node, values): (Option<&str>, &Vec<String>)| {
        let node = node.filter(|_| nodes[0] != nodes[1] && !values.is_empty())?;
        let statements = statements::find(check, values);
        statements.into_iter().rfind(|statement| is_delivered_to(statement, node))
    };
    let mut writes: Vec<Statement<'_>> = nodes.into_iter().zip(distinct_values).filter_map(find_last).collect();
    writes.sort_by_key(|statement| statement.sent_at);
    let mut facts: Vec<Fact> = writes.iter().map(|write| (write.sent_at, write.describe() + ".")).collect();
    if let ([earlier, later], Some((_, sentence))) = (&writes[..], facts.last_mut())
        && !all_statements.iter().any(|other| other.sent_at >= later.sent_at && is_delivered_to(other, earlier.to))
    {
        let key = code(&check.evidence.key);
        *sentence = format!("{sentence} No later recorded request that mentions {key} reached {}.", earlier.to);
    }
    facts
}
