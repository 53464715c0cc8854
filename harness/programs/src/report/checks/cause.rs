//! Builds the `Cause` line of a failed check.
//!
//! netsplit cannot look inside a real program, so the line lists recorded facts in chronological order: the operations
//! and the requests between services that mention the offending row, and the faults.

use netsplit_checker::{Operation, Outcome};
use netsplit_core::report::facts::message_trace::DeliveryOutcome;
use netsplit_core::report::sentences::formatting::{format_count, format_list, format_timestamp};
use netsplit_core::report::sentences::step::Step;

use super::statements::{self, Statement, has_arrived, may_write};
use super::{FailedCheck, disagreement};
use crate::diagnosis::checks::describe::code;
use crate::diagnosis::records::checks::{CheckKind, Mismatch};
use crate::report::{self, Fact};

/// The maximum number of faults that the line describes.
const MAX_FAULTS: usize = 2;

/// The maximum number of operations that the line describes one by one.
const MAX_OPERATIONS: usize = 3;

/// The maximum number of writes that the line lists as the last ones before a violation.
const MAX_RECENT_WRITES: usize = 6;

/// The maximum number of requests that are compared with all other requests.
const MAX_CANDIDATES: usize = 100;

/// Returns the steps of the `Cause` line.
pub(crate) fn steps(check: FailedCheck<'_, '_>) -> Vec<Step> {
    let operations: Vec<_> = check.context.operations_at(&check.evidence.operations).collect();
    let statements = statements::find(check, &[]);
    let mut facts = disagreement::request_facts(check, &statements);
    if let Some((write, value)) = disagreement::find_last_write(&operations, check) {
        let (time, sentence) = describe_operation(write);
        facts.push((time, format!("{sentence} It sent {}, which only one of the queries returned.", code(value))));
        facts.extend(concurrency_fact(&operations, check, Some(write.index())));
        facts.extend(fault_facts(check, &[write]));
    } else {
        if operations.len() <= MAX_OPERATIONS {
            facts.extend(operations.iter().copied().map(describe_operation));
        }
        facts.extend(concurrency_fact(&operations, check, None).or_else(|| writes_before_violation(check)));
        facts.extend(fault_facts(check, &operations));
    }
    facts.extend(match check.mismatch() {
        Mismatch::Duplicates(_) => repeated_request(&statements, check).or_else(|| lost_request(&statements)),
        Mismatch::Ids { .. } => lost_request(&statements).or_else(|| last_request(&statements, check)),
        _ => lost_request(&statements),
    });
    if matches!(check.mismatch(), Mismatch::Ids { .. }) {
        facts.extend(last_handover(&statements::find_in_both_directions(check, &[]), check));
    }
    report::cause::to_steps(facts)
}

