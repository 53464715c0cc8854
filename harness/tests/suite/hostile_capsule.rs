//! Tests that capsules are treated as untrusted input. A capsule that exceeds the limits is rejected before anything
//! runs or is written. The error is a single line that names the file and the reason.

use std::fs;

use netsplit_core::capsule::resolve_latest;

use crate::program::{netsplit, run_expecting_exit, run_to_completion};

/// Returns the JSON text of a valid capsule.
fn valid_capsule() -> String {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let base_args = ["run", "--workload", "claim", "--nemesis", "partition+crash"];
    let arguments = ["--time-limit", "2s", "--seed", "2", "--out", "runs"];
    let _output = run_to_completion(netsplit().args(base_args).args(arguments).current_dir(dir.path()));
    fs::read_to_string(resolve_latest(&dir.path().join("runs/latest/capsule.json"))).expect("a capsule was written")
}

/// Runs `command` on a capsule with the given content, asserts that the capsule is rejected cleanly, and returns the
/// error message.
fn rejection_message(command: &str, content: &[u8]) -> String {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    fs::write(dir.path().join("bad.json"), content).expect("the directory is writable");
    let stderr = run_expecting_exit(64, netsplit().args([command, "bad.json"]).current_dir(dir.path())).stderr;
    assert!(stderr.lines().count() == 1 && stderr.contains("bad.json: "), "{stderr}");
    assert!(!stderr.trim_end().contains(char::is_control), "{stderr:?}");
    assert_eq!(fs::read_dir(dir.path()).expect("it is there").count(), 1, "something was written: {stderr}");
    stderr
}

/// Returns a copy of the capsule `capsule_json` in which the value at the JSON pointer `pointer` is replaced with
/// `value`.
fn replace_json_value(capsule_json: &str, pointer: &str, value: serde_json::Value) -> Vec<u8> {
    let mut capsule: serde_json::Value = serde_json::from_str(capsule_json).expect("it is JSON");
    *capsule.pointer_mut(pointer).unwrap_or_else(|| panic!("no {pointer}")) = value;
    serde_json::to_vec(&capsule).expect("the value serializes to JSON")
}

#[test]
fn rejects_out_of_range_sizes_and_times() {
    use serde_json::json;
    let capsule_json = valid_capsule();
    let empty_scripts = |count: usize| json!(vec![json!([]); count]);
    let oversized_read = json!({"f": "read", "key": "k", "args": vec!["x"; 1_000_000]});
    let many_hosts = vec!["n1"; 2000];
    let cases = [
        ("/plan/nodes", json!((0..200).map(|n| format!("n{n}")).collect::<Vec<_>>()), "number of nodes"),
        ("/plan/nodes", json!([]), "number of nodes"),
        ("/plan/scripts", empty_scripts(100_000), "number of clients"),
        ("/plan/scripts", empty_scripts(0), "number of clients"),
        ("/plan/finale", json!(vec![oversized_read; 3]), "number of operations"),
        ("/plan/tick_ms", json!(0), "tick"),
        ("/plan/length_ms", json!(u64::MAX), "length"),
        ("/plan/quiet_ms", json!(u64::MAX), "settle time"),
        ("/plan/recovery_ms", json!(u64::MAX), "recovery time"),
        ("/plan/deadline_ms", json!(u64::MAX), "request timeout"),
        ("/plan/schedule/0/at_ms", json!(u64::MAX), "time of a fault"),
        ("/plan/scripts/0/0/at_ms", json!(600_000), "time of an operation"),
        ("/plan/scripts/0/0/op/f", json!("f".repeat(10_000)), "operation's name"),
        ("/plan/scripts/0/0/op/key", json!("k".repeat(10_000)), "key"),
        ("/plan/scripts/0/0/op/args", json!(["a".repeat(1_000_000)]), "argument"),
        ("/plan/nemesis", json!("../".repeat(10_000)), "nemesis"),
        (
            "/plan/schedule/0",
            json!({"id": 0, "at_ms": 1, "lasts_ms": 1, "fault": "cut", "kind": "drop",
            "sides": [many_hosts.clone(), many_hosts]}),
            "names in a fault",
        ),
    ];
    for (pointer, value, expected_message) in cases {
        let stderr = rejection_message("replay", &replace_json_value(&capsule_json, pointer, value));
        assert!(stderr.contains(expected_message), "{pointer}: {stderr}");
    }
}

