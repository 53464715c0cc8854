//! Tests the transaction checkers with small valid and invalid histories, written in a shorthand notation.

use super::*;
use crate::Checker as _;
use crate::{Actor, Event, History, Kind, Value};

/// Parses a history in shorthand. `i0 ax1,ry12` invokes `[append x 1] [r y [1 2]]` on process 0. The prefixes `o`, `f`
/// and `n` complete a transaction as `ok`, `fail` and `info`. For registers, `wx=1` is a write and `rx=1` is a read.
pub(super) fn history(shorthand: &str) -> History {
    let mut in_flight = std::collections::BTreeMap::new();
    let mut history = History::default();
    for (index, line) in (0..).zip(shorthand.split_whitespace().collect::<Vec<_>>().chunks(2)) {
        let (kind, process) = line[0].split_at(1);
        let process: u64 = process.parse().unwrap();
        let kind = match kind {
            "i" => Kind::Invoke,
            "o" => Kind::Ok,
            "f" => Kind::Fail,
            _ => Kind::Info,
        };
        let text = line[1];
        if kind == Kind::Invoke {
            in_flight.insert(process, text);
        }
        let value = Value::list(text.split(',').filter(|mop| *mop != "-").map(parse_micro_op));
        history.push(Event { index, value: &value, ..Event::new(Actor::Process(process), kind, "txn") });
    }
    history
}

/// Builds a history in which all transactions overlap, each on its own process. A leading `!` makes a transaction fail,
/// and `?` makes it indeterminate.
pub(super) fn concurrent(shorthand: &str) -> History {
    let mut lines = Vec::new();
    for is_completion in [false, true] {
        for (process, txn) in shorthand.split_whitespace().enumerate() {
            let kind = match (is_completion, txn.as_bytes()[0]) {
                (false, _) => "i",
                (true, b'!') => "f",
                (true, b'?') => "n",
                _ => "o",
            };
            lines.push(format!("{kind}{process} {}", txn.trim_start_matches(['!', '?'])));
        }
    }
    history(&lines.join(" "))
}

fn parse_micro_op(text: &str) -> Value {
    let (function, rest) = text.split_at(1);
    let (key, value) = rest.split_at(1);
    let parse_number = |text: &str| text.parse().map_or(Value::Nil, Value::Int);
    let value = match (function, value.strip_prefix('=')) {
        (_, Some(register)) => parse_number(register),
        ("r", None) => Value::list(value.chars().map(|c| parse_number(&c.to_string()))),
        _ => parse_number(value),
    };
    let function = match function {
        "a" => "append",
        function => function,
    };
    Value::list([Value::text(function), Value::text(key), value])
}

fn anomaly_names(analysis: &Analysis) -> Vec<String> {
    analysis.anomalies.keys().map(ToString::to_string).collect()
}

#[track_caller]
fn assert_list_anomalies(history: &History, expected: &[&str]) -> Analysis {
    let analysis = analyze_list_append(history);
    assert_eq!(anomaly_names(&analysis), expected, "{:#?}", analysis.anomalies);
    analysis
}

#[test]
fn accepts_a_serial_history() {
    let history = history("i0 ax1 o0 ax1 i1 rx1,ax2 o1 rx1,ax2 i0 rx12 o0 rx12");
    assert_eq!(assert_list_anomalies(&history, &[]).strongest, vec![Model::StrictSerializable]);
}

#[test]
fn finds_g0_where_two_writers_overwrite_each_other() {
    let analysis = assert_list_anomalies(&concurrent("ax1,ay1 ax2,ay2 rx12,ry21"), &["G0"]);
    assert!(analysis.not.contains(&Model::ReadUncommitted));
}

#[test]
fn finds_g1c_where_two_transactions_read_each_other() {
    let analysis = assert_list_anomalies(&concurrent("ax1,ry1 ay1,rx1"), &["G1c"]);
    assert_eq!(analysis.anomalies[&Anomaly::G1c(Scope::Data)][0].steps.len(), 4);
    assert!(!analysis.not.contains(&Model::ReadUncommitted));
}

