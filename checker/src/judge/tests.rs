//! Tests model lookup by name, and the verdicts for small histories.

use super::*;
use crate::history::notation::parse_history;

#[test]
fn unsupported_operation_gives_an_unknown_verdict() {
    let verdict_text = |model: &str, lines: &str| {
        let history = parse_history(lines);
        match judge(model, None, &history, Options::default()).expect("the model is known").verdict {
            Verdict::Unknown(cause) => cause.to_string(),
            verdict => format!("{}", verdict.is_invalid()),
        }
    };
    let add_only = "0 invoke add 1\n0 ok add 1\n1 invoke read\n1 ok read [1]";
    let with_delete = "0 invoke add 1\n0 ok add 1\n0 invoke del 1\n0 ok del 1\n1 invoke read\n1 ok read []";
    for model in ["set", "set-full"] {
        assert_eq!(verdict_text(model, add_only), "false");
        assert_eq!(
            verdict_text(model, with_delete),
            "#2: the model has no operation `del`; its operations are add, read"
        );
    }
}

#[test]
fn pn_counter_checks_only_final_reads() {
    let check_counter = |early_value: i64, final_value: i64, final_marker: &str| {
        let text = format!(
            "{{:process 0 :type :invoke :f :add :value 2}} {{:process 0 :type :ok :f :add :value 2}}
             {{:process 1 :type :invoke :f :read}} {{:process 1 :type :ok :f :read :value {early_value}}}
             {{:process 1 :type :invoke :f :read {final_marker}}} {{:process 1 :type :ok :f :read :value {final_value} :final? true}}"
        );
        let imported = crate::formats::read(text.as_bytes(), None).expect("Jepsen's maps");
        let options = Options { final_from: imported.final_from, ..Options::default() };
        judge("pn-counter(final reads)", None, &imported.history, options).expect("a known model").verdict
    };
    for final_marker in [":final? true", ""] {
        assert_eq!(check_counter(0, 2, final_marker), Verdict::VALID, "the value had not converged yet");
        assert!(check_counter(2, 1, final_marker).is_invalid());
    }
}

#[test]
fn infers_a_model_only_if_the_suggestion_is_unambiguous() {
    let suggested_and_inferred = |lines: &str| {
        (
            inference::matching_models(&parse_history(lines)).first().copied(),
            inference::infer_model(&parse_history(lines)),
        )
    };
    let double_acquire = "0 invoke acquire\n0 ok acquire\n0 invoke acquire\n0 ok acquire";
    assert_eq!(suggested_and_inferred(double_acquire), (Some("reentrant-mutex"), None));
    assert_eq!(suggested_and_inferred("0 invoke acquire\n0 ok acquire"), (Some("mutex"), Some("mutex")));
    assert_eq!(suggested_and_inferred("0 invoke get-ts\n0 ok get-ts 5"), (Some("timestamps"), None));
    assert_eq!(suggested_and_inferred("0 invoke insert [1 [2 nil]]\n0 ok insert [1 [2 nil]]").1, Some("adya-g2"));
    let incremented_map = "0 invoke inc x\n0 ok inc [x 5]\n1 invoke read\n1 ok read {x 5 y 1}";
    assert_eq!(suggested_and_inferred(incremented_map).1, Some("monotonic-cycle"));
}

#[test]
fn accepts_exactly_the_listed_model_names() {
    for name in model_names() {
        assert_eq!(validate_model(name, None), Ok(()), "{name}");
    }
    assert!(matches!(validate_model("registre", None), Err(JudgeError::Model(UnknownModel::Name(_)))));
}

#[test]
fn reports_only_the_strongest_valid_level() {
    let write_skew = "0 invoke txn [[r x nil] [append y 1]]\n1 invoke txn [[r y nil] [append x 1]]\n\
                0 ok txn [[r x []] [append y 1]]\n1 ok txn [[r y []] [append x 1]]";
    let result = judge("list-append", None, &parse_history(write_skew), Options::default()).expect("a known model");
    assert!(result.verdict.is_invalid());
    assert_eq!(strongest_levels(&result.levels), ["strong-snapshot-isolation"]);
    assert!(result.levels["update-serializable"].is_invalid(), "both transactions write");
}

