//! Tests that a regression test stays accurate as the service changes. The regression test must fail while the bug
//! exists, and must pass once the bug is fixed.

mod service;

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use netsplit::capsule::{self, Capsule};
use netsplit::pipeline::Trial;
use netsplit::registry::Registry;
use netsplit::systems::system::System;
use netsplit_campaign::regressions::{self, Regression, RegressionStatus};
use netsplit_testing::explore::{Exploration, TestFailure};

use service::{CodeChange, EARLY_ACKS, FIXED, LOCAL_READS, ServiceVersions, UNAVAILABLE, WORKLOAD};

fn registry_for(system: &'static System) -> Registry {
    Registry::new(std::slice::from_ref(system)).with_only_workload(&WORKLOAD)
}

fn build_exploration(system: &'static System, dir: &Path) -> Exploration {
    let exploration = netsplit::test(system).workload(&WORKLOAD).nemesis("partition").nodes(3).clients(4);
    exploration.time_limit(Duration::from_secs(5)).out(dir.join("found")).regressions(dir.join("netsplit-regressions"))
}

/// Finds and shrinks the bug in the unmodified service, as a user's `cargo test` would.
fn find_bug(versions: &'static ServiceVersions, dir: &Path) -> TestFailure {
    let finding = build_exploration(&versions[0].1, dir).seeds(0..20).explore().found.expect("a read is stale");
    assert_eq!(finding.signature.to_string(), "kv-service/linearizable/stale-read");
    finding
}

/// Reruns the failing plan on `system` and saves it as a regression test, like `netsplit replay FOUND --keep FILE`.
/// Returns the path of the saved file.
fn save_regression(finding: &TestFailure, system: &'static System, dir: &Path, name: &str) -> PathBuf {
    let (capsule_path, file) = (finding.folder.join("capsule.json"), dir.join("netsplit-regressions").join(name));
    let (capsule, case) = Capsule::read(&capsule_path, &registry_for(system)).expect("the capsule is readable");
    let trial = Trial::run(case).expect("no Redis is needed");
    regressions::save(&file, &capsule_path, &capsule, &trial).expect("the file is writable");
    file
}

fn replay_on_each(file: &Path, versions: &'static ServiceVersions) -> Vec<(CodeChange, Regression)> {
    let replay = |system: &'static System| regressions::replay(file, &registry_for(system), 2, &|| ());
    versions.iter().map(|(change, system)| (*change, replay(system))).collect()
}

/// Asserts that the regression test fails after each of ten changes to the buggy service, and passes after the same ten
/// changes to the fixed service.
fn assert_fails_only_with_bug(versions: &'static ServiceVersions) {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let finding = find_bug(versions, dir.path());
    for (name, system) in [("kept-at-once.json", &versions[0].1), ("kept-once-mended.json", &FIXED[0].1)] {
        let file = save_regression(&finding, system, dir.path(), name);
        for (change, regression) in replay_on_each(&file, versions) {
            let mentions_bug = regression.why.starts_with("kv-service/linearizable/stale-read reproduces");
            assert!(
                regression.kept == RegressionStatus::Broken && mentions_bug,
                "{name}, {change:?}: the bug must reproduce, but got {regression:?}"
            );
        }
        for (change, regression) in replay_on_each(&file, &FIXED) {
            let has_passed = matches!(regression.kept, RegressionStatus::Same | RegressionStatus::Differs);
            assert!(has_passed, "{name}, {change:?}: the bug is fixed, but got {regression:?}");
        }
    }
}

#[test]
fn stale_read_regression_test_stays_accurate_after_routine_changes() {
    assert_fails_only_with_bug(&LOCAL_READS);
}

#[test]
fn early_ack_regression_test_stays_accurate_after_routine_changes() {
    assert_fails_only_with_bug(&EARLY_ACKS);
}

#[test]
fn regression_test_is_inconclusive_if_the_bug_state_is_not_reached() {
    let dir = tempfile::tempdir().unwrap();
    let file = save_regression(&find_bug(&LOCAL_READS, dir.path()), &FIXED[0].1, dir.path(), "stale.json");
    let regression = regressions::replay(&file, &registry_for(&UNAVAILABLE[0].1), 2, &|| ());
    assert!(
        regression.kept == RegressionStatus::Unreached && regression.why.contains("did not succeed"),
        "{regression:?}"
    );
    let renewed_capsule =
        regressions::rerecord(&file, &registry_for(&UNAVAILABLE[0].1), 2).expect("the file is writable");
    assert_eq!(renewed_capsule, None, "an inconclusive regression test is never renewed");
    assert_eq!(
        regressions::rerecord(&file, &registry_for(&LOCAL_READS[0].1), 2).expect("the file is readable"),
        None,
        "a failing regression test is never renewed"
    );
}

/// A regression test saved by netsplit 0.1.0 contains a plan and the digest of its run on the fixed system. The file
/// does not record which bug it tests for.
#[test]
fn capsule_without_a_bug_signature_fails_on_any_violation() {
    let dir = tempfile::tempdir().unwrap();
    let file = save_regression(&find_bug(&LOCAL_READS, dir.path()), &FIXED[0].1, dir.path(), "old.json");
    let (capsule, _) = Capsule::read(&file, &registry_for(&FIXED[0].1)).expect("the capsule is readable");
    capsule::write_capsule(&file, &Capsule { bug: None, ..capsule }).unwrap();
    assert!(!fs::read_to_string(&file).unwrap().contains("\"bug\""));
    assert!(
        replay_on_each(&file, &LOCAL_READS).iter().all(|(_, regression)| regression.kept == RegressionStatus::Broken)
    );
    assert!(
        replay_on_each(&file, &FIXED)
            .iter()
            .all(|(_, regression)| matches!(regression.kept, RegressionStatus::Same | RegressionStatus::Differs))
    );
    assert_eq!(
        regressions::replay(&file, &registry_for(&UNAVAILABLE[0].1), 2, &|| ()).kept,
        RegressionStatus::Unreached
    );
}

#[test]
fn cargo_test_replays_the_systems_regression_tests_first() {
    let dir = tempfile::tempdir().unwrap();
    save_regression(&find_bug(&LOCAL_READS, dir.path()), &FIXED[0].1, dir.path(), "stale.json");
    let other_system_capsule = dir.path().join("netsplit-regressions/elsewhere.json");
    fs::write(
        other_system_capsule,
        "{\"what\": \"netsplit capsule\", \"plan\": {\"system\": \"another\", \"workload\": \"x\"}}",
    )
    .unwrap();
    let slower_service = &LOCAL_READS[2].1;
    let finding =
        build_exploration(slower_service, dir.path()).seeds(0..1).explore().found.expect("the bug reproduces");
    let text = finding.to_string();
    assert!(
        text.contains("source  regression test ") && text.contains("stale.json") && text.contains("NETSPLIT_REPLAY="),
        "{text}"
    );
    assert!(build_exploration(&FIXED[2].1, dir.path()).seeds(0..1).explore().found.is_none());
}
