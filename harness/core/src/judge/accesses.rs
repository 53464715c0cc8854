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
    pub(super) fn of(operations: &[Operation<'h>]) -> Accesses<'h> {
        let mut all = Accesses::default();
        for &operation in operations {
            let (key, asked) = (&operation.invocation.key, &operation.invocation.value);
            let answer = if let Outcome::Ok(value) = operation.outcome() { Some(value) } else { None };
            let access = |key, value| Access { operation, key, value };
            match operation.f() {
                "write" | "cas" | "add" | "enqueue" => all.writes.push(access(key, items(asked).last())),
                "increment" => all.writes.push(access(key, None)),
                "read" | "dequeue" | "drain" => all.reads.push(access(key, answer)),
                "txn" => {
                    for step in items(answer.unwrap_or(asked)) {
                        let [f, key, value] = items(step) else { continue };
                        let kind = if f.as_text() == Some("r") { &mut all.reads } else { &mut all.writes };
                        kind.push(access(key, Some(value)));
                    }
                }
                _ => {}
            }
        }
        all
    }

    /// Writes, each with a read that shows it. A count above 0 shows some increment.
    pub(super) fn shown(&self) -> impl Iterator<Item = (&Access<'h>, &Access<'h>)> {
        let writes: BTreeMap<_, _> = self.writes.iter().map(|write| ((write.key, write.value), write)).collect();
        let read =
            self.reads.iter().flat_map(|read| read.value.into_iter().flat_map(items).map(move |item| (read, item)));
        read.filter_map(move |(read, item)| {
            let increment = || writes.get(&(read.key, None)).filter(|_| item.as_int() > Some(0));
            Some((*writes.get(&(read.key, Some(item))).or_else(increment)?, read))
        })
    }

    /// Whether a read shows a higher count than the increments that were asked of its own node until then.
    pub(super) fn counts_others(&self, read: &Access<'_>) -> bool {
        let increments = || self.writes.iter().filter(|write| write.value.is_none() && write.key == read.key);
        let count = read.value.and_then(Value::as_int).and_then(|count| usize::try_from(count).ok());
        let is_own = |write: &&Access<'_>| {
            write.node() == read.node() && Some(write.operation.invoked_at) < read.operation.completed_at
        };
        increments().next().is_some() && count > Some(increments().filter(is_own).count())
    }
}

fn items(value: &Value) -> &[Value] {
    value.as_list().unwrap_or(std::slice::from_ref(value))
}