#[test]
fn describes_an_append_as_next_only_if_its_position_is_known() {
    let explanation_for = |txns: &str| {
        analyze_list_append(&concurrent(txns)).anomalies[&Anomaly::G2Item(Scope::Data)][0].steps.join("\n")
    };
    let (with_known_position, with_unknown_position) =
        (explanation_for("rx,ay1 ry,ax1 ax2 rx12"), explanation_for("rx,ay1 ry,ax1 ax2"));
    assert!(with_known_position.contains("without 1, which #1 appended next,"), "{with_known_position}");
    assert!(with_unknown_position.contains("without 1, which #1 appended,"), "{with_unknown_position}");
}

#[test]
fn finds_g_single_in_a_fractured_read() {
    let analysis = assert_list_anomalies(&concurrent("ax1,ay1 rx1,ry rx1,ry1"), &["G-single", "fractured-read"]);
    assert!(analysis.not.contains(&Model::SnapshotIsolation) && analysis.not.contains(&Model::ReadAtomic));
    assert!(!analysis.not.contains(&Model::ReadCommitted));
    // The reader misses the append even if no read ever observes that append.
    assert_list_anomalies(&concurrent("ax1,ay1 rx1,ry"), &["G-single", "fractured-read"]);
}

#[test]
fn finds_write_skew_which_snapshot_isolation_allows() {
    let analysis = assert_list_anomalies(&concurrent("rx,ay1 ry,ax1"), &["G2-item", "G-update"]);
    assert!(analysis.not.contains(&Model::Serializable) && analysis.not.contains(&Model::UpdateSerializable));
    assert!(analysis.strongest.contains(&Model::StrongSnapshotIsolation));
}

#[test]
fn write_skew_with_unread_appends_to_one_list_violates_snapshot_isolation() {
    let write_skew = analyze_list_append(&concurrent("rx,ay1,az1 ry,ax1,az2"));
    assert_eq!(
        write_skew.verdict(Model::SnapshotIsolation),
        crate::Verdict::VALID,
        "the form used in published histories"
    );
    // Whichever transaction appended to `z` first, the other one missed its writes.
    for model in [Model::SnapshotIsolation, Model::ParallelSnapshotIsolation] {
        assert!(write_skew.strict_verdict(model).is_invalid(), "{model}");
    }
    assert_eq!(write_skew.strict_verdict(Model::Causal), crate::Verdict::VALID);
    assert_eq!(write_skew.strict_verdict(Model::ReadCommitted), crate::Verdict::VALID);
    let appends_outside_cycle = analyze_list_append(&concurrent("rx,ay1 ry,ax1 az1 az2"));
    assert_eq!(
        appends_outside_cycle.strict_verdict(Model::SnapshotIsolation),
        crate::Verdict::VALID,
        "the transactions are not on a cycle"
    );
}

#[test]
fn finds_a_long_fork_which_snapshot_isolation_forbids() {
    let analysis = assert_list_anomalies(&concurrent("ax1 ay1 rx1,ry rx,ry1"), &["G-nonadjacent"]);
    assert!(analysis.not.contains(&Model::SnapshotIsolation));
}

#[test]
fn a_stale_read_violates_only_real_time_models() {
    let analysis = assert_list_anomalies(&history("i0 ax1 o0 ax1 i1 rx o1 rx i2 rx1 o2 rx1"), &["G-single-realtime"]);
    assert!(analysis.not.contains(&Model::StrictSerializable));
    assert_eq!(analysis.strongest, vec![Model::StrongSessionSerializable, Model::StrongReadCommitted]);
}

#[test]
fn missing_an_own_write_violates_session_models() {
    let history = history("i0 ax1 o0 ax1 i0 rx o0 rx i1 rx1 o1 rx1");
    let analysis = assert_list_anomalies(&history, &["G-single-process", "G-single-realtime"]);
    assert_eq!(analysis.strongest[0], Model::Serializable);
}

