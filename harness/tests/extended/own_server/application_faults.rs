//! Tests the faults that act on single connections, requests and processes. The programs log their errors.

use super::Project;
use crate::program::run_expecting_exit;

/// Creates a project in which `n1` runs in the given mode and forwards each request to `back1`.
fn relay_project(mode: &str, extra_config: &str) -> Project {
    let python = "/usr/bin/python3 -I -S relay.py";
    Project::new(&format!(
        "nodes = 1\nstart = '1s'\nquiet = '1s'\ntimeouts = []\npromises = 'eventual'\ncommand = '{python} front {mode}'
        set = {{ add.put = '/{{value}}', read.get = '/', parts = 1 }}
        services.back = {{ nodes = 1, command = '{python} back plain' }}\n{extra_config}"
    ))
    .with_file("relay.py", include_str!("relay.py"))
}

/// Runs a project with `fault`, which starts at 2 s and lasts for `duration`. Returns the log.
#[track_caller]
fn log_of_run(project: Project, duration: &str, fault: &str, expected_exit_code: i32) -> String {
    let project = project.with_fault(&format!("at = '2s'\nfor = '{duration}'\n{fault}"));
    project.run(expected_exit_code);
    project.read("runs/latest/log.txt")
}

/// Asserts that `log` contains `texts` in this order.
#[track_caller]
fn assert_in_order(log: &str, texts: &[&str]) {
    texts.iter().fold(log, |rest, text| rest.split_once(text).unwrap_or_else(|| panic!("no `{text}` in:\n{log}")).1);
}

#[test]
fn both_ends_see_a_reset_and_keep_running() {
    let log = log_of_run(relay_project("plain", ""), "100ms", "reset = 'back1'\nconnection = 0", 0);
    assert_eq!(log.matches("back saw ConnectionResetError").count(), 1, "{log}");
    assert_eq!(log.matches("call failed").count(), 1, "{log}");
    assert_eq!(log.matches("started as").count(), 2, "{log}");
}

#[test]
fn a_black_hole_causes_timeouts_but_allows_new_connections() {
    let log = log_of_run(relay_project("retry", ""), "1800ms", "black-hole = 'n1'\npeers = 'back1'", 0);
    assert_in_order(&log, &["TimeoutError", "healed", "back saw ConnectionResetError"]);
    assert!(log.matches("TimeoutError").count() <= 3, "each client has at most one connection:\n{log}");
}

#[test]
fn a_retry_duplicates_a_request_only_if_the_server_received_it() {
    for (phase, effect, error, duplicate_count) in [
        ("request", "reset", "ConnectionResetError", 0),
        ("response", "reset", "ConnectionResetError", 1),
        ("request", "drop", "TimeoutError", 0),
        ("response", "drop", "TimeoutError", 1),
        ("request", "delay", "TimeoutError", 1),
    ] {
        let fault = format!("call = 'n1'\nrequest = 'PUT /*'\nnth = 2\non = '{phase}'\neffect = '{effect}'");
        let log = log_of_run(relay_project("retry", ""), "1500ms", &fault, 0);
        assert_eq!(log.matches(&format!("call failed: PUT {error}")).count(), 1, "{fault}\n{log}");
        assert_eq!(log.matches("duplicate request").count(), duplicate_count, "{fault}\n{log}");
    }
}

#[test]
fn a_connection_closes_only_after_its_message_has_arrived() {
    for (phase, duplicate_count) in [("request", 1), ("response", 0)] {
        let fault = format!("call = 'n1'\nrequest = 'PUT /*'\non = '{phase}'\neffect = 'close'");
        let log = log_of_run(relay_project("retry", ""), "500ms", &fault, 0);
        // After a complete response, the next request on the pooled connection fails without reaching the server.
        assert_eq!(log.matches("call failed").count(), 1, "{fault}\n{log}");
        assert_eq!(log.matches("duplicate request").count(), duplicate_count, "{fault}\n{log}");
    }
}

#[test]
fn a_caller_crashes_at_its_call_and_restarts_after_the_fault() {
    let log = log_of_run(relay_project("plain", ""), "1s", "call = 'n1'\non = 'response'\neffect = 'crash'", 0);
    assert_in_order(&log, &["hit a call", "healed", "front started"]);
    assert!(!log.contains("call failed"), "{log}");
}

