//! Tests `netsplit campaign` and `netsplit merge` from the command line.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

use netsplit_campaign::findings::outcome::Outcome;
use netsplit_core::capsule::resolve_latest;

use crate::program::{self, run_expecting_exit, run_to_completion};
use crate::schema::validation_errors;

/// Arguments for small runs and few canary runs, since these tests cover only the campaign logic. The output directory
/// is a fixed relative path, so the campaign prints the same path in any working directory.
const SMALL_CAMPAIGN_ARGS: &[&str] = &[
    "--time-limit",
    "4s",
    "--nodes",
    "3",
    "--clients",
    "4",
    "--rate",
    "20",
    "--canary-runs",
    "8",
    "--candidates",
    "8",
    "--out",
    "c",
];

/// The `expect` message for reading a file that netsplit has just written.
const WRITTEN_BY_CAMPAIGN: &str = "the campaign wrote this file";

/// Asserts that the campaign's `results.json` matches the published schema, and that the schema rejects a corrupted
/// copy.
fn assert_results_match_schema(dir: &Path) {
    let schema = include_str!("../../schema/campaign-results.json");
    let results = fs::read_to_string(dir.join("results.json")).expect(WRITTEN_BY_CAMPAIGN);
    let [schema, mut results] =
        [schema, &results].map(|text| serde_json::from_str::<serde_json::Value>(text).expect(WRITTEN_BY_CAMPAIGN));
    assert_eq!(validation_errors(&results, &schema), Vec::<String>::new());
    results["verdict"] = "great".into();
    results["more"] = 1.into();
    assert_eq!(validation_errors(&results, &schema).len(), 2, "the schema rejects invalid documents");
}

/// Runs netsplit in the directory `work_dir`, asserts that the exit code is `expected_exit_code`, and returns the
/// output.
fn run_netsplit(work_dir: &Path, arguments: &[&str], expected_exit_code: i32) -> String {
    run_expecting_exit(expected_exit_code, netsplit_command(work_dir).args(arguments)).combined_output()
}

/// Returns a netsplit command that runs in the directory `work_dir`, with CI environment variables removed.
fn netsplit_command(work_dir: &Path) -> Command {
    let mut command = program::netsplit();
    for variable in ["GITHUB_ACTIONS", "GITHUB_STEP_SUMMARY", "CI_NODE_INDEX", "CI_NODE_TOTAL", "JOB_COMPLETION_INDEX"]
    {
        command.env_remove(variable);
    }
    command.current_dir(work_dir);
    command
}

fn run_campaign(work_dir: &Path, arguments: &[&str], expected_exit_code: i32) -> String {
    run_netsplit(work_dir, &[&["campaign"], arguments, SMALL_CAMPAIGN_ARGS].concat(), expected_exit_code)
}

fn read_outcome(campaign_dir: &Path) -> Outcome {
    serde_json::from_str(&fs::read_to_string(campaign_dir.join("results.json")).expect(WRITTEN_BY_CAMPAIGN))
        .expect(WRITTEN_BY_CAMPAIGN)
}

/// Returns the contents of every file under a directory, keyed by relative path.
fn read_all_files(dir: &Path) -> BTreeMap<String, Vec<u8>> {
    let mut files = BTreeMap::new();
    let mut pending_paths = vec![dir.to_path_buf()];
    while let Some(path) = pending_paths.pop() {
        if path.is_dir() {
            pending_paths.extend(
                fs::read_dir(&path).expect(WRITTEN_BY_CAMPAIGN).map(|entry| entry.expect(WRITTEN_BY_CAMPAIGN).path()),
            );
        } else {
            files.insert(
                path.strip_prefix(dir).expect(WRITTEN_BY_CAMPAIGN).display().to_string(),
                fs::read(&path).expect(WRITTEN_BY_CAMPAIGN),
            );
        }
    }
    files
}

