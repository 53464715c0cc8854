//! Checks that the invariant checkers catch buggy variants and accept correct implementations.

use std::time::Duration;

use netsplit_runtime::system::System;
use netsplit_systems::shortener::redis::REDIS;

use netsplit_core::pipeline::Trial;
use netsplit_core::plan::Config;
use netsplit_core::plan::case::Case;
use netsplit_core::registry::Registry;

const INVARIANT_CHECKERS: [&str; 5] =
    ["election-safety", "state-machine-safety", "leader-completeness", "agreement", "stable-storage"];

/// Returns the invariant anomalies found in a few runs of `system`.
fn invariant_violations(system: &str, workload: &str, nemesis: &str) -> Vec<String> {
    violations_with_registry(&Registry::builtin(), system, workload, nemesis)
}

fn violations_with_registry(registry: &Registry, system: &str, workload: &str, nemesis: &str) -> Vec<String> {
    let config = Config {
        system: system.into(),
        workload: workload.into(),
        nemesis: nemesis.into(),
        time_limit: Duration::from_secs(15),
        ..Config::default()
    };
    let run_seed = |seed| Trial::run(Case::generate(seed, &config, registry).expect("the names are known"));
    let trials = (0..4).map(|seed| run_seed(seed).expect("the run needs no external program"));
    let signatures = trials.flat_map(|trial| trial.signatures());
    signatures
        .filter(|signature| INVARIANT_CHECKERS.contains(&signature.checker.as_str()))
        .map(|signature| signature.anomaly)
        .collect()
}

#[test]
fn detects_two_leaders_only_when_votes_are_forgotten() {
    assert!(invariant_violations("leader-double-vote", "job", "crash").contains(&"two-leaders-in-one-term".to_owned()));
    assert_eq!(invariant_violations("leader", "job", "crash"), Vec::<String>::new());
}

/// The Redis-backed link shortener, modified so that nodes reuse incarnation number 1 after every restart and elect
/// themselves.
const INVARIANT_VIOLATING_SYSTEM: System = System {
    name: "forgetful",
    start: |node| {
        node.board.begin_incarnation(&node.id, "lives", 1);
        node.board.record_election(&node.id, 1, node.majority());
        (REDIS.start)(node)
    },
    ..REDIS
};

#[test]
fn detects_reused_incarnations_and_unelected_leaders() {
    let mut anomalies =
        violations_with_registry(&Registry::new(&[INVARIANT_VIOLATING_SYSTEM]), "forgetful", "register", "crash");
    anomalies.sort();
    anomalies.dedup();
    assert_eq!(anomalies, ["leader-without-majority", "repeated-life", "two-leaders-in-one-term"]);
}

#[test]
fn detects_lost_votes_and_entries_only_without_fsync() {
    let anomalies = invariant_violations("raft-no-fsync", "register", "blackout");
    for anomaly in ["forgotten-vote", "two-entries-at-one-index"] {
        assert!(anomalies.contains(&anomaly.to_owned()), "{anomaly} is not among {anomalies:?}");
    }
    assert_eq!(invariant_violations("raft", "register", "blackout"), Vec::<String>::new());
}
