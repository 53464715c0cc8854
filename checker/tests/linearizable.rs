//! Tests the linearizability checker with hand-written valid and invalid histories.

use netsplit_checker::linearizable::{Options, by_name};
use netsplit_checker::{Actor, Event, History, Kind, Value, Verdict};

/// Parses a history written as whitespace-separated events, such as `0(write:1 0)write:1 1(read 1)read:1`.
///
/// Each event consists of a process, a kind (`(` invoke, `)` ok, `!` fail, `?` info), an operation name and a value.
/// Values are JSON. `refused:1` is a refusal that reports the current value 1.
fn parse_history(shorthand: &str) -> History {
    let mut history = History::default();
    for (index, token) in (0..).zip(shorthand.split_whitespace()) {
        let kind_offset = token.find(['(', ')', '!', '?']).expect("a kind");
        let (f, value) = token[kind_offset + 1..].split_once(':').unwrap_or((&token[kind_offset + 1..], "null"));
        let value = match value.strip_prefix("refused:") {
            Some(current) => Value::refused(parse_json(current)),
            None => parse_json(value),
        };
        let kind = match &token[kind_offset..=kind_offset] {
            "(" => Kind::Invoke,
            ")" => Kind::Ok,
            "!" => Kind::Fail,
            _ => Kind::Info,
        };
        let process = Actor::Process(token[..kind_offset].parse().expect("a process"));
        history.push(Event { index, value: &value, ..Event::new(process, kind, f) });
    }
    history
}

fn parse_json(text: &str) -> Value {
    fn convert(json: &serde_json::Value) -> Value {
        match json {
            serde_json::Value::Null => Value::Nil,
            serde_json::Value::Bool(b) => Value::Bool(*b),
            serde_json::Value::Number(n) => Value::Int(n.as_i64().expect("an integer")),
            serde_json::Value::String(text) => Value::text(text.as_str()),
            serde_json::Value::Array(items) => Value::list(items.iter().map(convert)),
            serde_json::Value::Object(entries) => {
                Value::map(entries.iter().map(|(key, item)| (Value::text(key.as_str()), convert(item))))
            }
        }
    }
    convert(&serde_json::from_str(text).expect("JSON"))
}

fn verdict_for(model: &str, init: &str, shorthand: &str) -> Verdict {
    by_name(model, Some(init), Options::default()).expect("a model").check(&parse_history(shorthand))
}

fn assert_validity(model: &str, init: &str, shorthand: &str, expect_valid: bool) {
    let verdict = verdict_for(model, init, shorthand);
    assert!(!matches!(verdict, Verdict::Unknown(_)), "{shorthand}: {verdict:?}");
    assert_eq!(!verdict.is_invalid(), expect_valid, "{shorthand}: {verdict:?}");
}

#[test]
fn accepts_a_read_of_the_last_write() {
    assert_validity("register", "nil", "0(write:1 0)write:1 1(read 1)read:1", true);
}

#[test]
fn rejects_a_stale_read() {
    assert_validity("register", "nil", "0(write:1 0)write:1 0(write:2 0)write:2 1(read 1)read:1", false);
}

#[test]
fn accepts_either_value_while_a_write_is_in_flight() {
    assert_validity("register", "0", "0(write:1 1(read 1)read:0 1(read 1)read:1 0)write:1", true);
}

#[test]
fn rejects_a_new_value_followed_by_the_old_one() {
    assert_validity("register", "0", "0(write:1 1(read 1)read:1 1(read 1)read:0 0)write:1", false);
}

#[test]
fn a_pending_write_may_take_effect_late_or_never() {
    assert_validity("register", "0", "0(write:1 0?write:1 1(read 1)read:0 1(read 1)read:1", true);
    assert_validity("register", "0", "0(write:1 0?write:1 1(read 1)read:0 1(read 1)read:0", true);
    assert_validity("register", "0", "0(write:1 0?write:1 1(read 1)read:1 1(read 1)read:0", false);
}

