//! Tests for Maelstrom nodes. `node.py` and `node.rs` implement a correct and a buggy node for each workload.

mod beginners;
mod equal;
mod errors;
mod quirks;
mod tutorial;

use std::process::Command;
use std::sync::LazyLock;
use std::time::Duration;

use netsplit_nemesis::{Fault, Step};
use netsplit_processes::Engine;
use tempfile::TempDir;

use crate::{PYTHON, require_program};
use netsplit_core::judge::Overall;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Config, Plan};
use netsplit_core::registry::Registry;
use netsplit_programs::maelstrom::Maelstrom;
use netsplit_programs::maelstrom::options::WorkloadKind;

const PYTHON_NODE_PATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/extended/maelstrom/node.py");

/// Runs `command` on three nodes for ten seconds, with partitions.
fn run_trial(options: Maelstrom, command: &[&str], seed: u64) -> Trial {
    let command: Vec<String> = command.iter().map(|&word| word.to_owned()).collect();
    let cluster = options.into_cluster(&command, 3);
    cluster.allow();
    let registry = Registry::builtin().with_cluster(&cluster);
    let time_limit = Duration::from_secs(10);
    let defaults = Config::for_first_system(&registry).expect("the cluster has a workload");
    let config = Config { nemesis: "partition".into(), clients: 6, rate: 30, time_limit, ..defaults };
    Trial::run(Case::generate(seed, &config, &registry).expect("the config is valid")).expect("the engine is available")
}

fn run_python_node(workload: &str, is_buggy: bool, seed: u64) -> Trial {
    run_program(&[PYTHON, PYTHON_NODE_PATH], workload, is_buggy, seed)
}

fn run_program(program: &[&str], workload: &str, is_buggy: bool, seed: u64) -> Trial {
    let kind: WorkloadKind = clap::ValueEnum::from_str(workload, false).expect("the workload exists");
    let buggy_arg = if is_buggy { &["wrong"][..] } else { &[] };
    run_trial(Maelstrom::new(kind), &[program, &[workload], buggy_arg].concat(), seed)
}

/// The temporary directory and the path of the compiled `node.rs` executable.
static RUST_NODE: LazyLock<(TempDir, String)> = LazyLock::new(|| {
    let dir = tempfile::tempdir().unwrap();
    let program = dir.path().join("node").display().to_string();
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/extended/maelstrom/node.rs");
    let mut compiler = Command::new(std::env::var_os("RUSTC").unwrap_or_else(|| "rustc".into()));
    compiler.args(["--edition", "2024", "-O", "-o", &program, source]);
    assert!(Engine::between_runs(|| compiler.spawn()).unwrap().wait().unwrap().success());
    (dir, program)
});

/// Asserts that the correct nodes of `workload` pass and that `checker_name` catches the buggy nodes, in both
/// languages.
fn assert_detects_only_the_buggy_node(workload: &str, checker_name: &str) {
    require_program(PYTHON);
    for program in [&[PYTHON, PYTHON_NODE_PATH][..], &[&RUST_NODE.1]] {
        for seed in 0..2 {
            let correct_run = run_program(program, workload, false, seed);
            assert_eq!(
                correct_run.results.overall,
                Overall::Valid,
                "{:?}\n{}",
                correct_run.results,
                correct_run.recording.log
            );
            assert!(correct_run.results.stats.overall.ok > 200, "{:?}", correct_run.results.stats.overall);
        }
        let buggy_signatures = |seed| run_program(program, workload, true, seed).signatures();
        let finds_bug = |seed| buggy_signatures(seed).iter().any(|signature| signature.checker == checker_name);
        assert!((0..3).any(finds_bug), "three runs of the buggy node found no bug: {program:?}");
    }
}

#[test]
fn messages_queued_on_a_throttled_link_arrive_after_healing() {
    require_program(PYTHON);
    let case = run_python_node("echo", false, 0).case;
    let fault = Fault::Throttle { hosts: vec![case.nodes[0].clone().into()], bytes_per_s: 10 };
    let schedule = vec![Step { id: 0, at_ms: case.start_ms + 1000, lasts_ms: 2000, mid_sync: false, fault }];
    let trial = Trial::run(case.with_plan(Plan { schedule, ..case.plan.clone() }).unwrap()).unwrap();
    assert!(trial.results.effects[0].is_effective(), "no message was queued");
    // At ten bytes per second, a request can meet its timeout only if the queue drains when the link heals.
    assert_eq!(trial.results.stats.overall.info, 0);
}

#[test]
fn detects_a_wrong_echo() {
    assert_detects_only_the_buggy_node("echo", "protocol");
}

#[test]
fn detects_duplicate_ids() {
    assert_detects_only_the_buggy_node("unique-ids", "unique");
}

#[test]
fn broadcast_without_retries_loses_messages() {
    assert_detects_only_the_buggy_node("broadcast", "set-full");
}

#[test]
fn set_without_retries_loses_elements() {
    assert_detects_only_the_buggy_node("g-set", "set-full");
}

#[test]
fn g_counter_without_retries_loses_increments() {
    assert_detects_only_the_buggy_node("g-counter", "pn-counter");
}

#[test]
fn pn_counter_without_retries_loses_updates() {
    assert_detects_only_the_buggy_node("pn-counter", "pn-counter");
}

#[test]
fn store_with_stale_reads_is_not_linearizable() {
    assert_detects_only_the_buggy_node("lin-kv", "linearizable");
}

#[test]
fn non_atomic_appends_are_not_serializable() {
    assert_detects_only_the_buggy_node("txn-list-append", "list-append");
}

#[test]
fn non_atomic_writes_are_not_serializable() {
    assert_detects_only_the_buggy_node("txn-rw-register", "rw-register");
}

#[test]
fn non_atomic_log_append_reuses_an_offset() {
    assert_detects_only_the_buggy_node("kafka", "kafka");
}
