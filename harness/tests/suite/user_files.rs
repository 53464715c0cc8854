//! Tests that no command destroys a file that netsplit did not write.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use crate::program::{CommandOutput, netsplit, run_expecting_exit, run_to_completion};

const RUN: &str = "run redis-stale-cache --nemesis none --nodes 2 --duration 1s --rate 40";
const CAMPAIGN: &str = "campaign redis --workloads set --nemeses none --nodes 1 --seed 0 --duration 1s --canary-runs 1";

/// Each command that writes, and some of the paths that it needs. A test runs in a directory with a failed run in
/// `runs`, a campaign in `shard` and an exercise in `lab`.
const COMMANDS: &[(&str, &[&str])] = &[
    (
        "run redis --workload set --nemesis none --seeds 0..3 --out o",
        &["o/index.html", "o/latest", "o/redis-set-none-2/log.txt", "o/redis-set-none-1-lost-shrunk/report.md"],
    ),
    ("maelstrom test -w echo --bin /bin/cat --out o", &["o/index.html"]),
    ("shrink runs/latest --out o", &["o/index.html", "o/redis-stale-cache-register-none-0-shrunk/history.csv"]),
    ("replay runs/latest --out o", &["o/report.md", "o/nodes/n1/notes.txt"]),
    ("replay runs/latest --keep o/test.json", &["o/test.json"]),
    ("compare crdt --out o", &["o/compare.html", "o/metrics.csv", "o/compare-runs/a.txt", "o/crdt-lost/report.md"]),
    ("campaign --out o", &["o/index.html", "o/summary.md", "o/campaign.json", "o/runs.jsonl", "o/issues/001.md"]),
    ("campaign --resume --out o", &["o/campaign.json", "o/junit.xml"]),
    ("merge shard --out o", &["o/index.html", "o/results.json", "o/findings/notes.md"]),
    (
        "matrix --out o",
        &["o/index.html", "o/matrix.md", "o/matrix.json", "o/messages.csv", "o/gallery/cat.png", "o/lessons/1.md"],
    ),
    ("matrix --lessons --out o", &["o/index.html", "o/lessons/raft.html", "o/lessons/runs/notes.md"]),
    ("matrix --render-only --out o", &["o/matrix.html", "o/gallery/README.md"]),
    ("matrix --servers --out o", &["o/servers.md"]),
    ("planted-bugs --out o", &["o/zoo.csv", "o/zoo.md"]),
    ("grade lab/netsplit.toml --stage memory --out o", &["o/junit.xml", "o/memory/notes.md", "lab/stage-memory.toml"]),
    ("new --exercise ping-pong o", &["o"]),
    ("init", &["netsplit.toml"]),
];

#[track_caller]
fn run_in(dir: &Path, arguments: &str) -> CommandOutput {
    run_to_completion(netsplit().args(arguments.split(' ')).current_dir(dir).env("XDG_STATE_HOME", dir))
}

fn files_in(dir: &Path) -> BTreeSet<PathBuf> {
    let mut files = BTreeSet::new();
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            files.extend(files_in(&entry.path()));
        } else {
            files.insert(entry.path());
        }
    }
    files
}

/// Asserts that `command` refuses to run after `create` has put something at `name`, and that it changes nothing.
fn assert_refuses(dir: &Path, command: &str, name: &str, create: impl Fn(&Path)) {
    let path = dir.join(name);
    fs::create_dir_all(path.parent().expect("the path has a parent")).expect("the directory is writable");
    create(&path);
    let mut files_before = files_in(dir);

    let output = run_in(dir, command);
    let file_name = name.rsplit('/').next().expect("a path has a last part");
    assert!(output.code == 64 && output.stderr.contains(file_name), "{command}, {name}: {}", output.combined_output());
    assert_eq!(fs::read_to_string(&path).expect(name), "mine", "{command}, {name}");
    let mut files_after = files_in(dir);
    for files in [&mut files_before, &mut files_after] {
        files.retain(|file| !file.ends_with("campaign.lock") && !file.starts_with(dir.join("netsplit")));
    }
    assert_eq!(files_after, files_before, "{command}, {name}");

    fs::remove_file(&path).expect("the file exists");
    let _missing = fs::remove_dir_all(dir.join("o"));
}

#[test]
fn every_command_refuses_to_replace_a_file_of_the_user() {
    let temp_dir = TempDir::new().unwrap();
    let dir = temp_dir.path();
    assert_eq!(run_in(dir, &format!("{RUN} --no-shrink --out runs")).code, 1);
    run_in(dir, &format!("{CAMPAIGN} --out shard"));
    run_in(dir, "new --exercise shortener lab");
    fs::write(dir.join("target.txt"), "mine").unwrap();
    for (command, names) in COMMANDS {
        for name in *names {
            assert_refuses(dir, command, name, |path| fs::write(path, "mine").unwrap());
        }
        #[cfg(unix)]
        assert_refuses(dir, command, names[0], |path| {
            std::os::unix::fs::symlink(dir.join("target.txt"), path).unwrap();
        });
    }
}

#[test]
fn the_table_has_every_command_with_an_output_directory() {
    let reference = include_str!("../../docs/cli.md");
    let sections = reference.split("\n### ");
    let writers: Vec<&str> =
        sections.filter(|text| text.contains("- `--out ")).filter_map(|text| text.lines().next()).collect();
    assert!(writers.len() >= 9, "{writers:?}");
    for name in writers {
        assert!(COMMANDS.iter().any(|(command, _)| command.starts_with(name.trim_matches('`'))), "{name}");
    }
}

#[test]
fn a_command_replaces_its_own_output_even_without_manifests_and_keeps_other_files() {
    for command in [RUN, CAMPAIGN] {
        let temp_dir = TempDir::new().unwrap();
        let dir = temp_dir.path();
        let command = format!("{command} --out o");
        let exit_code = run_in(dir, &command).code;
        let output_files = files_in(&dir.join("o"));
        let report =
            output_files.iter().find(|file| file.ends_with("report.md") || file.ends_with("summary.md")).unwrap();
        fs::write(report.with_file_name("notes.md"), "mine").unwrap();
        assert_eq!(run_in(dir, &command).code, exit_code, "{command}");

        // Older releases wrote the same files, but no manifests.
        for manifest in output_files.iter().filter(|file| file.ends_with(".netsplit-files.json")) {
            fs::remove_file(manifest).unwrap();
        }
        assert_eq!(run_in(dir, &command).code, exit_code, "{command}");
        assert!(report.with_file_name("notes.md").exists(), "{command}");
    }
}

#[test]
fn a_new_project_needs_a_new_name() {
    let temp_dir = TempDir::new().unwrap();
    fs::write(temp_dir.path().join("README.md"), "mine").unwrap();
    for name in ["", ".", "missing/.."] {
        run_expecting_exit(64, netsplit().args(["new", "--exercise", "ping-pong", name]).current_dir(&temp_dir));
        assert_eq!(fs::read_to_string(temp_dir.path().join("README.md")).unwrap(), "mine");
    }
}
