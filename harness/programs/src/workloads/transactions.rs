//! The `transactions` workload: each operation is a SQL transaction that appends to lists and reads lists.

use std::sync::Arc;

use netsplit_workloads::append::{self, APPEND};
use netsplit_workloads::load::KeyDistribution;
use netsplit_workloads::{Invocation, Op, Workload};

use super::lists::{TxnStep, decode_steps};
use super::validation::{reject_if, validate_key_placeholder, validate_value_placeholder};
use super::{
    RequestTable, TableAccessors, Transactions, WorkloadDefinition, placeholder_client, unknown_operation_error,
};
use crate::config_types::Request;
use crate::requests::protocol::statements::leading_keywords;
use crate::requests::{RequestPurpose, Requester};

/// The `transactions` workload.
pub(super) static TRANSACTIONS: WorkloadDefinition = WorkloadDefinition {
    workload: Workload {
        name: "transactions",
        about: "transactions that append to lists and read them: isolation as Adya defines it",
        client: placeholder_client,
        ..APPEND
    },
    key_generation: Some((KeyDistribution::DEFAULT_FOR_TRANSACTIONS, append::generate_with_keys)),
    decode_result: decode_steps,
    table_accessors: Some(TableAccessors {
        get: |cluster| Some(cluster.transactions.as_ref()?),
        get_mut: |cluster| Some(cluster.transactions.as_mut()?),
    }),
};

impl RequestTable for Transactions {
    fn requests(&self) -> Vec<&Request> {
        vec![&self.read, &self.append]
    }

    fn requests_mut(&mut self) -> Vec<(&'static str, RequestPurpose, &mut Request)> {
        vec![("read", RequestPurpose::ReadList, &mut self.read), ("append", RequestPurpose::Write, &mut self.append)]
    }

    fn validate(&self) -> Result<(), String> {
        let dialect = |step: &Request| step.statement().map(|(dialect, _)| dialect);
        let example = "append = { sql = \"UPDATE …\" }";
        reject_if(
            dialect(&self.read).is_none() || dialect(&self.read) != dialect(&self.append),
            &format!("`[transactions]` needs two `sql` requests or two `mysql` requests, such as {example}"),
        )
    }

    fn validate_request(&self, request: &Request, intent: RequestPurpose) -> Result<(), String> {
        validate_value_placeholder(request, intent == RequestPurpose::Write)?;
        validate_key_placeholder(request, &self.requests())?;
        let Some((dialect, statement)) = request.statement() else { return Ok(()) };
        let options = &request.options;
        reject_if(
            leading_keywords(statement.as_str(), dialect)
                .iter()
                .any(|keyword| ["START", "COMMIT", "ROLLBACK"].contains(&keyword.as_str())),
            "netsplit begins and commits each transaction itself; write only the statements of one step",
        )?;
        reject_if(
            !options.ok_texts.is_empty() || !options.extra_none.is_empty(),
            "`ok` and `none` have no effect in a transaction, because an error aborts it",
        )?;
        reject_if(
            self.requests().iter().any(|other_request| {
                other_request.port != request.port || other_request.options.login != options.login
            }),
            "a transaction uses one connection; give both requests the same `port`, `user`, `password` and `database`",
        )
    }

    fn invoke<'a>(&'a self, requester: &'a mut Requester, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        Box::pin(async move {
            let steps: Vec<TxnStep<'_>> = op
                .args
                .iter()
                .map(TxnStep::from_json)
                .collect::<Option<_>>()
                .ok_or_else(|| unknown_operation_error(op))?;
            let requests: Vec<_> = steps.iter().map(|step| step.request(&self.append, &self.read)).collect();
            let responses = requester.run_transaction(node, &requests).await?;
            let completed_steps = steps
                .iter()
                .zip(responses)
                .map(|(step, response)| step.to_completed_json(Some(response).filter(|value| !value.is_null())));
            Ok(Op::new(&op.f, completed_steps.collect::<Result<Vec<_>, _>>()?).value())
        })
    }
}