#[test]
fn campaign_reports_hangs_aborts_and_out_of_memory_runs_and_continues() {
    let work_dir = tempfile::tempdir().unwrap();
    let systems = "planted-hang,planted-abort,planted-hog,planted-panic,redis";
    let limit_args = ["--run-timeout", "6s", "--memory", "300", "--jobs", "2"];
    let scenario_args = [systems, "--workloads", "register", "--nemeses", "none", "--seeds", "0..1"];
    let output = run_campaign(work_dir.path(), &[&scenario_args[..], &limit_args].concat(), 70);
    assert_results_match_schema(&work_dir.path().join("c"));
    let outcome = read_outcome(&work_dir.path().join("c"));
    let unfinished_runs: Vec<(&str, &str, u64)> = outcome
        .unfinished
        .iter()
        .map(|unfinished| (unfinished.first.cell.system.as_str(), unfinished.kind.as_str(), unfinished.runs))
        .collect();
    assert_eq!(
        unfinished_runs,
        [("planted-abort", "abort", 1), ("planted-hang", "hang", 1), ("planted-hog", "out-of-memory", 1)]
    );
    let aborted_run = &outcome.unfinished[0];
    assert!(aborted_run.why.contains("n2 has had enough"), "{}", aborted_run.why);
    assert!(
        aborted_run.command.contains("run planted-abort ") && aborted_run.command.ends_with("--seed 1000000000"),
        "{}",
        aborted_run.command
    );
    assert_eq!((outcome.tally_for_system("redis").valid, outcome.tally_for_system("redis").runs()), (1, 1));
    let signatures: Vec<String> = outcome.findings.iter().map(|finding| finding.signature.to_string()).collect();
    assert_eq!(signatures, ["planted-panic/no-panic/panic"]);
    assert!(output.contains("6 s of real time") && output.contains("300 MiB"), "{output}");
}

#[test]
fn a_campaign_with_the_defaults_of_an_earlier_release_resumes() {
    let dir = tempfile::tempdir().unwrap();
    let run = |arguments: &str, exit_code| {
        let command = format!("campaign {arguments} --seeds 0..1 --rate 10 --canary-runs 1 --out c");
        run_netsplit(dir.path(), &command.split(' ').collect::<Vec<_>>(), exit_code)
    };

    run("ping-pong --workloads ping --nemeses swarm,partition+uneven-disks", 0);
    run("ping-pong --resume", 0);
    run("ping-pong --nemeses swarm,partition+uneven-disks --resume", 0);
    assert_eq!(read_outcome(&dir.path().join("c")).cells.len(), 2);
    assert!(run("ping-pong crdt --resume", 64).contains("different campaign"));
}

#[test]
fn merged_shards_are_byte_identical_to_an_unsharded_campaign() {
    let (unsharded_dir, sharded_dir) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let scenario_args =
        ["redis-everysec,redis", "--workloads", "set", "--nemeses", "none,power-loss", "--seeds", "3..7"];
    run_campaign(unsharded_dir.path(), &scenario_args, 1);
    for shard in ["1/2", "2/2"] {
        let dir = format!("shard-{}", &shard[..1]);
        let mut arguments = [&["campaign"], &scenario_args[..], SMALL_CAMPAIGN_ARGS, &["--shard", shard]].concat();
        let out_index = arguments.iter().position(|argument| *argument == "c").unwrap();
        arguments[out_index] = &dir;
        let output = run_to_completion(netsplit_command(sharded_dir.path()).args(arguments)).combined_output();
        assert!(output.contains(&format!("verdict  invalid, shard {shard}")), "{output}");
        let read_shard_file =
            |name: &str| fs::read_to_string(sharded_dir.path().join(&dir).join(name)).expect(WRITTEN_BY_CAMPAIGN);
        assert!(read_shard_file("results.json").contains(shard));
        assert!(read_shard_file("summary.md").starts_with(&format!("# netsplit campaign: invalid, shard {shard}")));
        assert!(read_shard_file("junit.xml").contains(&format!("name=\"shard {shard}\"")));
    }
    run_netsplit(sharded_dir.path(), &["merge", "shard-2", "shard-1", "--out", "c"], 1);
    let (unsharded_files, merged_files) =
        (read_all_files(&unsharded_dir.path().join("c")), read_all_files(&sharded_dir.path().join("c")));
    assert_eq!(unsharded_files.keys().collect::<Vec<_>>(), merged_files.keys().collect::<Vec<_>>());
    let differing_files: Vec<&String> =
        unsharded_files.iter().filter(|(name, bytes)| merged_files[*name] != **bytes).map(|(name, _)| name).collect();
    assert!(differing_files.is_empty(), "{differing_files:?}");
    assert!(
        unsharded_files.keys().any(|name| name.ends_with("capsule.json")),
        "a finding was kept: {:?}",
        unsharded_files.keys()
    );
    let partial_merge =
        run_to_completion(netsplit_command(sharded_dir.path()).args(["merge", "shard-1", "--out", "half"]));
    let output = partial_merge.combined_output();
    assert!([1, 2].contains(&partial_merge.code), "expected exit code 1 or 2, got {}: {output}", partial_merge.code);
    assert!(output.contains("missing shards: 2/2") && output.contains("missing runs: "), "{output}");
    let output = run_netsplit(sharded_dir.path(), &["merge", "shard-1", "shard-1", "--out", "twice"], 64);
    assert!(output.contains("was given twice"), "{output}");
    // Shards from an older version can be merged. Shards from a newer version are rejected, because that version may
    // generate different plans.
    for (version, expected_exit_code) in [("0.1.0", 1), ("99.0.0", 64)] {
        for shard in ["shard-1", "shard-2"] {
            let path = sharded_dir.path().join(shard).join("campaign.json");
            let mut spec: serde_json::Value =
                serde_json::from_slice(&fs::read(&path).expect(WRITTEN_BY_CAMPAIGN)).expect(WRITTEN_BY_CAMPAIGN);
            spec["netsplit"] = version.into();
            fs::write(&path, spec.to_string()).expect("the file is writable");
        }
        let output =
            run_netsplit(sharded_dir.path(), &["merge", "shard-1", "shard-2", "--out", "old"], expected_exit_code);
        assert!(expected_exit_code == 1 || output.contains("netsplit 99.0.0 started this campaign"), "{output}");
    }
}

