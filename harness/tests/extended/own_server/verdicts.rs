//! What is wrong with the test is no finding; what a program does by itself is one.

use super::{Project, needs};

#[test]
fn nodes_that_never_formed_a_cluster_are_not_judged() {
    let apart = Project::store("apart", "", "").with_fault("at = '3s'\nfor = '500ms'\nisolate = ['n1']\nkind = 'drop'");
    apart.run(2).says("not checked: the nodes never formed a cluster").says("logged: error: could not join");
    Project::store("leaderless", "", "")
        .run(2)
        .says("not checked: no write was acknowledged")
        .says("logged: election failed");
}

#[test]
fn silent_nodes_are_apart_only_if_none_counts_the_increments_of_another() {
    assert!(Project::with_lost_update().read("runs/latest/report.md").contains("below-lower-bound"));
    let apart = "nodes = 2\nport = 6379\ncommand = 'redis-server --protected-mode no'
        [counter]\nincrement.redis = 'INCR {key}'\nread.redis = 'GET {key}'";
    Project::new(apart).run(2).says("never formed a cluster");
}

#[test]
fn reads_that_never_show_a_write_are_not_judged() {
    for (read, said) in [
        ("value = '/value'\nget = '/", "The last read returned nil"),
        ("value = 'Value: {value}'\nget = '/", "does not match `Value: {value}`"),
        ("get = '/other-", "reads and writes use the same location"),
    ] {
        let run = Project::store("json", "", "").changed("get = '/", read).run(2);
        assert!(!run.says("not checked: no read returned a written value").says(said).said.contains("stale"));
    }
}

#[test]
fn a_crash_that_takes_every_write_is_still_a_loss() {
    needs("/usr/bin/redis-server", "redis-server");
    let file = "nodes = 1\nport = 6379\ncommand = 'redis-server --protected-mode no'
        [set]\nadd.redis = 'SADD s {value}'\nread.redis = 'SMEMBERS s'";
    Project::new(file).with_fault("at = '5s'\nfor = '1s'\ncrash = ['n1']").run(1).says("lost").says("\nObserved  ");
}

#[test]
fn a_program_that_throws_is_a_finding() {
    Project::store("throws", "", "").run(1).says("Node n1 crashed: it exited with status 1: KeyError: 'term'");
}

#[test]
fn a_program_may_end_on_purpose_and_when_its_disk_fails() {
    assert_eq!(Project::store("resigns", "", "").run(0).count("info", "exit"), 1);
    let failing = Project::store("plain", "tolerates = ['failed-sync']", "")
        .with_fault("at = '2s'\nfor = '1s'\ndisk = ['n1']\ntrouble = 'sync-fails'");
    assert_eq!(failing.run(0).count("info", "exit"), 1);
    assert!(failing.read("runs/latest/log.txt").contains("Traceback"));
}

#[test]
fn a_replica_that_its_master_turns_away_is_not_judged() {
    needs("/usr/bin/redis-server", "redis-server");
    let file = "nodes = 2\nport = 6379\ncommand = 'redis-server --protected-mode no'
        node.n2.command = 'redis-server --protected-mode no --replicaof {n1} 6379 --masterauth wrong'
        [registers]\nwrite.redis = 'SET {key} {value}'\nread.redis = 'GET {key}'";
    Project::new(file).run(2).says("reads at n2 never returned").says("Unable to AUTH");
}

#[test]
fn a_server_that_needs_long_to_agree_has_long_to_come_back_and_the_verdict_says_how_long() {
    let late = |seconds: u32| {
        let waits =
            format!("import os, time\ntime.sleep({seconds} * os.path.exists('started'))\nopen('started', 'w')\n");
        let project = Project::store("plain", "quiet = '10s'", "");
        let project = project.with("store.py", &format!("{waits}{}", include_str!("store.py")));
        project.with_fault("at = '3500ms'\nfor = '500ms'\ncrash = 'n2'")
    };
    late(30).run(0);
    late(50).run(3).says("nodes had 40 s to respond after the last fault ended");
}
