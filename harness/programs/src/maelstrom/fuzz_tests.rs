//! Property tests that feed arbitrary node output to the message parser and the response validator.

use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Value as Json, json};

use super::message::{Message, into_object};
use super::options::WorkloadKind;
use super::validation;
use crate::fuzz;

const STRING_DICTIONARY: &[&str] =
    &["type", "msg_id", "in_reply_to", "id", "n1", "c1", "r", "append", "a", "error", "\u{1b}\n"];

/// Generates a request and a response of the matching type, with arbitrary contents.
fn arb_request_and_response() -> impl Strategy<Value = (WorkloadKind, Json, Json)> {
    let requests = vec![
        (WorkloadKind::Echo, json!({ "type": "echo", "echo": 1 }), "echo"),
        (WorkloadKind::Broadcast, json!({ "type": "read" }), "messages"),
        (WorkloadKind::PnCounter, json!({ "type": "read" }), "value"),
        (WorkloadKind::TxnListAppend, json!({ "type": "txn", "txn": [["r", 1, null]] }), "txn"),
        (WorkloadKind::Kafka, json!({ "type": "send" }), "offset"),
        (WorkloadKind::Kafka, json!({ "type": "poll", "offsets": { "a": 0 } }), "msgs"),
        (WorkloadKind::Kafka, json!({ "type": "list_committed_offsets" }), "offsets"),
    ];
    (select(requests), fuzz::json(STRING_DICTIONARY)).prop_map(|((workload, request, field), value)| {
        let response = json!({ "type": format!("{}_ok", request["type"].as_str().unwrap()), field: value });
        (workload, request, response)
    })
}

fn arb_output_line() -> impl Strategy<Value = Vec<u8>> {
    let body =
        prop_oneof![fuzz::json(STRING_DICTIONARY), arb_request_and_response().prop_map(|(_, _, response)| response)];
    let message = (select(&["n1", "c1", "lin-kv"][..]), body)
        .prop_map(|(dest, body)| json!({ "src": "n0", "dest": dest, "body": body }));
    fuzz::mutated(message.prop_map(|message| message.to_string().into_bytes()))
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 1000, ..fuzz::config() })]

    #[test]
    fn a_line_is_forwarded_unchanged_or_refused_with_a_printable_message(line in arb_output_line()) {
        match Message::parse(&line) {
            Ok(message) => {
                let forwarded_message = Message::parse(&message.line_with_id(&line, 7)).unwrap();
                prop_assert_eq!(forwarded_message.summary(), message.summary());
                prop_assert_eq!((forwarded_message.src, forwarded_message.dest, forwarded_message.body), (message.src, message.dest, message.body));
            }
            Err(error) => prop_assert!(!error.description.contains(char::is_control), "{error:?}"),
        }
    }

    #[test]
    fn a_response_without_its_result_is_refused((workload, request, response) in arb_request_and_response()) {
        let (request, mut response) = (into_object(request), into_object(response));
        let _must_not_panic = validation::validate(workload, &request, &response);
        response.retain(|name, _| name == "type");
        prop_assert!(validation::validate(workload, &request, &response).is_some());
    }
}

#[test]
fn deep_nesting_is_refused_with_a_short_message() {
    let line = format!(r#"{{"src":"n0","dest":"n1","body":{}{}}}"#, "[".repeat(100_000), "]".repeat(100_000));
    assert!(Message::parse(line.as_bytes()).is_err_and(|error| error.description.len() < 1000));
}
