//! Tests that run directories are treated as untrusted input. A malformed directory must not cause a panic, either in a
//! command that reads the run or in a command that only lists it in an index.

use std::fs;
use std::path::Path;

use netsplit_core::capsule::resolve_latest;

use crate::program::{netsplit, run_expecting_exit};

/// Performs a short run, which is saved as `runs/latest` under `dir`.
fn create_run(dir: &Path) {
    let arguments = ["run", "--time-limit", "1s", "--nemesis", "none", "--out", "runs"];
    run_expecting_exit(0, netsplit().args(arguments).current_dir(dir));
}

/// Replaces the value at the JSON pointer `pointer` in `file`.
fn set_json_value(file: &Path, pointer: &str, value: serde_json::Value) {
    let mut json: serde_json::Value =
        serde_json::from_str(&fs::read_to_string(file).expect("it was written")).expect("it is JSON");
    *json.pointer_mut(pointer).unwrap_or_else(|| panic!("no {pointer}")) = value;
    fs::write(file, json.to_string()).expect("the directory is writable");
}

#[test]
fn huge_counts_do_not_overflow() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    create_run(dir.path());
    let results_path = dir.path().join("runs/redis-register-none-0/results.json");
    for pointer in ["/stats/overall/ok", "/stats/per_f/read/ok", "/stats/per_f/read/info"] {
        set_json_value(&results_path, pointer, u64::MAX.into());
        run_expecting_exit(0, netsplit().args(["explain", "runs/latest"]).current_dir(dir.path()));
    }
    // A second run rebuilds the index, which includes the modified run.
    let second_run_args = ["run", "--time-limit", "1s", "--nemesis", "none", "--seed", "1", "--workload", "register"];
    run_expecting_exit(0, netsplit().args(second_run_args).args(["--out", "runs"]).current_dir(dir.path()));
}

#[test]
fn rejects_times_beyond_the_maximum_run_length() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    create_run(dir.path());
    set_json_value(&dir.path().join("runs/redis-register-none-0/results.json"), "/simulated/secs", u64::MAX.into());
    let stderr = run_expecting_exit(64, netsplit().args(["explain", "runs/latest"]).current_dir(dir.path())).stderr;
    assert!(stderr.contains("exceed the maximum length of a run") && stderr.lines().count() == 1, "{stderr}");
}

#[test]
fn accepts_a_utf8_bom_and_rejects_utf16() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    create_run(dir.path());
    let capsule = fs::read(resolve_latest(&dir.path().join("runs/latest/capsule.json"))).expect("it was written");
    let capsule_with_bom = [b"\xef\xbb\xbf", &capsule[..]].concat();
    fs::write(dir.path().join("marked.json"), capsule_with_bom).expect("the directory is writable");
    run_expecting_exit(0, netsplit().args(["replay", "marked.json"]).current_dir(dir.path()));
    fs::write(dir.path().join("wide.json"), b"\xff\xfe{\0").expect("the directory is writable");
    let stderr = run_expecting_exit(64, netsplit().args(["replay", "wide.json"]).current_dir(dir.path())).stderr;
    assert!(stderr.contains("wide.json: the file is encoded in UTF-16; save it as UTF-8"), "{stderr}");
}
