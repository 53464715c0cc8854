//! Tests that `RUST_LOG=debug` lets a reader follow one request through a cluster, and changes nothing else.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use netsplit_core::capsule::resolve_latest;
use serde_json::Value;

use crate::program::{netsplit, run_expecting_exit};

/// The files of a run.
struct Run {
    log: String,
    history: Vec<Value>,
    digest: Value,
    report: String,
}

fn run(dir: &Path, arguments: &str, rust_log: Option<&str>) -> Run {
    let mut command = netsplit();
    command.current_dir(dir).env_remove("RUST_LOG").envs(rust_log.map(|level| ("RUST_LOG", level)));
    command.arg("run").args(arguments.split(' ')).args(["--nodes", "3", "--duration", "2s", "--rate", "20"]);
    run_expecting_exit(0, command.args(["--out", "runs"]));

    let run_dir = resolve_latest(&dir.join("runs/latest"));
    let read = |name: &str| fs::read_to_string(run_dir.join(name)).expect("the run has this file");
    let parse = |text: &str| serde_json::from_str::<Value>(text).expect("the text is JSON");
    Run {
        log: read("log.txt"),
        history: read("history.jsonl").lines().map(parse).collect(),
        digest: parse(&read("results.json"))["digest"].clone(),
        report: read("report.md"),
    }
}

#[test]
fn the_span_of_an_operation_shows_its_steps_on_every_host() {
    let dir = tempfile::tempdir().unwrap();
    for (system, workload, f, host_count, steps) in [
        ("ping-pong", "ping", "add", 4, &["has counted ping", "sends a request to", "receives from", "now stores"][..]),
        ("redis", "retarget", "write", 3, &["executes", "has synced"]),
        ("quorum", "retarget", "write", 4, &["Query", "has a quorum", "Store", "has synced", "has a quorum"]),
        ("raft", "retarget", "write", 4, &["to the leader", "appends entry", "sends entry", "applies entry"]),
        ("crdt", "retarget", "write", 4, &["changes its own replica", "has synced", "has pulled and merged"]),
    ] {
        let run = run(dir.path(), &format!("{system} --workload {workload} --nemesis none"), Some("debug"));
        // The first operations can come before the nodes have found each other.
        let mut later_events = run.history.iter().skip(20);
        let invocation = later_events.find(|event| event["type"] == "invoke" && event["f"] == f).unwrap();
        let span = format!("op{{index={}}}", invocation["index"]);
        let lines: Vec<&str> = run.log.lines().filter(|line| line.contains(&span)).collect();

        let hosts: BTreeSet<&str> = lines.iter().filter_map(|line| line.split_whitespace().nth(1)).collect();
        assert_eq!(hosts.len(), host_count, "{system}: {lines:#?}");

        let node = invocation["node"].as_str().unwrap();
        let exchange = [
            format!("clients DEBUG {span}: invoke {f}"),
            format!("{node} DEBUG {span}: receives P"),
            format!("{node} DEBUG {span}: responds with 20"),
            format!("clients DEBUG {span}: ok {f}"),
        ];
        for texts in [steps, &exchange.each_ref().map(String::as_str)] {
            let mut remaining_lines = lines.iter();
            for text in texts {
                assert!(remaining_lines.any(|line| line.contains(text)), "{system}: no `{text}` in {lines:#?}");
            }
        }
        assert_eq!(lines.iter().filter(|line| line.contains("responds with")).count(), 1, "{system}: {lines:#?}");
    }
}

#[test]
fn debug_logging_changes_neither_the_digest_nor_the_report() {
    let dir = tempfile::tempdir().unwrap();
    for system in ["ping-pong", "redis", "quorum", "raft", "crdt"] {
        let arguments = format!("{system} --nemesis partition+crash");
        let plain = run(dir.path(), &arguments, None);
        let logged = run(dir.path(), &arguments, Some("netsplit=trace"));

        assert!(!plain.log.contains("DEBUG") && logged.log.contains("op{index="), "{system}");
        assert!(plain.digest.is_string() && plain.digest == logged.digest, "{system}");
        assert_eq!(plain.report, logged.report, "{system}");
    }
}
