//! `netsplit campaign` and `netsplit merge`, as a person runs them.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

use netsplit::capsule::resolve_latest;
use netsplit::sweep::campaign::outcome::Outcome;

use crate::program::{self, ended, ended_with};
use crate::schema::flaws;

/// Small runs, few of the canary: what is tested is the campaign. It says its folder by one name, wherever it is.
const SMALL: &[&str] = &[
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

/// Every file that is read was written by the program a moment before.
const HERE: &str = "the campaign wrote this file";

/// The results of a campaign fit the schema that is published for them.
fn assert_fits_the_schema(folder: &Path) {
    let schema = include_str!("../../schema/campaign-results.json");
    let results = fs::read_to_string(folder.join("results.json")).expect(HERE);
    let [schema, mut results] =
        [schema, &results].map(|text| serde_json::from_str::<serde_json::Value>(text).expect(HERE));
    assert_eq!(flaws(&results, &schema), Vec::<String>::new());
    results["verdict"] = "great".into();
    results["more"] = 1.into();
    assert_eq!(flaws(&results, &schema).len(), 2, "the schema rejects invalid documents");
}

/// What a command says in the folder `at`, that must end with `code`.
fn netsplit(at: &Path, arguments: &[&str], code: i32) -> String {
    ended_with(code, command(at).args(arguments)).said()
}

fn command(at: &Path) -> Command {
    let mut command = program::netsplit();
    for variable in ["GITHUB_ACTIONS", "GITHUB_STEP_SUMMARY", "CI_NODE_INDEX", "CI_NODE_TOTAL", "JOB_COMPLETION_INDEX"]
    {
        command.env_remove(variable);
    }
    command.current_dir(at);
    command
}

fn campaign(at: &Path, arguments: &[&str], code: i32) -> String {
    netsplit(at, &[&["campaign"], arguments, SMALL].concat(), code)
}

fn outcome(folder: &Path) -> Outcome {
    serde_json::from_str(&fs::read_to_string(folder.join("results.json")).expect(HERE)).expect(HERE)
}

/// Every file below a folder, by its name.
fn files(folder: &Path) -> BTreeMap<String, Vec<u8>> {
    let mut files = BTreeMap::new();
    let mut open = vec![folder.to_path_buf()];
    while let Some(path) = open.pop() {
        if path.is_dir() {
            open.extend(fs::read_dir(&path).expect(HERE).map(|entry| entry.expect(HERE).path()));
        } else {
            files.insert(path.strip_prefix(folder).expect(HERE).display().to_string(), fs::read(&path).expect(HERE));
        }
    }
    files
}

#[test]
fn a_run_that_hangs_aborts_or_takes_all_memory_is_named_and_the_campaign_goes_on() {
    let at = tempfile::tempdir().unwrap();
    let systems = "planted-hang,planted-abort,planted-hog,planted-panic,redis";
    let bounds = ["--run-timeout", "6s", "--memory", "300", "--jobs", "2"];
    let cells = ["--systems", systems, "--workloads", "register", "--nemeses", "none", "--seeds", "0..1"];
    let said_all = campaign(at.path(), &[&cells[..], &bounds].concat(), 70);
    assert_fits_the_schema(&at.path().join("c"));
    let outcome = outcome(&at.path().join("c"));
    let kinds: Vec<(&str, &str, u64)> =
        outcome.unfinished.iter().map(|one| (one.first.cell.system.as_str(), one.kind.as_str(), one.runs)).collect();
    assert_eq!(
        kinds,
        [("planted-abort", "abort", 1), ("planted-hang", "hang", 1), ("planted-hog", "out-of-memory", 1)]
    );
    let abort = &outcome.unfinished[0];
    assert!(abort.why.contains("n2 has had enough"), "{}", abort.why);
    assert!(abort.command.contains("run planted-abort ") && abort.command.ends_with("--seed 0"), "{}", abort.command);
    assert_eq!((outcome.of_system("redis").valid, outcome.of_system("redis").runs()), (1, 1));
    let found: Vec<String> = outcome.findings.iter().map(|finding| finding.signature.to_string()).collect();
    assert_eq!(found, ["planted-panic/no-panic/panic"]);
    assert!(said_all.contains("6 s of real time") && said_all.contains("300 MiB"), "{said_all}");
}

#[test]
fn two_shards_merge_to_what_one_machine_writes_byte_for_byte() {
    let (one, two) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let cells =
        ["--systems", "redis-everysec,redis", "--workloads", "set", "--nemeses", "none,power-loss", "--seeds", "3..7"];
    campaign(one.path(), &cells, 1);
    for shard in ["1/2", "2/2"] {
        let folder = format!("shard-{}", &shard[..1]);
        let mut arguments = [&["campaign"], &cells[..], SMALL, &["--shard", shard]].concat();
        let out = arguments.iter().position(|argument| *argument == "c").unwrap();
        arguments[out] = &folder;
        let said = ended(command(two.path()).args(arguments)).said();
        assert!(said.contains(&format!("verdict  invalid, shard {shard}")), "{said}");
        let read = |name: &str| fs::read_to_string(two.path().join(&folder).join(name)).expect(HERE);
        assert!(read("results.json").contains(shard));
        assert!(read("summary.md").starts_with(&format!("# netsplit campaign `campaign`: invalid, shard {shard}")));
        assert!(read("junit.xml").contains(&format!("name=\"shard {shard}\"")));
    }
    netsplit(two.path(), &["merge", "shard-2", "shard-1", "--out", "c"], 1);
    let (whole, merged) = (files(&one.path().join("c")), files(&two.path().join("c")));
    assert_eq!(whole.keys().collect::<Vec<_>>(), merged.keys().collect::<Vec<_>>());
    let different: Vec<&String> =
        whole.iter().filter(|(name, bytes)| merged[*name] != **bytes).map(|(name, _)| name).collect();
    assert!(different.is_empty(), "{different:?}");
    assert!(whole.keys().any(|name| name.ends_with("capsule.json")), "a finding was kept: {:?}", whole.keys());
    let half = ended(command(two.path()).args(["merge", "shard-1", "--out", "half"]));
    let said = half.said();
    assert!([1, 2].contains(&half.code), "expected exit code 1 or 2, got {}: {said}", half.code);
    assert!(said.contains("missing shards: 2/2") && said.contains("missing runs: "), "{said}");
    let said = netsplit(two.path(), &["merge", "shard-1", "shard-1", "--out", "twice"], 64);
    assert!(said.contains("was given twice"), "{said}");
    // What an earlier version left is merged like today's; a later one may draw other plans.
    for (version, code) in [("0.1.0", 1), ("99.0.0", 64)] {
        for shard in ["shard-1", "shard-2"] {
            let path = two.path().join(shard).join("campaign.json");
            let mut spec: serde_json::Value = serde_json::from_slice(&fs::read(&path).expect(HERE)).expect(HERE);
            spec["netsplit"] = version.into();
            fs::write(&path, spec.to_string()).expect("the file is writable");
        }
        let said = netsplit(two.path(), &["merge", "shard-1", "shard-2", "--out", "old"], code);
        assert!(code == 1 || said.contains("netsplit 99.0.0 started this campaign"), "{said}");
    }
}

#[test]
fn a_campaign_that_was_torn_goes_on_to_the_same_bytes() {
    let at = tempfile::tempdir().unwrap();
    let cells = ["--systems", "redis-stale-cache", "--workloads", "register", "--nemeses", "none", "--seeds", "0..3"];
    campaign(at.path(), &cells, 1);
    let folder = at.path().join("c");
    let whole = files(&folder);
    // As a machine that lost power leaves it: half a line, and nothing after it.
    let runs = fs::read(folder.join("runs.jsonl")).unwrap();
    fs::write(folder.join("runs.jsonl"), &runs[..runs.len() * 2 / 3]).unwrap();
    fs::remove_file(folder.join("results.json")).unwrap();
    let said = campaign(at.path(), &cells, 64);
    assert!(said.contains("add --resume to continue"), "{said}");
    let said = campaign(at.path(), &[&cells[..], &["--resume"]].concat(), 1);
    assert!(said.contains("runs already completed"), "{said}");
    assert!(files(&folder) == whole, "the resumed campaign wrote different files");
    let said = campaign(at.path(), &["--systems", "raft", "--seeds", "0..3", "--resume"], 64);
    assert!(said.contains("a different campaign"), "{said}");
}

#[test]
fn a_leak_of_real_time_is_found_by_the_runs_that_two_processes_do() {
    let at = tempfile::tempdir().unwrap();
    let cells = ["--systems", "planted-real-clock", "--workloads", "register", "--nemeses", "none", "--seeds", "0..60"];
    let said = campaign(at.path(), &cells, 70);
    assert!(said.contains("were not deterministic (first: planted-real-clock/register/none"), "{said}");
    let again = outcome(&at.path().join("c")).again;
    assert_eq!((again.runs, again.differing), (3, 3), "canary runs are not repeated, and every repeat differs");
}

#[test]
fn what_ci_shows_is_written_where_it_looks() {
    let at = tempfile::tempdir().unwrap();
    let cells = ["--systems", "redis-stale-cache", "--workloads", "register", "--nemeses", "none", "--seeds", "0..1"];
    let summary = at.path().join("step.md");
    fs::write(&summary, "before\n").unwrap();
    let mut command = command(at.path());
    command.env("GITHUB_ACTIONS", "true").env("GITHUB_STEP_SUMMARY", &summary);
    command.arg("campaign").args(cells).args(SMALL).args(["--issues", "--dry-run"]);
    let said = ended_with(1, &mut command).said();
    assert!(said.contains("::error title=netsplit campaign campaign::redis-stale-cache/"), "{said}");
    assert!(
        said.contains("issue    netsplit: redis-stale-cache/") && said.contains("netsplit run redis-stale-cache "),
        "{said}"
    );
    let summary = fs::read_to_string(summary).unwrap();
    assert!(summary.starts_with("before\n# netsplit campaign") && summary.contains("## Findings"), "{summary}");
    assert_fits_the_schema(&at.path().join("c"));
    let junit = fs::read_to_string(at.path().join("c/junit.xml")).unwrap();
    let failure = junit.split("<failure message=\"").nth(1).expect("a stale read fails");
    let (message, text) = failure.split_once("\">").expect("the message ends");
    assert!(message.starts_with("redis-stale-cache/") && text.starts_with(message), "GitLab shows the text: {failure}");
    assert!(junit.ends_with("</testsuites>\n"), "{junit}");
    assert_eq!(fs::read_dir(at.path().join("c/issues")).unwrap().count(), outcome(&at.path().join("c")).findings.len());
}

/// A `gh` that answers a search by the text of issues, or by their titles, with what is in a file, and notes what it is asked.
#[cfg(unix)]
const GH: &str = "#!/bin/sh
echo \"$*\" >>asked
case \"$*\" in *in:body*) cat by-text.json ;; *in:title*) cat by-title.json ;; *create*) cat >>asked ;; esac
";

#[cfg(unix)]
#[test]
fn a_finding_has_one_issue_whatever_its_title_is_by_now() {
    use std::os::unix::fs::PermissionsExt;
    let at = tempfile::tempdir().unwrap();
    let cells = ["--systems", "redis-stale-cache", "--workloads", "register", "--nemeses", "none", "--seeds", "0..1"];
    campaign(at.path(), &cells, 1);
    let (gh, path) = (at.path().join("bin/gh"), std::env::var("PATH").unwrap());
    fs::create_dir(at.path().join("bin")).unwrap();
    fs::write(&gh, GH).unwrap();
    fs::set_permissions(&gh, fs::Permissions::from_mode(0o755)).unwrap();
    let issues = |by_text: &str, by_title: &str| {
        fs::write(at.path().join("by-text.json"), by_text).unwrap();
        fs::write(at.path().join("by-title.json"), by_title).unwrap();
        let mut command = command(at.path());
        command.env("PATH", format!("{}:{path}", at.path().join("bin").display()));
        ended_with(1, command.args(["merge", "c", "--out", "m", "--issues"])).said()
    };
    assert!(issues("[]", "[]").contains("issue    opened: netsplit: redis-stale-cache/"));
    let asked = fs::read_to_string(at.path().join("asked")).unwrap();
    let searches = asked.lines().filter_map(|line| line.split_once("--search ")).map(|(_, search)| search);
    assert!(searches.clone().count() >= 2 && searches.into_iter().all(|search| search.len() < 200), "{asked}");
    let mark = asked.split("Finding ID: ").nth(1).expect("a new issue has a finding ID").split('.').next().unwrap();
    let issue = |title: &str, body: &str| serde_json::json!([{ "title": title, "body": body }]).to_string();
    assert!(issues(&issue("our cache is stale", &format!("Finding {mark}.")), "[]").contains("already open:"));
    let title = asked
        .split("--title ")
        .nth(1)
        .and_then(|rest| rest.split(" --body-file").next())
        .expect("the issue has a title");
    assert!(issues("[]", &issue(title, "as 0.1.0 wrote it")).contains("already open:"));
    assert!(issues("[]", &issue("netsplit: another", "")).contains("opened:"));
    // Tonight the service has no such bug: its issue is closed.
    let results = fs::read_to_string(at.path().join("m/results.json")).expect(HERE);
    let (capsule, mended) =
        (format!("m/{}/capsule.json", outcome(&at.path().join("m")).findings[0].folder.clone().expect(HERE)), "redis");
    let stored = fs::read_to_string(at.path().join(&capsule)).expect(HERE);
    fs::write(at.path().join(&capsule), stored.replace("\"redis-stale-cache\"", "\"redis\"")).unwrap();
    fs::write(at.path().join("m/results.json"), results.replace("\"redis-stale-cache\"", "\"redis\"")).unwrap();
    let title = "netsplit: redis/linearizable/stale-read under no fault";
    campaign(at.path(), &["--systems", mended, "--workloads", "register", "--nemeses", "none", "--seeds", "0..1"], 0);
    let mark = &format!("{:x}", <sha2::Sha256 as sha2::Digest>::digest(title))[..16];
    fs::write(
        at.path().join("by-text.json"),
        issue("ours", &format!("Finding {mark}.")).replace("{\"", "{\"number\":7,\""),
    )
    .unwrap();
    let close = |path: &str, code: i32| {
        let mut command = command(at.path());
        command.env("PATH", path).args(["merge", "c", "--out", "again", "--since", "m", "--issues"]);
        ended_with(code, &mut command).said()
    };
    let said = close(&format!("{}:{path}", at.path().join("bin").display()), 0);
    assert!(said.contains("fixed    1: redis/linearizable/stale-read") && said.contains("issue    closed: "), "{said}");
    assert!(
        fs::read_to_string(at.path().join("asked")).unwrap().contains("issue close 7 --comment Closed by netsplit.")
    );
    assert!(close("/nowhere", 70).contains("the GitHub CLI (`gh`) is not installed"));
}

#[test]
fn a_kept_capsule_with_another_run_is_a_note_and_one_that_can_t_be_run_is_no_pass() {
    let at = tempfile::tempdir().unwrap();
    let kept = at.path().join("netsplit-regressions");
    fs::create_dir(&kept).unwrap();
    let run = ["run", "--nemesis", "none", "--time-limit", "1s", "--nodes", "2", "--clients", "2", "--out", "r"];
    netsplit(at.path(), &run, 0);
    let capsule = fs::read_to_string(resolve_latest(&at.path().join("r/latest/capsule.json"))).unwrap();
    let put = |name: &str, text: &str| fs::write(kept.join(name), text).unwrap();
    let digest = capsule.split("\"digest\": \"").nth(1).unwrap()[..64].to_owned();
    put("same.json", &capsule);
    put("changed.json", &capsule.replace(&digest, &"0".repeat(64)));
    let needed = r#"{ "node": "n1", "op": { "f": "read", "key": "nobody's" }, "answered": true }"#;
    let bug = format!("\"bug\": {{ \"operations\": [{needed}] }}, \"plan\": {{");
    put("unreached.json", &capsule.replace(&digest, &"0".repeat(64)).replacen("\"plan\": {", &bug, 1));
    let cells = ["--systems", "redis", "--workloads", "register", "--nemeses", "none", "--seeds", "0..1"];
    let said = campaign(at.path(), &cells, 0);
    assert!(said.contains("warning  regression test unreached.json") && said.contains("was not sent"), "{said}");
    let junit = fs::read_to_string(at.path().join("c/junit.xml")).expect(HERE);
    assert!(junit.contains("<skipped message=\"none of 60 runs reached the conditions"), "{junit}");
    fs::remove_file(kept.join("unreached.json")).unwrap();
    put("old.json", &capsule.replacen("\"format\": ", "\"format\": 9", 1));
    let said = campaign(at.path(), &cells, 70);
    assert!(
        said.contains("replayed 3 regression tests: 0 failed, 1 could not run, 1 passed with a changed trace"),
        "{said}"
    );
    assert!(
        said.contains("the bug did not reproduce") && said.contains("replay it with the build of netsplit"),
        "{said}"
    );
    assert_fits_the_schema(&at.path().join("c"));
    let said = netsplit(at.path(), &["campaign", "--renew"], 70);
    assert!(
        said.replace('\\', "/").contains("renewed  netsplit-regressions/changed.json") && said.contains("skipped  "),
        "{said}"
    );
    fs::remove_file(kept.join("old.json")).unwrap();
    assert!(campaign(at.path(), &cells, 0).contains("2 regression tests: 0 failed, 0 could not run"));
}

#[test]
fn a_kept_bug_is_red_as_long_as_it_is_there_and_says_since_which_commit() {
    let at = tempfile::tempdir().unwrap();
    let git = |arguments: &[&str]| {
        let mut git = Command::new("git");
        git.current_dir(at.path()).args(["-c", "user.name=a", "-c", "user.email=a@example.com"]).args(arguments);
        git.output().is_ok_and(|output| output.status.success())
    };
    let has_git = git(&["init"]) && git(&["commit", "--allow-empty", "-m", "a cache"]);
    let run = ["run", "--system", "redis-stale-cache", "--nemesis", "none", "--time-limit", "1s", "--nodes", "2"];
    netsplit(at.path(), &[&run[..], &["--out", "r"]].concat(), 1);
    let kept = "netsplit-regressions/stale-cache.json";
    let said = netsplit(at.path(), &["replay", "r/latest", "--keep", kept], 1);
    assert!(said.contains("for redis-stale-cache/linearizable/stale-read"), "{said}");
    assert!(!has_git || said.contains(", at commit "), "{said}");
    let said = netsplit(at.path(), &["replay", kept, "--shift", "1"], 1);
    assert!(said.contains("verdict  invalid (variation 1 of") && said.contains("stale-read"), "{said}");
    let said = netsplit(at.path(), &["replay", kept], 1);
    assert!(said.contains("failed   redis-stale-cache/linearizable/stale-read reproduces"), "{said}");
    let cells = ["--systems", "redis", "--workloads", "register", "--nemeses", "none", "--seeds", "0..1"];
    let said = campaign(at.path(), &cells, 1);
    assert!(
        said.contains("redis-stale-cache/linearizable/stale-read reproduces") && said.contains("--shift 0"),
        "{said}"
    );
    assert!(!has_git || said.contains("recorded at commit "), "{said}");
    let said = netsplit(at.path(), &["campaign", "--renew"], 70);
    assert!(said.contains("skipped  ") && said.contains("fix the bug"), "{said}");
}

#[test]
fn wrong_use_says_what_is_wrong_before_anything_starts() {
    let at = tempfile::tempdir().unwrap();
    fs::write(at.path().join("wrong.toml"), "sytems = [\"raft\"]\n").unwrap();
    for (arguments, word) in [
        (&["--systems", "rafd"][..], "did you mean `raft`"),
        (&["--seeds", "5.."], "has no end; add an end, or a time limit such as --budget"),
        (&["--systems", "quorum", "--nemeses", "amnesia"], "no scenarios to run"),
        (&["--shard", "9/8"], "numbered from 1"),
        (&["wrong.toml"], "sytems"),
        (&["--regressions", "nowhere"], "is not a directory"),
        (&["--name", "../up"], "invalid campaign name"),
    ] {
        let said = campaign(at.path(), arguments, 64);
        assert!(said.contains(word), "{said}");
    }
    assert!(!at.path().join("c").exists());
    assert!(netsplit(at.path(), &["merge", "nowhere"], 64).contains("campaign.json"));
}
