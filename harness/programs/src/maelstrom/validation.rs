//! Validates a response against its request: the type, the required fields and, for a transaction, every requested
//! operation.

use serde_json::Value as Json;

use super::message::{Body, body_type, quote_body};
use super::options::WorkloadKind;

/// A response that does not match its request.
pub(super) struct InvalidResponse {
    request: String,
    response: String,
    problem: ProtocolViolation,
}

/// The rule of the protocol that a response breaks.
struct ProtocolViolation {
    /// The wording for a report.
    explanation: String,
    /// The wording for the history. It is part of the digest, so it must never change.
    history_text: String,
}

impl InvalidResponse {
    /// Describes the problem for a report, as the end of a sentence whose subject is the node.
    pub(super) fn explanation(&self) -> String {
        format!(
            "sent the invalid response {} to the request {}: {}",
            self.response, self.request, self.problem.explanation
        )
    }

    /// Returns the error that the history records. This text is part of the digest, so it must never change.
    pub(super) fn history_text(&self) -> String {
        format!("was asked {} and answered {}: {}", self.request, self.response, self.problem.history_text)
    }
}

fn violation(explanation: impl Into<String>, history_text: impl Into<String>) -> ProtocolViolation {
    ProtocolViolation { explanation: explanation.into(), history_text: history_text.into() }
}

/// Returns the violation for a missing field, given the field's description for a report and for the history.
fn missing_field(in_report: &str, in_history: &str) -> ProtocolViolation {
    violation(format!("the response must have {in_report}"), format!("the answer has {in_history}"))
}

/// Checks a response against its request, and returns `None` if the response is valid. Message IDs are ignored.
pub(super) fn validate(workload: WorkloadKind, request: &Body, response: &Body) -> Option<InvalidResponse> {
    let [request, response] = [request, response].map(without_ids);
    let problem = find_problem(workload, &request, &response)?;
    Some(InvalidResponse { request: quote_body(&request), response: quote_body(&response), problem })
}

fn without_ids(body: &Body) -> Body {
    let mut body = body.clone();
    body.retain(|name, _| !["msg_id", "in_reply_to"].contains(&name.as_str()));
    body
}

fn find_problem(workload: WorkloadKind, request: &Body, response: &Body) -> Option<ProtocolViolation> {
    let request_type = body_type(request);
    if body_type(response) == "error" {
        let has_code = response.get("code").is_some_and(Json::is_i64);
        return (!has_code).then(|| {
            violation("an error must have an integer `code`", "an error has a `code`, which is a whole number")
        });
    }
    let expected_type = format!("{request_type}_ok");
    if body_type(response) != expected_type {
        return Some(violation(
            format!("the response must have the type `{expected_type}`"),
            format!("the type of the answer is `{expected_type}`"),
        ));
    }
    let field = |name: &str| response.get(name);
    let is_integer = |name: &str| field(name).is_some_and(|value| value.is_i64() || value.is_u64());
    let is_list = |name: &str| field(name).is_some_and(Json::is_array);
    let require = |is_present: bool, in_report, in_history| (!is_present).then(|| missing_field(in_report, in_history));
    match request_type {
        "echo" if field("echo") != request.get("echo") => {
            Some(violation("the response must have the same `echo` as the request", "the answer has the same `echo`"))
        }
        "generate" => require(field("id").is_some(), "an `id`", "an `id`"),
        "read" => match workload {
            WorkloadKind::Broadcast => require(is_list("messages"), "a list in `messages`", "`messages`, a list"),
            WorkloadKind::GSet => require(is_list("value"), "a list in `value`", "a `value`, a list"),
            WorkloadKind::GCounter | WorkloadKind::PnCounter => {
                require(is_integer("value"), "an integer in `value`", "a `value`, a whole number")
            }
            _ => require(field("value").is_some(), "a `value`", "a `value`"),
        },
        "txn" => validate_transaction(workload, request.get("txn")?, field("txn")),
        "send" => require(is_integer("offset"), "an integer in `offset`", "an `offset`, a whole number"),
        "poll" => validate_poll(request.get("offsets")?, field("msgs")),
        "list_committed_offsets" => require(
            field("offsets").and_then(Json::as_object).is_some_and(|offsets| offsets.values().all(Json::is_i64)),
            "an object in `offsets` that maps keys to integers",
            "`offsets`, whole numbers by their keys",
        ),
        _ => None,
    }
}

/// Validates the response to a transaction. Maelstrom accepts any list, but a missing operation or a changed key could
/// hide an anomaly.
fn validate_transaction(
    workload: WorkloadKind,
    requested_ops: &Json,
    returned_ops: Option<&Json>,
) -> Option<ProtocolViolation> {
    let Some(Json::Array(returned_ops)) = returned_ops else {
        return Some(missing_field("the completed operations in `txn`", "the `txn`, filled in"));
    };
    let requested_ops = requested_ops.as_array()?;
    let requested = requested_ops.len();
    let returned = returned_ops.len();
    if returned != requested {
        return Some(violation(
            format!("the response must have {requested} operations, but it has {returned}"),
            format!("{requested} operations were asked for, and {returned} came back"),
        ));
    }
    let mismatch = requested_ops.iter().zip(returned_ops).find(|(request_step, response_step)| {
        let is_read = request_step[0] == "r";
        let value_matches = match &response_step[2] {
            value if !is_read => *value == request_step[2],
            Json::Null => true,
            value => workload != WorkloadKind::TxnListAppend || value.is_array(),
        };
        response_step.as_array().is_none_or(|parts| parts.len() != 3)
            || response_step[0] != request_step[0]
            || response_step[1] != request_step[1]
            || !value_matches
    });
    mismatch.map(|(requested, returned)| {
        violation(
            format!("{returned} does not match the operation {requested}"),
            format!("{returned} is no answer to {requested}"),
        )
    })
}