#[test]
fn checks_each_key_of_an_independent_history_separately() {
    let verdict_name = |model: &str, lines: &str| match judge(model, None, &parse_history(lines), Options::default()) {
        Ok(Judgement { verdict: Verdict::Invalid(_), .. }) => "invalid",
        Ok(Judgement { verdict: Verdict::VALID, .. }) => "valid",
        _ => "neither",
    };
    let set_history = "0 invoke add [a 1]\n0 ok add [a 1]\n1 invoke read [b nil]\n1 ok read [b [2]]\n\
               0 invoke add [b 2]\n0 ok add [b 2]\n1 invoke read [a nil]\n1 ok read [a [1]]\n\
               1 invoke read [b nil]\n1 ok read [b [2]]\n";
    assert_eq!(verdict_name("independent-set-full", set_history), "invalid", "2 is read from b before it is added");
    assert_eq!(verdict_name("independent-set-full", &set_history.replacen("[b [2]]", "[b []]", 1)), "valid");
    let bank_history = "0 invoke read [a nil]\n0 ok read [a {x 1}]\n0 invoke read [b nil]\n0 ok read [b {x 2}]\n";
    assert_eq!(verdict_name("independent-bank", bank_history), "valid");
    assert_eq!(
        verdict_name("independent-bank", &format!("{bank_history}0 invoke read [a nil]\n0 ok read [a {{x 2}}]")),
        "invalid"
    );
    let append_then_read = |key: &str, read_result: &str| {
        format!(
            "0 invoke txn [{key} [[append x 1]]]\n0 ok txn [{key} [[append x 1]]]\n\
                 0 invoke txn [{key} [[r x nil]]]\n0 ok txn [{key} [[r x {read_result}]]]\n"
        )
    };
    assert_eq!(
        verdict_name("independent-list-append", &(append_then_read("a", "[1]") + &append_then_read("b", "[1]"))),
        "valid"
    );
    assert_eq!(
        verdict_name(
            "independent-list-append/serializable",
            &(append_then_read("a", "[1]") + &append_then_read("b", "[1 1]"))
        ),
        "invalid"
    );
    assert_eq!(verdict_name("independent-kafka", bank_history), "neither");
    let write_comment = |key: &str, id: i64| format!("0 invoke write [{key} {id}]\n0 ok write [{key} {id}]\n");
    let comments = write_comment("a", 1) + &write_comment("b", 2) + &write_comment("a", 3);
    for (key, visible_ids, expected) in
        [("a", "1 3", "valid"), ("a", "3", "invalid"), ("b", "2", "valid"), ("a", "2", "invalid")]
    {
        let read_op = format!("1 invoke read [{key} nil]\n1 ok read [{key} [{visible_ids}]]");
        assert_eq!(verdict_name("comments", &format!("{comments}{read_op}")), expected, "{read_op}");
    }
}

#[test]
fn checks_transactions_against_the_requested_level() {
    let violates_model = |model: &str, lines: &str| {
        judge(model, None, &parse_history(lines), Options::default()).map(|result| result.verdict.is_invalid())
    };
    let write_skew = "0 invoke txn [[r x nil] [append y 1]]\n1 invoke txn [[r y nil] [append x 1]]\n\
                0 ok txn [[r x []] [append y 1]]\n1 ok txn [[r y []] [append x 1]]";
    assert_eq!(violates_model("list-append/snapshot-isolation", write_skew), Ok(false));
    assert_eq!(violates_model("list-append/serializable", write_skew), Ok(true));
    let stale_read = "0 invoke txn [[w x 1]]\n0 ok txn [[w x 1]]\n1 invoke txn [[r x nil]]\n1 ok txn [[r x nil]]";
    assert_eq!(violates_model("rw-register/serializable", stale_read), Ok(false));
    assert_eq!(violates_model("rw-register/strict-serializable", stale_read), Ok(true));
    let non_monotonic_read = "0 invoke txn [[w x 1]]\n0 ok txn [[w x 1]]\n0 invoke txn [[w x 2]]\n0 ok txn [[w x 2]]\n\
                1 invoke txn [[r x nil]]\n1 ok txn [[r x 2]]\n1 invoke txn [[r x nil]]\n1 ok txn [[r x 1]]";
    assert_eq!(violates_model("rw-register/serializable", non_monotonic_read), Ok(false));
    assert_eq!(violates_model("rw-register/strong-session-serializable", non_monotonic_read), Ok(true));
    for bad_level in ["list-append/serialisable", "rw-register(session)/prefix"] {
        let message = violates_model(bad_level, write_skew).expect_err("no such level").to_string();
        assert!(message.starts_with("unknown level `") && message.contains("causal"), "{message}");
    }
    let unknown_model_result = violates_model("bank/serializable", write_skew);
    assert!(matches!(unknown_model_result, Err(JudgeError::Model(UnknownModel::Name(_)))), "{unknown_model_result:?}");
}

#[test]
fn an_unknown_initial_value_is_the_one_unwritten_value() {
    let check = |text: &str| {
        judge("rw-register", Some("unknown"), &parse_history(text), Options::default()).expect("a known model")
    };
    let read_txn = |value: &str| format!("0 invoke txn [[r x nil]]\n0 ok txn [[r x {value}]]\n");
    assert!(!check(&read_txn("7")).verdict.is_invalid());
    assert!(!check(&(read_txn("7") + &read_txn("7"))).verdict.is_invalid());
    assert!(check(&(read_txn("7") + &read_txn("8"))).verdict.is_invalid());
    assert!(check(&(read_txn("nil") + &read_txn("7"))).verdict.is_invalid());
    let write_txn = "0 invoke txn [[w x 1]]\n0 ok txn [[w x 1]]\n".to_owned();
    assert!(!check(&(read_txn("7") + &write_txn)).verdict.is_invalid());
    assert!(check(&(write_txn + &read_txn("7"))).verdict.is_invalid());
}