#[test]
fn resumed_campaign_writes_identical_files() {
    let work_dir = tempfile::tempdir().unwrap();
    let scenario_args = ["redis-stale-cache", "--workloads", "register", "--nemeses", "none", "--seeds", "0..3"];
    run_campaign(work_dir.path(), &scenario_args, 1);
    let campaign_dir = work_dir.path().join("c");
    let original_files = read_all_files(&campaign_dir);
    // Simulate a power loss by truncating the file in the middle of a line.
    let journal_bytes = fs::read(campaign_dir.join("runs.jsonl")).unwrap();
    fs::write(campaign_dir.join("runs.jsonl"), &journal_bytes[..journal_bytes.len() - 9]).unwrap();
    fs::remove_file(campaign_dir.join("results.json")).unwrap();
    let output = run_campaign(work_dir.path(), &scenario_args, 64);
    assert!(output.contains("add --resume to continue"), "{output}");
    let output = run_campaign(work_dir.path(), &[&scenario_args[..], &["--resume"]].concat(), 1);
    assert!(output.contains("runs already completed"), "{output}");
    assert!(read_all_files(&campaign_dir) == original_files, "the resumed campaign wrote different files");
    let output = run_campaign(work_dir.path(), &["raft", "--seeds", "0..3", "--resume"], 64);
    assert!(output.contains("a different campaign"), "{output}");
}

#[test]
fn repeating_runs_in_a_second_process_detects_real_clock_use() {
    let work_dir = tempfile::tempdir().unwrap();
    let scenario_args = ["planted-real-clock", "--workloads", "register", "--nemeses", "none", "--seeds", "0..60"];
    let output = run_campaign(work_dir.path(), &scenario_args, 70);
    assert!(output.contains("were not deterministic (first: planted-real-clock/register/none"), "{output}");
    let repeat_stats = read_outcome(&work_dir.path().join("c")).again;
    assert_eq!(
        (repeat_stats.runs, repeat_stats.differing),
        (3, 3),
        "canary runs are not repeated, and every repeat differs"
    );
}

