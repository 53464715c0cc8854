//! Tests that the scripts in `results/analyses` do not damage the host, regardless of which step fails.
//!
//! Each script runs with a `PATH` that contains only mocks and a few harmless tools, so it cannot reach the real
//! `xfs_io`, `mount` or `iptables`.

#![cfg(target_os = "linux")]

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use crate::program::run_to_completion;

const MOCKED_TOOLS: &str = "ip iptables mkfs.ext4 mkfs.xfs mount mountpoint nats-server psql sleep sync truncate umount \
                      unshare valkey-cli valkey-server xfs_io";
const HARMLESS_TOOLS: &str = "grep mkdir mktemp realpath rm sed seq sh tail wc";

/// The scripts that shut down a file system.
const POWER_LOSS_SCRIPTS: [&str; 2] = ["valkey/unsynced.sh", "nats/emptied.py"];

/// The result of running a script against the mocks.
#[derive(Debug)]
struct ScriptOutcome {
    exit_code: i32,
    stderr: String,
    /// The log of calls to the mocks, with one line per call.
    call_log: String,
    /// Whether the script left its file system image mounted.
    is_mounted: bool,
    has_temporary_files: bool,
}

impl ScriptOutcome {
    fn count_calls(&self, prefix: &str) -> usize {
        self.call_log.lines().filter(|call| call.starts_with(prefix)).count()
    }

    fn has_cleaned_up(&self) -> bool {
        !self.is_mounted && !self.has_temporary_files
    }
}

/// Runs a script with one of the faults that `scripts/mock.sh` defines. Panics if the script leaves a server running or
/// shuts down a directory that is not a mount point.
fn run_script(script: &str, arguments: &[&str], fault: &str) -> ScriptOutcome {
    let harness_dir = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mocks_dir = harness_dir.join("tests/extended/scripts");
    let directory = tempfile::tempdir().expect("a temporary directory can be created");
    let temp_path = |name: &str| directory.path().join(name);
    for name in ["bin", "lib", "tmp"] {
        fs::create_dir(temp_path(name)).expect("the directory is writable");
    }
    for tool in MOCKED_TOOLS.split(' ') {
        symlink(mocks_dir.join("mock.sh"), temp_path("bin").join(tool)).expect("the directory is writable");
    }
    for tool in HARMLESS_TOOLS.split(' ') {
        let real_path =
            ["/usr/bin", "/bin"].map(|bin| Path::new(bin).join(tool)).into_iter().find(|path| path.exists());
        symlink(real_path.expect("the tool is installed"), temp_path("bin").join(tool))
            .expect("the directory is writable");
    }
    // Python scripts import from the `lib` directory next to them, so the test runs a copy.
    fs::copy(harness_dir.join("../results/analyses").join(script), temp_path("script")).expect("the script exists");
    fs::copy(mocks_dir.join("nats.py"), temp_path("lib/nats.py")).expect("the mock exists");

    let is_python = Path::new(script).extension().is_some_and(|extension| extension == "py");
    let mut command = Command::new(if is_python { "/usr/bin/python3" } else { "/bin/sh" });
    command.arg(temp_path("script")).args(arguments).current_dir(directory.path()).env_clear();
    command
        .env("PATH", temp_path("bin"))
        .env("TMPDIR", temp_path("tmp"))
        .env("MOCK", directory.path())
        .env("MOCK_FAULT", fault);
    let result = run_to_completion(&mut command);

    let outcome = ScriptOutcome {
        exit_code: result.code,
        stderr: result.stderr,
        call_log: fs::read_to_string(temp_path("calls")).unwrap_or_default(),
        is_mounted: temp_path("mounted").exists(),
        has_temporary_files: fs::read_dir(temp_path("tmp")).expect("the directory exists").next().is_some(),
    };
    assert_eq!(outcome.count_calls("HOST SHUTDOWN"), 0, "{script} with {fault}: {outcome:#?}");
    for server_pid in fs::read_to_string(temp_path("servers")).unwrap_or_default().lines() {
        assert!(!Path::new("/proc").join(server_pid).exists(), "{script} with {fault} left a server: {outcome:#?}");
    }
    outcome
}

