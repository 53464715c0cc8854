//! The scripts in `results/analyses` must not damage the host, whichever of their steps fails.
//!
//! Each script runs with a `PATH` that contains only mocks and a few harmless tools, so it cannot reach the real `xfs_io`, `mount` or
//! `iptables`.

#![cfg(target_os = "linux")]

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use crate::program::ended;

const MOCKED: &str = "ip iptables mkfs.ext4 mkfs.xfs mount mountpoint nats-server psql sleep sync truncate umount \
                      unshare valkey-cli valkey-server xfs_io";
const HARMLESS: &str = "grep mkdir mktemp realpath rm sed seq sh tail wc";

/// The scripts that shut down a file system.
const POWER_LOSS_SCRIPTS: [&str; 2] = ["valkey/unsynced.sh", "nats/emptied.py"];

/// The result of running a script against the mocks.
#[derive(Debug)]
struct Outcome {
    code: i32,
    stderr: String,
    /// One line for each call of a mock.
    calls: String,
    is_mounted: bool,
    has_temporary_files: bool,
}

impl Outcome {
    fn count(&self, prefix: &str) -> usize {
        self.calls.lines().filter(|call| call.starts_with(prefix)).count()
    }

    fn is_clean(&self) -> bool {
        !self.is_mounted && !self.has_temporary_files
    }
}

/// Runs a script with one of the faults that `scripts/mock.sh` defines. Panics if the script leaves a server running or shuts down a
/// directory that is not a mount point.
fn run(script: &str, arguments: &[&str], fault: &str) -> Outcome {
    let harness = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mocks = harness.join("tests/extended/scripts");
    let directory = tempfile::tempdir().expect("a temporary directory can be created");
    let at = |name: &str| directory.path().join(name);
    for name in ["bin", "lib", "tmp"] {
        fs::create_dir(at(name)).expect("the directory is writable");
    }
    for tool in MOCKED.split(' ') {
        symlink(mocks.join("mock.sh"), at("bin").join(tool)).expect("the directory is writable");
    }
    for tool in HARMLESS.split(' ') {
        let real = ["/usr/bin", "/bin"].map(|bin| Path::new(bin).join(tool)).into_iter().find(|path| path.exists());
        symlink(real.expect("the tool is installed"), at("bin").join(tool)).expect("the directory is writable");
    }
    // Python scripts import from the `lib` directory next to them, so the test runs a copy.
    fs::copy(harness.join("../results/analyses").join(script), at("script")).expect("the script exists");
    fs::copy(mocks.join("nats.py"), at("lib/nats.py")).expect("the mock exists");

    let is_python = Path::new(script).extension().is_some_and(|extension| extension == "py");
    let mut command = Command::new(if is_python { "/usr/bin/python3" } else { "/bin/sh" });
    command.arg(at("script")).args(arguments).current_dir(directory.path()).env_clear();
    command.env("PATH", at("bin")).env("TMPDIR", at("tmp")).env("MOCK", directory.path()).env("MOCK_FAULT", fault);
    let ended = ended(&mut command);

    let outcome = Outcome {
        code: ended.code,
        stderr: ended.stderr,
        calls: fs::read_to_string(at("calls")).unwrap_or_default(),
        is_mounted: at("mounted").exists(),
        has_temporary_files: fs::read_dir(at("tmp")).expect("the directory exists").next().is_some(),
    };
    assert_eq!(outcome.count("HOST SHUTDOWN"), 0, "{script} with {fault}: {outcome:#?}");
    for server in fs::read_to_string(at("servers")).unwrap_or_default().lines() {
        assert!(!Path::new("/proc").join(server).exists(), "{script} with {fault} left a server: {outcome:#?}");
    }
    outcome
}

#[test]
fn a_successful_script_shuts_down_its_image_once_and_cleans_up() {
    for script in POWER_LOSS_SCRIPTS {
        let outcome = run(script, &["xfs"], "none");
        assert!(outcome.code == 0 && outcome.count("xfs_io") == 1 && outcome.is_clean(), "{script}: {outcome:#?}");
    }
}

#[test]
fn a_bad_argument_stops_a_script_before_it_does_anything() {
    for script in POWER_LOSS_SCRIPTS {
        for arguments in [&[][..], &["xsf"], &["xfs; true"], &["xfs", "extra"]] {
            let outcome = run(script, arguments, "none");
            assert!(outcome.code != 0 && outcome.stderr.contains("usage: "), "{script}: {outcome:#?}");
            assert!(outcome.calls.is_empty() && outcome.is_clean(), "{script}: {outcome:#?}");
        }
    }
}

#[test]
fn a_failed_step_prevents_the_shutdown_and_leaves_nothing_behind() {
    for (script, arguments) in POWER_LOSS_SCRIPTS.into_iter().zip([&["ext4"][..], &["ext4", "sync"]]) {
        for fault in ["truncate", "mkfs.ext4", "mount", "silent-mount", "sync", "lost-mount"] {
            let outcome = run(script, arguments, fault);
            let has_stopped = outcome.code != 0 && outcome.count("xfs_io") == 0;
            assert!(has_stopped && outcome.is_clean(), "{script} with {fault}: {outcome:#?}");
        }
        let outcome = run(script, arguments, "terminated");
        assert!(outcome.code != 0 && outcome.count("xfs_io") == 0 && outcome.is_clean(), "{script}: {outcome:#?}");
    }
}

#[test]
fn a_directory_that_cannot_be_unmounted_is_not_deleted() {
    for script in POWER_LOSS_SCRIPTS {
        let outcome = run(script, &["xfs"], "umount");
        assert!(outcome.code != 0 && outcome.has_temporary_files, "{script}: {outcome:#?}");
    }
}

#[test]
fn a_server_that_already_uses_the_port_is_left_alone() {
    let outcome = run("valkey/unsynced.sh", &["xfs"], "foreign-server");
    assert!(outcome.code != 0 && outcome.is_clean(), "{outcome:#?}");
    assert_eq!(outcome.count("valkey-cli"), outcome.count("valkey-cli -p 7101 INFO"), "{outcome:#?}");
}

#[test]
fn firewall_rules_change_only_in_a_new_network_namespace() {
    let outcome = run("valkey/stale.sh", &[], "none");
    assert!(outcome.code == 0 && outcome.count("iptables") == 4 && outcome.is_clean(), "{outcome:#?}");
    for fault in ["unshare", "ip", "host-network"] {
        let outcome = run("valkey/stale.sh", &[], fault);
        assert!(outcome.code != 0 && outcome.count("iptables") == 0 && outcome.is_clean(), "{fault}: {outcome:#?}");
    }
}

#[test]
fn sql_scripts_work_only_in_a_schema_that_they_created() {
    for script in ["postgresql/gist.sh", "postgresql/summarized.sh"] {
        let outcome = run(script, &[], "none");
        let schema = outcome.calls.lines().next().and_then(|call| call.strip_prefix("psql -q -c CREATE SCHEMA "));
        let schema = schema.expect("the first call creates the schema");
        assert!(outcome.calls.contains(&format!("search_path={schema}\n")), "{outcome:#?}");
        assert!(outcome.calls.contains(&format!("DROP SCHEMA {schema} CASCADE")), "{outcome:#?}");

        let outcome = run(script, &[], "psql");
        assert!(outcome.code != 0 && outcome.count("psql") == 1, "{outcome:#?}");
    }
}
