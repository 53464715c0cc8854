//! Tests platform-dependent behavior: the error when real programs are unsupported, and the form of `latest` that needs
//! no symbolic link.

use std::fs;

use crate::program::{netsplit, run_expecting_exit};

#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
#[test]
fn commands_that_need_the_engine_name_the_alternatives_once() {
    let directory = tempfile::tempdir().unwrap();
    let config = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/python-store/netsplit.toml");
    for arguments in [
        &["run", config, "--seeds", "0..3"][..],
        &["run", "etcd"],
        &["run", "--redis", "server"],
        &["maelstrom", "test", "-w", "echo", "--bin", "node.py"],
        &["matrix", "--servers"],
    ] {
        let errors = run_expecting_exit(70, netsplit().args(arguments).current_dir(directory.path())).stderr;
        assert_eq!(errors.matches("needs native x86-64 Linux").count(), 1, "{errors}");
        assert!(errors.contains("Alternatives: "), "{errors}");
        assert_eq!(errors.contains("--real-time"), cfg!(unix), "{errors}");
    }
}

#[test]
fn commands_find_the_latest_run_without_a_symbolic_link() {
    let directory = tempfile::tempdir().unwrap();
    let assert_succeeds =
        |arguments: &[&str]| run_expecting_exit(0, netsplit().args(arguments).current_dir(directory.path()));
    assert_succeeds(&["run", "--nemesis", "none", "--time-limit", "1s"]);
    let latest_path = directory.path().join("results/runs/latest");
    fs::remove_file(&latest_path).unwrap();
    fs::write(&latest_path, "redis-register-none-0").unwrap();
    assert_succeeds(&["replay"]);
    assert_succeeds(&["replay", "latest"]);
    assert_succeeds(&["replay", "results/runs/latest/capsule.json"]);
    assert_succeeds(&["check", "results/runs/latest"]);
    assert_succeeds(&["check", "results/runs"]);
}
