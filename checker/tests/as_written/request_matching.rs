//! Tests that responses must match their requests, and that different representations of a response are accepted.

use super::{check, check_output, edn};

#[test]
fn a_response_must_have_the_steps_and_keys_of_its_request() {
    let txn = |request: &str, response: &str| edn(&format!("0 invoke txn {request};0 ok txn {response}"));
    for (model, request, matching, mismatched) in [
        ("rw-register", "[[:r 9 nil] [:w 8 1]]", "[[:r 9 nil] [:w 8 1]]", "[[:r 9 nil]]"),
        ("rw-register", "[[:w 8 1]]", "[[:w 8 1]]", "[[:w 8 2]]"),
        ("list-append", "[[:r 8 nil]]", "[[:r 8 []]]", "[[:r 9 nil]]"),
        ("list-append", "[[:r 8 nil]]", "[[:r 8]]", "[[:r 8 nil] [:append 8 1]]"),
        ("multi-register", "[[:read :x nil]]", "[[:read :x nil]]", "[[:read :y nil]]"),
        ("kafka", "[[:send 5 1] [:poll]]", "[[:send 5 [0 1]] [:poll {}]]", "[[:poll {}]]"),
    ] {
        check(model, &txn(request, mismatched), "refused", "does not match the request");
        let output = check_output(model, None, txn(request, matching).as_bytes());
        assert!(!output.starts_with("refused"), "{model}: {output}");
    }
    let fork = |response: &str| edn(&format!("0 invoke read [[:r 0 nil] [:r 1 nil]];0 ok read {response}"));
    check("long-fork", &fork("[[:r 0 1] [:r 1 nil]]"), "valid", "");
    check("long-fork", &fork("[[:r 0 1]]"), "refused", "does not match the request");
}

#[test]
fn a_completion_must_have_the_key_of_its_invocation() {
    let read = |key: &str| {
        format!(
            "{{\"process\":0,\"type\":\"invoke\",\"f\":\"read\",\"key\":\"x\"}}\n\
             {{\"process\":0,\"type\":\"ok\",\"f\":\"read\",\"key\":{key},\"value\":null}}"
        )
    };
    check("register", &read("\"x\""), "valid", "");
    check("register", &read("\"y\""), "refused", "\"y\"");
    check("register", &edn("0 invoke read [8 nil];0 ok read [9 nil]"), "refused", "does not match the request");
}

#[test]
fn a_nil_response_acknowledges_the_requested_writes() {
    let template = "0 invoke txn [[:append 8 1]];0 ok txn nil;0 invoke txn [[:r 8 nil]];0 ok txn [[:r 8 SEEN]]";
    check("list-append", &edn(&template.replace("SEEN", "[1]")), "valid", "");
    check("list-append", &edn(&template.replace("SEEN", "[]")), "invalid", "");
    check("list-append", &edn("0 invoke txn [[:r 8 nil]];0 ok txn nil"), "refused", "the result nil does not match");
}

#[test]
fn an_acknowledgment_is_not_treated_as_the_written_value() {
    let write_then_read = |response: &str, read: &str| {
        edn(&format!("0 invoke write 5;0 ok write {response};1 invoke read nil;1 ok read {read}"))
    };
    for response in ["\"OK\"", "true", "1", "{\"status\" 200}"] {
        check("register", &write_then_read(response, "5"), "valid", "for a write; treating it as an acknowledgment");
        check("register", &write_then_read(response, "4"), "invalid", "for a write; treating it as an acknowledgment");
    }
    check("register", &write_then_read("5", "5"), "valid", "");
    let refused_cas = "0 invoke write 5;0 ok write 5;0 invoke cas [4 6];0 ok cas false;0 invoke read nil;0 ok read 5";
    check("cas-register", &edn(refused_cas), "valid", "");
}

#[test]
fn a_number_may_be_read_as_text() {
    let lines = |written: &str, read: &str| {
        edn(&format!("0 invoke write {written};0 ok write {written};1 invoke read nil;1 ok read {read}"))
    };
    check("register", &lines("1", "\"1\""), "valid", "as the same value");
    check("register", &lines("\"1\"", "1"), "valid", "as the same value");
    check("register", &lines("1", "\"2\""), "invalid", "");
    let writes_both_types =
        "0 invoke write 1;0 ok write 1;0 invoke write \"1\";0 ok write \"1\";0 invoke read nil;0 ok read 1";
    check("register", &edn(writes_both_types), "invalid", "");
}

#[test]
fn reports_the_number_of_ignored_nil_reads() {
    let history = edn("0 invoke write 1;0 ok write 1;1 invoke read nil;1 ok read nil;1 invoke read nil;1 ok read 1");
    let output = check_output("register", Some("0"), history.as_bytes());
    assert!(output.starts_with("valid") && output.contains("1 read returned nil"), "{output}");
    assert!(check_output("register", None, history.as_bytes()).starts_with("invalid"));
}

#[test]
fn a_duplicate_element_is_not_reported_as_a_cycle() {
    let template = "0 invoke txn [[:append 0 1]];0 ok txn [[:append 0 1]];0 invoke txn [[:append 0 2]];0 ok txn [[:append 0 2]];\
                0 invoke txn [[:r 0 nil]];0 ok txn [[:r 0 SEEN]]";
    let anomalies_for = |read_result: &str| {
        let history = netsplit_checker::formats::read(edn(&template.replace("SEEN", read_result)).as_bytes(), None)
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
    let reads = |last: &str| edn(&format!("0 invoke read nil;0 ok read [10 10];0 invoke read nil;0 ok read {last}"));
    check("bank", &reads("[15 5]"), "valid", "");
    check("bank", &reads("[10 5]"), "invalid: wrong-total", "");
}

#[test]
fn checks_maelstrom_broadcast_as_a_set() {
    let lines = |read_result: &str| {
        edn(&format!("0 invoke broadcast 0;0 ok broadcast 0;1 invoke read nil;1 ok read {read_result}"))
    };
    check("set-full", &lines("[0]"), "valid", "");
    check("set-full", &lines("[]"), "invalid: lost", "");
}
