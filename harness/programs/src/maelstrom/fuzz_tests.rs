//! Property tests that feed arbitrary node output to the message parser and the response validator.

use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Value as Json, json};

use super::message::{Message, into_object};
use super::options::Kind;
use super::validation;
use crate::fuzz;

const STRINGS: &[&str] = &["type", "msg_id", "in_reply_to", "id", "n1", "c1", "r", "append", "a", "error", "\u{1b}\n"];

/// Generates a request and a response of the matching type, with arbitrary contents.
fn exchange() -> impl Strategy<Value = (Kind, Json, Json)> {
    let requests = vec![
        (Kind::Echo, json!({ "type": "echo", "echo": 1 }), "echo"),
        (Kind::Broadcast, json!({ "type": "read" }), "messages"),
        (Kind::PnCounter, json!({ "type": "read" }), "value"),
        (Kind::TxnListAppend, json!({ "type": "txn", "txn": [["r", 1, null]] }), "txn"),
        (Kind::Kafka, json!({ "type": "send" }), "offset"),
        (Kind::Kafka, json!({ "type": "poll", "offsets": { "a": 0 } }), "msgs"),
        (Kind::Kafka, json!({ "type": "list_committed_offsets" }), "offsets"),
    ];
    (select(requests), fuzz::json(STRINGS)).prop_map(|((workload, request, field), value)| {
        let response = json!({ "type": format!("{}_ok", request["type"].as_str().unwrap()), field: value });
        (workload, request, response)
    })
}

fn line() -> impl Strategy<Value = Vec<u8>> {
    let body = prop_oneof![fuzz::json(STRINGS), exchange().prop_map(|(_, _, response)| response)];
    let message = (select(&["n1", "c1", "lin-kv"][..]), body)
        .prop_map(|(dest, body)| json!({ "src": "n0", "dest": dest, "body": body }));
    fuzz::mutated(message.prop_map(|message| message.to_string().into_bytes()))
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 1000, ..fuzz::config() })]

    #[test]
    fn a_line_is_forwarded_unchanged_or_refused_with_a_printable_message(line in line()) {
        match Message::parse(&line) {
            Ok(message) => {
                let forwarded = Message::parse(&message.line_with_id(&line, 7)).unwrap();
                prop_assert_eq!(forwarded.summary(), message.summary());
                prop_assert_eq!((forwarded.src, forwarded.dest, forwarded.body), (message.src, message.dest, message.body));
            }
            Err(error) => prop_assert!(!error.text.contains(char::is_control), "{error:?}"),
        }
    }

    #[test]
    fn a_response_without_its_result_is_refused((workload, request, response) in exchange()) {
        let (request, mut response) = (into_object(request), into_object(response));
        let _must_not_panic = validation::validate(workload, &request, &response);
        response.retain(|name, _| name == "type");
        prop_assert!(validation::validate(workload, &request, &response).is_some());
    }
}

#[test]
fn deep_nesting_is_refused_with_a_short_message() {
    let line = format!(r#"{{"src":"n0","dest":"n1","body":{}{}}}"#, "[".repeat(100_000), "]".repeat(100_000));
    assert!(Message::parse(line.as_bytes()).is_err_and(|error| error.text.len() < 1000));
}
