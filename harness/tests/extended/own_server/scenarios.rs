//! Tests the default scenarios that aim at leaks, reconnections, partial messages and file updates.

use super::Project;
use crate::program::run_expecting_exit;

fn project(bug: &str, config: &str) -> Project {
    Project::new(&format!(
        "nodes = 1\ncommand = '/usr/bin/python3 -I -S main.py {bug}'\nservices.db.image = 'redis'
        actions.a.post = '/'\nrate = 10\n{config}"
    ))
    .with_file("main.py", include_str!("scenarios.py"))
}

#[test]
fn one_of_the_first_thirty_seeds_triggers_each_bug() {
    let planner = project("none", "");
    let plans: Vec<String> = (0..30)
        .map(|seed| run_expecting_exit(0, &mut planner.netsplit(&format!("plan netsplit.toml --seed {seed}"))).stdout)
        .collect();
    for (bug, (fault, min_count), exit_code, message) in [
        ("leak", ("effect = \"reset\"", 20), 3, "Error: leak"),
        ("login", ("\nreset = ", 4), 3, "Error: login"),
        ("attempts", ("\nreset = ", 4), 3, "Error: attempts"),
        ("partial", ("partial", 1), 3, "Error: partial"),
        ("none", ("mid_sync", 4), 0, "the counter is empty"),
    ] {
        let seed = plans.iter().position(|plan| plan.matches(fault).count() >= min_count).expect(fault);
        let project = project(bug, "");
        run_expecting_exit(exit_code, &mut project.netsplit(&format!("run netsplit.toml --seed {seed} --no-shrink")));
        assert!(project.read("results/runs/latest/log.txt").contains(message), "{message}");
    }

    let seed = plans.iter().position(|plan| plan.contains("\npause = ") && plan.contains("\npower-loss = "));
    let arguments = format!("run netsplit.toml --seed {} --no-shrink", seed.expect("a paused server loses power"));
    for (mode, exit_code) in [("none", 3), ("timeout", 0)] {
        let project = project(mode, "").with_file("main.py", include_str!("pool.py"));
        run_expecting_exit(exit_code, &mut project.netsplit(&arguments));
    }
}

#[test]
fn a_request_with_many_calls_needs_a_local_network() {
    let arguments = "run netsplit.toml --nemesis none --duration 8s --rate 1 --clients 3 --no-shrink";
    let output = crate::program::run_to_completion(&mut project("chatty", "timeouts = []").netsplit(arguments));
    assert!(output.code != 0 && output.stdout.contains("`local_network"), "{}", output.combined_output());
    run_expecting_exit(0, &mut project("chatty", "timeouts = []\nlocal_network = true").netsplit(arguments));
}
