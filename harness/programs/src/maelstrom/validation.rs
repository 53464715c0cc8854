//! Validates a response against its request: the type, the required fields and, for a transaction, every requested
//! operation.

use serde_json::{Map, Value as Json};

use super::message::{body_type, quote};
use super::options::WorkloadKind;

/// A response that does not match its request.
pub(super) struct InvalidResponse {
    request: String,
    response: String,
    problem: ProtocolViolation,
}

/// The rule of the protocol that a response breaks.
enum ProtocolViolation {
    NoErrorCode,
    WrongType { expected_type: String },
    WrongEcho,
    MissingField(RequiredField),
    WrongLength { requested_count: usize, returned_count: usize },
    WrongOperation { requested_op: Json, returned_op: Json },
    UnrequestedKey { key: String },
    MalformedPairs { key: String },
    OffsetTooLow { key: String, offset: i64, pair: Json },
}

/// A field that a response must have.
#[derive(Clone, Copy)]
enum RequiredField {
    Id,
    Messages,
    ListValue,
    IntegerValue,
    Value,
    Transaction,
    Offset,
    PolledMessages,
    Offsets,
}

impl InvalidResponse {
    /// Describes the problem for a report, as the end of a sentence whose subject is the node.
    pub(super) fn explanation(&self) -> String {
        format!(
            "sent the invalid response {} to the request {}: {}",
            self.response,
            self.request,
            self.problem.explanation()
        )
    }

    /// Returns the error that the history records. This text is part of the digest, so it must never change.
    pub(super) fn history_text(&self) -> String {
        format!("was asked {} and answered {}: {}", self.request, self.response, self.problem.history_text())
    }
}

impl ProtocolViolation {
    fn explanation(&self) -> String {
        match self {
            ProtocolViolation::NoErrorCode => "an error must have an integer `code`".into(),
            ProtocolViolation::WrongType { expected_type: expected } => {
                format!("the response must have the type `{expected}`")
            }
            ProtocolViolation::WrongEcho => "the response must have the same `echo` as the request".into(),
            ProtocolViolation::MissingField(field) => {
                let field_description = match field {
                    RequiredField::Id => "an `id`",
                    RequiredField::Messages => "a list in `messages`",
                    RequiredField::ListValue => "a list in `value`",
                    RequiredField::IntegerValue => "an integer in `value`",
                    RequiredField::Value => "a `value`",
                    RequiredField::Transaction => "the completed operations in `txn`",
                    RequiredField::Offset => "an integer in `offset`",
                    RequiredField::PolledMessages => "an object in `msgs` that maps keys to [offset, message] pairs",
                    RequiredField::Offsets => "an object in `offsets` that maps keys to integers",
                };
                format!("the response must have {field_description}")
            }
            ProtocolViolation::WrongLength { requested_count: requested, returned_count: returned } => {
                format!("the response must have {requested} operations, but it has {returned}")
            }
            ProtocolViolation::WrongOperation { requested_op: requested, returned_op: returned } => {
                format!("{returned} does not match the operation {requested}")
            }
            ProtocolViolation::UnrequestedKey { key } => format!("the request did not include the key `{key}`"),
            ProtocolViolation::MalformedPairs { key } => {
                format!("the messages for `{key}` must be a list of [offset, message] pairs")
            }
            ProtocolViolation::OffsetTooLow { key, offset, pair } => {
                format!("the request polled `{key}` from offset {offset}, but {pair} has a lower offset")
            }
        }
    }

    fn history_text(&self) -> String {
        match self {
            ProtocolViolation::NoErrorCode => "an error has a `code`, which is a whole number".into(),
            ProtocolViolation::WrongType { expected_type: expected } => {
                format!("the type of the answer is `{expected}`")
            }
            ProtocolViolation::WrongEcho => "the answer has the same `echo`".into(),
            ProtocolViolation::MissingField(field) => {
                let field_description = match field {
                    RequiredField::Id => "an `id`",
                    RequiredField::Messages => "`messages`, a list",
                    RequiredField::ListValue => "a `value`, a list",
                    RequiredField::IntegerValue => "a `value`, a whole number",
                    RequiredField::Value => "a `value`",
                    RequiredField::Transaction => "the `txn`, filled in",
                    RequiredField::Offset => "an `offset`, a whole number",
                    RequiredField::PolledMessages => "`msgs`, pairs of an offset and a message by their keys",
                    RequiredField::Offsets => "`offsets`, whole numbers by their keys",
                };
                format!("the answer has {field_description}")
            }
            ProtocolViolation::WrongLength { requested_count: requested, returned_count: returned } => {
                format!("{requested} operations were asked for, and {returned} came back")
            }
            ProtocolViolation::WrongOperation { requested_op: requested, returned_op: returned } => {
                format!("{returned} is no answer to {requested}")
            }
            ProtocolViolation::UnrequestedKey { key } => format!("nobody asked for the key `{key}`"),
            ProtocolViolation::MalformedPairs { key } => {
                format!("the messages of `{key}` are pairs of an offset and a message")
            }
            ProtocolViolation::OffsetTooLow { key, offset, pair } => {
                format!("`{key}` was asked for from offset {offset} on, and {pair} is before that")
            }
        }
    }
}

