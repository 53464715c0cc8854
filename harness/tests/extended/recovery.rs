//! Tests that every node either responds again after the faults end or is reported as having failed to recover.

use std::time::Duration;

use netsplit::judge;
use netsplit::simulate;
use netsplit_checker::{Event, Kind};
use netsplit_nemesis::{Fault, Step};

use crate::faults::{generate_case_with, host_targets, run_with_faults};

#[test]
fn crash_loop_after_a_bit_flip_is_a_recovery_failure() {
    let (results, recording) =
        run_with_faults(vec![Fault::FlipBit { hosts: host_targets(&["redis"]), at_permille: 0, bit: 6 }]);
    assert_eq!(results.effects[0].hits["bits flipped"], 1);
    assert_eq!(results.overall, judge::Overall::Liveness, "{:?}", results.verdicts);
    assert!(recording.exits.len() > 3, "a supervisor starts it again: {:?}", recording.exits);
    assert_eq!(results.stuck.len(), 5);
    assert!(results.stuck[0].reason.contains("redis has exited"), "{:?}", results.stuck);
}

#[test]
fn dead_connections_during_late_final_reads_are_not_a_recovery_failure() {
    let mut case = generate_case_with(1, "none", |_| ());
    // Every client has a connection to n5 from before the power loss, and does not use it again until the recovery
    // timeout has expired.
    case.plan.schedule = vec![Step {
        id: 0,
        at_ms: case.length_ms - 600,
        lasts_ms: 500,
        mid_sync: false,
        fault: Fault::PowerLoss { hosts: host_targets(&["n5"]), torn_permille: 0 },
    }];
    let fault_start_ms = case.length_ms - 600;
    for script in &mut case.plan.scripts {
        script.retain(|planned| planned.at_ms < fault_start_ms);
    }
    case.plan.recovery_ms = 1;
    let recording = simulate::run(&case).expect("embedded Redis needs no setup");
    let is_broken_connection = |event: Event<'_>| event.error.is_some_and(|error| error.contains("broke"));
    assert!(recording.history.events().any(is_broken_connection), "no connection was dead");
    assert_eq!(recording.stuck, []);
}

#[test]
fn core_mode_leaves_a_minority_down_while_the_majority_keeps_responding() {
    let case = generate_case_with(1, "partition", |config| config.core = true);
    assert_eq!(case.dead.len(), 2);
    let recording = simulate::run(&case).expect("embedded Redis needs no setup");
    assert_eq!(recording.stuck, []);
    let settle_end_time = Duration::from_millis(case.length_ms + case.quiet_ms);
    for node in &case.nodes {
        let late_successes =
            recording.history.events().filter(|event| event.time > settle_end_time && event.kind == Kind::Ok);
        let response_count = late_successes.filter(|event| event.node == Some(node)).count();
        assert_eq!(
            response_count == 0,
            case.dead.contains(node),
            "{node} responded {response_count} times after the end"
        );
    }
}

#[test]
fn reports_unrecovered_nodes_with_their_last_response_time() {
    let mut case = generate_case_with(1, "none", |config| config.system = "planted-no-recovery".into());
    case.plan.schedule = vec![Step {
        id: 0,
        at_ms: 2000,
        lasts_ms: 1000,
        mid_sync: false,
        fault: Fault::Crash { hosts: host_targets(&["n2"]) },
    }];
    let results = judge::check_run(&case, &simulate::run(&case).expect("embedded Redis needs no setup"));
    assert_eq!(results.overall, judge::Overall::Liveness);
    assert_eq!(results.overall.exit_code(), 3);
    let [unrecovered_node] = results.stuck.as_slice() else { panic!("{:?}", results.stuck) };
    assert_eq!(unrecovered_node.node, "n2");
    assert!(unrecovered_node.last_answer_ms.is_some_and(|ms| ms <= 2000), "{unrecovered_node}");
    assert!(
        unrecovered_node.to_string().starts_with("n2 failed to recover: its last successful response was at 1."),
        "{unrecovered_node}"
    );
}

#[test]
fn node_that_crashes_at_time_zero_recovers() {
    let mut case = generate_case_with(1, "none", |_| ());
    let fault = Fault::Crash { hosts: host_targets(&["n1"]) };
    case.plan.schedule = vec![Step { id: 0, at_ms: 0, lasts_ms: 100, mid_sync: false, fault }];
    let recording = simulate::run(&case).expect("embedded Redis needs no setup");
    assert!(recording.panicked.is_none() && recording.stuck.is_empty(), "{:?}", recording.panicked);
}
