//! A set of named registers. A `txn` operation applies a list of reads and writes atomically.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{DecodedOp, Model, Specification, Undecodable};
use crate::{Operation, Outcome, Value};

/// The value of each register.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Registers(pub Arc<BTreeMap<Value, Value>>);

/// One read or write within a transaction.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum MicroOp {
    /// Reads a register. Holds the key and, if known, the value that was read.
    Read(Value, Option<Value>),
    /// Writes a register. Holds the key and the new value.
    Write(Value, Value),
}

impl Model for Registers {
    /// The requested reads and writes, without read results.
    type Op = Arc<[MicroOp]>;
    /// The same reads and writes, with the read results filled in.
    type Ret = Arc<[MicroOp]>;

    fn step(&self, op: &Self::Op, ret: Option<&Self::Ret>) -> Option<Registers> {
        let mut values = self.0.clone();
        for micro_op in ret.unwrap_or(op).iter() {
            match micro_op {
                MicroOp::Read(key, Some(value)) if values.get(key).unwrap_or(&Value::Nil) != value => return None,
                MicroOp::Read(..) => {}
                MicroOp::Write(key, value) => {
                    if values.get(key) != Some(value) {
                        Arc::make_mut(&mut values).insert(key.clone(), value.clone());
                    }
                }
            }
        }
        Some(Registers(values))
    }

    fn is_read(op: &Self::Op, _: Option<&Self::Ret>) -> bool {
        op.iter().all(|micro_op| matches!(micro_op, MicroOp::Read(..)))
    }

    fn legal(&self, op: &Self::Op) -> String {
        let reads = op.iter().filter_map(|micro_op| match micro_op {
            MicroOp::Read(key, _) => Some((key.clone(), self.0.get(key).cloned().unwrap_or_default())),
            MicroOp::Write(..) => None,
        });
        Value::map(reads).to_string()
    }

    fn size_bytes(&self) -> usize {
        size_of::<Self>() + 64 + 4 * size_of::<Value>() * self.0.len()
    }
}

/// Decodes history operations as multi-register transactions. As in Knossos histories, a nil read means that the result
/// is unknown.
#[derive(Clone, Debug, Default)]
pub struct MultiRegisterSpec {
    /// The initial value of each register.
    pub initial: BTreeMap<Value, Value>,
}

fn parse_micro_ops(operation: &Operation<'_>, value: &Value) -> Result<Arc<[MicroOp]>, Undecodable> {
    let shape_error =
        || Undecodable::wrong_shape(operation, value, "a list of [\"read\" key value] and [\"write\" key value]");
    let parse_micro_op = |item: &Value| -> Option<MicroOp> {
        match item.as_list()? {
            [f, key, rest @ ..] if rest.len() < 2 => {
                let value = rest.first();
                match f.as_text()? {
                    "read" | "r" => Some(MicroOp::Read(key.clone(), value.filter(|value| !value.is_nil()).cloned())),
                    "write" | "w" => Some(MicroOp::Write(key.clone(), value?.clone())),
                    _ => None,
                }
            }
            _ => None,
        }
    };
    value.as_list().ok_or_else(shape_error)?.iter().map(|item| parse_micro_op(item).ok_or_else(shape_error)).collect()
}

impl Specification for MultiRegisterSpec {
    type Model = Registers;

    fn initial(&self) -> Registers {
        Registers(Arc::new(self.initial.clone()))
    }

    fn decode(&self, operation: &Operation<'_>) -> Result<Option<DecodedOp<Registers>>, Undecodable> {
        if operation.f() != "txn" {
            return Err(Undecodable::unknown_operation(operation, "txn"));
        }
        let op = parse_micro_ops(operation, operation.argument())?;
        match operation.outcome() {
            Outcome::Ok(response) => Ok(Some((op, Some(parse_micro_ops(operation, response)?)))),
            Outcome::Fail | Outcome::Info if Registers::is_read(&op, None) => Ok(None),
            Outcome::Fail | Outcome::Info => Ok(Some((op, None))),
        }
    }

    fn tests(&self, _: &Arc<[MicroOp]>, ret: Option<&Arc<[MicroOp]>>) -> bool {
        ret.is_some_and(|ret| ret.iter().any(|micro_op| matches!(micro_op, MicroOp::Read(_, Some(_)))))
    }

    fn say(&self, op: &Arc<[MicroOp]>, ret: Option<&Arc<[MicroOp]>>) -> String {
        let description = ret.unwrap_or(op).iter().map(|micro_op| match micro_op {
            MicroOp::Read(key, Some(value)) => format!("read {key} {value}"),
            MicroOp::Read(key, None) => format!("read {key}"),
            MicroOp::Write(key, value) => format!("write {key} {value}"),
        });
        let description = description.collect::<Vec<_>>().join(", ");
        if ret.is_some() { format!("({description})") } else { format!("({description}; outcome unknown)") }
    }
}
