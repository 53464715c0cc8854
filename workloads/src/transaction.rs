//! Encodes transactions for plans and histories. A transaction is a list of micro-operations of the form
//! `[f, key, value]`, and each micro-operation is one argument.

use std::collections::BTreeSet;

use netsplit_runtime::net::call::CallError;
use serde_json::{Value as Json, json};

use crate::{OpResult, Script, op};

/// The operation name that is used for transactions.
pub(crate) const TXN: &str = "txn";

/// Builds the argument for one micro-operation.
pub(crate) fn step(op_name: &str, key: &str, value: impl Into<Json>) -> Json {
    json!([op_name, key, value.into()])
}

/// Returns the body of a request that runs the micro-operations in `steps` as one transaction.
pub(crate) fn request_body(steps: &[Json]) -> String {
    json!(steps).to_string()
}

/// Parses a transaction's response body into a history value. Invalid JSON is treated as a lost response.
pub(crate) fn parse_response(body: &str) -> OpResult {
    serde_json::from_str(body)
        .map(|json| op::json_to_value(&json))
        .map_err(|error| CallError::Lost(format!("the answer is no JSON: {error}")))
}

/// Returns the distinct keys of all micro-operations in the scripts, sorted.
pub(crate) fn step_keys(scripts: &[Script]) -> Vec<&str> {
    let steps = scripts.iter().flatten().flat_map(|planned_op| &planned_op.op.args);
    let keys: BTreeSet<&str> = steps.filter_map(|step| step[1].as_str()).collect();
    keys.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Op;

    #[test]
    fn formats_a_transaction_as_a_list_of_steps() {
        let args = [step("r", "a", Json::Null), step("append", "b", 7)];
        assert_eq!(request_body(&args), r#"[["r","a",null],["append","b",7]]"#);
        assert_eq!(Op::new(TXN, args.clone()).value().to_string(), r#"[["r" "a" nil] ["append" "b" 7]]"#);
        let [read_step, _] = args;
        assert_eq!(Op::new(TXN, [read_step]).value().to_string(), r#"[["r" "a" nil]]"#);
        assert_eq!(
            parse_response(r#"[["r","a",[1,2]]]"#).map(|value| value.to_string()),
            Ok(r#"[["r" "a" [1 2]]]"#.to_owned())
        );
    }
}