#[test]
fn a_successful_script_shuts_down_its_image_once_and_cleans_up() {
    for script in POWER_LOSS_SCRIPTS {
        let outcome = run_script(script, &["xfs"], "none");
        assert!(
            outcome.exit_code == 0 && outcome.count_calls("xfs_io") == 1 && outcome.has_cleaned_up(),
            "{script}: {outcome:#?}"
        );
    }
}

#[test]
fn a_bad_argument_stops_a_script_before_it_does_anything() {
    for script in POWER_LOSS_SCRIPTS {
        for arguments in [&[][..], &["xsf"], &["xfs; true"], &["xfs", "extra"]] {
            let outcome = run_script(script, arguments, "none");
            assert!(outcome.exit_code != 0 && outcome.stderr.contains("usage: "), "{script}: {outcome:#?}");
            assert!(outcome.call_log.is_empty() && outcome.has_cleaned_up(), "{script}: {outcome:#?}");
        }
    }
}

#[test]
fn a_failed_step_prevents_the_shutdown_and_leaves_nothing_behind() {
    for (script, arguments) in POWER_LOSS_SCRIPTS.into_iter().zip([&["ext4"][..], &["ext4", "sync"]]) {
        for fault in ["truncate", "mkfs.ext4", "mount", "silent-mount", "sync", "lost-mount"] {
            let outcome = run_script(script, arguments, fault);
            let failed_before_shutdown = outcome.exit_code != 0 && outcome.count_calls("xfs_io") == 0;
            assert!(failed_before_shutdown && outcome.has_cleaned_up(), "{script} with {fault}: {outcome:#?}");
        }
        let outcome = run_script(script, arguments, "terminated");
        assert!(
            outcome.exit_code != 0 && outcome.count_calls("xfs_io") == 0 && outcome.has_cleaned_up(),
            "{script}: {outcome:#?}"
        );
    }
}

#[test]
fn a_directory_that_cannot_be_unmounted_is_not_deleted() {
    for script in POWER_LOSS_SCRIPTS {
        let outcome = run_script(script, &["xfs"], "umount");
        assert!(outcome.exit_code != 0 && outcome.has_temporary_files, "{script}: {outcome:#?}");
    }
}

#[test]
fn a_server_that_already_uses_the_port_is_left_alone() {
    let outcome = run_script("valkey/unsynced.sh", &["xfs"], "foreign-server");
    assert!(outcome.exit_code != 0 && outcome.has_cleaned_up(), "{outcome:#?}");
    assert_eq!(outcome.count_calls("valkey-cli"), outcome.count_calls("valkey-cli -p 7101 INFO"), "{outcome:#?}");
}

#[test]
fn firewall_rules_change_only_in_a_new_network_namespace() {
    let outcome = run_script("valkey/stale.sh", &[], "none");
    assert!(outcome.exit_code == 0 && outcome.count_calls("iptables") == 4 && outcome.has_cleaned_up(), "{outcome:#?}");
    for fault in ["unshare", "ip", "host-network"] {
        let outcome = run_script("valkey/stale.sh", &[], fault);
        assert!(
            outcome.exit_code != 0 && outcome.count_calls("iptables") == 0 && outcome.has_cleaned_up(),
            "{fault}: {outcome:#?}"
        );
    }
}

#[test]
fn sql_scripts_work_only_in_a_schema_that_they_created() {
    for script in ["postgresql/gist.sh", "postgresql/summarized.sh"] {
        let outcome = run_script(script, &[], "none");
        let schema = outcome.call_log.lines().next().and_then(|call| call.strip_prefix("psql -q -c CREATE SCHEMA "));
        let schema = schema.expect("the first call creates the schema");
        assert!(outcome.call_log.contains(&format!("search_path={schema}\n")), "{outcome:#?}");
        assert!(outcome.call_log.contains(&format!("DROP SCHEMA {schema} CASCADE")), "{outcome:#?}");

        let outcome = run_script(script, &[], "psql");
        assert!(outcome.exit_code != 0 && outcome.count_calls("psql") == 1, "{outcome:#?}");
    }
}
