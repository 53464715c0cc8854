use std::path::Path;

use super::installed::find_version;
use super::{ImageError, Reference, apply};
use crate::config_types::application::service::{Port, Service};

fn words(text: &str) -> Vec<String> {
    text.split('|').filter(|word| !word.is_empty()).map(str::to_owned).collect()
}

/// Returns a service with the given image, command (separated by `|`) and environment.
fn service(image: &str, command: &str, environment: &[(&str, &str)]) -> Service {
    let environment = environment.iter().map(|&(name, value)| (name.to_owned(), value.to_owned())).collect();
    Service { image: Some(image.to_owned()), command: words(command), environment, ..Service::default() }
}

fn applied(mut service: Service) -> Service {
    apply(&mut service, None, Path::new(".")).expect("the service is valid");
    service
}

#[test]
fn references_ignore_the_registry_the_tag_and_the_digest() {
    for (text, name, major_version) in [
        ("postgres", Some("postgres"), None),
        ("docker.io/library/postgres:16.2-alpine", Some("postgres"), Some("16")),
        ("localhost:5000/redis@sha256:0123", Some("redis"), None),
        ("pgvector/pgvector:0.8.0-pg17", Some("postgres"), Some("17")),
        ("bitnami/mongodb:7", Some("mongo"), Some("7")),
        ("valkey/valkey:8", Some("valkey"), Some("8")),
        ("postgres/api:1", None, None),
        ("mongo-express", None, None),
    ] {
        let reference = Reference::parse(text);
        assert_eq!(reference.map(|reference| reference.image.name), name, "{text}");
        assert_eq!(reference.and_then(Reference::major_version), major_version, "{text}");
    }
}

#[test]
fn the_port_and_password_are_found_in_every_form_of_command() {
    for command in [
        "--port|7000|--requirepass|a b",
        "redis-server|--port|7000|--requirepass|a b",
        "/usr/local/bin/redis-server|--port 7000|--requirepass|a b",
        "sh|-c|echo redis-server && exec redis-server --port 7000 \\\n --requirepass \"$SECRET\"",
        "docker-entrypoint.sh|--port|7000|--requirepass|a b",
    ] {
        let database = applied(service("redis", command, &[("SECRET", "a b")])).database.expect(command);
        assert_eq!((database.port, database.password.as_deref()), (7000, Some("a b")), "{command}");
    }
}

#[test]
fn a_service_that_runs_a_client_is_not_a_database() {
    for command in ["psql|-U|postgres", "sh|-c|until pg_isready -U postgres; do sleep 1; done"] {
        let client = applied(service("postgres", command, &[]));
        assert_eq!((client.database, client.health_check, client.prepare.len()), (None, None, 0), "{command}");
    }
}

#[test]
fn secrets_and_config_files_are_read_from_mounts() {
    let project = tempfile::tempdir().expect("a temporary directory");
    std::fs::write(project.path().join("password"), "secret\n").expect("the file is writable");
    std::fs::write(project.path().join("redis.conf"), "port 1\nport 7001\n").expect("the file is writable");
    let mut postgres = service("postgres", "-c|port=5433", &[("POSTGRES_PASSWORD_FILE", "/run/secrets/password")]);
    let mut redis = service("redis", "/data/redis.conf", &[]);
    postgres.mounts.insert("/run/secrets/password".into(), "password".into());
    postgres.mounts.insert("/var/lib/postgresql/data".into(), "pgdata".into());
    redis.mounts.insert("/data".into(), ".".into());
    assert_eq!(apply(&mut postgres, None, project.path()).map(|warnings| warnings.len()), Ok(1));
    assert_eq!(apply(&mut redis, None, project.path()), Ok(Vec::new()));
    assert_eq!(postgres.mounts.len(), 1, "the data directory starts empty");
    let database = postgres.database.expect("the service is a database");
    assert_eq!((database.port, database.password.as_deref()), (5433, Some("secret")));
    assert_eq!(redis.ports, [Port { target: 7001, published: None }]);
}

#[test]
fn bitnami_variables_are_translated_or_reported() {
    let environment = [("POSTGRESQL_USERNAME", "ann"), ("POSTGRESQL_PASSWORD", "x"), ("POSTGRESQL_FSYNC", "off")];
    let mut postgres = service("bitnami/postgresql:16", "", &environment);
    let warnings = apply(&mut postgres, None, Path::new(".")).expect("the service is valid");
    assert!(matches!(warnings.as_slice(), [warning] if warning.contains("POSTGRESQL_FSYNC")), "{warnings:?}");
    assert_eq!(postgres.database.and_then(|database| database.user).as_deref(), Some("ann"));
}

#[test]
fn settings_that_the_image_refuses_are_errors() {
    let error = |image, command, environment| {
        apply(&mut service(image, command, environment), None, Path::new(".")).expect_err(image)
    };
    assert!(matches!(error("postgres", "", &[]), ImageError::MissingPassword { .. }));
    assert!(matches!(error("mariadb", "", &[]), ImageError::MissingPassword { .. }));
    assert!(matches!(error("mongo", "", &[("MONGO_INITDB_ROOT_USERNAME", "a")]), ImageError::IncompleteLogin(..)));
    assert!(matches!(error("redis", "--port|x", &[]), ImageError::InvalidPort(_)));
    assert!(matches!(error("mysql", "", &[("MYSQL_ROOT_PASSWORD_FILE", "/x")]), ImageError::UnreadableSecret { .. }));
    assert!(matches!(error("kafka", "", &[]), ImageError::Unsupported(_)));
}

#[test]
fn versions_are_found_in_the_output_of_each_server() {
    for (output, version) in [
        ("postgres (PostgreSQL) 15.14 (Debian 15.14-0+deb12u1)", "15.14"),
        ("Redis server v=7.0.15 sha=00000000:0", "7.0.15"),
        ("/opt/mysql-8.0/bin/mysqld  Ver 8.4.2 for Linux", "8.4.2"),
        ("nginx version: nginx/1.22.1", "1.22.1"),
        ("nats-server: v2.9.10", "2.9.10"),
    ] {
        assert_eq!(find_version(output), Some(version));
    }
}
