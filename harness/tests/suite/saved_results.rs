//! Tests that a command keeps the results that it does not regenerate, and accepts its own files in any form.

use std::fs;
use std::path::Path;

use tempfile::TempDir;

use crate::program::{netsplit, run_expecting_exit};

const FAILING: &str = "redis-stale-cache --workload register --nemesis none --nodes 2 --duration 1s --rate 40";

#[track_caller]
fn run_in(dir: &TempDir, exit_code: i32, arguments: &str) {
    run_expecting_exit(exit_code, netsplit().args(arguments.split(' ')).current_dir(dir));
}

#[track_caller]
fn read(dir: &TempDir, name: &str) -> String {
    fs::read_to_string(dir.path().join(name)).expect(name)
}

/// Copies a directory as a CI artifact does, which follows links and omits hidden files.
fn restore(from: &Path, to: &Path) {
    fs::create_dir(to).expect("the directory is new");
    for entry in fs::read_dir(from).expect("the directory exists").flatten() {
        if entry.path().is_dir() {
            restore(&entry.path(), &to.join(entry.file_name()));
        } else if !entry.file_name().to_string_lossy().starts_with('.') {
            fs::copy(entry.path(), to.join(entry.file_name())).expect("the file is readable");
        }
    }
}

#[test]
fn a_passing_run_with_other_options_keeps_the_failing_run() {
    let dir = TempDir::new().unwrap();
    let run = "run crdt --workload retarget --nemesis none --nodes 2 --duration 1s --no-shrink -o o";
    run_in(&dir, 1, &format!("{run} --model linearizable"));
    let capsule = read(&dir, "o/crdt-retarget-none-0/capsule.json");

    run_in(&dir, 0, run);
    run_in(&dir, 0, run);
    assert_eq!(read(&dir, "o/crdt-retarget-none-0-earlier-1/capsule.json"), capsule);
    assert!(read(&dir, "o/crdt-retarget-none-0-earlier-1/report.md").contains("none-0-earlier-1"));
    assert!(!dir.path().join("o/crdt-retarget-none-0-earlier-2").exists());
}

#[test]
fn a_range_keeps_the_table_of_failures_that_it_does_not_repeat() {
    let dir = TempDir::new().unwrap();
    for _ in 0..2 {
        run_in(&dir, 1, &format!("run {FAILING} --seeds 0..2 --no-shrink -o o"));
    }
    let table = read(&dir, "o/runs.csv");

    for seeds in ["0..2", "2..4"] {
        run_in(&dir, 0, &format!("run ping-pong --nemesis none --nodes 2 --duration 1s --seeds {seeds} -o o"));
    }
    assert_eq!(read(&dir, "o/earlier/range-1/runs.csv"), table);
    assert!(!dir.path().join("o/earlier/range-2").exists());
}

#[test]
fn a_comparison_keeps_the_tables_of_other_systems() {
    let dir = TempDir::new().unwrap();
    let flags = "--nemeses none --nodes 1 --duration 1s --seeds 0..1 -o o";
    for _ in 0..2 {
        run_in(&dir, 0, &format!("compare crdt {flags}"));
    }
    let table = read(&dir, "o/compare.csv");

    run_in(&dir, 0, &format!("compare ping-pong {flags}"));
    assert_eq!(read(&dir, "o/earlier/comparison-1/compare.csv"), table);
    assert!(!dir.path().join("o/earlier/comparison-2").exists());
}

#[test]
fn a_replay_names_its_run_and_finds_the_latest_run_of_a_directory() {
    let dir = TempDir::new().unwrap();
    run_in(&dir, 0, "run ping-pong --nemesis none --nodes 2 --duration 1s");
    run_in(&dir, 1, &format!("run {FAILING} --no-shrink -o o"));

    let replay = run_expecting_exit(0, netsplit().arg("replay").current_dir(&dir));
    assert!(replay.stdout.starts_with("run      ping-pong · "), "{}", replay.stdout);
    run_in(&dir, 1, "replay o");
    run_in(&dir, 1, "explain o");
}

