//! Tests successive campaigns in the same directory. Earlier findings must be preserved, and an interrupted campaign
//! must leave partial results.

use std::fs;
use std::path::Path;
use std::process::Command;

use netsplit_campaign::findings::outcome::Outcome;
use netsplit_core::capsule::resolve_latest;

use crate::program::{self, run_expecting_exit};

/// Arguments for small runs and few canary runs.
const SMALL_CAMPAIGN_ARGS: [&str; 14] = [
    "--workloads",
    "register",
    "--time-limit",
    "3s",
    "--nodes",
    "3",
    "--clients",
    "4",
    "--rate",
    "20",
    "--canary-runs",
    "4",
    "--candidates",
    "8",
];

/// Returns a campaign command that runs in the directory `work_dir`, with CI environment variables removed.
fn campaign_command(work_dir: &Path, arguments: &[&str]) -> Command {
    let mut command = program::netsplit();
    for variable in ["GITHUB_ACTIONS", "GITHUB_STEP_SUMMARY", "CI_NODE_INDEX", "CI_NODE_TOTAL", "JOB_COMPLETION_INDEX"]
    {
        command.env_remove(variable);
    }
    command.current_dir(work_dir).arg("campaign").args(SMALL_CAMPAIGN_ARGS).args(arguments);
    command
}

/// Runs a campaign, asserts that the exit code is `expected_exit_code`, and returns the output.
fn run_campaign(work_dir: &Path, arguments: &[&str], expected_exit_code: i32) -> String {
    run_expecting_exit(expected_exit_code, &mut campaign_command(work_dir, arguments)).combined_output()
}

