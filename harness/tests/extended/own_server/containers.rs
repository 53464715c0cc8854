//! Tests that services start, stop and restart as they do with Docker Compose.

use super::Project;
use crate::program::run_expecting_exit;

fn project(setup_command: &str) -> Project {
    let compose = "services:
  web:
    image: python
    command: /usr/bin/python3 -I -S /app/main.py
    volumes: ['.:/app', /data]
    tmpfs: /cache
    ports: ['8080:80']
    stop_grace_period: 15s
    healthcheck: { test: [CMD, /usr/bin/python3, -c, 'import os; os.stat(\"/data/migrated\")'] }";
    Project::new(&format!(
        "compose = '.'\nstartup_timeout = '5s'\ntimeouts = []\nactions.a.post = 'http://web/'
        setup = {{ service = 'web', run = '{setup_command}' }}"
    ))
    .with_file("compose.yaml", compose)
    .with_file("main.py", include_str!("containers.py"))
}

#[test]
fn a_restart_follows_the_whole_grace_period_reuses_the_pid_and_empties_the_memory() {
    let project = project("true").with_fault("at = '7500ms'\nfor = '100ms'\nstop = 'web'");
    project.run(0);
    let log = project.read("runs/latest/log.txt");
    assert!(log.contains("found True False False True"), "{log}");
}

#[test]
fn the_setup_follows_the_health_check_and_closing_an_idle_connection_is_no_hang() {
    let run = project("test -e /data/migrated").run(0);
    assert_eq!(run.count_events("invoke", "setup"), 1);
    assert!(run.count_events("info", "a") > 0, "some requests cross the close of their connection");
}

#[test]
fn a_failed_command_shows_its_whole_error() {
    project("(echo no table; echo ^) >&2; false").run(2).assert_output_contains("no table ^");
    let project = project("(echo no table; seq 150) >&2; false");
    project.run(2).assert_output_contains("log.txt has the whole error");
    assert!(project.read("runs/latest/log.txt").contains("a command failed: no table"));
}

#[test]
fn the_first_action_addresses_the_application_even_if_it_cannot_run_yet() {
    for (keys, url, message) in [
        ("image: shop, ports: ['222:22', '81:3000']", "localhost:81", "check out its source"),
        ("image: shop, command: sh -c 'serve --port 90'", "web:90", "are not available"),
        ("image: debian, command: sh, expose: [91], scale: 2, volumes: ['./data:/tmp']", "web:91", "not shared"),
    ] {
        let others = "db: { image: redis }, mail: { image: axllent/mailpit, ports: ['8025:8025'] }";
        let project = Project::new("")
            .with_file("a/compose.yaml", &format!("services: {{ {others}, web: {{ depends_on: [mail], {keys} }} }}"));
        let output = run_expecting_exit(0, &mut project.netsplit("init --compose a/compose.yaml")).combined_output();
        let config = project.read("a/netsplit.toml");
        assert!(config.contains(&format!("\nget = \"http://{url}/\"")), "{config}");
        assert!(config.contains("\n[override.mail]\nskip = true") && output.contains(message), "{config}{output}");
    }
}
