//! Tests the thresholds, marks and actions that a system's code declares.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit::judge::{Overall, Signature};
use netsplit::nemesis::{CutKind, DiskFaultKind, Fault, Step, Target};
use netsplit::pipeline::Trial;
use netsplit::plan::{Case, Config, Plan};
use netsplit::prelude::*;
use netsplit::registry::Registry;
use netsplit::systems::shortener::redis::REDIS;
use netsplit::{Exploration, action, hooks_of, sometimes, threshold};

use crate::program::{netsplit, run_expecting_exit};

hooks_of!("hooked");

/// A shortener that stops working if `fatal` is small, or after the action `halt`.
static HOOKED: System = System { name: "hooked", start, ..REDIS };

fn start(node: Node) -> NodeFuture {
    let harmless = threshold!(&node, "harmless", usual = 100, small = 1);
    let fatal = threshold!(&node, "fatal", usual = 100, small = 2);
    sometimes!(harmless == 1, "harmless is small");
    sometimes!(harmless == 7, "harmless is seven");

    Box::pin(async move {
        if fatal == 2 {
            return std::future::pending().await;
        }
        tokio::select! {
            biased;
            result = (REDIS.start)(node) => result,
            () = action!("halt") => {
                sometimes!("a node halts");
                std::future::pending().await
            }
        }
    })
}

fn generate(system: &str, nemesis: &str, seed: u64) -> Case {
    let time_limit = Duration::from_secs(1);
    let config = Config { system: system.into(), nemesis: nemesis.into(), nodes: 2, time_limit, ..Config::default() };
    Case::generate(seed, &config, &Registry::builtin().with_system(&HOOKED)).expect("the names are known")
}

fn reached_marks(trial: &Trial) -> Vec<&'static str> {
    let marks = &trial.recording.annotations.marks;
    assert_eq!(marks.len(), 3, "a mark is known although its code never ran");
    marks.iter().filter(|(_, is_reached)| **is_reached).map(|(name, _)| *name).collect()
}

#[test]
fn a_threshold_is_usual_unless_the_plan_or_the_name_changes_it() {
    for (system, nemesis, expected) in [
        ("hooked", "none", &[][..]),
        ("hooked", "harmless=1", &["harmless is small"]),
        ("hooked:harmless=7", "none", &["harmless is seven"]),
        ("hooked:harmless=7", "harmless=1", &["harmless is seven"]),
    ] {
        assert_eq!(reached_marks(&Trial::run(generate(system, nemesis, 0)).unwrap()), expected, "{system} {nemesis}");
    }
}

#[test]
fn seeds_try_every_combination_of_thresholds() {
    let combinations: BTreeSet<String> =
        (0..40).map(|seed| generate("hooked", "thresholds", seed).nemeses_and_thresholds()).collect();
    assert_eq!(Vec::from_iter(combinations), ["fatal=2", "fatal=2,harmless=1", "harmless=1", "none"]);
}

#[test]
fn shrinking_keeps_only_the_thresholds_that_a_failure_needs() {
    let trial = Trial::run(generate("hooked", "fatal=2,harmless=1", 0)).unwrap();
    let signature = Signature::from_results(&trial.case, &trial.results).remove(0);
    let options = netsplit::shrink::Options::default();

    assert_eq!(
        netsplit::shrink::shrink(trial, &signature, &options).unwrap().trial.case.nemeses_and_thresholds(),
        "fatal=2"
    );
}

#[test]
fn a_test_without_named_faults_lowers_thresholds() {
    let dir = tempfile::tempdir().unwrap();
    let fails = |test: Exploration| {
        let test = test.nodes(2).time_limit(Duration::from_secs(1)).seeds(0..4).budget(Duration::ZERO);
        test.out(dir.path()).regressions(dir.path().join("none")).explore().found.is_some()
    };
    assert!(fails(netsplit::test(&HOOKED)));
    assert!(!fails(netsplit::test(&HOOKED).nemesis("partition+crash")));
}

#[test]
fn a_schedule_injects_an_action_only_on_its_targets() {
    let case = generate("hooked", "none", 0);
    let with_action = |name: &str| {
        let fault = Fault::Exec { hosts: vec![Target::Host("n2".into())], command: name.into() };
        let step = Step { id: 0, at_ms: case.start_ms + 500, lasts_ms: 100, mid_sync: false, fault };
        case.with_plan(Plan { schedule: vec![step], ..case.plan.clone() })
    };

    let trial = Trial::run(with_action("halt").unwrap()).unwrap();
    assert_eq!(reached_marks(&trial), ["a node halts"]);
    assert!(trial.results.stuck.iter().map(|stuck| &stuck.node).eq(["n2"]));
    assert!(trial.results.effects[0].is_effective() && !trial.case.has_unclaimed_faults());

    assert!(with_action("hold").unwrap_err().to_string().contains("unknown action `hold`"));
}

#[test]
fn small_chunks_get_the_time_that_they_need_to_converge() {
    let config = Config {
        system: "crdt".into(),
        workload: "set".into(),
        nemesis: "chunk-bytes=512".into(),
        nodes: 2,
        time_limit: Duration::from_secs(8),
        ..Config::default()
    };
    let case = Case::generate(0, &config, &Registry::builtin()).unwrap();
    let fault = Fault::Isolate { kind: CutKind::Drop, hosts: vec![Target::Host("n1".into())] };
    let schedule = vec![Step { id: 0, at_ms: 1000, lasts_ms: 7000, mid_sync: false, fault }];

    let verdict = |quiet_ms| {
        let plan = Plan { schedule: schedule.clone(), quiet_ms, ..case.plan.clone() };
        Trial::run(case.with_plan(plan).unwrap()).unwrap().results.overall
    };
    assert_eq!([verdict(1000), verdict(case.quiet_ms)], [Overall::Invalid, Overall::Valid]);
}

#[test]
fn a_sync_that_outlasts_its_fault_delays_the_final_reads() {
    let case = generate("hooked", "none", 0);
    let fault = Fault::Disk { hosts: vec![Target::Host("redis".into())], trouble: DiskFaultKind::Slow(900) };
    let step = Step { id: 0, at_ms: case.length_ms - 200, lasts_ms: 100, mid_sync: false, fault };

    assert_eq!(Plan { schedule: vec![step], ..case.plan.clone() }.settled_ms(), case.settled_ms() + 800);
}

#[test]
fn an_unreached_mark_is_named_and_fails_only_on_request() {
    let dir = tempfile::tempdir().unwrap();
    let size = "raft --workload register --nemesis none --nodes 3 --duration 1s --seeds 0..2";

    for command in ["run", "campaign"] {
        for (flags, exit_code) in [("", 0), ("--require-coverage", 2)] {
            let arguments = format!("{command} {size} {flags} --out {command}{exit_code}");
            let output =
                run_expecting_exit(exit_code, netsplit().current_dir(dir.path()).args(arguments.split_whitespace()));
            let output = output.stdout + &output.stderr;
            assert!(output.contains("a follower installs a snapshot") && !output.contains("pull"), "{output}");
        }
    }
}
