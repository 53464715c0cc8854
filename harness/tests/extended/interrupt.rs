//! Tests batches that are stopped by Ctrl-C or a full disk. Completed runs must remain intact, and the output must list
//! the skipped runs.
#![cfg(unix)]

use std::fs;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use netsplit_learn::planted_bugs::bugs::BUGS;

use crate::program::{NETSPLIT_BINARY, netsplit};

/// Asserts that `out_dir` contains no partially written run, and returns the number of run directories.
///
/// The first run must have all of its files. Later runs must have only the files that a batch keeps for a valid run.
/// The index and the `latest` link are not counted.
fn count_complete_runs(out_dir: &Path) -> usize {
    let mut run_count = 0;
    for entry in fs::read_dir(out_dir).expect("the directory exists") {
        let entry = entry.expect("the directory is readable");
        let name = entry.file_name().to_string_lossy().into_owned();
        assert!(!name.contains("unfinished"), "{name} is left");
        if entry.file_type().expect("the directory is readable").is_dir() {
            let file_names = ["capsule.json", "results.json", "history.jsonl", "history.csv", "log.txt", "report.html"];
            for (index, file) in file_names.iter().enumerate() {
                let should_exist = index < 3 || name.ends_with("-0");
                assert_eq!(entry.path().join(file).exists(), should_exist, "{name}: {file}");
            }
            run_count += 1;
        }
    }
    run_count
}

fn send_sigint(child: &Child) {
    let kill_status = Command::new("kill").args(["-INT", &child.id().to_string()]).status().expect("there is a kill");
    assert!(kill_status.success());
}

#[test]
fn interrupt_keeps_completed_runs_and_lists_skipped_seeds() {
    let out_dir = tempfile::tempdir().expect("a temporary directory can be created");
    let mut child = netsplit()
        .args(["run", "--seeds", "0..100000", "--time-limit", "1s", "--nemesis", "none", "--jobs", "2", "--out"])
        .arg(out_dir.path())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    let mut lines = BufReader::new(child.stdout.take().expect("the output is piped")).lines();
    // Wait for the header line and for one line from each of three runs.
    for _ in 0..4 {
        lines.next().expect("more seeds are run").expect("it is text");
    }
    send_sigint(&child);
    let remaining_lines: Vec<String> = lines.map(|line| line.expect("it is text")).collect();
    let output = child.wait_with_output().expect("it ends");
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(output.status.code(), Some(130), "{stderr}");
    let run_count = count_complete_runs(out_dir.path());
    assert!(
        run_count >= 3 && stderr.contains(&format!("seeds {run_count}..100000 were skipped")),
        "{run_count} runs: {stderr}"
    );
    let skipped_message = format!("{} skipped", 100_000 - run_count);
    assert!(remaining_lines.iter().any(|line| line.contains(&skipped_message)), "{remaining_lines:?}");
}

#[test]
fn interrupted_planted_bugs_keeps_the_rows_of_completed_bugs() {
    let out_dir = tempfile::tempdir().expect("a temporary directory can be created");
    let mut child = netsplit()
        .args(["zoo", "--quick", "--seeds", "0..2", "--out"])
        .arg(out_dir.path())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    // Each bug is printed just before its row is written. Once the second bug is printed, the first bug's row must
    // exist.
    let mut lines = BufReader::new(child.stdout.take().expect("the output is piped")).lines();
    for _ in 0..2 {
        lines.next().expect("more bugs are looked for").expect("it is text");
    }
    send_sigint(&child);
    lines.for_each(drop);
    let output = child.wait_with_output().expect("it ends");
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(output.status.code(), Some(130), "{stderr}");
    let table = fs::read_to_string(out_dir.path().join("zoo.csv")).expect("there is a table");
    let row_count = table.lines().count() - 1;
    assert!(
        row_count >= 1 && stderr.contains(&format!("after {row_count} of {} bugs", BUGS.len())),
        "{row_count} rows: {stderr}"
    );
}

#[test]
fn full_disk_stops_the_batch_without_partial_files() {
    let out_dir = tempfile::tempdir().expect("a temporary directory can be created");
    // Simulate a full disk. Files are limited to 8 blocks, and SIGXFSZ is ignored so that a write past the limit
    // returns an error.
    let script =
        "trap '' XFSZ; ulimit -f 8; exec \"$0\" run --seeds 0..1000 --time-limit 5s --nemesis none --out \"$1\"";
    let mut shell = Command::new("sh");
    let output = shell.args(["-c", script, NETSPLIT_BINARY]).arg(out_dir.path()).output().expect("there is a shell");
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(output.status.code(), Some(70), "{stderr}");
    assert!(stderr.contains("cannot write") && stderr.contains("--out"), "{stderr}");
    assert!(String::from_utf8_lossy(&output.stdout).contains("skipped"), "{:?}", output.stdout.len());
    assert_eq!(count_complete_runs(out_dir.path()), 0);
}