fn read_text(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn read_outcome(campaign_dir: &Path) -> Outcome {
    serde_json::from_str(&read_text(&campaign_dir.join("results.json"))).expect("the campaign wrote valid results")
}

#[test]
fn second_campaign_with_the_same_first_seed_archives_earlier_findings() {
    let work_dir = tempfile::tempdir().unwrap();
    run_campaign(work_dir.path(), &["redis-stale-cache", "--nemeses", "none", "--seeds", "0..2"], 1);
    let campaign_dir = work_dir.path().join("results/campaigns/campaign-0");
    let finding_dir = read_outcome(&campaign_dir).findings[0].folder.clone().expect("the finding was shrunk");
    let capsule = read_text(&campaign_dir.join(&finding_dir).join("capsule.json"));
    run_campaign(work_dir.path(), &["redis", "--nemeses", "none", "--seeds", "0..1"], 0);
    assert!(read_outcome(&campaign_dir).findings.is_empty(), "the directory holds the latest campaign");
    let archived_dirs: Vec<_> =
        fs::read_dir(campaign_dir.join("earlier")).unwrap().map(|entry| entry.unwrap().path()).collect();
    assert_eq!(archived_dirs.len(), 1, "{archived_dirs:?}");
    assert_eq!(read_text(&archived_dirs[0].join(&finding_dir).join("capsule.json")), capsule);
}

#[cfg(unix)]
#[test]
fn campaign_locks_its_directory_and_writes_partial_results_when_canceled() {
    use std::collections::BTreeSet;
    use std::io::{BufRead, BufReader};
    use std::process::Stdio;

    let work_dir = tempfile::tempdir().unwrap();
    let scenario_args = ["redis-stale-cache", "--nemeses", "none", "--seeds", "0..100000", "--out", "c"];
    let mut first_campaign = campaign_command(work_dir.path(), &scenario_args)
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let campaign_dir = work_dir.path().join("c");
    // A finding is printed once its run has been written to disk.
    let mut lines = BufReader::new(first_campaign.stdout.take().expect("stdout is piped")).lines();
    assert!(
        lines.any(|line| line.expect("the output is UTF-8").starts_with("found ")),
        "the campaign reports a finding"
    );
    let output = run_campaign(work_dir.path(), &[&scenario_args[..], &["--resume"]].concat(), 64);
    assert!(output.contains("c is in use by another netsplit"), "{output}");
    let kill_status =
        Command::new("kill").args(["-TERM", &first_campaign.id().to_string()]).status().expect("kill is installed");
    assert!(kill_status.success());
    lines.for_each(drop);
    let result = first_campaign.wait_with_output().unwrap();
    let output = String::from_utf8_lossy(&result.stderr).into_owned();
    assert_eq!(result.status.code(), Some(130), "{output}");
    assert!(output.contains("add --resume to continue") && output.contains("c/summary.md"), "{output}");
    let summary = read_text(&campaign_dir.join("summary.md"));
    assert!(summary.contains("incomplete results: interrupted after ") && summary.contains("stale-read"), "{summary}");
    assert!(read_text(&campaign_dir.join("junit.xml")).contains("<failure message=\"redis-stale-cache/"));
    assert!(!campaign_dir.join("results.json").exists(), "the campaign is unfinished");
    let journal_text = read_text(&campaign_dir.join("runs.jsonl"));
    let run_numbers: BTreeSet<u64> = journal_text
        .lines()
        .map(|line| {
            serde_json::from_str::<serde_json::Value>(line).expect("the line is valid JSON")["number"].as_u64().unwrap()
        })
        .collect();
    assert_eq!(run_numbers.len(), journal_text.lines().count(), "no run is recorded twice");
}

#[test]
fn resume_flag_starts_a_new_campaign_or_continues_an_interrupted_campaign() {
    let work_dir = tempfile::tempdir().unwrap();
    let scenario_args = ["redis", "--nemeses", "none", "--seeds", "0..2", "--out", "c", "--resume"];
    run_campaign(work_dir.path(), &scenario_args, 0);
    // Simulate a campaign that was killed before it wrote these files.
    for name in ["results.json", "runs.jsonl"] {
        fs::remove_file(work_dir.path().join("c").join(name)).unwrap();
    }
    run_campaign(work_dir.path(), &scenario_args, 0);
    assert_eq!(read_outcome(&work_dir.path().join("c")).runs.runs(), 2);
}

#[test]
fn damaged_shard_does_not_affect_the_runs_of_other_shards() {
    let work_dir = tempfile::tempdir().unwrap();
    let scenario_args = ["redis-stale-cache", "--nemeses", "none", "--seeds", "0..6"];
    for shard in ["1", "2", "3"] {
        run_campaign(
            work_dir.path(),
            &[&scenario_args[..], &["--shard", &format!("{shard}/3"), "--out", shard]].concat(),
            1,
        );
    }
    let merge_shards = |shards: &[&str], out_dir: &str| {
        let mut command = program::netsplit();
        command.current_dir(work_dir.path()).arg("merge").args(shards).args(["--out", out_dir]);
        (run_expecting_exit(1, &mut command).combined_output(), read_outcome(&work_dir.path().join(out_dir)))
    };
    let (_, full_outcome) = merge_shards(&["1", "2", "3"], "whole");
    // Simulate a power loss by truncating the last line.
    let journal_bytes = fs::read(work_dir.path().join("2/runs.jsonl")).unwrap();
    fs::write(work_dir.path().join("2/runs.jsonl"), &journal_bytes[..journal_bytes.len() - 20]).unwrap();
    fs::remove_file(work_dir.path().join("2/results.json")).unwrap();
    let (output, partial_outcome) = merge_shards(&["1", "2", "3"], "torn");
    assert!(output.contains("incomplete results: 2/runs.jsonl, line ") && partial_outcome.missing == 1, "{output}");
    assert_eq!(partial_outcome.runs.runs(), full_outcome.runs.runs() - 1);
    // Simulate an interrupted upload.
    fs::write(work_dir.path().join("3/campaign.json"), "{\"what\": \"nets").unwrap();
    let (output, partial_outcome) = merge_shards(&["1", "2", "3"], "two-torn");
    assert!(output.contains("skipped  3: ") && output.contains("missing shards: 3/3"), "{output}");
    assert_eq!(partial_outcome.missing_shards, ["3/3"]);
    // A shard that was killed just before finishing has all of its runs, but it is unknown whether its regression tests
    // ran.
    fs::remove_file(work_dir.path().join("1/results.json")).unwrap();
    let (output, _) = merge_shards(&["1", "2"], "killed");
    assert!(output.contains("shard 1/3 did not finish"), "{output}");
}

#[test]
fn campaign_skips_regression_tests_for_other_systems() {
    let work_dir = tempfile::tempdir().unwrap();
    let run_args = ["run", "--nemesis", "none", "--time-limit", "1s", "--nodes", "2", "--clients", "2", "--out", "r"];
    run_expecting_exit(0, program::netsplit().current_dir(work_dir.path()).args(run_args));
    let capsule = read_text(&resolve_latest(&work_dir.path().join("r/latest/capsule.json")));
    let regressions_dir = work_dir.path().join("netsplit-regressions");
    fs::create_dir(&regressions_dir).unwrap();
    fs::write(regressions_dir.join("theirs.json"), capsule.replace("\"system\": \"redis\"", "\"system\": \"orders\""))
        .unwrap();
    let scenario_args = ["redis", "--nemeses", "none", "--seeds", "0..1", "--out", "c"];
    let output = run_campaign(work_dir.path(), &scenario_args, 0);
    assert!(
        output
            .replace('\\', "/")
            .contains("skipped  netsplit-regressions/theirs.json: this campaign does not test `orders`"),
        "{output}"
    );
    assert!(output.contains("warning  regression test theirs.json") && output.contains("1 skipped"), "{output}");
    // If a regression test for the system under test cannot run, the campaign fails.
    fs::write(regressions_dir.join("theirs.json"), capsule.replacen("\"format\": ", "\"format\": 9", 1)).unwrap();
    run_campaign(work_dir.path(), &scenario_args, 70);
}

/// Without the time budget, the campaign would keep waiting for the run that hangs.
#[test]
fn time_budget_stops_runs_in_progress() {
    let work_dir = tempfile::tempdir().unwrap();
    let scenario_args = ["redis-stale-cache,planted-hang", "--nemeses", "none", "--run-timeout", "1day"];
    let output = run_campaign(
        work_dir.path(),
        &[&scenario_args[..], &["--seeds", "0..", "--budget", "10s", "--out", "c"]].concat(),
        1,
    );
    assert!(output.contains("verdict  invalid"), "{output}");
    let outcome = read_outcome(&work_dir.path().join("c"));
    assert_eq!((outcome.tally_for_system("planted-hang").runs(), outcome.findings.len()), (0, 1));
}

#[test]
fn earlier_finding_still_fails_the_campaign_when_no_new_run_hits_it() {
    let work_dir = tempfile::tempdir().unwrap();
    let scenario_args = ["redis-stale-cache", "--nemeses", "none"];
    let output = run_campaign(work_dir.path(), &[&scenario_args[..], &["--seeds", "0..2"]].concat(), 1);
    assert!(!output.contains("\nnew "), "no earlier campaign exists: {output}");
    // A different seed range writes to a sibling directory.
    let output = run_campaign(work_dir.path(), &[&scenario_args[..], &["--seeds", "5..7"]].concat(), 1);
    assert!(output.contains("new      none since ") && output.contains("ongoing  1: redis-stale-cache/"), "{output}");
    // These runs have too few operations to trigger the bug.
    for _ in 0..2 {
        let mut command = campaign_command(work_dir.path(), &[&scenario_args[..], &["--seeds", "0..2"]].concat());
        for (flag, value) in [("--rate", "1"), ("--time-limit", "1s")] {
            replace_flag_value(&mut command, flag, value);
        }
        let output = run_expecting_exit(1, &mut command).combined_output();
        assert!(
            output.contains("ongoing  1: redis-stale-cache/linearizable/stale-read under no fault (since "),
            "{output}"
        );
        assert!(output.contains("from an earlier campaign still fails"), "{output}");
        let campaign_dir = work_dir.path().join("results/campaigns/campaign-0");
        let outcome = read_outcome(&campaign_dir);
        assert!(outcome.nights.len() > 2, "{:?}", outcome.nights);
        let finding = &outcome.findings[0];
        assert!(finding.runs == 0, "{finding:?}");
        assert!(campaign_dir.join(finding.folder.as_ref().unwrap()).join("capsule.json").exists());
    }
}

/// The arguments of a night that finds a stale read with every seed.
const FAILING_NIGHT: [&str; 5] = ["redis-stale-cache", "--nemeses", "none", "--out", "c"];

/// Runs a night whose own runs are too short to find the stale read, and returns its summary.
fn run_quiet_night(work_dir: &Path, expected_exit_code: i32) -> String {
    let mut command = campaign_command(work_dir, &[&FAILING_NIGHT[..], &["--seeds", "0..2"]].concat());
    for (flag, value) in [("--rate", "1"), ("--time-limit", "1s")] {
        replace_flag_value(&mut command, flag, value);
    }
    run_expecting_exit(expected_exit_code, &mut command);
    read_text(&work_dir.join("c/summary.md"))
}

/// Starts an endless night, and sends it `signal` once it has a finding.
#[cfg(unix)]
fn interrupt_night(work_dir: &Path, seeds: &str, signal: &str, arguments: &[&str]) {
    use std::io::{BufRead, BufReader};

    let mut command = campaign_command(work_dir, &[&FAILING_NIGHT[..], &["--seeds", seeds], arguments].concat());
    let mut night = command.stdout(std::process::Stdio::piped()).spawn().expect("netsplit starts");
    let mut lines = BufReader::new(night.stdout.take().expect("stdout is piped")).lines().map_while(Result::ok);
    assert!(lines.any(|line| line.starts_with("found ")), "the night reports a finding");

    Command::new("kill").args([signal, &night.id().to_string()]).status().expect("kill is installed");
    lines.for_each(drop);
    night.wait().expect("the night exits");
}

#[cfg(unix)]
#[test]
fn the_findings_of_interrupted_nights_reach_the_next_night() {
    let work_dir = tempfile::tempdir().unwrap();
    interrupt_night(work_dir.path(), "100..100000", "-KILL", &[]);
    interrupt_night(work_dir.path(), "200..100000", "-TERM", &["--resume"]);
    assert!(read_text(&work_dir.path().join("c/summary.md")).contains("interrupted; "));

    let summary = run_quiet_night(work_dir.path(), 1);
    assert!(summary.contains("seeds 100..100000") && summary.contains("seeds 200..100000"), "{summary}");
    let outcome = read_outcome(&work_dir.path().join("c"));
    let verdicts: Vec<&str> = outcome.nights.iter().map(|night| night.verdict.as_str()).collect();
    assert_eq!(verdicts, ["interrupted", "interrupted", "invalid"]);
    assert!(outcome.findings[0].runs == 0 && outcome.findings[0].shrunk.is_some(), "{:?}", outcome.findings);

    // Only the recorded run can show that the bug is fixed.
    let first_night = fs::read_dir(work_dir.path().join("c/earlier")).unwrap().flatten().map(|dir| dir.path()).min();
    let finding_dir = fs::read_dir(first_night.unwrap().join("findings")).unwrap().flatten().next().unwrap();
    assert!(finding_dir.path().join("capsule.json").exists());
}

#[test]
fn a_finding_survives_damage_to_its_night() {
    let damages: [&[&str]; 6] = [
        &["results.json"],
        &["campaign.json"],
        &["findings"],
        &["results.json", "runs.jsonl"],
        &["results.json", "campaign.json"],
        &["results.json", "findings"],
    ];
    for (names, is_deleted) in damages.into_iter().flat_map(|names| [(names, false), (names, true)]) {
        let work_dir = tempfile::tempdir().unwrap();
        let dir = work_dir.path().join("c");
        run_campaign(work_dir.path(), &[&FAILING_NIGHT[..], &["--seeds", "5..6"]].concat(), 1);
        let capsule = format!("{}/capsule.json", read_outcome(&dir).findings[0].folder.as_ref().unwrap());
        for name in names {
            let path = dir.join(if *name == "findings" { &capsule } else { *name });
            if is_deleted { fs::remove_file(path) } else { fs::write(path, "{\"wh\n") }.unwrap();
        }

        let mut command = campaign_command(work_dir.path(), &[&FAILING_NIGHT[..], &["--seeds", "9..10"]].concat());
        let output = run_expecting_exit(1, &mut command).combined_output();
        assert!(output.contains("ongoing  1"), "{names:?}: {output}");
        assert_eq!(output.contains("results.json"), names.contains(&"results.json"), "{names:?}: {output}");
        assert_eq!(output.contains("may be lost"), names.contains(&"runs.jsonl"), "{names:?}: {output}");
        run_quiet_night(work_dir.path(), 1);
        assert_eq!(fs::read_dir(dir.join("earlier")).unwrap().count(), 2, "{names:?}");
    }
}

#[test]
fn a_truncated_night_is_a_baseline_that_may_have_lost_findings() {
    let work_dir = tempfile::tempdir().unwrap();
    run_campaign(work_dir.path(), &[&FAILING_NIGHT[..], &["--seeds", "5..6"]].concat(), 1);
    fs::remove_dir_all(work_dir.path().join("c/findings")).unwrap();
    for name in ["results.json", "runs.jsonl"] {
        fs::write(work_dir.path().join("c").join(name), "").unwrap();
    }

    let arguments = ["redis", "--nemeses", "none", "--seeds", "0..1", "--since", "c", "--out", "next"];
    assert!(run_campaign(work_dir.path(), &arguments, 2).contains("may be lost"));
}

#[test]
fn a_run_that_cannot_fit_the_memory_limit_is_refused() {
    let work_dir = tempfile::tempdir().unwrap();
    let arguments = ["campaign", "quorum", "--duration", "30m", "--memory", "100"];
    let output = run_expecting_exit(64, program::netsplit().current_dir(&work_dir).args(arguments));
    assert!(output.combined_output().contains("raise --memory"));
}

#[test]
fn a_merged_summary_names_what_was_not_tested() {
    let work_dir = tempfile::tempdir().unwrap();
    run_campaign(work_dir.path(), &[&FAILING_NIGHT[..], &["--seeds", "0..2"]].concat(), 1);
    let systems = ["redis,ping-pong", "--nemeses", "none"];
    run_campaign(work_dir.path(), &[&systems[..], &["--seeds", "0..1", "--budget", "1h", "--out", "s"]].concat(), 0);
    run_expecting_exit(0, program::netsplit().current_dir(work_dir.path()).args(["merge", "s", "--out", "c"]));

    for file in ["summary.md", "index.html", "junit.xml"] {
        let text = read_text(&work_dir.path().join("c").join(file));
        for expected in ["ping-pong", "redis-stale-cache/", "not rechecked", "wall-clock time"] {
            assert!(text.contains(expected), "{file} lacks `{expected}`: {text}");
        }
    }
}

/// Replaces the value of a flag that `command` already has.
fn replace_flag_value(command: &mut Command, flag: &str, value: &str) {
    let mut arguments: Vec<_> = command.get_args().map(ToOwned::to_owned).collect();
    let flag_index = arguments.iter().position(|argument| argument == flag).expect("the command has the flag");
    arguments[flag_index + 1] = value.into();
    let mut new_command = program::netsplit();
    new_command.current_dir(command.get_current_dir().expect("the command has a working directory")).args(arguments);
    *command = new_command;
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[test]
fn bisect_finds_the_commit_that_introduced_a_new_finding() {
    let work_dir = tempfile::tempdir().unwrap();
    let git = |arguments: &[&str]| {
        let mut git = Command::new("git");
        git.current_dir(work_dir.path()).args(["-c", "user.name=a", "-c", "user.email=a@example.com"]).args(arguments);
        String::from_utf8(git.output().expect("git is installed").stdout).expect("the output is UTF-8")
    };
    let service_source = include_str!("successive_campaigns/store.py");
    let commit_source = |text: &str, subject: &str| {
        fs::write(work_dir.path().join("store.py"), text).unwrap();
        git(&["add", "store.py", "netsplit.toml", ".gitignore"]);
        git(&["commit", "--quiet", "--message", subject]);
    };
    let config_toml = "nodes = 2\ncommand = \"python3 store.py {address}:80 {peers}\"\nready = { get = \"/health\" }\n\
                   [registers]\nread = { get = \"/kv/{key}\" }\nwrite = { put = \"/kv/{key}\", body = \"{value}\" }\n";
    fs::write(work_dir.path().join("netsplit.toml"), config_toml).unwrap();
    fs::write(work_dir.path().join(".gitignore"), "results\n").unwrap();
    git(&["init", "--quiet"]);
    commit_source(service_source, "A store");
    let mut command = program::netsplit();
    command.current_dir(work_dir.path()).args(["campaign", "netsplit.toml", "--nemeses", "none", "--seeds", "0..1"]);
    command.args(["--time-limit", "2s", "--clients", "3", "--rate", "10", "--canary-runs", "1", "--candidates", "1"]);
    let first_result = program::run_to_completion(&mut command);
    assert_eq!(first_result.code, 0, "{}", first_result.combined_output());
    commit_source(&service_source.replace("STALE = False", "STALE = True"), "Answer from memory");
    let bad_commit = git(&["rev-parse", "HEAD"]);
    commit_source(&service_source.replace("STALE = False", "STALE = True # fast"), "Say why");
    let output = run_expecting_exit(1, &mut command).combined_output();
    assert!(output.contains("new      1 since ") && output.contains("netsplit bisect results/campaigns/"), "{output}");
    let campaign_dir = work_dir.path().join("results/campaigns/campaign-0");
    let outcome = read_outcome(&campaign_dir);
    let commits = outcome.since.expect("an earlier campaign exists").commits;
    assert_eq!(commits.len(), 2, "{commits:?}");
    let finding_dir = campaign_dir.join(outcome.findings[0].folder.as_ref().expect("the finding was shrunk"));
    let bisect = |expected_exit_code| {
        let mut bisect = program::netsplit();
        run_expecting_exit(expected_exit_code, bisect.current_dir(work_dir.path()).arg("bisect").arg(&finding_dir))
            .combined_output()
    };
    assert!(bisect(0).contains(&format!("first bad commit: {}", bad_commit.trim())));
    assert_eq!(git(&["status", "--porcelain"]), "");
    fs::write(work_dir.path().join("store.py"), "changed").unwrap();
    assert!(bisect(64).contains("commit or stash them"));
}

/// A fake `gh` script that serves a single artifact: the campaign in the directory `last`.
#[cfg(unix)]
const FAKE_GH_SCRIPT: &str = "#!/bin/sh
case \"$*\" in
  'api --hostname github.com repos/a/b/actions/artifacts/2 --jq .name') echo night ;;
  'run download 1 --repo github.com/a/b --name=night --dir '*) for folder; do :; done; cp -r last/. \"$folder\" ;;
  *) exit 1 ;;
