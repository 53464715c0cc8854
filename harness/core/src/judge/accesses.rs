//! A history of registers, sets, counters, lists or queues as plain writes and reads.

use std::collections::BTreeMap;

use netsplit_checker::{Operation, Outcome, Value};

/// A write or a read of one object; a transaction has several.
pub(super) struct Access<'h> {
    pub(super) operation: Operation<'h>,
    pub(super) key: &'h Value,
    /// What is written or was read; `None` for an increment, and for a read without an answer.
    pub(super) value: Option<&'h Value>,
}

impl Access<'_> {
    pub(super) fn is_ok(&self) -> bool {
        matches!(self.operation.outcome(), Outcome::Ok(_))
    }

    pub(super) fn node(&self) -> &str {
        self.operation.invocation.node.as_deref().unwrap_or_default()
    }
}

/// Each in the order of their invocations.
#[derive(Default)]
pub(super) struct Accesses<'h> {
    pub(super) writes: Vec<Access<'h>>,
    pub(super) reads: Vec<Access<'h>>,
}

impl<'h> Accesses<'h> {
    pub(super) fn from_operations(operations: &[Operation<'h>]) -> Accesses<'h> {
        let mut accesses = Accesses::default();
        for &operation in operations {
            let (key, request) = (&operation.invocation.key, &operation.invocation.value);
            let response = if let Outcome::Ok(value) = operation.outcome() { Some(value) } else { None };
            let access = |key, value| Access { operation, key, value };
            match operation.f() {
                "write" | "cas" | "add" | "enqueue" => accesses.writes.push(access(key, items(request).last())),
                "increment" => accesses.writes.push(access(key, None)),
                "read" | "dequeue" | "drain" => accesses.reads.push(access(key, response)),
                "txn" => {
                    for micro_op in items(response.unwrap_or(request)) {
                        let [f, key, value] = items(micro_op) else { continue };
                        let list = if f.as_text() == Some("r") { &mut accesses.reads } else { &mut accesses.writes };
                        list.push(access(key, Some(value)));
                    }
                }
                _ => {}
            }
        }
        accesses
    }

    /// Writes, each with a read that shows it. A count above 0 shows some increment.
    pub(super) fn observed_writes(&self) -> impl Iterator<Item = (&Access<'h>, &Access<'h>)> {
        let writes: BTreeMap<_, _> = self.writes.iter().map(|write| ((write.key, write.value), write)).collect();
        let read_items = self
            .reads
            .iter()
            .flat_map(|read_items| read_items.value.into_iter().flat_map(items).map(move |item| (read_items, item)));
        read_items.filter_map(move |(read_items, item)| {
            let increment = || writes.get(&(read_items.key, None)).filter(|_| item.as_int() > Some(0));
            Some((*writes.get(&(read_items.key, Some(item))).or_else(increment)?, read_items))
        })
    }

    /// Whether a read shows a higher count than the increments that were asked of its own node until then.
    pub(super) fn includes_remote_increments(&self, read: &Access<'_>) -> bool {
        let increments = || self.writes.iter().filter(|write| write.value.is_none() && write.key == read.key);
        let count = read.value.and_then(Value::as_int).and_then(|count| usize::try_from(count).ok());
        let is_local = |write: &&Access<'_>| {
            write.node() == read.node() && Some(write.operation.invoked_at) < read.operation.completed_at
        };
        increments().next().is_some() && count > Some(increments().filter(is_local).count())
    }
}

fn items(value: &Value) -> &[Value] {
    value.as_list().unwrap_or(std::slice::from_ref(value))
}
