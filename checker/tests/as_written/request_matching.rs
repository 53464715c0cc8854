//! Tests that responses must match their requests, and that different representations of a response are accepted.

use super::{assert_check_output, check_output, edn_history};

#[test]
fn a_response_must_have_the_steps_and_keys_of_its_request() {
    let txn_history =
        |request: &str, response: &str| edn_history(&format!("0 invoke txn {request};0 ok txn {response}"));
    for (model, request, matching_response, mismatched_response) in [
        ("rw-register", "[[:r 9 nil] [:w 8 1]]", "[[:r 9 nil] [:w 8 1]]", "[[:r 9 nil]]"),
        ("rw-register", "[[:w 8 1]]", "[[:w 8 1]]", "[[:w 8 2]]"),
        ("list-append", "[[:r 8 nil]]", "[[:r 8 []]]", "[[:r 9 nil]]"),
        ("list-append", "[[:r 8 nil]]", "[[:r 8]]", "[[:r 8 nil] [:append 8 1]]"),
        ("multi-register", "[[:read :x nil]]", "[[:read :x nil]]", "[[:read :y nil]]"),
        ("kafka", "[[:send 5 1] [:poll]]", "[[:send 5 [0 1]] [:poll {}]]", "[[:poll {}]]"),
    ] {
        assert_check_output(model, &txn_history(request, mismatched_response), "refused", "does not match the request");
        let output = check_output(model, None, txn_history(request, matching_response).as_bytes());
        assert!(!output.starts_with("refused"), "{model}: {output}");
    }
    let long_fork_history =
        |response: &str| edn_history(&format!("0 invoke read [[:r 0 nil] [:r 1 nil]];0 ok read {response}"));
    assert_check_output("long-fork", &long_fork_history("[[:r 0 1] [:r 1 nil]]"), "valid", "");
    assert_check_output("long-fork", &long_fork_history("[[:r 0 1]]"), "refused", "does not match the request");
}

#[test]
fn a_completion_must_have_the_key_of_its_invocation() {
    let history_with_completion_key = |key: &str| {
        format!(
            "{{\"process\":0,\"type\":\"invoke\",\"f\":\"read\",\"key\":\"x\"}}\n\
             {{\"process\":0,\"type\":\"ok\",\"f\":\"read\",\"key\":{key},\"value\":null}}"
        )
    };
    assert_check_output("register", &history_with_completion_key("\"x\""), "valid", "");
    assert_check_output("register", &history_with_completion_key("\"y\""), "refused", "\"y\"");
    assert_check_output(
        "register",
        &edn_history("0 invoke read [8 nil];0 ok read [9 nil]"),
        "refused",
        "does not match the request",
    );
}

#[test]
fn a_nil_response_acknowledges_the_requested_writes() {
    let template = "0 invoke txn [[:append 8 1]];0 ok txn nil;0 invoke txn [[:r 8 nil]];0 ok txn [[:r 8 SEEN]]";
    assert_check_output("list-append", &edn_history(&template.replace("SEEN", "[1]")), "valid", "");
    assert_check_output("list-append", &edn_history(&template.replace("SEEN", "[]")), "invalid", "");
    assert_check_output(
        "list-append",
        &edn_history("0 invoke txn [[:r 8 nil]];0 ok txn nil"),
        "refused",
        "the result nil does not match",
    );
}

#[test]
fn an_acknowledgment_is_not_treated_as_the_written_value() {
    let write_then_read = |response: &str, read_result: &str| {
        edn_history(&format!("0 invoke write 5;0 ok write {response};1 invoke read nil;1 ok read {read_result}"))
    };
    for response in ["\"OK\"", "true", "1", "{\"status\" 200}"] {
        assert_check_output("register", &write_then_read(response, "5"), "valid", "");
        assert_check_output("register", &write_then_read(response, "4"), "invalid", "");
    }
    assert_check_output("register", &write_then_read("5", "5"), "valid", "");
    let refused_cas = "0 invoke write 5;0 ok write 5;0 invoke cas [4 6];0 ok cas false;0 invoke read nil;0 ok read 5";
    assert_check_output("cas-register", &edn_history(refused_cas), "valid", "");
}

