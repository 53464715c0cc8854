//! `netsplit maelstrom test`: what its users type, and what they do next.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::fs;
use std::path::Path;

use crate::program::{ended, ended_with, netsplit};

const NODE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/programs/tests/extended/maelstrom/node.py");

/// Returns the path of Python. Panics with an installation hint if Python is missing.
fn python() -> &'static str {
    let path = "/usr/bin/python3";
    assert!(Path::new(path).exists(), "this test needs `apt-get install python3`");
    path
}

#[test]
fn a_lost_broadcast_is_replayed_and_reduced_to_one_cut_one_broadcast_and_one_read() {
    let folder = tempfile::tempdir().expect("a temporary directory can be created");
    let flags = ["-w", "broadcast", "--node-count", "3", "--time-limit", "8", "--rate", "5", "--nemesis", "partition"];
    let mut test = netsplit();
    test.current_dir(folder.path()).args(["maelstrom", "test", "--verbose"]).args(flags).args([
        "--bin",
        python(),
        "--",
    ]);
    let found = ended(test.args([NODE, "broadcast", "wrong"]));
    assert!(
        found.code == 1 && found.stdout.contains("but the message was lost: {\"type\":\"tell\""),
        "{}",
        found.said()
    );
    let replayed = ended_with(1, netsplit().current_dir(folder.path()).arg("replay"));
    assert!(replayed.stdout.contains("identical to the recorded run"), "{}", replayed.said());
    let shrunk = ended_with(1, netsplit().current_dir(folder.path()).args(["shrink", "--format", "json"]));
    let shrunk: serde_json::Value =
        serde_json::from_str(shrunk.stdout.trim()).expect("the output is one JSON document");
    let after = &shrunk["after"];
    assert_eq!([&after["faults"], &after["operations"], &after["final_reads"]], [1, 1, 1], "{shrunk}");
    let report = Path::new(shrunk["folder"].as_str().expect("the output names the run directory")).join("report.md");
    let report = fs::read_to_string(folder.path().join(report)).expect("the run has a report");
    assert!(report.contains("netsplit maelstrom test -w broadcast --bin"), "{report}");
}

#[test]
fn a_program_that_can_t_be_run_is_refused_with_what_to_do() {
    let folder = tempfile::tempdir().expect("a temporary directory can be created");
    fs::write(folder.path().join("node.py"), "import json\n").expect("the directory is writable");
    for (bin, said) in
        [("node.py", "start it with a line such as `#!/usr/bin/env python3`"), ("nod.py", "does not exist")]
    {
        let mut test = netsplit();
        let refused = ended_with(64, test.current_dir(folder.path()).args(["maelstrom", "test", "--bin", bin]));
        assert!(refused.stderr.contains(said) && refused.stderr.lines().count() == 1, "{}", refused.stderr);
    }
}

#[test]
fn what_nodes_send_and_receive_is_printed_on_request() {
    let folder = tempfile::tempdir().expect("a temporary directory can be created");
    let flags = ["-w", "echo", "--node-count", "1", "--time-limit", "2", "--log-net-send", "--log-net-recv"];
    let mut test = netsplit();
    test.current_dir(folder.path()).args(["maelstrom", "test"]).args(flags).args(["--bin", python(), "--"]);
    let ended = ended(test.args([NODE, "echo", "right"]));
    for said in ["n0 receives {", "n0 sends {"] {
        assert!(ended.stdout.contains(said), "{}", ended.said());
    }
}

#[test]
fn no_shrink_keeps_only_the_original_run_and_duration_sets_the_time_limit() {
    let directory = tempfile::tempdir().unwrap();
    let flags = ["-w", "echo", "--node-count", "1", "--duration", "2", "--no-shrink"];
    let mut test = netsplit();
    test.current_dir(directory.path()).args(["maelstrom", "test"]).args(flags).args(["--bin", python(), "--"]);
    let ended = ended(test.args([NODE, "echo", "wrong"]));
    assert_eq!(ended.code, 1, "{}", ended.said());
    let runs = directory.path().join("results/runs");
    let names: Vec<_> = fs::read_dir(&runs).unwrap().map(|entry| entry.unwrap().file_name()).collect();
    assert!(names.iter().all(|name| !name.to_string_lossy().ends_with("-shrunk")), "{names:?}");
    let report = fs::read_to_string(runs.join("latest/report.md")).unwrap();
    assert!(report.contains("--time-limit 2 "), "{report}");
}
