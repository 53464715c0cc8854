//! Tests that a server fails the run or makes it inconclusive if the server rarely responds or keeps crashing.

use super::{Project, run_expecting_exit};

/// Creates a project with a single correct server and additional config keys.
fn single_server_project(extra_config: &str) -> Project {
    Project::with_store_server("plain", extra_config, "").replace_in_config("nodes = 2", "nodes = 1")
}

/// Returns the config for a second program that clients never contact.
fn worker_config(script: &str) -> String {
    format!("also.worker = {{ nodes = 1, command = ['/bin/sh', '-c', '{script}'] }}")
}

#[test]
fn reads_that_mostly_time_out_without_faults_are_a_finding() {
    let project = single_server_project("deadline = '200ms'");
    let drop_reads_code =
        "        if method == 'GET' and time.monotonic() - started < 3.5: continue\n        status, body";
    let project =
        project.with_file("store.py", &include_str!("store.py").replace("        status, body", drop_reads_code));
    project.run(1).assert_output_contains("`read` requests timed out, although no fault was injected");
}

#[test]
fn a_run_under_faults_with_few_successful_requests_is_inconclusive() {
    let fault = "at = '1050ms'\nfor = '2950ms'\ncrash = 'n1'";
    let project = single_server_project("deadline = '100ms'");
    let durable_write_code = "        values[key] = value\n        open('ended', 'w').write(repr(values))\n";
    let project = project
        .with_file("store.py", &include_str!("store.py").replace("        values[key] = value\n", durable_write_code));
    project
        .with_fault(fault)
        .run(2)
        .assert_output_contains("requests succeeded")
        .assert_output_contains("a conclusive run needs 10%");
}

#[test]
fn a_crash_loop_that_clients_do_not_notice_is_a_finding() {
    let project = single_server_project(&worker_config("echo bad config; exit 3"));
    project
        .run(1)
        .assert_output_contains("Node worker1 is in a crash loop")
        .assert_output_contains("status 3: bad config");
    single_server_project(&worker_config("echo job done")).run(0);
}

#[test]
fn a_crash_loop_during_startup_is_reported_before_the_startup_time_is_over() {
    let crashing_project = |extra_config: &str| {
        single_server_project(extra_config)
            .replace_in_config("start = '1s'", "start = '60s'")
            .with_file("store.py", "raise SystemExit('bad config')")
    };
    let output = run_expecting_exit(70, &mut crashing_project("").run_command("")).combined_output();
    assert!(output.contains("crash loop and failed 5 times") && output.contains("bad config"), "{output}");
    let project = single_server_project(&worker_config("exit 3")).replace_in_config("start = '1s'", "start = '60s'");
    let output = run_expecting_exit(70, &mut project.run_command("")).combined_output();
    assert!(output.contains("worker1 did not start") && output.contains("crash loop"), "{output}");
}

#[test]
fn a_program_may_fail_until_its_dependency_is_up() {
    let connect_script = "/usr/bin/python3 -I -S -c \"import socket, sys; socket.create_connection((sys.argv[1], 80))\" {n1} && sleep 100";
    let project =
        single_server_project(&worker_config(connect_script)).replace_in_config("start = '1s'", "start = '17s'");
    let run =
        project.with_file("store.py", &format!("import time\ntime.sleep(14)\n{}", include_str!("store.py"))).run(0);
    assert!(run.count_events("info", "exit") > 10);
}
