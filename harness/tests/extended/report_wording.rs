//! Tests the wording of reports, as the command line prints and stores them.

use std::fs;

use crate::program::{netsplit, run_expecting_exit};

/// Returns the output of a failing run as one line.
fn failure_output(arguments: &str) -> String {
    let dir = tempfile::tempdir().expect("there is a temporary directory");
    let output = run_expecting_exit(1, netsplit().arg("run").args(arguments.split(' ')).current_dir(&dir));
    output.combined_output().split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Runs a command, and returns the Markdown report that it writes to `report_dir`.
fn stored_report(exit_code: i32, arguments: &[&str], report_dir: &str) -> String {
    let dir = tempfile::tempdir().expect("there is a temporary directory");
    run_expecting_exit(exit_code, netsplit().args(arguments).current_dir(&dir));
    fs::read_to_string(dir.path().join(report_dir).join("report.md")).expect("the report was written")
}

#[test]
fn a_preset_and_its_parameters_have_the_same_known_cost_and_code() {
    for system in ["redis-everysec", "redis:fsync=everysec", "redis:nodes=3:fsync=everysec"] {
        let output = failure_output(&format!("{system} --nemesis power-loss"));
        assert!(output.contains("With `fsync=everysec`") && !output.contains("does not claim"), "{output}");
        assert!(output.contains(" Code systems/"), "{output}");
    }
}

#[test]
fn a_lost_disk_is_not_a_known_cost_of_a_parameter() {
    let output = failure_output("redis:fsync=everysec --nemesis amnesia");
    assert!(output.contains("which the design does not guarantee under amnesia faults"), "{output}");
    assert!(!output.contains("With `fsync") && !output.contains(" Code "), "{output}");
}

#[test]
fn a_replica_receives_a_write_before_it_replaces_it_at_the_same_instant() {
    let arguments = "run crdt:gossip=100ms --workload crowd --nemesis clock-step --nodes 2 --duration 6s --model durable \
                     --seed 61 --no-shrink";
    let report = stored_report(1, &arguments.split(' ').collect::<Vec<_>>(), "results/runs/latest");
    let (_, summary) = report.split_once("**Cause**, in order:").expect(&report);
    let (cause, _) = summary.split_once("\n## ").expect(summary);
    assert!(cause.find("for &#35;170").expect(cause) < cause.find("for &#35;171").expect(cause), "{cause}");
}

#[test]
fn a_cause_blames_the_operation_and_the_delay_that_mattered() {
    for (arguments, expected) in [
        (
            "quorum:r=1:w=1 --model linearizable --workload crowd --nemesis slow-disk --seed 7730 --duration 5s",
            "and its disk was slow",
        ),
        (
            "crdt --model linearizable --workload lifecycle --nemesis crash --seed 7722 --duration 5s",
            "delete #2 consulted",
        ),
        ("crdt-resurrects --workload lifecycle --seed 7170 --duration 10s", "Cause Delete #"),
    ] {
        let output = failure_output(arguments);
        assert!(output.contains(expected), "{output}");
    }
}

#[test]
fn a_gossip_is_labeled_with_the_value_that_its_receiver_lacked() {
    let dir = tempfile::tempdir().unwrap();
    let arguments = "run crdt --model linearizable --workload claim --nemesis none --seed 7700 --duration 5s --out o";
    run_expecting_exit(1, netsplit().args(arguments.split(' ')).current_dir(&dir));
    let figure = fs::read_to_string(dir.path().join("o/crdt-claim-none-7700-shrunk/figure.svg")).unwrap();
    assert!(figure.contains(">gossip A<") && !figure.contains(">gossip B<"), "{figure}");
}

#[test]
fn every_failed_seed_is_labeled_with_its_anomaly() {
    let output =
        failure_output("redis-everysec --workload set --nemesis blackout --seeds 0..12 --duration 3s --no-shrink");
    assert!(output.matches(" invalid lost-write ").count() > 3 && !output.contains(" invalid durability"), "{output}");
}

#[test]
fn an_invariant_violation_is_stated_once() {
    let output = failure_output("raft-no-fsync --nemesis power-loss --duration 10s --no-shrink");
    let (observed, _) = output.split_once(" Observed ").and_then(|(_, rest)| rest.split_once(" Trigger ")).unwrap();
    assert!(observed.contains("no longer had the entry"), "{observed}");
    assert_eq!(observed.matches("at index").count(), 1, "{observed}");
}

fn replayed_report(example: &str) -> String {
    let capsule = format!("{}/../results/gallery/{example}/capsule.json", env!("CARGO_MANIFEST_DIR"));
    stored_report(1, &["replay", &capsule, "--out", "run"], "run")
}

#[test]
fn a_table_does_not_present_the_quorum_as_the_size_of_the_cluster() {
    let report = replayed_report("quorum-no-write-back-stale-read");
    assert!(report.contains("| lost: 503: the quorum is 3, but 1 replied; may still take effect |"), "{report}");
}

#[test]
fn a_table_lists_the_links_of_a_read_in_words() {
    let report = replayed_report("raft-reply-before-commit-lost");
    assert!(report.contains("| read \"") && !report.contains(r"| read \["), "{report}");
}
