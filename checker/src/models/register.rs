//! A register that holds one value. It supports read, write, compare-and-set, claim (set if absent) and delete.
//!
//! A refusal that includes the current value ([`Value::refused`]) counts as a read. A compare-and-set, a claim or
//! a create must not be refused while the register has the value that it expects.

mod anomaly;
mod roles;

use std::collections::BTreeMap;
use std::sync::Arc;

use super::link::LinkKind;
use super::{Calls, DecodedOp, Model, RegisterStep, Specification, Undecodable};
use crate::collect_map::CollectMap;
use crate::data::CLEAR_OPERATION;
use crate::finding::Anomaly;
use crate::specification::is_quiet;
use crate::{Evidence, Operation, Value};

/// The register's value, or [`Value::Nil`] if the register is empty.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Register(pub Value);

/// An operation on a register.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum RegisterOp {
    /// Reads the value.
    Read,
    /// Sets the value unconditionally.
    Write(Value),
    /// Sets the register to the second value if it holds the first value.
    Cas(Value, Value),
    /// Sets the value if the register is empty.
    Claim(Value),
    /// Sets the value if the register is empty. Also succeeds if the register already holds this value.
    Create(Value),
    /// Empties the register. The operation is refused if the register is already empty.
    Delete,
}

/// A response from a register.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum RegisterRet {
    /// The operation succeeded.
    Done,
    /// The read returned this value.
    Value(Value),
    /// The operation was refused. Holds the register's current value.
    Refused(Value),
}

impl Model for Register {
    type Op = RegisterOp;
    type Ret = RegisterRet;

    fn step(&self, op: &RegisterOp, ret: Option<&RegisterRet>) -> Option<Register> {
        let precondition_holds = match (op, ret) {
            _ if op.is_bogus_refusal(ret) => false,
            (_, Some(RegisterRet::Value(value) | RegisterRet::Refused(value))) => {
                return (value == &self.0).then(|| self.clone());
            }
            (RegisterOp::Read | RegisterOp::Write(_), _) => true,
            (RegisterOp::Cas(old, _), _) => *old == self.0,
            (RegisterOp::Claim(_), _) => self.0.is_nil(),
            (RegisterOp::Create(new), _) => self.0.is_nil() || self.0 == *new,
            (RegisterOp::Delete, _) => !self.0.is_nil(),
        };
        precondition_holds.then(|| Register(op.written_value().cloned().unwrap_or_else(|| self.0.clone())))
    }

    fn is_read(op: &RegisterOp, ret: Option<&RegisterRet>) -> bool {
        matches!(op, RegisterOp::Read) || matches!(ret, Some(RegisterRet::Refused(_)))
    }

    fn legal(&self, op: &RegisterOp) -> String {
        match op {
            RegisterOp::Read => self.0.to_string(),
            _ => format!("a result consistent with the value {}", self.0),
        }
    }
}

impl RegisterOp {
    /// Returns whether the operation was refused although it found the value that it needs.
    pub(crate) fn is_bogus_refusal(&self, ret: Option<&RegisterRet>) -> bool {
        matches!(ret, Some(RegisterRet::Refused(current)) if self.observed_value(None) == Some(current))
    }

    /// Returns the value that the operation writes if it takes effect.
    pub(crate) fn written_value(&self) -> Option<&Value> {
        match self {
            RegisterOp::Read => None,
            RegisterOp::Write(new) | RegisterOp::Cas(_, new) | RegisterOp::Claim(new) | RegisterOp::Create(new) => {
                Some(new)
            }
            RegisterOp::Delete => Some(&Value::Nil),
        }
    }

    /// Returns the value that the operation stores, unless `ret` is a refusal.
    pub(crate) fn stored_value(&self, ret: Option<&RegisterRet>) -> Option<&Value> {
        self.written_value().filter(|_| !Register::is_read(self, ret))
    }

    /// Returns the previous value of the register, if this operation and its response imply it.
    pub(crate) fn observed_value<'a>(&'a self, ret: Option<&'a RegisterRet>) -> Option<&'a Value> {
        match (self, ret) {
            (_, Some(RegisterRet::Value(value) | RegisterRet::Refused(value))) => Some(value),
            (RegisterOp::Cas(old, _), _) => Some(old),
            (RegisterOp::Claim(_) | RegisterOp::Create(_), _) => Some(&Value::Nil),
            _ => None,
        }
    }

    /// Returns the previous register values under which this operation could have produced `ret`.
    fn expected_values<'a>(&'a self, ret: Option<&'a RegisterRet>) -> impl Iterator<Item = &'a Value> {
        let created_value = match (self, ret) {
            (RegisterOp::Create(new), None | Some(RegisterRet::Done)) => Some(new),
            _ => None,
        };
        self.observed_value(ret).into_iter().chain(created_value)
    }
}

