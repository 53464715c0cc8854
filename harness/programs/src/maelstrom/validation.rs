//! Validates a response against its request. The schemas are those in Maelstrom's `workload/*.clj`.
//!
//! Go prints an empty slice or map as `null`, so `null` is accepted for both.

use serde_json::Value as Json;

use super::message::{Body, body_type, is_integer, quote, quote_body};
use super::options::WorkloadKind;

/// A response that does not match its request.
pub(super) struct InvalidResponse {
    pub(super) severity: Severity,
    /// The problem, as the end of a sentence whose subject is the node.
    pub(super) description: String,
}

/// The consequence of an invalid response. The outcome of its operation is always unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Severity {
    /// A field is missing or unexpected, as when a serializer omits an empty value. As in Maelstrom, the run fails only
    /// if no request of this type succeeds.
    Unusable,
    /// The response contradicts its request, which makes the run invalid.
    Violation,
}

/// The rule that a response breaks.
struct Problem(Severity, String);

fn violation(rule: impl Into<String>) -> Problem {
    Problem(Severity::Violation, rule.into())
}

/// The field that holds the result of a request.
struct ResultField {
    name: &'static str,
    /// The expected value, in the wording of a report.
    expected: &'static str,
    has_type: fn(&Json) -> bool,
}

impl ResultField {
    fn of(workload: WorkloadKind, request_type: &str) -> Option<ResultField> {
        let field = |name, expected, has_type| Some(ResultField { name, expected, has_type });
        match (request_type, workload) {
            ("echo", _) => field("echo", "a value", is_any),
            ("generate", _) => field("id", "a value", is_any),
            ("read", WorkloadKind::Broadcast) => field("messages", "a list", is_list),
            ("read", WorkloadKind::GSet) => field("value", "a list", is_list),
            ("read", WorkloadKind::GCounter | WorkloadKind::PnCounter) => field("value", "an integer", is_integer),
            ("read", _) => field("value", "a value", is_any),
            ("txn", _) => field("txn", "the completed operations", is_list),
            ("send", _) => field("offset", "an integer", is_integer),
            ("poll", _) => field("msgs", "an object that maps keys to [offset, message] pairs", is_message_map),
            ("list_committed_offsets", _) => field("offsets", "an object that maps keys to integers", is_offset_map),
            _ => None,
        }
    }

    fn check(&self, response: &Body) -> Result<(), Problem> {
        let severity = match response.get(self.name) {
            Some(value) if (self.has_type)(value) => return Ok(()),
            None | Some(Json::Null) => Severity::Unusable,
            Some(_) => Severity::Violation,
        };
        Err(Problem(severity, format!("the response must have {} in `{}`", self.expected, self.name)))
    }
}

fn is_any(_: &Json) -> bool {
    true
}

fn is_list(value: &Json) -> bool {
    value.is_array() || value.is_null()
}

/// Returns the items of a list, or no items for any other value.
fn items(list: &Json) -> &[Json] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn is_map_of(value: &Json, is_entry: impl Fn(&Json) -> bool) -> bool {
    value.is_null() || value.as_object().is_some_and(|entries| entries.values().all(is_entry))
}

fn is_offset_map(value: &Json) -> bool {
    is_map_of(value, is_integer)
}

fn is_message_map(value: &Json) -> bool {
    is_map_of(value, |pairs| {
        is_list(pairs) && items(pairs).iter().all(|pair| items(pair).len() == 2 && pair[0].is_i64())
    })
}

/// Checks a response that is not an error against its request, and returns `None` if the response is valid.
pub(super) fn validate(workload: WorkloadKind, request: &Body, response: &Body) -> Option<InvalidResponse> {
    let Problem(severity, rule) = check_response(workload, request, response).err()?;
    let [request, response] = [request, response].map(quote_without_ids);
    Some(InvalidResponse {
        // Every `echo` request must succeed.
        severity: if workload == WorkloadKind::Echo { Severity::Violation } else { severity },
        description: format!("sent the invalid response {response} to the request {request}: {rule}"),
    })
}

fn quote_without_ids(body: &Body) -> String {
    let mut body = body.clone();
    body.retain(|name, _| !["msg_id", "in_reply_to"].contains(&name.as_str()));
    quote_body(&body)
}

fn check_response(workload: WorkloadKind, request: &Body, response: &Body) -> Result<(), Problem> {
    let request_type = body_type(request);
    let expected_type = format!("{request_type}_ok");
    if body_type(response) != expected_type {
        return Err(violation(format!("the response must have the type `{expected_type}`")));
    }
    if request_type == "echo" && response.get("echo") != request.get("echo") {
        return Err(violation("the response must have the same `echo` as the request"));
    }

    let result_field = ResultField::of(workload, request_type);
    if let Some(field) = &result_field {
        field.check(response)?;
    }
    check_other_fields(response, result_field.map(|field| field.name))?;

    match request_type {
        "txn" => check_transaction(workload, items(&request["txn"]), items(&response["txn"])),
        "poll" => check_poll(&request["offsets"], &response["msgs"]),
        _ => Ok(()),
    }
}

fn check_other_fields(response: &Body, result_field: Option<&str>) -> Result<(), Problem> {
    for (name, value) in response {
        let rule = match name.as_str() {
            "type" | "in_reply_to" => continue,
            "msg_id" if is_integer(value) => continue,
            "msg_id" => "`msg_id` must be an integer, or be omitted".to_owned(),
            _ if result_field == Some(name) => continue,
            _ => format!("Maelstrom does not allow the field {} in this response", quote(name)),
        };
        return Err(Problem(Severity::Unusable, rule));
    }
    Ok(())
}

