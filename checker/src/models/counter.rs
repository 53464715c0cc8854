//! A counter with exact reads. `add`, `inc` and `dec` change the value, and `read` returns it.

use super::{Calls, DecodedOp, KnownObject, Model, Specification, Undecodable};
use crate::{Operation, Outcome, Value};

/// The counter's value. An `i128` cannot overflow for any history that fits in memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Counter(pub i128);

/// An operation on a counter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum CounterOp {
    /// Reads the value.
    Read,
    /// Adds an amount, which may be negative.
    Add(i64),
}

impl Model for Counter {
    type Op = CounterOp;
    /// The value returned by a read, or `None` for an add.
    type Ret = Option<i64>;

    fn step(&self, op: &CounterOp, ret: Option<&Option<i64>>) -> Option<Counter> {
        match (op, ret) {
            (CounterOp::Read, Some(Some(sum))) => (i128::from(*sum) == self.0).then_some(*self),
            (CounterOp::Read, _) => Some(*self),
            (CounterOp::Add(amount), _) => Some(Counter(self.0 + i128::from(*amount))),
        }
    }

    fn is_read(op: &CounterOp, _: Option<&Option<i64>>) -> bool {
        *op == CounterOp::Read
    }

    fn legal(&self, _: &CounterOp) -> String {
        self.0.to_string()
    }
}

/// Decodes history operations as counter operations.
#[derive(Clone, Copy, Debug)]
pub struct CounterSpec {
    /// The counter's initial value.
    pub initial: i64,
}

impl Specification for CounterSpec {
    type Model = Counter;

    fn initial(&self) -> Counter {
        Counter(self.initial.into())
    }

    fn decode(&self, operation: &Operation<'_>) -> Result<Option<DecodedOp<Counter>>, Undecodable> {
        let argument = &operation.invocation.value;
        let response = match operation.outcome() {
            Outcome::Ok(response) => Some(response),
            Outcome::Fail | Outcome::Info => None,
        };
        match (operation.f(), response) {
            ("read", None | Some(Value::Nil)) => Ok(None),
            ("read", Some(Value::Int(sum))) => Ok(Some((CounterOp::Read, Some(Some(*sum))))),
            ("read", Some(other)) => Err(Undecodable::wrong_shape(operation, other, "an integer")),
            ("add" | "inc" | "increment" | "dec" | "decrement", response) => {
                let is_decrement = operation.f().starts_with("dec");
                let amount = match argument {
                    Value::Int(amount) => {
                        Some(*amount).and_then(|n| if is_decrement { n.checked_neg() } else { Some(n) })
                    }
                    Value::Nil if operation.f() != "add" => Some(if is_decrement { -1 } else { 1 }),
                    _ => None,
                };
                let amount = amount.ok_or_else(|| Undecodable::wrong_shape(operation, argument, "an integer"))?;
                match response.and_then(Value::as_refused) {
                    // A refused add has no effect.
                    Some(_) => Ok(None),
                    None => Ok(Some((CounterOp::Add(amount), response.map(|_| None)))),
                }
            }
            _ => Err(Undecodable::unknown_operation(operation, "add, inc, dec, read")),
        }
    }

    fn tests(&self, op: &CounterOp, ret: Option<&Option<i64>>) -> bool {
        *op == CounterOp::Read && ret.is_some()
    }

    fn say(&self, op: &CounterOp, ret: Option<&Option<i64>>) -> String {
        match (op, ret) {
            (CounterOp::Read, Some(Some(sum))) => format!("read {sum}"),
            (CounterOp::Read, _) => "read".to_owned(),
            (CounterOp::Add(amount), Some(_)) => format!("add {amount}"),
            (CounterOp::Add(amount), None) => format!("add {amount} (outcome unknown)"),
        }
    }

    fn known_object<'c>(&self, calls: &'c Calls<Counter>) -> Option<KnownObject<'c>> {
        Some(KnownObject::Counter { initial: self.initial, calls })
    }

    /// Only adds of zero can be removed. Any other add affects every later read.
    fn bundles(&self, calls: &Calls<Counter>) -> Vec<Vec<usize>> {
        (0..calls.len()).filter(|&i| calls[i].op == CounterOp::Add(0)).map(|i| vec![i]).collect()
    }
}