#[test]
fn a_run_accepts_a_restored_artifact_but_keeps_notes_in_its_copy_of_latest() {
    let dir = TempDir::new().unwrap();
    let run = format!("run {FAILING} --seeds 0..2 --no-shrink -o");
    run_in(&dir, 1, &format!("{run} a"));
    restore(&dir.path().join("a"), &dir.path().join("b"));
    run_in(&dir, 1, &format!("{run} b"));

    restore(&dir.path().join("a/redis-stale-cache-register-none-0"), &dir.path().join("latest"));
    fs::write(dir.path().join("latest/notes.md"), "mine").unwrap();
    run_in(&dir, 64, &format!("{run} ."));
    assert_eq!(read(&dir, "latest/notes.md"), "mine");
}

#[test]
fn a_campaign_resumes_after_a_finding_was_shrunk_and_after_a_restore() {
    let dir = TempDir::new().unwrap();
    let campaign = format!("campaign {FAILING} --seed 0 --canary-runs 1 --candidates 0 --resume -o");
    run_in(&dir, 1, &format!("{campaign} a"));
    let finding = fs::read_dir(dir.path().join("a/findings")).unwrap().next().unwrap().unwrap().file_name();
    run_in(&dir, 1, &format!("shrink a/findings/{}", finding.display()));

    restore(&dir.path().join("a"), &dir.path().join("b"));
    run_in(&dir, 1, &format!("{campaign} a"));
    run_in(&dir, 1, &format!("{campaign} b"));
}

#[test]
fn a_run_keeps_the_page_and_the_table_of_a_campaign() {
    let dir = TempDir::new().unwrap();
    run_in(&dir, 1, &format!("campaign {FAILING} --seed 0 --canary-runs 1 --candidates 0 -o o"));
    let read_files = || ["o/index.html", "o/runs.csv"].map(|name| read(&dir, name));
    let files = read_files();

    run_in(&dir, 0, "run ping-pong --nemesis none --nodes 2 --duration 1s --seeds 0..2 -o o");
    assert_eq!(read_files(), files);
}

#[test]
fn a_partial_matrix_keeps_the_results_of_other_systems() {
    let dir = TempDir::new().unwrap();
    let flags = "--nemeses none --nodes 2 --seeds 2..3 --quick -o o";
    run_in(&dir, 0, &format!("matrix redis-stale-cache {flags}"));
    let table = read(&dir, "o/matrix.csv");
    let report = read(&dir, "o/gallery/redis-stale-cache-stale-read/report.html");
    assert!(report.contains("--seeds 2..3"), "{report}");

    run_in(&dir, 0, &format!("matrix ping-pong {flags}"));
    assert_eq!(read(&dir, "o/earlier/matrix-1/matrix.csv"), table);
    assert_eq!(read(&dir, "o/gallery/redis-stale-cache-stale-read/report.html"), report);
    run_in(&dir, 0, "matrix --check -o o");
}

#[test]
fn an_experiment_with_one_variant_leaves_the_reference_table_alone() {
    let dir = TempDir::new().unwrap();
    let table = include_str!("../../../results/zoo.csv");
    fs::create_dir(dir.path().join("results")).unwrap();
    fs::write(dir.path().join("results/zoo.csv"), table).unwrap();

    run_in(&dir, 0, "planted-bugs redis-stale-cache --seeds 0..1");
    assert_eq!(read(&dir, "results/zoo.csv"), table);
    assert_eq!(read(&dir, "results/partial/zoo.csv").lines().count(), 2);
}

#[test]
fn a_fresh_clone_can_replace_the_committed_index_of_the_gallery() {
    let clone = TempDir::new().unwrap();
    fs::write(clone.path().join("gallery.csv"), include_str!("../../../results/gallery/gallery.csv")).unwrap();
    fs::write(clone.path().join("README.md"), include_str!("../../../results/gallery/README.md")).unwrap();
    netsplit_core::output_dir::require_replaceable(clone.path(), &["README.md"]).unwrap();
}