#[test]
fn reading_a_failed_append_is_g1a_but_reading_an_indeterminate_append_is_not() {
    let analysis = assert_list_anomalies(&concurrent("!ax1 rx1"), &["G1a"]);
    assert_eq!(analysis.anomalies[&Anomaly::G1a][0].operations, vec![0, 1]);
    assert_list_anomalies(&concurrent("?ax1 rx1"), &[]);
}

#[test]
fn finds_intermediate_and_impossible_reads() {
    assert!(anomaly_names(&analyze_list_append(&concurrent("ax1,ax2 rx1 rx12"))).contains(&"G1b".to_owned()));
    assert_list_anomalies(&concurrent("ax1 rx1 rx11"), &["duplicate-elements"]);
    assert_list_anomalies(&concurrent("ax1 rx17"), &["garbage-read"]);
    assert_list_anomalies(&concurrent("ax1 rx1,rx"), &["internal", "G-single"]);
    assert_list_anomalies(&concurrent("rx1,ax1"), &["future-read"]);
    assert_list_anomalies(&concurrent("!ax1 ax2 rx12"), &["dirty-update", "G1a"]);
}

#[test]
fn two_orders_of_one_list_are_incompatible() {
    // A read that returns both elements in a different order missed neither, so there is no anti-dependency.
    assert_list_anomalies(&concurrent("ax1 ax2 rx12 rx21"), &["incompatible-order"]);
}

#[test]
fn two_updates_of_one_version_are_a_lost_update() {
    let analysis = assert_list_anomalies(&concurrent("rx,ax1 rx,ax2"), &["lost-update", "G2-item", "G-update"]);
    assert!(analysis.not.contains(&Model::RepeatableRead) && analysis.not.contains(&Model::SnapshotIsolation));
}

#[test]
fn many_readers_that_missed_many_unread_appends_need_few_edges() {
    let readers = "rx ".repeat(500);
    let updates = (1000..1500).map(|n| format!("rx,ax{n}")).collect::<Vec<_>>().join(" ");
    let analysis = analyze_list_append(&concurrent(&(readers + &updates)));
    assert_eq!(anomaly_names(&analysis), ["lost-update", "G2-item", "G-update"]);
    assert_eq!(analysis.anomalies[&Anomaly::G2Item(Scope::Data)][0].operations.len(), 2);
}

#[test]
fn an_element_appended_twice_is_undecided() {
    let verdict = ListAppend::default().check(&concurrent("ax1 ax1 rx1"));
    assert!(matches!(verdict, crate::Verdict::Unknown(_)));
}

#[track_caller]
#[test]
fn duplicate_writes_to_one_key_do_not_hide_anomalies_on_other_keys() {
    let cycle = "ay1,rz2 az2,ry1";
    assert_list_anomalies(&concurrent(cycle), &["G1c"]);
    let with_duplicates = analyze_list_append(&concurrent(&format!("{cycle} ax1 ax1 rx1")));
    assert_eq!(
        (anomaly_names(&with_duplicates), with_duplicates.verdict(Model::ReadCommitted).is_invalid()),
        (vec!["G1c".to_owned()], true)
    );
    assert!(matches!(with_duplicates.verdict(Model::ReadUncommitted), crate::Verdict::Unknown(_)));
    let cycle = "wy=1,rz=2 wz=2,ry=1";
    let with_duplicates = analyze_rw_register(&concurrent(&format!("{cycle} wx=1 wx=1 rx=1")), Assumptions::ALL);
    assert_eq!(
        (anomaly_names(&with_duplicates), with_duplicates.verdict(Model::ReadCommitted).is_invalid()),
        (vec!["G1c".to_owned()], true)
    );
    assert!(matches!(with_duplicates.verdict(Model::ReadUncommitted), crate::Verdict::Unknown(_)));
}

