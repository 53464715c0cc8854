//! Clients that are programs: locks and queues on a real Redis.

use super::{Project, needs};

fn redis(does: &str, mode: &str, keys: &str) -> Project {
    needs("/usr/bin/redis-server", "redis-server");
    Project::new(&format!(
        "nodes = 2\nport = 6379\nstart = '1s'\ncommand = 'redis-server --protected-mode no'
        [client]\ncommand = '/usr/bin/python3 -I -S client.py {{n1}} {mode}'\ndoes = ['{does}']\n{keys}"
    ))
}

#[test]
fn a_lock_has_two_holders_only_if_it_is_held_for_longer_than_its_lease() {
    let run = redis("lock", "unsure", "").run(0);
    assert!(run.count("fail", "acquire") > 0 && run.count("fail", "release") > 5);
    assert!(run.count("invoke", "release") <= run.count("ok", "acquire"), "only holders release");
    redis("lock", "plain", "hold = '600ms'").run(1).says("two-holders");
}

#[test]
fn a_queue_may_not_lose_and_may_repeat_unless_it_promises_not_to() {
    redis("queue", "loses", "").run(1).says("No dequeue returned it");
    redis("queue", "repeats", "").run(0);
    redis("exactly-once-queue", "repeats", "").run(1).says("duplicated");
}

#[test]
fn reports_of_queues_and_locks_name_what_is_judged_and_no_consistency_model() {
    for (does, judged) in [
        ("queue", "at-least-once delivery"),
        ("exactly-once-queue", "exactly-once delivery"),
        ("lock", "mutual exclusion"),
    ] {
        let project = redis(does, "plain", "");
        project.run(0);
        let report = project.read("runs/latest/report.md");
        assert!(report.contains(&format!("was checked for {judged}")), "{report}");
        assert!(!report.contains("linearizability") && !report.contains("Consistency model:"), "{report}");
    }
}

#[test]
fn what_was_never_drained_is_not_lost() {
    redis("queue", "keeps", "").run(3).says("was not drained");
}

#[test]
fn a_client_lives_on_after_an_info_and_says_who_answered() {
    let project = redis("exactly-once-queue", "unsure", "");
    let run = project.run(0);
    assert!(run.count("info", "dequeue") > 10);
    assert_eq!(project.read("runs/latest/log.txt").matches("the client starts").count(), 3);
    assert_eq!([run.nodes("invoke", "enqueue"), run.nodes("ok", "enqueue")], [["n1"], ["n1"]]);
}
