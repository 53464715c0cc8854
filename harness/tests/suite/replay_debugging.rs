//! Tests the debugging flags of `netsplit replay` on simulated systems.

use std::fs;

use tempfile::TempDir;

use crate::program::{CommandOutput, netsplit, run_expecting_exit};

/// A run that loses a write in a power loss.
const LOST_WRITE: &str = "run redis-everysec --workload set --nemesis power-loss --duration 5s --rate 20 --seed 2";

#[track_caller]
fn run_in(dir: &TempDir, expected_exit_code: i32, arguments: &str) -> CommandOutput {
    run_expecting_exit(expected_exit_code, netsplit().args(arguments.split(' ')).current_dir(dir))
}

fn record_lost_write() -> TempDir {
    let dir = TempDir::new().expect("a temporary directory can be created");
    let output = run_in(&dir, 1, &format!("{LOST_WRITE} --no-shrink")).stdout;
    assert!(output.contains("capsule.json --until violation --out netsplit-debug"), "{output}");
    dir
}

#[test]
fn the_output_directory_is_a_run_directory_and_keeps_unrelated_files() {
    let dir = record_lost_write();
    let read = |name: &str| fs::read(dir.path().join(name)).expect(name);
    fs::create_dir(dir.path().join("debug")).unwrap();
    fs::write(dir.path().join("debug/notes.txt"), "mine").unwrap();
    assert!(run_in(&dir, 1, "replay --out debug").stdout.contains("The same failure still occurs"));
    for name in ["capsule.json", "results.json", "history.jsonl", "history.csv", "log.txt"] {
        assert!(read(&format!("debug/{name}")) == read(&format!("results/runs/latest/{name}")), "{name}");
    }
    for name in ["debug/report.md", "debug/report.html"] {
        assert!(String::from_utf8(read(name)).unwrap().contains("capsule.json --until violation"), "{name}");
    }
    assert!(fs::read_dir(dir.path().join("debug/nodes/redis")).unwrap().count() > 0);
    assert!(run_in(&dir, 64, "replay debug --out debug").stderr.contains("contains the capsule"));

    run_in(&dir, 0, "replay --until 1s --out debug");
    assert!(!dir.path().join("debug/report.md").exists(), "the report of the earlier replay is outdated");
    assert!(read("results/runs/latest/history.jsonl").starts_with(&read("debug/history.jsonl")));

    fs::write(dir.path().join("debug/report.md"), "mine").unwrap();
    assert!(run_in(&dir, 64, "replay --out debug").stderr.contains("report.md exists, and netsplit did not write it"));
    assert!(
        read("debug/notes.txt") == b"mine" && read("debug/report.md") == b"mine" && !read("debug/log.txt").is_empty()
    );
}

#[test]
fn a_manifest_cannot_name_files_outside_its_directory() {
    let dir = record_lost_write();
    fs::create_dir(dir.path().join("debug")).unwrap();
    fs::write(dir.path().join("mine.txt"), "").unwrap();
    fs::write(dir.path().join("debug/.netsplit-replay.json"), r#"["../mine.txt", "..", "", "."]"#).unwrap();
    run_in(&dir, 0, "replay --until 0s --out debug");
    assert!(dir.path().join("mine.txt").exists());
}

#[test]
fn the_times_of_a_lost_write_are_in_causal_order() {
    let notes = run_in(&record_lost_write(), 0, "replay --until violation").stderr;
    let positions = ["is acknowledged", "just before the fault", "the violation on", "stopped at"]
        .map(|text| notes.find(text).unwrap_or_else(|| panic!("`{text}` is not in:\n{notes}")));
    assert!(positions.is_sorted(), "{notes}");
}

#[test]
fn flags_that_do_not_apply_are_usage_errors() {
    let dir = record_lost_write();
    for (flags, expected) in [
        ("--until 1s --exec n1", "--exec applies only to real programs"),
        ("--env A=1", "apply only to real programs"),
        ("--config netsplit.toml", "apply only to real programs"),
        ("--env A", "expected NAME=VALUE"),
        ("--until soon", "or a time such as 9.6s"),
        ("--until 1h", "is after the end of the run"),
        ("--exec n1", "--until"),
        ("--until 1s --keep kept.json", "--keep"),
    ] {
        let error = run_in(&dir, 64, &format!("replay {flags}")).stderr;
        assert!(error.contains(expected), "{flags}: {error}");
    }
    run_in(&dir, 0, "run redis --workload set --nemesis none --duration 1s");
    assert!(run_in(&dir, 64, "replay --until violation").stderr.contains("there is no violation to stop at"));
}
