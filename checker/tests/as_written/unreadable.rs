//! Tests that an operation is either understood or named, and that no verdict depends on an operation that was not
//! understood.

use netsplit_checker::judge::model_names;

use super::{assert_check_output, edn_history, sequential_history};

#[test]
fn understands_other_ways_to_write_a_key() {
    for model in ["independent-cas-register", "independent-register", "cas-register", "sequential"] {
        for (result, verdict) in [(2, "valid"), (1, "invalid")] {
            let history = sequential_history(&format!("write [:k 1]; cas [:k 1 2]; read [:k nil] -> [:k {result}]"));
            assert_check_output(model, &history, verdict, "values=independent");
        }
    }
    for read in ["read :a -> SEEN", "read :a -> [:a SEEN]", "read -> [:a SEEN]"] {
        let history = sequential_history(&format!("write [:a 1]; write [:b 2]; {read}"));
        assert_check_output("independent-register", &history.replace("SEEN", "1"), "valid", "");
        assert_check_output("independent-register", &history.replace("SEEN", "2"), "invalid", "");
    }
}

#[test]
fn names_an_operation_whose_value_cannot_be_parsed() {
    for (model, operations) in [
        ("independent-cas-register", "write [:k 1]; cas {:key :k :from 1 :to 2}; read [:k nil] -> [:k 2]"),
        ("register", "write [:k 1]; write {:k 2}; read [:k nil] -> [:k 2]"),
        ("independent-set-full", "add [:k 1]; add [:k 2 3]; read [:k nil] -> [:k [1 2 3]]"),
        ("independent-counter", "add [:k 1]; add 1; read [:k nil] -> [:k 2]"),
        ("counter", "add 1; add 1.5; read -> 3"),
        ("counter", "add 1; add {:delta 2}; read -> 1"),
        ("pn-counter(final reads)", "add 1; add :two; read -> 3"),
        ("total-queue", "enqueue 1; drain -> {:values [1]}"),
        ("long-fork", "read [[:r 0 nil]]; read -> {0 1}"),
        ("mutex", "acquire; acquire -> false"),
        ("list-append", "txn [[:append :x 1]]; truncate; txn [[:r :x nil]] -> [[:r :x []]]"),
        ("list-append", "txn [[:append :x 1]]; txn [[:r :x nil]] -> [[:r :x \"1\"]]"),
        ("kafka", "send [[:send 5 1]] -> [[:send 5 [0 1]]]; poll [[:poll]] -> {5 [[0 1]]}"),
    ] {
        assert_check_output(model, &sequential_history(operations), "unknown: #2", "");
    }
    assert_check_output("set-full", &sequential_history("add 1; read -> []; read -> {:items [1]}"), "unknown: #4", "");
    assert_check_output("set-full", &sequential_history("add 1; read -> {:items [1]}; read -> []"), "invalid", "");
}

#[test]
fn every_model_names_an_unknown_operation() {
    for model in model_names().filter(|model| !matches!(*model, "monotonic-cycle")) {
        assert_check_output(model, &sequential_history("frobnicate"), "unknown: #0", "");
    }
}

#[test]
fn a_violation_stands_only_if_the_unknown_operation_cannot_have_affected_its_key() {
    for (operation, verdict) in [
        ("incr [:b 1]", "invalid"),
        ("incr [:a 1]", "unknown: #2"),
        ("rename [:b :a]", "unknown: #2"),
        ("flush", "unknown: #2"),
    ] {
        let history = sequential_history(&format!("write [:a 1]; {operation}; read [:a nil] -> [:a nil]"));
        assert_check_output("register", &history, verdict, "");
    }
    let failed_flush = "0 invoke add 1;0 ok add 1;0 invoke flush;0 fail flush;0 invoke read;0 ok read []";
    assert_check_output("set-full", &edn_history(failed_flush), "invalid", "");
}
