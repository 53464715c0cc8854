//! Interprets the numbers that updates returned.
//!
//! An increment may return the counter's new value, like Redis's `INCR`, or its previous value, like `fetch_add`. It
//! may also return its amount, or a constant such as a row count, which is only an acknowledgment.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use super::inference::is_counter_update;
use crate::data::update_amount;
use crate::models::counter::new_value_response;
use crate::{History, Kind, Operation, Outcome, Value};

/// The value of the counter that its updates return. All updates of a history must follow the same convention.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Convention {
    NewValue,
    PreviousValue,
}

/// The successful increments and decrements that returned a number, by operations that do not always return their
/// argument.
pub(super) struct UpdateResults<'h>(Vec<(Operation<'h>, i64)>);

impl<'h> UpdateResults<'h> {
    pub(super) fn find(history: &'h History) -> UpdateResults<'h> {
        if !history.operation_names().any(is_counter_update) {
            return UpdateResults(Vec::new());
        }
        let with_result = |operation: Operation<'h>| match operation.outcome() {
            Outcome::Ok(Value::Int(result)) if is_counter_update(operation.f()) => Some((operation, *result)),
            _ => None,
        };
        let mut results: Vec<_> =
            history.operations().unwrap_or_default().into_iter().filter_map(with_result).collect();
        let new_results = results.iter().filter(|(update, result)| *update.argument() != Value::Int(*result));
        let names: BTreeSet<&str> = new_results.map(|(update, _)| update.f()).collect();
        results.retain(|(update, _)| names.contains(update.f()));
        UpdateResults(results)
    }

    /// Returns the name of an update that returned a number.
    pub(super) fn op_name(&self) -> Option<&'h str> {
        self.0.first().map(|(update, _)| update.f())
    }

    /// Returns whether the numbers are values of the counter, and not exit codes, row counts or HTTP status codes.
    pub(super) fn are_counter_values(&self) -> bool {
        let all_are = |is_constant: fn(i64) -> bool| self.0.iter().all(|(_, result)| is_constant(*result));
        !(all_are(|result| result == 0)
            || all_are(|result| result == 1)
            || all_are(|result| matches!(result, 200..=204)))
    }

    /// Returns `history` with each result in the form that the counter checkers compare with the counter's value.
    pub(super) fn mark(&self, history: &History, convention: Convention) -> History {
        let mut history = history.clone();
        for (update, result) in &self.0 {
            let offset = if convention == Convention::NewValue { Some(0) } else { update_amount(update) };
            let new_value = offset.and_then(|offset| result.checked_add(offset));
            if let (Some(position), Some(new_value)) = (update.completed_at(), new_value) {
                history.set_value(position, &new_value_response(new_value));
            }
        }
        history
    }
}

/// Returns whether there are several increments without results, whose amounts count up like the results of Redis's `INCR`.
pub(super) fn may_have_results_as_amounts(history: &History) -> bool {
    let mut amounts_by_key: BTreeMap<&Value, Vec<Option<i64>>> = BTreeMap::new();
    for update in history.invoked_operations().filter(|update| is_counter_update(update.f())) {
        amounts_by_key.entry(update.key()).or_default().push(update.argument().as_int());
    }

    // An increment that timed out has no result, and may leave a gap.
    let counts_up = |amounts: &Vec<Option<i64>>| {
        let distinct: BTreeSet<i64> = amounts.iter().flatten().copied().collect();
        let range = distinct.first().zip(distinct.last()).map_or(0, |(first, last)| last.abs_diff(*first));
        distinct.len() == amounts.iter().flatten().count() && range < amounts.len() as u64
    };
    amounts_by_key.values().all(counts_up)
        && amounts_by_key.values().any(|amounts| amounts.iter().flatten().count() > 1)
        && UpdateResults::find(history).0.is_empty()
}

/// Returns the history in which each increment adds 1, and returns the number that `history` has as its amount.
pub(super) fn move_amounts_to_results(history: &History) -> History {
    let mut moved = history.clone();
    for update in history.invoked_operations().filter(|update| is_counter_update(update.f())) {
        moved.set_value(update.invoked_at(), &Value::Nil);
        if let Some(position) = update.completed_at() {
            moved.set_value(position, if update.is_ok() { update.argument() } else { &Value::Nil });
        }
    }
    moved
}

/// Replaces the 0 that an `acquire` returned with `false`, if the other acquires returned 1, like Redis's `SETNX`.
pub(super) fn convert_acquire_flags(history: &mut Cow<'_, History>) {
    let acquisitions = history.events().filter(|event| event.kind == Kind::Ok && event.f == "acquire");
    let results: BTreeSet<&Value> = acquisitions.map(|event| event.value).collect();
    if results != BTreeSet::from([&Value::Int(0), &Value::Int(1)]) {
        return;
    }
    // The argument of an acquire may name the client or the lock, and the completion may repeat it.
    let operations = history.operations().unwrap_or_default();
    let is_refusal = |acquire: &&Operation<'_>| {
        acquire.f() == "acquire"
            && acquire.outcome() == Outcome::Ok(&Value::Int(0))
            && *acquire.argument() != Value::Int(0)
    };
    let positions: Vec<usize> = operations.iter().filter(is_refusal).filter_map(Operation::completed_at).collect();
    for position in positions {
        history.to_mut().set_value(position, &Value::Bool(false));
    }
}
