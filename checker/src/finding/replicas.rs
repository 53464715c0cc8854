//! Anomalies of eventually consistent registers.

use super::context::format_value;
use super::{Anomaly, Context, Title};
use crate::Value;

/// A violation of the guarantees of an eventually consistent register.
#[derive(Debug)]
pub(crate) enum ReplicaAnomaly {
    /// Two reads after the settle time returned different values. `writes` holds the acknowledged write of each value,
    /// if both writes are known.
    Diverged { reads: [(u64, Value); 2], writes: Option<[u64; 2]> },
    /// A read after the settle time returned the initial value, although `write` was acknowledged.
    Lost { write: (u64, Value), read: (u64, Value) },
    /// A read after the settle time returned the value of `old`, which `new` had replaced on the same node.
    Overwritten { old: (u64, Value), new: (u64, Value), read: u64 },
    /// A read returned a value before any client tried to write it.
    NeverWritten { read: u64, value: Value },
    /// A conditional write was rejected, although the current value satisfied its condition.
    WronglyRejected { write: u64, current: Value },
}

pub(crate) fn format_nullable_value(value: &Value) -> String {
    if value.is_nil() { "no value".to_owned() } else { format_value(value) }
}

pub(crate) fn describe_effect(object: &str, value: &Value) -> String {
    if value.is_nil() { format!("deleted {object}") } else { format!("set {object} to {}", format_value(value)) }
}

impl Anomaly for ReplicaAnomaly {
    fn supporting_operations(&self) -> Vec<u64> {
        match self {
            ReplicaAnomaly::Diverged { writes: Some(writes), .. } => writes.to_vec(),
            _ => Vec::new(),
        }
    }

    fn title(&self, _: &Context<'_>) -> Title {
        match self {
            ReplicaAnomaly::Diverged { .. } => {
                Title::new("Divergence", "still gave different results after the settle time")
            }
            ReplicaAnomaly::Lost { .. } => Title::new("Lost write", "dropped an acknowledged write"),
            ReplicaAnomaly::Overwritten { new: (_, Value::Nil), .. } => {
                Title::new("Lost delete", "kept a value that had been deleted")
            }
            ReplicaAnomaly::Overwritten { .. } => Title::new("Lost write", "kept a value that had been overwritten"),
            ReplicaAnomaly::NeverWritten { .. } => Title::unexpected_value(),
            ReplicaAnomaly::WronglyRejected { .. } => {
                Title::new("Wrong rejection", "rejected a write whose condition was met")
            }
        }
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let object = context.format_object(if key.is_empty() { "register" } else { "key" }, key);
        let format_op = |index: &u64| context.format_op(*index);
        match self {
            ReplicaAnomaly::Diverged { reads: [(first, first_value), (second, second_value)], writes } => format!(
                "{}Read {} returned {} for {object}, but read {} returned {}. Both started after the settle time, when \
                 all nodes must agree",
                writes.map_or_else(String::new, |[write_a, write_b]| {
                    let (write_a, write_b, first_value, second_value) = (format_op(&write_a), format_op(&write_b), format_value(first_value), format_value(second_value));
                    format!("Operation {write_a} wrote {first_value}, and {write_b} wrote {second_value}. Both writes were acknowledged. ")
                }),
                format_op(first),
                format_nullable_value(first_value),
                format_op(second),
                format_nullable_value(second_value)
            ),
            ReplicaAnomaly::Lost { write: (write, value), read: (read, read_value) } => format!(
                "Write {} {} and was acknowledged, and no later operation removed that value. Read {} started after the \
                 settle time but returned {}",
                format_op(write),
                describe_effect(&object, value),
                format_op(read),
                format_nullable_value(read_value)
            ),
            ReplicaAnomaly::Overwritten { old: (old, value), new: (new, new_value), read } => format!(
                "Operation {} {}. Operation #{new} then {} on the same node, and both were acknowledged. Read {} \
                 started after the settle time but returned the old value {}",
                format_op(old),
                describe_effect(&object, value),
                describe_effect("it", new_value),
                format_op(read),
                format_value(value)
            ),
            ReplicaAnomaly::NeverWritten { read, value } => format!(
                "Operation {} returned {} for {object}. No successful or pending write had stored that value",
                format_op(read),
                format_value(value)
            ),
            ReplicaAnomaly::WronglyRejected { write, current } => format!(
                "Operation {} on {object} was rejected, and the response reported {}. That is the state that the \
                 operation expected, so it should have succeeded",
                format_op(write),
                format_nullable_value(current)
            ),
        }
    }
}
