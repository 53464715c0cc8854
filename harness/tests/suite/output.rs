//! Tests the output modes. With `--format json`, commands print their results as one JSON document per line. With
//! `--quiet`, only findings are printed.

use netsplit_core::capsule::resolve_latest;
use serde_json::Value;

use crate::program::{netsplit, run_expecting_exit};

/// Runs a command with `--format json`, asserts that the exit code is `expected_exit_code`, and returns the parsed
/// documents.
fn run_json(arguments: &[&str], expected_exit_code: i32) -> Vec<Value> {
    let stdout = run_for_stdout(&[arguments, &["--format", "json"]].concat(), expected_exit_code);
    stdout.lines().map(|line| serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}"))).collect()
}

fn run_for_stdout(arguments: &[&str], expected_exit_code: i32) -> String {
    run_expecting_exit(expected_exit_code, netsplit().args(arguments)).stdout
}

#[test]
fn run_replay_shrink_explain_and_check_report_a_finding_as_json() {
    let dir = tempfile::tempdir().expect("there is a place for files");
    let out_dir = dir.path().to_str().expect("a path in ASCII");
    let base_args = ["run", "redis-stale-cache", "--workload", "register", "--nemesis", "none"];
    let run = [&base_args[..], &["--time-limit", "2s", "--out", out_dir]].concat();
    let documents = run_json(&run, 1);
    let [run, batch_summary] = &documents[..] else { panic!("{documents:?}") };
    assert_eq!((&run["kind"], &run["verdict"], &run["exit_code"]), (&"run".into(), &"invalid".into(), &1.into()));
    assert_eq!(run["signatures"][0], "redis-stale-cache/linearizable/stale-read");
    assert!(run["findings"][0]["evidence"]["operations"].is_array(), "{run}");
    assert_eq!((&batch_summary["kind"], &batch_summary["verdicts"]["invalid"]), (&"runs".into(), &1.into()));
    assert_eq!(batch_summary["shrunk"][0]["signature"], run["signatures"][0], "{batch_summary}");
    let run_dir = dir.path().join(run["folder"].as_str().expect("a path"));
    let latest_run_dir = resolve_latest(&dir.path().join("latest")).canonicalize().expect("a run was written");
    assert_eq!(
        latest_run_dir,
        run_dir.canonicalize().expect("it was written"),
        "the latest run must be the original run, not the shrunk run"
    );
    let capsule_path = format!("{}/capsule.json", run["folder"].as_str().expect("a path"));
    let replay_documents = run_json(&["replay", &capsule_path], 1);
    assert_eq!((&replay_documents[0]["digest"], &replay_documents[0]["same"]), (&run["digest"], &true.into()));
    let shrink_documents = run_json(&["shrink", &capsule_path, "--out", out_dir], 1);
    assert_eq!(
        (&shrink_documents[0]["kind"], &shrink_documents[0]["is_minimal"]),
        (&"shrink".into(), &true.into()),
        "{shrink_documents:?}"
    );
    assert!(
        shrink_documents[0]["after"]["operations"].as_u64() < shrink_documents[0]["before"]["operations"].as_u64(),
        "{shrink_documents:?}"
    );
    let explain_documents = run_json(&["explain", &capsule_path], 1);
    assert!(
        explain_documents[0]["markdown"].as_str().is_some_and(|stdout| stdout.contains("**invalid**")),
        "{explain_documents:?}"
    );
    let history_path = format!("{}/history.jsonl", run["folder"].as_str().expect("a path"));
    let check_documents = run_json(&["check", &history_path, "--model", "cas-register"], 1);
    assert_eq!((&check_documents[0]["kind"], &check_documents[0]["exit_code"]), (&"verdict".into(), &1.into()));
}

#[test]
fn list_and_plan_support_json_output() {
    let documents = run_json(&["list"], 0);
    let is_listed = |kind: &str, name: &str| {
        documents[0][kind].as_array().is_some_and(|entries| entries.iter().any(|entry| entry["name"] == name))
    };
    assert!(is_listed("systems", "raft") && is_listed("workloads", "register") && is_listed("nemeses", "swarm"));
    let plan_json = run_for_stdout(&["plan", "--format", "json"], 0);
    assert_eq!(serde_json::from_str::<Value>(&plan_json).expect("one document")["system"], "redis");
}

#[test]
fn determinism_check_and_doctor_support_json_output() {
    let determinism_documents = run_json(&["meta", "--time-limit", "1s", "--seeds", "0..2"], 0);
    assert_eq!(
        (determinism_documents.len(), &determinism_documents[1]["seed"], &determinism_documents[1]["same"]),
        (2, &1.into(), &true.into()),
        "{determinism_documents:?}"
    );
    let doctor_documents = run_json(&["doctor"], 0);
    assert!(
        doctor_documents.iter().any(|document| document["what"] == "cores")
            && doctor_documents.iter().all(|document| document["kind"] == "doctor")
    );
}

#[test]
fn quiet_prints_only_findings() {
    let dir = tempfile::tempdir().expect("there is a place for files");
    let out_dir = dir.path().to_str().expect("a path in ASCII");
    let run_args = |system| {
        let base_args = ["run", system, "--workload", "register", "--nemesis", "none"];
        [&base_args[..], &["--time-limit", "2s", "--quiet", "--out", out_dir]].concat()
    };
    assert_eq!(run_for_stdout(&run_args("redis"), 0), "");
    let stdout = run_for_stdout(&run_args("redis-stale-cache"), 1);
    assert!(stdout.contains("stale-read") && !stdout.contains("report"), "{stdout}");
}
