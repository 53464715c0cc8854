//! Tests that bad input produces a one-line error that names the file and the reason, exits with code 64, and
//! overwrites nothing.

use std::fs;
use std::process::Command;

use netsplit_core::capsule::resolve_latest;

use crate::program::{netsplit, run_expecting_exit};

/// Runs `command`, asserts that it exits with `expected_exit_code`, and returns its standard error.
fn run_and_get_stderr(command: &mut Command, expected_exit_code: i32) -> String {
    run_expecting_exit(expected_exit_code, command).stderr
}

#[test]
fn unknown_name_suggests_the_closest_match_and_the_list_command() {
    let stderr = run_and_get_stderr(netsplit().args(["run", "redsi"]), 64);
    assert!(stderr.contains("did you mean `redis`?") && stderr.contains("run `netsplit list systems`"), "{stderr}");
    assert!(!stderr.contains("redis-everysec"), "only the nearest is named: {stderr}");
    let stderr = run_and_get_stderr(netsplit().args(["run", "--nemesis", "partition+crsh"]), 64);
    assert!(stderr.contains("did you mean `crash`?"), "{stderr}");
}

#[test]
fn a_natural_spelling_gets_the_exact_fix() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    fs::write(dir.path().join("study.toml"), "systems = ['raft']").expect("the directory is writable");
    fs::write(dir.path().join("pasted.toml"), "seeds\u{a0}= 1").expect("the directory is writable");
    for (arguments, fix) in [
        ("compare quorum:r=1,w=1", "`quorum:r=1:w=1`"),
        ("compare raft,quorum r=1 w=1", "`quorum:r=1:w=1`"),
        ("run quorum,r=1", "`quorum:r=1`"),
        ("run quorum r=1", "`SYSTEM:r=1`"),
        ("campaign quorum:r=1,w=1", "`quorum:r=1:w=1`"),
        ("compare study.toml", "compare --study study.toml"),
        ("compare --study pasted.toml", "no-break space"),
        ("run pasted.toml", "no-break space"),
        ("run --schedule pasted.toml", "no-break space"),
    ] {
        let stderr = run_and_get_stderr(netsplit().args(arguments.split(' ')).current_dir(&dir), 64);
        assert!(stderr.contains(fix), "{arguments}: {stderr}");
    }
}

#[test]
fn rejects_inapplicable_options_and_invalid_names() {
    let stderr = run_and_get_stderr(netsplit().args(["run", "raft", "--redis", "server"]), 64);
    assert!(stderr.contains("`raft` does not use Redis"), "{stderr}");
    for name in ["fn", "netsplit"] {
        let dir = tempfile::tempdir().expect("a temporary directory can be created");
        let stderr = run_and_get_stderr(netsplit().current_dir(dir.path()).args(["new", name]), 64);
        assert!(stderr.contains("is a reserved name in Rust"), "{stderr}");
        assert!(!dir.path().join(name).exists());
    }
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let history_path = dir.path().join("h.edn");
    fs::write(&history_path, "").expect("the directory is writable");
    let stderr = run_and_get_stderr(netsplit().arg("check").arg(&history_path).args(["--model", "set-ful"]), 64);
    assert!(
        stderr.contains("did you mean `set-full`?") && stderr.contains("`netsplit list models` to see all"),
        "{stderr}"
    );
    assert!(!stderr.contains("list-append"), "only the nearest are named: {stderr}");
}

#[test]
fn rejects_out_of_range_run_parameters() {
    assert!(run_and_get_stderr(netsplit().args(["run", "--nodes", "0"]), 64).contains("number of nodes"));
    assert!(run_and_get_stderr(netsplit().args(["run", "--clients", "99999999"]), 64).contains("number of clients"));
    assert!(run_and_get_stderr(netsplit().args(["run", "--time-limit", "9999days"]), 64).contains("the duration"));
    assert!(run_and_get_stderr(netsplit().args(["run", "--seeds", "5..5"]), 64).contains("is empty"));
}

