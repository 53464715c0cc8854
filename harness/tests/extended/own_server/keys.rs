//! The file fits services as they are.

use std::process::Command;

use super::Project;
use crate::program::ended_with;

#[test]
fn a_redirect_may_be_the_answer_and_a_value_may_be_under_its_key() {
    let links = Project::store("links", "", "ok = [302]");
    links.changed("get =", "header = 'location'\nvalue = '/target/{value}'\nget =").run(0).says("100.0% succeeded");
    Project::store("json", "", "").changed("get =", "value = '/{key}'\nget =").run(0).says("100.0% succeeded");
}

#[test]
fn requests_without_a_key_are_about_one_object() {
    let run = Project::store("plain", "", "").changed("{key}", "only").run(0);
    assert!(run.count("ok", "read") > 10 && run.events("ok", "read").all(|read| read["key"] == "k0"));
}

#[test]
fn ready_may_ask_another_port() {
    let project = Project::store("plain", "ready = { get = '/health', port = 81 }", "");
    project.run(0);
    let said = ended_with(70, &mut project.changed("81", "82").command("")).said();
    assert!(said.contains("connect to port 82"), "{said}");
}

/// Each try takes 400 ms, so that the start is over in the middle of the third.
#[test]
fn a_node_that_refuses_the_request_of_ready_is_not_said_to_be_silent() {
    let project = Project::store("plain", "ready = { get = '/health' }", "").changed("nodes = 2", "nodes = 1");
    let said = ended_with(70, &mut project.command("--latency 100ms")).said();
    assert!(said.contains("404") && !said.contains("did not answer"), "{said}");
}

#[test]
fn a_single_node_is_prepared_from_a_copied_folder() {
    let keys = "copy = ['etc']\nnode.n2.prepare = 'cat etc/deep/a {here}/etc/b'
        also.guard = { command = 'sleep 100', prepare = 'echo guarded' }";
    let project = Project::store("plain", keys, "").with("etc/deep/a", "copied ").with("etc/b", "and beside\n");
    project.run(0);
    let log = project.read("runs/latest/log.txt");
    let lines: Vec<&str> = log.lines().filter(|line| line.ends_with("copied and beside")).collect();
    assert!(lines.len() == 1 && lines[0].contains(" n2 ") && log.contains("guarded"), "{log}");
    ended_with(0, &mut project.netsplit("replay runs/latest"));
    assert!(project.read("runs/latest/capsule.json").contains("\"etc/deep/a\""), "a replay can list the changed files");
}

#[test]
fn a_version_manager_is_asked_once_and_its_shim_never_runs() {
    let project = Project::store("plain", "", "")
        .changed("/usr/bin/python3", "python3")
        .with("shims/python3", "#!/bin/sh\nexport PYENV_ROOT=\"/usr\"\nexec \"pyenv\" exec python3 \"$@\"\n")
        .with("shims/pyenv", "#!/bin/sh\necho \"$@\" >>asked\necho $PYENV_ROOT/bin/python3\n");
    let shims = project.0.path().join("shims");
    ended_with(0, Command::new("chmod").args(["-R", "+x"]).arg(&shims));
    ended_with(0, project.command("").env("PATH", format!("{}:/usr/bin:/bin", shims.display())));
    assert_eq!(project.read("asked"), "which python3\n");
}
