//! Tests how missing keys are read, and that each question comes with options that settle it.

use super::{assert_check_output, assert_question, check_output, sequential_history};

#[test]
fn a_missing_key_may_read_as_nil_or_an_empty_string() {
    for missing in ["nil", "\"\""] {
        for (model, update, read, result) in [
            ("register", "put \"a\"", "get", "\"a\""),
            ("cas-register", "cas [MISSING 1]", "read", "1"),
            ("sequential", "write 1", "read", "1"),
            ("kv", "append \"a\"", "get", "\"a\""),
            ("counter", "add 3", "read", "3"),
            ("counter-lin", "add 3", "read", "3"),
            ("pn-counter(final reads)", "add 3", "read", "3"),
            ("fifo-queue", "enqueue 1", "dequeue", "1"),
        ] {
            let history = |last_result: &str| {
                let operations = format!("{read} -> MISSING; {update}; {read} -> {last_result}");
                sequential_history(&operations.replace("MISSING", missing))
            };
            assert_check_output(model, &history(result), "valid", "");
            assert_check_output(model, &history(missing), "invalid", "");
        }
    }
    let go_delete = sequential_history("put \"a\"; delete \"\"; get -> \"\"");
    assert_check_output("register", &go_delete, "valid", "");
    let written_empty_string = sequential_history("write \"\"; read -> \"\"; read -> nil");
    assert_check_output("register", &written_empty_string, "invalid", "");
}

#[test]
fn a_verdict_that_depends_on_the_meaning_of_the_values_is_a_question() {
    for (model, operations, option) in [
        ("register", "read -> 0; write 1; read -> 1", "--init 0"),
        ("cas-register", "cas [0 1]; read -> 1", "--init 0"),
        ("rw-register/serializable", "txn [[:r :x nil]] -> [[:r :x 0]]", "--init 0"),
        ("counter", "read -> 100; add 1; read -> 101", "--init 100"),
        ("counter", "add 1; read -> 101; add 2; read -> 103", "--init 100"),
        ("counter-lin", "inc -> 101; inc -> 102", "--init 100"),
        ("register", "write [:a 1]; write [:b 2]; read -> [:a 1]", "values=independent"),
        ("counter", "add 1; add 2; add 3; read -> 3", "values=results"),
        ("register", "write 1; read -> \"timeout\"", "read:timeout=info"),
    ] {
        assert_question(model, &sequential_history(operations), option);
    }
}

#[test]
fn a_violation_that_no_reading_explains_stands() {
    for (model, operations) in [
        ("register", "write 1; read -> 7"),
        ("register", "read -> 0; write 1; read -> 0"),
        ("register", "write 1; delete -> true; delete -> true"),
        ("counter", "read -> 0; add 1; read -> 2"),
        ("counter", "add; read -> 5"),
        ("counter", "add 1; read -> 1; add 2; read -> 5"),
        ("counter", "add 8; add -3; read -> 2"),
        ("total-queue", "enqueue 1; drain -> []"),
    ] {
        assert_check_output(model, &sequential_history(operations), "invalid", "");
    }
}

#[test]
fn a_queue_that_was_never_drained_has_lost_nothing() {
    let history = sequential_history("enqueue 1; enqueue 2; dequeue -> 1");
    assert_check_output("total-queue", &history, "unknown", "--model unordered-queue");
}

#[test]
fn a_convention_of_the_model_is_reported_with_a_way_to_change_it() {
    for (operations, verdict, init, new_verdict) in [
        ("read -> {0 4 1 5}", "valid", "10", "invalid"),
        ("read -> {0 -1 1 5}", "invalid", "{:negative-balances? true}", "valid"),
    ] {
        let history = sequential_history(operations);
        assert_check_output("bank", &history, verdict, "--init");
        let output = check_output("bank", Some(init), history.as_bytes());
        assert!(output.starts_with(new_verdict), "{operations}: {output}");
    }
    let history = sequential_history("add 1; read -> 1; read -> 0");
    assert_check_output("pn-counter(final reads)", &history, "invalid", "`final?`");
}

#[test]
fn an_at_least_once_queue_allows_only_redelivery() {
    for (drained, verdict) in [("[1 2]", "valid"), ("[1]", "invalid: lost"), ("[2 3 3]", "invalid: unexpected")] {
        let history = sequential_history(&format!("enqueue 1; enqueue 2; dequeue -> 1; drain -> {drained}"));
        assert_check_output("at-least-once-queue", &history, verdict, "");
        assert_check_output("total-queue", &history, "invalid", "");
    }
}

#[test]
fn an_unquoted_initial_value_names_a_missing_key() {
    for marker in ["\"(nil)\"", "(nil)"] {
        let deleted = sequential_history(&format!("write 1; delete; read -> {marker}"));
        assert_question("register", &deleted, "read:(nil)=absent");
        assert!(check_output("register", Some("(nil)"), deleted.as_bytes()).starts_with("valid"));

        let lost = sequential_history(&format!("write 1; read -> {marker}"));
        assert!(check_output("register", Some("(nil)"), lost.as_bytes()).starts_with("invalid"));
    }
}

#[test]
fn a_message_is_unseen_only_if_a_consumer_reached_the_end_of_its_log() {
    let start = "assign [:x]; send [[:send :x 1]] -> [[:send :x [0 1]]]; poll [[:poll]] -> [[:poll {:x [[0 1]]}]]";
    let sends = "send [[:send :x 2]] -> [[:send :x [1 2]]]; send [[:send :x 3]] -> [[:send :x [2 3]]]";
    for (end, verdict, note) in [
        ("assign [:x]", "valid", "2 messages"),
        ("poll [[:poll]]", "valid", "2 messages"),
        ("assign [:y]; poll [[:poll]] -> [[:poll {}]]", "valid", "2 messages"),
        ("poll [[:poll]] -> [[:poll {:x [[1 2]]}]]", "valid", "1 message"),
        ("poll [[:poll]] -> [[:poll {}]]; send [[:send :x 4]]", "valid", "3 messages"),
        ("poll [[:poll]] -> [[:poll {}]]", "invalid: unseen", ""),
        ("poll [[:poll]] -> [[:poll {:x []}]]", "invalid: unseen", ""),
        ("poll [[:poll]] -> [[:poll {:x [[2 3]]}]]", "invalid: lost-write", ""),
    ] {
        assert_check_output("kafka", &sequential_history(&format!("{start}; {sends}; {end}")), verdict, note);
    }
    assert_check_output("kafka", &sequential_history(sends), "invalid: unseen", "polling every log");
}
