//! Tests that a faulty test setup is not reported as a finding, while a failure of the program itself is.

use super::{Project, require_package};

#[test]
fn run_is_inconclusive_if_the_nodes_never_formed_a_cluster() {
    let disconnected_project = Project::with_store_server("apart", "", "")
        .with_fault("at = '3s'\nfor = '500ms'\nisolate = ['n1']\nkind = 'drop'");
    disconnected_project
        .run(2)
        .assert_output_contains("not checked: the nodes never formed a cluster")
        .assert_output_contains("logged: error: could not join");
    Project::with_store_server("leaderless", "", "")
        .run(2)
        .assert_output_contains("not checked: no write was acknowledged")
        .assert_output_contains("logged: election failed");
}

#[test]
fn nodes_that_never_communicate_count_as_disconnected_only_if_they_share_no_increments() {
    assert!(Project::with_lost_update().read("runs/latest/report.html").contains("below-lower-bound"));
    let disconnected_config = "nodes = 2\nport = 6379\ncommand = 'redis-server --protected-mode no'
        [counter]\nincrement.redis = 'INCR {key}'\nread.redis = 'GET {key}'";
    Project::new(disconnected_config).run(2).assert_output_contains("never formed a cluster");
}

#[test]
fn run_is_inconclusive_if_no_read_returns_a_written_value() {
    for (read_config, expected_message) in [
        ("value = '/value'\nget = '/", "The last read returned nil"),
        ("value = 'Value: {value}'\nget = '/", "does not match `Value: {value}`"),
        ("get = '/other-", "reads and writes use the same location"),
    ] {
        let run = Project::with_store_server("json", "", "").replace_in_config("get = '/", read_config).run(2);
        assert!(
            !run.assert_output_contains("not checked: no read returned a written value")
                .assert_output_contains(expected_message)
                .output
                .contains("stale")
        );
    }
}

#[test]
fn crash_that_loses_every_write_is_still_reported_as_data_loss() {
    require_package("/usr/bin/redis-server", "redis-server");
    let config = "nodes = 1\nport = 6379\ncommand = 'redis-server --protected-mode no'
        [set]\nadd.redis = 'SADD s {value}'\nread.redis = 'SMEMBERS s'";
    Project::new(config)
        .with_fault("at = '5s'\nfor = '1s'\ncrash = ['n1']")
        .run(1)
        .assert_output_contains("lost")
        .assert_output_contains("\nObserved  ");
}

#[test]
fn a_program_that_throws_is_a_finding() {
    Project::with_store_server("throws", "", "")
        .run(1)
        .assert_output_contains("Node n1 crashed: it exited with status 1: KeyError: 'term'");
}

#[test]
fn program_may_exit_deliberately_or_after_a_disk_failure() {
    assert_eq!(Project::with_store_server("resigns", "", "").run(0).count_events("info", "exit"), 1);
    let failing_disk_project = Project::with_store_server("plain", "tolerates = ['failed-sync']", "")
        .with_fault("at = '2s'\nfor = '1s'\ndisk = ['n1']\ntrouble = 'sync-fails'");
    assert_eq!(failing_disk_project.run(0).count_events("info", "exit"), 1);
    assert!(failing_disk_project.read("runs/latest/log.txt").contains("Traceback"));
}

#[test]
fn run_is_inconclusive_if_the_master_rejects_a_replica() {
    require_package("/usr/bin/redis-server", "redis-server");
    let config = "nodes = 2\nport = 6379\ncommand = 'redis-server --protected-mode no'
        node.n2.command = 'redis-server --protected-mode no --replicaof {n1} 6379 --masterauth wrong'
        [registers]\nwrite.redis = 'SET {key} {value}'\nread.redis = 'GET {key}'";
    Project::new(config)
        .run(2)
        .assert_output_contains("reads at n2 never returned")
        .assert_output_contains("Unable to AUTH");
}

#[test]
fn a_wait_that_a_crash_loop_ends_is_not_reported_in_full() {
    let exit_after_restart = "import os\nassert not os.path.exists('started')\nopen('started', 'w')\n";
    let project = Project::new(
        "nodes = 1\nstart = '1s'\ncommand = '/usr/bin/python3 -I -S store.py {name} {n1} plain'
         settle_time = '20s'\nactions.write.put = '/k/{unique}'",
    );
    let project = project.with_file("store.py", &format!("{exit_after_restart}{}", include_str!("store.py")));
    project.with_fault("at = '3500ms'\nfor = '500ms'\ncrash = 'n1'").run(3).assert_output_contains("nodes had 20.");
}

#[test]
fn longer_quiet_period_extends_the_recovery_timeout_shown_in_the_verdict() {
    let slow_restart_project = |seconds: u32| {
        let delay_restart_code =
            format!("import os, time\ntime.sleep({seconds} * os.path.exists('started'))\nopen('started', 'w')\n");
        let project = Project::with_store_server("plain", "quiet = '10s'", "");
        let project = project.with_file("store.py", &format!("{delay_restart_code}{}", include_str!("store.py")));
        project.with_fault("at = '3500ms'\nfor = '500ms'\ncrash = 'n2'")
    };
    slow_restart_project(30).run(0);
    slow_restart_project(50).run(3).assert_output_contains("nodes had 40 s to respond after the last fault ended");
}

#[test]
fn report_suggests_a_config_error_only_if_the_final_read_never_worked_on_a_node_that_serves_writes() {
    const HINT: &str = "No `read` succeeded in this run, although n1 acknowledged other requests";
    require_package("/usr/bin/redis-server", "redis-server");
    let project = |read_command: &str| {
        Project::new(&format!(
            "nodes = 1\nport = 6379\ncommand = 'redis-server --protected-mode no'
            [set]\nadd.redis = 'SADD s {{value}}'\nread.redis = '{read_command}'"
        ))
    };
    // This command blocks for longer than the request timeout.
    let slow_read = "BLPOP missing 30";
    project(slow_read).run(3).assert_output_contains(&format!("{HINT}. Check the `read` request"));
    project(slow_read)
        .with_fault("at = '2s'\nfor = '200ms'\npause = 'n1'")
        .run(3)
        .assert_output_contains(&format!("{HINT} after the last fault. If the run also fails with"));

    // This server does not start a second time, so it acknowledges nothing after the crash.
    let run = project("SMEMBERS s")
        .replace_in_config(
            "'redis-server --protected-mode no'",
            "['sh', '-c', 'mkdir started || sleep 9999; exec redis-server --protected-mode no']",
        )
        .with_fault("at = '5s'\nfor = '200ms'\ncrash = 'n1'")
        .run(3);
    assert!(!run.assert_output_contains("The last request to n1 failed").output.contains("`read`"), "{}", run.output);
}

#[test]
fn report_suggests_no_config_error_if_reads_worked_before_a_crash() {
    require_package("/usr/bin/redis-server", "redis-server");
    // After a restart, the server accepts writes but rejects reads.
    let script = "mkdir started || set -- --rename-command GET DISABLED
        exec redis-server --protected-mode no --appendonly yes --appendfsync always \"$@\"";
    let config = "nodes = 1\nport = 6379\nstart = '1s'\ncommand = 'sh start.sh'
        [registers]\nwrite.redis = 'SET {key} {value}'\nread.redis = 'GET {key}'";
    let project = Project::new(config).with_file("start.sh", script);
    let run = project.with_fault("at = '2s'\nfor = '200ms'\ncrash = 'n1'").run(3);
    assert!(!run.assert_output_contains("The last request to n1 failed").output.contains("`read`"), "{}", run.output);
}
