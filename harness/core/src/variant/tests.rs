//! Tests for system names with parameters.

use std::time::Duration;

use netsplit_runtime::catalog::Catalog;
use netsplit_runtime::system::Level;

use crate::capsule::run_dir_name;
use crate::judge::Overall;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::plan::{BadConfig, Config};
use crate::registry::Registry;

fn config(system: &str, nodes: usize, nemesis: &str) -> Config {
    Config {
        system: system.into(),
        workload: "retarget".into(),
        nemesis: nemesis.into(),
        nodes,
        time_limit: Duration::from_secs(30),
        rate: 10,
        ..Config::default()
    }
}

fn generate(system: &str, nodes: usize, nemesis: &str) -> Result<Case, BadConfig> {
    Case::generate(1, &config(system, nodes, nemesis), &Registry::builtin())
}

#[test]
fn equal_values_give_one_name_that_is_safe_as_a_directory() {
    let case = generate("quorum:timeout=1.5s:sloppy=on:w=02:r=all:nodes=3", 5, "none").unwrap();
    assert_eq!(case.plan.system, "quorum:r=all:w=2:sloppy=true:nodes=3:timeout=1500ms");
    assert_eq!((case.nodes.len(), case.deadline_ms), (3, 1500));
    assert!(!run_dir_name(&case).contains(['<', '>', ':', '"', '/', '\\', '|', '?', '*']));
}

#[test]
fn a_mistake_names_the_parameter_and_the_fix() {
    for (system, expected) in [
        ("quorum:read-repare=off", "did you mean `read-repair`"),
        ("quorum:r=0", "valid values: 1 to N, majority, all, local or each"),
        ("quorum:regions=2-2", "add up to 4, but the number of nodes is 3"),
        ("quorum:regions=3-0", "sizes that add up to N"),
        ("quorum:regions=east", "sizes that add up to N"),
        ("quorum:r=4", "at most 3"),
        ("redis-failover:wait=3", "at most 2"),
        ("redis-failover:min-replicas-to-write=1:replication=batch", "remove `replication=batch`"),
        ("quorum:r=1:r=2", "given twice"),
        ("quorum:r", "write `r=VALUE`"),
        ("quorum:", "unknown parameter"),
        ("quorum:sloppy=true:handoff=false", "remove `handoff=false`"),
        ("crdt:gossip=5", "10ms to 60s"),
        ("crdt:gossip=10500us", "10ms to 60s"),
        ("redis:region=../x", "the name of a region"),
        ("quorum-weak:r=2", "preset for `quorum:r=1:w=1:handoff=false`"),
        ("quorom:r=1", "did you mean `quorum`"),
    ] {
        let error = generate(system, 3, "none").unwrap_err().to_string();
        assert!(error.contains(expected), "{system}: {error}");
    }
    assert!(generate("quorum:r=3", 3, "none").is_ok() && generate("redis-failover:wait=2", 3, "none").is_ok());
}

#[test]
fn regions_fit_any_cluster_of_their_total_size() {
    assert_eq!(generate("quorum:regions=02-1:r=local", 3, "none").unwrap().plan.system, "quorum:r=local:regions=2-1");
    assert!(generate("quorum:r=7:regions=4-3", 7, "none").is_ok());
}

/// Returns every way to divide `n` nodes into consecutive regions. A set of nodes is a bit mask.
fn divisions(n: u32) -> Vec<Vec<u32>> {
    if n == 0 {
        return vec![Vec::new()];
    }
    let with_last_region =
        |rest: u32| divisions(rest).into_iter().map(move |regions| [regions, vec![(1 << n) - (1 << rest)]].concat());
    (0..n).flat_map(with_last_region).collect()
}

/// Returns every set of nodes that satisfies a value of `r` or `w` for some coordinator.
fn quorums(rule: &str, regions: &[u32]) -> Vec<u32> {
    let is_quorum = |set: &u32| {
        let has_majority = |region: &u32| 2 * (set & region).count_ones() > region.count_ones();
        match rule {
            "local" => regions.iter().any(has_majority),
            "each" => regions.iter().all(has_majority),
            count => set.count_ones() >= count.parse().unwrap(),
        }
    };
    (0..=regions.iter().sum()).filter(is_quorum).collect()
}

#[test]
fn a_quorum_claims_linearizability_only_if_reads_meet_earlier_writes_and_reads() {
    let registry = Registry::builtin();
    for (n, regions) in (1..=6).flat_map(|n| divisions(n).into_iter().map(move |regions| (n, regions))) {
        let sizes = regions.iter().map(|region| region.count_ones().to_string()).collect::<Vec<_>>().join("-");
        let rules: Vec<String> =
            (1..=n).map(|count| count.to_string()).chain(["local".into(), "each".into()]).collect();
        for (r, w) in rules.iter().flat_map(|r| rules.iter().map(move |w| (r.as_str(), w.as_str()))) {
            let read_quorums = quorums(r, &regions);
            let reads_meet = |rule: &&str| {
                quorums(rule, &regions).iter().all(|holders| read_quorums.iter().all(|read| read & holders != 0))
            };
            for (repair, holders) in [("always", vec![w]), ("mismatch", vec![w, r]), ("off", vec![w, "1"])] {
                let name = format!("quorum:r={r}:w={w}:read-repair={repair}:regions={sizes}");
                let level = registry.variant(&name, Some(n as usize)).unwrap().system.claims[0].level;
                let is_atomic = holders.iter().all(reads_meet);
                assert_eq!(level, if is_atomic { Level::Linearizable } else { Level::Eventual }, "{name}");
            }
        }
    }
}

#[test]
fn a_preset_runs_exactly_like_its_parameters() {
    for design in Catalog::linked().designs {
        for (preset, parameters) in design.presets {
            let short_run = Config { time_limit: Duration::from_secs(8), ..config(preset, 5, "partition") };
            let case = Case::generate(1, &short_run, &Registry::builtin()).unwrap();
            let spelled_out = case.on_variant(&format!("{}{parameters}", design.system)).unwrap();
            let [expected, actual] = [&case, &spelled_out].map(|case| crate::simulate::run(case).unwrap());
            assert!(expected.history == actual.history && expected.record == actual.record, "{preset}");
        }
    }
}

#[test]
fn a_weak_or_slow_variant_keeps_its_own_guarantee() {
    for system in ["quorum:r=1:w=1", "crdt:gossip=5s", "redis-cache:ttl=5s", "raft:election-timeout=4s:reads=local"] {
        let trial = Trial::run(generate(system, 3, "partition").unwrap()).unwrap();
        assert!(!trial.case.has_unclaimed_faults(), "{system}");
        assert_eq!(trial.results.overall, Overall::Valid, "{system}: {:?}", trial.signatures());
    }
}

#[test]
fn a_run_is_long_enough_for_a_slow_failover() {
    for (system, failover_ms) in
        [("redis-failover:down-after=60s", 60_000), ("redis-failover:min-replicas-to-write=1", 10_000)]
    {
        assert!(generate(system, 3, "partition").unwrap().quiet_ms > failover_ms, "{system}");
    }
}
