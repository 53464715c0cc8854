//! Tests the verdicts, the signatures and the goals that recorded checks produce.

use std::time::Duration;

use super::goals::Goals;
use super::*;
use crate::diagnosis::records::checks::{self, Assertion, record_assertion};

/// Returns a recording of the given assertions. Assertion `n` is evaluated at second `n`.
fn record(assertions: &[(CheckKind, &str, Option<bool>)]) -> Recording {
    for (second, &(kind, name, condition)) in (0..).zip(assertions) {
        let (name, node, location, details) = (name.into(), "api".into(), "app.py:7".into(), String::new());
        record_assertion(Assertion { kind, name, node, at: Duration::from_secs(second), condition, location, details });
    }
    let mut recording = Recording::default();
    recording.annotations.checks = checks::take(Duration::ZERO);
    recording
}

#[test]
fn an_anomaly_name_is_safe_and_distinguishes_rules() {
    assert_eq!(anomaly_name("Stock is never negative!"), "stock-is-never-negative");
    let long_name = "a".repeat(100);
    let names = ["x > 0", "x < 0", "x 0", "在庫", "注文", "../..", "", &long_name, &format!("{long_name}b")];
    let anomalies: std::collections::BTreeSet<String> = names.iter().map(|name| anomaly_name(name)).collect();
    assert_eq!(anomalies.len(), names.len());
    for anomaly in anomalies {
        let is_safe = anomaly.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
        assert!(is_safe && (1..70).contains(&anomaly.len()) && !anomaly.starts_with('-'), "{anomaly}");
    }
}

#[test]
fn the_first_violation_of_each_assertion_is_a_finding() {
    let recording = record(&[
        (CheckKind::Always, "is paid", Some(true)),
        (CheckKind::Always, "is paid", Some(false)),
        (CheckKind::Always, "is paid", Some(false)),
        (CheckKind::Unreachable, "declared", None),
        (CheckKind::Unreachable, "bad state", Some(true)),
        (CheckKind::Sometimes, "retried", Some(false)),
    ]);
    let mut summaries = Vec::new();
    for CheckerResult { checker, verdict } in check_records(&recording, &[], &Logins::default(), false) {
        let Verdict::Invalid(all_evidence) = verdict else { panic!("{checker} is not invalid") };
        assert!(all_evidence.iter().all(|evidence| find_violation(&recording, &checker, evidence).is_some()));
        summaries.extend(
            all_evidence.into_iter().map(|evidence| format!("{checker}/{}: {}", evidence.anomaly, evidence.summary)),
        );
    }
    assert_eq!(
        summaries,
        [
            "always/is-paid: the assertion \"is paid\" failed. At 1.000 s, api reached the assertion at `app.py:7` with \
             a false condition",
            "unreachable/bad-state: the assertion \"bad state\" failed. At 4.000 s, api reached the assertion at \
             `app.py:7`"
        ]
    );
}

#[test]
fn a_goal_is_missed_only_if_no_run_reaches_it() {
    let mut goals = Goals::from_run(&record(&[
        (CheckKind::Sometimes, "first run", Some(true)),
        (CheckKind::Sometimes, "first run", Some(false)),
        (CheckKind::Sometimes, "never true", Some(false)),
        (CheckKind::Reachable, "second run", None),
        (CheckKind::Always, "never evaluated", None),
        (CheckKind::AlwaysOrUnreachable, "optional", None),
    ]));
    goals.merge(&Goals::from_run(&record(&[
        (CheckKind::Sometimes, "first run", Some(false)),
        (CheckKind::Reachable, "second run", Some(true)),
    ])));
    assert_eq!(goals.missed(), ["never evaluated", "never true"]);
}
