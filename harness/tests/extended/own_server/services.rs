//! Tests how the services of a Compose file start, find each other and restart.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};

use serde_json::Value as Json;

use super::Project;
use crate::program::run_expecting_exit;

const CONFIG: &str = "compose = 'compose.yaml'\n[set]\nadd.put = '/{value}'\nread.get = '/'";

/// The exit code of a run whose programs do not start.
const EXIT_NOT_STARTED: i32 = 70;

/// Creates a project with the service `api`, which has the additional keys `api_keys`, and with `other_services`.
fn project_with(api_keys: &str, other_services: &str) -> Project {
    let api = format!("api: {{image: python, command: python -I -S server.py, ports: ['80:8000'], {api_keys}}}");
    let services: Vec<&str> = [api.as_str()].into_iter().chain(other_services.lines().map(str::trim)).collect();
    Project::new(CONFIG)
        .with_file("server.py", include_str!("services/server.py"))
        .with_file("compose.yaml", &format!("services:\n  {}\n", services.join("\n  ")))
}

fn startup_error(project: &Project) -> String {
    run_expecting_exit(EXIT_NOT_STARTED, &mut project.run_command("")).combined_output()
}

fn capsule(project: &Project) -> Json {
    serde_json::from_str(&project.read("runs/latest/capsule.json")).expect("a capsule is JSON")
}

#[test]
fn services_start_in_dependency_order_and_the_workload_follows_soon() {
    let project = project_with(
        "depends_on: {db.migrate_1: {condition: service_completed_successfully}}",
        "db.migrate_1: {image: alpine, command: 'echo migrated', depends_on: {store2: {condition: service_healthy}}}
        seed: {image: alpine, command: 'echo seeded', depends_on: [api]}
        store2: {image: alpine, command: [sh, -c, 'sleep 5; echo healthy | tee /ready; sleep 999'], healthcheck: {test: 'test -f /ready'}}",
    );
    assert_eq!(project.run(0).nodes_of_events("ok", "add"), ["api"]);
    let log = project.read("runs/latest/log.txt");
    let positions = ["healthy", "migrated", "listening", "seeded"].map(|text| log.find(text).expect(text));
    assert!(positions.is_sorted() && log.matches("migrated").count() == 1 && !log.contains("exited"), "{log}");
    let plan = &capsule(&project)["plan"];
    assert!((6_000..=11_000).contains(&plan["start_ms"].as_u64().unwrap()), "{}", plan["start_ms"]);
    assert_eq!(plan["cluster"]["application"]["services"]["seed"]["job"], true);
    run_expecting_exit(0, &mut project.netsplit("replay runs/latest"));
}

#[test]
fn a_service_finds_its_files_its_programs_and_other_services() {
    let script = "#!/bin/sh -e
        for host in api front 172.28.0.5 pool pool-2; do
            python -I -S -c \"import socket; socket.create_connection(('$host', 8000))\"
        done
        test \"$(cat link.txt /etc/app/a.txt nested/a.txt | tr -d '\\n')\" = aaa
        test -L link.txt
        tool
        echo changed > a.txt
        echo all found";
    let project = project_with(
        "networks: {default: {aliases: [front], ipv4_address: 172.28.0.5}}",
        "pool: {image: python, command: python -I -S server.py, deploy: {replicas: 2}}
        test: {image: alpine, command: ./test.sh, working_dir: /code, volumes: ['./src:/code', './src/a.txt:/etc/app/a.txt', './other:/code/nested'], depends_on: [api, pool]}",
    );
    let project = project.with_file("src/test.sh", script).with_file("src/a.txt", "a").with_file("other/a.txt", "a");
    let project = project.with_file("src/node_modules/.bin/tool", "#!/bin/sh\n");
    let path = |name: &str| project.0.path().join(name);
    fs::set_permissions(path("src/node_modules/.bin/tool"), fs::Permissions::from_mode(0o755)).unwrap();
    symlink("a.txt", path("src/link.txt")).unwrap();
    project.run(0);
    assert!(project.read("runs/latest/log.txt").contains("all found"));
    assert!(capsule(&project)["programs"]["src/test.sh"].is_string());
    assert!(project.read("src/a.txt") == "a" && !path("src/nested").exists() && !path("items").exists());
}

#[test]
fn the_restart_policy_decides_whether_a_service_comes_back() {
    project_with("environment: {CRASH: 1}, restart: on-failure", "").run(0);
    let project = project_with("environment: {CRASH: 1}", "");
    assert_eq!(project.run(3).assert_output_contains("no restart policy").count_events("ok", "add"), 2);
    assert_eq!(project.read("runs/latest/log.txt").matches("INFO listening").count(), 1);
    let project = project_with("restart: 'no'", "").with_fault("at = '3s'\nfor = '500ms'\ncrash = 'api'");
    project.run(0);
    assert_eq!(project.read("runs/latest/log.txt").matches("INFO listening").count(), 2);
}

#[test]
fn a_service_stays_down_after_its_last_permitted_restart() {
    project_with("environment: {CRASH: 2}, restart: 'on-failure:2'", "").run(0);
    project_with("environment: {CRASH: 2}, restart: 'on-failure:1'", "")
        .run(3)
        .assert_output_contains("limit of restarts");
}

#[test]
fn the_error_names_the_service_that_failed_and_not_the_one_that_waited() {
    for (keys, expected) in [
        ("command: [sh, -c, 'echo no such table; exit 3']", ["it exited with status 3", "no such table"]),
        ("command: [sh, -c, 'echo bad key; exit 1'], restart: always", ["it failed 5 times", "bad key"]),
        ("command: sleep 999, healthcheck: {test: 'echo too cold; exit 1'}", ["last health check", "too cold"]),
    ] {
        let other_service = format!("store: {{image: alpine, {keys}}}");
        let project = project_with("depends_on: {store: {condition: service_healthy}}", &other_service);
        let error = startup_error(&project.replace_in_config("[set]", "startup_timeout = '8s'\n[set]"));
        assert!(error.contains("store did not start") && expected.iter().all(|text| error.contains(text)), "{error}");
    }
}

#[test]
fn a_missing_health_check_program_causes_a_warning() {
    let project = project_with("healthcheck: {test: 'not-curl -f localhost || exit 1'}", "");
    project.run(0).assert_output_contains("the health check of `api` needs `not-curl`, which is not installed");
}