#[test]
fn registers_in_transactions_start_with_the_stated_initial_value() {
    let is_invalid = |model: &str, init, text: &str| {
        judge(model, init, &parse_history(text), Options::default()).expect("a known model").verdict.is_invalid()
    };
    let read_txn = "0 invoke txn [[r x nil]]\n0 ok txn [[r x 7]]\n";
    assert!(is_invalid("rw-register", Some("nil"), read_txn));
    assert!(is_invalid("rw-register", None, read_txn));
    for level in isolation_levels("rw-register") {
        let model = format!("rw-register/{level}");
        assert!(is_invalid(&model, None, read_txn) && is_invalid(&model, Some("0"), read_txn), "{model}");
        assert!(!is_invalid(&model, Some("7"), read_txn), "{model}");
    }
    let stale_read = format!("0 invoke txn [[w x 1]]\n0 ok txn [[w x 1]]\n{read_txn}");
    assert!(is_invalid("rw-register", Some("7"), &stale_read));
}

#[test]
fn no_model_accepts_a_value_that_was_never_written() {
    let register_models = model_names()
        .filter(|name| inference::model_operations(name).is_some_and(|model_ops| model_ops.contains(&"cas")));
    let register_models: Vec<&str> = register_models.filter(|name| *name != "independent-register").collect();
    let session_models: Vec<&str> = model_names().filter(|name| name.starts_with("rw-register(session)")).collect();
    let mut accepting_models = Vec::new();
    for (models, write, read, response) in [
        (&register_models[..], "write 1", "read nil", "read SEEN"),
        (&["independent-register"], "write [k 1]", "read [k nil]", "read [k SEEN]"),
        (&["set", "set-full", "set-lin"], "add 1", "read nil", "read [1 SEEN]"),
        (&["causal-reverse", "comments"], "write 1", "read nil", "read [1 SEEN]"),
        (&["counter", "counter-lin", "pn-counter(final reads)"], "add 1", "read nil", "read SEEN"),
        (
            &["total-queue", "fifo-queue", "unordered-queue", "unordered-queue(naive)"],
            "enqueue 1",
            "dequeue nil",
            "dequeue SEEN",
        ),
        (&["stack"], "push 1", "pop nil", "pop SEEN"),
        (&["multi-register"], "txn [[write x 1]]", "txn [[read x nil]]", "txn [[read x SEEN]]"),
        (&session_models, "txn [[w x 1]]", "txn [[r x nil]]", "txn [[r x SEEN]]"),
        (&["long-fork"], "write [[w 0 1]]", "read [[r 0 nil] [r 1 nil]]", "read [[r 0 1] [r 1 SEEN]]"),
    ] {
        let response = response.replace("SEEN", "99");
        let history = parse_history(&format!("0 invoke {write}\n0 ok {write}\n1 invoke {read}\n1 ok {response}"));
        for model in models {
            let verdict = judge(model, None, &history, Options::default()).expect("a known model").verdict;
            accepting_models.extend((!verdict.is_invalid()).then(|| format!("{model}: {verdict:?}")));
        }
    }
    assert!(accepting_models.is_empty(), "{accepting_models:#?}");
}

#[test]
fn initial_value_is_either_used_or_rejected() {
    for model in model_names() {
        let is_rejected =
            matches!(validate_model(model, Some("{")), Err(JudgeError::Model(UnknownModel::Initial { .. })));
        assert!(is_rejected, "{model} accepts `{{` as its initial value");
    }
    let single_op_history = |f: &str, response: &str| parse_history(&format!("0 invoke {f}\n0 ok {f} {response}"));
    let violates_model = |model: &str, init: &str, history: &History| {
        judge(model, Some(init), history, Options::default()).map(|result| result.verdict.is_invalid())
    };
    for model in ["counter", "pn-counter(final reads)", "counter-lin"] {
        assert_eq!(violates_model(model, "5", &single_op_history("read", "5")), Ok(false), "{model}");
        assert_eq!(violates_model(model, "0", &single_op_history("read", "5")), Ok(true), "{model}");
    }
    assert_eq!(violates_model("bank", "10", &single_op_history("read", "{a 4 b 6}")), Ok(false));
    assert_eq!(violates_model("bank", "11", &single_op_history("read", "{a 4 b 6}")), Ok(true));
    assert!(validate_model("list-append", Some("7")).is_err() && validate_model("total-queue", Some("[]")).is_ok());
}
