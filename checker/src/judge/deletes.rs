//! Decides whether a successful `delete` of a register implies that the key existed.
//!
//! Most stores acknowledge the deletion of an absent key, so a delete is unconditional by default. A delete requires
//! the key to exist only if the history shows this behavior: either the delete returned `true` or a positive count, or
//! the store refused another delete because the key was absent.

use std::borrow::Cow;

use crate::data::CLEAR_OPERATION;
use crate::{Event, History, Kind, Operation, Value};

/// Renames every unconditional `delete` to [`CLEAR_OPERATION`].
pub(super) fn rename_unconditional_deletes(history: Cow<'_, History>) -> Cow<'_, History> {
    let is_delete = |event: Event<'_>| event.f == "delete" && event.is_client();
    let reports_absence =
        |event: Event<'_>| is_delete(event) && event.kind == Kind::Ok && event.value.as_refused() == Some(&Value::Nil);
    if !history.operation_names().any(|name| name == "delete") || history.events().any(reports_absence) {
        return history;
    }
    let Ok(operations) = history.operations() else { return history };
    let unconditional_positions: Vec<usize> = operations
        .iter()
        .filter(|operation| operation.f() == "delete")
        .filter(|operation| !reports_key_existed(operation))
        .flat_map(Operation::positions)
        .collect();
    let mut history = history.into_owned();
    for position in unconditional_positions {
        history.set_f(position, CLEAR_OPERATION);
    }
    Cow::Owned(history)
}

/// Returns whether the completion of a delete reports that the key existed. An echo of the argument reports nothing.
fn reports_key_existed(delete: &Operation<'_>) -> bool {
    delete.response().is_some_and(|response| {
        response != delete.argument() && matches!(response, Value::Bool(true) | Value::Int(1..))
    })
}
