//! The queue workloads: client programs enqueue and dequeue numbers, and drain the queues at the end of the run.

use netsplit_checker::Value;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::{Op, queue};
use serde_json::Value as Json;

use super::{WorkloadDefinition, placeholder_client};
use crate::requests::{decode_list, decode_register, to_history_value};

/// Queues that deliver each number at least once.
pub(super) static QUEUE: WorkloadDefinition = WorkloadDefinition {
    workload: queue::at_least_once(placeholder_client),
    key_generation: None,
    decode_result,
    table_accessors: None,
};

/// Queues that deliver each number exactly once.
pub(super) static EXACTLY_ONCE_QUEUE: WorkloadDefinition = WorkloadDefinition {
    workload: queue::exactly_once(placeholder_client),
    key_generation: None,
    decode_result,
    table_accessors: None,
};

/// Converts a client program's result to the value in the history.
fn decode_result(op: &Op, value: Option<Json>) -> Result<Value, CallError> {
    match op.f.as_str() {
        "dequeue" => decode_register(value),
        "drain" => Ok(Value::list(decode_list(value)?.iter().map(to_history_value))),
        _ => Ok(op.value()),
    }
}