esac
";

#[cfg(unix)]
#[test]
fn since_flag_accepts_a_github_artifact_url() {
    use std::os::unix::fs::PermissionsExt;
    let work_dir = tempfile::tempdir().unwrap();
    let scenario_args = ["redis-stale-cache", "--nemeses", "none", "--seeds", "0..2"];
    run_campaign(work_dir.path(), &[&scenario_args[..], &["--out", "last"]].concat(), 1);
    let gh_path = work_dir.path().join("gh");
    fs::write(&gh_path, FAKE_GH_SCRIPT).unwrap();
    fs::set_permissions(&gh_path, fs::Permissions::from_mode(0o755)).unwrap();
    let search_path = format!("{}:{}", work_dir.path().display(), std::env::var("PATH").unwrap());
    let run_since = |location: &str, expected_exit_code: i32| {
        let mut command =
            campaign_command(work_dir.path(), &[&scenario_args[..], &["--out", "c", "--since", location]].concat());
        run_expecting_exit(expected_exit_code, command.env("PATH", &search_path)).combined_output()
    };
    let output = run_since("https://github.com/a/b/actions/runs/1/artifacts/2", 1);
    assert!(output.contains("new      none since ") && output.contains("ongoing  1: "), "{output}");
    assert!(run_since("https://github.com/a/b/actions/runs/1/artifacts/3", 64).contains("`gh` failed ("));
    assert!(
        run_since("https://ci.example/night.zip", 64)
            .contains("not a GitHub Actions artifact URL; download the results")
    );
    assert!(run_since("nowhere", 64).contains("nowhere: No such file"));
}
