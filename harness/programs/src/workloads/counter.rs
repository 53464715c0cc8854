//! The `counter` workload: clients increment and read counters.

use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::load::KeyDistribution;
use netsplit_workloads::{Invocation, Op, Workload, objects};
use serde_json::Value as Json;

use super::validation::{validate_key_placeholder, validate_value_placeholder};
use super::{Counter, RequestTable, TableAccessors, WorkloadDefinition, placeholder_client, unknown_operation_error};
use crate::config_types::Request;
use crate::requests::{RequestArgs, RequestPurpose, Requester, decode_counter};

/// The `counter` workload.
pub(super) static COUNTER: WorkloadDefinition = WorkloadDefinition {
    workload: Workload { name: "counter", ..objects::counter(placeholder_client) },
    key_generation: Some((KeyDistribution::DEFAULT_FOR_OPERATIONS, objects::generate_increments)),
    decode_result,
    table_accessors: Some(TableAccessors {
        get: |cluster| Some(cluster.counter.as_ref()?),
        get_mut: |cluster| Some(cluster.counter.as_mut()?),
    }),
};

impl RequestTable for Counter {
    fn requests(&self) -> Vec<&Request> {
        vec![&self.read, &self.increment]
    }

    fn requests_mut(&mut self) -> Vec<(&'static str, RequestPurpose, &mut Request)> {
        vec![("read", RequestPurpose::Read, &mut self.read), ("increment", RequestPurpose::Write, &mut self.increment)]
    }

    fn validate_request(&self, request: &Request, _: RequestPurpose) -> Result<(), String> {
        validate_value_placeholder(request, false)?;
        validate_key_placeholder(request, &self.requests())
    }

    fn invoke<'a>(&'a self, requester: &'a mut Requester, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        Box::pin(async move {
            match op.f.as_str() {
                "increment" => requester
                    .send(node, (&self.increment, RequestPurpose::Write, RequestArgs::from_op(op)))
                    .await
                    .map(|_| Value::Nil),
                "read" => decode_counter(requester.read(node, &self.read, RequestArgs::from_op(op)).await?),
                _ => Err(unknown_operation_error(op)),
            }
        })
    }
}

/// Converts a client program's result to the value in the history.
fn decode_result(op: &Op, value: Option<Json>) -> Result<Value, CallError> {
    if op.f == "read" { decode_counter(value) } else { Ok(Value::Nil) }
}
