//! A set with `add`, `remove` and `read` operations. A read returns all elements.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Calls, DecodedOp, KnownObject, Model, Specification, Undecodable, outcome_note};
use crate::{Operation, Value};

/// The elements of a set. They are behind an `Arc` because a search holds many similar states.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct GrowSet(pub Arc<BTreeSet<Value>>);

/// An operation on a set.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum SetOp {
    /// Reads all elements.
    Read,
    /// Adds an element.
    Add(Value),
    /// Removes an element if it is present.
    Remove(Value),
}

impl Model for GrowSet {
    type Op = SetOp;
    /// The elements returned by a read. It is `None` for an update, and for an illegal read that contains duplicates.
    type Ret = Option<Arc<BTreeSet<Value>>>;

    fn step(&self, op: &SetOp, ret: Option<&Self::Ret>) -> Option<GrowSet> {
        match (op, ret) {
            (SetOp::Read, Some(elements)) => (elements.as_ref() == Some(&self.0)).then(|| self.clone()),
            (SetOp::Add(element), _) if !self.0.contains(element) => {
                let mut set = self.clone();
                Arc::make_mut(&mut set.0).insert(element.clone());
                Some(set)
            }
            (SetOp::Remove(element), _) if self.0.contains(element) => {
                let mut set = self.clone();
                Arc::make_mut(&mut set.0).remove(element);
                Some(set)
            }
            _ => Some(self.clone()),
        }
    }

    fn is_read(op: &SetOp, _: Option<&Self::Ret>) -> bool {
        *op == SetOp::Read
    }

    fn legal(&self, _: &SetOp) -> String {
        Value::list(self.0.iter().cloned()).to_string()
    }

    fn size_bytes(&self) -> usize {
        size_of::<Self>() + 64 + 2 * size_of::<Value>() * self.0.len()
    }
}

/// Decodes history operations as operations on a set that is initially empty.
#[derive(Clone, Copy, Debug, Default)]
pub struct SetSpec;

impl Specification for SetSpec {
    type Model = GrowSet;

    fn initial(&self) -> GrowSet {
        GrowSet::default()
    }

    fn decode(&self, operation: &Operation<'_>) -> Result<Option<DecodedOp<GrowSet>>, Undecodable> {
        let response = operation.response();
        match (operation.f(), response) {
            ("read", None | Some(Value::Nil)) => Ok(None),
            ("read", Some(Value::List(elements))) => {
                let set: BTreeSet<Value> = elements.iter().cloned().collect();
                let has_no_duplicates = set.len() == elements.len();
                Ok(Some((SetOp::Read, Some(has_no_duplicates.then(|| Arc::new(set))))))
            }
            ("read", Some(other)) => Err(Undecodable::wrong_shape(operation, other, "a set or a list")),
            ("add" | "remove", _) if operation.is_refused() => Ok(None),
            ("add", response) => Ok(Some((SetOp::Add(operation.argument().clone()), response.map(|_| None)))),
            ("remove", response) => Ok(Some((SetOp::Remove(operation.argument().clone()), response.map(|_| None)))),
            _ => Err(Undecodable::unknown_operation(operation, "add, remove, read")),
        }
    }

    fn tests(&self, op: &SetOp, ret: Option<&<GrowSet as Model>::Ret>) -> bool {
        *op == SetOp::Read && ret.is_some()
    }

    fn say(&self, op: &SetOp, ret: Option<&<GrowSet as Model>::Ret>) -> String {
        match (op, ret) {
            (SetOp::Read, Some(Some(elements))) => format!("read {}", Value::list(elements.iter().cloned())),
            (SetOp::Read, Some(None)) => "read with a duplicate element".to_owned(),
            (SetOp::Read, None) => "read".to_owned(),
            (SetOp::Add(element), _) => format!("add {element}{}", outcome_note(ret)),
            (SetOp::Remove(element), _) => format!("remove {element}{}", outcome_note(ret)),
        }
    }

    fn known_object<'c>(&self, calls: &'c Calls<GrowSet>) -> Option<KnownObject<'c>> {
        (!calls.iter().any(|call| matches!(call.op, SetOp::Remove(_)))).then_some(KnownObject::GrowSet(calls))
    }

    /// Skips each pending add whose element was never read.
    fn needless(&self, calls: &Calls<GrowSet>) -> Vec<bool> {
        let read_elements = observed_elements(calls);
        calls.iter().map(|call| call.is_pending() && is_unobserved_add(&call.op, &read_elements)).collect()
    }

    /// Returns the adds whose elements were never read, each as its own group.
    fn bundles(&self, calls: &Calls<GrowSet>) -> Vec<Vec<usize>> {
        let read_elements = observed_elements(calls);
        (0..calls.len()).filter(|&i| is_unobserved_add(&calls[i].op, &read_elements)).map(|i| vec![i]).collect()
    }
}

fn observed_elements(calls: &Calls<GrowSet>) -> BTreeSet<&Value> {
    calls.iter().filter_map(|call| call.ret_value.as_ref()?.as_ref()).flat_map(|elements| elements.iter()).collect()
}

fn is_unobserved_add(op: &SetOp, read_elements: &BTreeSet<&Value>) -> bool {
    matches!(op, SetOp::Add(element) if !read_elements.contains(element))
}
