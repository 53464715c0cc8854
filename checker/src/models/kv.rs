//! A key-value store with `get`, `put` and `append` on strings. Each key is checked separately and is initially the
//! empty string by default.

use std::sync::Arc;

use super::{Calls, DecodedOp, Model, Specification, Undecodable, outcome_note};
use crate::{Operation, Value};

/// The string stored under one key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Entry(pub Arc<str>);

/// An operation on one key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum KvOp {
    /// Reads the string.
    Get,
    /// Replaces the string.
    Put(Arc<str>),
    /// Appends to the string.
    Append(Arc<str>),
}

impl Model for Entry {
    type Op = KvOp;
    /// The string returned by a get, or `None` for other operations.
    type Ret = Option<Arc<str>>;

    fn step(&self, op: &KvOp, ret: Option<&Self::Ret>) -> Option<Entry> {
        match (op, ret) {
            (KvOp::Get, Some(Some(text))) => (*text == self.0).then(|| self.clone()),
            (KvOp::Get, _) => Some(self.clone()),
            (KvOp::Put(text), _) => Some(Entry(text.clone())),
            (KvOp::Append(text), _) => Some(Entry(format!("{}{text}", self.0).into())),
        }
    }

    fn is_read(op: &KvOp, _: Option<&Self::Ret>) -> bool {
        *op == KvOp::Get
    }

    fn legal(&self, _: &KvOp) -> String {
        format!("{:?}", self.0)
    }

    fn size_bytes(&self) -> usize {
        size_of::<Self>() + 16 + self.0.len()
    }
}

/// Decodes history operations as key-value operations.
#[derive(Clone, Debug, Default)]
pub struct KvSpec {
    /// The initial value of every key.
    pub initial: Arc<str>,
}

impl Specification for KvSpec {
    type Model = Entry;

    fn initial(&self) -> Entry {
        Entry(self.initial.clone())
    }

    fn decode(&self, operation: &Operation<'_>) -> Result<Option<DecodedOp<Entry>>, Undecodable> {
        let expect_text = |value: &Value| match value {
            Value::Text(string) => Ok(string.clone()),
            other => Err(Undecodable::wrong_shape(operation, other, "a string")),
        };
        let argument = operation.argument();
        let response = operation.response();
        match (operation.f(), response) {
            ("get", None) => Ok(None),
            ("get", Some(response)) => Ok(Some((KvOp::Get, Some(Some(expect_text(response)?))))),
            ("put", response) => Ok(Some((KvOp::Put(expect_text(argument)?), response.map(|_| None)))),
            ("append", response) => Ok(Some((KvOp::Append(expect_text(argument)?), response.map(|_| None)))),
            _ => Err(Undecodable::unknown_operation(operation, "get, put, append")),
        }
    }

    fn tests(&self, op: &KvOp, ret: Option<&<Entry as Model>::Ret>) -> bool {
        *op == KvOp::Get && ret.is_some()
    }

    fn say(&self, op: &KvOp, ret: Option<&<Entry as Model>::Ret>) -> String {
        match (op, ret) {
            (KvOp::Get, Some(Some(text))) => format!("get {text:?}"),
            (KvOp::Get, _) => "get".to_owned(),
            (KvOp::Put(text), _) => format!("put {text:?}{}", outcome_note(ret)),
            (KvOp::Append(text), _) => format!("append {text:?}{}", outcome_note(ret)),
        }
    }

    /// Skips each pending get, and each pending put or append whose text does not appear in any result.
    fn needless(&self, calls: &Calls<Entry>) -> Vec<bool> {
        let was_read = |text: &Arc<str>| {
            calls.iter().any(|call| matches!(&call.ret_value, Some(Some(result)) if result.contains(&**text)))
        };
        let is_unobserved = |op: &KvOp| match op {
            KvOp::Append(text) | KvOp::Put(text) => !text.is_empty() && !was_read(text),
            KvOp::Get => true,
        };
        calls.iter().map(|call| call.is_pending() && is_unobserved(&call.op)).collect()
    }
}
