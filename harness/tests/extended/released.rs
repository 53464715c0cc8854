//! Checks that the configs and capsules of real programs from earlier releases still work. Needs Python and Redis.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

#[path = "../support/stored_files.rs"]
mod stored_files;

use stored_files::StoredFiles;

use crate::program::run_expecting_exit;

const APPLICATION: &str = "b9d494f/application";

#[test]
fn server_config_finds_its_stale_read() {
    let files = StoredFiles::copy("47a2e1c");
    let arguments = "run cluster/netsplit.toml --nemesis partition --duration 5s --no-shrink --format json";
    let output = run_expecting_exit(1, &mut files.netsplit(arguments));
    assert!(output.stdout.contains("stale-read"), "{}", output.stdout);
}

#[test]
fn application_fails_only_under_its_schedule() {
    let files = StoredFiles::copy(APPLICATION);
    run_expecting_exit(0, &mut files.netsplit("run netsplit.toml --nemesis none --duration 3s"));
    let arguments = "run netsplit.toml --schedule schedule.toml --duration 15s --no-shrink --format json";
    let output = run_expecting_exit(1, &mut files.netsplit(arguments));
    assert!(output.stdout.contains("no-link-is-stored-twice"), "{}", output.stdout);
}

#[test]
fn application_capsules_replay_to_their_verdict() {
    for release in ["b9d494f", "c8a6ded", "21bc792", "a38d9d2"] {
        // All of these capsules were recorded with the same application.
        let files = StoredFiles::copy(APPLICATION);
        let capsule = StoredFiles::copy(release).read("application/capsule.json");
        std::fs::write(files.path("capsule.json"), capsule).unwrap();

        let output = run_expecting_exit(1, &mut files.netsplit("replay capsule.json --run-programs --format json"));
        assert!(output.stdout.contains(r#""verdict":"invalid""#), "{release}: {}", output.combined_output());
    }
}

#[test]
fn application_regression_test_fails_until_the_bug_is_fixed() {
    let files = StoredFiles::copy(APPLICATION);
    let replay = "replay netsplit-regressions/stored-twice.json --run-programs";
    run_expecting_exit(1, &mut files.netsplit(replay));
    let without_retry = files.read("web.py").replace("range(2)", "range(1)");
    std::fs::write(files.path("web.py"), without_retry).unwrap();
    run_expecting_exit(0, &mut files.netsplit(replay));
}
