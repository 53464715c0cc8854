//! Tests `netsplit init`, which writes a starting config.

use std::fs;

use tempfile::TempDir;

use crate::program::{netsplit, run_expecting_exit};

const COMPOSE: &str = "
services:
  web:
    image: alpine
    command: sh serve.sh
    ports: ['80:8000']
    healthcheck: { test: 'curl -f http://localhost:8000/health || exit 1' }
    depends_on: [db]
  db: { image: postgres, environment: { POSTGRES_PASSWORD: secret } }
  admin: { image: adminer }
";

fn project(files: &[(&str, &str)]) -> TempDir {
    let directory = tempfile::tempdir().expect("a temporary directory can be created");
    for (name, text) in files {
        fs::write(directory.path().join(name), text).expect("the directory is writable");
    }
    directory
}

/// Runs netsplit in `directory`, and returns its output and the text of the config, which is empty if there is none.
#[track_caller]
fn run(directory: &TempDir, arguments: &str, exit_code: i32) -> (String, String) {
    let output = run_expecting_exit(exit_code, netsplit().args(arguments.split(' ')).current_dir(directory.path()));
    (output.combined_output(), fs::read_to_string(directory.path().join("netsplit.toml")).unwrap_or_default())
}

/// Asserts that the config is valid, both as it is and with its commented tables enabled.
#[track_caller]
fn assert_valid_with_examples(directory: &TempDir, config: &str) {
    let path = directory.path().join("netsplit.toml");
    netsplit::cluster::read(&path).expect(config);
    let is_example = |line: &&str| line.starts_with('[') || (line.contains(" = ") && !line.contains("SERVICE"));
    let lines: Vec<&str> =
        config.lines().map(|line| line.strip_prefix("# ").filter(is_example).unwrap_or(line)).collect();
    fs::write(&path, lines.join("\n")).expect("the directory is writable");
    netsplit::cluster::read(&path).expect(config);
}

#[cfg(unix)]
#[test]
fn writes_a_valid_config_for_the_compose_file_and_never_overwrites_it() {
    let directory = project(&[("docker-compose.yml", COMPOSE)]);
    let (output, config) = run(&directory, "init", 0);
    for expected in ["compose = \"docker-compose.yml\"", "get = \"http://localhost:80/health\"", "admin]\nskip = true"]
    {
        assert!(config.contains(expected), "{config}");
    }
    assert!(output.contains("skips the service") && output.contains("netsplit run netsplit.toml"), "{output}");
    let (output, unchanged_config) = run(&directory, "init", 64);
    assert!(output.contains("already exists") && unchanged_config == config, "{output}");
    assert_eq!(run(&project(&[("docker-compose.yml", COMPOSE)]), "new --compose docker-compose.yml", 0).1, config);
    assert_valid_with_examples(&directory, &config);
}

#[test]
fn writes_a_valid_config_without_a_compose_file() {
    let directory = project(&[("package.json", "{}")]);
    let config = run(&directory, "init", 0).1;
    assert!(config.contains("npm start"), "{config}");
    assert_valid_with_examples(&directory, &config);
}

#[test]
fn writes_nothing_if_the_compose_file_is_invalid_or_ambiguous() {
    let too_many_replicas = "services:\n  a: { image: redis, scale: 60000 }";
    for (files, expected) in [
        (&[("compose.yaml", "")][..], "compose.yaml: the file has no services"),
        (&[("compose.yaml", "services: [")], "invalid YAML"),
        (&[("compose.yaml", too_many_replicas)], "compose.yaml, line 2: the services have 60000 replicas"),
        (&[("compose.a.yaml", COMPOSE), ("compose.b.yaml", COMPOSE)], "choose one with --compose"),
    ] {
        let (output, config) = run(&project(files), "init", 64);
        assert!(output.contains(expected) && config.is_empty(), "{output}");
    }
}

#[test]
fn a_pipeline_joins_the_projects_own_and_names_what_a_runner_lacks() {
    let compose =
        "services:\n  db: { image: postgres, env_file: db.env, secrets: [key] }\nsecrets: { key: { file: key } }";
    let directory = project(&[
        ("compose.yaml", compose),
        ("db.env", "POSTGRES_PASSWORD=secret"),
        ("key", "a key"),
        (".env", "UNUSED=1"),
        (".gitignore", ".env\nkey\n"),
        (".gitlab-ci.yml", "test: { script: make test }"),
        ("go.mod", "module shop"),
    ]);
    run_expecting_exit(0, std::process::Command::new("git").args(["init", "--quiet"]).current_dir(&directory));
    let (output, _) = run(&directory, "init --ci gitlab --netsplit https://git.example.com/netsplit", 0);
    assert!(output.contains("create them in .ci/netsplit: .env, key\n"), "{output}");

    let read = |name: &str| fs::read_to_string(directory.path().join(name)).expect(name);
    // Only a job outside the stage `.post` can start a merge request pipeline.
    let pipeline = read(".gitlab/netsplit.yml");
    let jobs: Vec<&str> = pipeline.split("\n\n").filter(|job| job.contains("== \"merge_request_event")).collect();
    assert!(matches!(jobs[..], [job] if job.contains("stage: .post")), "{pipeline}");
    assert!(read(".ci/netsplit").contains("go build -o bin/ ./..."));
}

#[test]
fn a_pipeline_pins_netsplit_the_runtime_and_the_dependencies() {
    let compose = "services:\n  web: { image: 'python:3.13-slim', command: sleep 9, ports: [80] }";
    let directory = project(&[("compose.yaml", compose), ("pyproject.toml", ""), ("uv.lock", "")]);
    run(&directory, "init --ci github --netsplit file:///netsplit", 0);

    let script = fs::read_to_string(directory.path().join(".ci/netsplit")).unwrap();
    for expected in ["--rev ", "UV_PYTHON=3.13;", "uv sync --locked"] {
        assert!(script.contains(expected), "{script}");
    }
}
