//! Behavior that depends on the platform: the error for real programs, and the portable form of `latest`.

use std::fs;

use crate::program::{ended_with, netsplit};

#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
#[test]
fn commands_that_need_the_engine_name_the_alternatives_once() {
    let directory = tempfile::tempdir().unwrap();
    let config = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/python-store/netsplit.toml");
    for arguments in [
        &["run", "--cluster", config, "--seed", "0..3"][..],
        &["run", "--system", "etcd"],
        &["run", "--redis", "server"],
        &["maelstrom", "test", "-w", "echo", "--bin", "node.py"],
        &["matrix", "--servers"],
    ] {
        let errors = ended_with(70, netsplit().args(arguments).current_dir(directory.path())).stderr;
        assert_eq!(errors.matches("needs native x86-64 Linux").count(), 1, "{errors}");
        assert!(errors.contains("Alternatives: "), "{errors}");
        assert_eq!(errors.contains("--real-time"), cfg!(unix), "{errors}");
    }
}

#[test]
fn commands_find_the_latest_run_without_a_symbolic_link() {
    let directory = tempfile::tempdir().unwrap();
    let succeed = |arguments: &[&str]| ended_with(0, netsplit().args(arguments).current_dir(directory.path()));
    succeed(&["run", "--nemesis", "none", "--time-limit", "1s"]);
    let latest = directory.path().join("results/runs/latest");
    fs::remove_file(&latest).unwrap();
    fs::write(&latest, "redis-register-none-0").unwrap();
    succeed(&["replay"]);
    succeed(&["replay", "latest"]);
    succeed(&["replay", "results/runs/latest/capsule.json"]);
    succeed(&["check", "results/runs/latest"]);
    succeed(&["check", "results/runs"]);
}