fn validate_poll(offsets: &Json, messages: Option<&Json>) -> Option<ProtocolViolation> {
    let Some(Json::Object(messages)) = messages else {
        return Some(missing_field(
            "an object in `msgs` that maps keys to [offset, message] pairs",
            "`msgs`, pairs of an offset and a message by their keys",
        ));
    };
    for (key, pairs) in messages {
        let Some(offset) = offsets.get(key).and_then(Json::as_i64) else {
            return Some(violation(
                format!("the request did not include the key `{key}`"),
                format!("nobody asked for the key `{key}`"),
            ));
        };
        let is_pair = |pair: &Json| pair.as_array().is_some_and(|pair| pair.len() == 2 && pair[0].is_i64());
        let Some(pairs) = pairs.as_array().filter(|pairs| pairs.iter().all(is_pair)) else {
            return Some(violation(
                format!("the messages for `{key}` must be a list of [offset, message] pairs"),
                format!("the messages of `{key}` are pairs of an offset and a message"),
            ));
        };
        if let Some(pair) = pairs.iter().find(|pair| pair[0].as_i64() < Some(offset)) {
            return Some(violation(
                format!("the request polled `{key}` from offset {offset}, but {pair} has a lower offset"),
                format!("`{key}` was asked for from offset {offset} on, and {pair} is before that"),
            ));
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::message::into_object;
    use super::*;

    fn violation_text(workload: WorkloadKind, request: Json, response: Json) -> String {
        find_problem(workload, &into_object(request), &into_object(response))
            .map_or_default(|violation| violation.history_text)
    }

    #[test]
    fn report_and_history_use_separate_wording() {
        let invalid_response = validate(
            WorkloadKind::LinKv,
            &into_object(json!({"type": "read"})),
            &into_object(json!({"type": "read_ok"})),
        )
        .unwrap();
        assert_eq!(
            invalid_response.explanation(),
            r#"sent the invalid response `{"type":"read_ok"}` to the request `{"type":"read"}`: the response must have a `value`"#
        );
        assert_eq!(
            invalid_response.history_text(),
            r#"was asked `{"type":"read"}` and answered `{"type":"read_ok"}`: the answer has a `value`"#
        );
    }

    #[test]
    fn response_must_have_the_expected_type_and_fields() {
        for (workload, request, response, expected) in [
            (WorkloadKind::Echo, json!({"type": "echo", "echo": 1}), json!({"type": "echo_ok", "echo": 1}), ""),
            (
                WorkloadKind::Echo,
                json!({"type": "echo", "echo": 1}),
                json!({"type": "echo_ok", "echo": 2}),
                "the same `echo`",
            ),
            (WorkloadKind::Echo, json!({"type": "echo", "echo": 1}), json!({"type": "echo", "echo": 1}), "`echo_ok`"),
            (WorkloadKind::LinKv, json!({"type": "read"}), json!({"type": "error", "code": 20}), ""),
            (WorkloadKind::LinKv, json!({"type": "read"}), json!({"type": "error"}), "has a `code`"),
            (WorkloadKind::LinKv, json!({"type": "read"}), json!({"type": "read_ok"}), "a `value`"),
            (WorkloadKind::Broadcast, json!({"type": "read"}), json!({"type": "read_ok", "value": []}), "`messages`"),
            (
                WorkloadKind::GCounter,
                json!({"type": "read"}),
                json!({"type": "read_ok", "value": "3"}),
                "a whole number",
            ),
        ] {
            let actual = violation_text(workload, request, response);
            assert!(actual.contains(expected) && actual.is_empty() == expected.is_empty(), "{expected}: {actual}");
        }
    }

    #[test]
    fn rejects_an_incomplete_or_modified_transaction() {
        let request = json!({"type": "txn", "txn": [["r", 1, null], ["append", 2, 5]]});
        let check_response = |txn: Json| {
            violation_text(WorkloadKind::TxnListAppend, request.clone(), json!({"type": "txn_ok", "txn": txn}))
        };
        assert_eq!(check_response(json!([["r", 1, [3]], ["append", 2, 5]])), "");
        assert_eq!(check_response(json!([["r", 1, null], ["append", 2, 5]])), "");
        assert!(check_response(json!([["r", 1, [3]]])).contains("2 operations were asked for, and 1 came back"));
        assert!(check_response(json!([["r", 1, 3], ["append", 2, 5]])).contains("is no answer to"));
        assert!(check_response(json!([["r", 1, [3]], ["append", 2, [5]]])).contains("is no answer to"));
        assert!(check_response(json!([["r", 7, [3]], ["append", 2, 5]])).contains("is no answer to"));
    }

    #[test]
    fn poll_response_must_match_the_requested_offsets() {
        let request = json!({"type": "poll", "offsets": {"a": 2}});
        let check_response =
            |msgs: Json| violation_text(WorkloadKind::Kafka, request.clone(), json!({"type": "poll_ok", "msgs": msgs}));
        assert_eq!(check_response(json!({"a": [[2, 9], [5, 1]]})), "");
        assert_eq!(check_response(json!({})), "");
        assert!(check_response(json!({"b": [[2, 9]]})).contains("nobody asked"));
        assert!(check_response(json!({"a": [[1, 9]]})).contains("before that"));
        assert!(check_response(json!({"a": [9]})).contains("pairs"));
    }
}
