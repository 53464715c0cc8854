//! Tests the recovery checks and the default faults of an application, using a job service with selectable defects.

use super::Project;
use crate::program::run_expecting_exit;

/// Creates a job service whose store is down for one second. `recovery` is the body of the `[recovery]` table.
fn job_service(defect: &str, recovery: &str) -> Project {
    let config = format!(
        "nodes = 1\nstart = '1s'\npromises = 'eventual'\nset = {{ add.post = '/{{value}}', read.get = '/' }}
        command = '/usr/bin/python3 -I -S jobs.py api {{store1}} {defect}'
        services.store.command = '/usr/bin/python3 -I -S jobs.py store'
        [recovery]\nmax_wait = '1m'\n{recovery}"
    );
    Project::new(&config)
        .with_file("jobs.py", include_str!("jobs.py"))
        .with_fault("at = '1500ms'\nfor = '500ms'\ncrash = 'store1'")
}

#[test]
fn late_stalled_and_lost_jobs_have_different_results() {
    job_service("late", "").run(0).assert_output_contains("late work was done within");
    job_service("late", "within = '5s'")
        .run(1)
        .assert_output_contains("Slow recovery: the application needed more than 5 s");
    job_service("stall", "").run(1).assert_output_contains("jobs never ran");
    job_service("lose", "").run(1).assert_output_contains("Lost write").assert_output_contains("still missing 60 s");
}

#[test]
fn the_recovery_time_excludes_the_wait_for_late_work() {
    // The second fault ends with the load, so the next request is a read that waits for the late jobs.
    let faults =
        "at = '1500ms'\nfor = '500ms'\ncrash = 'store1'\n[[fault]]\nat = '3700ms'\nfor = '300ms'\ncrash = 'store1'";
    job_service("late", "")
        .with_fault(faults)
        .run(0)
        .assert_output_contains(" ms after a fault, and late work was done");
}

#[test]
fn requests_must_work_again_and_complete() {
    job_service("refuse", "").run(1).assert_output_contains("No recovery: `add` kept failing");
    job_service("hang", "").run(1).assert_output_contains("the application never completed");
    job_service("hang", "allow_hung_requests = true").run(0).assert_output_contains("requests succeeded again within");
}

#[test]
fn the_first_default_seed_takes_down_the_dependency_unless_the_config_protects_it() {
    let project = job_service("stall", "").replace_in_config("nodes = 1", "nodes = 1\nrate = 4");
    let output = run_expecting_exit(1, &mut project.netsplit("run netsplit.toml --seed 0 --no-shrink --out runs"));
    assert!(output.combined_output().contains("Stalled"), "{}", output.combined_output());
    run_expecting_exit(1, &mut project.netsplit("replay runs/latest"));

    let project = project.replace_in_config("rate = 4", "rate = 4\nnever_crash = ['store']");
    for nemesis in ["application", "crash+power-loss"] {
        let plan =
            run_expecting_exit(0, &mut project.netsplit(&format!("plan netsplit.toml --nemesis {nemesis}"))).stdout;
        let faults = plan.split_once("[[fault]]").expect("the plan has faults").1;
        assert!(faults.contains("n1") && !faults.contains("store1"), "{plan}");
    }
}

#[test]
fn an_account_that_stays_refused_has_not_recovered() {
    for (mode, exit_code, message) in [
        ("conflict", 2, "An idle object never got that response"),
        ("expiring-conflict", 0, "some requests kept failing until"),
    ] {
        let config = format!(
            "nodes = 1\nstart = '1s'\ntimeouts = []\ncommand = '/usr/bin/python3 -I -S locks.py {mode}'
            services.store.command = '/usr/bin/python3 -I -S locks.py store'
            values.account = '{{1..8}}'\nactions.pay.post = '/{{account}}/{{unique}}'"
        );
        Project::new(&config)
            .with_file("locks.py", include_str!("locks.py"))
            .with_fault("at = '2500ms'\nfor = '100ms'\ncrash = 'store1'")
            .run(exit_code)
            .assert_output_contains(message);
    }
}

#[test]
fn an_idle_object_may_be_sold_out_or_taken_but_not_busy() {
    for (mode, exit_code, message) in [
        ("leak", 2, "An idle object never got that response"),
        ("stock", 0, "counted as a recovery"),
        ("seats", 0, "counted as a recovery"),
    ] {
        let config = format!(
            "nodes = 1\nstart = '1s'\ntimeouts = []\ncommand = '/usr/bin/python3 -I -S lockers.py {mode}'
            services.store.command = '/usr/bin/python3 -I -S lockers.py store'
            actions.use.post = '/{{1..4}}'"
        );
        Project::new(&config)
            .with_file("lockers.py", include_str!("lockers.py"))
            .with_fault("at = '2500ms'\nfor = '100ms'\ncrash = 'store1'")
            .run(exit_code)
            .assert_output_contains(message);
    }
}

#[test]
fn failed_actions_must_get_a_response_when_they_are_retried() {
    for (mode, exit_code, message) in [
        ("stuck-account", 1, "kept failing when netsplit retried it: `POST /"),
        ("stuck-payment", 1, "kept failing when netsplit retried it: `POST /"),
        ("expiring", 0, "some requests kept failing until"),
        // The failed payments were stored, so their retries are duplicates.
        ("duplicate-error", 0, "requests succeeded again within"),
        ("append", 0, "requests succeeded again within"),
    ] {
        let config = format!(
            "nodes = 1\nstart = '1s'\ntimeouts = []\ncommand = '/usr/bin/python3 -I -S locks.py {mode}'
            services.store.command = '/usr/bin/python3 -I -S locks.py store'
            actions.pay.post = '/{{1..100000}}/{{unique}}'
            eventually.'payments are stored once' = {{ get = '/', unique = true }}"
        );
        Project::new(&config)
            .with_file("locks.py", include_str!("locks.py"))
            .with_fault("at = '1500ms'\nfor = '300ms'\ncrash = 'store1'")
            .run(exit_code)
            .assert_output_contains(message);
    }
}
