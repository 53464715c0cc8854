//! Checks one short run of every system against a recorded digest. The digests were recorded on another machine with
//! different build flags, so a match shows that a run depends only on its plan.

use std::fmt::Write;
use std::time::Duration;

use netsplit::plan::{Config, Plan};
use netsplit::registry::{Registry, SYSTEMS};
use netsplit::simulate;
use netsplit_core::capsule::digest;
use netsplit_core::plan::case::Case;
use netsplit_systems::node::monitor::states::{NodeState, StateChange};
use netsplit_systems::system::{Offer, System};
use netsplit_workloads::{Workload, register, retarget};

/// The plans of format 9 had no lasting links.
static OLD_WORKLOADS: [Workload; 2] = [
    Workload { generate: register::generate, ..register::REGISTER },
    Workload { generate: retarget::generate, ..retarget::RETARGET },
];

/// The recorded digests. Each line contains a system's name and a prefix of its digest.
const EXPECTED_DIGESTS: &str = include_str!("digests.txt");

/// The digests of the same plans in format 9, whose hosts use turmoil's TCP.
const FORMAT_9_DIGESTS: &str = include_str!("digests_format_9.txt");

/// Changes to a system, a workload, the faults or the clients are expected to change digests. If any other change
/// affects a digest, runs have started to depend on something outside the plan.
#[test]
fn every_system_matches_its_recorded_digest() {
    assert_digests(None, SYSTEMS, EXPECTED_DIGESTS);
}

#[test]
fn plans_of_format_9_keep_their_digests() {
    let registry = Registry::builtin();
    let names = FORMAT_9_DIGESTS.lines().filter_map(|line| line.split(' ').next());
    let systems = names.map(|name| registry.system(name).expect("a released system still exists"));
    assert_digests(Some(9), systems, FORMAT_9_DIGESTS);
}

fn assert_digests(format: Option<u32>, systems: impl IntoIterator<Item = &'static System>, expected_digests: &str) {
    let registry = Registry::builtin();
    let mut actual_digests = String::new();
    for system in systems {
        let workload = registry.first_supported_workload(system).expect("every system serves a workload");
        let config = Config {
            system: system.name.into(),
            workload: workload.name.into(),
            nemesis: "partition,crash,pause".into(),
            time_limit: Duration::from_secs(6),
            ..Config::default()
        };
        let old_workload = OLD_WORKLOADS.iter().find(|old| format.is_some() && old.name == workload.name);
        let registry = registry.clone().with_only_workload(old_workload.unwrap_or(workload));
        let case = Case::generate(7, &config, &registry).expect("the config is valid");
        let case = case
            .with_plan(Plan { format: format.unwrap_or(case.format), ..case.plan.clone() })
            .expect("the plan is valid");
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
        actual_digests.lines().filter(|line| !expected_digests.lines().any(|expected| expected == *line)).collect();
    assert!(
        mismatches.is_empty() && actual_digests.lines().count() == expected_digests.lines().count(),
        "{} differ: {mismatches:#?}\n{actual_digests}",
        mismatches.len()
    );
}
