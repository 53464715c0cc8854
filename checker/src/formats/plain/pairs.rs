//! Checks that every client event either starts an operation or completes its process's open operation, with nothing
//! that would need a warning.

use crate::history::compact::{CellStore, CompactHistory, EncodedEvent, NIL};
use crate::history::{NO_POSITION, OpenOperations};
use crate::{Kind, Value};

/// A sentinel for a process whose last operation ended in `info`. Any later event with that process number belongs to a
/// different client.
const RETIRED: u32 = NO_POSITION - 1;

/// Pairs the next event with `open_operations` before it is pushed. Returns `None` if the event is inconsistent with
/// the earlier events.
pub(super) fn record_event(
    open_operations: &mut OpenOperations,
    event: &mut EncodedEvent,
    history: &mut CompactHistory,
) -> Option<()> {
    let slot = open_operations.slot(event.process.into());
    if event.kind == Kind::Invoke {
        if *slot != NO_POSITION {
            return None;
        }
        *slot = u32::try_from(history.len()).ok().filter(|position| *position < RETIRED)?;
        return is_plain_invocation(event, &history.cells).then_some(());
    }
    if *slot >= RETIRED {
        return None;
    }
    let invoked_at = std::mem::replace(slot, if event.kind == Kind::Info { RETIRED } else { NO_POSITION }) as usize;
    let argument = history.value(invoked_at);
    event.value = history.cells.dedup_with(argument, event.value);
    let matches_invocation = history.op_name_id(invoked_at) == event.op_name_id
        && (event.key == NIL || event.key == history.key(invoked_at));
    // A write must complete with the value that it was invoked with. Anything else needs the general reader to
    // interpret it.
    let has_new_value = event.kind == Kind::Ok && event.value != NIL && event.value != argument;
    let is_read = **history.cells.text_by_id(event.op_name_id) == *"read";
    let is_plain = is_read || !has_new_value || history.cells.decode(event.value).as_refused().is_some();
    (matches_invocation && is_plain).then_some(())
}

/// Returns whether the invocation is a read without an argument, or a write whose value does not look like transaction
/// steps.
fn is_plain_invocation(event: &EncodedEvent, cells: &CellStore) -> bool {
    match &**cells.text_by_id(event.op_name_id) {
        "read" => event.value == NIL,
        "write" | "add" | "cas" if CellStore::is_inline(event.value) => true,
        "write" | "add" | "cas" => match cells.decode(event.value) {
            Value::List(items) => items.first().is_none_or(|first| first.as_list().is_none()),
            _ => true,
        },
        _ => false,
    }
}
