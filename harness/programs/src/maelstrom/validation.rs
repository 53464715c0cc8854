//! Validates a response against its request: the type, the required fields and, for a transaction, every requested
//! operation.

use serde_json::{Map, Value as Json};

use super::message::{body_type, quote};
use super::options::Kind;

/// A response that does not match its request.
pub(super) struct InvalidResponse {
    request: String,
    response: String,
    problem: Problem,
}

/// The rule of the protocol that a response breaks.
enum Problem {
    NoErrorCode,
    WrongType { expected: String },
    WrongEcho,
    MissingField(Field),
    WrongLength { requested: usize, returned: usize },
    WrongOperation { requested: Json, returned: Json },
    UnrequestedKey { key: String },
    NotPairs { key: String },
    BeforeOffset { key: String, offset: i64, pair: Json },
}

/// A field that a response must have.
#[derive(Clone, Copy)]
enum Field {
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

impl Problem {
    fn explanation(&self) -> String {
        match self {
            Problem::NoErrorCode => "an error must have an integer `code`".into(),
            Problem::WrongType { expected } => format!("the response must have the type `{expected}`"),
            Problem::WrongEcho => "the response must have the same `echo` as the request".into(),
            Problem::MissingField(field) => {
                let required = match field {
                    Field::Id => "an `id`",
                    Field::Messages => "a list in `messages`",
                    Field::ListValue => "a list in `value`",
                    Field::IntegerValue => "an integer in `value`",
                    Field::Value => "a `value`",
                    Field::Transaction => "the completed operations in `txn`",
                    Field::Offset => "an integer in `offset`",
                    Field::PolledMessages => "an object in `msgs` that maps keys to [offset, message] pairs",
                    Field::Offsets => "an object in `offsets` that maps keys to integers",
                };
                format!("the response must have {required}")
            }
            Problem::WrongLength { requested, returned } => {
                format!("the response must have {requested} operations, but it has {returned}")
            }
            Problem::WrongOperation { requested, returned } => {
                format!("{returned} does not match the operation {requested}")
            }
            Problem::UnrequestedKey { key } => format!("the request did not include the key `{key}`"),
            Problem::NotPairs { key } => format!("the messages for `{key}` must be a list of [offset, message] pairs"),
            Problem::BeforeOffset { key, offset, pair } => {
                format!("the request polled `{key}` from offset {offset}, but {pair} has a lower offset")
            }
        }
    }

