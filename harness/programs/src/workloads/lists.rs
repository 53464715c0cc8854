//! The `lists` workload: each operation appends to one list or reads one list.

use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::load::KeyDistribution;
use netsplit_workloads::{Invocation, Op, Workload, objects};
use serde_json::{Value as Json, json};

use super::{Lists, RequestTable, TableAccessors, WorkloadDefinition, placeholder_client, unknown_operation_error};
use crate::config_types::Request;
use crate::requests::table_request::RequestStep;
use crate::requests::{RequestArgs, RequestPurpose, Requester, decode_list};

/// The `lists` workload.
pub(super) static LISTS: WorkloadDefinition = WorkloadDefinition {
    workload: Workload { name: "lists", ..objects::lists(placeholder_client) },
    key_generation: Some((KeyDistribution::DEFAULT_FOR_OPERATIONS, objects::generate_appends)),
    decode_result: decode_steps,
    table_accessors: Some(TableAccessors {
        get: |cluster| Some(cluster.lists.as_ref()?),
        get_mut: |cluster| Some(cluster.lists.as_mut()?),
    }),
};

impl RequestTable for Lists {
    fn requests(&self) -> Vec<&Request> {
        vec![&self.read, &self.append]
    }

    fn requests_mut(&mut self) -> Vec<(&'static str, RequestPurpose, &mut Request)> {
        vec![("read", RequestPurpose::ReadList, &mut self.read), ("append", RequestPurpose::Write, &mut self.append)]
    }

    fn invoke<'a>(&'a self, requester: &'a mut Requester, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        Box::pin(async move {
            let step = op.args.first().and_then(TxnStep::from_json).ok_or_else(|| unknown_operation_error(op))?;
            let response = requester.send(node, step.request(&self.append, &self.read)).await?;
            Ok(Op::new(&op.f, [step.to_completed_json(response)?]).value())
        })
    }
}

/// Converts a client program's result for a `txn` operation, which is a list of steps, to the value in the history.
pub(super) fn decode_steps(op: &Op, value: Option<Json>) -> Result<Value, CallError> {
    let steps = match value {
        Some(Json::Array(steps)) if steps.len() == op.args.len() => steps,
        _ => return Err(CallError::Lost("a transaction is answered with all its steps".into())),
    };
    let steps = steps.iter().zip(&op.args).map(|(completed_step, requested_step)| {
        if requested_step[0] != "r" {
            return Ok(requested_step.clone());
        }
        let list_values = decode_list(completed_step.get(2).filter(|list_values| !list_values.is_null()).cloned())?;
        Ok(json!(["r", requested_step[1], list_values]))
    });
    Ok(Op::new(&op.f, steps.collect::<Result<Vec<_>, CallError>>()?).value())
}

/// One step of a list operation: `["append", KEY, NUMBER]` or `["r", KEY, null]`.
pub(super) struct TxnStep<'o> {
    is_append: bool,
    placeholder_values: RequestArgs<'o>,
}

impl<'o> TxnStep<'o> {
    /// Parses a step from its JSON form. Returns `None` if the step is malformed.
    pub(super) fn from_json(step: &'o Json) -> Option<TxnStep<'o>> {
        match step.as_array()?.get(..3)? {
            [Json::String(step_kind), Json::String(key), value] => Some(TxnStep {
                is_append: step_kind == "append",
                placeholder_values: RequestArgs { key, value: Some(value), expected_value: None },
            }),
            _ => None,
        }
    }

    /// Returns the request to send for this step, with its intent and placeholder values.
    pub(super) fn request(&self, append_request: &'o Request, read_request: &'o Request) -> RequestStep<'o> {
        if self.is_append {
            (append_request, RequestPurpose::Write, self.placeholder_values)
        } else {
            (read_request, RequestPurpose::ReadList, self.placeholder_values)
        }
    }

    /// Returns the completed step as JSON for the history. A read step includes the list from the response.
    pub(super) fn to_completed_json(&self, response: Option<Json>) -> Result<Json, CallError> {
        let key = self.placeholder_values.key;
        if self.is_append {
            return Ok(json!(["append", key, self.placeholder_values.value]));
        }
        Ok(json!(["r", key, decode_list(response)?]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flattens_rows_with_several_numbers_into_one_list() {
        let read_step = json!(["r", "k", null]);
        let complete_read =
            |response| TxnStep::from_json(&read_step).expect("it is a step").to_completed_json(Some(response));
        for response in [json!("1 2 3"), json!([1, 2, 3]), json!(["1", "2", "3"]), json!(["1 2", "3"])] {
            assert_eq!(complete_read(response), Ok(json!(["r", "k", [1, 2, 3]])));
        }
    }
}
