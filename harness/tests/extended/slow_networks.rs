//! Tests that the timeouts of the example systems follow the link latency.

use std::time::Duration;

use netsplit::judge::Overall;
use netsplit::pipeline::Trial;
use netsplit::plan::Config;
use netsplit::registry::{Registry, SYSTEMS};
use netsplit_core::plan::Delay;
use netsplit_core::plan::case::Case;
use netsplit_systems::system::System;

use crate::generate_builtin_case;

fn generate_case(system: &System, nemesis: &str, latency: &str) -> Case {
    let workload = Registry::builtin().first_supported_workload(system).expect("every system serves a workload");
    let config = Config {
        system: system.name.into(),
        workload: workload.name.into(),
        nemesis: nemesis.into(),
        nodes: 3,
        time_limit: Duration::from_secs(20),
        rate: 3,
        latency: latency.parse().expect("the latency is valid"),
        ..Config::default()
    };
    generate_builtin_case(1, &config)
}

/// Runs every system that guarantees its consistency model under `nemesis`.
fn run_correct_systems(nemesis: &str, latency: &str) -> impl Iterator<Item = Trial> {
    let cases = SYSTEMS.iter().map(move |system| generate_case(system, nemesis, latency));
    cases
        .filter(|case| !case.has_unclaimed_faults() && !case.applicable_claim().weakened)
        .map(|case| Trial::run(case).expect("the run needs no external program"))
}

#[test]
fn every_correct_system_serves_requests_on_a_slow_network() {
    for latency in ["80ms", "300ms", "10ms..200ms"] {
        for Trial { case, recording, results, .. } in run_correct_systems("none", latency) {
            let label = format!("{} at {latency}", case.system.name);
            assert_eq!(results.overall, Overall::Valid, "{label}: {:?}", results.vacuous);
            let mut operations = recording.history.operations().unwrap();
            operations.retain(|operation| operation.invocation().time >= Duration::from_millis(case.start_ms));
            let errors: Vec<_> = operations.iter().filter_map(|operation| operation.completion()?.error).collect();
            assert!(errors.is_empty(), "{label}: {errors:?}");
        }
    }
}

#[test]
fn no_correct_system_has_a_violation_under_faults_on_a_slow_network() {
    for nemesis in ["partition", "crash"] {
        for trial in run_correct_systems(nemesis, "130ms") {
            assert_eq!(trial.signatures(), [], "{nemesis}");
        }
    }
}

#[test]
fn the_timeout_scale_follows_the_slowest_link() {
    for (latency, scale) in [("5ms", 1), ("15ms", 1), ("20ms", 2), ("30ms", 2), ("35ms", 3), ("500ms", 34)] {
        let mut plan = generate_case(&SYSTEMS[0], "none", latency).plan;
        plan.latencies.iter_mut().skip(1).for_each(|link| link.ms = Delay::Fixed(5));
        assert_eq!((plan.timeout_scale(), plan.deadline_ms), (scale, 1000 * u64::from(scale)), "{latency}");
    }
}

#[test]
fn a_stored_plan_with_a_request_timeout_of_one_second_keeps_its_timeouts() {
    let mut plan = generate_case(&SYSTEMS[0], "none", "130ms").plan;
    plan.deadline_ms = 1000;
    assert_eq!(plan.timeout_scale(), 1);
}
