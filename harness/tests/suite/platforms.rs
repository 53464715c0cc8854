//! Behavior that depends on the platform: the error for real programs, and the portable form of `latest`.

use std::fs;

use crate::program::{ended_with, netsplit};

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[test]
fn a_container_that_forbids_ptrace_is_recognized() {
    /// Runs a command under a seccomp filter that makes ptrace (system call 101) fail with the errno in the first argument.
    const WITHOUT_PTRACE: &str = r#"
import ctypes, os, struct, sys
rules = [(0x20, 0, 0, 0), (0x15, 0, 1, 101), (0x06, 0, 0, 0x50000 | int(sys.argv[1])), (0x06, 0, 0, 0x7FFF0000)]
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *rule) for rule in rules))
prctl, PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS = ctypes.CDLL(None).prctl, 22, 38
assert prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0
assert prctl(PR_SET_SECCOMP, 2, struct.pack("HP", len(rules), ctypes.addressof(code)), 0, 0) == 0
os.execv(sys.argv[2], sys.argv[2:])
"#;
    let directory = tempfile::tempdir().unwrap();
    let config = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/python-store/netsplit.toml");
    // Container runtimes deny a system call with EPERM or ENOSYS.
    for (errno, code, arguments) in [("1", 0, &["doctor"][..]), ("38", 70, &["run", "--cluster", config])] {
        let mut command = std::process::Command::new("/usr/bin/python3");
        command.args(["-c", WITHOUT_PTRACE, errno, crate::program::PROGRAM]).args(arguments);
        let output = ended_with(code, command.current_dir(directory.path())).said();
        assert!(output.contains("needs ptrace") && output.contains("--real-time"), "{output}");
    }
}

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
