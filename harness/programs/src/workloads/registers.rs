//! The `registers` workload: clients read and write keys, and optionally use compare-and-set.

use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::load::KeyDistribution;
use netsplit_workloads::read_write::{self, read_write};
use netsplit_workloads::{Invocation, Op, Workload, objects};
use serde_json::Value as Json;

use super::{Registers, RequestTable, TableAccessors, WorkloadDefinition, placeholder_client, unknown_operation_error};
use crate::config_types::Request;
use crate::requests::outcome::RequestPurpose::{self, Cas, Read, Write};
use crate::requests::{RequestArgs, Requester, decode_register};

/// Registers without compare-and-set.
pub(super) static PLAIN_REGISTERS: WorkloadDefinition = WorkloadDefinition {
    workload: Workload { name: "registers", ..read_write(placeholder_client) },
    key_generation: Some((KeyDistribution::DEFAULT_FOR_OPERATIONS, read_write::generate_with_keys)),
    decode_result,
    table_accessors: Some(TableAccessors {
        get: |cluster| Some(cluster.registers.as_ref().filter(|registers| registers.cas.is_none())?),
        get_mut: |cluster| Some(cluster.registers.as_mut().filter(|registers| registers.cas.is_none())?),
    }),
};

/// Registers with compare-and-set.
pub(super) static CAS_REGISTERS: WorkloadDefinition = WorkloadDefinition {
    workload: Workload { name: "registers", ..objects::registers_with_cas(placeholder_client) },
    key_generation: Some((KeyDistribution::DEFAULT_FOR_OPERATIONS, objects::generate_cas_ops)),
    decode_result,
    table_accessors: Some(TableAccessors {
        get: |cluster| Some(cluster.registers.as_ref().filter(|registers| registers.cas.is_some())?),
        get_mut: |cluster| Some(cluster.registers.as_mut().filter(|registers| registers.cas.is_some())?),
    }),
};

impl RequestTable for Registers {
    fn requests(&self) -> Vec<&Request> {
        [&self.read, &self.write].into_iter().chain(&self.cas).collect()
    }

    fn requests_mut(&mut self) -> Vec<(&'static str, RequestPurpose, &mut Request)> {
        let mut requests = vec![("read", Read, &mut self.read), ("write", Write, &mut self.write)];
        requests.extend(self.cas.as_mut().map(|cas| ("cas", Cas, cas)));
        requests
    }

    fn invoke<'a>(&'a self, requester: &'a mut Requester, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        Box::pin(async move {
            let placeholder_values = RequestArgs::from_op(op);
            let (request, intent) = match (op.f.as_str(), &self.cas) {
                ("read", _) => return decode_register(requester.read(node, &self.read, placeholder_values).await?),
                ("write", _) => (&self.write, Write),
                ("cas", Some(cas)) => (cas, Cas),
                _ => return Err(unknown_operation_error(op)),
            };
            requester.send(node, (request, intent, placeholder_values)).await.map(|_| op.value())
        })
    }
}

/// Converts a client program's result to the value in the history.
fn decode_result(op: &Op, value: Option<Json>) -> Result<Value, CallError> {
    if op.f == "read" { decode_register(value) } else { Ok(op.value()) }
}
