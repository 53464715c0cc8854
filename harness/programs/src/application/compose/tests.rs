//! Tests the conversion of Compose projects to services.

use super::*;
#[cfg(unix)]
use crate::config_types::application::service::{RestartPolicy, StartCondition};

/// Loads the config `compose = "compose.yaml"` followed by `settings`, in a directory with `files`.
fn try_load(settings: &str, files: &[(&str, &str)]) -> Result<ComposeServices, Diagnostic> {
    let directory = tempfile::tempdir().unwrap();
    for (name, text) in files {
        let path = directory.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
    let variables = || Variables::from([("MODE".to_owned(), "test".to_owned())]);
    let text = format!("compose = 'compose.yaml'\n{settings}");
    load_with_variables(&directory.path().join("netsplit.toml"), &text, &variables)?.require_all()
}

const SHOP: [(&str, &str); 3] = [
    (
        "compose.yaml",
        "services:
  api:
    build: api
    image: shop
    environment: [MODE]
    ports: ['80:8000', 53/udp]
    depends_on: { db: { condition: service_healthy }, mail: { condition: service_started } }
    restart: unless-stopped
    stop_signal: SIGQUIT
    logging: { driver: none }
  worker: { image: shop, command: work, extra_hosts: ['primary=172.28.0.2'] }
  mail: { image: example/mail }
  db:
    image: postgres:16
    environment: { POSTGRES_PASSWORD: secret }
    networks: { default: { ipv4_address: 172.28.0.2 } }
",
    ),
    (
        "api/Dockerfile",
        "FROM alpine\nWORKDIR /app\nENV PATH=/opt/bin:$PATH\nCOPY . .\nRUN chmod +x start.sh\nEXPOSE 8000\n\
         ENTRYPOINT [\"/sbin/tini\", \"--\", \"./start.sh\"]\nCMD [\"serve\"]",
    ),
    ("api/start.sh", "#!/bin/sh -e\n"),
];

#[cfg(unix)]
#[test]
fn converts_builds_and_images() {
    let result = try_load("[override.mail]\nskip = true", &SHOP).unwrap();
    let [api, db, worker] = ["api", "db", "worker"].map(|name| &result.services[name]);
    assert_eq!(api.command, ["/bin/sh", "-e", "/app/start.sh", "serve"]);
    assert_eq!(worker.command, ["/bin/sh", "-e", "/app/start.sh", "work"]);
    assert_eq!((api.working_dir.as_deref(), &api.mounts), (Some("/app"), &[("/app".into(), "api".into())].into()));
    assert_eq!(api.environment, [("MODE".into(), "test".into()), ("PATH".into(), "/opt/bin".into())].into());
    assert_eq!(api.ports.iter().map(|port| (port.target, port.published)).collect::<Vec<_>>(), [(8000, Some(80))]);
    assert_eq!(api.depends_on, [("db".into(), StartCondition::Healthy)].into());
    assert_eq!((api.restart, api.stop_signal), (RestartPolicy::Always, Some(3)));
    assert!(db.database.is_some() && db.aliases == ["primary"], "{db:?}");
    let unused = result.warnings.last().unwrap();
    assert!(unused.message.ends_with("no effect: logging") && unused.location.line == Some(10), "{unused}");
    assert!(result.build_note.is_some_and(|note| note.message.contains("`RUN`") && note.location.line == Some(5)));
}

#[cfg(unix)]
#[test]
fn an_override_replaces_the_command_and_runs_in_the_project() {
    let settings = "[override.mail]\ncommand = 'sh mail.sh > log'\nreplicas = 2\nenvironment = { PORT = 25 }\n\
                    [override.worker]\ncommand = ['sh', 'work.sh']\nworking_dir = '.'";
    let services = try_load(settings, &SHOP).unwrap().services;
    let (mail, worker) = (&services["mail"], &services["worker"]);
    assert_eq!(mail.command, ["/bin/sh", "-c", "sh mail.sh > log"]);
    assert_eq!((mail.replicas, mail.environment["PORT"].as_str()), (2, "25"));
    assert_eq!(worker.command, ["sh", "work.sh"]);
    for service in [mail, worker] {
        assert_eq!(service.mounts[service.working_dir.as_ref().unwrap()], ".");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn only_an_alpine_script_with_extensions_gets_another_shell() {
    let has_bash = crate::config_types::find_installed_program("bash").is_some();
    for (image, script, expected) in
        [("alpine", "set -o pipefail", has_bash), ("alpine", "set -e", false), ("debian", "set -o pipefail", false)]
    {
        let compose = format!("services:\n  app: {{ image: {image}, command: sh /app/a.sh, volumes: ['.:/app'] }}");
        let result = try_load("", &[("compose.yaml", &compose), ("a.sh", script)]).unwrap();
        assert_eq!(result.services["app"].mounts.contains_key("/bin/sh"), expected, "{image}: {script}");
    }
}

#[test]
fn a_mistake_in_the_config_is_reported_at_its_line() {
    for (settings, line, expected) in [
        ("[override.wroker]\nreplicas = 2", 2, "did you mean `worker`?"),
        ("[override.mail]\ncomand = 'x'", 3, "did you mean `command`?"),
        ("[override.mail]\ncommand = ''", 3, "skip = true"),
        ("[override.mail]\nworking_dir = 'absent'", 3, "not a directory"),
        ("[override.mail]\nreplicas = 60000", 2, "the limit is 128"),
        ("[override.mail]\ncommand = 'no-such-program'", 2, "`no-such-program` was not found"),
        ("profiles = ['debug']", 2, "unknown profile `debug`"),
    ] {
        let error = try_load(settings, &SHOP).unwrap_err();
        assert!(error.location.file.ends_with("netsplit.toml") && error.location.line == Some(line), "{error}");
        assert!(error.message.contains(expected), "{error}");
    }
    let error = try_load("", &[("docker-compose.yml", "")]).unwrap_err();
    assert!(error.message.contains("did you mean `docker-compose.yml`?"), "{error}");
}

#[test]
fn a_service_that_cannot_run_is_reported_with_its_fix() {
    let go_dockerfile = "FROM golang AS build\nFROM scratch\nCOPY --from=build /out/api /api\nCMD [\"/api\"]";
    for (service, expected) in [
        ("{ image: example/mail }", "no replacement for the image `example/mail`"),
        ("{ image: example/mail, command: --verbose }", "add [override.app] to the config"),
        ("{ image: example/redis-plus }", "with `image = \"redis\"`"),
        ("{ image: node, command: no-such-program }", "`no-such-program` was not found"),
        ("{ build: . }", "build it locally as"),
        ("{ image: redis, deploy: { replicas: 60000 } }", "60000 replicas in total"),
        ("{ image: redis, stop_signal: SIGNONE }", "unknown stop signal"),
    ] {
        let compose = format!("services:\n  app: {service}");
        let error = try_load("", &[("compose.yaml", &compose), ("Dockerfile", go_dockerfile)]).unwrap_err();
        assert!(error.location.file.ends_with("compose.yaml") && error.location.line == Some(2), "{error}");
        assert!(error.message.contains(expected), "{error}");
    }
}

#[cfg(unix)]
#[test]
fn a_volume_is_shared_or_has_a_warning_with_the_reason() {
    for (other_service, expected_warning) in [
        ("{ image: alpine, command: sh, volumes: ['data:/in'] }", None),
        ("{ image: nginx, volumes: ['data:/usr/share/nginx/html'] }", None),
        ("{ image: redis, volumes: ['data:/data'] }", Some("`other` is a database")),
        ("{ image: alpine, command: sh, volumes: ['data:/tmp'] }", Some("`/tmp` is a system directory")),
        ("{ image: alpine, command: sh, volumes: ['data:/in', '.:/in/code'] }", Some("other files below `/in`")),
    ] {
        let app = "{ image: alpine, command: sh, volumes: ['data:/out', 'own:/own'] }";
        let compose = format!("volumes: {{ data: , own: }}\nservices:\n  app: {app}\n  other: {other_service}");
        let result = try_load("", &[("compose.yaml", &compose)]).unwrap();
        let shared_paths: Vec<&String> = result.services["app"].shared_volumes.keys().collect();
        match expected_warning {
            None => assert!(shared_paths == ["/out"] && result.warnings.is_empty(), "{other_service}"),
            Some(text) => assert!(shared_paths.is_empty() && result.warnings[0].message.contains(text), "{text}"),
        }
    }
}
