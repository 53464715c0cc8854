//! Tests the config keys that adapt netsplit to unmodified services.

use std::process::Command;

use super::Project;
use crate::program::run_expecting_exit;

#[test]
fn reads_values_from_a_redirect_header_or_a_json_field_named_by_the_key() {
    let links_project = Project::with_store_server("links", "", "ok = [302]");
    links_project
        .replace_in_config("get =", "header = 'location'\nvalue = '/target/{value}'\nget =")
        .run(0)
        .assert_output_contains("100% succeeded");
    Project::with_store_server("json", "", "")
        .replace_in_config("get =", "value = '/{key}'\nget =")
        .run(0)
        .assert_output_contains("100% succeeded");
}

#[test]
fn requests_without_a_key_placeholder_use_a_single_key() {
    let run = Project::with_store_server("plain", "", "").replace_in_config("{key}", "only").run(0);
    assert!(run.count_events("ok", "read") > 10 && run.events("ok", "read").all(|read| read["key"] == "k0"));
}

#[test]
fn readiness_probe_can_use_another_port() {
    let project = Project::with_store_server("plain", "ready = { get = '/health', port = 81 }", "");
    project.run(0);
    let output = run_expecting_exit(70, &mut project.replace_in_config("81", "82").run_command("")).combined_output();
    assert!(output.contains("connect to port 82"), "{output}");
}

/// Each attempt takes 400 ms, so the startup time runs out during the third attempt.
#[test]
fn node_that_rejects_the_readiness_probe_is_not_reported_as_unresponsive() {
    let project = Project::with_store_server("plain", "ready = { get = '/health' }", "")
        .replace_in_config("nodes = 2", "nodes = 1");
    let output = run_expecting_exit(70, &mut project.run_command("--latency 100ms")).combined_output();
    assert!(output.contains("404") && !output.contains("did not answer"), "{output}");
}

#[test]
fn per_node_prepare_command_can_read_a_copied_directory() {
    let extra_config = "copy = ['etc']\nnode.n2.prepare = 'cat etc/deep/a {here}/etc/b'
        also.guard = { command = 'sleep 100', prepare = 'echo guarded' }";
    let project = Project::with_store_server("plain", extra_config, "")
        .with_file("etc/deep/a", "copied ")
        .with_file("etc/b", "and beside\n");
    project.run(0);
    let log = project.read("runs/latest/log.txt");
    let prepare_output_lines: Vec<&str> = log.lines().filter(|line| line.ends_with("copied and beside")).collect();
    assert!(
        prepare_output_lines.len() == 1 && prepare_output_lines[0].contains(" n2 ") && log.contains("guarded"),
        "{log}"
    );
    run_expecting_exit(0, &mut project.netsplit("replay runs/latest"));
    assert!(project.read("runs/latest/capsule.json").contains("\"etc/deep/a\""), "a replay can list the changed files");
}

#[test]
fn version_manager_is_queried_once_and_its_shim_never_runs() {
    let project = Project::with_store_server("plain", "", "")
        .replace_in_config("/usr/bin/python3", "python3")
        .with_file("shims/python3", "#!/bin/sh\nexport PYENV_ROOT=\"/usr\"\nexec \"pyenv\" exec python3 \"$@\"\n")
        .with_file("shims/pyenv", "#!/bin/sh\necho \"$@\" >>asked\necho $PYENV_ROOT/bin/python3\n");
    let shims_dir = project.0.path().join("shims");
    run_expecting_exit(0, Command::new("chmod").args(["-R", "+x"]).arg(&shims_dir));
    run_expecting_exit(0, project.run_command("").env("PATH", format!("{}:/usr/bin:/bin", shims_dir.display())));
    assert_eq!(project.read("asked"), "which python3\n");
}
