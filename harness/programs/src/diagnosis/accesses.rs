//! Converts a history of register, set, counter, list or queue operations into plain reads and writes.

use std::collections::BTreeMap;

use netsplit_checker::{Operation, Value};

/// A read or write of a single object. A transaction consists of several accesses.
pub(super) struct Access<'h> {
    pub(super) operation: Operation<'h>,
    pub(super) key: &'h Value,
    /// The value that was written or read. `None` for an increment, and for a read that did not succeed.
    pub(super) value: Option<&'h Value>,
}

impl Access<'_> {
    pub(super) fn is_ok(&self) -> bool {
        self.operation.is_ok()
    }

    pub(super) fn node(&self) -> &str {
        self.operation.node()
    }
}

/// The writes and reads of a history, each in invocation order.
#[derive(Default)]
pub(super) struct Accesses<'h> {
    pub(super) writes: Vec<Access<'h>>,
    pub(super) reads: Vec<Access<'h>>,
}

impl<'h> Accesses<'h> {
    pub(super) fn from_operations(operations: &[Operation<'h>]) -> Accesses<'h> {
        let mut accesses = Accesses::default();
        let mut new_links = Vec::new();
        for &operation in operations {
            let (key, request) = (operation.key(), operation.argument());
            let response = operation.response();
            let access = |key, value| Access { operation, key, value };
            match operation.f() {
                "write" | "cas" | "add" | "enqueue" => accesses.writes.push(access(key, list_items(request).last())),
                "create" | "claim" => new_links.push(access(key, Some(request))),
                "increment" => accesses.writes.push(access(key, None)),
                "read" | "dequeue" | "drain" => accesses.reads.push(access(key, response)),
                "txn" => {
                    for micro_op in list_items(response.unwrap_or(request)) {
                        let [op_name, key, value] = list_items(micro_op) else { continue };
                        let target_list =
                            if op_name.as_text() == Some("r") { &mut accesses.reads } else { &mut accesses.writes };
                        target_list.push(access(key, Some(value)));
                    }
                }
                _ => {}
            }
        }
        // The initial target of a link would hide that no update has any effect.
        if accesses.writes.is_empty() {
            accesses.writes = new_links;
        }
        accesses
    }

    /// Returns pairs of a write and a read that observed it. A counter value above 0 counts as observing an increment.
    pub(super) fn observed_writes(&self) -> impl Iterator<Item = (&Access<'h>, &Access<'h>)> {
        let writes: BTreeMap<_, _> = self.writes.iter().map(|write| ((write.key, write.value), write)).collect();
        let read_items = self
            .reads
            .iter()
            .flat_map(|read| read.value.into_iter().flat_map(list_items).map(move |item| (read, item)));
        read_items.filter_map(move |(read, item)| {
            let find_increment = || writes.get(&(read.key, None)).filter(|_| item.as_int() > Some(0));
            Some((*writes.get(&(read.key, Some(item))).or_else(find_increment)?, read))
        })
    }

    /// Returns whether `read` observed a counter value higher than the number of increments sent to its own node before
    /// the read completed.
    pub(super) fn includes_remote_increments(&self, read: &Access<'_>) -> bool {
        let increments = || self.writes.iter().filter(|write| write.value.is_none() && write.key == read.key);
        let count = read.value.and_then(Value::as_int).and_then(|count| usize::try_from(count).ok());
        let is_local = |write: &&Access<'_>| {
            write.node() == read.node() && Some(write.operation.invoked_at()) < read.operation.completed_at()
        };
        increments().next().is_some() && count > Some(increments().filter(is_local).count())
    }
}

/// Returns the elements of a list. Any other value is treated as a list with a single element.
pub(super) fn list_items(value: &Value) -> &[Value] {
    value.as_list().unwrap_or(std::slice::from_ref(value))
}