#[test]
fn rejects_a_foreign_truncated_or_incompatible_capsule_in_one_line() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let arguments = ["run", "--time-limit", "1s", "--nemesis", "none", "--out"];
    run_expecting_exit(0, netsplit().args(arguments).arg(dir.path()));
    let valid_capsule =
        fs::read_to_string(resolve_latest(&dir.path().join("latest/capsule.json"))).expect("a capsule was written");
    let replay_error = |content: &[u8]| {
        let path = dir.path().join("bad.json");
        fs::write(&path, content).expect("the directory is writable");
        let stderr = run_and_get_stderr(netsplit().arg("replay").arg(&path), 64);
        assert_eq!(stderr.lines().count(), 1, "{stderr}");
        assert!(stderr.contains("bad.json"), "{stderr}");
        stderr
    };
    assert!(replay_error(&valid_capsule.as_bytes()[..valid_capsule.len() / 2]).contains("line "));
    assert!(replay_error(b"{\"a\": 1}").contains("not a netsplit capsule"));
    assert!(replay_error(b"\x80\x00garbage").contains("line 1"));
    assert!(replay_error(b"\xff\xfe{\0}\0").contains("UTF-16"));
    assert!(replay_error(valid_capsule.replace("\"format\": 13", "\"format\": 99").as_bytes()).contains("format 99"));
    assert!(replay_error(valid_capsule.replace("\"tick_ms\": 5", "\"tick_ms\": 0").as_bytes()).contains("tick"));
    assert!(
        replay_error(valid_capsule.replace("\"n2\"", "\"../../n2\"").as_bytes()).contains("is not a valid node name")
    );
    assert!(
        replay_error(valid_capsule.replace("\"system\": \"redis\"", "\"system\": \"rediz\"").as_bytes())
            .contains("rediz")
    );
    let deeply_nested_json = format!("{}1{}", "[".repeat(100_000), "]".repeat(100_000));
    assert!(replay_error(deeply_nested_json.as_bytes()).contains("line 1"));
}

#[test]
fn diverging_replay_is_a_harness_error_that_reports_the_first_difference() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let arguments = ["run", "--time-limit", "2s", "--rate", "5", "--nemesis", "none", "--out"];
    run_expecting_exit(0, netsplit().args(arguments).arg(dir.path()));
    let capsule_path = resolve_latest(&dir.path().join("latest/capsule.json"));
    let valid_capsule = fs::read_to_string(&capsule_path).expect("a capsule was written");
    // A higher link latency makes the same client script produce a different run.
    let modified_capsule = valid_capsule.replace("\"ms\": 15", "\"ms\": 20");
    assert_ne!(modified_capsule, valid_capsule, "the capsule holds a link to change");
    fs::write(&capsule_path, modified_capsule).expect("the directory is writable");
    let stderr = run_and_get_stderr(netsplit().arg("replay").arg(&capsule_path), 70);
    assert!(stderr.contains("differs from the recorded run"), "{stderr}");
    let rerecorded_path = dir.path().join("kept.json");
    run_expecting_exit(0, netsplit().arg("replay").arg(&capsule_path).arg("--keep").arg(&rerecorded_path));
    let stdout = run_expecting_exit(0, netsplit().arg("replay").arg(&rerecorded_path)).stdout;
    assert!(stdout.contains("identical to the recorded run"), "{stdout}");
    let stderr = run_and_get_stderr(
        netsplit().arg("replay").arg(&capsule_path).arg("--keep").arg(rerecorded_path.join("under/a/file")),
        64,
    );
    assert!(stderr.contains("choose another path with --keep"), "{stderr}");
}

#[test]
fn error_names_the_unwritable_directory() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let file = dir.path().join("file");
    fs::write(&file, "in the way").expect("the directory is writable");
    let stderr = run_and_get_stderr(netsplit().args(["run", "--time-limit", "1s", "--out"]).arg(&file), 64);
    assert!(stderr.contains("cannot create directory") && stderr.contains("another directory with --out"), "{stderr}");
    if cfg!(target_os = "linux") {
        let stderr = run_and_get_stderr(netsplit().args(["run", "--time-limit", "1s", "--out", "/proc"]), 64);
        assert!(stderr.contains("cannot write to directory /proc") && stderr.lines().count() == 1, "{stderr}");
    }
    let stderr = run_and_get_stderr(netsplit().args(["serve", "raft", "--port", "0", "--data"]).arg(&file), 64);
    assert!(stderr.contains("cannot create directory") && stderr.contains("another directory with --data"), "{stderr}");
    assert_eq!(fs::read_to_string(&file).expect("it is still there"), "in the way");
}

