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
        ("quorum:r=0", "valid values: 1 to N, majority or all"),
        ("quorum:r=4", "at most 3"),
        ("redis-failover:wait=3", "at most 2"),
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

/// Returns whether every set of `a` out of `n` replicas intersects every set of `b`.
fn always_intersect(a: u32, b: u32, n: u32) -> bool {
    let sets = |size| (0..1_u32 << n).filter(move |set| set.count_ones() == size);
    sets(a).all(|first| sets(b).all(|second| first & second != 0))
}

#[test]
fn a_quorum_claims_linearizability_only_if_reads_meet_earlier_writes_and_reads() {
    for (n, r, w) in (1..=5).flat_map(|n| (1..=n).flat_map(move |r| (1..=n).map(move |w| (n, r, w)))) {
        for (repair, holders) in [("always", vec![w]), ("mismatch", vec![w, r]), ("off", vec![w, 1])] {
            let name = format!("quorum:r={r}:w={w}:read-repair={repair}");
            let level = Registry::builtin().variant(&name, Some(n as usize)).unwrap().system.claims[0].level;
            let is_atomic = holders.iter().all(|holders| always_intersect(r, *holders, n));
            assert_eq!(level, if is_atomic { Level::Linearizable } else { Level::Eventual }, "{name} on {n} nodes");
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
            let [expected, actual] = [case, spelled_out].map(|case| crate::simulate::run(&case).unwrap());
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
