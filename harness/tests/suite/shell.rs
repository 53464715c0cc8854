//! What shells, `man` and a newcomer ask of the program.

use std::path::Path;

use crate::program::{ended, ended_with, netsplit};

/// What a command says that must end well.
fn said(arguments: &[&str]) -> String {
    ended_with(0, netsplit().args(arguments)).stdout
}

#[test]
fn completions_and_the_manual_page_know_every_command() {
    let help = said(&["--help"]);
    let (list, _) = help.split_once("Options:").expect("the options follow the commands");
    let commands: Vec<&str> = list.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next()).collect();
    assert!(commands.len() >= 21 && commands.contains(&"planted-bugs"), "{help}");
    let scripts = ["bash", "zsh", "fish"].map(|shell| (shell, said(&["completions", shell])));
    // roff escapes hyphens.
    let man = said(&["man"]).replace("\\-", "-");
    for command in commands {
        for (shell, script) in &scripts {
            assert!(script.contains(command), "{command} in {shell}");
        }
        assert!(man.contains(&format!("netsplit-{command}(1)")), "{command} in the man page");
    }
}

#[test]
fn the_doctor_runs_a_plan_in_two_processes() {
    let said_all = said(&["doctor"]);
    assert!(
        said_all.contains("two runs of one seed produced the same") && said_all.contains("redis-server"),
        "{said_all}"
    );
    let platform = netsplit_processes::Platform::current();
    assert!(said_all.contains(&format!("platform      {platform}")), "{said_all}");
    assert_eq!(said_all.contains("real programs supported"), platform.supports_engine(), "{said_all}");
}

#[test]
fn the_list_shows_every_system_with_its_claim() {
    let rows = said(&["list", "systems"]);
    for system in netsplit::registry::SYSTEMS {
        assert!(rows.contains(&format!("  {} ", system.name)), "{}", system.name);
    }
    assert!(!rows.contains("\n      gives up     "), "the list should omit details");
    let said_all = format!("\n{}", said(&["list", "systems", "raft", "redis-everysec"]));
    let raft = said_all.split("\n  raft ").nth(1).and_then(|rest| rest.split("\n\n").next()).expect("raft is listed");
    for part in ["guarantees   linearizable under the standard faults", "gives up ", "supports ", "source ", "Ongaro"] {
        assert!(raft.contains(part), "{part} of {raft}");
    }
    assert!(
        said_all.contains("violates     linearizable under the standard faults; anomalies: lost, stale-read"),
        "{said_all}"
    );
}

#[test]
fn new_writes_a_crate_that_takes_netsplit_from_where_it_is_and_never_over_anything() {
    let folder = tempfile::tempdir().unwrap();
    let harness = env!("CARGO_MANIFEST_DIR");
    let new = |name: &str, from: &str| {
        ended(netsplit().args(["new", name, "--netsplit", from]).current_dir(folder.path())).code
    };
    assert_eq!(new("my-store", harness), 0);
    let text = |path: &str| std::fs::read_to_string(folder.path().join(path)).expect(path);
    let manifest = text("my-store/Cargo.toml").parse::<toml::Table>().expect("the manifest is valid TOML");
    assert_eq!(manifest["package"]["name"].as_str(), Some("my-store"));
    let dependency = manifest["dependencies"]["netsplit"]["path"].as_str().expect("the dependency has a path");
    assert_eq!(Path::new(dependency).canonicalize().ok(), Path::new(harness).canonicalize().ok());
    assert_eq!(manifest["dependencies"]["netsplit"]["optional"].as_bool(), Some(true));
    let testing = manifest["dependencies"]["netsplit-testing"]["path"].as_str().expect("the dependency has a path");
    assert_eq!(Path::new(testing), Path::new(dependency).join("testing"));
    assert!(text("my-store/tests/register.rs").contains("use my_store::{REGISTER, WORKLOAD};"));
    assert_eq!(text("my-store/src/lib.rs"), include_str!("../../template/lib.rs"));
    let workflow = text("my-store/.github/workflows/netsplit.yml");
    assert!(workflow.starts_with("# Chaos tests of my-store.") && workflow.contains("--example netsplit -- campaign"));
    assert!(!folder.path().join("my-store/.cargo").exists(), "no flag is needed");
    assert_eq!(new("from-git", "https://git.example/netsplit"), 0);
    let manifest = text("from-git/Cargo.toml");
    assert!(manifest.contains("netsplit = { git = \"https://git.example/netsplit\", optional = true }"));
    assert!(manifest.contains("netsplit-testing = { git = \"https://git.example/netsplit\" }"));
    for refused in ["my-store", "../my-store", "Store", ""] {
        assert_eq!(new(refused, harness), 64, "{refused}");
    }
    assert_eq!(new("another", "/nowhere"), 64);
}
