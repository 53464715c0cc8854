//! Reads whether the condition of a conditional write (`cas`, `claim` or `create`) held.
//!
//! Stores report this as `true` or `false`, or as the number of keys that changed, like Redis's `SETNX` and SQL's
//! `UPDATE`. A write whose condition did not hold becomes a [rejection](crate::linearizable::rejections).

use std::collections::BTreeSet;

use super::owned::Event;
use super::responses;
use super::write_results::{is_conditional_write, is_unconditional_write, is_write};
use crate::judge::inference::is_read;
use crate::{Kind, Operation, Outcome, Value};

/// The meaning of the number 0 as the result of a conditional write.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Zero {
    /// No key changed.
    Rejection,
    /// The write succeeded, and any other number is an error.
    ExitCode,
    /// The number may be a count, a version or the previous value.
    Ambiguous,
}

/// The outcome that the result of a conditional write shows.
enum Conclusion {
    Applied,
    Rejected,
    /// The write was rejected because the register held this value.
    Refused(Value),
    Unknown,
}

/// Gives each conditional write the outcome that its result shows. Returns a warning if that needed a guess.
pub(super) fn interpret_results(events: &mut [Event]) -> Option<String> {
    let has_result = |event: &Event| event.kind == Kind::Ok && is_conditional_write(&event.f);
    if !events.iter().any(has_result) {
        return None;
    }
    let history = super::owned::to_history(events);
    let operations = history.operations().ok()?;
    let zero = meaning_of_zero(&operations);
    let writes = operations.iter().filter(|operation| is_write(operation.f())).map(Operation::invocation);
    let written_texts: BTreeSet<_> = writes.filter_map(|write| Some((write.key, write.value.as_text()?))).collect();

    let mut first_zero = None;
    let mut conclusions = Vec::new();
    for (write, result) in results(&operations, is_conditional_write) {
        let crate::Event { key, value: argument, .. } = write.invocation();
        let conclusion = match (result, zero) {
            (Value::Int(0), Some(Zero::Rejection)) => Conclusion::Rejected,
            _ if result == argument => continue,
            (Value::Int(0), Some(Zero::ExitCode)) => Conclusion::Applied,
            (Value::Int(0), _) | (Value::Int(_), Some(Zero::ExitCode)) => Conclusion::Unknown,
            (Value::Text(text), _) if write.f() != "cas" && written_texts.contains(&(key, &**text)) => {
                Conclusion::Refused(result.clone())
            }
            _ => match responses::condition_held(result) {
                Some(true) => Conclusion::Applied,
                Some(false) => Conclusion::Rejected,
                None => continue,
            },
        };
        if *result == Value::Int(0) {
            first_zero.get_or_insert(write.index());
        }
        conclusions.push((write.completed_at()?, argument.clone(), conclusion));
    }

    for (position, argument, conclusion) in conclusions {
        let completion = &mut events[position];
        match conclusion {
            Conclusion::Applied => completion.value = argument,
            Conclusion::Rejected => {
                completion.kind = Kind::Fail;
                completion.value = Value::Bool(false);
                completion.error = None;
            }
            Conclusion::Refused(current) => completion.value = Value::refused(current),
            Conclusion::Unknown => {
                completion.kind = Kind::Info;
                completion.value = argument;
            }
        }
    }

    let meaning = match zero? {
        Zero::Rejection => "a rejection",
        Zero::ExitCode => "an exit code",
        Zero::Ambiguous => "an unknown outcome (`info`)",
    };
    Some(format!("assuming that the 0 that #{} returned is {meaning}; to choose, record true or false", first_zero?))
}

/// Returns the successful operations whose name satisfies `has_name`, each with its result.
fn results<'o, 'h>(
    operations: &'o [Operation<'h>],
    has_name: fn(&str) -> bool,
) -> impl Iterator<Item = (&'o Operation<'h>, &'h Value)> + Clone {
    operations.iter().filter_map(move |operation| match operation.outcome() {
        Outcome::Ok(result) if has_name(operation.f()) => Some((operation, result)),
        _ => None,
    })
}

/// Returns `None` if no conditional write returned a number other than its argument.
fn meaning_of_zero(operations: &[Operation<'_>]) -> Option<Zero> {
    let is_echo = |(write, result): &(&Operation<'_>, &Value)| write.argument() == *result;
    let conditional_writes = results(operations, is_conditional_write);
    let numbers: BTreeSet<i64> =
        conditional_writes.clone().filter(|write| !is_echo(write)).filter_map(|(_, result)| result.as_int()).collect();
    if numbers.is_empty() {
        return None;
    }

    let mut plain_writes = results(operations, is_unconditional_write);
    if plain_writes.clone().any(|write| !is_echo(&write)) && plain_writes.all(|(_, result)| *result == Value::Int(0)) {
        return Some(Zero::ExitCode);
    }
    if numbers.iter().any(|number| !matches!(number, 0 | 1)) {
        return Some(Zero::Ambiguous);
    }
    if conditional_writes.clone().any(|(_, result)| *result != Value::Int(0)) {
        return Some(Zero::Rejection);
    }

    // If every conditional write returned 0 and one of their values was read, 0 may be an acknowledgment.
    let new_values: BTreeSet<_> =
        conditional_writes.map(|(write, _)| (write.key(), last_scalar(write.argument()))).collect();
    let was_read =
        results(operations, is_read).any(|(read, result)| new_values.contains(&(read.key(), last_scalar(result))));
    Some(if was_read { Zero::Ambiguous } else { Zero::Rejection })
}

/// Returns `new` from `new`, `[old new]`, `[key new]` or `[key [old new]]`.
fn last_scalar(value: &Value) -> &Value {
    value.as_list().and_then(<[Value]>::last).map_or(value, last_scalar)
}
