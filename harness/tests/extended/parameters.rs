//! Tests that the checkers confirm the guarantees that follow from a design's parameters.

use std::time::Duration;

use netsplit::judge::Overall;
use netsplit::plan::Config;
use netsplit::plan::case::Case;
use netsplit::registry::Registry;
use netsplit_core::pipeline::Trial;
use netsplit_systems::system::Level;
use netsplit_workloads::retarget::WITHOUT_CLICK;

fn run(system: &str, nemesis: &str) -> Trial {
    let config = Config {
        system: system.into(),
        workload: "retarget".into(),
        nemesis: nemesis.into(),
        time_limit: Duration::from_secs(10),
        ..Config::default()
    };
    let mut case = Case::generate(1, &config, &Registry::builtin()).expect("the names are known");
    // A read that counts a click is a write for Raft, so it would not use the lease.
    for read in case.plan.scripts.iter_mut().flatten().filter(|planned| planned.op.f == "read") {
        read.op.args = vec![WITHOUT_CLICK.into()];
    }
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
    let standard_faults = registry.system("raft").unwrap().claims[0].under.iter().copied();
    let unclaimed: Vec<&str> = standard_faults.filter(|family| lease.claim_under(&[family]).is_none()).collect();
    assert_eq!(unclaimed, ["skew"]);
}
