//! Tests the default workloads and nemeses of the example systems.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_nemesis::NONE;
use netsplit_nemesis::crash::CRASH;
use netsplit_nemesis::partition::PARTITION;
use netsplit_nemesis::power::BLACKOUT;
use netsplit_runtime::system::{Claim, Level, Offer};
use netsplit_systems::catalog::SYSTEMS;

use super::nemeses::join_tolerated_nemeses;
use super::*;
use crate::plan::case::Case;
use crate::plan::{Config, Setting};

/// Returns the workload and the nemeses that `seed` chooses.
fn choose(system: &System, seed: u64, workload: Option<&str>) -> (String, String) {
    let config =
        Config { system: system.name.into(), workload: workload.unwrap_or_default().into(), ..Config::default() };
    let config =
        config.leaving_to_seed(workload.is_none().then_some(Setting::Workload)).leaving_to_seed([Setting::Nemesis]);
    let chosen = config.for_seed(seed, &Registry::builtin());
    (chosen.workload, chosen.nemesis)
}

#[test]
fn default_faults_stay_within_each_systems_claims_apart_from_the_required_faults() {
    let registry = Registry::builtin();
    for system in SYSTEMS {
        for seed in 0..20 {
            let (workload, nemesis) = choose(system, seed, None);
            let config = Config { system: system.name.into(), workload, nemesis, rate: 1, ..Config::default() };
            let case = Case::generate(seed, &config, &registry);
            let case = case.unwrap_or_else(|error| panic!("{}, seed {seed}: {error}", system.name));

            let allowed: &[&str] =
                if ["tables", "tables-majority"].contains(&system.name) { &["partition"] } else { &[] };
            let unclaimed = case.unclaimed_families();
            assert!(unclaimed.is_empty() || unclaimed == allowed, "{}, seed {seed}: {unclaimed:?}", system.name);
        }
    }
}

#[test]
fn a_design_gets_partitions_and_crashes_whatever_it_claims() {
    let registry = Registry::builtin();
    for name in ["redis-failover:wait=1", "redis-failover:reads=replica", "quorum:r=1:w=1:handoff=false", "tables"] {
        let system = registry.system(name).unwrap();
        assert_eq!(choose(system, 0, None).1, "partition,crash", "{name}");
        assert!(default_campaign_nemeses(&registry, system).contains(&"partition,crash".to_owned()), "{name}");
    }
}

#[test]
fn single_workload_system_sees_all_tolerated_faults_in_forty_seeds() {
    let system = &netsplit_systems::leader::LEADER;
    let choices: Vec<_> = (0..40).map(|seed| choose(system, seed, None).1).collect();
    let count_choices =
        |name: &str| choices.iter().filter(|names| names.split(',').any(|chosen| chosen == name)).count();
    assert!(["mid-message", "late", "fast-restart", "none"].iter().all(|name| count_choices(name) > 0), "{choices:?}");
    assert!(count_choices("depose") >= 4, "{choices:?}");
}

#[test]
fn any_eleven_consecutive_seeds_have_the_common_faults() {
    let registry = Registry::builtin();
    for name in ["redis", "quorum", "crdt", "raft", "two-phase-commit"] {
        let system = registry.system(name).unwrap();
        let nemeses_by_seed: BTreeMap<u64, _> = (0..210)
            .chain(u64::MAX - 11..u64::MAX)
            .map(|seed| (seed, choose(system, seed, None).1))
            .map(|(seed, names)| (seed, registry.parse_nemesis_list(&names).unwrap()))
            .collect();

        for first in (0..200).chain([u64::MAX - 11]) {
            let nemeses = (first..first + 11).flat_map(|seed| &nemeses_by_seed[&seed]);
            let families: BTreeSet<&str> = nemeses.flat_map(|nemesis| nemesis.families).copied().collect();
            let common = ["partition", "crash", "power-loss", "pause"].into();
            assert!(families.is_superset(&common), "{name} from seed {first}: {families:?}");
        }
    }
}

