//! Rejects services that cannot run. The services in a capsule are untrusted, so they are validated too.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_nemesis::CLIENTS;
use netsplit_nemesis::target::{LEADER, NEXT_LEADER, RECEIVER, SENDER};

use crate::config_types::{MAX_NODES, ProgramCluster, Service, StartCondition, ValidationError, new_error};

/// The maximum length of a service name. With a replica's number, the name still fits into a DNS label.
const MAX_NAME_BYTES: usize = 59;

/// The maximum length of an alias, which is the maximum length of a DNS name.
const MAX_ALIAS_BYTES: usize = 253;

/// The maximum number of aliases, of addresses, of files, of directories and of mounts in one service.
const MAX_ENTRIES: usize = 1000;

/// The maximum number of fixed addresses in a config. Every node can then still get a generated address.
const MAX_FIXED_ADDRESSES: usize = 200;

/// The names that have a special meaning in fault schedules or in `/etc/hosts`.
const RESERVED_NAMES: [&str; 6] = [CLIENTS, LEADER, NEXT_LEADER, SENDER, RECEIVER, "localhost"];

impl ProgramCluster {
    /// Returns the first error in the services of the application.
    pub(crate) fn find_service_error(&self) -> Option<ValidationError> {
        let services = &self.application.services;
        let error_in = |(name, service): (&String, &Service)| {
            let reason = validate_name(name).and_then(|()| validate_service(service, services)).err()?;
            Some(format!("service `{name}`: {reason}"))
        };
        let reason = services.iter().find_map(error_in).or_else(|| self.validate_nodes().err());
        if let Some(reason) = reason.or_else(|| find_dependency_cycle(services)) {
            return Some(new_error("compose", reason));
        }
        if !services.is_empty() && self.real_time {
            let reason = "services from a Compose file or an image need simulated time; remove `real_time`";
            return Some(new_error("real_time", reason));
        }
        if !services.is_empty() && self.maelstrom.is_some() {
            return Some(new_error("maelstrom", "`[maelstrom]` cannot be combined with such services"));
        }
        let reason = match (&self.application.client_service, self.client_service()) {
            (Some(host), None) => self.unknown_service_message(host),
            (None, None) => "all services are one-shot jobs, so no service can receive requests".to_owned(),
            (_, Some(name)) if self.find_service(name)?.is_job => {
                format!("`{name}` is a one-shot job, so it cannot receive requests")
            }
            (_, Some(_)) => return None,
        };
        Some(new_error("client_service", reason))
    }

    /// Checks the number of nodes, and that their names and addresses are unique.
    fn validate_nodes(&self) -> Result<(), String> {
        let services = &self.application.services;
        if services.is_empty() {
            return Ok(());
        }
        let counts = services.values().map(|service| service.replicas).chain(self.also.values().map(|also| also.nodes));
        let node_count = counts.fold(self.nodes, usize::saturating_add);
        if node_count as u64 > MAX_NODES {
            return Err(format!("the services have {node_count} nodes in total; the limit is {MAX_NODES}"));
        }
        let nodes = self.all_nodes();
        let other_service_names = self.services().into_iter().map(|service| service.name);
        let other_service_names = other_service_names.filter(|name| services.get(name).is_none_or(|s| s.replicas > 1));
        if let Some(name) = find_duplicate(nodes.into_iter().chain(other_service_names)) {
            return Err(format!("two services or nodes are named `{name}`; rename one of the services"));
        }
        let addresses = services.values().flat_map(|service| &service.addresses);
        if addresses.clone().count() > MAX_FIXED_ADDRESSES {
            return Err(format!("the services have more than {MAX_FIXED_ADDRESSES} fixed addresses"));
        }
        find_duplicate(addresses).map_or(Ok(()), |address| Err(format!("two services have the address {address}")))
    }
}

fn find_duplicate<T: Ord + Clone>(mut items: impl Iterator<Item = T>) -> Option<T> {
    let mut seen = BTreeSet::new();
    items.find(|item| !seen.insert(item.clone()))
}

fn is_host_name(name: &str, max_bytes: usize) -> bool {
    name.len() <= max_bytes
        && name.starts_with(|first: char| first.is_ascii_alphanumeric() || first == '_')
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
}

fn validate_name(name: &str) -> Result<(), String> {
    if RESERVED_NAMES.contains(&name.trim_end_matches(|last: char| last.is_ascii_digit() && name.starts_with(CLIENTS)))
    {
        return Err(format!("netsplit reserves this name; rename the service and give it the alias `{name}`"));
    }
    // The simulated network would interpret such a name as an address.
    if !is_host_name(name, MAX_NAME_BYTES) || name.parse::<std::net::Ipv4Addr>().is_ok() {
        return Err(format!("invalid name; use up to {MAX_NAME_BYTES} letters, digits, hyphens, underscores and dots"));
    }
    Ok(())
}