#[test]
fn rejects_a_read_of_a_failed_write() {
    assert_validity("register", "0", "0(write:1 0!write:1 1(read 1)read:1", false);
}

#[test]
fn rejects_a_read_before_its_write() {
    assert_validity("register", "0", "1(read 1)read:1 0(write:1 0)write:1", false);
}

#[test]
fn two_compare_and_sets_from_one_value_cannot_both_succeed() {
    assert_validity("cas-register", "0", "0(cas:[0,1] 1(cas:[0,2] 0)cas:[0,1] 1!cas:[0,2]", true);
    assert_validity("cas-register", "0", "0(cas:[0,1] 1(cas:[0,2] 0)cas:[0,1] 1)cas:[0,2]", false);
}

#[test]
fn a_refusal_counts_as_a_read_of_the_value_it_reports() {
    assert_validity("cas-register", "0", "0(cas:[1,2] 0)cas:refused:0", true);
    assert_validity("cas-register", "0", "0(cas:[1,2] 0)cas:refused:3", false);
    assert_validity("cas-register", "0", "0(cas:[0,2] 0)cas:refused:0", false);
}

#[test]
fn the_first_claim_wins() {
    assert_validity("claim", "nil", "0(claim:1 1(claim:2 1)claim:2 0)claim:refused:2 0(read 0)read:2", true);
    assert_validity("claim", "nil", "0(claim:1 1(claim:2 1)claim:2 0)claim:1", false);
    assert_validity("claim", "nil", "0(claim:1 0)claim:1 1(claim:2 1)claim:refused:2", false);
}

#[test]
fn a_deleted_register_is_absent() {
    assert_validity("register", "nil", "0(create:1 0)create:1 0(delete 0)delete 1(read 1)read", true);
    let recreate_history = "0(claim:2 0)claim:2 0(write:5 1(write:1 0)write:5 0(create:1 0)create:1";
    assert_validity("register", "nil", recreate_history, true);
    assert_validity("register", "nil", &recreate_history.replace("1(write:1", "1(write:3"), false);
    assert_validity("register", "nil", "0(create:1 0)create:1 0(delete 0)delete 1(read 1)read:1", false);
    assert_validity("register", "nil", "0(delete 0)delete:refused:null", true);
    assert_validity("register", "nil", "0(delete 0)delete", false);
}

#[test]
fn a_nil_read_is_absence_unless_the_register_began_with_a_value() {
    assert_validity("cas-register", "nil", "0(write:1 0)write:1 0(read 0)read", false);
    assert_validity("cas-register", "0", "0(write:1 0)write:1 0(read 0)read", true);
}

#[test]
fn a_history_without_an_observation_is_vacuous() {
    let verdict = verdict_for("register", "nil", "0(write:1 0)write:1 1(read 1!read");
    assert!(matches!(verdict, Verdict::Valid { vacuous: Some(_) }), "{verdict:?}");
}

#[test]
fn an_unsupported_operation_makes_the_verdict_unknown() {
    let verdict = verdict_for("register", "nil", "0(jump 0)jump");
    let Verdict::Unknown(cause) = verdict else { panic!("{verdict:?}") };
    assert!(cause.to_string().contains("no operation `jump`"), "{cause}");
}

#[test]
fn evidence_is_minimal_and_includes_the_culprit_and_legal_values() {
    let shorthand =
        "0(write:1 0)write:1 0(write:2 0)write:2 1(read 1)read:2 0(write:3 0)write:3 1(read 1)read:2 1(read 1)read:3";
    let Verdict::Invalid(evidence) = verdict_for("register", "nil", shorthand) else { panic!("a stale read") };
    assert_eq!(evidence.len(), 1);
    assert_eq!(evidence[0].anomaly, "stale-read");
    assert_eq!(evidence[0].operations, [2, 6, 8]);
    assert_eq!(evidence[0].culprit, Some(8));
    assert_eq!(evidence[0].legal, ["3"]);
}

