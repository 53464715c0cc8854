//! Finds the services of a config and their nodes.
//!
//! A config has three kinds of services, and this module treats them alike:
//!
//! | Source | Service name | Node names |
//! |---|---|---|
//! | `command` | `n` | `n1`, `n2` |
//! | `[services.db]` with a `command` | `db` | `db1`, `db2` |
//! | A Compose file, or `[services.db]` with an `image` | `db` | `db`, or `db-1` and `db-2` for replicas |

use std::net::Ipv4Addr;

use netsplit_core::suggestions::unknown_name_message;

use super::known_servers::KnownServer;
use super::service::{DatabaseAccess, Service, StartCondition};
use crate::config_types::ProgramCluster;
use crate::config_types::nodes::{CLIENT_FACING_PREFIX, split_node_name};
use crate::config_types::template::{NodeContext, Template};

/// The properties that all kinds of services have.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ServiceInfo {
    /// The name of the service.
    pub name: String,
    /// The port that requests use by default, if it is known.
    pub port: Option<u16>,
    /// The protocol and credentials if the service is a database.
    pub database: Option<DatabaseAccess>,
    /// Whether the service runs once, before the main phase.
    pub is_job: bool,
    /// Whether the service is a database or a message broker, as opposed to the application's own code.
    pub is_dependency: bool,
    /// Whether clients send their requests to the service.
    pub receives_requests: bool,
}

impl ProgramCluster {
    /// Returns all services, in the order of their nodes.
    pub fn services(&self) -> Vec<ServiceInfo> {
        self.service_names().filter_map(|name| self.describe_service(name)).collect()
    }

    /// Finds a service by its name, an alias, a fixed address or the name of one of its nodes.
    pub fn find_service(&self, host: &str) -> Option<ServiceInfo> {
        self.describe_service(self.resolve_service_name(host).or_else(|| self.service_name_of(host))?)
    }

    /// Returns the name of the service that runs on `node`.
    pub fn service_name_of(&self, node: &str) -> Option<&str> {
        if let Some((name, _)) = self.find_definition(node) {
            return Some(name);
        }
        let (prefix, number) = split_node_name(node);
        self.numbered_service_names().find(|name| *name == prefix && !number.is_empty())
    }

    /// Returns the members of `nodes` that `host` refers to. A node's name refers to that node, and a service's name,
    /// alias or fixed address refers to all nodes of the service.
    pub fn service_nodes(&self, host: &str, nodes: &[String]) -> Vec<String> {
        let name = self.resolve_service_name(host);
        let is_match = |node: &&String| if name.is_some() { self.service_name_of(node) == name } else { *node == host };
        nodes.iter().filter(is_match).cloned().collect()
    }

    /// Returns whether one of `hosts` refers to `node`.
    pub fn lists_node(&self, hosts: &[String], node: &str) -> bool {
        hosts.iter().any(|host| !self.service_nodes(host, &[node.to_owned()]).is_empty())
    }

    /// Returns the definition of the service on `node`. Returns `None` for the nodes that run `command` or the
    /// `command` of a `[services.*]` table.
    pub fn service_definition(&self, node: &str) -> Option<&Service> {
        self.find_definition(node).map(|(_, service)| service)
    }

    /// Returns whether `node` runs a one-shot job.
    pub fn is_job_node(&self, node: &str) -> bool {
        self.find_definition(node).is_some_and(|(name, _)| self.is_job(name))
    }

    /// Returns the names of the services that receive client requests.
    pub fn client_services(&self) -> Vec<&str> {
        self.client_service().into_iter().collect()
    }

    /// Returns the name of the service that listens on the config's `port`.
    pub fn client_service(&self) -> Option<&str> {
        if let Some(host) = &self.application.client_service {
            return self.resolve_service_name(host);
        }
        if self.has_command_nodes() {
            return Some(CLIENT_FACING_PREFIX);
        }
        self.application.services.keys().map(String::as_str).find(|name| !self.is_job(name))
    }

    /// Returns the error message for a host name that is not a service.
    pub fn unknown_service_message(&self, host: &str) -> String {
        unknown_name_message(("service", "services"), host, &self.service_names().collect::<Vec<_>>())
    }

    fn service_names(&self) -> impl Iterator<Item = &str> {
        self.numbered_service_names().chain(self.application.services.keys().map(String::as_str))
    }

    /// Returns the services whose node names consist of the service name and a number.
    fn numbered_service_names(&self) -> impl Iterator<Item = &str> {
        self.has_command_nodes().then_some(CLIENT_FACING_PREFIX).into_iter().chain(self.also.keys().map(String::as_str))
    }

    /// Finds a service by its name, an alias or a fixed address. Host names are case-insensitive.
    fn resolve_service_name(&self, host: &str) -> Option<&str> {
        let address = host.parse::<Ipv4Addr>().ok();
        let has_alias = |service: &Service| {
            service.aliases.iter().any(|alias| alias.eq_ignore_ascii_case(host))
                || address.is_some_and(|address| service.addresses.contains(&address))
        };
        self.service_names().find(|name| name.eq_ignore_ascii_case(host)).or_else(|| {
            self.application.services.iter().find(|(_, service)| has_alias(service)).map(|(name, _)| name.as_str())
        })
    }

