//! Tests `netsplit compare` through the command line.

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::Value;

use crate::program::{netsplit, run_expecting_exit, run_to_completion};

/// Reads `compare.csv` as a map from `(system, column)` to the cell.
fn read_csv(out_dir: &Path) -> BTreeMap<(String, String), String> {
    let mut reader = csv::Reader::from_path(out_dir.join("compare.csv")).expect("the CSV file was written");
    let mut cells = BTreeMap::new();
    for row in reader.deserialize::<BTreeMap<String, String>>() {
        let row = row.expect("the row is well formed");
        cells.extend(row.iter().map(|(column, cell)| ((row["system"].clone(), column.clone()), cell.clone())));
    }
    cells
}

/// Runs a command that `compare` printed, and returns its JSON output. The command must report a violation.
fn run_printed_command(command: &str, dir: &Path) -> String {
    let args = shlex::split(command).expect("the command is quoted correctly");
    assert_eq!(args[0], "netsplit");
    let no_shrink_flag = (args[1] == "run").then_some("--no-shrink");
    run_expecting_exit(1, netsplit().args(&args[1..]).args(no_shrink_flag).args(["--format", "json"]).current_dir(dir))
        .stdout
}

#[test]
fn the_default_comparison_shows_the_textbook_trade_offs_in_80_columns() {
    let dir = tempfile::tempdir().unwrap();
    let output = run_expecting_exit(0, netsplit().arg("compare").current_dir(&dir));
    assert!(output.stdout.lines().all(|line| line.chars().count() <= 80), "{}", output.stdout);
    assert!(output.stderr.contains("[4/4] Running crdt"), "{}", output.stderr);

    let readme = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../README.md")).unwrap();
    for line in output.stdout.lines().take_while(|line| !line.starts_with("Anomalies")) {
        assert!(
            readme.lines().any(|readme_line| readme_line == line),
            "README.md lacks this line of the table:\n{line}"
        );
    }

    let cells = read_csv(&dir.path().join("results/compare"));
    let column_values =
        |column: &str| ["ping-pong", "redis", "quorum", "crdt"].map(|system| &*cells[&(system.into(), column.into())]);
    assert_eq!(column_values("consistency"), ["eventual", "linearizable", "linearizable", "eventual"]);
    assert_eq!(column_values("runs_valid"), column_values("runs"));
    assert_eq!(column_values("writes_lost"), ["0"; 4]);
    assert_eq!(column_values("reads_stale").map(|count| count != "0"), [true, false, false, true]);
    assert_eq!(column_values("available_majority"), ["1.0000"; 4]);
    assert_eq!(column_values("available_minority"), ["1.0000", "0.0000", "0.0000", "1.0000"]);
    assert_eq!(column_values("downtime_ms").map(|ms| ms.parse::<u64>().unwrap() > 4500), [false, true, false, false]);

    let commands: Vec<&str> = output.stdout.lines().filter(|line| line.starts_with("    netsplit ")).collect();
    assert_eq!(commands.len(), 2, "{}", output.stdout);
    for (command, anomaly) in commands.into_iter().zip(["below-lower-bound", "stale-read"]) {
        assert!(run_printed_command(command, dir.path()).contains(anomaly), "{command}");
    }
}

#[test]
fn every_printed_command_shows_its_violation() {
    let dir = tempfile::tempdir().unwrap();
    let arguments = ["compare", "redis-failover,quorum-weak", "ping-pong-volatile", "--format", "json"];
    let output = run_expecting_exit(0, netsplit().args(arguments).current_dir(&dir)).stdout;
    let documents: Vec<Value> = output.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let documents_of_kind =
        |kind: &str| documents.iter().filter(|document| document["kind"] == kind).collect::<Vec<_>>();
    assert_eq!(documents_of_kind("compare").len(), 3, "{output}");
    for row in documents_of_kind("compare") {
        assert!(row["consistency"] == "none" && row["runs_failed"] != "0", "{row}");
        assert_ne!(row["writes_lost"], "0", "{row}");
    }
    let violations: Vec<&Value> =
        documents_of_kind("anomaly").into_iter().filter(|entry| entry["status"] == "violation").collect();
    assert!(violations.len() >= 4, "{output}");
    for violation in violations {
        let [command, anomaly] = ["command", "anomaly"].map(|key| violation[key].as_str().unwrap());
        assert!(run_printed_command(command, dir.path()).contains(&format!("/{anomaly}\"")), "{violation}");
    }
}

#[test]
fn the_number_of_jobs_does_not_change_the_results() {
    let run_compare = |jobs: &str| {
        let dir = tempfile::tempdir().unwrap();
        run_expecting_exit(0, netsplit().args(["compare", "ping-pong", "--jobs", jobs]).current_dir(&dir));
        ["compare.html", "compare.csv"]
            .map(|name| std::fs::read(dir.path().join("results/compare").join(name)).unwrap())
    };
    assert!(run_compare("1") == run_compare("3"));
}

#[test]
fn a_single_node_has_no_partition_sides() {
    let out_dir = tempfile::tempdir().unwrap();
    run_expecting_exit(
        0,
        netsplit().args(["compare", "ping-pong", "--nodes", "1", "--nemeses", "crash", "--out"]).arg(out_dir.path()),
    );
    let cells = read_csv(out_dir.path());
    let cell_value = |column: &str| &*cells[&("ping-pong".into(), column.into())];
    assert_eq!(
        [cell_value("available_majority"), cell_value("available_minority"), cell_value("downtime_ms")],
        ["", "", "5000"]
    );
}

#[test]
fn invalid_arguments_are_reported_before_anything_runs() {
    let dir = tempfile::tempdir().unwrap();
    for (arguments, expected) in [
        (&["redis", "rafft"][..], "`raft`"),
        (&["redis", "redis"], "listed twice"),
        (&["redis", "missing.toml"], "missing.toml"),
        (&["--nemeses", "partiton"], "`partition`"),
        (&["--nodes", "0"], "nodes"),
    ] {
        let output = run_to_completion(netsplit().arg("compare").args(arguments).current_dir(&dir));
        assert!(output.code == 64 && output.stderr.contains(expected), "{arguments:?}: {}", output.combined_output());
    }
    assert_eq!(std::fs::read_dir(&dir).unwrap().count(), 0);
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[test]
fn a_config_file_is_compared_next_to_a_built_in_system() {
    let dir = tempfile::tempdir().unwrap();
    let config = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/python-store/netsplit.toml");
    let arguments = ["compare", "ping-pong", config, "--nemeses", "partition", "--duration", "8s"];
    let output = run_expecting_exit(0, netsplit().args(arguments).current_dir(&dir)).stdout;
    let cells = read_csv(&dir.path().join("results/compare"));
    let cell_value = |column: &str| &*cells[&("store".into(), column.into())];
    assert!(cell_value("consistency") != "linearizable" && cell_value("reads_stale") != "0", "{output}");
    assert_eq!(cell_value("nodes"), "3");
    let command = output.lines().find(|line| line.contains("netsplit run ")).expect("a violation has a command");
    run_printed_command(command, dir.path());
}
