//! The `set` workload: clients add numbers to a set, which is read from every node at the end of the run.

use std::num::NonZeroU8;
use std::sync::Arc;

use futures::future::try_join_all;
use netsplit_checker::Value;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::{Invocation, Op, Workload, objects};
use serde_json::Value as Json;

use super::membership::find_members;
use super::validation::reject_if;
use super::{RequestTable, Set, TableAccessors, WorkloadDefinition, placeholder_client, unknown_operation_error};
use crate::config_types::Request;
use crate::requests::{RequestArgs, RequestPurpose, Requester, decode_list, to_history_value};

/// The `set` workload.
pub(super) static SET: WorkloadDefinition = WorkloadDefinition {
    workload: Workload { name: "set", ..objects::set(placeholder_client) },
    key_generation: None,
    decode_result,
    table_accessors: Some(TableAccessors {
        get: |cluster| Some(cluster.set.as_ref()?),
        get_mut: |cluster| Some(cluster.set.as_mut()?),
    }),
};

/// The maximum number of concurrent membership lookups when a set is read one element at a time.
const MAX_CONCURRENT_LOOKUPS: usize = 32;

impl RequestTable for Set {
    fn requests(&self) -> Vec<&Request> {
        vec![&self.read, &self.add]
    }

    fn requests_mut(&mut self) -> Vec<(&'static str, RequestPurpose, &mut Request)> {
        vec![("read", RequestPurpose::ReadList, &mut self.read), ("add", RequestPurpose::Write, &mut self.add)]
    }

    fn validate_request(&self, request: &Request, _: RequestPurpose) -> Result<(), String> {
        let has_multiple_parts = self.parts.is_some_and(|parts| parts.get() > 1);
        reject_if(has_multiple_parts && !request.has_key(), "`parts` needs `{key}` in both `add` and `read`")
    }

    fn invoke<'a>(&'a self, requester: &'a mut Requester, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        Box::pin(async move {
            match op.f.as_str() {
                "add" => {
                    let key = &self.part_key(op.args.first().and_then(Json::as_u64));
                    requester
                        .send(node, (&self.add, RequestPurpose::Write, RequestArgs { key, ..RequestArgs::from_op(op) }))
                        .await
                        .map(|_| op.value())
                }
                "read" if self.read.uses_placeholder("value") => {
                    let chunk_size = op.args.len().div_ceil(MAX_CONCURRENT_LOOKUPS).max(1);
                    let lookups =
                        op.args.chunks(chunk_size).map(|elements| find_members(requester.fork(), node, self, elements));
                    Ok(Value::list(try_join_all(lookups).await?.concat()))
                }
                "read" => {
                    let mut members = Vec::new();
                    for part_index in 0..self.parts.map_or(1, NonZeroU8::get) {
                        let key = &self.part_key(Some(part_index.into()));
                        let read_request =
                            (&self.read, RequestPurpose::ReadList, RequestArgs { key, ..RequestArgs::default() });
                        members.extend(decode_list(requester.send(node, read_request).await?)?);
                    }
                    Ok(Value::list(members.iter().map(to_history_value)))
                }
                _ => Err(unknown_operation_error(op)),
            }
        })
    }
}

/// Converts a client program's result to the value in the history.
fn decode_result(op: &Op, value: Option<Json>) -> Result<Value, CallError> {
    if op.f == "read" { Ok(Value::list(decode_list(value)?.iter().map(to_history_value))) } else { Ok(op.value()) }
}
