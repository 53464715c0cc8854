//! A queue with `enqueue` and `dequeue` operations. A dequeue returns the oldest value, or any value if the queue is
//! unordered.

use std::sync::Arc;

use super::effect::{Effect, group_by_value, removed_values};
use super::{Call, Calls, DecodedOp, KnownObject, Model, Specification, Undecodable, outcome_note};
use crate::{Operation, Value};

/// The contents of a queue. Values are stored oldest first, or sorted if the queue is unordered.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Queue {
    values: Arc<Vec<Value>>,
    ordered: bool,
}

/// An operation on a queue.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum QueueOp {
    /// Adds a value.
    Enqueue(Value),
    /// Removes a value.
    Dequeue,
}

/// A response from a queue.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum QueueRet {
    /// The enqueue succeeded.
    Done,
    /// The dequeue returned this value.
    Value(Value),
    /// The dequeue found the queue empty.
    Empty,
}

pub(crate) fn effect_of(call: &Call<QueueOp, QueueRet>) -> Effect<'_> {
    match (&call.op, &call.ret_value) {
        (QueueOp::Enqueue(value), _) => Effect::Insert(value),
        (QueueOp::Dequeue, Some(QueueRet::Value(value))) => Effect::Remove(value),
        (QueueOp::Dequeue, Some(QueueRet::Empty)) => Effect::Empty,
        (QueueOp::Dequeue, _) => Effect::PendingRemove,
    }
}

impl Queue {
    fn with_modified_values(&self, change: impl FnOnce(&mut Vec<Value>)) -> Queue {
        let mut values = self.values.clone();
        change(Arc::make_mut(&mut values));
        Queue { values, ordered: self.ordered }
    }
}

impl Model for Queue {
    type Op = QueueOp;
    type Ret = QueueRet;

    fn step(&self, op: &QueueOp, ret: Option<&QueueRet>) -> Option<Queue> {
        match (op, ret) {
            (QueueOp::Enqueue(value), _) => Some(self.with_modified_values(|values| {
                let index = if self.ordered { values.len() } else { values.partition_point(|other| other < value) };
                values.insert(index, value.clone());
            })),
            (QueueOp::Dequeue, Some(QueueRet::Empty)) => self.values.is_empty().then(|| self.clone()),
            (QueueOp::Dequeue, Some(QueueRet::Value(value))) => {
                let index = if self.ordered {
                    (self.values.first() == Some(value)).then_some(0)
                } else {
                    self.values.binary_search(value).ok()
                }?;
                Some(self.with_modified_values(|values| drop(values.remove(index))))
            }
            // A pending dequeue on an unordered queue may have removed any value. The choice only matters to a later
            // empty dequeue, which requires all values to be gone, so removing the first value is sufficient.
            (QueueOp::Dequeue, _) => {
                (!self.values.is_empty()).then(|| self.with_modified_values(|values| drop(values.remove(0))))
            }
        }
    }

    fn is_read(_: &QueueOp, ret: Option<&QueueRet>) -> bool {
        ret == Some(&QueueRet::Empty)
    }

    fn legal(&self, op: &QueueOp) -> String {
        match (op, self.values.first()) {
            (QueueOp::Dequeue, None) => "the queue was empty".to_owned(),
            (QueueOp::Dequeue, Some(first)) if self.ordered => first.to_string(),
            _ => format!("one of {}", Value::list(self.values.iter().cloned())),
        }
    }

    fn size_bytes(&self) -> usize {
        size_of::<Self>() + 48 + size_of::<Value>() * self.values.capacity()
    }
}

/// Decodes history operations as operations on a queue that is initially empty.
#[derive(Clone, Copy, Debug)]
pub struct QueueSpec {
    /// Whether the queue is first in, first out. If not, a dequeue may return any value in the queue.
    pub ordered: bool,
}

impl Specification for QueueSpec {
    type Model = Queue;

    fn initial(&self) -> Queue {
        Queue { values: Arc::default(), ordered: self.ordered }
    }

    fn decode(&self, operation: &Operation<'_>) -> Result<Option<DecodedOp<Queue>>, Undecodable> {
        let response = operation.response();
        match operation.f() {
            "enqueue" if operation.is_refused() => Ok(None),
            "enqueue" => {
                let op = QueueOp::Enqueue(operation.argument().clone());
                Ok(Some((op, response.map(|_| QueueRet::Done))))
            }
            "dequeue" => {
                let ret = response.map(|response| match response {
                    Value::Nil => QueueRet::Empty,
                    value => QueueRet::Value(value.clone()),
                });
                Ok(Some((QueueOp::Dequeue, ret)))
            }
            _ => Err(Undecodable::unknown_operation(operation, "enqueue, dequeue")),
        }
    }

    fn tests(&self, op: &QueueOp, ret: Option<&QueueRet>) -> bool {
        *op == QueueOp::Dequeue && ret.is_some()
    }

    fn say(&self, op: &QueueOp, ret: Option<&QueueRet>) -> String {
        match (op, ret) {
            (QueueOp::Enqueue(value), _) => format!("enqueue {value}{}", outcome_note(ret)),
            (QueueOp::Dequeue, Some(QueueRet::Value(value))) => format!("dequeue {value}"),
            (QueueOp::Dequeue, Some(_)) => "dequeue, empty".to_owned(),
            (QueueOp::Dequeue, None) => "dequeue (outcome unknown)".to_owned(),
        }
    }

    fn known_object<'c>(&self, calls: &'c Calls<Queue>) -> Option<KnownObject<'c>> {
        Some(KnownObject::Queue { ordered: self.ordered, calls })
    }

    /// Skips each pending enqueue whose value was never dequeued. Also skips all pending dequeues if the queue is
    /// unordered and was never found empty.
    fn needless(&self, calls: &Calls<Queue>) -> Vec<bool> {
        let was_found_empty = calls.iter().any(|call| call.ret_value == Some(QueueRet::Empty));
        let dequeued_values = removed_values(calls, effect_of);
        let is_skippable = |op: &QueueOp| match op {
            QueueOp::Enqueue(value) => !dequeued_values.contains(value),
            QueueOp::Dequeue => !self.ordered && !was_found_empty,
        };
        calls.iter().map(|call| call.is_pending() && is_skippable(&call.op)).collect()
    }

    fn bundles(&self, calls: &Calls<Queue>) -> Vec<Vec<usize>> {
        group_by_value(calls, effect_of)
    }
}
