//! A kept bug outlives the changes of its service: as long as it is there it is found, and once it is mended nobody is alarmed.

mod service;

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use netsplit::capsule::{self, Capsule};
use netsplit::pipeline::Trial;
use netsplit::registry::Registry;
use netsplit::sweep::campaign::regressions::{self, Kept, Regression};
use netsplit::sweep::explore::{Exploration, Found};
use netsplit::systems::system::System;

use service::{CLOSED, Change, EARLY_ANSWERS, LOCAL_READS, MENDED, Services, WORKLOAD};

fn registry(system: &'static System) -> Registry {
    Registry::of(std::slice::from_ref(system)).with_only(&WORKLOAD)
}

fn exploration(system: &'static System, at: &Path) -> Exploration {
    let exploration = netsplit::test(system).workload(&WORKLOAD).nemesis("partition").nodes(3).clients(4);
    exploration.time_limit(Duration::from_secs(5)).out(at.join("found")).regressions(at.join("netsplit-regressions"))
}

/// The bug of a service, found and shrunk as somebody's `cargo test` does it.
fn found(services: &'static Services, at: &Path) -> Found {
    let found = exploration(&services[0].1, at).seeds(0..20).explore().found.expect("a read is stale");
    assert_eq!(found.signature.to_string(), "kv-service/linearizable/stale-read");
    found
}

/// Runs what was found on a system, and keeps that, as `netsplit replay FOUND --keep FILE` does.
fn keep(found: &Found, system: &'static System, at: &Path, name: &str) -> PathBuf {
    let (from, file) = (found.folder.join("capsule.json"), at.join("netsplit-regressions").join(name));
    let (capsule, case) = Capsule::read(&from, &registry(system)).expect("the capsule is readable");
    let trial = Trial::of(case).expect("no Redis is needed");
    regressions::keep(&file, &from, capsule, &trial).expect("the file is writable");
    file
}

fn replayed(file: &Path, services: &'static Services) -> Vec<(Change, Regression)> {
    let replay = |system: &'static System| regressions::replay(file, &registry(system), 2, &|| ());
    services.iter().map(|(change, system)| (*change, replay(system))).collect()
}

/// Ten changes with the bug, and ten without it.
fn assert_the_truth_is_told(services: &'static Services) {
    let at = tempfile::tempdir().expect("a temporary directory");
    let found = found(services, at.path());
    for (name, system) in [("kept-at-once.json", &services[0].1), ("kept-once-mended.json", &MENDED[0].1)] {
        let file = keep(&found, system, at.path(), name);
        for (change, one) in replayed(&file, services) {
            let is_named = one.why.starts_with("kv-service/linearizable/stale-read reproduces");
            assert!(
                one.kept == Kept::Broken && is_named,
                "{name}, {change:?}: the bug must reproduce, but got {one:?}"
            );
        }
        for (change, one) in replayed(&file, &MENDED) {
            let is_quiet = matches!(one.kept, Kept::Same | Kept::Differs);
            assert!(is_quiet, "{name}, {change:?}: the bug is fixed, but got {one:?}");
        }
    }
}

#[test]
fn ten_ordinary_changes_do_not_hide_stale_reads_nor_bring_them_back() {
    assert_the_truth_is_told(&LOCAL_READS);
}

#[test]
fn ten_ordinary_changes_do_not_hide_early_answers_nor_bring_them_back() {
    assert_the_truth_is_told(&EARLY_ANSWERS);
}

#[test]
fn a_service_that_never_comes_to_the_state_of_the_bug_is_a_warning() {
    let at = tempfile::tempdir().unwrap();
    let file = keep(&found(&LOCAL_READS, at.path()), &MENDED[0].1, at.path(), "stale.json");
    let one = regressions::replay(&file, &registry(&CLOSED[0].1), 2, &|| ());
    assert!(one.kept == Kept::Unreached && one.why.contains("did not succeed"), "{one:?}");
    let renewed = regressions::renew(&file, &registry(&CLOSED[0].1), 2).expect("the file is writable");
    assert!(renewed.is_some(), "an inconclusive regression test can be renewed");
    assert_eq!(regressions::replay(&file, &registry(&CLOSED[0].1), 2, &|| ()).kept, Kept::Same);
    assert_eq!(
        regressions::renew(&file, &registry(&LOCAL_READS[0].1), 2).expect("the file is readable"),
        None,
        "a failing regression test is never renewed"
    );
}

/// What netsplit 0.1.0 kept is a plan with the bytes of its run on the mended system, and does not say for which bug.
#[test]
fn a_capsule_of_an_earlier_version_is_held_to_whatever_breaks_a_promise() {
    let at = tempfile::tempdir().unwrap();
    let file = keep(&found(&LOCAL_READS, at.path()), &MENDED[0].1, at.path(), "old.json");
    let (capsule, _) = Capsule::read(&file, &registry(&MENDED[0].1)).expect("the capsule is readable");
    capsule::write_capsule(&file, &Capsule { bug: None, ..capsule }).unwrap();
    assert!(!fs::read_to_string(&file).unwrap().contains("\"bug\""));
    assert!(replayed(&file, &LOCAL_READS).iter().all(|(_, one)| one.kept == Kept::Broken));
    assert!(replayed(&file, &MENDED).iter().all(|(_, one)| matches!(one.kept, Kept::Same | Kept::Differs)));
    assert_eq!(regressions::replay(&file, &registry(&CLOSED[0].1), 2, &|| ()).kept, Kept::Unreached);
}

#[test]
fn cargo_test_looks_for_the_kept_bugs_of_its_system_first() {
    let at = tempfile::tempdir().unwrap();
    keep(&found(&LOCAL_READS, at.path()), &MENDED[0].1, at.path(), "stale.json");
    let elsewhere = at.path().join("netsplit-regressions/elsewhere.json");
    fs::write(elsewhere, "{\"what\": \"netsplit capsule\", \"plan\": {\"system\": \"another\", \"workload\": \"x\"}}")
        .unwrap();
    let slower = &LOCAL_READS[2].1;
    let again = exploration(slower, at.path()).seeds(0..1).explore().found.expect("the bug reproduces");
    let text = again.to_string();
    assert!(
        text.contains("source  regression test ") && text.contains("stale.json") && text.contains("NETSPLIT_REPLAY="),
        "{text}"
    );
    assert!(exploration(&MENDED[2].1, at.path()).seeds(0..1).explore().found.is_none());
}