#[test]
fn rejects_a_run_with_too_many_ticks() {
    let capsule_json = valid_capsule()
        .replace("\"tick_ms\": 5", "\"tick_ms\": 1")
        .replace("\"length_ms\": 2000", "\"length_ms\": 86400000");
    assert!(rejection_message("replay", capsule_json.as_bytes()).contains("ticks"));
}

#[test]
fn rejects_a_request_timeout_that_allows_too_many_ticks() {
    let stderr =
        rejection_message("replay", &replace_json_value(&valid_capsule(), "/plan/deadline_ms", 3_600_000.into()));
    assert!(stderr.contains("ticks"), "{stderr}");
}

#[test]
fn many_timed_out_final_reads_are_reported_as_a_recovery_failure() {
    use serde_json::json;
    let mut capsule: serde_json::Value = serde_json::from_str(&valid_capsule()).expect("it is JSON");
    let final_reads = vec![capsule["plan"]["finale"][0].clone(); 1200];
    capsule["plan"]["finale"] = json!(final_reads);
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    // No response can arrive within 1 ms, and each read is attempted at least once.
    capsule["plan"]["deadline_ms"] = json!(1);
    fs::write(dir.path().join("long.json"), capsule.to_string()).expect("the directory is writable");
    let stdout = run_expecting_exit(3, netsplit().args(["explain", "long.json"]).current_dir(dir.path())).stdout;
    let normalized_stdout = stdout.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(
        normalized_stdout.contains("5 nodes failed to recover") && !normalized_stdout.contains("panicked"),
        "{stdout}"
    );
}

#[test]
fn rejects_path_traversal_invalid_names_and_terminal_escapes() {
    use serde_json::json;
    let capsule_json = valid_capsule();
    let cases = [
        ("/plan/system", json!("../../etc/passwd"), "unknown system"),
        ("/plan/workload", json!("/tmp/x"), "unknown workload"),
        ("/plan/nodes/0", json!("../n1"), "is not a valid node name"),
        ("/plan/nodes/0", json!("clients"), "is not a valid node name"),
        ("/plan/finale_nodes/0", json!("n9"), "not a node"),
        ("/plan/finale_nodes/0", json!("n2"), "twice"),
        ("/plan/scripts/0/0/node", json!("redis"), "not a node"),
        ("/plan/redis", json!("\u{1b}[31m\n\nboo"), "unknown variant"),
        ("/verdict", json!("\u{7}"), "unknown variant"),
        ("/digest", json!("\u{1b}[2J"), "digest"),
        ("/netsplit", json!("\u{1b}[2J"), "netsplit"),
    ];
    for (pointer, value, expected_message) in cases {
        for command in ["replay", "shrink"] {
            let stderr = rejection_message(command, &replace_json_value(&capsule_json, pointer, value.clone()));
            assert!(stderr.contains(expected_message), "{pointer}: {stderr}");
        }
    }
}

#[test]
fn rejects_a_capsule_from_another_version_with_a_hint() {
    let mut capsule: serde_json::Value = serde_json::from_str(&valid_capsule()).expect("it is JSON");
    capsule["netsplit"] = "9.8.7".into();
    capsule["plan"] = serde_json::json!({"format": 99, "something": "of the future"});
    let stderr = rejection_message("replay", capsule.to_string().as_bytes());
    assert!(stderr.contains("format 99") && stderr.contains("replay it with netsplit 9.8.7"), "{stderr}");
}

#[cfg(unix)]
#[test]
fn rejects_a_fifo_without_blocking() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let root = dir.path();
    fs::create_dir_all(root.join("runs/strange")).expect("the directory is writable");
    fs::write(root.join("runs/strange/capsule.json"), valid_capsule()).expect("the directory is writable");
    for fifo_path in ["runs/strange/results.json", "campaign.json", "pipe"] {
        let mkfifo_status =
            std::process::Command::new("mkfifo").arg(root.join(fifo_path)).status().expect("every Unix has it");
        assert!(mkfifo_status.success());
    }
    for arguments in [["replay", "pipe"], ["explain", "runs/strange"], ["merge", "."]] {
        let stderr = run_expecting_exit(64, netsplit().args(arguments).current_dir(root)).stderr;
        assert!(stderr.contains("not a regular file"), "{stderr}");
    }
    let arguments = ["run", "--time-limit", "1s", "--nemesis", "none", "--out", "runs"];
    run_expecting_exit(0, netsplit().args(arguments).current_dir(root));
    let index_html = fs::read_to_string(root.join("runs/index.html")).expect("the index was written");
    assert!(index_html.contains("strange: results.json: not a regular file"), "{index_html}");
}