#[test]
fn evidence_keeps_the_writes_that_its_reads_observed() {
    let shorthand = "0(write:1 0)write:1 0(write:2 0)write:2 0(write:1 0)write:1 1(read 1)read:1 1(read 1)read:2";
    let Verdict::Invalid(evidence) = verdict_for("register", "nil", shorthand) else { panic!("a stale read") };
    assert!(evidence[0].operations.contains(&2), "{evidence:?}");
    assert_eq!(evidence[0].culprit, Some(8));
}

#[test]
fn only_fifo_queues_must_preserve_order() {
    let out_of_order = "0(enqueue:1 0)enqueue:1 0(enqueue:2 0)enqueue:2 1(dequeue 1)dequeue:2";
    assert_validity("fifo-queue", "[]", out_of_order, false);
    assert_validity("unordered-queue", "[]", out_of_order, true);
    assert_validity("unordered-queue", "[]", &format!("{out_of_order} 1(dequeue 1)dequeue:2"), false);
    assert_validity("fifo-queue", "[]", "0(enqueue:1 0)enqueue:1 1(dequeue 1?dequeue 2(dequeue 2)dequeue", true);
    assert_validity("fifo-queue", "[]", "0(enqueue:1 0)enqueue:1 2(dequeue 2)dequeue", false);
    assert_validity("unordered-queue", "[]", "0(enqueue:1 0)enqueue:1 1(dequeue 1?dequeue 2(dequeue 2)dequeue", true);
}

#[test]
fn accepts_a_pop_of_the_last_value_pushed() {
    let two_pushes = "0(push:1 0)push:1 0(push:2 0)push:2";
    assert_validity("stack", "[]", &format!("{two_pushes} 1(pop 1)pop:2 1(pop 1)pop:1 1(pop 1)pop"), true);
    assert_validity("stack", "[]", "0(push:1 1(push:2 0)push:1 1)push:2 1(pop 1)pop:1 1(pop 1)pop:2", true);
    assert_validity("stack", "[]", "0(push:1 0)push:1 1(push:1 1)push:1 1(pop 1)pop:1 1(pop 1)pop:1", true);
}

#[test]
fn rejects_out_of_order_empty_and_duplicate_pops() {
    let one_push = "0(push:1 0)push:1";
    assert_validity("stack", "[]", &format!("{one_push} 0(push:2 0)push:2 1(pop 1)pop:1"), false);
    assert_validity("stack", "[]", &format!("{one_push} 1(pop 1)pop"), false);
    assert_validity("stack", "[]", &format!("{one_push} 1(pop 1)pop:1 1(pop 1)pop:1"), false);
    assert_validity("stack", "[]", &format!("{one_push} 1(pop 1)pop:2"), false);
    assert_validity("stack", "[]", "1(pop 1)pop:1 0(push:1 0)push:1", false);
    assert_validity("stack", "[]", "0(push:1 0!push:1 1(pop 1)pop:1", false);
}

#[test]
fn rejects_a_stack_history_in_which_no_value_can_be_at_the_bottom() {
    let fifo_order = "0(push:1 0)push:1 1(push:2 1)push:2 0(pop 0)pop:1 1(pop 1)pop:2";
    assert_validity("stack", "[]", fifo_order, false);
    assert_validity("stack", "[]", "0(push:1 1(push:2 0)push:1 1)push:2 0(pop 0)pop:1 1(pop 1)pop:2", true);
    // The operations on any two of these values are linearizable, but those on all three together are not.
    let three_values =
        "1(push:1 1)push:1 3(push:3 2(push:2 2)push:2 1(pop 3)push:3 2(pop 1)pop:1 2)pop:2 3(pop 3)pop:3";
    assert_validity("stack", "[]", three_values, false);
    for process in ['1', '2', '3'] {
        let without_process: Vec<&str> = three_values.split(' ').filter(|token| !token.starts_with(process)).collect();
        assert_validity("stack", "[]", &without_process.join(" "), true);
    }
}

