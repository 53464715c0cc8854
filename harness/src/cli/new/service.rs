//! Extracts the settings that a config file can express from a Docker Compose service.

use std::collections::BTreeMap;
use std::num::IntErrorKind;

use serde_json::Value as Json;

use super::yaml::as_list;

/// Service keys that are either converted, or irrelevant because all nodes share one network and restart when they
/// exit.
const HANDLED_KEYS: &[&str] = &[
    "image",
    "build",
    "command",
    "entrypoint",
    "environment",
    "ports",
    "expose",
    "healthcheck",
    "deploy",
    "scale",
    "hostname",
    "container_name",
    "networks",
    "restart",
    "labels",
    "logging",
    "volumes",
    "depends_on",
];

/// A named service in a Compose file.
#[derive(Clone, Copy)]
pub(super) struct Service<'c> {
    pub(super) name: &'c str,
    pub(super) definition: &'c Json,
}

impl<'c> Service<'c> {
    /// Returns the host names that other services can use to reach this service.
    pub(super) fn hosts(self) -> impl Iterator<Item = &'c str> {
        ["hostname", "container_name"]
            .into_iter()
            .filter_map(move |key| self.definition[key].as_str())
            .chain([self.name])
    }

    /// Returns the number of replicas, or 1 if the key is missing or contains a variable. The number saturates on
    /// overflow.
    pub(super) fn replicas(self) -> usize {
        let replicas_text = self.definition["deploy"]["replicas"].as_str().or(self.definition["scale"].as_str());
        match replicas_text.map(str::parse::<usize>) {
            Some(Ok(replicas)) => replicas,
            Some(Err(error)) if *error.kind() == IntErrorKind::PosOverflow => usize::MAX,
            _ => 1,
        }
    }

    /// Returns `true` if both services are nodes of the same program. A worker that shares an image with a server does
    /// not match, because the worker has no port.
    pub(super) fn is_same_program(self, other: Service<'_>) -> bool {
        let [stem, other_stem] =
            [self.name, other.name].map(|name| name.trim_end_matches(|c: char| c.is_ascii_digit()));
        ["image", "build"].iter().all(|key| self.definition[key] == other.definition[key])
            && (stem == other_stem || self.port().is_some() && self.port() == other.port())
    }

    fn explicit_command(self) -> Vec<String> {
        [to_args(&self.definition["entrypoint"]), to_args(&self.definition["command"])].concat()
    }

    /// Guesses the program from the image name. Returns `None` if the service's command already names a program.
    fn guessed_program(self) -> Option<&'c str> {
        let image =
            self.definition["image"].as_str().and_then(|image| image.rsplit('/').next()?.split([':', '@']).next());
        let program = match image.unwrap_or(self.name) {
            "redis" => "redis-server",
            "mongo" => "mongod",
            "nats" => "nats-server",
            "mariadb" => "mariadbd",
            "mysql" => "mysqld",
            image_name => image_name,
        };
        self.explicit_command().first().is_none_or(|first_arg| first_arg.starts_with('-')).then_some(program)
    }

    pub(super) fn command(self) -> Vec<String> {
        self.guessed_program().map(str::to_owned).into_iter().chain(self.explicit_command()).collect()
    }

    pub(super) fn environment(self) -> BTreeMap<String, String> {
        let make_entry = |name: &str, value: Option<&str>| {
            (name.to_owned(), value.map_or_else(|| format!("${{{name}}}"), str::to_owned))
        };
        let parse_assignment = |line: &str| {
            line.split_once('=').map_or_else(|| make_entry(line, None), |(name, value)| make_entry(name, Some(value)))
        };
        match &self.definition["environment"] {
            Json::Object(fields) => fields.iter().map(|(name, value)| make_entry(name, value.as_str())).collect(),
            lines => as_list(lines).iter().filter_map(Json::as_str).map(parse_assignment).collect(),
        }
    }

    /// Returns the service's first container-side port.
    pub(super) fn port(self) -> Option<u16> {
        as_list(&self.definition["ports"]).iter().chain(as_list(&self.definition["expose"])).find_map(|port| {
            let port = port.as_str().or(port["target"].as_str())?.rsplit(':').next()?;
            port.trim_end_matches("/tcp").split('-').next()?.parse().ok()
        })
    }

    /// Converts the service's health check to a request. Returns the request type, the request text and the port, if
    /// the check specifies one.
    pub(super) fn health_check(self) -> Option<(&'static str, String, Option<u16>)> {
        let check = Some(&self.definition["healthcheck"]).filter(|check| check["disable"] != "true")?;
        to_args(&check["test"]).join(" ").split([' ', '"', '\'', ';']).find_map(|word| match word {
            "redis-cli" | "valkey-cli" => Some(("redis", "PING".into(), None)),
            "pg_isready" => Some(("sql", "SELECT 1".into(), None)),
            "mysqladmin" | "mariadb-admin" => Some(("mysql", "SELECT 1".into(), None)),
            _ => {
                let url = word.strip_prefix("http://").or(word.starts_with("localhost:").then_some(word))?;
                let (host, path) = url.split_once('/').unwrap_or((url, ""));
                let port = host.split_once(':').map_or(Some(80), |(_, port)| port.parse().ok());
                Some(("get", format!("/{path}"), port))
            }
        })
    }

    /// Returns the manual steps that the user must complete for this service.
    pub(super) fn manual_steps(self) -> Vec<String> {
        let command = self.command();
        let mut steps = vec![match self.guessed_program() {
            Some(program) => {
                format!(
                    "`{program}` is a guess, because the image defines the command: check the command, and install the program on this machine"
                )
            }
            None => format!("netsplit does not run images: `{}` and its files must be on this machine", command[0]),
        }];
        let unexpanded_values =
            command.into_iter().chain(self.environment().into_values()).filter(|text| text.contains('$'));
        steps.extend(unexpanded_values.map(|text| {
            format!("`{text}` has a variable: replace the variable with its value, unless a shell expands it")
        }));
        for (key, value) in self.definition.as_object().into_iter().flatten() {
            match key.as_str() {
                "volumes" => steps.push(format!(
                    "the volumes {value} are not mounted: each node writes to a private copy of these paths, and `copy` provides input files"
                )),
                "depends_on" => {
                    steps.push("all nodes start at once: make `startup_timeout` long enough for this service to wait for its dependencies".into());
                }
                _ if HANDLED_KEYS.contains(&key.as_str()) || key.starts_with("x-") => {}
                _ => steps.push(format!("`{key}` was not converted")),
            }
        }
        steps
    }
}

/// Converts a list or a string to command arguments. A string is split using shell rules.
fn to_args(json: &Json) -> Vec<String> {
    let shell_args = json.as_str().and_then(shlex::split);
    shell_args.unwrap_or_else(|| as_list(json).iter().filter_map(Json::as_str).map(str::to_owned).collect())
}