fn assert_register_anomalies(history: &History, assumptions: Assumptions, expected: &[&str]) -> Analysis {
    let analysis = analyze_rw_register(history, assumptions);
    assert_eq!(anomaly_names(&analysis), expected, "{:#?}", analysis.anomalies);
    analysis
}

#[test]
fn registers_in_a_serial_order_are_accepted() {
    let history = history("i0 wx=1 o0 wx=1 i1 rx=1,wx=2 o1 rx=1,wx=2 i0 rx=2 o0 rx=2");
    assert_eq!(assert_register_anomalies(&history, Assumptions::ALL, &[]).strongest, vec![Model::StrictSerializable]);
}

#[test]
fn finds_a_lost_update_on_a_register() {
    let history = concurrent("wx=0 rx=0,wx=1 rx=0,wx=2");
    assert_register_anomalies(&history, Assumptions::NONE, &["lost-update"]);
    assert_register_anomalies(&history, Assumptions::ALL, &["lost-update", "G2-item", "G-update"]);
}

#[test]
fn a_stale_register_read_creates_a_real_time_version_cycle() {
    let history = history("i0 wx=1 o0 wx=1 i0 wx=2 o0 wx=2 i1 rx=1 o1 rx=1");
    assert_register_anomalies(&history, Assumptions::NONE, &[]);
    let analysis = assert_register_anomalies(&history, Assumptions::ALL, &["cyclic-versions", "G-single-realtime"]);
    assert!(analysis.not.contains(&Model::StrictSerializable));
}

#[test]
fn finds_aborted_intermediate_internal_and_garbage_register_reads() {
    assert_register_anomalies(&concurrent("!wx=1 rx=1"), Assumptions::ALL, &["G1a"]);
    assert_register_anomalies(&concurrent("?wx=1 rx=1"), Assumptions::ALL, &[]);
    assert_register_anomalies(&concurrent("wx=1,wx=2 rx=1"), Assumptions::NONE, &["G1b"]);
    assert_register_anomalies(&concurrent("wx=1,rx=2 wx=2"), Assumptions::NONE, &["internal"]);
    assert_register_anomalies(&concurrent("rx=7"), Assumptions::NONE, &["garbage-read"]);
    assert_register_anomalies(&concurrent("rx=1,wx=1"), Assumptions::NONE, &["future-read"]);
    assert_register_anomalies(&concurrent("wx=1,rx=1,wx=2"), Assumptions::ALL, &[]);
}

#[test]
fn registers_read_in_a_cycle_are_g1c() {
    assert_register_anomalies(&concurrent("wx=1,ry=1 wy=1,rx=1"), Assumptions::NONE, &["G1c"]);
}

fn satisfied_levels(history: &str) -> Vec<&'static str> {
    let levels = levels_up_to(&self::history(history), Model::Serializable);
    SESSION_LEVELS.iter().filter(|level| levels[level] == crate::Verdict::VALID).map(|level| level.name()).collect()
}

