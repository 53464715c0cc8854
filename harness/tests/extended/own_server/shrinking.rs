//! Tests that runs of real programs shrink to the few faults and operations that trigger the bug.

use serde_json::Value as Json;

use super::Project;
use crate::program::run_expecting_exit;

/// Shrinks the latest run and returns the last JSON document of the output. The time budget is large so that machine
/// load does not affect the result.
fn shrink_latest_run(project: &Project, expected_exit_code: i32) -> Json {
    let stdout = run_expecting_exit(
        expected_exit_code,
        &mut project.netsplit("shrink runs/latest --jobs 1 --budget 1h --format json"),
    )
    .stdout;
    serde_json::from_str(stdout.lines().last().expect("it ends with one")).expect("it is JSON")
}

fn read_report(project: &Project, shrink_result: &Json) -> String {
    project.read(&format!("{}/report.md", shrink_result["folder"].as_str().expect("it has one")))
}

#[test]
fn run_with_redirected_requests_shrinks_to_its_counterexample() {
    let project = Project::with_store_server("plain", "", "").with_fault("at = '2s'\nfor = '200ms'\ncrash = 'n1'");
    project.run(1);
    let shrink_result = shrink_latest_run(&project, 1);
    assert!(
        shrink_result["after"]["faults"] == 1 && shrink_result["after"]["operations"].as_u64() <= Some(2),
        "{shrink_result}"
    );
}

/// When n2 starts for the fifth time, it erases the data on n1. None of the four crashes of n2 can be removed, but a
/// single crash of n1 causes the same failure.
#[test]
fn several_required_faults_are_replaced_by_one_fault_at_another_node() {
    let count_starts_code = "import socket, sys
starts = open('starts', 'a')
print(file=starts, flush=True)
if sys.argv[1] == 'n2' and starts.tell() == 5:
    socket.create_connection(('n1', 80)).send(b'DELETE / ')
";
    let clear_values_code = "    if method == 'DELETE':\n        values.clear()\n    key, _, value =";
    let server_script =
        include_str!("store.py").replace("    key, _, value =", clear_values_code).replace("> 2.5", "> 99");
    let crash_fault = |index| format!("[[fault]]\nat = '{}ms'\nfor = '100ms'\ncrash = 'n2'\n", 2900 + 300 * index);
    let project = Project::with_store_server("plain", "", "")
        .with_file("store.py", &format!("{count_starts_code}{server_script}"));
    let project = project.with_file("faults.toml", &(0..4).map(crash_fault).collect::<String>());
    project.run(1);
    let shrink_result = shrink_latest_run(&project, 1);
    assert!(shrink_result["after"]["faults"] == 1, "{shrink_result}");
}

/// The server cannot restart after its first write, so the faults after the first crash are irrelevant.
#[test]
fn recovery_failure_shrinks_to_the_crash_after_which_the_node_stopped_responding() {
    let fail_on_restart_code = "import os\nassert not os.path.exists('ended'), 'its file is torn'\n";
    let server_script = format!("{fail_on_restart_code}{}", include_str!("store.py").replace("> 2.5", "> 0"));
    let crash_fault = |index| format!("[[fault]]\nat = '{}ms'\nfor = '100ms'\ncrash = 'n1'\n", 1500 + 200 * index);
    let project = Project::with_store_server("plain", "", "").with_file("store.py", &server_script);
    let project = project.with_file("faults.toml", &(0..12).map(crash_fault).collect::<String>());
    project.run(3);
    let shrink_result = shrink_latest_run(&project, 3);
    assert!(shrink_result["after"]["faults"] == 1 && shrink_result["after"]["operations"] == 1, "{shrink_result}");
    let report = read_report(&project, &shrink_result);
    assert!(report.contains("failed: not sent"), "{report}");
    assert!(!report.contains("the state that nodes report"), "real programs do not report their state");
}

#[test]
fn crash_of_all_nodes_shrinks_to_the_node_that_held_the_value() {
    let project =
        Project::with_store_server("plain", "", "").with_fault("at = '3800ms'\nfor = '200ms'\ncrash = ['n1', 'n2']");
    project.run(1);
    let shrink_result = shrink_latest_run(&project, 1);
    let report = read_report(&project, &shrink_result);
    assert!(report.contains(", n1 was down after a crash."), "{report}");
}

/// The counterexample consists of every increment before a read. The shrinker uses keys such as `k0c3` to try the
/// delayed increment at other times.
#[test]
fn a_lost_update_shrinks_to_the_write_that_a_pause_delayed() {
    let project = Project::with_lost_update();
    let shrink_result = shrink_latest_run(&project, 1);
    assert!(
        shrink_result["after"]["faults"] == 1 && shrink_result["after"]["operations"].as_u64() <= Some(3),
        "{shrink_result}"
    );
    assert!(read_report(&project, &shrink_result).contains("k0c"));
}
