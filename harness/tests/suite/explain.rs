//! End-to-end tests of `netsplit explain`.

use std::path::{Path, PathBuf};

use crate::program::{netsplit, run_expecting_exit};

/// Performs a short run of the buggy variant `redis-stale-cache`, and returns the run directory.
fn create_failing_run(out_dir: &Path) -> PathBuf {
    let arguments =
        ["redis-stale-cache", "--workload=register", "--nemesis", "none", "--seed", "3", "--time-limit", "3s"];
    run_expecting_exit(1, netsplit().args(["run", "--no-shrink"]).args(arguments).arg("--out").arg(out_dir));
    out_dir.join("redis-stale-cache-register-none-3")
}

fn run_explain(arguments: &[&str], run_path: &Path) -> String {
    run_expecting_exit(1, netsplit().arg("explain").args(arguments).arg(run_path)).stdout
}

#[test]
fn run_directory_and_standalone_capsule_give_the_same_explanation() {
    let out_dir = tempfile::tempdir().unwrap();
    let run_dir = create_failing_run(out_dir.path());
    let run_dir_explanation = run_explain(&["--width", "90"], &run_dir);
    for expected_text in ["invalid", "Explanation", "no valid order exists", "to find the cause", "netsplit replay"] {
        assert!(run_dir_explanation.contains(expected_text), "`{expected_text}` is missing in:\n{run_dir_explanation}");
    }
    let standalone_capsule = out_dir.path().join("capsule.json");
    std::fs::copy(run_dir.join("capsule.json"), &standalone_capsule).unwrap();
    let capsule_explanation = run_explain(&["--width", "90"], &standalone_capsule);
    // Ignore the capsule's path, and the message diagram, because a run directory does not store the messages.
    let comparable_lines = |text: &str| -> Vec<String> {
        let relevant_lines = text.lines().filter(|line| !line.contains("capsule.json") && !line.trim().is_empty());
        let lines: Vec<String> = relevant_lines.map(str::to_owned).collect();
        let diagram_start = lines.iter().position(|line| line == "Message diagram");
        let diagram_end =
            lines.iter().position(|line| line.contains("more violation") || line.starts_with("How the system"));
        match (diagram_start, diagram_end) {
            (Some(from), Some(to)) => [&lines[..from], &lines[to..]].concat(),
            _ => lines,
        }
    };
    assert_eq!(comparable_lines(&run_dir_explanation), comparable_lines(&capsule_explanation));
}

#[test]
fn piped_output_has_no_color_codes() {
    let out_dir = tempfile::tempdir().unwrap();
    assert!(!run_explain(&[], &create_failing_run(out_dir.path())).contains('\u{1b}'));
}

#[test]
fn invalid_run_directory_is_a_usage_error_naming_the_file() {
    let out_dir = tempfile::tempdir().unwrap();
    let stderr = run_expecting_exit(64, netsplit().arg("explain").arg(out_dir.path())).stderr;
    assert!(stderr.contains("capsule.json"), "{stderr}");
    let run_dir = create_failing_run(out_dir.path());
    std::fs::write(run_dir.join("history.jsonl"), "{\"index\":").unwrap();
    let stderr = run_expecting_exit(64, netsplit().arg("explain").arg(&run_dir)).stderr;
    assert!(stderr.contains("history.jsonl") && stderr.contains('1'), "{stderr}");
}