#[test]
fn writes_ci_annotations_step_summary_and_junit_report() {
    let work_dir = tempfile::tempdir().unwrap();
    let scenario_args = ["redis-stale-cache", "--workloads", "register", "--nemeses", "none", "--seeds", "0..1"];
    let summary = work_dir.path().join("step.md");
    fs::write(&summary, "before\n").unwrap();
    let mut command = netsplit_command(work_dir.path());
    command.env("GITHUB_ACTIONS", "true").env("GITHUB_STEP_SUMMARY", &summary);
    command.arg("campaign").args(scenario_args).args(SMALL_CAMPAIGN_ARGS).args(["--issues", "--dry-run"]);
    let output = run_expecting_exit(1, &mut command).combined_output();
    assert!(output.contains("::error title=netsplit campaign::redis-stale-cache/"), "{output}");
    assert!(
        output.contains("issue    netsplit: redis-stale-cache/") && output.contains("netsplit run redis-stale-cache "),
        "{output}"
    );
    let summary = fs::read_to_string(summary).unwrap();
    assert!(summary.starts_with("before\n# netsplit campaign") && summary.contains("## Findings"), "{summary}");
    assert_results_match_schema(&work_dir.path().join("c"));
    let junit = fs::read_to_string(work_dir.path().join("c/junit.xml")).unwrap();
    let failure = junit.split("<failure message=\"").nth(1).expect("a stale read fails");
    let (message, text) = failure.split_once("\">").expect("the message ends");
    assert!(message.starts_with("redis-stale-cache/") && text.starts_with(message), "GitLab shows the text: {failure}");
    assert!(junit.ends_with("</testsuites>\n"), "{junit}");
    assert_eq!(
        fs::read_dir(work_dir.path().join("c/issues")).unwrap().count(),
        read_outcome(&work_dir.path().join("c")).findings.len()
    );
}

/// A fake `gh` script. It logs its arguments, and responds to issue searches with the contents of by-text.json (body
/// search) or by-title.json (title search).
#[cfg(unix)]
const FAKE_GH_SCRIPT: &str = "#!/bin/sh
echo \"$*\" >>asked
case \"$*\" in *in:body*) cat by-text.json ;; *in:title*) cat by-title.json ;; *create*) cat >>asked ;; esac
";

#[cfg(unix)]
#[test]
fn finding_keeps_a_single_issue_even_if_the_issue_is_renamed() {
    use std::os::unix::fs::PermissionsExt;
    let work_dir = tempfile::tempdir().unwrap();
    let scenario_args = ["redis-stale-cache", "--workloads", "register", "--nemeses", "none", "--seeds", "0..1"];
    run_campaign(work_dir.path(), &scenario_args, 1);
    let (gh_path, search_path) = (work_dir.path().join("bin/gh"), std::env::var("PATH").unwrap());
    fs::create_dir(work_dir.path().join("bin")).unwrap();
    fs::write(&gh_path, FAKE_GH_SCRIPT).unwrap();
    fs::set_permissions(&gh_path, fs::Permissions::from_mode(0o755)).unwrap();
    let sync_issues = |body_search_results: &str, title_search_results: &str| {
        fs::write(work_dir.path().join("by-text.json"), body_search_results).unwrap();
        fs::write(work_dir.path().join("by-title.json"), title_search_results).unwrap();
        let mut command = netsplit_command(work_dir.path());
        command.env("PATH", format!("{}:{search_path}", work_dir.path().join("bin").display()));
        run_expecting_exit(1, command.args(["merge", "c", "--out", "m", "--issues"])).combined_output()
    };
    assert!(sync_issues("[]", "[]").contains("issue    opened: netsplit: redis-stale-cache/"));
    let gh_log = fs::read_to_string(work_dir.path().join("asked")).unwrap();
    let searches = gh_log.lines().filter_map(|line| line.split_once("--search ")).map(|(_, search)| search);
    assert!(searches.clone().count() >= 2 && searches.into_iter().all(|search| search.len() < 200), "{gh_log}");
    let finding_id =
        gh_log.split("Finding ID: ").nth(1).expect("a new issue has a finding ID").split('.').next().unwrap();
    let issue_json = |title: &str, body: &str| serde_json::json!([{ "title": title, "body": body }]).to_string();
    assert!(
        sync_issues(&issue_json("our cache is stale", &format!("Finding {finding_id}.")), "[]")
            .contains("already open:")
    );
    let title = gh_log
        .split("--title ")
        .nth(1)
        .and_then(|rest| rest.split(" --body-file").next())
        .expect("the issue has a title");
    assert!(sync_issues("[]", &issue_json(title, "as 0.1.0 wrote it")).contains("already open:"));
    assert!(sync_issues("[]", &issue_json("netsplit: another", "")).contains("opened:"));
    // The next campaign no longer finds the bug, so netsplit closes the issue.
    let results = fs::read_to_string(work_dir.path().join("m/results.json")).expect(WRITTEN_BY_CAMPAIGN);
    let (capsule_path, fixed_system) = (
        format!(
            "m/{}/capsule.json",
            read_outcome(&work_dir.path().join("m")).findings[0].folder.clone().expect(WRITTEN_BY_CAMPAIGN)
        ),
        "redis",
    );
    let capsule_json = fs::read_to_string(work_dir.path().join(&capsule_path)).expect(WRITTEN_BY_CAMPAIGN);
    fs::write(work_dir.path().join(&capsule_path), capsule_json.replace("\"redis-stale-cache\"", "\"redis\"")).unwrap();
    fs::write(work_dir.path().join("m/results.json"), results.replace("\"redis-stale-cache\"", "\"redis\"")).unwrap();
    let title = "netsplit: redis/linearizable/stale-read under no fault";
    run_campaign(
        work_dir.path(),
        &[fixed_system, "--workloads", "register", "--nemeses", "none", "--seeds", "0..1"],
        0,
    );
    let finding_id = &hex::encode(<sha2::Sha256 as sha2::Digest>::digest(title))[..16];
    fs::write(
        work_dir.path().join("by-text.json"),
        issue_json("ours", &format!("Finding {finding_id}.")).replace("{\"", "{\"number\":7,\""),
    )
    .unwrap();
    let close_issues = |search_path: &str, expected_exit_code: i32| {
        let mut command = netsplit_command(work_dir.path());
        command.env("PATH", search_path).args(["merge", "c", "--out", "again", "--since", "m", "--issues"]);
        run_expecting_exit(expected_exit_code, &mut command).combined_output()
    };
    let output = close_issues(&format!("{}:{search_path}", work_dir.path().join("bin").display()), 0);
    assert!(
        output.contains("fixed    1: redis/linearizable/stale-read") && output.contains("issue    closed: "),
        "{output}"
    );
    assert!(
        fs::read_to_string(work_dir.path().join("asked"))
            .unwrap()
            .contains("issue close 7 --comment Closed by netsplit.")
    );
    assert!(close_issues("/nowhere", 70).contains("the GitHub CLI (`gh`) is not installed"));
}