#[test]
fn an_indeterminate_push_or_pop_may_take_effect_late_or_never() {
    let indeterminate_pop = "0(push:1 0)push:1 0(push:2 0)push:2 1(pop 1?pop";
    assert_validity("stack", "[]", &format!("{indeterminate_pop} 2(pop 2)pop:1 2(pop 2)pop"), true);
    assert_validity("stack", "[]", &format!("{indeterminate_pop} 2(pop 2)pop:2 2(pop 2)pop"), true);
    assert_validity("stack", "[]", &format!("{indeterminate_pop} 2(pop 2)pop"), false);
    assert_validity("stack", "[]", "0(push:1 0?push:1 1(pop 1)pop 1(pop 1)pop:1", true);
    assert_validity("stack", "[]", "0(push:1 0?push:1 1(pop 1)pop:1 1(pop 1)pop:1", false);
}

#[test]
fn a_stack_begins_empty_and_has_no_enqueue() {
    assert!(by_name("stack", Some("1"), Options::default()).is_err());
    let Verdict::Unknown(cause) = verdict_for("stack", "[]", "0(enqueue:1 0)enqueue:1") else {
        panic!("no such operation")
    };
    assert!(cause.to_string().contains("its operations are push, pop"), "{cause}");
    let Verdict::Invalid(evidence) = verdict_for("stack", "[]", "0(push:1 0)push:1 1(pop 1)pop") else {
        panic!("not empty")
    };
    assert_eq!(
        evidence[0].summary,
        "No order of the operations explains #2 (pop, empty). The only other operation involved is #0 (push 1). The \
         expected result of #2 is 1"
    );
}

#[test]
fn set_counter_and_kv_reads_reflect_all_completed_updates() {
    assert_validity("set-lin", "#{}", "0(add:1 0)add:1 1(add:2 0(read 0)read:[1] 1)add:2", true);
    assert_validity("set-lin", "#{}", "0(add:1 0)add:1 0(read 0)read:[]", false);
    assert_validity("counter-lin", "0", "0(add:1 1(add:2 1)add:2 1(read 1)read:2 0)add:1", true);
    assert_validity("counter-lin", "0", "0(add:1 0)add:1 1(read 1)read:0", false);
    assert_validity("counter-lin", "0", "0(dec 0)dec 0(dec:2 0)dec:2 1(read 1)read:-3", true);
    assert_validity("counter-lin", "0", "0(dec:2 0)dec:2 1(read 1)read:2", false);
    assert_validity(
        "kv",
        "\"\" per key",
        r#"0(append:"a" 0)append:"a" 0(append:"b" 0)append:"b" 1(get 1)get:"ab""#,
        true,
    );
    assert_validity(
        "kv",
        "\"\" per key",
        r#"0(append:"a" 0)append:"a" 0(append:"b" 0)append:"b" 1(get 1)get:"ba""#,
        false,
    );
}

#[test]
fn a_transaction_is_atomic() {
    let write_both_keys = r#"0(txn:[["write","x",1],["write","y",1]] 0)txn:[["write","x",1],["write","y",1]]"#;
    let history_with_read = |x: u8, y: u8| {
        format!(
            r#"{write_both_keys} 1(txn:[["read","x",null],["read","y",null]] 1)txn:[["read","x",{x}],["read","y",{y}]]"#
        )
    };
    assert_validity("multi-register", "{:x 0 :y 0}", &history_with_read(1, 1), true);
    assert_validity("multi-register", "{:x 0 :y 0}", &history_with_read(1, 0), false);
}

#[test]
fn mutexes_are_exclusive_and_only_owner_mutex_checks_the_releaser() {
    assert_validity("mutex", "unlocked", "0(acquire 0)acquire 1(acquire 1)acquire", false);
    assert_validity("mutex", "unlocked", "0(acquire 0)acquire 1(release 1)release", true);
    assert_validity("owner-mutex", "unlocked", "0(acquire 0)acquire 1(release 1)release", false);
}

