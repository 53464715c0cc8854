//! Behavior in a container that forbids tracing.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::program::run_expecting_exit;

/// Returns a command for a netsplit whose calls of ptrace fail with `errno`.
pub(crate) fn netsplit_without_ptrace(errno: &str) -> std::process::Command {
    netsplit_without_call(101, errno)
}

/// Returns a command for a netsplit in which the system call `number` fails with `errno`.
pub(crate) fn netsplit_without_call(number: u32, errno: &str) -> std::process::Command {
    /// A Python script that runs a command under a seccomp filter.
    const DENY_CALL_SCRIPT: &str = r#"
import ctypes, os, struct, sys
number, errno = map(int, sys.argv[1:3])
rules = [(0x20, 0, 0, 0), (0x15, 0, 1, number), (0x06, 0, 0, 0x50000 | errno), (0x06, 0, 0, 0x7FFF0000)]
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *rule) for rule in rules))
prctl, PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS = ctypes.CDLL(None).prctl, 22, 38
assert prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0
assert prctl(PR_SET_SECCOMP, 2, struct.pack("HP", len(rules), ctypes.addressof(code)), 0, 0) == 0
os.execv(sys.argv[3], sys.argv[3:])
"#;
    let mut command = std::process::Command::new("/usr/bin/python3");
    command.args(["-c", DENY_CALL_SCRIPT, &number.to_string(), errno, crate::program::NETSPLIT_BINARY]);
    command
}

#[test]
fn a_container_that_forbids_ptrace_is_recognized() {
    let directory = tempfile::tempdir().unwrap();
    let config_path = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/python-store/netsplit.toml");
    // Container runtimes deny a system call with either EPERM (1) or ENOSYS (38).
    for (errno, expected_exit_code, arguments) in [("1", 0, &["doctor"][..]), ("38", 70, &["run", config_path])] {
        let mut command = netsplit_without_ptrace(errno);
        command.args(arguments);
        let output = run_expecting_exit(expected_exit_code, command.current_dir(directory.path())).combined_output();
        assert!(output.contains("needs ptrace") && output.contains("--real-time"), "{output}");
    }
}
