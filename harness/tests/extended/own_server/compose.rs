//! Tests `netsplit new --compose`, which converts a Docker Compose file to a config file.

use super::{Project, require_package};
use crate::program::run_expecting_exit;

const CONVERT_ARGS: &str = "new --compose compose.yml";

#[track_caller]
fn convert_compose(expected_exit_code: i32, compose_yaml: &str) -> (Project, String) {
    let project = Project(tempfile::tempdir().expect("a temporary directory can be created"))
        .with_file("compose.yml", compose_yaml);
    let output = run_expecting_exit(expected_exit_code, &mut project.netsplit(CONVERT_ARGS)).combined_output();
    (project, output)
}

const REDIS_COMPOSE: &str = r#"
x-redis: &redis
  image: redis:7
  ports: ["127.0.0.1:7000:${PORT:-6379}"]
  command: --protected-mode no --repl-diskless-sync-delay 0 --save ""
  healthcheck: { test: [CMD, redis-cli, ping] }
services:
  primary: *redis
  replica:
    <<: *redis
    command: redis-server --protected-mode no --replicaof primary 6379
"#;

#[test]
fn converted_redis_compose_file_runs_unmodified_and_is_not_overwritten() {
    require_package("/usr/bin/redis-server", "redis-server");
    let project =
        convert_compose(0, REDIS_COMPOSE).0.with_fault("at = '4s'\nfor = '2s'\nisolate = ['n2']\nkind = 'stall'");
    project.run(1).assert_output_contains("stale-read").assert_output_contains("100.0% succeeded");
    assert!(run_expecting_exit(64, &mut project.netsplit(CONVERT_ARGS)).stderr.contains("already exists"));
}

const SHOP_COMPOSE: &str = r"
services:
  postgres: { image: 'postgres:15', ports: [5432], volumes: ['data:/var/lib/postgresql'] }
  web:
    build: .
    deploy: { replicas: 2 }
    entrypoint: [./shop]
    command: --log '{level} x' --name web
    ports: [{ target: 8080, published: 80 }]
    env_file: .env
    environment: ['URL=postgres://postgres:x@postgres/postgres', DB_HOST=postgres, DB_USER=postgres, TOKEN]
    healthcheck: { test: 'curl -f http://localhost:9090/up || exit 1', start_period: 20s }
  worker: { build: ., command: ./shop work }
";

#[test]
fn reports_settings_that_cannot_be_converted() {
    let (project, output) = convert_compose(0, SHOP_COMPOSE);
    for warning in
        ["`postgres` is a guess", "web: `env_file` was not converted", "`${TOKEN}` has a variable", "data:/var/lib"]
    {
        assert!(output.contains(warning), "{warning}: {output}");
    }
    let cluster_config = netsplit::cluster::read(&project.0.path().join("netsplit.toml")).unwrap();
    let nodes = cluster_config.node_names(cluster_config.nodes);
    assert_eq!(nodes, ["n1", "n2", "postgres1", "worker1"]);
    let web_program = &cluster_config.programs(&nodes, 0)["n2"];
    assert_eq!(web_program.command, ["./shop", "--log", "{level} x", "--name", "web"]);
    let env_values = ["URL", "DB_HOST", "DB_USER"].map(|name| &web_program.environment[name]);
    assert_eq!(env_values, ["postgres://postgres:x@10.0.0.3/postgres", "10.0.0.3", "postgres"]);
    assert_eq!(
        (cluster_config.port, cluster_config.ready.unwrap().port, cluster_config.start.as_secs()),
        (8080, Some(9090), 20)
    );
}

#[test]
fn rejects_invalid_and_oversized_compose_files() {
    let doubling_aliases: Vec<String> =
        (0..20).map(|level| format!("a{0}: &a{0} [*a{level}, *a{level}]\n", level + 1)).collect();
    let oversized_yaml = format!("a0: &a0 x\n{}", doubling_aliases.concat());
    let nested_aliases: Vec<String> = (0..70).map(|level| format!("a{0}: &a{0} [*a{level}]\n", level + 1)).collect();
    let deeply_nested_yaml = format!("a0: &a0 x\n{}", nested_aliases.concat());
    let compose_with_replicas =
        |count: &str| format!("services: {{ a: {{ deploy: {{ replicas: {count} }} }}, b: {{ scale: 64 }} }}");
    for (compose_yaml, expected_error) in [
        ("", "no `services`"),
        ("services: [", "line"),
        (&oversized_yaml, "too large"),
        (&deeply_nested_yaml, "too deep"),
        (&compose_with_replicas("65"), "more than 128 nodes"),
        (&compose_with_replicas("60000"), "more than 128 nodes"),
        (&compose_with_replicas("400000000000000000000"), "more than 128 nodes"),
    ] {
        let (project, output) = convert_compose(64, compose_yaml);
        assert!(output.contains(expected_error) && !project.0.path().join("netsplit.toml").exists(), "{output}");
    }
}
