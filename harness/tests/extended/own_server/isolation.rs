//! The config file decides which host directories nodes see in a special way.

use std::fs;

use netsplit_processes::PROJECT_DIRECTORY;

use super::Project;
use crate::program::ended_with;

#[test]
fn only_a_shared_directory_receives_the_writes_of_nodes() {
    let keys = "share = ['out']\nprepare = ['/bin/sh', '-ec', 'cd {here}; echo {name} >out/{name}; echo >store.py.new; rm client.py']";
    let project = Project::store("plain", keys, "").with("out/keep", "");
    project.run(0);
    assert_eq!([project.read("out/n1"), project.read("out/n2")], ["n1\n", "n2\n"]);
    assert!(!project.0.path().join("store.py.new").exists() && project.0.path().join("client.py").exists());
}

#[test]
fn a_missing_shared_directory_is_named() {
    let said = ended_with(70, &mut Project::store("plain", "share = ['absent']", "").command("")).said();
    assert!(said.contains("cannot mount") && said.contains("absent"), "{said}");
}

#[test]
fn a_capsule_cannot_gain_a_shared_directory_without_consent() {
    let project = Project::store("plain", "", "");
    project.run(0);
    let mut capsule: serde_json::Value = serde_json::from_str(&project.read("runs/latest/capsule.json")).unwrap();
    capsule["plan"]["cluster"]["share"] = serde_json::json!(["runs"]);
    let project = project.with("edited.json", &capsule.to_string());
    let said = ended_with(70, &mut project.netsplit("replay edited.json")).said();
    assert!(said.contains("with write access to runs"), "{said}");
}

#[test]
fn a_plan_of_format_4_keeps_the_path_of_the_host() {
    let prepare = format!("prepare = ['/bin/sh', '-c', 'echo {{here}}; test {{here}} = {PROJECT_DIRECTORY}']");
    let project = Project::store("plain", &prepare, "");
    project.run(0);
    let mut capsule: serde_json::Value = serde_json::from_str(&project.read("runs/latest/capsule.json")).unwrap();
    capsule["plan"]["format"] = 4.into();
    let project = project.with("old.json", &capsule.to_string());
    let said = ended_with(70, &mut project.netsplit("replay old.json")).said();
    assert!(said.contains(project.0.path().to_str().unwrap()) && !said.contains(PROJECT_DIRECTORY), "{said}");
}

#[test]
fn a_run_replays_from_a_checkout_at_another_path() {
    let project = Project::store("plain", "prepare = 'realpath {here}/store.py'", "");
    project.run(0);
    let log = project.read("runs/latest/log.txt");
    assert!(log.contains(&format!("{PROJECT_DIRECTORY}/store.py")), "{log}");

    let elsewhere = tempfile::tempdir().unwrap();
    let checkout = elsewhere.path().join("a/much/longer/path");
    fs::create_dir_all(&checkout).unwrap();
    for name in ["netsplit.toml", "store.py"] {
        fs::copy(project.0.path().join(name), checkout.join(name)).unwrap();
    }
    ended_with(0, project.command("").current_dir(&checkout));
    assert_eq!(fs::read_to_string(checkout.join("runs/latest/log.txt")).unwrap(), log);
    let capsule = project.0.path().join("runs/latest/capsule.json");
    ended_with(0, project.netsplit("replay").arg(capsule).current_dir(&checkout));
}
