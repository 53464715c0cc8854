//! Compares loaded projects with the recorded output of `docker compose config`.
//!
//! The output for `compose.yaml` is in `compose.yaml.json`, and `tests/compose-projects/record` writes it. To check other
//! projects, run that script on their directory and set `NETSPLIT_COMPOSE_PROJECTS` to the directory.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::compose::paths::relative_to;
use crate::compose::{Condition, Options, Project, Service, VolumeSource, with_override_file};
use serde_json::{Value, json};

/// The environment in which `tests/compose-projects/record` runs Docker Compose.
const VARIABLES: [(&str, &str); 3] = [("HOME", "/home/user"), ("FROM_SHELL", "shell"), ("EMPTY", "")];

#[test]
fn agrees_with_docker_compose() {
    let default_root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests").join("compose-projects");
    let root = std::env::var_os("NETSPLIT_COMPOSE_PROJECTS").map_or(default_root, PathBuf::from);
    let (files, mut differences) = (find_recorded_files(&root), Vec::new());
    for file in &files {
        let text = std::fs::read_to_string(file.with_added_extension("json")).unwrap();
        let options = Options {
            files: with_override_file(file.clone()),
            variables: VARIABLES.map(|(name, value)| (name.to_owned(), value.to_owned())).into(),
            ..Options::default()
        };
        // Docker Compose escapes dollar signs in its output. The recording is empty if it rejected the project.
        let found = match (Project::load(&options), serde_json::from_str::<Value>(&text.replace("$$", "$"))) {
            (Ok(project), Ok(expected)) => compare(&project, &expected, &root),
            (Ok(_), Err(_)) => vec!["only Docker Compose rejects the project".to_owned()],
            (Err(error), Ok(_)) => vec![error.to_string()],
            (Err(_), Err(_)) => Vec::new(),
        };
        differences.extend(found.into_iter().map(|difference| format!("{}: {difference}", relative_to(&root, file))));
    }
    assert!(files.len() >= 3 && differences.is_empty(), "{} files:\n{}", files.len(), differences.join("\n"));
}

fn find_recorded_files(path: &Path) -> Vec<PathBuf> {
    match std::fs::read_dir(path) {
        Ok(entries) => entries.flatten().flat_map(|entry| find_recorded_files(&entry.path())).collect(),
        Err(_) => path.with_added_extension("json").is_file().then(|| path.to_owned()).into_iter().collect(),
    }
}

fn compare(project: &Project, expected: &Value, root: &Path) -> Vec<String> {
    let expected_services = entries(&expected["services"]);
    if !project.services.keys().eq(expected_services.keys().copied()) {
        return vec![format!("the services are {:?}", project.services.keys())];
    }
    let mut differences = Vec::new();
    for (name, service) in &project.services {
        let (actual, expected) = (summarize(service, root), summarize_reference(name, expected));
        for (key, value) in entries(&actual).into_iter().filter(|(key, value)| **value != expected[key]) {
            differences.push(format!("{name}.{key} is {value} instead of {}", expected[key]));
        }
    }
    differences
}

fn summarize(service: &Service, root: &Path) -> Value {
    let path = |path: &Path| match path.strip_prefix(root) {
        Ok(_) => format!("ROOT/{}", relative_to(root, path)),
        Err(_) => path.display().to_string().replace('\\', "/"),
    };
    let volumes = service.volumes.iter().map(|(target, volume)| {
        let source = match &volume.source {
            VolumeSource::Bind(source) => path(source),
            VolumeSource::Named(text) | VolumeSource::Content(text) => text.clone(),
            VolumeSource::Anonymous | VolumeSource::Tmpfs | VolumeSource::External => String::new(),
        };
        (target, source)
    });
    let dependencies = service.depends_on.iter().map(|(name, dependency)| match dependency.condition {
        Condition::Started => (name, "service_started"),
        Condition::Healthy => (name, "service_healthy"),
        Condition::Completed => (name, "service_completed_successfully"),
    });
    let build = service.build.as_ref().map(|build| {
        let dockerfile = build.inline.as_ref().map_or(&build.dockerfile, |(text, _)| text);
        json!([build.context.as_deref().map(path), dockerfile, build.target, build.args])
    });
    let (check, millis) = (&service.health_check, |time: Option<Duration>| time.map(|time| time.as_millis()));
    json!({
        "image": service.image,
        "build": build,
        "command": service.command,
        "entrypoint": service.entrypoint,
        "environment": service.environment,
        "working_dir": service.working_dir,
        "ports": service.ports.iter().map(|port| (port.target, port.published, port.is_tcp)).collect::<BTreeSet<_>>(),
        "volumes": volumes.collect::<BTreeMap<_, _>>(),
        "depends_on": dependencies.collect::<BTreeMap<_, _>>(),
        "healthcheck": [check.command, millis(check.interval), millis(check.timeout), check.retries],
        "aliases": service.aliases,
        "addresses": service.addresses.iter().map(ToString::to_string).collect::<Vec<_>>(),
        "extra_hosts": service.extra_hosts.iter().map(|(host, ip)| format!("{host}={ip}")).collect::<BTreeSet<_>>(),
        "replicas": service.replicas,
        "stop": [service.stop_signal, millis(service.stop_grace_period)],
    })
}

