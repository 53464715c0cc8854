//! A bug over several nights: it is found, accepted for a while, mended, and found when it comes back.

use std::path::Path;

use crate::program;

/// A night's campaign of a cache that is stale, or of the same system without the bug.
fn night(at: &Path, system: &str, code: i32) -> String {
    let arguments =
        ["campaign", "--workloads", "register", "--nemeses", "none", "--seeds", "0..3", "--time-limit", "3s"];
    let mut command = program::netsplit();
    command.current_dir(at).args(arguments).args(["--canary-runs", "1", "--systems", system, "--out", "night"]);
    let said = program::ended_with(code, &mut command).said();
    said + &std::fs::read_to_string(at.join("night/summary.md")).expect("every campaign leaves a summary")
}

fn accept(at: &Path, until: &str) {
    let finding = format!(
        "[[finding]]\nsignature = \"redis-stale-cache/linearizable/stale-read\"\nreason = \"the cache goes next month\"\nuntil = {until}\n"
    );
    std::fs::write(at.join("netsplit-accepted.toml"), finding).expect("the directory exists");
}

#[test]
fn an_accepted_bug_fails_no_night_until_its_day_and_a_mended_one_is_told() {
    let at = tempfile::tempdir().unwrap();
    let at = at.path();
    assert!(night(at, "redis-stale-cache", 1).contains("## Findings"));

    accept(at, "2999-12-31");
    let said = night(at, "redis-stale-cache", 0);
    assert!(said.contains("accepted until 2999-12-31 (the cache goes next month); seen in "), "{said}");
    assert!(!said.contains("## Findings") && said.contains("## Known issues"), "{said}");
    assert!(
        said.contains("verdict  valid except for 1 known issue\n"),
        "the verdict must mention the known issue: {said}"
    );

    let mended = night(at, "redis", 0);
    assert!(mended.contains("not seen in this campaign (once the bug is fixed, delete this entry"), "{mended}");

    accept(at, "2026-01-31");
    let expired = night(at, "redis-stale-cache", 1);
    assert!(expired.contains("entry expired after 2026-01-31"), "{expired}");

    std::fs::remove_file(at.join("netsplit-accepted.toml")).unwrap();
    assert!(night(at, "redis-stale-cache", 1).contains("## Findings"), "the bug is reported again");
}

#[test]
fn a_file_that_says_no_day_is_refused_with_its_line() {
    let at = tempfile::tempdir().unwrap();
    accept(at.path(), "\"soon\"");
    let mut command = program::netsplit();
    let said = program::ended_with(64, command.current_dir(at.path()).args(["campaign", "--seeds", "0..1"])).said();
    assert!(said.contains("netsplit-accepted.toml") && said.contains("line 4: `soon` is not a valid date"), "{said}");
    assert!(!said.contains("\\n"), "{said}");
}