    fn history_text(&self) -> String {
        match self {
            Problem::NoErrorCode => "an error has a `code`, which is a whole number".into(),
            Problem::WrongType { expected } => format!("the type of the answer is `{expected}`"),
            Problem::WrongEcho => "the answer has the same `echo`".into(),
            Problem::MissingField(field) => {
                let required = match field {
                    Field::Id => "an `id`",
                    Field::Messages => "`messages`, a list",
                    Field::ListValue => "a `value`, a list",
                    Field::IntegerValue => "a `value`, a whole number",
                    Field::Value => "a `value`",
                    Field::Transaction => "the `txn`, filled in",
                    Field::Offset => "an `offset`, a whole number",
                    Field::PolledMessages => "`msgs`, pairs of an offset and a message by their keys",
                    Field::Offsets => "`offsets`, whole numbers by their keys",
                };
                format!("the answer has {required}")
            }
            Problem::WrongLength { requested, returned } => {
                format!("{requested} operations were asked for, and {returned} came back")
            }
            Problem::WrongOperation { requested, returned } => format!("{returned} is no answer to {requested}"),
            Problem::UnrequestedKey { key } => format!("nobody asked for the key `{key}`"),
            Problem::NotPairs { key } => format!("the messages of `{key}` are pairs of an offset and a message"),
            Problem::BeforeOffset { key, offset, pair } => {
                format!("`{key}` was asked for from offset {offset} on, and {pair} is before that")
            }
        }
    }
}

/// Checks a response against its request, and returns `None` if the response is valid.
pub(super) fn validate(
    workload: Kind,
    request: &Map<String, Json>,
    response: &Map<String, Json>,
) -> Option<InvalidResponse> {
    let problem = find_problem(workload, request, response)?;
    let format_body = |body: &Map<String, Json>| quote(&Json::Object(body.clone()).to_string());
    Some(InvalidResponse { request: format_body(request), response: format_body(response), problem })
}

fn find_problem(workload: Kind, request: &Map<String, Json>, response: &Map<String, Json>) -> Option<Problem> {
    let request_type = body_type(request);
    if body_type(response) == "error" {
        let has_code = response.get("code").is_some_and(Json::is_i64);
        return (!has_code).then_some(Problem::NoErrorCode);
    }
    let expected = format!("{request_type}_ok");
    if body_type(response) != expected {
        return Some(Problem::WrongType { expected });
    }
    let field = |name: &str| response.get(name);
    let is_integer = |name: &str| field(name).is_some_and(|value| value.is_i64() || value.is_u64());
    let require = |is_present: bool, required: Field| (!is_present).then_some(Problem::MissingField(required));
    match request_type {
        "echo" if field("echo") != request.get("echo") => Some(Problem::WrongEcho),
        "generate" => require(field("id").is_some(), Field::Id),
        "read" => match workload {
            Kind::Broadcast => require(field("messages").is_some_and(Json::is_array), Field::Messages),
            Kind::GSet => require(field("value").is_some_and(Json::is_array), Field::ListValue),
            Kind::GCounter | Kind::PnCounter => require(is_integer("value"), Field::IntegerValue),
            _ => require(field("value").is_some(), Field::Value),
        },
        "txn" => validate_transaction(workload, request.get("txn")?, field("txn")),
        "send" => require(is_integer("offset"), Field::Offset),
        "poll" => validate_poll(request.get("offsets")?, field("msgs")),
        "list_committed_offsets" => require(
            field("offsets").and_then(Json::as_object).is_some_and(|offsets| offsets.values().all(Json::is_i64)),
            Field::Offsets,
        ),
        _ => None,
    }
}

/// Validates the response to a transaction. Maelstrom accepts any list, but a missing operation or a changed key could
/// hide an anomaly.
fn validate_transaction(workload: Kind, requested: &Json, returned: Option<&Json>) -> Option<Problem> {
    let Some(Json::Array(returned)) = returned else { return Some(Problem::MissingField(Field::Transaction)) };
    let requested = requested.as_array()?;
    if returned.len() != requested.len() {
        return Some(Problem::WrongLength { requested: requested.len(), returned: returned.len() });
    }
    let mismatch = requested.iter().zip(returned).find(|(requested, returned)| {
        let is_read = requested[0] == "r";
        let value_matches = match &returned[2] {
            value if !is_read => *value == requested[2],
            Json::Null => true,
            value => workload != Kind::TxnListAppend || value.is_array(),
        };
        returned.as_array().is_none_or(|parts| parts.len() != 3)
            || returned[0] != requested[0]
            || returned[1] != requested[1]
            || !value_matches
    });
    mismatch.map(|(requested, returned)| Problem::WrongOperation {
        requested: requested.clone(),
        returned: returned.clone(),
    })
}

fn validate_poll(offsets: &Json, messages: Option<&Json>) -> Option<Problem> {
    let Some(Json::Object(messages)) = messages else { return Some(Problem::MissingField(Field::PolledMessages)) };
    for (key, pairs) in messages {
        let Some(offset) = offsets.get(key).and_then(Json::as_i64) else {
            return Some(Problem::UnrequestedKey { key: key.clone() });
        };
        let is_pair = |pair: &Json| pair.as_array().is_some_and(|pair| pair.len() == 2 && pair[0].is_i64());
        let Some(pairs) = pairs.as_array().filter(|pairs| pairs.iter().all(is_pair)) else {
            return Some(Problem::NotPairs { key: key.clone() });
        };
        if let Some(early_pair) = pairs.iter().find(|pair| pair[0].as_i64() < Some(offset)) {
            return Some(Problem::BeforeOffset { key: key.clone(), offset, pair: early_pair.clone() });
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::message::into_object;
    use super::*;

    fn check(workload: Kind, request: Json, response: Json) -> String {
        find_problem(workload, &into_object(request), &into_object(response))
            .as_ref()
            .map(Problem::history_text)
            .unwrap_or_default()
    }

    #[test]
    fn report_and_history_use_separate_wording() {
        let invalid =
            validate(Kind::LinKv, &into_object(json!({"type": "read"})), &into_object(json!({"type": "read_ok"})))
                .unwrap();
        assert_eq!(
            invalid.explanation(),
            r#"sent the invalid response `{"type":"read_ok"}` to the request `{"type":"read"}`: the response must have a `value`"#
        );
        assert_eq!(
            invalid.history_text(),
            r#"was asked `{"type":"read"}` and answered `{"type":"read_ok"}`: the answer has a `value`"#
        );
    }

    #[test]
    fn response_must_have_the_expected_type_and_fields() {
        for (workload, request, response, expected) in [
            (Kind::Echo, json!({"type": "echo", "echo": 1}), json!({"type": "echo_ok", "echo": 1}), ""),
            (Kind::Echo, json!({"type": "echo", "echo": 1}), json!({"type": "echo_ok", "echo": 2}), "the same `echo`"),
            (Kind::Echo, json!({"type": "echo", "echo": 1}), json!({"type": "echo", "echo": 1}), "`echo_ok`"),
            (Kind::LinKv, json!({"type": "read"}), json!({"type": "error", "code": 20}), ""),
            (Kind::LinKv, json!({"type": "read"}), json!({"type": "error"}), "has a `code`"),
            (Kind::LinKv, json!({"type": "read"}), json!({"type": "read_ok"}), "a `value`"),
            (Kind::Broadcast, json!({"type": "read"}), json!({"type": "read_ok", "value": []}), "`messages`"),
            (Kind::GCounter, json!({"type": "read"}), json!({"type": "read_ok", "value": "3"}), "a whole number"),
        ] {
            let actual = check(workload, request, response);
            assert!(actual.contains(expected) && actual.is_empty() == expected.is_empty(), "{expected}: {actual}");
        }
    }

    #[test]
    fn rejects_an_incomplete_or_modified_transaction() {
        let request = json!({"type": "txn", "txn": [["r", 1, null], ["append", 2, 5]]});
        let check_response =
            |txn: Json| check(Kind::TxnListAppend, request.clone(), json!({"type": "txn_ok", "txn": txn}));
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
        let check_response = |msgs: Json| check(Kind::Kafka, request.clone(), json!({"type": "poll_ok", "msgs": msgs}));
        assert_eq!(check_response(json!({"a": [[2, 9], [5, 1]]})), "");
        assert_eq!(check_response(json!({})), "");
        assert!(check_response(json!({"b": [[2, 9]]})).contains("nobody asked"));
        assert!(check_response(json!({"a": [[1, 9]]})).contains("before that"));
        assert!(check_response(json!({"a": [9]})).contains("pairs"));
    }
}
