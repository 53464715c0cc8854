//! Clients that are programs: what they read and write, one line of JSON for each operation and each answer.
//!
//! ```text
//! {"node":"n1","address":"10.0.0.1:80","f":"write","key":"k1","value":7}
//! {"type":"ok"}
//! {"node":"n2","address":"10.0.0.2:80","f":"read","key":"k1"}
//! {"type":"ok","value":7}
//! ```

use netsplit_checker::Value;
pub use netsplit_core::cluster::clients::ClientProgram;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::Op;
use serde::Deserialize;
use serde_json::{Value as Json, json};

use super::values::brief;
use super::workloads::Definition;
pub use super::workloads::Does;

/// What a program answers.
#[derive(Debug, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
enum Answer {
    /// It was done.
    Ok {
        #[serde(default)]
        value: Json,
    },
    /// It surely had no effect.
    Fail {
        #[serde(default)]
        error: String,
    },
    /// Nobody knows.
    Info {
        #[serde(default)]
        error: String,
    },
}

/// The line that asks for an operation.
pub(crate) fn question(node: &str, address: &str, op: &Op) -> String {
    let mut question = json!({ "node": node, "address": address, "f": op.f });
    if let Some(key) = &op.key {
        question["key"] = key.as_str().into();
    }
    match op.args.as_slice() {
        // The arguments of a read are what its answer is compared with.
        _ if op.f == "read" => {}
        [] => {}
        [value] if op.f != "txn" => question["value"] = value.clone(),
        values => question["value"] = values.into(),
    }
    format!("{question}\n")
}

/// What a line says that answers `op`. The outer `Err` says why it is no answer.
pub(crate) fn answer(workload: &str, op: &Op, line: &str) -> Result<Result<Value, CallError>, String> {
    let answer: Answer = serde_json::from_str(line).map_err(|error| {
        let example = r#"{"type":"ok","value":7}"#;
        format!(
            "the client program printed `{}`, which is not a valid response such as `{example}`: {error}",
            brief(line)
        )
    })?;
    Ok(match answer {
        Answer::Ok { value } => (Definition::named(workload)?.decode)(op, Some(value).filter(|value| !value.is_null())),
        Answer::Fail { error } => Err(CallError::Refused(error)),
        Answer::Info { error } => Err(CallError::Lost(error)),
    })
}

/// The name or address of the node that a program says it has asked in the end.
pub(crate) fn answerer(line: &str) -> Option<String> {
    Some(serde_json::from_str::<Json>(line).ok()?.get("node")?.as_str()?.to_owned())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::sample::select;

    use super::*;
    use crate::fuzz;

    #[track_caller]
    fn check(workload: &str, op: &Op, asked: &str, answered: &str, shown: &str) {
        let asked = format!("{{\"address\":\"a:1\",{asked},\"node\":\"n1\"");
        let question = question("n1", "a:1", op);
        assert_eq!(serde_json::from_str::<Json>(&question).ok(), serde_json::from_str(&format!("{asked}}}")).ok());
        let value = answer(workload, op, answered).expect("the response is valid").expect("the operation succeeded");
        assert_eq!(value.to_string(), shown);
    }

    #[test]
    fn operations_and_answers_are_lines_of_json() {
        let on = |f: &str, args: &[&str]| Op::on("k1", f, args);
        let write = Op { key: Some("k1".into()), ..Op::new("write", [7]) };
        check("registers", &write, r#""f":"write","key":"k1","value":7"#, r#"{"type":"ok"}"#, "7");
        check("registers", &on("read", &[]), r#""f":"read","key":"k1""#, r#"{"type":"ok","value":7}"#, "7");
        check("registers", &on("read", &[]), r#""f":"read","key":"k1""#, r#"{"type":"ok","value":null}"#, "nil");
        check("set", &Op::new("read", [1, 2]), r#""f":"read""#, r#"{"type":"ok","value":[2]}"#, "[2]");
        let steps = [json!(["append", "a", 1]), json!(["r", "a", null])];
        let (asked, answered) = (r#"[["append","a",1],["r","a",null]]"#, r#"[["append","a",1],["r","a",[1]]]"#);
        let (asked, answered) =
            (format!("\"f\":\"txn\",\"value\":{asked}"), format!("{{\"type\":\"ok\",\"value\":{answered}}}"));
        check("transactions", &Op::new("txn", steps), &asked, &answered, r#"[["append" "a" 1] ["r" "a" [1]]]"#);
    }

    #[test]
    fn what_is_no_answer_is_told_with_an_example() {
        let op = Op::on("k1", "read", &[]);
        assert!(matches!(answer("registers", &op, r#"{"type":"fail"}"#), Ok(Err(CallError::Refused(_)))));
        let error = answer("registers", &op, "connected").expect_err("plain text is not a response");
        assert!(
            error.starts_with("the client program printed `connected`, which is not a valid response such as"),
            "{error}"
        );
    }

    fn response_line() -> impl Strategy<Value = Vec<u8>> {
        let value = fuzz::json(&["r", "append", "a", "7", "1, 2", "type", ""]);
        let response = (select(&["ok", "fail", "info"][..]), select(&["value", "error", "node"][..]), value);
        fuzz::mutated(
            response.prop_map(|(kind, field, value)| json!({ "type": kind, field: value }).to_string().into_bytes()),
        )
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 1000, ..fuzz::config() })]

        #[test]
        fn only_an_explicit_ok_or_fail_decides_an_operation(line in response_line()) {
            let line = String::from_utf8_lossy(&line);
            let json: Json = serde_json::from_str(&line).unwrap_or_default();
            prop_assert!(answerer(&line).is_none_or(|node| json["node"] == node));
            let (read, txn) = (Op::on("k", "read", &[]), Op::new("txn", [json!(["r", "a", null])]));
            for (workload, op) in [("registers", &read), ("set", &read), ("counter", &read), ("transactions", &txn)] {
                match answer(workload, op, &line) {
                    Ok(Ok(_)) => prop_assert_eq!(&json["type"], "ok"),
                    Ok(Err(CallError::Refused(_) | CallError::NotSent(_))) => prop_assert_eq!(&json["type"], "fail"),
                    _ => {}
                }
            }
        }
    }

    #[test]
    fn deep_nesting_is_refused_with_a_short_message() {
        let line = format!(r#"{{"type":"ok","value":{}{}}}"#, "[".repeat(100_000), "]".repeat(100_000));
        assert!(answer("set", &Op::on("k", "read", &[]), &line).is_err_and(|error| error.len() < 1000));
    }
}
