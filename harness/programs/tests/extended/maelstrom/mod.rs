//! Claims about nodes that speak the protocol: `node.py` and `node.rs` are a right one and a wrong one for each workload.

mod beginners;
mod equal;
mod errors;
mod tutorial;

use std::process::Command;
use std::sync::LazyLock;
use std::time::Duration;

use netsplit_nemesis::{Fault, Step};
use netsplit_processes::Engine;
use tempfile::TempDir;

use crate::{PYTHON, require};
use netsplit_core::judge::Overall;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Config, Plan};
use netsplit_core::registry::Registry;
use netsplit_programs::maelstrom::Maelstrom;
use netsplit_programs::maelstrom::options::Kind;

const NODE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/extended/maelstrom/node.py");

/// A run of ten seconds with cuts, of three nodes that run this command.
fn run(options: Maelstrom, command: &[&str], seed: u64) -> Trial {
    let command: Vec<String> = command.iter().map(|&word| word.to_owned()).collect();
    let cluster = options.cluster(&command, 3);
    cluster.allow();
    let registry = Registry::builtin().with_cluster(&cluster);
    let time_limit = Duration::from_secs(10);
    let usual = Config::first_of(&registry).expect("the cluster has a workload");
    let config = Config { nemesis: "partition".into(), clients: 6, rate: 30, time_limit, ..usual };
    Trial::of(Case::draw(seed, &config, &registry).expect("the config is valid")).expect("the engine is available")
}

fn of_node(workload: &str, is_wrong: bool, seed: u64) -> Trial {
    of_program(&[PYTHON, NODE], workload, is_wrong, seed)
}

fn of_program(program: &[&str], workload: &str, is_wrong: bool, seed: u64) -> Trial {
    let kind: Kind = clap::ValueEnum::from_str(workload, false).expect("the workload exists");
    let wrong = if is_wrong { &["wrong"][..] } else { &[] };
    run(Maelstrom::new(kind), &[program, &[workload], wrong].concat(), seed)
}

/// The nodes of `node.rs`, compiled.
static COMPILED: LazyLock<(TempDir, String)> = LazyLock::new(|| {
    let folder = tempfile::tempdir().unwrap();
    let program = folder.path().join("node").display().to_string();
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/extended/maelstrom/node.rs");
    let mut compiler = Command::new(std::env::var_os("RUSTC").unwrap_or_else(|| "rustc".into()));
    compiler.args(["--edition", "2024", "-O", "-o", &program, source]);
    assert!(Engine::between_runs(|| compiler.spawn()).unwrap().wait().unwrap().success());
    (folder, program)
});

/// The right nodes of a workload hold, and the wrong ones are found by this checker, in both languages.
fn check(workload: &str, checker: &str) {
    require(PYTHON);
    for program in [&[PYTHON, NODE][..], &[&COMPILED.1]] {
        for seed in 0..2 {
            let right = of_program(program, workload, false, seed);
            assert_eq!(right.results.overall, Overall::Valid, "{:?}\n{}", right.results, right.recording.log);
            assert!(right.results.stats.overall.ok > 200, "{:?}", right.results.stats.overall);
        }
        let wrong = |seed| of_program(program, workload, true, seed).signatures();
        let is_found = |seed| wrong(seed).iter().any(|found| found.checker == checker);
        assert!((0..3).any(is_found), "three runs of the buggy node found no bug: {program:?}");
    }
}

#[test]
fn what_queues_on_a_narrow_link_arrives_when_that_is_healed() {
    require(PYTHON);
    let case = of_node("echo", false, 0).case;
    let fault = Fault::Throttle { hosts: vec![case.nodes[0].clone().into()], bytes_per_s: 10 };
    let schedule = vec![Step { id: 0, at_ms: case.start_ms + 1000, lasts_ms: 2000, mid_sync: false, fault }];
    let trial = Trial::of(case.with(Plan { schedule, ..case.plan.clone() }).unwrap()).unwrap();
    assert!(trial.results.effects[0].is_effective(), "no message was queued");
    // At ten bytes a second no request would arrive within its deadline.
    assert_eq!(trial.results.stats.overall.info, 0);
}

#[test]
fn an_echo_of_something_else_is_found() {
    check("echo", "protocol");
}

#[test]
fn identifiers_that_two_nodes_give_are_found() {
    check("unique-ids", "unique");
}

#[test]
fn a_broadcast_that_is_sent_once_gets_lost() {
    check("broadcast", "set-full");
}

#[test]
fn a_set_whose_elements_are_sent_once_loses_some() {
    check("g-set", "set-full");
}

#[test]
fn a_counter_whose_amounts_are_sent_once_is_too_low() {
    check("g-counter", "pn-counter");
}

#[test]
fn a_counter_that_shrinks_is_wrong_in_the_same_way() {
    check("pn-counter", "pn-counter");
}

#[test]
fn a_store_that_shows_old_states_is_not_linearizable() {
    check("lin-kv", "linearizable");
}

#[test]
fn appends_in_two_steps_are_not_serializable() {
    check("txn-list-append", "list-append");
}

#[test]
fn writes_in_two_steps_are_not_serializable() {
    check("txn-rw-register", "rw-register");
}

#[test]
fn a_log_that_grows_in_two_steps_holds_two_messages_in_one_place() {
    check("kafka", "kafka");
}