#[test]
fn consecutive_seeds_try_different_failures_of_the_observed_calls() {
    let project = relay_project("plain", "");
    let plan = |seed: u32| {
        let arguments = format!("plan netsplit.toml --nemesis calls --duration 5s --seed {seed}");
        run_expecting_exit(0, &mut project.netsplit(&arguments)).stdout
    };
    assert_in_order(&plan(0), &["on = \"response\"", "request = \"PUT /*\"", "back1"]);
    assert_in_order(&plan(1), &["on = \"request\"", "request = \"PUT /*\"", "back1"]);
}

#[test]
fn a_stop_waits_for_the_program_until_the_grace_period_ends() {
    let log = log_of_run(relay_project("drain", ""), "100ms", "stop = 'n1'", 0);
    assert_in_order(&log, &["draining", "drained", "ended with status 3", "healed", "front started"]);
    let log = log_of_run(relay_project("deaf", ""), "1s", "stop = 'n1'\ngrace = '300ms'", 0);
    assert_in_order(&log, &["is killed", "healed", "front started"]);
}

#[test]
fn only_a_successful_exit_after_a_killed_child_is_a_finding() {
    for mode in ["respawn", "exit1"] {
        let log = log_of_run(relay_project(mode, ""), "100ms", "kill-child = 'n1'", 0);
        assert_in_order(&log, &["killed a child process", "child died"]);
    }
    let project = relay_project("exit0", "").with_fault("at = '2s'\nfor = '100ms'\nkill-child = 'n1'");
    project.run(1).assert_output_contains("exited with status 0");
}

#[test]
fn a_node_keeps_its_version_until_it_is_rolled_back() {
    let version = "[versions.v2]\nservices = ['n']\ncommand = 'python3 -I -S {here}/relay.py front retry'
        environment.VERSION = 'v2'";
    let faults = "stop = 'n1'\nversion = 'v2'
        [[fault]]\nat = '2500ms'\nfor = '50ms'\ncrash = 'n1'
        [[fault]]\nat = '3s'\nfor = '50ms'\nstop = 'n1'\nversion = 'original'";
    let log = log_of_run(relay_project("plain", version), "50ms", faults, 0);
    assert_in_order(&log, &["front started as v1 plain", "as v2 retry", "as v2 retry", "front started as v1 plain"]);
}

#[test]
fn a_fault_command_and_its_heal_command_run_on_the_node() {
    let command = "fault_commands.mark = { service = 'back', run = 'echo marked > file', heal = 'cat file; exit 7' }";
    let log = log_of_run(relay_project("plain", command), "500ms", "exec = 'back1'\ncommand = 'mark'", 0);
    assert_in_order(&log, &["healed", "exit status 7: marked"]);
    let project =
        relay_project("plain", command).with_fault("at = '2s'\nfor = '1s'\nexec = 'back1'\ncommand = 'other'");
    let output = run_expecting_exit(64, &mut project.run_command("")).combined_output();
    assert!(output.contains("unknown fault command `other`"), "{output}");
}

#[test]
fn lookups_fail_only_during_a_dns_failure() {
    let faults = "dns = 'n1'\n[[fault]]\nat = '2s'\nfor = '100ms'\nreset = 'n1'";
    let log = log_of_run(relay_project("plain", ""), "500ms", faults, 0);
    let (during, after) = log.split_once("healed DNS").expect("the fault ends");
    assert!(during.contains("gaierror") && !after.contains("gaierror"), "{log}");
}

#[test]
fn only_a_program_that_caches_an_address_loses_a_moved_node() {
    // The back end keeps its set in memory, so it moves before the first request. Such a fault cannot confirm a model.
    let fault = "at = '500ms'\nfor = '50ms'\nstop = 'back1'\nnew_address = true";
    let project = relay_project("plain", "").with_fault(fault);
    assert_in_order(&project.run(2).output, &["(100% succeeded)", "every fault ended before the load had an effect"]);
    assert_in_order(&project.read("runs/latest/log.txt"), &["the new address is 10.128.0.1", "back started"]);
    let project = relay_project("cache", "recovery.max_wait = '2s'");
    let log = log_of_run(project, "50ms", "stop = 'back1'\nnew_address = true", 3);
    assert_in_order(&log, &["is an old address of back1"]);
}