/// Checks the response to a transaction. Maelstrom accepts any list, but a missing operation or a changed key could hide
/// an anomaly.
fn check_transaction(workload: WorkloadKind, requested_ops: &[Json], returned_ops: &[Json]) -> Result<(), Problem> {
    if returned_ops.len() != requested_ops.len() {
        let rule =
            format!("the response must have {} operations, but it has {}", requested_ops.len(), returned_ops.len());
        return Err(violation(rule));
    }

    for (requested, returned) in requested_ops.iter().zip(returned_ops) {
        let value_matches = if requested[0] == "r" {
            workload != WorkloadKind::TxnListAppend || is_list(&returned[2])
        } else {
            returned[2] == requested[2]
        };
        if items(returned).len() != 3 || returned[0] != requested[0] || returned[1] != requested[1] || !value_matches {
            return Err(violation(format!("{returned} does not match the operation {requested}")));
        }
    }
    Ok(())
}

/// Checks that no log starts before its requested offset. The client ignores the logs that it did not request.
fn check_poll(offsets: &Json, messages: &Json) -> Result<(), Problem> {
    for (key, offset) in offsets.as_object().into_iter().flatten() {
        if let Some(pair) = items(&messages[key]).iter().find(|pair| pair[0].as_i64() < offset.as_i64()) {
            let rule = format!("the request polled `{key}` from offset {offset}, but {pair} has a lower offset");
            return Err(violation(rule));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::message::into_object;
    use super::WorkloadKind::{Broadcast, Echo, GCounter, GSet, Kafka, LinKv, TxnListAppend};
    use super::*;

    /// Asserts the severity and the rule of a response, which has the matching type unless `fields` has another type.
    #[track_caller]
    fn assert_problem(workload: WorkloadKind, request: &Json, fields: Json, expected: &str) {
        let request = into_object(request.clone());
        let mut response = into_object(fields);
        response.entry("type").or_insert(format!("{}_ok", body_type(&request)).into());

        let invalid = validate(workload, &request, &response);
        let actual = invalid.map_or_default(|invalid| format!("{} ({:?})", invalid.description, invalid.severity));
        assert!(actual.ends_with(expected) && actual.is_empty() == expected.is_empty(), "{expected}: {actual}");
    }

    #[test]
    fn response_must_have_the_expected_type_and_fields() {
        let echo = &json!({"type": "echo", "echo": 1});
        let read = &json!({"type": "read"});
        for (workload, request, response, expected) in [
            (Echo, echo, json!({"echo": 1, "msg_id": 7, "in_reply_to": 1}), ""),
            (Echo, echo, json!({"echo": 2}), "the same `echo` as the request (Violation)"),
            (Echo, echo, json!({"type": "echo", "echo": 1}), "`echo_ok` (Violation)"),
            (Echo, echo, json!({"echo": 1, "x": 1}), "`x` in this response (Violation)"),
            (LinKv, read, json!({}), "a value in `value` (Unusable)"),
            (LinKv, read, json!({"value": 1, "key": 1}), "`key` in this response (Unusable)"),
            (LinKv, read, json!({"value": 1, "msg_id": null}), "or be omitted (Unusable)"),
            (Broadcast, read, json!({"value": []}), "a list in `messages` (Unusable)"),
            (Broadcast, read, json!({"messages": null}), ""),
            (GSet, read, json!({"value": null}), ""),
            (GCounter, read, json!({"value": "3"}), "an integer in `value` (Violation)"),
            (Kafka, &json!({"type": "list_committed_offsets"}), json!({"offsets": null}), ""),
        ] {
            assert_problem(workload, request, response, expected);
        }
    }

    #[test]
    fn rejects_an_incomplete_or_modified_transaction() {
        let request = json!({"type": "txn", "txn": [["r", 1, null], ["append", 2, 5]]});
        for (txn, expected) in [
            (json!([["r", 1, [3]], ["append", 2, 5]]), ""),
            (json!([["r", 1, null], ["append", 2, 5]]), ""),
            (json!([["r", 1, [3]]]), "must have 2 operations, but it has 1 (Violation)"),
            (json!([["r", 1, 3], ["append", 2, 5]]), r#"the operation ["r",1,null] (Violation)"#),
            (json!([["r", 1, [3]], ["append", 2, [5]]]), r#"the operation ["append",2,5] (Violation)"#),
            (json!([["r", 7, [3]], ["append", 2, 5]]), r#"the operation ["r",1,null] (Violation)"#),
        ] {
            assert_problem(TxnListAppend, &request, json!({"txn": txn}), expected);
        }
    }

    #[test]
    fn poll_response_must_match_the_requested_offsets() {
        let request = json!({"type": "poll", "offsets": {"a": 2}});
        for (messages, expected) in [
            (json!({"a": [[2, 9], [5, 1]]}), ""),
            (json!({}), ""),
            (json!(null), ""),
            (json!({"a": null}), ""),
            (json!({"b": [[2, 9]]}), ""),
            (json!({"a": [[1, 9]]}), "has a lower offset (Violation)"),
            (json!({"a": [9]}), "pairs in `msgs` (Violation)"),
        ] {
            assert_problem(Kafka, &request, json!({"msgs": messages}), expected);
        }
    }
}