/// Names two acknowledged operations that overlapped and that are not both reads. If `required_index` is given, one of
/// them is the operation with that index.
fn concurrency_fact(
    operations: &[&Operation<'_>],
    check: FailedCheck<'_, '_>,
    required_index: Option<u64>,
) -> Option<Fact> {
    let context = check.context;
    // Operations that ended while the rule still held did not break it by overlapping.
    let last_held_at = check.violation.last_held_at.unwrap_or_default();
    let acknowledged = || {
        let operations = operations.iter().copied();
        operations.filter(|operation| operation.is_ok() && context.end_time(operation) > last_held_at)
    };
    let overlaps = |earlier: &Operation<'_>, later: &Operation<'_>| {
        earlier.index() < later.index() && earlier.completion().is_some_and(|end| end.index > later.index())
    };
    let write_count = |(earlier, later): &(&Operation<'_>, &Operation<'_>)| {
        usize::from(may_write(context, earlier)) + usize::from(may_write(context, later))
    };
    let pairs = acknowledged().flat_map(|later| acknowledged().map(move |earlier| (earlier, later)));
    // Two reads cannot conflict. `max_by_key` returns the last of the best pairs.
    let (earlier, later) = pairs
        .filter(|(earlier, later)| required_index.is_none_or(|index| [earlier.index(), later.index()].contains(&index)))
        .filter(|pair| overlaps(pair.0, pair.1) && write_count(pair) > 0)
        .max_by_key(write_count)?;
    let other_count = acknowledged()
        .filter(|other| other.index() != earlier.index() && overlaps(other, later) && may_write(context, other))
        .count();
    let others = (other_count > 0).then(|| format!(" So did {}.", format_count(other_count, "more write")));
    let sentence = format!(
        "{} and {} both involve {}. They ran concurrently at {} and succeeded.{}",
        name_operation(earlier),
        name_operation(later),
        code(&check.evidence.key),
        format_timestamp(later.invocation().time),
        others.unwrap_or_default()
    );
    Some((later.invocation().time, sentence))
}

/// Names the writes that ran between the last successful evaluation of an `always` rule and its violation.
fn writes_before_violation(check: FailedCheck<'_, '_>) -> Option<Fact> {
    let context = check.context;
    let last_held_at = check.violation.last_held_at.filter(|_| check.record.kind == CheckKind::Always)?;
    let writes: Vec<String> = (context.operations.iter())
        .filter(|operation| may_write(context, operation) && operation.outcome() != Outcome::Fail)
        .filter(|operation| {
            context.end_time(operation) > last_held_at && operation.invocation().time <= check.violation.at
        })
        .map(name_operation)
        .collect();
    let sentence = format!("Between the last evaluation that held and the violation, {} ran.", format_list(&writes));
    (1..=MAX_RECENT_WRITES).contains(&writes.len()).then_some((check.violation.at, sentence))
}

fn name_operation(operation: &Operation<'_>) -> String {
    format!("#{} ({})", operation.index(), code(operation.f()))
}

fn describe_operation(operation: &Operation<'_>) -> Fact {
    let name = name_operation(operation);
    let (event, verb, ending) = match (operation.outcome(), operation.completion()) {
        (Outcome::Ok(_), Some(end)) => (end, "was acknowledged", ""),
        (Outcome::Fail, Some(end)) => (end, "was refused or failed", ""),
        _ => (operation.invocation(), "started", ", and its outcome is unknown"),
    };
    (event.time, format!("{name} {verb} at {}{ending}.", format_timestamp(event.time)))
}

/// Describes the effective faults before the violation. With many faults, only those near the operations are described.
fn fault_facts(check: FailedCheck<'_, '_>, operations: &[&Operation<'_>]) -> Vec<Fact> {
    let mut faults: Vec<_> = check.context.effective_faults(check.violation.at).collect();
    if faults.len() > MAX_FAULTS {
        let Some(first_operation) = operations.first() else { return Vec::new() };
        faults.retain(|fault| fault.end_time >= first_operation.invocation().time);
    }
    let mut facts: Vec<Fact> = faults
        .iter()
        .take(MAX_FAULTS)
        .filter_map(|fault| report::cause::describe_fault(check.context, fault, &[]))
        .collect();
    facts.extend(faults.get(MAX_FAULTS).map(|fault| {
        (fault.start_time, format!("{} followed.", format_count(faults.len() - MAX_FAULTS, "more fault")))
    }));
    facts
}

fn is_same_request(first: &Statement<'_>, second: &Statement<'_>) -> bool {
    (first.to, &first.text) == (second.to, &second.text)
}

/// Describes a request that reached the node of the check twice, which can explain a duplicate on that node.
fn repeated_request(statements: &[Statement<'_>], check: FailedCheck<'_, '_>) -> Option<Fact> {
    let node = check.violation.observation.node.as_deref()?;
    let delivered: Vec<&Statement<'_>> =
        statements.iter().filter(|statement| statement.to == node && has_arrived(statement.outcome)).collect();
    let (first, second) = delivered.iter().enumerate().take(MAX_CANDIDATES).find_map(|(position, second)| {
        Some((delivered[..position].iter().find(|first| is_same_request(first, second))?, second))
    })?;
    let sentence = format!(
        "{}, and {} sent the same request again at {}.",
        first.describe(),
        second.from,
        format_timestamp(second.sent_at)
    );
    let is_response_lost = first.response.as_ref().is_some_and(|(_, outcome)| !has_arrived(*outcome));
    let response_note =
        is_response_lost.then(|| format!(" The response to the first request never reached {}.", first.from));
    Some((second.sent_at, sentence + &response_note.unwrap_or_default()))
}

/// Describes the last request that a fault kept from its receiver, unless the same request arrived later.
fn lost_request(statements: &[Statement<'_>]) -> Option<Fact> {
    let was_repeated = |position: usize| {
        let (lost, later_statements) = (&statements[position], &statements[position + 1..]);
        later_statements.iter().any(|later| has_arrived(later.outcome) && is_same_request(lost, later))
    };
    let is_lost = |position: &usize| statements[*position].outcome == DeliveryOutcome::Lost;
    let position =
        (0..statements.len()).rev().filter(is_lost).take(MAX_CANDIDATES).find(|position| !was_repeated(*position))?;
    let lost = &statements[position];
    Some((lost.sent_at, format!("{}, but a fault blocked it.", lost.describe())))
}

/// Describes the last response that gave the offending ID to a service which had not seen it, such as a worker.
fn last_handover(statements: &[Statement<'_>], check: FailedCheck<'_, '_>) -> Option<Fact> {
    let mut in_order: Vec<&Statement<'_>> = statements.iter().collect();
    in_order.sort_by_key(|statement| statement.returned_at.unwrap_or(statement.sent_at));
    let mut informed = std::collections::BTreeSet::new();
    in_order.retain(|statement| informed.insert(statement.from) && statement.returned_at.is_some());
    let Statement { from, to, text, response, returned_at, .. } = in_order.last()?;
    let time = (*returned_at)?;
    let ending = if !has_arrived(response.as_ref()?.1) {
        ", but that response never arrived".to_owned()
    } else if statements.iter().any(|later| later.from == *from && later.returned_at.is_none()) {
        String::new()
    } else {
        format!(", and no later request of {from} mentions it")
    };
    let id = code(&check.evidence.key);
    Some((
        time,
        format!("At {}, {to} returned {id} to {from} in response to {}{ending}.", format_timestamp(time), code(text)),
    ))
}

/// Describes the last request that mentions the offending ID, which shows how far the work got.
fn last_request(statements: &[Statement<'_>], check: FailedCheck<'_, '_>) -> Option<Fact> {
    let Statement { sent_at, from, to, text, .. } = statements.last()?;
    let sentence = format!(
        "The last recorded request between services that mentions {} went from {from} to {to} at {}: {}.",
        code(&check.evidence.key),
        format_timestamp(*sent_at),
        code(text)
    );
    Some((*sent_at, sentence))
}
