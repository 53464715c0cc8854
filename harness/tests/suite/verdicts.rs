//! Tests that every command reports the scope of its verdict, and that `--model` chooses the guarantee.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use crate::program::{CommandOutput, netsplit, run_expecting_exit};

const SMALL: &str = "--duration 2s --rate 30";

fn run_in(dir: &Path, exit_code: i32, arguments: &str) -> CommandOutput {
    run_expecting_exit(exit_code, netsplit().current_dir(dir).args(arguments.split(' ')))
}

/// Returns the first JSON document that a command prints.
fn json_in(dir: &Path, exit_code: i32, arguments: &str) -> Value {
    let stdout = run_in(dir, exit_code, &format!("{arguments} --format json")).stdout;
    serde_json::from_str(stdout.lines().next().expect("the command prints a line")).expect("the line is JSON")
}

#[test]
fn a_pass_names_its_guarantee_and_the_anomalies_that_it_allowed() {
    let dir = tempfile::tempdir().unwrap();
    let stdout = run_in(dir.path(), 0, &format!("run crdt --workload claim --nemesis none {SMALL} --out .")).stdout;
    let run_dir = dir.path().join("crdt-claim-none-0");
    let report = fs::read_to_string(run_dir.join("report.md")).unwrap();

    for text in [&stdout, &report] {
        for expected in ["eventual consistency", "aliases given twice", "a race for an alias", "porcupine-rs agrees"] {
            assert!(text.contains(expected), "{expected}: {text}");
        }
    }
    let results: Value = serde_json::from_slice(&fs::read(run_dir.join("results.json")).unwrap()).unwrap();
    assert_eq!(results["guarantees"], json!(["eventual consistency"]));
}

#[test]
fn a_failure_under_a_model_shrinks_and_replays() {
    let dir = tempfile::tempdir().unwrap();
    run_in(dir.path(), 1, &format!("run crdt --nemesis none --model linearizable {SMALL} --out ."));

    let replay = json_in(dir.path(), 1, "replay crdt-retarget-none-0-shrunk");
    assert_eq!((&replay["same"], &replay["guarantees"]), (&json!(true), &json!(["linearizability"])));

    let report = fs::read_to_string(dir.path().join("crdt-retarget-none-0-shrunk/report.html")).unwrap();
    assert!(report.contains("run crdt --model linearizable --workload retarget"), "{report}");
}

#[test]
fn names_that_mean_the_same_give_the_same_plan() {
    let dir = tempfile::tempdir().unwrap();
    for (name, equivalent) in [
        ("redis-failover:wait=0", "redis-failover"),
        ("crdt:gossip=200ms:timeout=1s", "crdt"),
        ("crdt:nodes=3", "crdt --nodes 3"),
        ("quorum:r=2:w=2:handoff=false:nodes=3", "quorum:r=2:w=2:handoff=false --nodes 3"),
    ] {
        let plan = |system| json_in(dir.path(), 0, &format!("plan {system} --seed 1 {SMALL}"));
        assert_eq!(plan(name), plan(equivalent), "{name}");
    }
}

#[test]
fn the_directory_of_a_run_has_the_parameters_that_were_given() {
    let dir = tempfile::tempdir().unwrap();
    run_in(dir.path(), 1, &format!("run crdt:nodes=3 --nemesis none --model linearizable {SMALL} --out ."));

    for name in ["crdt_nodes=3-retarget-none-0", "crdt_nodes=3-retarget-none-0-shrunk"] {
        assert!(dir.path().join(name).is_dir(), "{name}");
    }
}

#[test]
fn check_treats_the_files_of_a_run_alike() {
    let dir = tempfile::tempdir().unwrap();
    run_in(dir.path(), 0, &format!("run crdt --nemesis none {SMALL} --out ."));

    for path in ["latest", "latest/history.jsonl", "latest/history.csv"] {
        run_in(dir.path(), 0, &format!("check {path}"));
        run_in(dir.path(), 1, &format!("check {path} --model linearizable --engine porcupine"));
        run_in(dir.path(), 2, &format!("check {path} --model linearizable --engine porcupine --max-time 1ns"));

        let stderr = run_in(dir.path(), 0, &format!("check {path} --engine porcupine --max-time 1ns")).stderr;
        assert!(stderr.contains("--engine has no effect") && stderr.contains("--max-time has no effect"), "{stderr}");
    }
}

