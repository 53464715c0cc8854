//! `netsplit maelstrom test`: what its users type, and what they do next.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::fs;
use std::path::Path;

use crate::program::{ended, ended_with, netsplit};

const PYTHON: &str = "/usr/bin/python3";
const NODE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/maelstrom/tests/node.py");

#[test]
fn a_lost_broadcast_is_replayed_and_reduced_to_one_cut_one_broadcast_and_one_read() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let flags = ["-w", "broadcast", "--node-count", "3", "--time-limit", "8", "--rate", "5", "--nemesis", "partition"];
    let mut test = netsplit();
    test.current_dir(folder.path()).args(["maelstrom", "test"]).args(flags).args(["--bin", PYTHON, "--"]);
    let found = ended(test.args([NODE, "broadcast", "wrong"]));
    if !Path::new(PYTHON).exists() || found.said().contains("needs ptrace") {
        return println!("skipped: {}", found.said());
    }
    assert!(
        found.code == 1 && found.stdout.contains("and the message was lost: {\"type\":\"tell\""),
        "{}",
        found.said()
    );
    let replayed = ended_with(1, netsplit().current_dir(folder.path()).arg("replay"));
    assert!(replayed.stdout.contains("the run is the same, byte for byte"), "{}", replayed.said());
    let shrunk = ended_with(1, netsplit().current_dir(folder.path()).args(["shrink", "--format", "json"]));
    let shrunk: serde_json::Value = serde_json::from_str(shrunk.stdout.trim()).expect("it is one document");
    let after = &shrunk["after"];
    assert_eq!([&after["faults"], &after["operations"], &after["final_reads"]], [1, 1, 1], "{shrunk}");
    let report = Path::new(shrunk["folder"].as_str().expect("it has a folder")).join("report.md");
    let report = fs::read_to_string(folder.path().join(report)).expect("it has a report");
    assert!(report.contains("netsplit maelstrom test -w broadcast --bin"), "{report}");
}

#[test]
fn a_program_that_can_t_be_run_is_refused_with_what_to_do() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    fs::write(folder.path().join("node.py"), "import json\n").expect("the folder can be written");
    for (bin, said) in [("node.py", "begins with a line such as `#!/usr/bin/env python3`"), ("nod.py", "is not there")]
    {
        let mut test = netsplit();
        let refused = ended_with(64, test.current_dir(folder.path()).args(["maelstrom", "test", "--bin", bin]));
        assert!(refused.stderr.contains(said) && refused.stderr.lines().count() == 1, "{}", refused.stderr);
    }
}

#[test]
fn what_nodes_send_and_receive_is_printed_on_request() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let flags = ["-w", "echo", "--node-count", "1", "--time-limit", "2", "--log-net-send", "--log-net-recv"];
    let mut test = netsplit();
    test.current_dir(folder.path()).args(["maelstrom", "test"]).args(flags).args(["--bin", PYTHON, "--"]);
    let ended = ended(test.args([NODE, "echo", "right"]));
    if !Path::new(PYTHON).exists() || ended.said().contains("needs ptrace") {
        return println!("skipped: {}", ended.said());
    }
    for said in ["n0 receives {", "n0 sends {"] {
        assert!(ended.stdout.contains(said), "{}", ended.said());
    }
}
