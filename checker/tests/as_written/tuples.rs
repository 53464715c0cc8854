//! Tests importing `[key value]` tuples and named clients, and inferring the model from a history.

use super::{assert_check_output, assert_question, edn_history};

#[test]
fn splits_tuples_if_reads_are_invoked_with_a_key_and_nil() {
    let history_with_read = |read_result: &str| {
        edn_history(&format!(
            "0 invoke write [0 3];0 ok write [0 3];0 invoke write [1 5];0 ok write [1 5];1 invoke read [0 nil];1 ok read {read_result}"
        ))
    };
    for model in ["register", "cas-register", "sequential"] {
        assert_check_output(model, &history_with_read("[0 3]"), "valid", "independent");
        assert_check_output(model, &history_with_read("[0 5]"), "invalid", "independent");
    }
    assert_check_output(
        "cas-register",
        &edn_history(
            "0 invoke write [0 3];0 ok write [0 3];0 invoke cas [0 [3 4]];0 ok cas [0 [3 4]];1 invoke read [0 nil];1 ok read [0 4]",
        ),
        "valid",
        "",
    );
    // Reads invoked with plain nil may mean that the pairs are values of a single register.
    let pair_valued_history = edn_history(
        "0 invoke write [0 3];0 ok write [0 3];0 invoke write [1 5];0 ok write [1 5];1 invoke read nil;1 ok read [0 3]",
    );
    assert_question("register", &pair_valued_history, "values=plain");
    let set_history = |read_result: &str| {
        edn_history(&format!("0 invoke add [:a 1];0 ok add [:a 1];0 invoke read [:a nil];0 ok read [:a {read_result}]"))
    };
    assert_check_output("set-full", &set_history("[1]"), "valid", "independent");
    assert_check_output("set-full", &set_history("[]"), "invalid", "independent");
}

#[test]
fn accepts_names_as_process_ids() {
    let history_with_read = |read_result: &str| {
        format!(
            "[{{\"process\":\"writer\",\"type\":\"invoke\",\"f\":\"write\",\"value\":1}},\
              {{\"process\":\"writer\",\"type\":\"ok\",\"f\":\"write\",\"value\":1}},\
              {{\"process\":\"nemesis\",\"type\":\"info\",\"f\":\"cut\"}},\
              {{\"process\":0,\"type\":\"invoke\",\"f\":\"read\"}},\
              {{\"process\":0,\"type\":\"ok\",\"f\":\"read\",\"value\":{read_result}}}]"
        )
    };
    assert_check_output("register", &history_with_read("1"), "valid", "`writer` is process 1");
    assert_check_output("register", &history_with_read("null"), "invalid", "");
    let native_jsonl = history_with_read("null").replace("},", "}\n").replace(['[', ']'], "");
    let mut index = 0;
    let native_jsonl = native_jsonl.lines().map(|line| {
        index += 1;
        line.trim().replacen('{', &format!("{{\"index\":{index},"), 1) + "\n"
    });
    assert_check_output("register", &native_jsonl.collect::<String>(), "invalid", "`writer` is process 1");
    assert_check_output(
        "register",
        &edn_history(":a invoke write 1;:a ok write 1;:b invoke read nil;:b ok read nil"),
        "invalid",
        "",
    );
}

#[test]
fn infers_the_model_unless_the_operations_are_ambiguous() {
    let infer_model = |events: &str| {
        let history =
            netsplit_checker::formats::read(edn_history(events).as_bytes(), None).expect("Jepsen's maps").history;
        netsplit_checker::judge::inference::infer_model(&history)
    };
    for (events, model) in [
        ("0 invoke write 1;0 ok write 1;0 invoke read nil;0 ok read 1", Some("register")),
        ("0 invoke write [1 2];0 ok write [1 2];0 invoke read nil;0 ok read [1 2]", Some("register")),
        ("0 invoke write 1;0 ok write 1;0 invoke cas [1 2];0 ok cas [1 2]", Some("cas-register")),
        ("0 invoke add 1;0 ok add 1;0 invoke read nil;0 ok read [1]", Some("set-full")),
        ("0 invoke add 1;0 ok add 1;0 invoke read nil;0 ok read 1", Some("counter")),
        ("0 invoke add 1;0 ok add 1;0 invoke get nil;0 ok get 1", Some("counter")),
        ("0 invoke add [0 1];0 ok add [0 1];0 invoke read [0 nil];0 ok read [0 1]", Some("counter")),
        ("0 invoke add [:a 1];0 ok add [:a 1];0 invoke read nil;0 ok read [:a 1]", Some("counter")),
        ("0 invoke add [0 1];0 ok add [0 1];0 invoke read [0 nil];0 ok read [0 [1]]", Some("set-full")),
        ("0 invoke add [0 1];0 ok add [0 1];0 invoke read nil;0 ok read [[0 1]]", Some("set-full")),
        ("0 invoke write [0 [1]];0 ok write [0 [1]];0 invoke read [0 nil];0 ok read [0 [1]]", Some("register")),
        ("0 invoke transfer {:from 0};0 ok transfer {:from 0};0 invoke read nil;0 ok read {0 1}", Some("bank")),
        ("0 invoke txn [[:append 1 1]];0 ok txn [[:append 1 1]]", Some("list-append")),
        ("0 invoke txn [[:w 1 1]];0 ok txn [[:w 1 1]]", Some("rw-register")),
        ("0 invoke enqueue 1;0 ok enqueue 1", Some("total-queue")),
        ("0 invoke lock nil;0 ok lock nil", Some("mutex")),
        ("0 invoke generate nil;0 ok generate 7", Some("unique-ids")),
        ("0 invoke lock nil;0 ok lock nil;0 invoke lock nil;0 ok lock nil", None),
        ("0 invoke inc 0;0 ok inc [0 8];0 invoke read nil;0 ok read {0 8}", Some("monotonic-cycle")),
        ("0 invoke txn [[:t 1 2]];0 ok txn [[:t 1 2]]", None),
        ("0 invoke write 1;0 ok write 1;0 invoke read nil;0 ok read [1]", None),
        ("0 invoke read nil;0 ok read [10 10]", None),
        ("0 invoke frobnicate nil;0 ok frobnicate nil", None),
    ] {
        assert_eq!(infer_model(events), model, "{events}");
    }
}