#[test]
fn session_levels_ignore_real_time() {
    let serial_history = "i0 wx=1 o0 wx=1 i1 rx= o1 rx= i1 rx=1 o1 rx=1";
    assert_eq!(satisfied_levels(serial_history).len(), SESSION_LEVELS.len());
    assert_eq!(satisfied_levels("i0 rx=1 o0 rx=1"), [""; 0]);
    // A fractured read: one effect of a transaction is visible without the other.
    assert_eq!(
        satisfied_levels("i0 wx=1,wy=1 o0 wx=1,wy=1 i1 wx=2,wy=2 o1 wx=2,wy=2 i2 rx=1,ry=2 o2 rx=1,ry=2"),
        ["read-committed"]
    );
    // A long fork: two readers see two writes in different orders.
    let long_fork = "i0 wx=1 o0 wx=1 i1 wy=1 o1 wy=1 i2 rx=1,ry= o2 rx=1,ry= i3 rx=,ry=1 o3 rx=,ry=1";
    assert_eq!(satisfied_levels(long_fork), ["read-committed", "read-atomic", "causal"]);
    // Write skew: each transaction reads the key that the other overwrites.
    let write_skew = "i0 rx=,wy=1 o0 rx=,wy=1 i1 ry=,wx=1 o1 ry=,wx=1";
    assert_eq!(satisfied_levels(write_skew), ["read-committed", "read-atomic", "causal", "snapshot-isolation"]);
    // A lost update.
    let lost_update = "i0 rx=,wx=1 o0 rx=,wx=1 i1 rx=,wx=2 o1 rx=,wx=2";
    assert_eq!(satisfied_levels(lost_update), ["read-committed", "read-atomic", "causal"]);
    // An indeterminate write may take effect after later operations of its process.
    let late_write = "i0 wx=1 n0 wx=1 i0 rx= o0 rx= i1 rx=1 o1 rx=1";
    assert_eq!(satisfied_levels(late_write).len(), SESSION_LEVELS.len());
    // A causality violation: the effect is visible, but its cause is not.
    let missing_cause = "i0 wx=1 o0 wx=1 i1 rx=1,wy=1 o1 rx=1,wy=1 i2 ry=1 o2 ry=1 i2 rx= o2 rx=";
    assert_eq!(satisfied_levels(missing_cause), ["read-committed", "read-atomic"]);
}

#[test]
fn each_level_classifies_long_forks_and_causality_violations() {
    let verdict_name = |history: &History, model| match analyze_list_append(history).verdict(model) {
        crate::Verdict::Valid { .. } => "valid",
        crate::Verdict::Unknown(_) => "unknown",
        crate::Verdict::Invalid(_) => "invalid",
    };
    let long_fork = concurrent("ax1 ay1 rx1,ry rx,ry1");
    let missing_cause = concurrent("ax1 rx1,ay1 ry1,rx");
    let serial_history = concurrent("ax1 rx1,ay1 ry1,rx1");
    for (model, expected_for_fork, expected_for_missing_cause) in [
        (Model::ReadAtomic, "valid", "valid"),
        (Model::Causal, "valid", "invalid"),
        (Model::ParallelSnapshotIsolation, "valid", "invalid"),
        (Model::Prefix, "invalid", "invalid"),
        (Model::SnapshotIsolation, "invalid", "invalid"),
        (Model::UpdateSerializable, "valid", "invalid"),
    ] {
        assert_eq!(
            (verdict_name(&long_fork, model), verdict_name(&missing_cause, model)),
            (expected_for_fork, expected_for_missing_cause),
            "{model}"
        );
        assert_eq!(verdict_name(&serial_history, model), "valid", "{model}");
    }
}