#[test]
fn accepts_a_run_directory_and_rejects_paths_without_a_capsule() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let netsplit_in_dir = |arguments: &[&str]| {
        let mut command = netsplit();
        command.args(arguments).current_dir(dir.path());
        command
    };
    let failing_run_args = ["run", "redis-stale-cache", "--nemesis", "none", "--time-limit", "2s", "--out", "runs"];
    run_expecting_exit(1, &mut netsplit_in_dir(&failing_run_args));
    let stdout = run_expecting_exit(1, &mut netsplit_in_dir(&["replay", "runs/latest"])).stdout;
    assert!(stdout.contains("identical to the recorded run"), "{stdout}");
    let stdout =
        run_expecting_exit(1, &mut netsplit_in_dir(&["shrink", "runs/latest", "--budget", "0", "--out", "runs"]))
            .stdout;
    assert!(stdout.contains("stale-read"), "{stdout}");
    let stdout = run_expecting_exit(1, &mut netsplit_in_dir(&["check", "runs/latest", "--model", "register"])).stdout;
    assert!(stdout.contains("invalid: violates register"), "{stdout}");
    fs::create_dir(dir.path().join("empty")).expect("the directory is writable");
    for command in ["replay", "shrink", "explain"] {
        let stderr = run_and_get_stderr(&mut netsplit_in_dir(&[command, "empty"]), 64);
        assert!(
            stderr.replace('\\', "/").contains(&format!(
                "empty/capsule.json: {}; pass a run directory",
                std::io::Error::from_raw_os_error(2)
            )),
            "{stderr}"
        );
        let stderr = run_and_get_stderr(&mut netsplit_in_dir(&[command, "runs/latest/history.jsonl"]), 64);
        assert!(stderr.contains("not a netsplit capsule"), "{stderr}");
    }
}

#[test]
fn usage_errors_are_one_line_with_a_hint() {
    for (arguments, expected_message) in [
        (&["run", "--worklod", "set"][..], "`--workload`?); see `netsplit run --help`"),
        (&["run", "--seed", "-1"], "`-1` is not a valid seed"),
        (&["replay"], "no runs found in results/runs"),
        (&["list", "systems", "rafft"], "raft"),
        (&["list", "system"], "systems, workloads, faults, models and all"),
        (&["--format", "json"], "missing command"),
    ] {
        let stderr = run_and_get_stderr(netsplit().args(arguments), 64);
        assert!(
            stderr.starts_with("netsplit: ") && stderr.lines().count() == 1 && stderr.contains(expected_message),
            "{stderr}"
        );
    }
}

#[cfg(target_os = "linux")]
#[test]
fn fails_if_stdout_cannot_be_written() {
    for arguments in [&["plan"][..], &["list"], &["run", "--nemesis", "none", "--time-limit", "1s"]] {
        let dir = tempfile::tempdir().expect("a temporary directory can be created");
        let dev_full = fs::OpenOptions::new().write(true).open("/dev/full").expect("Linux has it");
        let stderr = run_and_get_stderr(netsplit().args(arguments).current_dir(dir.path()).stdout(dev_full), 70);
        assert!(stderr.contains("cannot write to standard output"), "{stderr}");
    }
}

/// Each command would otherwise do much of its work before it reached the oversized run.
#[test]
fn a_size_above_the_limits_is_a_usage_error_before_any_work() {
    let dir = tempfile::tempdir().unwrap();
    for (arguments, limit) in [
        ("compare redis --duration 25h", "86400000"),
        ("compare crdt --duration 23h", "number of faults"),
        ("run raft --nodes 128 --duration 20h --rate 1", "hosts × ticks"),
        ("matrix raft --nodes 129", "1 to 128"),
        ("bench --nodes 3,129 --runs 100000", "1 to 128"),
    ] {
        let output = run_expecting_exit(64, netsplit().args(arguments.split(' ')).current_dir(&dir));
        assert!(output.stderr.contains(limit), "{arguments}: {}", output.stderr);
    }
}
