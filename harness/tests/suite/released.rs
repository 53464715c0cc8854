//! Checks that the flags, names and stored files of earlier releases still work.

use std::fs;

use serde_json::Value;

use crate::program::{netsplit, run_expecting_exit, run_to_completion};
use crate::stored_files::StoredFiles;

const LAST_RELEASE: &str = "571a8af";

/// The releases that have a schedule and the shards of a campaign.
const RELEASES: [&str; 5] = ["474d74a", "47a2e1c", "7fb06e8", "b9d494f", LAST_RELEASE];

/// The capsules whose failure depends on the network or the designs of their time.
const TIMING_DEPENDENT: [(&str, &str); 6] = [
    ("474d74a", "mailbox-resend.json"),
    ("474d74a", "quorum-lww.json"),
    ("474d74a", "redis-stale-cache.json"),
    ("474d74a", "three-phase-commit.json"),
    ("7fb06e8", "leader-no-fence.json"),
    ("7fb06e8", "quorum-tied.json"),
];

fn parse(json: &str) -> Value {
    serde_json::from_str(json).expect("valid JSON")
}

#[test]
fn flags_are_accepted() {
    for arguments in StoredFiles::copy(LAST_RELEASE).read("flags.txt").lines() {
        run_expecting_exit(0, netsplit().args(arguments.split_whitespace()).arg("--help"));
    }
}

#[test]
fn names_are_listed() {
    let catalog = run_expecting_exit(0, netsplit().args(["list", "--format", "json"])).stdout;
    for line in StoredFiles::copy(LAST_RELEASE).read("names.txt").lines() {
        let (_, name) = line.split_once(' ').expect("a line has a category and a name");
        assert!(catalog.contains(&format!("\"{name}\"")), "missing from the catalog: {line}");
    }
}

#[test]
fn capsules_replay_to_their_verdict() {
    for release in RELEASES.into_iter().chain(["21bc792", "df9c26d", "f95bed5"]) {
        let files = StoredFiles::copy(release);
        for entry in fs::read_dir(files.path("capsules")).unwrap() {
            let path = entry.unwrap().path();
            // `migration.rs` tests the replay of such a capsule.
            if TIMING_DEPENDENT.iter().any(|(other, file)| *other == release && path.ends_with(file)) {
                continue;
            }

            let capsule = parse(&fs::read_to_string(&path).unwrap());
            let output = run_to_completion(files.netsplit("replay --format json").arg(&path));
            assert!(output.code <= 3, "{}: {}", path.display(), output.combined_output());
            assert_eq!(parse(&output.stdout)["verdict"], capsule["verdict"], "{}", path.display());
        }
    }
}

#[test]
fn schedules_run_with_all_their_faults() {
    for files in RELEASES.map(StoredFiles::copy) {
        let arguments = "run redis --schedule schedules/redis.toml --rate 5 --format json";
        let output = run_expecting_exit(0, &mut files.netsplit(arguments));
        let run = parse(output.stdout.lines().next().unwrap());
        assert_eq!(run["faults"], files.read("schedules/redis.toml").matches("[[fault]]").count());
    }
}

#[test]
fn shards_merge_with_all_their_runs() {
    for files in RELEASES.map(StoredFiles::copy) {
        run_expecting_exit(1, &mut files.netsplit("merge shards/1 shards/2 --out merged"));
        let operations =
            |dir| parse(&files.read(&format!("{dir}/results.json")))["runs"]["operations"].as_u64().unwrap();
        assert_eq!(operations("merged"), operations("shards/1") + operations("shards/2"));
    }
}

#[test]
fn interrupted_campaigns_resume_with_their_number_of_canary_runs() {
    for files in RELEASES.map(StoredFiles::copy) {
        let stored = parse(&files.read("shards/1/results.json"));
        fs::remove_file(files.path("shards/1/results.json")).unwrap();
        let resume = "campaign campaign.toml --shard 1/2 --resume --out shards/1";
        run_expecting_exit(64, files.netsplit(resume).args(["--canary-runs", "7"]));
        run_expecting_exit(1, &mut files.netsplit(resume));
        let resumed = parse(&files.read("shards/1/results.json"));
        assert_eq!(resumed["canary"], stored["canary"]);
        assert_eq!(resumed["runs"]["operations"], stored["runs"]["operations"]);
    }
}

#[test]
fn regression_test_still_fails_a_campaign() {
    let files = StoredFiles::copy("47a2e1c");
    let campaign = "campaign redis --workloads register --nemeses none --seeds 0..1 --duration 2s --canary-runs 1";
    run_expecting_exit(0, &mut files.netsplit(campaign));
    run_expecting_exit(1, files.netsplit(campaign).args(["--regressions", "kept"]));
}
