//! End-to-end tests of `netsplit maelstrom test`, and of replaying and shrinking its runs.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::fs;
use std::path::Path;

use crate::program::{netsplit, run_expecting_exit, run_to_completion};

const NODE_SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/programs/tests/extended/maelstrom/node.py");

/// Returns the path of Python. Panics with an installation hint if Python is missing.
fn python_path() -> &'static str {
    let path = "/usr/bin/python3";
    assert!(Path::new(path).exists(), "this test needs `apt-get install python3`");
    path
}

#[test]
fn lost_broadcast_replays_and_shrinks_to_one_partition_broadcast_and_read() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let flags = ["-w", "broadcast", "--node-count", "3", "--time-limit", "8", "--rate", "5", "--nemesis", "partition"];
    let mut command = netsplit();
    command.current_dir(dir.path()).args(["maelstrom", "test", "--verbose"]).args(flags).args([
        "--bin",
        python_path(),
        "--",
    ]);
    let test_output = run_to_completion(command.args([NODE_SCRIPT, "broadcast", "wrong"]));
    assert!(
        test_output.code == 1 && test_output.stdout.contains("but the message was lost: {\"type\":\"tell\""),
        "{}",
        test_output.combined_output()
    );
    let replay_output = run_expecting_exit(1, netsplit().current_dir(dir.path()).arg("replay"));
    assert!(replay_output.stdout.contains("identical to the recorded run"), "{}", replay_output.combined_output());
    let shrink_output = run_expecting_exit(1, netsplit().current_dir(dir.path()).args(["shrink", "--format", "json"]));
    let shrink_output: serde_json::Value =
        serde_json::from_str(shrink_output.stdout.trim()).expect("the output is one JSON document");
    let shrunk_counts = &shrink_output["after"];
    assert_eq!(
        [&shrunk_counts["faults"], &shrunk_counts["operations"], &shrunk_counts["final_reads"]],
        [1, 1, 1],
        "{shrink_output}"
    );
    let report =
        Path::new(shrink_output["folder"].as_str().expect("the output names the run directory")).join("report.html");
    let report = fs::read_to_string(dir.path().join(report)).expect("the run has a report");
    assert!(report.contains("netsplit maelstrom test -w broadcast --bin"), "{report}");
}

#[test]
fn rejects_a_non_executable_program_with_a_hint() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    fs::write(dir.path().join("node.py"), "import json\n").expect("the directory is writable");
    for (bin, expected_message) in
        [("node.py", "start it with a line such as `#!/usr/bin/env python3`"), ("nod.py", "does not exist")]
    {
        let mut command = netsplit();
        let output = run_expecting_exit(64, command.current_dir(dir.path()).args(["maelstrom", "test", "--bin", bin]));
        assert!(output.stderr.contains(expected_message) && output.stderr.lines().count() == 1, "{}", output.stderr);
    }
}

#[test]
fn log_net_flags_print_sent_and_received_messages() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let flags = ["-w", "echo", "--node-count", "1", "--time-limit", "2", "--log-net-send", "--log-net-recv"];
    let mut command = netsplit();
    command.current_dir(dir.path()).args(["maelstrom", "test"]).args(flags).args(["--bin", python_path(), "--"]);
    let output = run_to_completion(command.args([NODE_SCRIPT, "echo", "right"]));
    for expected_message in ["n0 receives {", "n0 sends {"] {
        assert!(output.stdout.contains(expected_message), "{}", output.combined_output());
    }
}

#[test]
fn no_shrink_keeps_only_the_original_run_and_duration_sets_the_time_limit() {
    let directory = tempfile::tempdir().unwrap();
    let flags = ["-w", "echo", "--node-count", "1", "--duration", "2", "--no-shrink"];
    let mut command = netsplit();
    command.current_dir(directory.path()).args(["maelstrom", "test"]).args(flags).args(["--bin", python_path(), "--"]);
    let output = run_to_completion(command.args([NODE_SCRIPT, "echo", "wrong"]));
    assert_eq!(output.code, 1, "{}", output.combined_output());
    let runs_dir = directory.path().join("results/runs");
    let names: Vec<_> = fs::read_dir(&runs_dir).unwrap().map(|entry| entry.unwrap().file_name()).collect();
    assert!(names.iter().all(|name| !name.to_string_lossy().ends_with("-shrunk")), "{names:?}");
    let report = fs::read_to_string(runs_dir.join("latest/report.html")).unwrap();
    assert!(report.contains("--time-limit 2 "), "{report}");
}
