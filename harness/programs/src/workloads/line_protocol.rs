//! The protocol for client programs. Each operation and each response is one line of JSON.
//!
//! ```text
//! {"node":"n1","address":"10.0.0.1:80","f":"write","key":"k1","value":7}
//! {"type":"ok"}
//! {"node":"n2","address":"10.0.0.2:80","f":"read","key":"k1"}
//! {"type":"ok","value":7}
//! ```

use netsplit_checker::Value;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::Op;
use serde::Deserialize;
use serde_json::{Value as Json, json};

pub use super::ClientWorkload;
use super::WorkloadDefinition;
pub use crate::config_types::clients::ClientProgram;
use crate::requests::excerpt;

/// A response from a client program.
#[derive(Debug, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
enum ClientResponse {
    /// The operation took effect.
    Ok {
        #[serde(default)]
        value: Json,
    },
    /// The operation definitely had no effect.
    Fail {
        #[serde(default)]
        error: String,
    },
    /// The outcome of the operation is unknown.
    Info {
        #[serde(default)]
        error: String,
    },
}

/// Formats the request line for an operation.
pub fn format_request(node: &str, address: &str, op: &Op) -> String {
    let mut request = json!({ "node": node, "address": address, "f": op.f });
    if let Some(key) = &op.key {
        request["key"] = key.as_str().into();
    }
    match op.args.as_slice() {
        // The arguments of a read are only used to check its response, so they are not sent.
        _ if op.f == "read" => {}
        [] => {}
        [value] if op.f != "txn" => request["value"] = value.clone(),
        values => request["value"] = values.into(),
    }
    format!("{request}\n")
}

/// Parses the response line for `op`. The outer `Err` explains why the line is not a valid response.
pub fn parse_response(workload: &str, op: &Op, line: &str) -> Result<Result<Value, CallError>, String> {
    let response: ClientResponse = serde_json::from_str(line).map_err(|error| {
        let example = r#"{"type":"ok","value":7}"#;
        format!(
            "the client program printed `{}`, which is not a valid response such as `{example}`: {error}",
            excerpt(line)
        )
    })?;
    Ok(match response {
        ClientResponse::Ok { value } => {
            (WorkloadDefinition::by_name(workload)?.decode_result)(op, Some(value).filter(|value| !value.is_null()))
        }
        ClientResponse::Fail { error } => Err(CallError::Refused(error)),
        ClientResponse::Info { error } => Err(CallError::Lost(error)),
    })
}

/// Returns the name or address of the last node that the client program contacted, if the response reports it.
pub fn responding_node(line: &str) -> Option<String> {
    Some(serde_json::from_str::<Json>(line).ok()?.get("node")?.as_str()?.to_owned())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::sample::select;

    use super::*;
    use crate::fuzz;

    #[track_caller]
    fn assert_round_trip(workload: &str, op: &Op, request_fields: &str, response_line: &str, expected_value: &str) {
        let request_fields = format!("{{\"address\":\"a:1\",{request_fields},\"node\":\"n1\"");
        let request = format_request("n1", "a:1", op);
        assert_eq!(
            serde_json::from_str::<Json>(&request).ok(),
            serde_json::from_str(&format!("{request_fields}}}")).ok()
        );
        let value = parse_response(workload, op, response_line)
            .expect("the response is valid")
            .expect("the operation succeeded");
        assert_eq!(value.to_string(), expected_value);
    }

    #[test]
    fn requests_and_responses_are_json_lines() {
        let keyed_op = |op_name: &str, args: &[&str]| Op::on("k1", op_name, args);
        let write_op = Op { key: Some("k1".into()), ..Op::new("write", [7]) };
        assert_round_trip("registers", &write_op, r#""f":"write","key":"k1","value":7"#, r#"{"type":"ok"}"#, "7");
        assert_round_trip(
            "registers",
            &keyed_op("read", &[]),
            r#""f":"read","key":"k1""#,
            r#"{"type":"ok","value":7}"#,
            "7",
        );
        assert_round_trip(
            "registers",
            &keyed_op("read", &[]),
            r#""f":"read","key":"k1""#,
            r#"{"type":"ok","value":null}"#,
            "nil",
        );
        assert_round_trip("set", &Op::new("read", [1, 2]), r#""f":"read""#, r#"{"type":"ok","value":[2]}"#, "[2]");
        let micro_ops = [json!(["append", "a", 1]), json!(["r", "a", null])];
        let (request, response) = (r#"[["append","a",1],["r","a",null]]"#, r#"[["append","a",1],["r","a",[1]]]"#);
        let (request, response) =
            (format!("\"f\":\"txn\",\"value\":{request}"), format!("{{\"type\":\"ok\",\"value\":{response}}}"));
        assert_round_trip(
            "transactions",
            &Op::new("txn", micro_ops),
            &request,
            &response,
            r#"[["append" "a" 1] ["r" "a" [1]]]"#,
        );
    }

    #[test]
    fn rejects_an_invalid_response_with_an_example() {
        let op = Op::on("k1", "read", &[]);
        assert!(matches!(parse_response("registers", &op, r#"{"type":"fail"}"#), Ok(Err(CallError::Refused(_)))));
        let error = parse_response("registers", &op, "connected").expect_err("plain text is not a response");
        assert!(
            error.starts_with("the client program printed `connected`, which is not a valid response such as"),
            "{error}"
        );
    }

    fn mutated_response_line() -> impl Strategy<Value = Vec<u8>> {
        let value = fuzz::json(&["r", "append", "a", "7", "1, 2", "type", ""]);
        let response = (select(&["ok", "fail", "info"][..]), select(&["value", "error", "node"][..]), value);
        fuzz::mutated(
            response.prop_map(|(kind, field, value)| json!({ "type": kind, field: value }).to_string().into_bytes()),
        )
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 1000, ..fuzz::config() })]

        #[test]
        fn only_an_explicit_ok_or_fail_decides_an_operation(line in mutated_response_line()) {
            let line = String::from_utf8_lossy(&line);
            let json: Json = serde_json::from_str(&line).unwrap_or_default();
            prop_assert!(responding_node(&line).is_none_or(|node| json["node"] == node));
            let (read_op, txn_op) = (Op::on("k", "read", &[]), Op::new("txn", [json!(["r", "a", null])]));
            for (workload, op) in [("registers", &read_op), ("set", &read_op), ("counter", &read_op), ("transactions", &txn_op)] {
                match parse_response(workload, op, &line) {
                    Ok(Ok(_)) => prop_assert_eq!(&json["type"], "ok"),
                    Ok(Err(CallError::Refused(_) | CallError::NotSent(_))) => prop_assert_eq!(&json["type"], "fail"),
                    _ => {}
                }
            }
        }
    }

    #[test]
    fn rejects_deep_nesting_with_a_short_message() {
        let line = format!(r#"{{"type":"ok","value":{}{}}}"#, "[".repeat(100_000), "]".repeat(100_000));
        assert!(parse_response("set", &Op::on("k", "read", &[]), &line).is_err_and(|error| error.len() < 1000));
    }
}
