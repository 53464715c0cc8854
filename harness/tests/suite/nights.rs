//! Tests that a nightly campaign neither passes without testing the user's system nor loses a finding.

use std::fs;

use tempfile::TempDir;

use crate::program::{netsplit, run_expecting_exit};

const SMALL: &str = "--nodes 2 --duration 2s --rate 30 --clients 2 --canary-runs 1 --candidates 1 --jobs 1";
const PASSING: &str = "redis --workloads set --nemeses none";

/// Both systems fail in their first run.
const FAILING: &str = "planted-panic redis-stale-cache --workloads register --nemeses none --seed 0";

#[track_caller]
fn run_in(dir: &TempDir, exit_code: i32, arguments: &str) -> String {
    let output = run_expecting_exit(exit_code, netsplit().args(arguments.split(' ')).current_dir(dir));
    output.combined_output().split_whitespace().collect::<Vec<_>>().join(" ")
}

fn read(dir: &TempDir, name: &str) -> String {
    fs::read_to_string(dir.path().join(name)).expect(name)
}

#[test]
fn a_truncated_file_does_not_select_the_example_systems() {
    let dir = TempDir::new().unwrap();
    for text in ["", "name = 'shop'", "nodes = 3", "systems = []"] {
        fs::write(dir.path().join("netsplit.toml"), text).unwrap();
        for target in [" netsplit.toml", " .", ""] {
            let output = run_in(&dir, 64, &format!("campaign{target} --workloads ping --seed 0 {SMALL}"));
            assert!(output.contains("netsplit.toml"), "{output}");
        }
    }

    fs::write(dir.path().join("study.toml"), "# The designs").unwrap();
    assert!(run_in(&dir, 64, "compare --study study.toml").contains("the study is empty"));
}

#[test]
fn the_summary_names_the_scenarios_that_never_ran() {
    let dir = TempDir::new().unwrap();
    run_in(&dir, 1, &format!("campaign {FAILING} {SMALL} --fail-fast -o c"));
    let summary = read(&dir, "c/summary.md");
    assert!(summary.contains("never ran\n\n- redis-stale-cache/register under none\n\n"), "{summary}");
}

#[test]
fn a_shard_and_an_unsharded_campaign_are_different_campaigns() {
    let dir = TempDir::new().unwrap();
    run_in(&dir, 0, &format!("campaign {PASSING} {SMALL} --seeds 0..2 --shard 1/2 -o shard"));
    run_in(&dir, 0, &format!("campaign {PASSING} {SMALL} --seeds 0..2 -o whole"));
    assert!(run_in(&dir, 64, "merge shard whole").contains("different campaigns"));
}

#[test]
fn a_night_takes_over_the_findings_of_a_finished_night_and_of_the_unfinished_nights_after_it() {
    let dir = TempDir::new().unwrap();
    for (system, night) in [("planted-panic", "first"), ("redis-stale-cache", "second")] {
        run_in(&dir, 1, &format!("campaign {system} --workloads register --nemeses none --seed 0 {SMALL} -o {night}"));
    }
    fs::remove_file(dir.path().join("second/results.json")).unwrap();

    let output = run_in(&dir, 0, &format!("campaign {PASSING} {SMALL} --seed 0 --since first --since second"));
    assert!(output.contains("2 open findings not rechecked"), "{output}");
}

#[test]
fn a_failed_run_is_repeated_without_the_faults_of_a_known_issue() {
    let dir = TempDir::new().unwrap();
    let issue = "signature = 'redis-everysec/set-full/lost'\nunder = ['pause']\nreason = 'x'\nuntil = 2999-01-01";
    fs::write(dir.path().join("netsplit-accepted.toml"), format!("[[finding]]\n{issue}")).unwrap();

    let scenario = "redis-everysec --workloads set --nemeses power-loss+pause --seeds 0..6";
    run_in(&dir, 1, &format!("campaign {scenario} {SMALL} -o c"));
    assert!(read(&dir, "c/runs.jsonl").contains(r#""unlisted_families":["power-loss"]"#));
}

#[test]
fn a_truncated_regression_test_in_a_subdirectory_does_not_pass() {
    let dir = TempDir::new().unwrap();
    let tests_dir = dir.path().join("netsplit-regressions/web");
    fs::create_dir_all(&tests_dir).unwrap();
    for (text, exit_code) in [(r#"{"what": "notes"}"#, 0), (r#"{"what": "netsplit caps"#, 70)] {
        fs::write(tests_dir.join("lost.json"), text).unwrap();
        run_in(&dir, exit_code, &format!("campaign {PASSING} {SMALL} --seed 0"));
    }
}

#[cfg(unix)]
#[test]
fn findings_with_an_issue_do_not_count_toward_the_limit() {
    use std::os::unix::fs::PermissionsExt;

    /// Keeps one issue in the file `issue`.
    const FAKE_GH: &str = r#"#!/bin/sh
case $2 in
  create) grep -o 'Finding ID.*' >issue ;;
  list) printf '[{"body": "%s"}]' "$(cat issue)" ;;
esac
"#;
    let dir = TempDir::new().unwrap();
    fs::write(dir.path().join("gh"), FAKE_GH).unwrap();
    fs::set_permissions(dir.path().join("gh"), fs::Permissions::from_mode(0o755)).unwrap();
    run_in(&dir, 1, &format!("campaign {FAILING} {SMALL} -o c"));

    for expected in ["opened: netsplit: planted-panic", "opened: netsplit: redis-stale-cache"] {
        let mut merge = netsplit();
        merge.args(["merge", "c", "--issues", "--max-issues", "1"]).current_dir(&dir);
        merge.env("PATH", format!("{}:{}", dir.path().display(), std::env::var("PATH").unwrap()));
        let output = run_expecting_exit(1, &mut merge).combined_output();
        assert!(output.contains(expected) && output.matches("opened:").count() == 1, "{output}");
    }
}
