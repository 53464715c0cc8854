//! Tests of fault aliases, spelling suggestions and install hints, through the command line.

use std::fs;
use std::path::Path;

use crate::program::{netsplit, run_expecting_exit};

fn run_netsplit(directory: &Path, exit_code: i32, arguments: &str) -> String {
    run_expecting_exit(exit_code, netsplit().args(arguments.split(' ')).current_dir(directory)).combined_output()
}

#[test]
fn aliases_and_plus_signs_give_the_same_run_directory_and_capsule() {
    let [canonical_run, aliased_run] = ["partition+crash+skew", "partition+kill+clock-skew"].map(|nemesis| {
        let directory = tempfile::tempdir().expect("a temporary directory can be created");
        let run = format!("run raft --workload register --nodes 3 --duration 5s --out out --nemesis {nemesis}");
        run_netsplit(directory.path(), 0, &run);
        let entries = fs::read_dir(directory.path().join("out")).expect("the run was saved").flatten();
        let mut run_dirs = entries.filter(|entry| entry.file_name() != "latest" && entry.path().is_dir());
        let run = run_dirs.next().expect("the run has a directory");
        // The capsule contains the plan and the digest.
        (run.file_name(), fs::read_to_string(run.path().join("capsule.json")).expect("the run has a capsule"))
    });
    assert_eq!(canonical_run, aliased_run);
}

#[test]
fn a_misspelled_name_is_reported_with_its_file_and_line() {
    let directory = tempfile::tempdir().expect("a temporary directory can be created");
    let known_issue_toml = "[[finding]]\nunder = ['crsh']\nsignature = 'a/b/c'\nreason = 'r'\nuntil = 2027-03-01";
    for (command, file_contents, expected_suggestion) in [
        ("plan", "command = 'a'\ntimeout = '5s'", "request_timeout"),
        ("plan --schedule", "[[fault]]\nkil = 'n1'\nat = '1s'\nfor = '1s'", "crash"),
        ("campaign", "name = 'a'\nsedes = '1'", "seeds"),
        ("campaign", "name = 'a'\nnemeses = ['partition+crsh']", "crash"),
        ("campaign", "name = 'a'\nsystems = ['rfat']", "raft"),
        ("campaign", "name = 'a'\nworkloads = ['regster']", "register"),
        ("campaign --accepted", known_issue_toml, "crash"),
    ] {
        fs::write(directory.path().join("a.toml"), file_contents).expect("the directory is writable");
        let error = run_netsplit(directory.path(), 64, &format!("{command} a.toml"));
        assert!(error.contains("a.toml") && error.contains(" line 2: "), "{error}");
        assert!(error.contains(&format!("(did you mean `{expected_suggestion}`?)")), "{error}");
    }
}

#[test]
fn a_missing_server_prints_its_install_command() {
    let directory = tempfile::tempdir().expect("a temporary directory can be created");
    for (exit_code, arguments) in [(70, "run mongodb"), (70, "campaign mongodb"), (0, "list systems"), (0, "doctor")] {
        // With an empty directory as its PATH, netsplit cannot find `mongod`.
        let mut command = netsplit();
        command.args(arguments.split(' ')).current_dir(&directory).env("PATH", directory.path());
        let output = run_expecting_exit(exit_code, &mut command)
            .combined_output()
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ");
        let hint = "`mongod` is not installed; install it with `micromamba install -c conda-forge mongodb`";
        assert!(output.contains(hint), "{arguments}: {output}");
    }
}