/// Returns the same summary as [`summarize`], for a service in the output of Docker Compose.
fn summarize_reference(name: &str, project: &Value) -> Value {
    let service = &project["services"][name];
    let ports = items(&service["ports"]).map(|port| {
        let published = text(&port["published"]).split('-').next().and_then(|first| first.parse::<u16>().ok());
        (port["target"].as_u64(), published.filter(|port| *port != 0), port["protocol"] == "tcp")
    });
    let dependencies = entries(&service["depends_on"]).into_iter().map(|(name, entry)| (name, &entry["condition"]));
    let dependencies = dependencies.filter(|(name, _)| project["services"].get(name).is_some());
    let build = service.get("build").map(|build| {
        let context = Some(text(&build["context"])).filter(|path| !path.contains("://") && !path.contains('@'));
        let context = context.map(|path| if path == "ROOT" { "ROOT/." } else { path });
        let mut arguments = entries(&build["args"]);
        arguments.retain(|_, value| !value.is_null());
        let dockerfile = build.get("dockerfile_inline").or(build.get("dockerfile")).map_or("Dockerfile", text);
        json!([context, dockerfile, build["target"], arguments])
    });
    let check = &service["healthcheck"];
    let words: Vec<&str> = items(&check["test"]).map(text).collect();
    let command = match &words[..] {
        _ if check["disable"] == true => Some(Vec::new()),
        ["CMD-SHELL", script @ ..] => Some([&["/bin/sh", "-c"], script].concat()),
        words => words.split_first().map(|(_, command)| command.to_vec()),
    };
    let networks: Vec<&Value> = entries(&service["networks"]).into_values().collect();
    let links = entries(&project["services"]).into_values().flat_map(|other| items(&other["links"]));
    let link_aliases = links.filter_map(|link| text(link).strip_prefix(name)?.strip_prefix(':'));
    let aliases = networks.iter().flat_map(|network| items(&network["aliases"]));
    let aliases = aliases.chain([&service["hostname"], &service["container_name"]]).filter_map(Value::as_str);
    json!({
        "image": service["image"],
        "build": build,
        "command": service["command"],
        "entrypoint": service["entrypoint"],
        "environment": entries(&service["environment"]),
        "working_dir": service["working_dir"],
        "ports": ports.collect::<BTreeSet<_>>(),
        "volumes": reference_volumes(service, project),
        "depends_on": dependencies.collect::<BTreeMap<_, _>>(),
        "healthcheck": [command, millis(&check["interval"]), millis(&check["timeout"]), check["retries"]],
        "aliases": aliases.chain(link_aliases.filter(|alias| *alias != name)).collect::<BTreeSet<_>>(),
        "addresses": networks.iter().filter_map(|network| network.get("ipv4_address")).collect::<Vec<_>>(),
        "extra_hosts": items(&service["extra_hosts"]).map(text).collect::<BTreeSet<_>>(),
        "replicas": service.get("scale").or(service["deploy"].get("replicas")).unwrap_or(&json!(1)),
        "stop": [service["stop_signal"], millis(&service["stop_grace_period"])],
    })
}

fn reference_volumes(service: &Value, project: &Value) -> BTreeMap<String, String> {
    let mut volumes = BTreeMap::new();
    for source in items(&service["volumes_from"]).filter_map(|source| text(source).split(':').next()) {
        volumes.extend(reference_volumes(&project["services"][source], project));
    }
    let mut add = |directory: &str, target: &str, source: &str| {
        let target = crate::compose::paths::join_in_container(directory, target);
        let is_path = source.starts_with("ROOT") || (source.starts_with('/') && source != "/");
        let source = if is_path { source.trim_end_matches('/') } else { source };
        volumes.insert(target, if source == "ROOT" { "ROOT/." } else { source }.to_owned());
    };
    for mount in items(&service["tmpfs"]) {
        add("/", text(mount).split(':').next().unwrap_or_default(), "");
    }
    for volume in items(&service["volumes"]) {
        let options = &project["volumes"][text(&volume["source"])]["driver_opts"];
        let source = if text(&options["o"]).contains("bind") { &options["device"] } else { &volume["source"] };
        add("/", text(&volume["target"]), if volume["type"] == "image" { "" } else { text(source) });
    }
    for (section, directory) in [("configs", "/"), ("secrets", "/run/secrets")] {
        for file in items(&service[section]) {
            let definition = &project[section][text(&file["source"])];
            let variable = VARIABLES.iter().find(|(name, _)| definition["environment"] == *name);
            let source = definition.get("file").or(definition.get("content")).map(text);
            let target = text(file.get("target").unwrap_or(&file["source"]));
            add(directory, target, source.or(variable.map(|(_, value)| *value)).unwrap_or_default());
        }
    }
    volumes
}

/// Converts a duration as Go prints it, such as `1m30s` or `500ms`, to milliseconds.
fn millis(duration: &Value) -> Option<u128> {
    let text = duration.as_str()?.replace("ms", "x");
    let seconds = text.split_inclusive(['h', 'm', 's', 'x']).map(|part| {
        let (number, unit) = part.split_at(part.len() - 1);
        let scale = [("h", 3600.0), ("m", 60.0), ("s", 1.0), ("x", 0.001)].into_iter().find(|(name, _)| *name == unit);
        Some(number.parse::<f64>().ok()? * scale?.1)
    });
    Some(Duration::from_secs_f64(seconds.sum::<Option<f64>>()?).as_millis())
}

fn entries(value: &Value) -> BTreeMap<&String, &Value> {
    value.as_object().into_iter().flatten().collect()
}

fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
