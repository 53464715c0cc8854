//! Tests which isolation levels forbid and allow each well-known anomaly, using both lists and registers. The anomalies
//! come from Adya's thesis (1999), Hermitage (Kleppmann) and other literature. Predicate anomalies are omitted, because
//! histories contain no predicates.

use super::tests::concurrent;
use super::*;
use crate::Verdict;

/// Converts list transactions to the equivalent register transactions, in which a read returns only the last value.
fn as_registers(lists: &str) -> String {
    let convert_mop = |convert_mop: &str| {
        let outcome_prefix = &convert_mop[..convert_mop.len() - convert_mop.trim_start_matches(['!', '?']).len()];
        let (f, rest) = convert_mop[outcome_prefix.len()..].split_at(1);
        let (key, value) = rest.split_at(1);
        let last_value = &value[value.len().saturating_sub(1)..];
        format!("{outcome_prefix}{}{key}={last_value}", if f == "a" { "w" } else { "r" })
    };
    let convert_txn = |convert_txn: &str| convert_txn.split(',').map(convert_mop).collect::<Vec<_>>().join(",");
    lists.split(' ').map(convert_txn).collect::<Vec<_>>().join(" ")
}

/// Asserts that `txns` violates every level in `violated` and satisfies every level in `satisfied`, both as lists and
/// as registers.
#[track_caller]
fn assert_levels(txns: &str, violated: &[Model], satisfied: &[Model]) {
    let analysis = analyze_list_append(&concurrent(txns));
    let register_verdicts = check_register_levels(&concurrent(&as_registers(txns)), true);
    for (levels, is_violated) in [(violated, true), (satisfied, false)] {
        for level in levels {
            for (data_type, verdict) in
                [("lists", analysis.strict_verdict(*level)), ("registers", register_verdicts[level].clone())]
            {
                let is_decided = !matches!(verdict, Verdict::Unknown(_));
                assert!(is_decided && verdict.is_invalid() == is_violated, "{data_type}, {level}: {verdict:?}\n{txns}");
            }
        }
    }
}

#[test]
fn a_lost_or_reordered_append_within_a_transaction_violates_every_level() {
    for txns in
        ["ax1,ax2 rx2", "ax1,ax2 rx21", "ax1,ax2,ax3 rx13", "?ax1,ax2 rx2", "ax1,ax2 ax3 rx132", "ax1,ax2 ax3 rx13"]
    {
        let analysis = analyze_list_append(&concurrent(txns));
        assert!(Model::ALL.iter().all(|level| analysis.strict_verdict(*level).is_invalid()), "{txns}");
    }
    let analysis = analyze_list_append(&concurrent("ax1,ax2 ax3 rx12"));
    assert_eq!(analysis.strict_verdict(Model::StrictSerializable), Verdict::VALID);
}

#[test]
fn a_value_that_was_written_twice_is_not_an_anomaly() {
    let is_inconclusive = |verdict: &Verdict| matches!(verdict, Verdict::Unknown(_));
    for txns in ["ax1,ax1 rx11", "ax1,ax2 ax1 rx1", "ax1 rx1,ax1"] {
        assert!(is_inconclusive(&analyze_list_append(&concurrent(txns)).strict_verdict(Model::Serializable)), "{txns}");
    }
    for txns in ["wx=1,wx=1 rx=1", "rx=1,wx=1 wx=1", "wx=1 rx=1,wx=2 wx=1 rx=1,wx=3"] {
        assert!(is_inconclusive(&check_register_levels(&concurrent(txns), true)[&Model::Serializable]), "{txns}");
    }
}

#[test]
fn g0_write_cycles() {
    let analysis = analyze_list_append(&concurrent("ax1,ay1 ax2,ay2 rx12,ry21"));
    assert!(Model::ALL.iter().all(|level| analysis.strict_verdict(*level).is_invalid()));
}

#[test]
fn g1a_aborted_reads() {
    assert_levels("!ax1 rx1", &[Model::ReadCommitted, Model::MonotonicAtomicView], &[]);
    assert_eq!(analyze_list_append(&concurrent("!ax1 rx1")).strict_verdict(Model::ReadUncommitted), Verdict::VALID);
}

#[test]
fn g1b_intermediate_reads() {
    assert_levels("ax1,ax2 rx1 rx12", &[Model::ReadCommitted], &[]);
}

#[test]
fn g1c_circular_information_flow() {
    assert_levels("ax1,ry1 ay1,rx1", &[Model::ReadCommitted], &[Model::ReadUncommitted]);
}

