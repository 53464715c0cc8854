//! Turns the services of an application into nodes.
//!
//! | Module | Purpose |
//! |---|---|
//! | This module | Fills in the keys that a config with services can omit |
//! | `programs` | Builds the program of a service's node, and lists the project's files that it names |
//! | `search_path` | Builds the `PATH` of services and commands |
//! | `validation` | Rejects services that cannot run |

mod programs;
mod search_path;
mod validation;

use std::time::Duration;

pub(crate) use search_path::PACKAGE_BIN_DIRS;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use crate::config_types::{Port, ProgramCluster, Service, ServiceInfo};

/// The simulated time that services have to start if the config does not set `startup_timeout`.
const DEFAULT_STARTUP_LIMIT: Duration = Duration::from_mins(2);

/// The keys that describe the nodes of `command`, and the Compose setting that replaces each of them.
const COMMAND_KEYS: [(&str, &str); 7] = [
    ("nodes", "`deploy.replicas`"),
    ("prepare", "a one-shot service"),
    ("environment", "`environment`"),
    ("files", "`configs`"),
    ("copy", "`volumes`"),
    ("peer", "service names"),
    ("separator", "service names"),
];

/// The byte offset of a key in the config file, and a message.
type KeyError = (usize, String);

/// Adds a placeholder for the required key `command` if a Compose file provides all programs. `document` is the config
/// as it was written.
pub(crate) fn insert_defaults(table: &mut Spanned<DeTable<'_>>, document: &DeTable<'_>) {
    if let Some((key, _)) = document.get_key_value("compose").filter(|_| document.get("command").is_none()) {
        let placeholder = Spanned::new(key.span(), DeValue::String("compose".into()));
        table.get_mut().insert(Spanned::new(key.span(), "command".into()), placeholder);
    }
}

/// Fills in the settings that depend on the services: the DNS server, the number of `command` nodes, the startup
/// timeout, the service that receives client requests, and its port.
pub(crate) fn complete(cluster: &mut ProgramCluster, document: &DeTable<'_>) -> Result<(), KeyError> {
    let offset = |key: &str| document.get_key_value(key).map(|(key, _)| key.span().start);
    cluster.application.dns_server =
        !cluster.application.services.is_empty() || cluster.application.has_user_requests();
    if cluster.application.services.is_empty() {
        return match offset("compose").filter(|_| offset("command").is_none()) {
            Some(offset) => Err((offset, "the Compose file has no service to start; check its `profiles`".into())),
            None => Ok(()),
        };
    }
    if offset("startup_timeout").or(offset("start")).is_none() {
        cluster.start = DEFAULT_STARTUP_LIMIT;
        cluster.application.measure_startup = true;
    }
    if offset("command").is_none() {
        if let Some((offset, (key, setting))) = COMMAND_KEYS.iter().find_map(|entry| Some((offset(entry.0)?, entry))) {
            return Err((offset, format!("`{key}` applies only to `command`; use {setting} in the Compose file")));
        }
        cluster.nodes = 0;
    } else if cluster.nodes == 0 {
        return Err((offset("nodes").unwrap_or_default(), "`nodes` is 0; it must be from 1 to 128".into()));
    }
    let port = offset("port").map(|_| cluster.port);
    if cluster.application.client_service.is_none() && !cluster.has_command_nodes() {
        let name = choose_client_service(cluster, port);
        cluster.application.client_service = name.map_err(|reason| (offset("port").unwrap_or_default(), reason))?;
    }
    if let Some(service) = cluster.client_service().and_then(|name| cluster.application.services.get(name)) {
        let target_port = port.map(|port| find_port(service, port).map_or(port, |declared| declared.target));
        cluster.port = target_port.or(service.default_port()).unwrap_or(cluster.port);
    }
    Ok(())
}

/// Finds the declared port that is published as `port`, or else the one that listens on `port`.
fn find_port(service: &Service, port: u16) -> Option<&Port> {
    let published_port = service.ports.iter().find(|declared| declared.published == Some(port));
    published_port.or_else(|| service.ports.iter().find(|declared| declared.target == port))
}

/// Chooses the service that receives client requests. A published port is preferred to a port that is only exposed, and
/// application code is preferred to a database. The first service in alphabetical order wins a tie.
fn choose_client_service(cluster: &ProgramCluster, port: Option<u16>) -> Result<Option<String>, String> {
    let rank = |info: &ServiceInfo| {
        let service = cluster.application.services.get(&info.name).filter(|_| !info.is_job)?;
        let is_published =
            |declared: &Port| declared.published.is_some_and(|published| port.is_none_or(|p| p == published));
        // `info.port` can be the config's own `port`, which says nothing about the service.
        let own_port = service.default_port().or(info.port.filter(|_| info.is_dependency));
        if port.is_some_and(|port| find_port(service, port).is_none() && own_port != Some(port)) {
            return None;
        }
        let is_backend = cluster.application.services.values().any(|other| other.depends_on.contains_key(&info.name));
        let is_private = !service.ports.iter().any(is_published);
        Some((own_port.is_none(), info.is_dependency && port.is_none(), is_private, is_backend, info.name.clone()))
    };
    match (cluster.services().iter().filter_map(rank).min(), port) {
        (None, Some(port)) => Err(format!(
            "no service publishes or exposes port {port}; add `client_service = \"NAME\"` to name the service that \
             listens on it"
        )),
        (best, _) => Ok(best.map(|(.., name)| name)),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Returns the client service and the port of a config that consists of `keys` and five services.
    fn client_endpoint(keys: &str) -> Result<(String, u16), String> {
        let mut cluster: ProgramCluster = toml::from_str(&format!("command = 'compose'\n{keys}")).unwrap();
        let services = json!({
            "admin": { "command": ["admin"] },
            "api": { "command": ["api"], "ports": [{ "target": 8000, "published": null }] },
            "cache": { "command": ["redis-server"], "ports": [{ "target": 6379, "published": 6379 }] },
            "web": { "command": ["web"], "ports": [{ "target": 3000, "published": 80 }] },
            "worker": { "command": ["worker"] },
        });
        cluster.application.services = serde_json::from_value(services).unwrap();
        complete(&mut cluster, DeTable::parse(keys).unwrap().get_ref()).map_err(|(_, reason)| reason)?;
        Ok((cluster.client_service().unwrap().to_owned(), cluster.port))
    }

    #[test]
    fn requests_go_to_the_service_that_publishes_the_port() {
        for (keys, service, port) in [
            ("", "web", 3000),
            ("port = 80", "web", 3000),
            ("port = 8000", "api", 8000),
            ("port = 6379", "cache", 6379),
        ] {
            assert_eq!(client_endpoint(keys), Ok((service.to_owned(), port)), "{keys}");
        }
        assert!(client_endpoint("port = 1").is_err_and(|error| error.contains("client_service")));
        assert!(client_endpoint("nodes = 2").is_err_and(|error| error.contains("deploy.replicas")));
    }
}
