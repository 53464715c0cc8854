//! Whether every event of a client begins an operation or ends its own, in a way that needs no remark.

use crate::history::compact::{CellStore, CompactHistory, EncodedEvent, NIL};
use crate::history::{NO_POSITION, OpenOperations};
use crate::{Kind, Value};

/// In place of an open operation: the process ended in `info`, and whoever goes on under its number is somebody else.
const RETIRED: u32 = NO_POSITION - 1;

/// The operations that are open.
#[derive(Default)]
pub(super) struct OperationPairer {
    open: OpenOperations,
}

impl OperationPairer {
    /// Notes the next event, which is to be pushed; none if it does not fit those before it.
    pub(super) fn add(&mut self, event: &mut EncodedEvent, history: &mut CompactHistory) -> Option<()> {
        let slot = self.open.slot(event.process.into());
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
        let matches_invocation =
            history.f(invoked_at) == event.f && (event.key == NIL || event.key == history.key(invoked_at));
        // what an operation was given is what it is answered with, or `read` asks what that means
        let has_new_value = event.kind == Kind::Ok && event.value != NIL && event.value != argument;
        let is_read = **history.cells.text_by_id(event.f) == *"read";
        let is_plain = is_read || !has_new_value || history.cells.value(event.value).as_refused().is_some();
        (matches_invocation && is_plain).then_some(())
    }
}

/// Whether reads are asked with nothing, and nothing looks like the steps of a transaction.
fn is_plain_invocation(event: &EncodedEvent, cells: &CellStore) -> bool {
    match &**cells.text_by_id(event.f) {
        "read" => event.value == NIL,
        "write" | "add" | "cas" if CellStore::is_inline(event.value) => true,
        "write" | "add" | "cas" => match cells.value(event.value) {
            Value::List(items) => items.first().is_none_or(|first| first.as_list().is_none()),
            _ => true,
        },
        _ => false,
    }
}