#[test]
fn every_workload_meets_every_main_fault() {
    let registry = Registry::builtin();
    for name in ["redis", "quorum", "crdt", "raft", "two-phase-commit", "tables-force-load"] {
        let system = registry.system(name).unwrap();
        let mut faults_by_workload: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for seed in 0..3000 {
            let (workload, names) = choose(system, seed, None);
            faults_by_workload.entry(workload).or_default().extend(names.split(',').next().map(str::to_owned));
        }

        let faults: BTreeSet<_> = faults_by_workload.values().collect();
        assert_eq!(faults.len(), 1, "{name}: {faults_by_workload:?}");
        assert!(["blackout", "swarm", "none"].iter().all(|fault| faults_by_workload["set"].contains(*fault)), "{name}");
        assert_eq!(faults_by_workload.contains_key("counter"), faults_by_workload.contains_key("counter-retarget"));
    }
}

#[test]
fn only_an_example_system_varies_in_size() {
    static OWN: [System; 1] = [System { about: "a user's own Raft", ..netsplit_systems::raft::RAFT }];
    assert_eq!(example_nodes(&Registry::new(&OWN), "raft", 1), None);
    assert_eq!(example_duration(&Registry::new(&OWN), "raft", 1), None);

    let registry = Registry::builtin();
    assert_eq!(example_nodes(&registry, "raft:reads=lease", 0), Some(5));
    assert_eq!(example_nodes(&registry, "raft:snapshot-entries=5", 1), Some(3));
    for name in ["raft:nodes=5", "quorum:r=2", "quorum:regions=3-2", "redis-failover:wait=1"] {
        assert_eq!(example_nodes(&registry, name, 1), None, "{name}");
    }
}

#[test]
fn crash_tolerant_system_mostly_gets_crash_only_faults() {
    let (registry, system) = (Registry::builtin(), &netsplit_systems::shortener::atomic_commit::THREE_PHASE_COMMIT);
    let crash_families = ["none", "crash", "power-loss", "skew"];
    let is_crash_only = |names: &String| {
        let nemeses = registry.parse_nemesis_list(names).expect("the names are known");
        let mut families = nemeses.iter().flat_map(|nemesis| nemesis.families);
        *names != "swarm" && families.all(|family| crash_families.contains(family))
    };
    let choices: Vec<_> = (0..60).map(|seed| choose(system, seed, Some("append")).1).collect();
    let crash_only_count = choices.iter().filter(|names| is_crash_only(names)).count();
    assert!((30..=40).contains(&crash_only_count), "{crash_only_count} of {choices:?}");
}

#[test]
fn unclaimed_faults_are_filtered_out() {
    const PARTITION_CLAIM: Claim = Claim { level: Level::Linearizable, under: &["none", "partition"], weakened: false };
    let system = System { claims: &[PARTITION_CLAIM], ..netsplit_systems::raft::RAFT };
    assert_eq!(join_tolerated_nemeses(&system, &[], [PARTITION, CRASH].iter()), "partition");
    assert_eq!(join_tolerated_nemeses(&system, &[], [BLACKOUT].iter()), "swarm");
    assert_eq!(join_tolerated_nemeses(&system, &[], [NONE].iter()), "none");
}

#[test]
fn first_seeds_cover_all_workloads_and_overrides_win() {
    let (registry, system) = (Registry::builtin(), &netsplit_systems::shortener::redis::REDIS);
    let choices: Vec<_> = (0..30).map(|seed| choose(system, seed, None)).collect();
    assert_eq!(choices[0], ("register".to_owned(), "partition,crash".to_owned()));
    let workload_count = rotated_workloads(&registry, system).len();
    let first_round: BTreeSet<&str> = choices[..workload_count].iter().map(|(workload, _)| workload.as_str()).collect();
    assert_eq!(first_round.len(), workload_count);
    let is_transactional = |name: &str| registry.workload(name).unwrap().needs.contains(&Offer::Transactions);
    assert!(choices.windows(5).all(|window| window.iter().any(|(workload, _)| is_transactional(workload))));

    let txn_system = &netsplit_systems::shortener::atomic_commit::TWO_PHASE_COMMIT;
    let choices: Vec<_> = (0..16).map(|seed| choose(txn_system, seed, None)).collect();
    assert_eq!(choices.iter().filter(|(workload, _)| is_transactional(workload)).count(), 8);
    let given =
        Config { system: system.name.into(), workload: "set".into(), nemesis: "skew".into(), ..Config::default() };
    let config = given.leaving_to_seed([Setting::Rate]).for_seed(7, &registry);
    let overridden = (config.workload, config.nemesis);
    assert_eq!(overridden, ("set".to_owned(), "skew".to_owned()));
}
