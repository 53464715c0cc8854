//! Tests how test commands are found and planned.

use std::collections::BTreeSet;
use std::fs;

use serde_json::json;

use super::*;
use crate::config;
use crate::config_types::ProgramCluster;

const CONFIG: &str = "command = 'server'\n[test_commands]\ndirectory = 'test'\n";

/// Creates a project with these scripts. A name that ends in `.txt` is a plain text file.
fn create_project(scripts: &[&str]) -> tempfile::TempDir {
    let project = tempfile::tempdir().unwrap();
    for name in scripts {
        let path = project.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        let is_text = path.extension().is_some_and(|extension| extension == "txt");
        fs::write(path, if is_text { "text" } else { "#!/usr/bin/env -S python3 -u\r\n" }).unwrap();
    }
    project
}

fn read(config: &str, scripts: &[&str]) -> Result<ProgramCluster, (Option<usize>, String)> {
    let project = create_project(scripts);
    fs::write(project.path().join("netsplit.toml"), config).unwrap();
    config::read(&project.path().join("netsplit.toml")).map_err(|error| (error.line, error.reason))
}

fn found(cluster: &ProgramCluster) -> &[TestCommand] {
    &cluster.application.test_commands.as_ref().unwrap().found
}

#[test]
fn finds_the_commands_of_one_template_and_ignores_helpers() {
    let scripts = ["test/first_a", "test/anytime_b.py", "test/helper_c", "test/notes.txt", "test/lib/anytime_d"];
    let cluster = read(CONFIG, &scripts).unwrap();
    let commands: Vec<_> = found(&cluster).iter().map(|command| (&*command.path, command.kind)).collect();
    assert_eq!(commands, [("test/anytime_b.py", Kind::Anytime), ("test/first_a", Kind::First)]);
    assert!(
        cluster
            .literal_commands()
            .contains(&["/usr/bin/env", "-S python3 -u", "test/first_a"].map(String::from).into())
    );
}

#[test]
fn finds_a_template_that_is_spread_over_the_mounts_of_services() {
    let project = create_project(&["a.py", "tests/main/anytime_a", "tests/main/finally_b", "tests/helper_x/anytime_c"]);
    let services = json!({
        "one": { "command": ["sleep"], "mounts": { "/opt/antithesis/test/v1/main/anytime_a": "a.py" } },
        "two": { "command": ["sleep"], "mounts": { "/opt/antithesis/test/v1": "tests" } },
        "db": { "command": ["db"], "mounts": { "/code": "." } },
    });
    let application = json!({ "services": services, "test_commands": {} });
    let config = json!({ "command": "a", "file": project.path().join("netsplit.toml"), "application": application });
    let mut cluster: ProgramCluster = serde_json::from_value(config).unwrap();
    discover(&mut cluster).unwrap();
    let names: Vec<_> = found(&cluster).iter().map(|command| (&*command.name, command.service.as_deref())).collect();
    let expected =
        [("main/anytime_a@one", Some("one")), ("main/anytime_a@two", Some("two")), ("finally_b", Some("two"))];
    assert_eq!(names, expected);
    assert_eq!(found(&cluster)[2].path, "/opt/antithesis/test/v1/main/finally_b");
}

#[test]
fn a_mistake_is_reported_with_its_line() {
    let valid_scripts: &[&str] = &["test/anytime_a"];
    for (config, scripts, line, expected) in [
        (CONFIG.to_owned(), &[][..], 2, "does not exist"),
        (CONFIG.to_owned(), &["test/notes.txt"], 2, "test has nothing to run"),
        (CONFIG.to_owned(), &["test/a/anytime_a", "test/b/first_a"], 2, "test/b has nothing to run"),
        (CONFIG.to_owned(), &["test/anytime_a", "test/paralel_driver_b"], 2, "without a known prefix"),
        (CONFIG.to_owned(), &["test/anytime_a.txt"], 2, "`#!/bin/sh`"),
        (CONFIG.replace("'test'", "'/test'"), valid_scripts, 2, "no service has test commands"),
        (format!("{CONFIG}service = 'api'"), valid_scripts, 4, "unknown service `api`"),
        (format!("{CONFIG}max_rate = 0"), valid_scripts, 4, "from 1 to"),
        (format!("real_time = true\n{CONFIG}"), valid_scripts, 3, "real-time"),
        (format!("assertions = false\nwait_for_setup_complete = true\n{CONFIG}"), valid_scripts, 2, "`assertions"),
    ] {
        let (actual_line, reason) = read(&config, scripts).unwrap_err();
        assert!(actual_line == Some(line) && reason.contains(expected), "{expected}: {actual_line:?}: {reason}");
    }
}

#[test]
fn a_run_uses_one_template_and_a_singleton_is_its_only_driver() {
    let scripts = [
        "test/a/parallel_driver_a",
        "test/a/serial_driver_b",
        "test/a/singleton_driver_c",
        "test/a/singleton_driver_d",
        "test/a/anytime_e",
        "test/a/eventually_f",
        "test/b/singleton_driver_g",
    ];
    let cluster = read(CONFIG, &scripts).unwrap();
    let shape = WorkloadShape { nodes: vec!["n1".into()], clients: 3, length: Duration::from_secs(30), rate: 70 };
    let mut combinations = BTreeSet::new();
    for seed in 0..40 {
        let scripts = cluster.generate_test_commands(seed, &shape);
        let names: Vec<&str> = scripts.iter().flatten().map(|planned_op| &*planned_op.op.f).collect();
        assert!(names.len() <= 61 && names.iter().filter(|name| name.starts_with("singleton")).count() <= 1);
        let letters: BTreeSet<char> = names.iter().filter_map(|name| name.chars().last()).collect();
        combinations.insert(String::from_iter(letters));
    }
    assert_eq!(Vec::from_iter(combinations), ["abe", "ce", "de", "g"]);
}
