//! Tests that a design's parameters change its runs, and that the checkers confirm the guarantees that follow from them.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit::judge::Overall;
use netsplit::plan::Config;
use netsplit::registry::Registry;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::Setting;
use netsplit_core::plan::case::Case;
use netsplit_systems::system::Level;
use netsplit_systems::system::parameters::{Domain, Parameter, Value};

fn run(system: &str, nemesis: &str) -> Trial {
    let config = Config {
        system: system.into(),
        workload: "retarget".into(),
        nemesis: nemesis.into(),
        time_limit: Duration::from_secs(10),
        ..Config::default()
    };
    let case = Case::generate(1, &config, &Registry::builtin()).expect("the names are known");
    Trial::run(case).expect("the system needs no engine")
}

#[test]
fn a_variant_keeps_the_guarantee_that_follows_from_its_parameters() {
    for (system, nemesis, level) in [
        ("quorum:r=each:w=local:regions=3-2", "partition,crash", Level::Linearizable),
        ("quorum:r=local:w=each:read-repair=always:regions=3-2", "partition,crash", Level::Linearizable),
        ("quorum:r=local:w=each:regions=3-2", "partition,crash", Level::Eventual),
        ("quorum:r=local:w=local:regions=2-2-1", "partition,crash", Level::Eventual),
        ("raft:reads=lease", "partition,pause,crash", Level::Linearizable),
        ("redis:fsync=no", "partition,crash", Level::Linearizable),
        ("redis-cache:fsync=no", "partition,crash", Level::Timeline),
        ("redis-failover:fsync=no", "none", Level::Linearizable),
        ("redis-failover:reads=replica", "none", Level::Timeline),
        ("redis-failover:wait=2:min-replicas-to-write=all:min-replicas-max-lag=1s", "none", Level::Linearizable),
    ] {
        let trial = run(system, nemesis);
        assert!(!trial.case.has_unclaimed_faults(), "{system}");
        assert_eq!(trial.case.applicable_claim().level, level, "{system}");
        assert_eq!(trial.results.overall, Overall::Valid, "{system}: {:?}", trial.signatures());
    }
}

#[test]
fn a_lease_tolerates_every_standard_fault_except_clock_skew() {
    let registry = Registry::builtin();
    let lease = registry.system("raft:reads=lease").unwrap();
    let standard_faults = netsplit_runtime::system::BASELINE_FAULTS.iter().copied();
    let unclaimed: Vec<&str> = standard_faults.filter(|family| lease.claim_under(&[family]).is_none()).collect();
    assert_eq!(unclaimed, ["skew"]);
}

/// Returns each word of a parameter, or the extremes of its range.
fn values(parameter: &Parameter) -> Vec<String> {
    let words: &[&str] = match parameter.domain {
        Domain::Choice(words) => words,
        Domain::Switch => &["true", "false"],
        Domain::Quorum => &["1", "majority", "all", "local", "each"],
        Domain::OtherReplicas => &["0", "majority", "all"],
        Domain::Duration(min, max) => return [min, max].map(|time| Value::Duration(time).to_string()).into(),
        Domain::Region if parameter.name == "regions" => &["3-1", "1-3"],
        // `region` places a node in a study, and a run has no named regions.
        Domain::Region => &[],
        Domain::Nodes | Domain::Number(..) => panic!("no values for `{}`", parameter.name),
    };
    words.iter().map(|word| (*word).to_owned()).collect()
}

/// Returns the other parameters without which `parameter` has nothing to decide.
fn prerequisites(parameter: &Parameter) -> &'static str {
    match parameter.name {
        "r" | "w" => ":regions=3-1",
        "regions" => ":r=local",
        "read-repair" => ":r=2:w=3",
        "min-replicas-max-lag" => ":min-replicas-to-write=all",
        _ => "",
    }
}

/// Returns the history of a small run with the default workload and faults of `design`.
fn default_history(design: &str, parameters: &str, seed: u64) -> String {
    let registry = Registry::builtin();
    let defaults = Config { system: design.into(), ..Config::default() };
    let Config { workload, nemesis, .. } =
        defaults.leaving_to_seed([Setting::Workload, Setting::Nemesis]).for_seed(seed, &registry);
    let config = Config {
        system: format!("{design}{parameters}"),
        workload,
        nemesis,
        nodes: 4,
        time_limit: Duration::from_secs(6),
        rate: 20,
        ..Config::default()
    };
    let mut case = Case::generate(seed, &config, &registry).expect("the values are valid");

    // Some parameters lengthen the wait before the final reads, which would change any history.
    case.plan.quiet_ms = 1000;
    format!("{:?}", netsplit::simulate::run(&case).expect("the system needs no engine").history)
}

#[test]
fn any_two_values_of_a_parameter_differ_in_some_default_run() {
    let registry = Registry::builtin();
    let designs: Vec<_> = registry.systems().iter().filter_map(|system| registry.design(system.name)).collect();
    assert!(!designs.is_empty());

    let mut alike = Vec::new();
    for design in designs {
        for parameter in design.parameters {
            let assign = |value| format!("{}:{}={value}", prerequisites(parameter), parameter.name);
            let mut groups: Vec<Vec<String>> = vec![values(parameter).into_iter().map(assign).collect()];

            for seed in 0..12 {
                let mut by_history: BTreeMap<_, Vec<String>> = BTreeMap::new();
                for (index, group) in groups.into_iter().enumerate() {
                    for parameters in group {
                        let history = default_history(design.system, &parameters, seed);
                        by_history.entry((index, history)).or_default().push(parameters);
                    }
                }
                groups = by_history.into_values().filter(|group| group.len() > 1).collect();
            }
            alike.extend(groups.into_iter().map(|group| (design.system, group)));
        }
    }
    assert!(alike.is_empty(), "{alike:?}");
}
