//! `netsplit new --compose`.

use super::{Project, needs};
use crate::program::ended_with;

const NEW: &str = "new --compose compose.yml";

#[track_caller]
fn converted(code: i32, compose: &str) -> (Project, String) {
    let project =
        Project(tempfile::tempdir().expect("a temporary directory can be created")).with("compose.yml", compose);
    let said = ended_with(code, &mut project.netsplit(NEW)).said();
    (project, said)
}

const REDIS: &str = r#"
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
fn a_compose_file_of_redis_runs_as_it_is_converted_and_nothing_is_overwritten() {
    needs("/usr/bin/redis-server", "redis-server");
    let project = converted(0, REDIS).0.with_fault("at = '4s'\nfor = '2s'\nisolate = ['n2']\nkind = 'stall'");
    project.run(1).says("stale-read").says("100.0% succeeded");
    assert!(ended_with(64, &mut project.netsplit(NEW)).stderr.contains("already exists"));
}

const SHOP: &str = r"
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
fn what_can_t_be_converted_is_named() {
    let (project, said) = converted(0, SHOP);
    for left in
        ["`postgres` is a guess", "web: `env_file` was not converted", "`${TOKEN}` has a variable", "data:/var/lib"]
    {
        assert!(said.contains(left), "{left}: {said}");
    }
    let cluster = netsplit::cluster::read(&project.0.path().join("netsplit.toml")).unwrap();
    let nodes = cluster.node_names(cluster.nodes);
    assert_eq!(nodes, ["n1", "n2", "postgres1", "worker1"]);
    let web = &cluster.programs(&nodes, 0)["n2"];
    assert_eq!(web.command, ["./shop", "--log", "{level} x", "--name", "web"]);
    let variables = ["URL", "DB_HOST", "DB_USER"].map(|name| &web.environment[name]);
    assert_eq!(variables, ["postgres://postgres:x@10.0.0.3/postgres", "10.0.0.3", "postgres"]);
    assert_eq!((cluster.port, cluster.ready.unwrap().port, cluster.start.as_secs()), (8080, Some(9090), 20));
}

#[test]
fn what_is_no_compose_file_is_refused() {
    let doubled: Vec<String> = (0..20).map(|at| format!("a{0}: &a{0} [*a{at}, *a{at}]\n", at + 1)).collect();
    let large = format!("a0: &a0 x\n{}", doubled.concat());
    let nested: Vec<String> = (0..70).map(|at| format!("a{0}: &a{0} [*a{at}]\n", at + 1)).collect();
    let deep = format!("a0: &a0 x\n{}", nested.concat());
    let replicas =
        |count: &str| format!("services: {{ a: {{ deploy: {{ replicas: {count} }} }}, b: {{ scale: 64 }} }}");
    for (text, why) in [
        ("", "no `services`"),
        ("services: [", "line"),
        (&large, "too large"),
        (&deep, "too deep"),
        (&replicas("65"), "more than 128 nodes"),
        (&replicas("60000"), "more than 128 nodes"),
        (&replicas("400000000000000000000"), "more than 128 nodes"),
    ] {
        let (project, said) = converted(64, text);
        assert!(said.contains(why) && !project.0.path().join("netsplit.toml").exists(), "{said}");
    }
}
