//! A stack with `push` and `pop` operations. A pop returns the most recently pushed value.

use std::sync::Arc;

use super::effect::{Effect, group_by_value, removed_values};
use super::{Call, Calls, DecodedOp, KnownObject, Model, Specification, Undecodable, outcome_note};
use crate::{Operation, Value};

/// The contents of a stack, with the top value last.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Stack(Arc<Vec<Value>>);

/// An operation on a stack.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum StackOp {
    /// Pushes a value.
    Push(Value),
    /// Removes the top value.
    Pop,
}

/// A response from a stack.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum StackRet {
    /// The push succeeded.
    Done,
    /// The pop returned this value.
    Value(Value),
    /// The pop found the stack empty.
    Empty,
}

pub(crate) fn effect_of(call: &Call<StackOp, StackRet>) -> Effect<'_> {
    match (&call.op, &call.ret_value) {
        (StackOp::Push(value), _) => Effect::Insert(value),
        (StackOp::Pop, Some(StackRet::Value(value))) => Effect::Remove(value),
        (StackOp::Pop, Some(StackRet::Empty)) => Effect::Empty,
        (StackOp::Pop, _) => Effect::PendingRemove,
    }
}

impl Stack {
    fn with_modified_values(&self, change: impl FnOnce(&mut Vec<Value>)) -> Stack {
        let mut values = self.0.clone();
        change(Arc::make_mut(&mut values));
        Stack(values)
    }

    fn without_top(&self) -> Stack {
        self.with_modified_values(|values| drop(values.pop()))
    }
}

impl Model for Stack {
    type Op = StackOp;
    type Ret = StackRet;

    fn step(&self, op: &StackOp, ret: Option<&StackRet>) -> Option<Stack> {
        match (op, ret) {
            (StackOp::Push(value), _) => Some(self.with_modified_values(|values| values.push(value.clone()))),
            (StackOp::Pop, Some(StackRet::Empty)) => self.0.is_empty().then(|| self.clone()),
            (StackOp::Pop, Some(StackRet::Value(value))) => (self.0.last() == Some(value)).then(|| self.without_top()),
            (StackOp::Pop, _) => (!self.0.is_empty()).then(|| self.without_top()),
        }
    }

    fn is_read(_: &StackOp, ret: Option<&StackRet>) -> bool {
        ret == Some(&StackRet::Empty)
    }

    fn legal(&self, _: &StackOp) -> String {
        self.0.last().map_or("the stack was empty".to_owned(), Value::to_string)
    }

    fn size_bytes(&self) -> usize {
        size_of::<Self>() + 48 + size_of::<Value>() * self.0.capacity()
    }
}

/// Decodes history operations as operations on a stack that is initially empty.
#[derive(Clone, Copy, Debug, Default)]
pub struct StackSpec;

impl Specification for StackSpec {
    type Model = Stack;

    fn initial(&self) -> Stack {
        Stack::default()
    }

    fn decode(&self, operation: &Operation<'_>) -> Result<Option<DecodedOp<Stack>>, Undecodable> {
        let response = operation.response();
        match operation.f() {
            "push" if operation.is_refused() => Ok(None),
            "push" => {
                let op = StackOp::Push(operation.argument().clone());
                Ok(Some((op, response.map(|_| StackRet::Done))))
            }
            "pop" => {
                let ret = response.map(|response| match response {
                    Value::Nil => StackRet::Empty,
                    value => StackRet::Value(value.clone()),
                });
                Ok(Some((StackOp::Pop, ret)))
            }
            _ => Err(Undecodable::unknown_operation(operation, "push, pop")),
        }
    }

    fn tests(&self, op: &StackOp, ret: Option<&StackRet>) -> bool {
        *op == StackOp::Pop && ret.is_some()
    }

    fn say(&self, op: &StackOp, ret: Option<&StackRet>) -> String {
        match (op, ret) {
            (StackOp::Push(value), _) => format!("push {value}{}", outcome_note(ret)),
            (StackOp::Pop, Some(StackRet::Value(value))) => format!("pop {value}"),
            (StackOp::Pop, Some(_)) => "pop, empty".to_owned(),
            (StackOp::Pop, None) => "pop (outcome unknown)".to_owned(),
        }
    }

    fn known_object<'c>(&self, calls: &'c Calls<Stack>) -> Option<KnownObject<'c>> {
        Some(KnownObject::Stack(calls))
    }

    /// Skips each pending push whose value was never returned. Only a pending pop could have removed that value, and
    /// that pop can be skipped as well.
    fn needless(&self, calls: &Calls<Stack>) -> Vec<bool> {
        let popped_values = removed_values(calls, effect_of);
        let is_skippable = |op: &StackOp| matches!(op, StackOp::Push(value) if !popped_values.contains(value));
        calls.iter().map(|call| call.is_pending() && is_skippable(&call.op)).collect()
    }

    fn bundles(&self, calls: &Calls<Stack>) -> Vec<Vec<usize>> {
        group_by_value(calls, effect_of)
    }
}
