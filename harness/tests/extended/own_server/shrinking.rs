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

/// Creates an application whose orders must be paid within 61 s. `payer` is the service that lists the payments.
fn payments_project(mode: &str, payer: &str) -> Project {
    let python = "/usr/bin/python3 -I -S payments.py";
    Project::new(&format!(
        "nodes = 1\nstart = '1s'\ntimeouts = []\ncommand = '{python} {mode}'
        services.ledger = {{ nodes = 1, command = '{python} ledger' }}
        actions.buy.post = '/orders/{{unique}}'
        eventually.paid = {{ get = 'http://{payer}/paid', contains = 'buy', within = '61s' }}"
    ))
    .with_file("payments.py", include_str!("payments.py"))
}

/// Without earlier requests, the lost order is 400 ms slower, so the crash has to move with it.
#[test]
fn a_fault_follows_the_only_remaining_request_and_progress_is_logged() {
    let project = payments_project("background", "ledger1").with_fault("at = '3s'\nfor = '20ms'\ncrash = 'n1'");
    project.run(1);
    let output = run_expecting_exit(1, &mut project.netsplit("shrink runs/latest --jobs 1 --budget 1h"));
    assert!(output.stderr.contains("shrinking: 1 fault, 1 operation after 2 runs"), "{}", output.stderr);
    assert!(output.stdout.contains("Minimal after"), "{}", output.stdout);
    assert!(project.read("runs/latest/report.md").contains("within 61 s"), "the result has the real time limit");
}

/// One order is late enough to fail with the short time limit of an attempt, but only three orders break the rule.
#[test]
fn late_work_is_not_mistaken_for_the_failure() {
    let project = payments_project("batches", "n1");
    let arguments = "run netsplit.toml --out runs --duration 2s --clients 1 --rate 2 --nemesis none --no-shrink";
    run_expecting_exit(1, &mut project.netsplit(arguments));
    let shrink_result = shrink_latest_run(&project, 1);
    assert!(shrink_result["after"]["operations"] == 3 && shrink_result["is_minimal"] == true, "{shrink_result}");
}
