//! Tests `netsplit plan`, and `netsplit run --schedule` with the schedule that `netsplit plan` prints.

use std::fs;
use std::path::Path;

use crate::program::{netsplit, run_expecting_exit};

fn run_for_stdout(arguments: &[&str]) -> String {
    run_expecting_exit(0, netsplit().args(arguments)).stdout
}

/// Returns the value at the JSON `pointer` in a plan or a capsule.
fn json_field(json: &str, pointer: &str) -> serde_json::Value {
    let json: serde_json::Value = serde_json::from_str(json).expect("it is JSON");
    json.pointer(pointer).expect("the plan has it").clone()
}

#[test]
fn running_a_printed_plan_as_a_schedule_reproduces_the_run() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let schedule_path = dir.path().join("faults.toml");
    let common_args = ["--workload", "register", "--seed", "3", "--time-limit", "10s"];
    let nemesis_args = [&["--nemesis", "partition+crash+power-loss+uneven-disks"], &common_args[..]].concat();
    fs::write(&schedule_path, run_for_stdout(&[&["plan"], &nemesis_args[..]].concat()))
        .expect("the directory is writable");
    let plan_json = run_for_stdout(&[&["plan", "--json"], &nemesis_args[..]].concat());
    let path = |path: &Path| path.to_str().expect("the path is text").to_owned();
    let (out_dir, schedule_path) = (path(dir.path()), path(&schedule_path));
    run_expecting_exit(0, netsplit().args(["run", "--schedule", &schedule_path, "--out", &out_dir]).args(common_args));
    run_expecting_exit(0, netsplit().args(["run", "--out", &out_dir]).args(nemesis_args));
    let read_capsule = |nemesis: &str| {
        let run_dir = dir.path().join(format!("redis-register-{nemesis}-3"));
        fs::read_to_string(run_dir.join("capsule.json")).expect("it was written")
    };
    let schedule_capsule = read_capsule("schedule");
    for field_name in ["schedule", "scripts", "syncs_ms"] {
        assert_eq!(
            json_field(&plan_json, &format!("/{field_name}")),
            json_field(&schedule_capsule, &format!("/plan/{field_name}"))
        );
    }
    assert_eq!(
        json_field(&schedule_capsule, "/digest"),
        json_field(&read_capsule("partition-crash-power-loss-uneven-disks"), "/digest")
    );
}

#[test]
fn unknown_host_error_shows_the_file_line_and_valid_hosts() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let schedule_path = dir.path().join("faults.toml");
    fs::write(&schedule_path, "[[fault]]\nat = \"1s\"\nfor = \"1s\"\ncrash = \"n7\"\n")
        .expect("the directory is writable");
    let stderr = run_expecting_exit(64, netsplit().args(["run", "--schedule"]).arg(&schedule_path)).stderr;
    assert!(
        stderr.contains("faults.toml: line 4: unknown host `n7`; valid hosts: n1, n2, n3, n4, n5, redis"),
        "{stderr}"
    );
}

#[cfg(unix)]
#[test]
fn rejects_an_infinite_schedule_file() {
    let stderr = run_expecting_exit(64, netsplit().args(["run", "--schedule", "/dev/zero"])).stderr;
    assert!(stderr.contains("/dev/zero: the file is longer than"), "{stderr}");
}
