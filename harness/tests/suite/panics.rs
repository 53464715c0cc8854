//! Tests that a panic in node code is reported as a finding, with its source location, and does not abort the batch.

use std::fs;

use netsplit_core::capsule::resolve_latest;

use crate::program::{netsplit, run_expecting_exit};

#[test]
fn node_panic_is_a_finding_and_the_batch_continues() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let arguments = ["run", "planted-panic", "--nemesis", "none", "--time-limit", "4s", "--seeds", "0..3"];
    let stdout = run_expecting_exit(1, netsplit().args(arguments).arg("--out").arg(dir.path())).stdout;
    assert!(stdout.contains("3 runs: 3 invalid") && stdout.contains("an invariant of n2 is broken"), "{stdout}");
    let read_run_file = |name: &str| {
        fs::read_to_string(resolve_latest(&dir.path().join("latest")).join(name)).expect("the run has its files")
    };
    assert!(read_run_file("results.json").contains("broken_nodes.rs"), "the evidence names the place");
    assert!(
        read_run_file("log.txt").contains("stack backtrace") || read_run_file("log.txt").contains("broken_nodes.rs"),
        "the log has the rest"
    );
    let stdout = run_expecting_exit(1, netsplit().arg("replay").arg(dir.path().join("latest/capsule.json"))).stdout;
    assert!(stdout.contains("identical to the recorded run"), "{stdout}");
}
