//! Tests the life cycle of a known issue across nightly campaigns: the bug is found, accepted temporarily, fixed, and
//! reported again when it returns.

use std::path::Path;

use crate::program;

/// Runs a short campaign against `system` and asserts that it exits with `expected_exit_code`. Returns the output
/// followed by the contents of `summary.md`.
fn run_campaign(dir: &Path, system: &str, expected_exit_code: i32) -> String {
    let arguments =
        ["campaign", "--workloads", "register", "--nemeses", "none", "--seeds", "0..3", "--time-limit", "3s"];
    let mut command = program::netsplit();
    command.current_dir(dir).args(arguments).args(["--canary-runs", "1", system, "--out", "night"]);
    let output = program::run_expecting_exit(expected_exit_code, &mut command).combined_output();
    output + &std::fs::read_to_string(dir.join("night/summary.md")).expect("every campaign leaves a summary")
}

/// Writes a known-issues file that accepts the stale-read finding until the date `expiry_date`.
fn write_known_issue(dir: &Path, expiry_date: &str) {
    let entry_toml = format!(
        "[[finding]]\nsignature = \"redis-stale-cache/linearizable/stale-read\"\nreason = \"the cache goes next month\"\nuntil = {expiry_date}\n"
    );
    std::fs::write(dir.join("netsplit-accepted.toml"), entry_toml).expect("the directory exists");
}

#[test]
fn known_issue_passes_until_it_expires_and_a_fix_is_reported() {
    let dir = tempfile::tempdir().unwrap();
    let dir = dir.path();
    assert!(run_campaign(dir, "redis-stale-cache", 1).contains("## Findings"));

    write_known_issue(dir, "2999-12-31");
    let output = run_campaign(dir, "redis-stale-cache", 0);
    assert!(output.contains("accepted until 2999-12-31 (the cache goes next month); seen in "), "{output}");
    assert!(!output.contains("## Findings") && output.contains("## Known issues"), "{output}");
    assert!(
        output.contains("verdict  valid except for 1 known issue\n"),
        "the verdict must mention the known issue: {output}"
    );

    let fixed_output = run_campaign(dir, "redis", 0);
    assert!(
        fixed_output.contains("not seen in this campaign (once the bug is fixed, delete this entry"),
        "{fixed_output}"
    );

    write_known_issue(dir, "2026-01-31");
    let expired_output = run_campaign(dir, "redis-stale-cache", 1);
    assert!(expired_output.contains("entry expired after 2026-01-31"), "{expired_output}");

    std::fs::remove_file(dir.join("netsplit-accepted.toml")).unwrap();
    assert!(run_campaign(dir, "redis-stale-cache", 1).contains("## Findings"), "the bug is reported again");
}

#[test]
fn a_scenario_with_only_a_known_issue_is_skipped_although_its_system_has_a_new_finding() {
    let dir = tempfile::tempdir().unwrap();
    let entry = "[[finding]]\nsignature = 'redis-everysec/set-full/lost'\nreason = 'known'\nuntil = 2999-12-31";
    std::fs::write(dir.path().join("netsplit-accepted.toml"), entry).unwrap();
    let arguments = "campaign redis-everysec --workloads set,register --nemeses power-loss --seeds 0..3 \
        --duration 4s --nodes 1 --candidates 1 --canary-runs 1 --out night";
    program::run_expecting_exit(1, program::netsplit().current_dir(&dir).args(arguments.split(' ')));

    let junit = std::fs::read_to_string(dir.path().join("night/junit.xml")).unwrap();
    let status_of = |name: &str| junit.lines().skip_while(|line| !line.contains(name)).nth(1).unwrap().trim_start();
    assert!(status_of("name=\"set under").starts_with("<skipped"), "{junit}");
    assert!(status_of("name=\"register under").starts_with("<failure"), "{junit}");
}

#[test]
fn rejects_an_invalid_expiry_date_with_its_line_number() {
    let dir = tempfile::tempdir().unwrap();
    write_known_issue(dir.path(), "\"soon\"");
    let mut command = program::netsplit();
    let output = program::run_expecting_exit(64, command.current_dir(dir.path()).args(["campaign", "--seeds", "0..1"]))
        .combined_output();
    assert!(
        output.contains("netsplit-accepted.toml") && output.contains("line 4: `soon` is not a valid date"),
        "{output}"
    );
    assert!(!output.contains("\\n"), "{output}");
}
