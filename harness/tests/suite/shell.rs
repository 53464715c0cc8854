//! Tests shell completions, the man page, and the commands that new users start with: `doctor`, `list` and `new`.

use std::path::Path;

use crate::program::{netsplit, run_expecting_exit, run_to_completion};

/// Runs a command that must succeed and returns its stdout.
fn run_for_stdout(arguments: &[&str]) -> String {
    run_expecting_exit(0, netsplit().args(arguments)).stdout
}

#[test]
fn completions_and_man_page_cover_every_command() {
    let help = run_for_stdout(&["--help"]);
    let (command_list, _) = help.split_once("Options:").expect("the options follow the commands");
    let commands: Vec<&str> =
        command_list.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next()).collect();
    assert!(commands.len() >= 21 && commands.contains(&"planted-bugs"), "{help}");
    let completion_scripts = ["bash", "zsh", "fish"].map(|shell| (shell, run_for_stdout(&["completions", shell])));
    // The roff format escapes hyphens.
    let man_page = run_for_stdout(&["man"]).replace("\\-", "-");
    for command in commands {
        for (shell, script) in &completion_scripts {
            assert!(script.contains(command), "{command} in {shell}");
        }
        assert!(man_page.contains(&format!("netsplit-{command}(1)")), "{command} in the man page");
    }
}

#[test]
fn doctor_checks_determinism_and_reports_the_platform() {
    let output = run_for_stdout(&["doctor"]);
    assert!(output.contains("two runs of one seed produced the same") && output.contains("redis-server"), "{output}");
    let platform = netsplit_processes::Platform::current();
    assert!(output.contains(&format!("platform      {platform}")), "{output}");
    assert_eq!(output.contains("real programs supported"), platform.supports_engine(), "{output}");
}

#[test]
fn list_shows_every_system_with_its_guarantees() {
    let system_list = run_for_stdout(&["list", "systems"]);
    for system in netsplit::registry::SYSTEMS {
        assert!(system_list.contains(&format!("  {} ", system.name)), "{}", system.name);
    }
    assert!(!system_list.contains("\n      gives up     "), "the list should omit details");
    let output = format!("\n{}", run_for_stdout(&["list", "systems", "raft", "raft-no-fsync", "redis-everysec"]));
    let raft_details =
        output.split("\n  raft ").nth(1).and_then(|rest| rest.split("\n\n").next()).expect("raft is listed");
    for expected_text in
        ["guarantees   linearizable under the standard faults", "gives up ", "supports ", "source ", "Ongaro"]
    {
        assert!(raft_details.contains(expected_text), "{expected_text} of {raft_details}");
    }
    let words: Vec<&str> = output.split_whitespace().collect();
    assert!(
        words.join(" ").contains("violates linearizable under the standard faults; anomalies: lost, stale-read"),
        "{output}"
    );
    let (_, trade_off) = output.split_once("\n  redis-everysec ").expect("it is listed");
    assert!(trade_off.contains("tested as ") && !trade_off.contains("violates "), "{trade_off}");
}

#[test]
fn new_creates_a_crate_with_the_given_netsplit_source_and_never_overwrites() {
    let dir = tempfile::tempdir().unwrap();
    let harness_dir = env!("CARGO_MANIFEST_DIR");
    let run_new = |name: &str, netsplit_source: &str| {
        run_to_completion(netsplit().args(["new", name, "--netsplit", netsplit_source]).current_dir(dir.path())).code
    };
    assert_eq!(run_new("my-store", harness_dir), 0);
    let read_file = |path: &str| std::fs::read_to_string(dir.path().join(path)).expect(path);
    let manifest = read_file("my-store/Cargo.toml").parse::<toml::Table>().expect("the manifest is valid TOML");
    assert_eq!(manifest["package"]["name"].as_str(), Some("my-store"));
    let netsplit_path = manifest["dependencies"]["netsplit"]["path"].as_str().expect("the dependency has a path");
    assert_eq!(Path::new(netsplit_path).canonicalize().ok(), Path::new(harness_dir).canonicalize().ok());
    assert_eq!(manifest["dependencies"]["netsplit"]["optional"].as_bool(), Some(true));
    let testing_crate_path =
        manifest["dependencies"]["netsplit-testing"]["path"].as_str().expect("the dependency has a path");
    assert_eq!(Path::new(testing_crate_path), Path::new(netsplit_path).join("testing"));
    assert!(read_file("my-store/tests/register.rs").contains("use my_store::{REGISTER, WORKLOAD};"));
    assert_eq!(read_file("my-store/src/lib.rs"), include_str!("../../template/lib.rs"));
    let workflow = read_file("my-store/.github/workflows/netsplit.yml");
    assert!(workflow.starts_with("# Chaos tests of my-store.") && workflow.contains("--example netsplit -- campaign"));
    assert!(read_file("my-store/.cargo/config.toml").contains("tokio_unstable"));
    assert_eq!(run_new("from-git", "https://git.example/netsplit"), 0);
    let manifest = read_file("from-git/Cargo.toml");
    assert!(manifest.contains("netsplit = { git = \"https://git.example/netsplit\", default-features = false,"));
    assert!(
        manifest.contains("netsplit-testing = { git = \"https://git.example/netsplit\", default-features = false,")
    );
    for rejected_name in ["my-store", "../my-store", "Store", ""] {
        assert_eq!(run_new(rejected_name, harness_dir), 64, "{rejected_name}");
    }
    assert_eq!(run_new("another", "/nowhere"), 64);
}
