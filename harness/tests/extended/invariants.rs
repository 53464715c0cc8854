//! Checks that the invariant checkers catch buggy variants and accept correct implementations.

use std::time::Duration;

use netsplit_runtime::system::System;
use netsplit_systems::shortener::redis::REDIS;

use netsplit_core::pipeline::Trial;
use netsplit_core::plan::Config;
use netsplit_core::plan::case::Case;
use netsplit_core::registry::Registry;

const CHECKERS: [&str; 5] =
    ["election-safety", "state-machine-safety", "leader-completeness", "agreement", "stable-storage"];

/// What promises a few runs of `system` break.
fn broken_by(system: &str, workload: &str, nemesis: &str) -> Vec<String> {
    broken_in(&Registry::builtin(), system, workload, nemesis)
}

fn broken_in(registry: &Registry, system: &str, workload: &str, nemesis: &str) -> Vec<String> {
    let config = Config {
        system: system.into(),
        workload: workload.into(),
        nemesis: nemesis.into(),
        time_limit: Duration::from_secs(15),
        ..Config::default()
    };
    let run = |seed| Trial::of(Case::draw(seed, &config, registry).expect("the names are known"));
    let trials = (0..4).map(|seed| run(seed).expect("the run needs no external program"));
    let found = trials.flat_map(|trial| trial.signatures());
    found
        .filter(|signature| CHECKERS.contains(&signature.checker.as_str()))
        .map(|signature| signature.anomaly)
        .collect()
}

#[test]
fn a_term_with_two_leaders_is_found_where_votes_are_forgotten_and_only_there() {
    assert!(broken_by("leader-double-vote", "job", "crash").contains(&"two-leaders-in-one-term".to_owned()));
    assert_eq!(broken_by("leader", "job", "crash"), Vec::<String>::new());
}

/// The link shortener on Redis, whose nodes take every life for their first, and elect themselves.
const FORGETFUL: System = System {
    name: "forgetful",
    start: |node| {
        node.board.begin_incarnation(&node.id, "lives", 1);
        node.board.elected(&node.id, 1, node.majority());
        (REDIS.start)(node)
    },
    ..REDIS
};

#[test]
fn lives_that_are_lived_twice_and_leaders_that_nobody_elected_are_found() {
    let mut found = broken_in(&Registry::of(&[FORGETFUL]), "forgetful", "register", "crash");
    found.sort();
    found.dedup();
    assert_eq!(found, ["leader-without-majority", "repeated-life", "two-leaders-in-one-term"]);
}

#[test]
fn forgotten_votes_and_entries_are_found_where_nobody_waits_for_a_sync_and_only_there() {
    let found = broken_by("raft-no-fsync", "register", "blackout");
    for anomaly in ["forgotten-vote", "two-entries-at-one-index"] {
        assert!(found.contains(&anomaly.to_owned()), "{anomaly} is not among {found:?}");
    }
    assert_eq!(broken_by("raft", "register", "blackout"), Vec::<String>::new());
}