#[test]
fn fencing_tokens_must_increase() {
    let delayed_acquire = "0(acquire 1(acquire 1)acquire:6 1(release 1)release 0)acquire";
    assert_validity("fenced-mutex", "unlocked", &format!("{delayed_acquire}:7"), true);
    assert_validity("fenced-mutex", "unlocked", &format!("{delayed_acquire}:5"), false);
    assert_validity("fenced-mutex", "unlocked", &format!("{delayed_acquire}:6"), false);
    assert_validity("fenced-mutex", "unlocked", "0(acquire 0)acquire:5 1(acquire 1)acquire:6", false);
    assert_validity("fenced-mutex", "unlocked", "0(acquire 0)acquire:5 1(release 1)release", false);
    // A release without a completion may still have taken effect, so the next holder can acquire the lock with a larger
    // token.
    assert_validity("fenced-mutex", "unlocked", "0(acquire 0)acquire:5 0(release 1(acquire 1)acquire:7", true);
    let Verdict::Invalid(evidence) = verdict_for("fenced-mutex", "unlocked", &format!("{delayed_acquire}:5")) else {
        panic!("5 comes after 6")
    };
    assert!(
        evidence[0].summary.contains("with fencing token 6. Acquire #0 obtained it with token 5"),
        "{}",
        evidence[0].summary
    );
}

#[test]
fn a_reentrant_lock_needs_one_release_per_acquire() {
    let acquired_twice_released_once = "0(acquire 0)acquire 0(acquire 0)acquire 0(release 0)release";
    assert_validity(
        "reentrant-mutex",
        "unlocked",
        &format!("{acquired_twice_released_once} 1(acquire 1)acquire"),
        false,
    );
    assert_validity(
        "reentrant-mutex",
        "unlocked",
        &format!("{acquired_twice_released_once} 0(release 0)release 1(acquire 1)acquire"),
        true,
    );
    assert_validity("reentrant-mutex", "unlocked", "0(acquire 0)acquire 1(release 1)release", false);
    assert_validity("owner-mutex", "unlocked", acquired_twice_released_once, false);
}

#[test]
fn a_removed_element_is_absent_until_added_again() {
    let add_then_remove = "0(add:1 0)add:1 0(remove:1 0)remove:1";
    assert_validity("set-lin", "nil", &format!("{add_then_remove} 1(read 1)read:[]"), true);
    assert_validity("set-lin", "nil", &format!("{add_then_remove} 1(read 1)read:[1]"), false);
    assert_validity("set-lin", "nil", &format!("{add_then_remove} 0(add:1 0)add:1 1(read 1)read:[1]"), true);
    assert_validity("set-lin", "nil", "0(add:1 0)add:1 0(remove:1 1(read 1)read:[] 1(read 1)read:[1]", false);
}

#[test]
fn rejects_a_set_read_with_a_duplicate_element() {
    assert_validity("set-lin", "nil", "0(add:1 0)add:1 1(read 1)read:[1]", true);
    assert_validity("set-lin", "nil", "0(add:1 0)add:1 1(read 1)read:[1,1]", false);
    assert_validity("set-lin", "nil", "0(add:1 0)add:1 0(add:1 0)add:1 1(read 1)read:[1,1]", false);
}

#[test]
fn a_refused_operation_has_no_effect() {
    for (model, insert_op, remove_op) in
        [("fifo-queue", "enqueue", "dequeue"), ("unordered-queue", "enqueue", "dequeue"), ("stack", "push", "pop")]
    {
        assert_validity(
            model,
            "nil",
            &format!("0({insert_op}:1 0){insert_op}:refused:null 1({remove_op} 1){remove_op}"),
            true,
        );
        assert_validity(
            model,
            "nil",
            &format!("0({insert_op}:1 0){insert_op}:refused:null 1({remove_op} 1){remove_op}:1"),
            false,
        );
    }
    assert_validity("set-lin", "nil", "0(add:1 0)add:refused:[] 1(read 1)read:[]", true);
    assert_validity("set-lin", "nil", "0(add:1 0)add:refused:[] 1(read 1)read:[1]", false);
    assert_validity("counter-lin", "0", "0(add:1 0)add:refused:0 1(read 1)read:0", true);
    assert_validity("counter-lin", "0", "0(add:1 0)add:refused:0 1(read 1)read:1", false);
}
