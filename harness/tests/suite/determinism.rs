//! Tests that runs are deterministic. Two runs of a plan produce identical bytes, whether they run in one process or
//! two, and at any job count.

use std::path::Path;
use std::time::Duration;

use netsplit::judge::Overall;
use netsplit::plan::Config;
use netsplit::{judge, simulate};
use netsplit_core::capsule::{digest, resolve_latest};

use crate::generate_builtin_case;
use crate::program::{netsplit, run_expecting_exit};

fn run_config(system: &str, workload: &str, nemesis: &str) -> Config {
    Config {
        system: system.into(),
        workload: workload.into(),
        nemesis: nemesis.into(),
        time_limit: Duration::from_secs(5),
        ..Config::default()
    }
}

#[test]
fn same_plan_in_one_process_produces_the_same_history_messages_and_digest() {
    for workload in ["register", "claim", "set"] {
        let case = generate_builtin_case(7, &run_config("redis", workload, "partition,crash,power-loss"));
        let first_run = simulate::run(&case).expect("embedded Redis needs no setup");
        let second_run = simulate::run(&case).expect("embedded Redis needs no setup");
        assert!(
            digest::canonical_history(&first_run) == digest::canonical_history(&second_run),
            "{workload}: the histories differ"
        );
        assert!(first_run.record == second_run.record, "{workload}: the records of messages differ");
        assert!(first_run.log == second_run.log, "{workload}: the logs differ");
        assert!(first_run.record.messages.len() > 1000, "{workload}: hardly anything was sent");
        assert_eq!(digest::compute(&first_run), digest::compute(&second_run));
    }
}

#[test]
fn different_seeds_produce_different_digests() {
    let run_digest = |seed| {
        let case = generate_builtin_case(seed, &run_config("redis", "register", "none"));
        digest::compute(&simulate::run(&case).expect("embedded Redis needs no setup"))
    };
    assert_ne!(run_digest(1), run_digest(2));
}

#[test]
fn separate_processes_with_different_job_counts_write_identical_files() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let run_with_jobs = |jobs: &str, out_dir: &Path| {
        let base_args = ["run", "--workload", "register", "--nemesis", "partition+crash"];
        let arguments = [&base_args[..], &["--seeds", "0..4", "--time-limit", "5s", "--jobs", jobs, "--out"]].concat();
        run_expecting_exit(0, netsplit().args(arguments).arg(out_dir));
    };
    let (serial_dir, parallel_dir) = (dir.path().join("one"), dir.path().join("two"));
    run_with_jobs("1", &serial_dir);
    run_with_jobs("2", &parallel_dir);
    for seed in 0..4 {
        let run_name = format!("redis-register-partition-crash-{seed}");
        for file in ["capsule.json", "history.jsonl", "history.csv", "results.json", "log.txt"] {
            let read_file =
                |out_dir: &Path| std::fs::read(out_dir.join(&run_name).join(file)).expect("the file was written");
            assert!(read_file(&serial_dir) == read_file(&parallel_dir), "{run_name}/{file} differs");
        }
    }
}

#[test]
fn a_stale_cache_is_caught_with_evidence_and_its_capsule_replays() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let arguments = ["run", "redis-stale-cache", "--nemesis", "none", "--time-limit", "3s", "--out"];
    let stdout = run_expecting_exit(1, netsplit().args(arguments).arg(dir.path())).stdout;
    assert!(stdout.contains("stale-read") && stdout.contains("replay  netsplit replay"), "{stdout}");
    let capsule_path = resolve_latest(&dir.path().join("latest/capsule.json"));
    let stdout = run_expecting_exit(1, netsplit().arg("replay").arg(&capsule_path)).stdout;
    assert!(stdout.contains("identical to the recorded run"), "{stdout}");
}

#[test]
fn a_run_without_operations_is_vacuous_and_not_a_pass() {
    let mut case = generate_builtin_case(1, &run_config("redis", "register", "none"));
    case.plan.scripts.iter_mut().for_each(Vec::clear);
    case.plan.clear_final_ops();
    let results = judge::check_run(&case, &simulate::run(&case).expect("embedded Redis needs no setup"));
    assert_eq!(results.overall, Overall::Vacuous);
    assert_eq!(results.overall.exit_code(), 2);
}