#[test]
fn regression_test_with_a_changed_trace_passes_but_an_unrunnable_test_fails() {
    let work_dir = tempfile::tempdir().unwrap();
    let regressions_dir = work_dir.path().join("netsplit-regressions");
    fs::create_dir(&regressions_dir).unwrap();
    let run_args = ["run", "--nemesis", "none", "--time-limit", "1s", "--nodes", "2", "--clients", "2", "--out", "r"];
    run_netsplit(work_dir.path(), &run_args, 0);
    let capsule = fs::read_to_string(resolve_latest(&work_dir.path().join("r/latest/capsule.json"))).unwrap();
    let write_regression = |name: &str, text: &str| fs::write(regressions_dir.join(name), text).unwrap();
    let digest = capsule.split("\"digest\": \"").nth(1).unwrap()[..64].to_owned();
    write_regression("same.json", &capsule);
    write_regression("changed.json", &capsule.replace(&digest, &"0".repeat(64)));
    let required_operation = r#"{ "node": "n1", "op": { "f": "read", "key": "nobody's" }, "answered": true }"#;
    let bug_json = format!("\"bug\": {{ \"operations\": [{required_operation}] }}, \"plan\": {{");
    write_regression(
        "unreached.json",
        &capsule.replace(&digest, &"0".repeat(64)).replacen("\"plan\": {", &bug_json, 1),
    );
    let scenario_args = ["redis", "--workloads", "register", "--nemeses", "none", "--seeds", "0..1"];
    let output = run_campaign(work_dir.path(), &scenario_args, 2);
    assert!(
        output.contains("regression test unreached.json is inconclusive") && output.contains("was not sent"),
        "{output}"
    );
    let junit = fs::read_to_string(work_dir.path().join("c/junit.xml")).expect(WRITTEN_BY_CAMPAIGN);
    assert!(junit.contains("<skipped message=\"none of 60 runs reached the conditions"), "{junit}");
    fs::remove_file(regressions_dir.join("unreached.json")).unwrap();
    write_regression("old.json", &capsule.replacen("\"format\": ", "\"format\": 9", 1));
    let output = run_campaign(work_dir.path(), &scenario_args, 70);
    assert!(
        output.contains("replayed 3 regression tests: 0 failed, 1 could not run, 1 passed with a changed trace"),
        "{output}"
    );
    assert!(
        output.contains("the bug did not reproduce") && output.contains("replay it with the build of netsplit"),
        "{output}"
    );
    assert_results_match_schema(&work_dir.path().join("c"));
    let output = run_netsplit(work_dir.path(), &["campaign", "--renew"], 70);
    assert!(
        output.replace('\\', "/").contains("renewed  netsplit-regressions/changed.json")
            && output.contains("skipped  "),
        "{output}"
    );
    fs::remove_file(regressions_dir.join("old.json")).unwrap();
    assert!(run_campaign(work_dir.path(), &scenario_args, 0).contains("2 regression tests: 0 failed, 0 could not run"));
}

