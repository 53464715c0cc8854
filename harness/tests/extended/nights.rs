//! Campaigns night after night in one place: nothing that was found is lost, and what ends before its time leaves what it knows.

use std::fs;
use std::path::Path;
use std::process::Command;

use netsplit::capsule::resolve_latest;
use netsplit::sweep::campaign::outcome::Outcome;

use crate::program::{self, ended_with};

/// Small runs, few of the canary.
const SMALL: [&str; 14] = [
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

/// A campaign in the folder `at`.
fn campaign(at: &Path, arguments: &[&str]) -> Command {
    let mut command = program::netsplit();
    for variable in ["GITHUB_ACTIONS", "GITHUB_STEP_SUMMARY", "CI_NODE_INDEX", "CI_NODE_TOTAL", "JOB_COMPLETION_INDEX"]
    {
        command.env_remove(variable);
    }
    command.current_dir(at).arg("campaign").args(SMALL).args(arguments);
    command
}

/// What a campaign says that must end with `code`.
fn night(at: &Path, arguments: &[&str], code: i32) -> String {
    ended_with(code, &mut campaign(at, arguments)).said()
}

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn outcome(folder: &Path) -> Outcome {
    serde_json::from_str(&read(&folder.join("results.json"))).expect("the campaign wrote valid results")
}

#[test]
fn a_second_campaign_with_the_same_first_seed_leaves_what_the_first_found() {
    let at = tempfile::tempdir().unwrap();
    night(at.path(), &["--systems", "redis-stale-cache", "--nemeses", "none", "--seeds", "0..2"], 1);
    let folder = at.path().join("results/campaigns/campaign-0");
    let found = outcome(&folder).findings[0].folder.clone().expect("the finding was shrunk");
    let capsule = read(&folder.join(&found).join("capsule.json"));
    night(at.path(), &["--systems", "redis", "--nemeses", "none", "--seeds", "0..1"], 0);
    assert!(outcome(&folder).findings.is_empty(), "the directory holds the latest campaign");
    let earlier: Vec<_> = fs::read_dir(folder.join("earlier")).unwrap().map(|entry| entry.unwrap().path()).collect();
    assert_eq!(earlier.len(), 1, "{earlier:?}");
    assert_eq!(read(&earlier[0].join(&found).join("capsule.json")), capsule);
}

#[cfg(unix)]
#[test]
fn a_campaign_that_is_cancelled_says_what_it_knows_and_no_other_worked_in_its_folder() {
    use std::collections::BTreeSet;
    use std::io::{BufRead, BufReader};
    use std::process::Stdio;

    let at = tempfile::tempdir().unwrap();
    let cells = ["--systems", "redis-stale-cache", "--nemeses", "none", "--seeds", "0..100000", "--out", "c"];
    let mut first = campaign(at.path(), &cells).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let folder = at.path().join("c");
    // A finding is printed when its run is written.
    let mut lines = BufReader::new(first.stdout.take().expect("stdout is piped")).lines();
    assert!(
        lines.any(|line| line.expect("the output is UTF-8").starts_with("found ")),
        "the campaign reports a finding"
    );
    let said = night(at.path(), &[&cells[..], &["--resume"]].concat(), 64);
    assert!(said.contains("c is in use by another netsplit"), "{said}");
    let kill = Command::new("kill").args(["-TERM", &first.id().to_string()]).status().expect("kill is installed");
    assert!(kill.success());
    lines.for_each(drop);
    let ended = first.wait_with_output().unwrap();
    let said = String::from_utf8_lossy(&ended.stderr).into_owned();
    assert_eq!(ended.status.code(), Some(130), "{said}");
    assert!(said.contains("add --resume to continue") && said.contains("c/summary.md"), "{said}");
    let summary = read(&folder.join("summary.md"));
    assert!(summary.contains("incomplete results: interrupted after ") && summary.contains("stale-read"), "{summary}");
    assert!(read(&folder.join("junit.xml")).contains("<failure message=\"redis-stale-cache/"));
    assert!(!folder.join("results.json").exists(), "the campaign is unfinished");
    let runs = read(&folder.join("runs.jsonl"));
    let numbers: BTreeSet<u64> = runs
        .lines()
        .map(|line| {
            serde_json::from_str::<serde_json::Value>(line).expect("the line is valid JSON")["number"].as_u64().unwrap()
        })
        .collect();
    assert_eq!(numbers.len(), runs.lines().count(), "no run is recorded twice");
}

#[test]
fn one_command_begins_the_first_night_and_goes_on_with_a_torn_one() {
    let at = tempfile::tempdir().unwrap();
    let cells = ["--systems", "redis", "--nemeses", "none", "--seeds", "0..2", "--out", "c", "--resume"];
    night(at.path(), &cells, 0);
    // As a `kill` leaves it between two files.
    for name in ["results.json", "runs.jsonl"] {
        fs::remove_file(at.path().join("c").join(name)).unwrap();
    }
    night(at.path(), &cells, 0);
    assert_eq!(outcome(&at.path().join("c")).runs.runs(), 2);
}

#[test]
fn a_torn_shard_costs_its_own_runs_and_no_other_s() {
    let at = tempfile::tempdir().unwrap();
    let cells = ["--systems", "redis-stale-cache", "--nemeses", "none", "--seeds", "0..6"];
    for part in ["1", "2", "3"] {
        night(at.path(), &[&cells[..], &["--shard", &format!("{part}/3"), "--out", part]].concat(), 1);
    }
    let merged = |shards: &[&str], out: &str| {
        let mut merge = program::netsplit();
        merge.current_dir(at.path()).arg("merge").args(shards).args(["--out", out]);
        (ended_with(1, &mut merge).said(), outcome(&at.path().join(out)))
    };
    let (_, whole) = merged(&["1", "2", "3"], "whole");
    // As a machine that lost power leaves it.
    let runs = fs::read(at.path().join("2/runs.jsonl")).unwrap();
    fs::write(at.path().join("2/runs.jsonl"), &runs[..runs.len() - 20]).unwrap();
    fs::remove_file(at.path().join("2/results.json")).unwrap();
    let (said, torn) = merged(&["1", "2", "3"], "torn");
    assert!(said.contains("incomplete results: 2/runs.jsonl, line ") && torn.missing == 1, "{said}");
    assert_eq!(torn.runs.runs(), whole.runs.runs() - 1);
    // As an upload that broke off leaves it.
    fs::write(at.path().join("3/campaign.json"), "{\"what\": \"nets").unwrap();
    let (said, torn) = merged(&["1", "2", "3"], "two-torn");
    assert!(said.contains("skipped  3: ") && said.contains("missing shards: 3/3"), "{said}");
    assert_eq!(torn.missing_shards, ["3/3"]);
    // A shard that was killed at its end has all runs, and what was kept was looked for by nobody knows whom.
    fs::remove_file(at.path().join("1/results.json")).unwrap();
    let (said, _) = merged(&["1", "2"], "killed");
    assert!(said.contains("shard 1/3 did not finish"), "{said}");
}

#[test]
fn a_kept_bug_of_another_service_fails_no_campaign_that_does_not_test_it() {
    let at = tempfile::tempdir().unwrap();
    let run = ["run", "--nemesis", "none", "--time-limit", "1s", "--nodes", "2", "--clients", "2", "--out", "r"];
    ended_with(0, program::netsplit().current_dir(at.path()).args(run));
    let capsule = read(&resolve_latest(&at.path().join("r/latest/capsule.json")));
    let kept = at.path().join("netsplit-regressions");
    fs::create_dir(&kept).unwrap();
    fs::write(kept.join("theirs.json"), capsule.replace("\"system\": \"redis\"", "\"system\": \"orders\"")).unwrap();
    let cells = ["--systems", "redis", "--nemeses", "none", "--seeds", "0..1", "--out", "c"];
    let said = night(at.path(), &cells, 0);
    assert!(
        said.replace('\\', "/")
            .contains("skipped  netsplit-regressions/theirs.json: this campaign does not test `orders`"),
        "{said}"
    );
    assert!(said.contains("warning  regression test theirs.json") && said.contains("1 skipped"), "{said}");
    // One of the system under test that can't be run is no pass.
    fs::write(kept.join("theirs.json"), capsule.replacen("\"format\": ", "\"format\": 9", 1)).unwrap();
    night(at.path(), &cells, 70);
}

/// A run that never ends would be waited for, were it not for the budget.
#[test]
fn a_budget_ends_what_is_under_way() {
    let at = tempfile::tempdir().unwrap();
    let cells = ["--systems", "redis-stale-cache,planted-hang", "--nemeses", "none", "--run-timeout", "1day"];
    let said = night(at.path(), &[&cells[..], &["--seeds", "0..", "--budget", "10s", "--out", "c"]].concat(), 1);
    assert!(said.contains("verdict  invalid"), "{said}");
    let outcome = outcome(&at.path().join("c"));
    assert_eq!((outcome.of_system("planted-hang").runs(), outcome.findings.len()), (0, 1));
}

#[test]
fn a_bug_that_no_seed_of_tonight_shows_is_still_there_and_still_fails() {
    let at = tempfile::tempdir().unwrap();
    let cells = ["--systems", "redis-stale-cache", "--nemeses", "none"];
    let said = night(at.path(), &[&cells[..], &["--seeds", "0..2"]].concat(), 1);
    assert!(!said.contains("\nnew "), "no earlier campaign exists: {said}");
    // Other seeds have another folder beside it.
    let said = night(at.path(), &[&cells[..], &["--seeds", "5..7"]].concat(), 1);
    assert!(said.contains("new      none since ") && said.contains("ongoing  1: redis-stale-cache/"), "{said}");
    // So few operations show nothing.
    for _ in 0..2 {
        let mut command = campaign(at.path(), &[&cells[..], &["--seeds", "0..2"]].concat());
        for (flag, value) in [("--rate", "1"), ("--time-limit", "1s")] {
            replace(&mut command, flag, value);
        }
        let said = ended_with(1, &mut command).said();
        assert!(
            said.contains("ongoing  1: redis-stale-cache/linearizable/stale-read under no fault (since "),
            "{said}"
        );
        assert!(said.contains("from an earlier campaign still fails"), "{said}");
        let folder = at.path().join("results/campaigns/campaign-0");
        let outcome = outcome(&folder);
        assert!(outcome.nights.len() > 2, "{:?}", outcome.nights);
        let finding = &outcome.findings[0];
        assert!(finding.runs == 0, "{finding:?}");
        assert!(folder.join(finding.folder.as_ref().unwrap()).join("capsule.json").exists());
    }
}

/// The same command with another value of a flag that it has.
fn replace(command: &mut Command, flag: &str, value: &str) {
    let mut arguments: Vec<_> = command.get_args().map(ToOwned::to_owned).collect();
    let place = arguments.iter().position(|argument| argument == flag).expect("the command has the flag");
    arguments[place + 1] = value.into();
    let mut other = program::netsplit();
    other.current_dir(command.get_current_dir().expect("the command has a working directory")).args(arguments);
    *command = other;
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[test]
fn what_is_new_in_a_service_is_traced_to_its_commit() {
    let at = tempfile::tempdir().unwrap();
    let git = |arguments: &[&str]| {
        let mut git = Command::new("git");
        git.current_dir(at.path()).args(["-c", "user.name=a", "-c", "user.email=a@example.com"]).args(arguments);
        String::from_utf8(git.output().expect("git is installed").stdout).expect("the output is UTF-8")
    };
    let service = include_str!("nights/store.py");
    let commit = |text: &str, subject: &str| {
        fs::write(at.path().join("store.py"), text).unwrap();
        git(&["add", "store.py", "netsplit.toml", ".gitignore"]);
        git(&["commit", "--quiet", "--message", subject]);
    };
    let cluster = "nodes = 2\ncommand = \"python3 store.py {address}:80 {peers}\"\nready = { get = \"/health\" }\n\
                   [registers]\nread = { get = \"/kv/{key}\" }\nwrite = { put = \"/kv/{key}\", body = \"{value}\" }\n";
    fs::write(at.path().join("netsplit.toml"), cluster).unwrap();
    fs::write(at.path().join(".gitignore"), "results\n").unwrap();
    git(&["init", "--quiet"]);
    commit(service, "A store");
    let mut night = program::netsplit();
    night.current_dir(at.path()).args([
        "campaign",
        "--cluster",
        "netsplit.toml",
        "--nemeses",
        "none",
        "--seeds",
        "0..1",
    ]);
    night.args(["--time-limit", "2s", "--clients", "3", "--rate", "10", "--canary-runs", "1", "--candidates", "1"]);
    let first = program::ended(&mut night);
    assert_eq!(first.code, 0, "{}", first.said());
    commit(&service.replace("STALE = False", "STALE = True"), "Answer from memory");
    let guilty = git(&["rev-parse", "HEAD"]);
    commit(&service.replace("STALE = False", "STALE = True # fast"), "Say why");
    let said = ended_with(1, &mut night).said();
    assert!(said.contains("new      1 since ") && said.contains("netsplit bisect results/campaigns/"), "{said}");
    let folder = at.path().join("results/campaigns/campaign-0");
    let outcome = outcome(&folder);
    let commits = outcome.since.expect("an earlier campaign exists").commits;
    assert_eq!(commits.len(), 2, "{commits:?}");
    let finding = folder.join(outcome.findings[0].folder.as_ref().expect("the finding was shrunk"));
    let bisect = |code| {
        let mut bisect = program::netsplit();
        ended_with(code, bisect.current_dir(at.path()).arg("bisect").arg(&finding)).said()
    };
    assert!(bisect(0).contains(&format!("first bad commit: {}", guilty.trim())));
    assert_eq!(git(&["status", "--porcelain"]), "");
    fs::write(at.path().join("store.py"), "changed").unwrap();
    assert!(bisect(64).contains("commit or stash them"));
}

/// A `gh` that knows one artifact: the campaign in the folder `last`.
#[cfg(unix)]
const GH: &str = "#!/bin/sh
case \"$*\" in
  'api --hostname github.com repos/a/b/actions/artifacts/2 --jq .name') echo night ;;
  'run download 1 --repo github.com/a/b --name=night --dir '*) for folder; do :; done; cp -r last/. \"$folder\" ;;
  *) exit 1 ;;