/// The meaning of a read that returns nil.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NilReads {
    /// The register was empty.
    Absent,
    /// The result of the read is unknown, as in Knossos histories.
    Unknown,
}

/// Decodes history operations as register operations.
#[derive(Clone, Debug)]
pub struct RegisterSpec {
    /// The register's initial value.
    pub initial: Value,
    /// The meaning of a read that returns nil.
    pub nil_reads: NilReads,
    /// Whether values are `[key value]` tuples that address independent registers.
    pub tuples: bool,
}

impl RegisterSpec {
    /// Creates a specification for a register that starts with `initial`.
    ///
    /// If `initial` is not nil, the register can only become empty through a delete, so nil reads are treated as
    /// unknown.
    pub fn new(initial: Value) -> RegisterSpec {
        let nil_reads = if initial.is_nil() { NilReads::Absent } else { NilReads::Unknown };
        RegisterSpec { initial, nil_reads, tuples: false }
    }

    /// Returns the value part of a `[key value]` tuple, or `value` itself if the operation does not use tuples.
    fn strip_key_from_tuple<'a>(&self, operation: &Operation<'_>, value: &'a Value) -> Result<&'a Value, Undecodable> {
        if !self.tuples || !operation.key().is_nil() {
            return Ok(value);
        }
        match value.as_list() {
            Some([_, value]) => Ok(value),
            _ => Err(Undecodable::wrong_shape(operation, value, "a tuple [key value]")),
        }
    }
}

const SUPPORTED_OPERATIONS: &str = "read, write, cas, claim, create, delete";

impl Specification for RegisterSpec {
    type Model = Register;

    fn initial(&self) -> Register {
        Register(self.initial.clone())
    }