#[test]
fn regression_test_fails_while_the_bug_exists_and_reports_its_commit() {
    let work_dir = tempfile::tempdir().unwrap();
    let git = |arguments: &[&str]| {
        let mut git = Command::new("git");
        git.current_dir(work_dir.path()).args(["-c", "user.name=a", "-c", "user.email=a@example.com"]).args(arguments);
        git.output().is_ok_and(|git_output| git_output.status.success())
    };
    let has_git = git(&["init"]) && git(&["commit", "--allow-empty", "-m", "a cache"]);
    let run_args = ["run", "redis-stale-cache", "--nemesis", "none", "--time-limit", "1s", "--nodes", "2"];
    run_netsplit(work_dir.path(), &[&run_args[..], &["--out", "r"]].concat(), 1);
    let regression_path = "netsplit-regressions/stale-cache.json";
    let output = run_netsplit(work_dir.path(), &["replay", "r/latest", "--keep", regression_path], 1);
    assert!(output.contains("for redis-stale-cache/linearizable/stale-read"), "{output}");
    assert!(!has_git || output.contains(", at commit "), "{output}");
    let output = run_netsplit(work_dir.path(), &["replay", regression_path, "--shift", "1"], 1);
    assert!(output.contains("verdict  invalid (variation 1 of") && output.contains("stale-read"), "{output}");
    let output = run_netsplit(work_dir.path(), &["replay", regression_path], 1);
    assert!(output.contains("failed   redis-stale-cache/linearizable/stale-read reproduces"), "{output}");
    let scenario_args = ["redis", "--workloads", "register", "--nemeses", "none", "--seeds", "0..1"];
    let output = run_campaign(work_dir.path(), &scenario_args, 1);
    assert!(
        output.contains("redis-stale-cache/linearizable/stale-read reproduces") && output.contains("--shift 0"),
        "{output}"
    );
    assert!(!has_git || output.contains("recorded at commit "), "{output}");
    let output = run_netsplit(work_dir.path(), &["campaign", "--renew"], 70);
    assert!(output.contains("skipped  ") && output.contains("fix the bug"), "{output}");
}

#[test]
fn usage_errors_are_reported_before_the_campaign_starts() {
    let work_dir = tempfile::tempdir().unwrap();
    fs::write(work_dir.path().join("wrong.toml"), "sytems = [\"raft\"]\n").unwrap();
    for (arguments, expected_error) in [
        (&["rafd"][..], "did you mean `raft`"),
        (&["--seeds", "5.."], "has no end; add an end, or a time limit such as --budget"),
        (&["quorum", "--nemeses", "amnesia"], "no scenarios to run"),
        (&["--shard", "9/8"], "numbered from 1"),
        (&["wrong.toml"], "sytems"),
        (&["--regressions", "nowhere"], "is not a directory"),
        (&["--name", "../up"], "invalid campaign name"),
    ] {
        let output = run_campaign(work_dir.path(), arguments, 64);
        assert!(output.contains(expected_error), "{output}");
    }
    assert!(!work_dir.path().join("c").exists());
    assert!(run_netsplit(work_dir.path(), &["merge", "nowhere"], 64).contains("campaign.json"));
}
