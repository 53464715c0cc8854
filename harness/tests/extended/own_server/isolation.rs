//! Tests how nodes see the project directory and the host directories that the config file shares with them.

use std::fs;

use netsplit_processes::PROJECT_DIRECTORY;

use super::Project;
use crate::program::run_expecting_exit;

#[test]
fn node_writes_reach_the_host_only_in_shared_directories() {
    let extra_config = "share = ['out']\nprepare = ['/bin/sh', '-ec', 'cd {here}; echo {name} >out/{name}; echo >store.py.new; rm client.py']";
    let project = Project::with_store_server("plain", extra_config, "").with_file("out/keep", "");
    project.run(0);
    assert_eq!([project.read("out/n1"), project.read("out/n2")], ["n1\n", "n2\n"]);
    assert!(!project.0.path().join("store.py.new").exists() && project.0.path().join("client.py").exists());
}

#[test]
fn reports_a_missing_shared_directory() {
    let output =
        run_expecting_exit(70, &mut Project::with_store_server("plain", "share = ['absent']", "").run_command(""))
            .combined_output();
    assert!(output.contains("cannot mount") && output.contains("absent"), "{output}");
}

#[test]
fn a_capsule_cannot_gain_a_shared_directory_without_consent() {
    let project = Project::with_store_server("plain", "", "");
    project.run(0);
    let mut capsule: serde_json::Value = serde_json::from_str(&project.read("runs/latest/capsule.json")).unwrap();
    capsule["plan"]["cluster"]["share"] = serde_json::json!(["runs"]);
    let project = project.with_file("edited.json", &capsule.to_string());
    let output = run_expecting_exit(70, &mut project.netsplit("replay edited.json")).combined_output();
    assert!(output.contains("with write access to runs"), "{output}");
}

#[test]
fn a_run_replays_from_a_checkout_at_another_path() {
    let project = Project::with_store_server("plain", "prepare = 'realpath {here}/store.py'", "");
    project.run(0);
    let log = project.read("runs/latest/log.txt");
    assert!(log.contains(&format!("{PROJECT_DIRECTORY}/store.py")), "{log}");

    let other_dir = tempfile::tempdir().unwrap();
    let checkout_dir = other_dir.path().join("a/much/longer/path");
    fs::create_dir_all(&checkout_dir).unwrap();
    for name in ["netsplit.toml", "store.py"] {
        fs::copy(project.0.path().join(name), checkout_dir.join(name)).unwrap();
    }
    run_expecting_exit(0, project.run_command("").current_dir(&checkout_dir));
    assert_eq!(fs::read_to_string(checkout_dir.join("runs/latest/log.txt")).unwrap(), log);
    let capsule_path = project.0.path().join("runs/latest/capsule.json");
    run_expecting_exit(0, project.netsplit("replay").arg(capsule_path).current_dir(&checkout_dir));
}