#[test]
fn a_number_may_be_read_as_text() {
    let write_then_read = |written_value: &str, read_result: &str| {
        edn_history(&format!(
            "0 invoke write {written_value};0 ok write {written_value};1 invoke read nil;1 ok read {read_result}"
        ))
    };
    assert_check_output("register", &write_then_read("1", "\"1\""), "valid", "");
    assert_check_output("register", &write_then_read("\"1\"", "1"), "valid", "");
    assert_check_output("register", &write_then_read("1", "\"2\""), "invalid", "");
    let writes_both_types =
        "0 invoke write 1;0 ok write 1;0 invoke write \"1\";0 ok write \"1\";0 invoke read nil;0 ok read 1";
    assert_check_output("register", &edn_history(writes_both_types), "invalid", "");
}

#[test]
fn the_reading_says_that_nil_reads_are_ignored() {
    let history =
        edn_history("0 invoke write 1;0 ok write 1;1 invoke read nil;1 ok read nil;1 invoke read nil;1 ok read 1");
    let output = check_output("register", Some("0"), history.as_bytes());
    assert!(output.starts_with("valid") && output.contains("read:nil=info"), "{output}");
    assert!(check_output("register", None, history.as_bytes()).starts_with("invalid"));
}

#[test]
fn a_read_step_without_a_value_is_checked_like_a_read_of_nil() {
    let write = "0 invoke txn [[:w :x 1]];0 ok txn [[:w :x 1]]";
    let read = |step: &str| format!("0 invoke txn [[:r :x nil]];0 ok txn [{step}]");
    let unknown_write = "1 invoke txn [[:w :x 1]];1 info txn [[:w :x 1]]";
    for model in ["multi-register", "rw-register"] {
        for start in [write.to_owned(), format!("{write};{}", read("[:r :x 1]")), unknown_write.to_owned()] {
            let output = |step| check_output(model, None, edn_history(&format!("{start};{}", read(step))).as_bytes());
            assert_eq!(output("[:r :x]"), output("[:r :x nil]"), "{model}: {start}");
        }
    }
}

#[test]
fn a_duplicate_element_is_not_reported_as_a_cycle() {
    let template = "0 invoke txn [[:append 0 1]];0 ok txn [[:append 0 1]];0 invoke txn [[:append 0 2]];0 ok txn [[:append 0 2]];\
                0 invoke txn [[:r 0 nil]];0 ok txn [[:r 0 SEEN]]";
    let anomalies_for = |read_result: &str| {
        let history =
            netsplit_checker::formats::read(edn_history(&template.replace("SEEN", read_result)).as_bytes(), None)
                .expect("EDN")
                .history;
        netsplit_checker::txn::analyze_list_append(&history)
            .anomalies
            .keys()
            .map(ToString::to_string)
            .collect::<Vec<_>>()
    };
    assert_eq!(anomalies_for("[1 2 1]"), ["duplicate-elements"]);
    assert!(anomalies_for("[1]").iter().any(|name| name.starts_with("G-single")), "{:?}", anomalies_for("[1]"));
}

#[test]
fn balances_in_a_list_are_a_snapshot() {
    let history_with_last_read = |balances: &str| {
        edn_history(&format!("0 invoke read nil;0 ok read [10 10];0 invoke read nil;0 ok read {balances}"))
    };
    assert_check_output("bank", &history_with_last_read("[15 5]"), "valid", "");
    assert_check_output("bank", &history_with_last_read("[10 5]"), "invalid: wrong-total", "");
}

#[test]
fn checks_maelstrom_broadcast_as_a_set() {
    let history_with_read = |read_result: &str| {
        edn_history(&format!("0 invoke broadcast 0;0 ok broadcast 0;1 invoke read nil;1 ok read {read_result}"))
    };
    assert_check_output("set-full", &history_with_read("[0]"), "valid", "");
    assert_check_output("set-full", &history_with_read("[]"), "invalid: lost", "");
}