#[test]
fn registers_are_also_checked_without_an_inferred_version_order() {
    let verdict_name = |history: &str, model: Model| {
        let options = crate::linearizable::Options::default();
        let result = crate::judge::judge(&format!("rw-register/{model}"), None, &self::history(history), options);
        match result.expect("a known level").verdict {
            crate::Verdict::Valid { .. } => "valid",
            crate::Verdict::Unknown(_) => "unknown",
            crate::Verdict::Invalid(_) => "invalid",
        }
    };
    let mixed_read = "i0 wx=1,wy=1 i1 wx=2,wy=2 o0 wx=1,wy=1 o1 wx=2,wy=2 i2 rx=,ry= o2 rx=1,ry=2";
    for model in [Model::ReadAtomic, Model::Causal, Model::Serializable, Model::StrictSerializable] {
        assert_eq!(verdict_name(mixed_read, model), "invalid", "{model}");
    }
    assert_eq!(verdict_name(mixed_read, Model::ReadCommitted), "valid");
    // Write skew has no serial order even without real-time constraints, and even with a blind write.
    let write_skew = "i0 wx=1,wy=1 i1 rx=,wy=2 i2 ry=,wx=2 o0 wx=1,wy=1 o1 rx=1,wy=2 o2 ry=1,wx=2";
    let blind_writes = "i0 wx=1,wz=1,ry= i1 wx=2,wy=2,rz= o0 wx=1,wz=1,ry= o1 wx=2,wy=2,rz=";
    for (history, model, expected) in [
        (write_skew, Model::RepeatableRead, "invalid"),
        (write_skew, Model::UpdateSerializable, "invalid"),
        (blind_writes, Model::RepeatableRead, "invalid"),
        (blind_writes, Model::ConsistentView, "invalid"),
        (blind_writes, Model::ParallelSnapshotIsolation, "invalid"),
    ] {
        assert_eq!(verdict_name(history, model), expected, "{model}: {history}");
    }
    assert_eq!(
        (verdict_name(write_skew, Model::Prefix), verdict_name(blind_writes, Model::SnapshotIsolation)),
        ("valid", "invalid")
    );
    // A fuzzy read returns two versions of one key. Published verdicts do not count it against repeatable read, but the
    // definition does.
    let fuzzy_read = "i0 wx=1 i1 wx=2 i2 rx=,rx= o0 wx=1 o1 wx=2 o2 rx=1,rx=2";
    assert_eq!(verdict_name(fuzzy_read, Model::ReadCommitted), "valid");
    assert_eq!(
        (verdict_name(fuzzy_read, Model::RepeatableRead), verdict_name(fuzzy_read, Model::ConsistentView)),
        ("invalid", "invalid")
    );
    assert_eq!(verdict_name(fuzzy_read, Model::ReadAtomic), "invalid");
    // If only committed values are read, a write is ordered after the version that its transaction read.
    let write_follows_read = "i0 wy=1 i1 ry=,wx=1,wy=2 i2 rx=,ry= o0 wy=1 o1 ry=1,wx=1,wy=2 o2 rx=1,ry=1";
    assert_eq!(
        (
            verdict_name(write_follows_read, Model::ReadCommitted),
            verdict_name(write_follows_read, Model::ConsistentView)
        ),
        ("valid", "invalid")
    );
    let serial_history = "i0 wx=1 o0 wx=1 i1 rx=,wx=2 o1 rx=1,wx=2 i2 rx= o2 rx=2";
    for model in Model::ALL {
        assert_eq!(verdict_name(serial_history, *model), "valid", "{model}");
    }
    let fractured_read = "i0 rx=,ry= i1 wx=1,wy=1 o1 wx=1,wy=1 o0 rx=1,ry=";
    assert_eq!(verdict_name(fractured_read, Model::ReadCommitted), "valid");
    assert_eq!(verdict_name(fractured_read, Model::MonotonicAtomicView), "invalid", "y was written with x");
    assert_eq!(verdict_name(fractured_read, Model::CursorStability), "valid");
    assert_eq!(verdict_name(fractured_read, Model::ReadAtomic), "invalid");
    // The read returns 1 after the write of 2 was acknowledged. Only real-time order is violated.
    let stale_read = "i0 wx=1 o0 wx=1 i1 wx=2 o1 wx=2 i2 rx= o2 rx=1";
    assert_eq!(verdict_name(stale_read, Model::Serializable), "valid");
    assert_eq!(verdict_name(stale_read, Model::StrongSessionSerializable), "valid");
    assert_eq!(verdict_name(stale_read, Model::StrictSerializable), "invalid");
    let partial_write = "i2 wx=1,wy=2 i1 rx=,ry= i0 rx=,ry=,wx=3 o1 rx=,ry= o0 rx=,ry=,wx=3 i4 rx=,ry= o4 rx=3,ry=2";
    assert_eq!(verdict_name(partial_write, Model::StrictSerializable), "invalid", "3 overwrites 1, so y was already 2");
    let nil_write = "i0 wx=1 o0 wx=1 i0 wx= o0 wx= i1 rx= o1 rx=";
    assert_eq!(verdict_name(nil_write, Model::StrictSerializable), "unknown", "nil is the initial value");
}
