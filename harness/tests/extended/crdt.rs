//! Tests the CRDT link shortener. No write is lost and the replicas converge. The buggy variant that overwrites state
//! instead of merging it is detected.

use std::time::Duration;

use netsplit::judge::{self, Overall, Results};
use netsplit::plan::Config;
use netsplit::simulate;
use netsplit_core::capsule::digest;
use netsplit_core::plan::case::Case;

use crate::generate_builtin_case;

fn generate_case(system: &str, workload: &str, nemesis: &str, seed: u64) -> Case {
    let config = Config {
        system: system.into(),
        workload: workload.into(),
        nemesis: nemesis.into(),
        time_limit: Duration::from_secs(15),
        rate: 40,
        ..Config::default()
    };
    generate_builtin_case(seed, &config)
}

fn run_and_check(case: &Case) -> Results {
    judge::check_run(case, &simulate::run(case).expect("nothing real is needed"))
}

#[test]
fn replicas_converge_and_keep_acknowledged_writes_under_partitions_crashes_and_power_loss() {
    for workload in ["set", "retarget", "claim", "siblings", "lifecycle", "counter"] {
        for seed in 0..2 {
            let results = run_and_check(&generate_case("crdt", workload, "partition,crash,power-loss", seed));
            assert_eq!(results.overall, Overall::Valid, "{workload}, seed {seed}: {:?}", results.evidence().next());
        }
    }
}

#[test]
fn overwriting_instead_of_merging_loses_counts_and_updates_without_faults() {
    for (workload, expected_anomalies) in [
        ("counter", ["below-lower-bound", "inexact-final-read"]),
        ("retarget", ["divergence", "divergence"]),
        ("siblings", ["lost", "lost"]),
    ] {
        let results = run_and_check(&generate_case("crdt-lossy", workload, "none", 0));
        let is_detected =
            results.evidence().any(|(_, evidence)| expected_anomalies.contains(&evidence.anomaly.as_str()));
        assert!(is_detected, "{workload}: {:?}", results.overall);
    }
}

#[test]
fn same_plan_produces_the_same_digest() {
    for seed in 0..3 {
        let case = generate_case("crdt", "retarget", "partition,crash,power-loss", seed);
        let run_digest = || digest::compute(&simulate::run(&case).expect("nothing real is needed"));
        assert_eq!(run_digest(), run_digest(), "seed {seed}");
    }
}
