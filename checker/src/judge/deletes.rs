//! Decides whether a successful `delete` of a register implies that the key existed.
//!
//! Most stores acknowledge the deletion of an absent key, so a delete is unconditional by default. It requires a value
//! only if the history records that: the delete returned `true` or a positive count, or the store refused another
//! delete because the key was absent.

use std::borrow::Cow;
use std::sync::Arc;

use crate::models::register::CLEAR;
use crate::{Event, History, Kind, Value};

/// Renames every unconditional `delete` to [`CLEAR`].
pub(super) fn resolve(history: Cow<'_, History>) -> Cow<'_, History> {
    let is_delete = |event: &Event| &*event.f == "delete" && event.client().is_some();
    let reports_absence =
        |event: &Event| is_delete(event) && event.kind == Kind::Ok && event.value.as_refused() == Some(&Value::Nil);
    if !history.events.iter().any(is_delete) || history.events.iter().any(reports_absence) {
        return history;
    }
    let Ok(operations) = history.operations() else { return history };
    let unconditional: Vec<usize> = operations
        .iter()
        .filter(|operation| operation.f() == "delete")
        .filter(|operation| !operation.completion.is_some_and(|end| found_a_value(operation.invocation, end)))
        .flat_map(|operation| [Some(operation.invoked_at), operation.completed_at])
        .flatten()
        .collect();
    let (mut history, clear) = (history.into_owned(), Arc::<str>::from(CLEAR));
    for position in unconditional {
        history.events[position].f = clear.clone();
    }
    Cow::Owned(history)
}

/// Returns whether the completion of a delete reports that the key existed. An echo of the argument reports nothing.
fn found_a_value(invocation: &Event, completion: &Event) -> bool {
    completion.kind == Kind::Ok
        && completion.value != invocation.value
        && matches!(completion.value, Value::Bool(true) | Value::Int(1..))
}
