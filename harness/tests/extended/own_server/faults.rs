//! Tests that faults can target the leader and the messages of real programs, and that fault durations adapt to the
//! programs' timeouts.

use super::Project;
use crate::program::run_expecting_exit;

/// Creates a project with two nodes that send each other a heartbeat every 300 ms and have a 2.5 s timer.
fn heartbeat_project() -> Project {
    let heartbeat_code = "import socket, sys, threading, time
def beat():
    wire = socket.socket(type=socket.SOCK_DGRAM)
    while not time.sleep(0.3):
        wire.sendto(b'beat', ('n2' if sys.argv[1] == 'n1' else 'n1', 99))
threading.Thread(target=beat).start()
threading.Timer(2.5, print).start()
";
    Project::with_store_server("plain", "", "")
        .with_file("store.py", &format!("{heartbeat_code}{}", include_str!("store.py")))
}

/// Runs the project with a pause fault aimed at `target`, and returns the paused nodes as recorded in the history.
fn paused_nodes(project: Project, target: &str) -> String {
    let run = project.with_fault(&format!("at = '2s'\nfor = '800ms'\nmid_sync = true\npause = '{target}'")).run(0);
    run.events("info", "pause").map(|event| event["value"].to_string()).collect()
}

#[test]
fn leader_is_the_reported_node_or_else_the_node_that_acknowledges_writes() {
    let inferred_leader = paused_nodes(Project::with_store_server("plain", "", ""), "leader");
    assert!(inferred_leader.contains("n1"), "{inferred_leader}");
    let leader_reporting_script =
        include_str!("store.py").replace("(200, \"\", \"\") if ready", "(200, \"10.0.0.2:80\", \"\") if ready");
    let reported_leader = paused_nodes(
        Project::with_store_server("plain", "leader = { get = '/', port = 81 }", "")
            .with_file("store.py", &leader_reporting_script),
        "leader",
    );
    assert!(reported_leader.contains("n2"), "{reported_leader}");
}

#[test]
fn a_fault_waits_for_a_message_between_programs() {
    let targets = paused_nodes(heartbeat_project(), "sender");
    assert!(targets.contains("n1") || targets.contains("n2"), "{targets}");
}

#[test]
fn fault_free_run_discovers_the_servers_timeouts() {
    let plan = run_expecting_exit(0, &mut heartbeat_project().netsplit("plan netsplit.toml --json")).stdout;
    let plan: serde_json::Value = serde_json::from_str(&plan).expect("it is JSON");
    assert_eq!(plan["cluster"]["timeouts"], serde_json::json!(["1s 200ms", "2s 500ms", "3s"]));
}

#[test]
fn slow_disks_do_not_prevent_startup() {
    let fsync_code = "import os\nfor _ in range(20):\n    os.fsync(os.open('store', os.O_CREAT | os.O_WRONLY))\n";
    let project = Project::with_store_server("plain", "", "")
        .with_file("store.py", &format!("{fsync_code}{}", include_str!("store.py")));
    let schedule = "[disks]\nn1 = '200ms'\n[[fault]]\nat = '2s'\nfor = '100ms'\npause = 'n1'";
    project.with_file("faults.toml", schedule).run(0).assert_output_contains("fsync takes 200 ms on n1");
}

#[test]
fn startup_failure_skips_the_remaining_seeds_only_on_the_first_seed() {
    let fail_on_seed_1_code = "import sys\nif sys.argv[3] == '1':\n    sys.exit('unlucky')\n";
    let project = Project::with_store_server("{seed}", "", "")
        .with_file("store.py", &format!("{fail_on_seed_1_code}{}", include_str!("store.py")));
    let run_seeds = |seeds: &str| {
        let size_args = "--nemesis none --time-limit 1s --clients 2 --rate 40 --jobs 1";
        run_expecting_exit(70, &mut project.netsplit(&format!("run netsplit.toml {size_args} --seed {seeds}")))
            .combined_output()
    };
    assert!(run_seeds("0..10").contains("10 runs: 9 valid, 1 could not run"), "more than can be in flight");
    assert!(run_seeds("1..20").contains(" skipped"), "requests in flight may complete");
}

#[test]
fn clients_are_refused_by_a_killed_server_and_get_no_response_through_a_dead_link() {
    let errors_during = |fault: &str, exit_code| {
        let project = Project::with_store_server("plain", "request_timeout = '200ms'", "");
        let run = project.with_fault(&format!("at = '2s'\nfor = '1s'\n{fault}")).run(exit_code);
        run.events.iter().filter_map(|event| event["error"].as_str()).collect::<Vec<_>>().join("\n")
    };

    // A client fails over until every node has refused it. The crash also erases this store, so the run is invalid.
    let errors = errors_during("crash = ['n1', 'n2']", 1);
    assert!(errors.contains("connection refused") && !errors.contains(" within "), "{errors}");

    for fault in ["cut = [['n2'], ['clients']]\nkind = 'drop'", "weather = 'n2'\nmishap = 'loss'\npermille = 1000"] {
        let errors = errors_during(fault, 0);
        assert!(errors.contains("no connection to n2 within") && !errors.contains("refused"), "{errors}");
    }
}
