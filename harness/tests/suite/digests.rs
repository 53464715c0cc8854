//! Checks one short run of every system against a recorded digest. The digests were recorded on another machine with
//! different build flags, so a match shows that a run depends only on its plan.

use std::fmt::Write;
use std::time::Duration;

use netsplit::plan::Config;
use netsplit::registry::{Registry, SYSTEMS};
use netsplit::simulate;
use netsplit_core::capsule::digest;
use netsplit_core::plan::case::Case;
use netsplit_systems::node::monitor::states::{NodeState, StateChange};
use netsplit_systems::system::Offer;

/// The recorded digests. Each line contains a system's name and a prefix of its digest.
const EXPECTED_DIGESTS: &str = include_str!("digests.txt");

/// Changes to a system, a workload, the faults or the clients are expected to change digests. If any other change
/// affects a digest, runs have started to depend on something outside the plan.
#[test]
fn every_system_matches_its_recorded_digest() {
    let registry = Registry::builtin();
    let mut actual_digests = String::new();
    for system in SYSTEMS {
        let workload = registry.first_supported_workload(system).expect("every system serves a workload");
        let config = Config {
            system: system.name.into(),
            workload: workload.name.into(),
            nemesis: "partition,crash,pause".into(),
            time_limit: Duration::from_secs(6),
            ..Config::default()
        };
        let case = Case::generate(7, &config, &registry).expect("the config is valid");
        let recording = simulate::run(&case).expect("embedded Redis needs no setup");
        let has_stored_value = |state: &NodeState| matches!(state.says, StateChange::Holds(_, Some(_)));
        assert!(
            !system.offers.contains(&Offer::Links) || recording.states.iter().any(has_stored_value),
            "{} reports no stored link, so reports cannot explain its failures; call `node.board.record_value`",
            system.name
        );
        writeln!(actual_digests, "{} {}", system.name, &digest::compute(&recording)[..16]).expect("a text takes all");
    }
    let mismatches: Vec<&str> =
        actual_digests.lines().filter(|line| !EXPECTED_DIGESTS.lines().any(|expected| expected == *line)).collect();
    assert!(
        mismatches.is_empty() && actual_digests.lines().count() == EXPECTED_DIGESTS.lines().count(),
        "{} differ: {mismatches:#?}\n\
         If that is intended, increment `SIMULATOR_REVISION`, and copy these lines to digests.txt:\n{actual_digests}",
        mismatches.len()
    );
}
