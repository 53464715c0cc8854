//! Tests client programs, using locks and queues on a real Redis server.

use super::{Project, require_package};

fn redis_project(workload: &str, mode: &str, extra_config: &str) -> Project {
    require_package("/usr/bin/redis-server", "redis-server");
    Project::new(&format!(
        "nodes = 2\nport = 6379\nstart = '1s'\ncommand = 'redis-server --protected-mode no'
        [client]\ncommand = '/usr/bin/python3 -I -S client.py {{n1}} {mode}'\ndoes = ['{workload}']\n{extra_config}"
    ))
}

#[test]
fn a_lock_has_two_holders_only_if_it_is_held_for_longer_than_its_lease() {
    let run = redis_project("lock", "unsure", "").run(0);
    assert!(run.count_events("fail", "acquire") > 0 && run.count_events("fail", "release") > 5);
    assert!(run.count_events("invoke", "release") <= run.count_events("ok", "acquire"), "only holders release");
    redis_project("lock", "plain", "hold = '600ms'").run(1).assert_output_contains("two-holders");
}

#[test]
fn queues_reject_loss_and_only_exactly_once_queues_reject_duplicates() {
    redis_project("queue", "loses", "").run(1).assert_output_contains("No dequeue returned it");
    redis_project("queue", "repeats", "").run(0);
    redis_project("exactly-once-queue", "repeats", "").run(1).assert_output_contains("duplicated");
}

#[test]
fn queue_and_lock_reports_name_the_checked_property_instead_of_a_consistency_model() {
    for (workload, property) in [
        ("queue", "at-least-once delivery"),
        ("exactly-once-queue", "exactly-once delivery"),
        ("lock", "mutual exclusion"),
    ] {
        let project = redis_project(workload, "plain", "");
        project.run(0);
        let report = project.read("runs/latest/report.md");
        assert!(report.contains(&format!("was checked for {property}")), "{report}");
        assert!(!report.contains("linearizability") && !report.contains("Consistency model:"), "{report}");
    }
}

#[test]
fn items_in_an_undrained_queue_are_not_reported_as_lost() {
    redis_project("queue", "keeps", "").run(3).assert_output_contains("was not drained");
}

#[test]
fn client_keeps_running_after_an_info_and_reports_the_responding_node() {
    let project = redis_project("exactly-once-queue", "unsure", "");
    let run = project.run(0);
    assert!(run.count_events("info", "dequeue") > 10);
    assert_eq!(project.read("runs/latest/log.txt").matches("the client starts").count(), 3);
    assert_eq!([run.nodes_of_events("invoke", "enqueue"), run.nodes_of_events("ok", "enqueue")], [["n1"], ["n1"]]);
}