fn validate_service(service: &Service, services: &BTreeMap<String, Service>) -> Result<(), String> {
    let Service { replicas, aliases, addresses, files, mounts, directories, environment, .. } = service;
    if !(1..=MAX_NODES).contains(&(*replicas as u64)) {
        return Err(format!("it has {replicas} replicas; the number must be from 1 to {MAX_NODES}"));
    }
    if service.command.is_empty() || service.health_check.as_ref().is_some_and(|check| check.command.is_empty()) {
        return Err("its command or its health check is empty".into());
    }
    let counts = [aliases.len(), files.len(), mounts.len() + service.shared_volumes.len(), directories.len()];
    if counts.iter().any(|count| *count > MAX_ENTRIES) {
        return Err(format!("it has more than {MAX_ENTRIES} aliases, files, mounts or directories"));
    }
    if let Some(alias) = aliases.iter().find(|alias| !is_host_name(alias, MAX_ALIAS_BYTES)) {
        return Err(format!("the alias `{alias}` is not a valid host name"));
    }
    if !addresses.is_empty() && *replicas > 1 {
        return Err("replicas cannot share a fixed address; remove the address or use one replica".into());
    }
    // Client programs use the network 10.1.0.0/16, and built-in clients use 10.0.255.1.
    let is_reserved = |octets: [u8; 4]| matches!(octets, [0 | 127 | 224.., ..] | [10, 1, ..] | [10, 0, 255, _]);
    if let Some(address) = addresses.iter().find(|address| is_reserved(address.octets())) {
        return Err(format!("the address {address} is reserved; use a network such as 172.28.0.0/24"));
    }
    if let Some(name) = environment.keys().find(|name| name.is_empty() || name.contains(['=', '\0'])) {
        return Err(format!("invalid environment variable name `{name}`"));
    }
    if let Some(signal) = service.stop_signal.filter(|signal| !(1..=64).contains(signal)) {
        return Err(format!("the stop signal {signal} does not exist; use a signal such as `SIGTERM`"));
    }
    let mut paths = files
        .keys()
        .chain(mounts.keys())
        .chain(service.shared_volumes.keys())
        .chain(directories)
        .chain(&service.working_dir);
    if let Some(path) = paths.find(|path| !path.starts_with('/') || path.contains('\0')) {
        return Err(format!("the path `{path}` must be absolute"));
    }
    service.depends_on.iter().try_for_each(|(name, condition)| match services.get(name) {
        None => Err(format!("it depends on `{name}`, which is not a service")),
        Some(dependency) if *condition == StartCondition::Completed && dependency.database.is_some() => {
            Err(format!("it waits for the database `{name}` to exit; use the condition `service_healthy`"))
        }
        Some(_) => Ok(()),
    })
}

/// Describes the services that can never start because they wait for each other.
fn find_dependency_cycle(services: &BTreeMap<String, Service>) -> Option<String> {
    let mut blocked: BTreeSet<&str> = services.keys().map(String::as_str).collect();
    let waits_for = |name: &str, other: &str| services[name].depends_on.contains_key(other);
    // A member of a cycle waits for another member, and another member waits for it.
    while let Some(name) = blocked.iter().copied().find(|name| {
        !blocked.iter().any(|other| waits_for(name, other)) || !blocked.iter().any(|other| waits_for(other, name))
    }) {
        blocked.remove(name);
    }
    let names = Vec::from_iter(blocked).join("`, `");
    (!names.is_empty()).then(|| format!("the `depends_on` entries of `{names}` form a cycle; remove one of them"))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::config_types::ProgramCluster;

    fn error_for(mut services: Value) -> Option<String> {
        for service in services.as_object_mut().unwrap().values_mut() {
            service["command"] = json!(["true"]);
        }
        let config = json!({ "command": "compose", "nodes": 0, "application": { "services": services } });
        let cluster: ProgramCluster = serde_json::from_value(config).unwrap();
        cluster.find_service_error().map(|error| error.reason)
    }

    #[test]
    fn rejects_services_that_cannot_run() {
        assert_eq!(error_for(json!({ "Web_1.a": { "replicas": 2 }, "n1": {}, "db2": {} })), None);
        let waits_for = |name: &str| json!({ "depends_on": { name: "started" } });
        for (services, expected) in [
            (json!({ "../a": {} }), "invalid name"),
            (json!({ "clients1": {} }), "reserves"),
            (json!({ "a": { "replicas": 60_000 } }), "from 1 to 128"),
            (json!({ "a": { "replicas": 100 }, "b": { "replicas": 100 } }), "200 nodes"),
            (json!({ "a": { "replicas": 2 }, "a-1": {} }), "named `a-1`"),
            (json!({ "a": { "aliases": ["b\n1.1.1.1 c"] } }), "not a valid host name"),
            (json!({ "a": { "addresses": ["127.0.0.1"] } }), "reserved"),
            (json!({ "a": { "files": { "b": "" } } }), "must be absolute"),
            (json!({ "a": waits_for("b") }), "not a service"),
            (json!({ "a": waits_for("b"), "b": waits_for("c"), "c": waits_for("b") }), "of `b`, `c` form a cycle"),
            (json!({ "a": { "job": true } }), "one-shot jobs"),
        ] {
            let error = error_for(services).unwrap_or_default();
            assert!(error.contains(expected), "{expected}: {error}");
        }
    }
}