#[test]
fn check_applies_a_consistency_model_to_the_data_type_of_any_history() {
    let dir = tempfile::tempdir().unwrap();
    let write_history = |final_value| {
        let history = format!(
            "{{:process 0 :type :invoke :f :write :value 1}} {{:process 0 :type :ok :f :write :value 1}}
             {{:process 1 :type :invoke :f :read}} {{:process 1 :type :ok :f :read :value nil}}
             {{:process 1 :type :invoke :f :read :final? true}} {{:process 1 :type :ok :f :read :value {final_value}}}"
        );
        fs::write(dir.path().join("history.edn"), history).unwrap();
    };

    write_history("1");
    for (model, exit_code) in
        [("linearizable", 1), ("sequential-consistency", 0), ("eventual", 0), ("serializable", 64)]
    {
        run_in(dir.path(), exit_code, &format!("check history.edn --model {model}"));
    }
    write_history("nil");
    run_in(dir.path(), 1, "check history.edn --model eventual");
}

#[test]
fn a_campaign_names_its_guarantee_and_takes_a_model_from_its_file() {
    let dir = tempfile::tempdir().unwrap();
    let options = "systems = ['crdt']\nworkloads = ['retarget']\nnemeses = ['none']\nseeds = '0'\ncanary-runs = 1\n";
    fs::write(dir.path().join("own.toml"), options).unwrap();
    fs::write(dir.path().join("strict.toml"), format!("{options}model = 'linearizable'\ncandidates = 5")).unwrap();

    run_in(dir.path(), 0, &format!("campaign own.toml {SMALL} --out own"));
    let summary = fs::read_to_string(dir.path().join("own/summary.md")).unwrap();
    for expected in ["Checked for eventual consistency", "Linearizable: no", "porcupine-rs agrees"] {
        assert!(summary.contains(expected), "{expected}: {summary}");
    }

    let results = json_in(dir.path(), 1, &format!("campaign strict.toml {SMALL} --out strict"));
    assert_eq!(results["assessments"]["crdt@linearizable"]["checks"][0]["basis"], "not-guaranteed");
    let finding = results["findings"][0]["folder"].as_str().unwrap();
    run_in(dir.path(), 1, &format!("replay strict/{finding}"));
}

#[test]
fn a_model_is_never_replaced_by_another_check() {
    let dir = tempfile::tempdir().unwrap();
    for arguments in ["quorum --model serializable", "crdt --workload counter --model causal"] {
        let stderr = run_in(dir.path(), 64, &format!("run {arguments} {SMALL} --out .")).stderr;
        assert!(stderr.contains("cannot test"), "{stderr}");
    }
    run_in(dir.path(), 64, "campaign crdt --workloads set --model causal --out campaign");

    let run = json_in(dir.path(), 0, &format!("run redis --model causal --seed 1 --nemesis none {SMALL} --out ."));
    assert_eq!(run["guarantees"], json!(["causal consistency"]));
}

#[test]
fn a_pass_names_an_unusual_size_and_the_faults_that_it_lacked() {
    let dir = tempfile::tempdir().unwrap();
    let stdout = run_in(dir.path(), 0, "run quorum:nodes=3 --nemesis clock-skew --duration 5s --rate 10").stdout;
    assert!(stdout.starts_with("quorum on 3 nodes") && stdout.contains("no partitions or crashes"), "{stdout}");
}

#[test]
fn a_failure_does_not_suggest_the_model_that_was_given() {
    let dir = tempfile::tempdir().unwrap();
    let arguments = "run tables --workload counter --nemesis partition --seed 8 --duration 5s --model linearizable";
    let stdout = run_in(dir.path(), 1, &format!("{arguments} --no-shrink")).stdout;
    assert!(!stdout.contains("add `--model"), "{stdout}");
}

#[test]
fn racy_clients_are_not_blamed_on_the_store() {
    let dir = tempfile::tempdir().unwrap();
    let stdout = run_in(dir.path(), 1, &format!("run redis --workload set-rmw --nemesis none {SMALL}")).stdout;
    assert!(stdout.contains("which no store guarantees") && !stdout.contains("redis guarantees"), "{stdout}");
}
