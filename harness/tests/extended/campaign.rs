//! End-to-end tests of `netsplit planted-bugs` (alias `zoo`), which runs the buggy variants, and `netsplit matrix`,
//! which compares systems.

use std::collections::BTreeMap;
use std::path::Path;

use crate::program;

/// Runs netsplit with `--out` set to `out_dir`, asserts that it exits with `expected_exit_code`, and returns its
/// output.
fn run_netsplit(arguments: &[&str], out_dir: &Path, expected_exit_code: i32) -> String {
    program::run_expecting_exit(expected_exit_code, program::netsplit().args(arguments).arg("--out").arg(out_dir))
        .combined_output()
}

/// Returns the contents of every file under `dir`, keyed by relative path. Replay commands contain the path of the
/// directory, so that path is replaced with `OUT`, and the lists of checksums are omitted.
fn read_tree(dir: &Path) -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    let mut pending_paths = vec![dir.to_path_buf()];
    while let Some(path) = pending_paths.pop() {
        if path.is_dir() {
            pending_paths.extend(
                std::fs::read_dir(&path).expect("the file exists").map(|entry| entry.expect("the file exists").path()),
            );
        } else if !path.ends_with(".netsplit-files.json") {
            let text = String::from_utf8_lossy(&std::fs::read(&path).expect("the file exists")).into_owned();
            let text = text.replace(dir.to_str().expect("the path is UTF-8"), "OUT");
            files.insert(path.strip_prefix(dir).expect("the path is inside the directory").display().to_string(), text);
        }
    }
    files
}

#[test]
fn matrix_output_is_identical_for_any_job_count() {
    let arguments = ["matrix", "--quick", "--seeds", "0..3", "redis,redis-everysec", "--nemeses", "none,power-loss"];
    let run_matrix = |jobs: &str| {
        let out_dir = tempfile::tempdir().unwrap();
        run_netsplit(&[&arguments[..], &["--jobs", jobs]].concat(), out_dir.path(), 0);
        read_tree(out_dir.path())
    };
    let (serial_files, parallel_files) = (run_matrix("1"), run_matrix("2"));
    assert_eq!(serial_files.keys().collect::<Vec<_>>(), parallel_files.keys().collect::<Vec<_>>());
    let differing_files: Vec<&String> =
        serial_files.iter().filter(|(name, text)| parallel_files[*name] != **text).map(|(name, _)| name).collect();
    assert!(differing_files.is_empty(), "{differing_files:?}");
    let capsules: Vec<&String> = serial_files.keys().filter(|name| name.ends_with("capsule.json")).collect();
    assert_eq!(capsules.len(), 1, "{capsules:?}");
    let link = capsules[0].replace("capsule.json", "report.html");
    assert!(serial_files["matrix.html"].contains(&format!("href=\"{link}\"")), "no link to {link}");
}

#[test]
fn quick_planted_bugs_finds_each_bug_without_false_positives() {
    let out_dir = tempfile::tempdir().unwrap();
    let bugs = "redis-stale-cache,redis-everysec,cache-fill-race";
    let output = run_netsplit(&["zoo", "--quick", "--seeds", "0..6", bugs], out_dir.path(), 0);
    assert!(output.contains("4 tests of 3 bugs: 4 found, 0 missed, 0 with false positives"), "{output}");
    let table = &read_tree(out_dir.path())["zoo.csv"];
    assert_eq!(table.lines().count(), 5, "{table}");

    let check_args = ["zoo", "--check", "redis-stale-cache"];
    assert!(run_netsplit(&check_args, out_dir.path(), 0).contains("zoo.csv: up to date"));
    let modified_table = table.replacen("register,none,stale-read", "register,none,lost", 1);
    std::fs::write(out_dir.path().join("zoo.csv"), modified_table).unwrap();
    let expected_message =
        "redis-stale-cache (register, none): expected lost in seed 0, but found stale-read in seed 0";
    assert!(run_netsplit(&check_args, out_dir.path(), 1).contains(expected_message));
}

#[test]
fn unknown_name_is_a_usage_error() {
    let out_dir = tempfile::tempdir().unwrap();
    assert!(run_netsplit(&["zoo", "redis"], out_dir.path(), 64).contains("expected one of: redis-everysec"));
    assert!(run_netsplit(&["matrix", "reddis"], out_dir.path(), 64).contains("did you mean `redis`"));
    assert!(run_netsplit(&["matrix", "--nemeses", "crsh"], out_dir.path(), 64).contains("did you mean `crash`"));
}
