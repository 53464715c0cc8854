//! Tests that a pass does not rest on final reads that disagree, or on a fault that ended earlier than scheduled.

use netsplit::judge::Overall;
use netsplit::pipeline::Trial;
use netsplit::plan::{Case, Config, schedule};
use netsplit::registry::Registry;
use tempfile::TempDir;

use crate::program::{netsplit, run_expecting_exit};

/// n1 misses the writes of the last two seconds, and each of them has an unknown outcome.
fn isolate_until_the_end(system: &str, workload: &str, seed: u64) -> Trial {
    let config = Config {
        system: system.into(),
        model: Some(netsplit::runtime::system::Level::Eventual.into()),
        workload: workload.into(),
        nemesis: "none".into(),
        nodes: 3,
        clients: 3,
        rate: 20,
        time_limit: std::time::Duration::from_secs(3),
        ..Config::default()
    };
    let mut case = Case::generate(seed, &config, &Registry::builtin()).expect("the config is valid");
    let fault = format!("[[fault]]\nisolate = 'n1'\nkind = 'drop'\nat = '{}ms'\nfor = '2s'", case.length_ms - 2000);
    case.plan.schedule =
        schedule::read(&fault, &case.cluster(), case.main_phase().end).expect("the fault is valid").schedule;
    Trial::run(case).expect("the run needs no program")
}

#[test]
fn replicas_that_are_never_repaired_fail_in_every_seed() {
    for workload in ["retarget", "set"] {
        for seed in 0..10 {
            let unrepaired = isolate_until_the_end("quorum:r=1:w=all:handoff=false:read-repair=off", workload, seed);
            assert_eq!(unrepaired.results.overall, Overall::Invalid, "{workload}, seed {seed}");

            let repaired = isolate_until_the_end("crdt", workload, seed);
            assert_eq!(repaired.results.overall, Overall::Valid, "{workload}, seed {seed}");
        }
    }
}

#[test]
fn the_verdict_says_when_a_longer_fault_ended() {
    let dir = TempDir::new().unwrap();
    let verdict = |faults: &str| {
        let arguments = format!("run crdt --nodes 3 --model durable --workload set --duration 2s --rate 30 {faults}");
        let output = run_expecting_exit(0, netsplit().args(arguments.split(' ')).current_dir(&dir));
        output.stdout.split_whitespace().collect::<Vec<_>>().join(" ")
    };

    let output = verdict("--fault isolate=n1,at=500ms,for=1h --fault crash=n1,at=1s,for=1h");
    assert!(output.contains("but n1 returned and the partition fault ended early, at 2 s"), "{output}");
    let output = verdict("--fault crash=n1,at=1s,for=1s");
    assert!(output.contains("valid") && !output.contains("early"), "{output}");
}
