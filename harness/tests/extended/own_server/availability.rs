//! A server that rarely responds, or that keeps crashing, does not pass.

use super::{Project, ended_with};

/// A single correct server, with additional config keys.
fn server(keys: &str) -> Project {
    Project::store("plain", keys, "").changed("nodes = 2", "nodes = 1")
}

/// Configures a second program that clients never contact.
fn with_worker(script: &str) -> String {
    format!("also.worker = {{ nodes = 1, command = ['/bin/sh', '-c', '{script}'] }}")
}

#[test]
fn reads_that_mostly_time_out_without_faults_are_a_finding() {
    let project = server("deadline = '200ms'");
    let drops = "        if method == 'GET' and time.monotonic() - started < 3.5: continue\n        status, body";
    let project = project.with("store.py", &include_str!("store.py").replace("        status, body", drops));
    project.run(1).says("`read` requests timed out, although no fault was injected");
}

#[test]
fn a_run_under_faults_with_few_successful_requests_is_inconclusive() {
    let fault = "at = '1050ms'\nfor = '2950ms'\ncrash = 'n1'";
    let project = server("deadline = '100ms'");
    let durable = "        values[key] = value\n        open('ended', 'w').write(repr(values))\n";
    let project = project.with("store.py", &include_str!("store.py").replace("        values[key] = value\n", durable));
    project.with_fault(fault).run(2).says("requests succeeded").says("a conclusive run needs 10%");
}

#[test]
fn a_crash_loop_that_clients_do_not_notice_is_a_finding() {
    let project = server(&with_worker("echo bad config; exit 3"));
    project.run(1).says("Node worker1 is in a crash loop").says("status 3: bad config");
    server(&with_worker("echo job done")).run(0);
}

#[test]
fn a_crash_loop_during_startup_is_reported_before_the_startup_time_is_over() {
    let broken = |keys: &str| {
        server(keys).changed("start = '1s'", "start = '60s'").with("store.py", "raise SystemExit('bad config')")
    };
    let said = ended_with(70, &mut broken("").command("")).said();
    assert!(said.contains("crash loop and failed 5 times") && said.contains("bad config"), "{said}");
    let project = server(&with_worker("exit 3")).changed("start = '1s'", "start = '60s'");
    let said = ended_with(70, &mut project.command("")).said();
    assert!(said.contains("worker1 did not start") && said.contains("crash loop"), "{said}");
}

#[test]
fn a_program_may_fail_until_its_dependency_is_up() {
    let waits = "/usr/bin/python3 -I -S -c \"import socket, sys; socket.create_connection((sys.argv[1], 80))\" {n1} && sleep 100";
    let project = server(&with_worker(waits)).changed("start = '1s'", "start = '17s'");
    let run = project.with("store.py", &format!("import time\ntime.sleep(14)\n{}", include_str!("store.py"))).run(0);
    assert!(run.count("info", "exit") > 10);
}