    fn key<'h>(&self, operation: &Operation<'h>) -> &'h Value {
        let key = operation.key();
        if !self.tuples || !key.is_nil() {
            return key;
        }
        operation.argument().as_list().and_then(<[Value]>::first).unwrap_or(key)
    }

    fn decode(&self, operation: &Operation<'_>) -> Result<Option<DecodedOp<Register>>, Undecodable> {
        let argument = operation.argument();
        let response = operation.response();
        let refusal = response.and_then(Value::as_refused);
        if operation.f() == "read" {
            let Some(response) = response else { return Ok(None) };
            let value = refusal.map_or_else(|| self.strip_key_from_tuple(operation, response), Ok)?;
            let is_result_unknown = value.is_nil() && self.nil_reads == NilReads::Unknown;
            let make_read = || (RegisterOp::Read, Some(RegisterRet::Value(value.clone())));
            return Ok((!is_result_unknown).then(make_read));
        }
        let argument = self.strip_key_from_tuple(operation, argument)?;
        let op = match operation.f() {
            "write" => RegisterOp::Write(argument.clone()),
            "cas" => match argument.as_list() {
                Some([old, new]) => RegisterOp::Cas(old.clone(), new.clone()),
                _ => return Err(Undecodable::wrong_shape(operation, argument, "a pair [old new]")),
            },
            "claim" => RegisterOp::Claim(argument.clone()),
            "create" => RegisterOp::Create(argument.clone()),
            "delete" => RegisterOp::Delete,
            CLEAR_OPERATION => RegisterOp::Write(Value::Nil),
            name if is_quiet(name) => return Ok(None),
            _ => return Err(Undecodable::unknown_operation(operation, SUPPORTED_OPERATIONS)),
        };
        let ret = response.map(|_| refusal.cloned().map_or(RegisterRet::Done, RegisterRet::Refused));
        Ok(Some((op, ret)))
    }

    fn tests(&self, op: &RegisterOp, ret: Option<&RegisterRet>) -> bool {
        ret.is_some() && (op.observed_value(ret).is_some() || *op == RegisterOp::Delete)
    }

    fn classify(&self, operations: &[Operation<'_>], evidence: &Evidence) -> Option<Arc<dyn Anomaly>> {
        Some(Arc::new(roles::classify(self, operations, evidence)?))
    }

    fn say(&self, op: &RegisterOp, ret: Option<&RegisterRet>) -> String {
        let request = match op {
            RegisterOp::Read => "read".to_owned(),
            RegisterOp::Delete | RegisterOp::Write(Value::Nil) => "delete".to_owned(),
            RegisterOp::Write(new) => format!("write {new}"),
            RegisterOp::Cas(old, new) => format!("compare-and-set from {old} to {new}"),
            RegisterOp::Claim(new) => format!("claim {new}"),
            RegisterOp::Create(new) => format!("create {new}"),
        };
        match ret {
            Some(RegisterRet::Done) => request,
            Some(RegisterRet::Value(value)) => format!("{request} {value}"),
            Some(RegisterRet::Refused(current)) => format!("{request}, refused because the value is {current}"),
            None => format!("{request} (outcome unknown)"),
        }
    }

    fn register_step<'a>(&self, op: &'a RegisterOp, ret: Option<&'a RegisterRet>) -> Option<RegisterStep<'a>> {
        if *op == RegisterOp::Delete || op.is_bogus_refusal(ret) {
            return None;
        }
        Some(RegisterStep { from: op.observed_value(ret), to: op.stored_value(ret) })
    }

    fn register_step_of<'h>(&self, operation: &Operation<'h>) -> Option<RegisterStep<'h>> {
        if self.tuples {
            return None;
        }
        let argument = operation.argument();
        match (operation.f(), operation.response(), argument) {
            (_, Some(Value::Map(_)), _) => None,
            ("read", Some(Value::Nil), _) if self.nil_reads == NilReads::Unknown => None,
            ("read", Some(response), _) => Some(RegisterStep { from: Some(response), to: None }),
            ("write", ..) => Some(RegisterStep { from: None, to: Some(argument) }),
            ("cas", _, Value::List(pair)) if pair.len() == 2 => {
                Some(RegisterStep { from: Some(&pair[0]), to: Some(&pair[1]) })
            }
            _ => None,
        }
    }

    fn link_kind(&self) -> Option<LinkKind> {
        (self.initial.is_nil() && self.nil_reads == NilReads::Absent && !self.tuples).then_some(LinkKind::Register)
    }

    fn register_initial(&self) -> Value {
        self.initial.clone()
    }

    /// Skips each pending write, unless its value was observed or expected by a call that is not skipped. Nothing is
    /// skipped if the history has a delete.
    fn needless(&self, calls: &Calls<Register>) -> Vec<bool> {
        let has_deletes = calls.iter().any(|call| call.op == RegisterOp::Delete);
        let mut skippable: Vec<bool> = calls.iter().map(|call| call.is_pending() && !has_deletes).collect();
        let mut needed_values: Vec<&Value> = Vec::new();
        let mut pending_writes_by_value: BTreeMap<&Value, Vec<usize>> = BTreeMap::new();
        for (call_index, call) in calls.iter().enumerate() {
            if !skippable[call_index] {
                needed_values.extend(call.op.expected_values(call.ret_value.as_ref()));
            } else if let Some(value) = call.op.written_value() {
                pending_writes_by_value.entry(value).or_default().push(call_index);
            }
        }
        while let Some(value) = needed_values.pop() {
            for call_index in pending_writes_by_value.remove(value).unwrap_or_default() {
                skippable[call_index] = false;
                needed_values.extend(calls[call_index].op.expected_values(None));
            }
        }
        skippable
    }

    /// Groups the calls that wrote or observed each value. A compare-and-set merges the groups of its two values.
    fn bundles(&self, calls: &Calls<Register>) -> Vec<Vec<usize>> {
        if calls.iter().any(|call| call.op == RegisterOp::Delete) {
            return Vec::new();
        }
        let mut value_groups = UnionFind::default();
        for call in calls {
            let ret = call.ret_value.as_ref();
            if let (Some(from), Some(to)) = (call.op.observed_value(ret), call.op.stored_value(ret)) {
                value_groups.union(from, to);
            }
        }
        let groups = calls.iter().enumerate().filter_map(|(call_index, call)| {
            let value = call.op.observed_value(call.ret_value.as_ref()).or(call.op.written_value())?;
            Some((value_groups.find_root(value), call_index))
        });
        groups.collect_groups().into_values().collect()
    }
}

/// A union-find structure over values.
#[derive(Default)]
struct UnionFind<'v> {
    ids: BTreeMap<&'v Value, usize>,
    parents: Vec<usize>,
}

impl<'v> UnionFind<'v> {
    fn find_root(&mut self, value: &'v Value) -> usize {
        let next_id = self.parents.len();
        let mut id = *self.ids.entry(value).or_insert(next_id);
        if id == next_id {
            self.parents.push(next_id);
        }
        while self.parents[id] != id {
            self.parents[id] = self.parents[self.parents[id]];
            id = self.parents[id];
        }
        id
    }

    fn union(&mut self, a: &'v Value, b: &'v Value) {
        let (a, b) = (self.find_root(a), self.find_root(b));
        self.parents[a.max(b)] = a.min(b);
    }
}