/// Checks a response against its request, and returns `None` if the response is valid.
pub(super) fn validate(
    workload: WorkloadKind,
    request: &Map<String, Json>,
    response: &Map<String, Json>,
) -> Option<InvalidResponse> {
    let problem = find_problem(workload, request, response)?;
    let format_body = |body: &Map<String, Json>| quote(&Json::Object(body.clone()).to_string());
    Some(InvalidResponse { request: format_body(request), response: format_body(response), problem })
}

fn find_problem(
    workload: WorkloadKind,
    request: &Map<String, Json>,
    response: &Map<String, Json>,
) -> Option<ProtocolViolation> {
    let request_type = body_type(request);
    if body_type(response) == "error" {
        let has_code = response.get("code").is_some_and(Json::is_i64);
        return (!has_code).then_some(ProtocolViolation::NoErrorCode);
    }
    let expected_type = format!("{request_type}_ok");
    if body_type(response) != expected_type {
        return Some(ProtocolViolation::WrongType { expected_type });
    }
    let field = |name: &str| response.get(name);
    let is_integer = |name: &str| field(name).is_some_and(|value| value.is_i64() || value.is_u64());
    let require = |is_present: bool, required_field: RequiredField| {
        (!is_present).then_some(ProtocolViolation::MissingField(required_field))
    };
    match request_type {
        "echo" if field("echo") != request.get("echo") => Some(ProtocolViolation::WrongEcho),
        "generate" => require(field("id").is_some(), RequiredField::Id),
        "read" => match workload {
            WorkloadKind::Broadcast => require(field("messages").is_some_and(Json::is_array), RequiredField::Messages),
            WorkloadKind::GSet => require(field("value").is_some_and(Json::is_array), RequiredField::ListValue),
            WorkloadKind::GCounter | WorkloadKind::PnCounter => {
                require(is_integer("value"), RequiredField::IntegerValue)
            }
            _ => require(field("value").is_some(), RequiredField::Value),
        },
        "txn" => validate_transaction(workload, request.get("txn")?, field("txn")),
        "send" => require(is_integer("offset"), RequiredField::Offset),
        "poll" => validate_poll(request.get("offsets")?, field("msgs")),
        "list_committed_offsets" => require(
            field("offsets").and_then(Json::as_object).is_some_and(|offsets| offsets.values().all(Json::is_i64)),
            RequiredField::Offsets,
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
        return Some(ProtocolViolation::MissingField(RequiredField::Transaction));
    };
    let requested_ops = requested_ops.as_array()?;
    if returned_ops.len() != requested_ops.len() {
        return Some(ProtocolViolation::WrongLength {
            requested_count: requested_ops.len(),
            returned_count: returned_ops.len(),
        });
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
    mismatch.map(|(request_step, response_step)| ProtocolViolation::WrongOperation {
        requested_op: request_step.clone(),
        returned_op: response_step.clone(),
    })
}

fn validate_poll(offsets: &Json, messages: Option<&Json>) -> Option<ProtocolViolation> {
    let Some(Json::Object(messages)) = messages else {
        return Some(ProtocolViolation::MissingField(RequiredField::PolledMessages));
    };
    for (key, pairs) in messages {
        let Some(offset) = offsets.get(key).and_then(Json::as_i64) else {
            return Some(ProtocolViolation::UnrequestedKey { key: key.clone() });
        };
        let is_pair = |pair: &Json| pair.as_array().is_some_and(|pair| pair.len() == 2 && pair[0].is_i64());
        let Some(pairs) = pairs.as_array().filter(|pairs| pairs.iter().all(is_pair)) else {
            return Some(ProtocolViolation::MalformedPairs { key: key.clone() });
        };
        if let Some(early_pair) = pairs.iter().find(|pair| pair[0].as_i64() < Some(offset)) {
            return Some(ProtocolViolation::OffsetTooLow { key: key.clone(), offset, pair: early_pair.clone() });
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
            .as_ref()
            .map(ProtocolViolation::history_text)
            .unwrap_or_default()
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