esac
";

#[cfg(unix)]
#[test]
fn the_last_night_may_be_an_artifact_of_github_s() {
    use std::os::unix::fs::PermissionsExt;
    let at = tempfile::tempdir().unwrap();
    let cells = ["--systems", "redis-stale-cache", "--nemeses", "none", "--seeds", "0..2"];
    night(at.path(), &[&cells[..], &["--out", "last"]].concat(), 1);
    let gh = at.path().join("gh");
    fs::write(&gh, GH).unwrap();
    fs::set_permissions(&gh, fs::Permissions::from_mode(0o755)).unwrap();
    let path = format!("{}:{}", at.path().display(), std::env::var("PATH").unwrap());
    let since = |address: &str, code: i32| {
        let mut command = campaign(at.path(), &[&cells[..], &["--out", "c", "--since", address]].concat());
        ended_with(code, command.env("PATH", &path)).said()
    };
    let said = since("https://github.com/a/b/actions/runs/1/artifacts/2", 1);
    assert!(said.contains("new      none since ") && said.contains("ongoing  1: "), "{said}");
    assert!(since("https://github.com/a/b/actions/runs/1/artifacts/3", 64).contains("`gh` failed ("));
    assert!(
        since("https://ci.example/night.zip", 64).contains("not a GitHub Actions artifact URL; download the results")
    );
    assert!(since("nowhere", 64).contains("nowhere: No such file"));
}
