//! A counter with exact reads. `add`, `inc` and `dec` change the value, and `read` returns it.

use super::{Calls, DecodedOp, KnownObject, Model, Specification, Undecodable};
use crate::data::update_amount;
use crate::{Operation, Value};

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
    /// The value that a read returned or that an add produced, or `None` if the response to an add does not show it.
    type Ret = Option<i64>;

    fn step(&self, op: &CounterOp, ret: Option<&Option<i64>>) -> Option<Counter> {
        let next = match op {
            CounterOp::Read => *self,
            CounterOp::Add(amount) => Counter(self.0 + i128::from(*amount)),
        };
        ret.copied().flatten().is_none_or(|sum| i128::from(sum) == next.0).then_some(next)
    }

    fn is_read(op: &CounterOp, _: Option<&Option<i64>>) -> bool {
        *op == CounterOp::Read
    }

    fn legal(&self, op: &CounterOp) -> String {
        self.step(op, None).unwrap_or(*self).0.to_string()
    }
}

const NEW_VALUE_FIELD: &str = "new-value";

/// Creates the response to an update that left the counter at `value`. A bare number could be the update's amount.
pub(crate) fn new_value_response(value: i64) -> Value {
    Value::map([(Value::text(NEW_VALUE_FIELD), Value::Int(value))])
}

/// Returns the value in a [`new_value_response`].
pub(crate) fn as_new_value(response: &Value) -> Option<i64> {
    let (name, value) = response.as_map()?.first_key_value()?;
    value.as_int().filter(|_| name.as_text() == Some(NEW_VALUE_FIELD))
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
        let argument = operation.argument();
        let response = operation.response();
        match (operation.f(), response) {
            ("read", None | Some(Value::Nil)) => Ok(None),
            ("read", Some(Value::Int(sum))) => Ok(Some((CounterOp::Read, Some(Some(*sum))))),
            ("read", Some(other)) => Err(Undecodable::wrong_shape(operation, other, "an integer")),
            ("add" | "inc" | "increment" | "dec" | "decrement", response) => {
                let amount = update_amount(operation).filter(|_| operation.f() != "add" || !argument.is_nil());
                let amount = amount.ok_or_else(|| Undecodable::wrong_shape(operation, argument, "an integer"))?;
                match response.and_then(Value::as_refused) {
                    // A refused add has no effect.
                    Some(_) => Ok(None),
                    None => Ok(Some((CounterOp::Add(amount), response.map(as_new_value)))),
                }
            }
            _ => Err(Undecodable::unknown_operation(operation, "add, inc, dec, read")),
        }
    }

    fn tests(&self, op: &CounterOp, ret: Option<&Option<i64>>) -> bool {
        ret.is_some_and(|sum| *op == CounterOp::Read || sum.is_some())
    }

    fn keeps_late_response(&self, sum: &Option<i64>) -> bool {
        sum.is_some()
    }

    fn say(&self, op: &CounterOp, ret: Option<&Option<i64>>) -> String {
        match (op, ret) {
            (CounterOp::Read, Some(Some(sum))) => format!("read {sum}"),
            (CounterOp::Read, _) => "read".to_owned(),
            (CounterOp::Add(amount), Some(Some(sum))) => format!("add {amount}, giving {sum}"),
            (CounterOp::Add(amount), Some(None)) => format!("add {amount}"),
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::parse_history;
    use crate::{Checker, Linearizable, Verdict};

    #[test]
    fn a_counterexample_keeps_the_result_of_an_overlapping_add() {
        let lines = "0 invoke add 1\n1 invoke add 1\n0 ok add {new-value 2}\n1 ok add {new-value 2}";
        let verdict = Linearizable::new(CounterSpec { initial: 0 }).check(&parse_history(lines));
        let Verdict::Invalid(evidence) = verdict else { panic!("{verdict:?}") };
        assert!(evidence[0].steps[..2].iter().all(|step| step.contains("giving 2")), "{evidence:?}");
    }
}