    fn find_definition(&self, node: &str) -> Option<(&str, &Service)> {
        let services = &self.application.services;
        let replicated_service = || {
            let (name, number) = node.rsplit_once('-')?;
            let number = number.parse().ok().filter(|_| !number.starts_with(['0', '+']))?;
            let entry = services.get_key_value(name);
            entry.filter(|(_, service)| service.replicas > 1 && (1..=service.replicas).contains(&number))
        };
        let single_service = services.get_key_value(node).filter(|(_, service)| service.replicas == 1);
        single_service.or_else(replicated_service).map(|(name, service)| (name.as_str(), service))
    }

    fn is_job(&self, name: &str) -> bool {
        let services = &self.application.services;
        services.get(name).is_some_and(|service| service.job)
            || services.values().any(|service| service.depends_on.get(name) == Some(&StartCondition::Completed))
    }

    fn describe_service(&self, name: &str) -> Option<ServiceInfo> {
        let (definition, is_job) = (self.application.services.get(name), self.is_job(name));
        let words: Vec<&str> = if let Some(service) = definition {
            service.command.iter().map(String::as_str).collect()
        } else {
            let command = self.also.get(name).map_or(&self.command, |service| &service.command);
            command.iter().map(Template::<NodeContext>::as_str).collect()
        };
        let image = definition.and_then(|service| service.image.as_deref());
        let server = image.and_then(KnownServer::from_image).or_else(|| KnownServer::from_command(&words));
        let server = server.filter(|_| !is_job);
        let uses_config_port = self.client_service() == Some(name)
            || definition.is_none() && words.iter().any(|word| word.contains("{port}"));
        let port = uses_config_port
            .then_some(self.port)
            .or_else(|| definition?.default_port())
            .or_else(|| Some(server?.port_in(&words)));
        let database = definition.and_then(|service| service.database.clone());
        let database = database.or_else(|| server?.database_access(port?));
        self.service_names().any(|known_name| known_name == name).then(|| ServiceInfo {
            name: name.to_owned(),
            port,
            is_job,
            is_dependency: !is_job && (server.is_some() || database.is_some()),
            database,
            receives_requests: self.client_services().contains(&name),
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::config_types::application::service::DatabaseProtocol;

    fn compose_cluster() -> ProgramCluster {
        let services = json!({
            "api": { "replicas": 2, "command": ["api"], "depends_on": { "db.migrate_1": "completed" } },
            "db.migrate_1": { "command": ["migrate"] },
            "queue2": { "command": ["sh"], "image": "docker.io/library/rabbitmq:3", "aliases": ["amqp"],
                        "addresses": ["10.0.0.1"] },
        });
        let application = json!({ "services": services, "client_service": "api" });
        serde_json::from_value(json!({ "command": "compose", "nodes": 0, "port": 8000, "application": application }))
            .unwrap()
    }

    #[test]
    fn nodes_are_named_after_their_compose_service() {
        let cluster = compose_cluster();
        let nodes = cluster.all_nodes();
        assert_eq!(nodes, ["api-1", "api-2", "db.migrate_1", "queue2"]);
        assert_eq!(cluster.client_facing_nodes(&nodes), ["api-1", "api-2"]);
        for (host, expected) in [("api", &nodes[..2]), ("api-2", &nodes[1..2]), ("AMQP", &nodes[3..]), ("n", &[])] {
            assert_eq!(cluster.service_nodes(host, &nodes), expected, "{host}");
        }
        for node in ["api", "api-3", "api-01", "queue", "queue2-1", "n1"] {
            assert_eq!(cluster.service_name_of(node), None, "{node}");
        }
        let roles: Vec<_> =
            cluster.services().iter().map(|info| (info.port, info.is_job, info.is_dependency)).collect();
        assert_eq!(roles, [(Some(8000), false, false), (None, true, false), (Some(5672), false, true)]);
    }

    #[test]
    fn a_fixed_address_displaces_a_generated_address() {
        let cluster = compose_cluster();
        let nodes = cluster.all_nodes();
        let addresses: Vec<String> =
            nodes.iter().map(|node| cluster.node_ip(&nodes, node).unwrap().to_string()).collect();
        assert_eq!(addresses, ["10.0.1.1", "10.0.0.2", "10.0.0.3", "10.0.0.1"]);
    }

    #[test]
    fn recognizes_databases_in_service_tables() {
        let also =
            json!({ "db": { "command": ["sh", "-c", "mkdir -p a; exec /usr/bin/postgres -p 5433"], "nodes": 2 } });
        let cluster: ProgramCluster = serde_json::from_value(json!({ "command": "api", "also": also })).unwrap();
        assert_eq!(cluster.service_nodes("db", &cluster.all_nodes()), ["db1", "db2"]);
        let database = cluster.find_service("db2").unwrap().database.unwrap();
        assert_eq!((database.protocol, database.port), (DatabaseProtocol::Postgres, 5433));
        assert!(cluster.find_service("n3").is_some_and(|info| info.receives_requests && !info.is_dependency));
    }
}