#[test]
fn otv_an_observed_transaction_vanishes() {
    let violated = [Model::MonotonicAtomicView, Model::MonotonicView, Model::ReadAtomic, Model::SnapshotIsolation];
    assert_levels("ax1,ay1 rx1,ax2,ay2 rx12,ry1 ry12", &violated, &[Model::ReadCommitted, Model::CursorStability]);
}

#[test]
fn p4_lost_update() {
    let violated = [
        Model::CursorStability,
        Model::UpdateAtomic,
        Model::RepeatableRead,
        Model::SnapshotIsolation,
        Model::ParallelSnapshotIsolation,
        Model::ConsistentView,
    ];
    let satisfied =
        [Model::MonotonicAtomicView, Model::ReadAtomic, Model::Causal, Model::Prefix, Model::MonotonicSnapshotRead];
    assert_levels("rx,ax1 rx,ax2 rx12", &violated, &satisfied);
}

#[test]
fn g_single_read_skew() {
    let violated = [Model::ConsistentView, Model::ReadAtomic, Model::SnapshotIsolation, Model::RepeatableRead];
    let satisfied =
        [Model::MonotonicAtomicView, Model::MonotonicView, Model::MonotonicSnapshotRead, Model::CursorStability];
    assert_levels("rx,ry1 ax1,ay1", &violated, &satisfied);
    // Published results are based on cycles alone, and do not count this cycle against read atomicity.
    assert_eq!(analyze_list_append(&concurrent("rx,ry1 ax1,ay1")).verdict(Model::ReadAtomic), Verdict::VALID);
}

#[test]
fn a_fuzzy_read_violates_repeatable_read() {
    assert_levels(
        "rx,rx1 ax1",
        &[Model::RepeatableRead, Model::ReadAtomic, Model::ConsistentView],
        &[Model::MonotonicView],
    );
}

#[test]
fn g2_item_write_skew() {
    let violated = [Model::Serializable, Model::RepeatableRead, Model::UpdateSerializable];
    assert_levels("rx,ry,ax1 rx,ry,ay1", &violated, &[Model::StrongSnapshotIsolation, Model::Causal]);
}

#[test]
fn the_read_only_anomaly_satisfies_snapshot_isolation_but_not_serializability() {
    // From Fekete, O'Neil & O'Neil (2004). Without the third transaction, the first can be serialized before the
    // second.
    let violated = [Model::Serializable, Model::UpdateSerializable];
    assert_levels("rx,ry,ax1 ry,ay1 rx,ry1", &violated, &[Model::SnapshotIsolation]);
    assert_levels("rx,ry,ax1 ry,ay1", &[], &[Model::StrictSerializable]);
}

#[test]
fn a_long_fork_is_allowed_only_if_snapshots_need_no_total_order() {
    let violated = [Model::Prefix, Model::SnapshotIsolation, Model::Serializable];
    let satisfied = [
        Model::ParallelSnapshotIsolation,
        Model::UpdateSerializable,
        Model::Causal,
        Model::UpdateAtomic,
        Model::MonotonicSnapshotRead,
    ];
    assert_levels("ax1 ay1 rx1,ry rx,ry1", &violated, &satisfied);
}

#[test]
fn reading_an_effect_without_its_cause_violates_causal_consistency() {
    let violated = [Model::Causal, Model::MonotonicView, Model::ConsistentView, Model::Prefix];
    assert_levels(
        "ax1 rx1,ay1 ry1,rx",
        &violated,
        &[Model::ReadAtomic, Model::MonotonicAtomicView, Model::UpdateAtomic],
    );
}

#[test]
fn a_transaction_must_read_its_own_writes() {
    let violated = [Model::RepeatableRead, Model::ReadAtomic, Model::MonotonicAtomicView, Model::CursorStability];
    assert_levels("ax1,rx rx1", &violated, &[Model::ReadCommitted]);
}

#[test]
fn process_order_matters_only_for_causal_and_session_levels() {
    let list_history = "i0 ax1 o0 ax1 i0 ay1 o0 ay1 i1 ry1,rx o1 ry1,rx";
    let analysis = analyze_list_append(&super::tests::history(list_history));
    let register_verdicts =
        check_register_levels(&super::tests::history("i0 wx=1 o0 wx=1 i0 wy=1 o0 wy=1 i1 ry=1,rx= o1 ry=1,rx="), true);
    for (level, is_violated) in [
        (Model::Causal, true),
        (Model::StrongSessionSnapshotIsolation, true),
        (Model::Serializable, false),
        (Model::ParallelSnapshotIsolation, false),
    ] {
        assert_eq!(analysis.strict_verdict(level).is_invalid(), is_violated, "{level}");
        assert_eq!(register_verdicts[&level].is_invalid(), is_violated, "{level}");
    }
}
