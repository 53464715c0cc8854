//! Tests that a report names only causes that the recording or an experiment supports.

use super::*;
use crate::plan::Config;
use crate::trial::Trial;

/// Returns the heading and the summary of the first invalid run. `fault` lasts for the last 3 of the run's 4 seconds.
pub(super) fn summarize(system: &str, workload: &str, fault: &Fault) -> BTreeMap<&'static str, String> {
    let config = Config {
        system: system.into(),
        workload: workload.into(),
        nemesis: "none".into(),
        nodes: 3,
        rate: 12,
        time_limit: Duration::from_secs(4),
        ..Config::default()
    };
    let mut trials = (0..60).map(|seed| {
        let mut case = Case::generate(seed, &config, &Registry::builtin()).unwrap();
        let at_ms = case.start_ms + 1000;
        case.plan.schedule = vec![Step { id: 1, at_ms, lasts_ms: 3000, mid_sync: false, fault: fault.clone() }];
        Trial::run(case).unwrap()
    });
    let trial = &trials.find(|trial| trial.results.overall == Overall::Invalid).expect("a seed fails");
    let report = Report::new(trial);
    report.summary().into_iter().chain([("Heading", report.heading())]).collect()
}

pub(super) fn isolate_n1() -> Fault {
    Fault::Cut { sides: vec![vec!["n1".into()], vec!["n2".into(), "n3".into()]], kind: CutKind::Drop }
}

pub(super) fn erase_disks(nodes: &[&str]) -> Fault {
    Fault::Amnesia { hosts: nodes.iter().map(|&node| node.to_owned().into()).collect() }
}

#[test]
fn a_late_duplicate_is_not_blamed_on_a_failover() {
    let fault = Fault::Weather { hosts: vec!["n2".to_owned().into()], mishap: MessageFault::Echo, permille: 1000 };
    for system in ["redis-failover", "redis-wait", "redis-wait-longest"] {
        let summary = summarize(system, "retarget", &fault);
        assert!(!summary.contains_key("Code") && summary["Cause"].contains("a duplicate of the"), "{summary:?}");
        assert!(summary.get("Fix").is_none_or(|fix| !fix.contains("majority")), "{summary:?}");
    }
}

#[test]
fn a_write_that_a_failover_discards_is_blamed_on_the_bug() {
    let summary = summarize("redis-failover", "set", &isolate_n1());
    assert!(summary.contains_key("Code") && summary["Heading"].contains("dropped"), "{summary:?}");
}

#[test]
fn a_bug_is_not_blamed_if_the_correct_implementation_also_fails() {
    for system in ["crdt-sum", "quorum-tied", "two-phase-commit-impatient"] {
        let summary = summarize(system, "set", &erase_disks(&["n1", "n2", "n3"]));
        assert!(!summary.contains_key("Code") && !summary["Cause"].contains("bug"), "{summary:?}");
    }
}

#[test]
fn a_bug_takes_precedence_over_an_unclaimed_fault_that_is_not_needed() {
    let summary = summarize("redis-stale-cache", "retarget", &erase_disks(&["n1"]));
    assert!(summary.contains_key("Code") && !summary["Cause"].contains("does not claim"), "{summary:?}");
}

#[test]
fn a_write_that_a_node_still_has_is_not_called_dropped() {
    let summary = summarize("quorum-weak", "set", &isolate_n1());
    assert!(summary["Heading"].ends_with("a write that a node still has"), "{summary:?}");
}

#[test]
fn the_summary_gives_the_quorum_sizes() {
    let summary = summarize("quorum-off-by-one", "set", &erase_disks(&["n1", "n2", "n3"]));
    assert!(summary["Expected"].contains("R = 2 and W = 1 of N = 3"), "{summary:?}");
}

#[test]
fn a_missed_append_is_called_lost_only_if_a_final_read_also_misses_it() {
    let transaction = |function: &str, value| Value::list([Value::list([function.into(), "x".into(), value])]);
    for (last_read_ms, last_list, title) in
        [(2600, None, "Lost write"), (2600, Some(Value::Int(1)), "Read skew"), (300, None, "Read skew")]
    {
        let history = build_history(&[
            (100, 1, Kind::Invoke, "txn", transaction("append", Value::Int(1))),
            (120, 1, Kind::Ok, "txn", transaction("append", Value::Int(1))),
            (200, 2, Kind::Invoke, "txn", transaction("r", Value::Nil)),
            (220, 2, Kind::Ok, "txn", transaction("r", Value::list([]))),
            (last_read_ms, 2, Kind::Invoke, "txn", transaction("r", Value::Nil)),
            (last_read_ms + 20, 2, Kind::Ok, "txn", transaction("r", Value::list(last_list))),
        ]);
        let evidence = Evidence { anomaly: "G-single".into(), operations: vec![0, 2], ..Evidence::default() };
        let results = build_results(&history, Overall::Invalid, Verdict::Invalid(vec![evidence]));
        let heading = SampleRun::new(history, results).report().heading();
        assert!(heading.starts_with(title), "{heading}");
    }
}
