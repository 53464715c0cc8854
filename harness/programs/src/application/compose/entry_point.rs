//! Guesses the URL at which users reach the application of a Compose project.

use std::collections::BTreeMap;

use crate::compose::Project;

use crate::config_types::{Port, Service};

/// The ports of FTP, SSH, mail, DNS, LDAP, TLS, MQTT and debuggers, which an application may publish in addition to its
/// HTTP port.
const OTHER_PROTOCOLS: &[u16] =
    &[21, 22, 25, 53, 110, 143, 389, 443, 465, 587, 636, 853, 993, 995, 1883, 2222, 5005, 5678, 8443, 9229];

/// Returns the URL without a path, and the name of its service. `runnable` has the services that can run here. Returns
/// `None` only if every service is a database or a message broker.
pub(super) fn find(project: &Project, runnable: &BTreeMap<String, Service>) -> Option<(String, String)> {
    let candidates = project.services.iter().filter_map(|(name, definition)| {
        let service = runnable.get(name);
        if service.and_then(|service| service.image.as_ref()).is_some_and(|image| !image.contains("nginx")) {
            return None;
        }
        let declared_ports = definition.ports.iter().chain(&definition.expose).filter(|port| port.is_tcp);
        let ports = declared_ports.map(|port| Port { target: port.target, published: port.published });
        let ports = ports.chain(service.into_iter().flat_map(|service| service.ports.clone()));
        let port =
            ports.filter(|port| !OTHER_PROTOCOLS.contains(&port.target)).min_by_key(|port| port.published.is_none());
        let origin = match port {
            // Many servers accept only the host name that their developers use.
            Some(Port { published: Some(port @ 1..), .. }) => format!("http://localhost:{port}"),
            Some(Port { target, .. }) => format!("http://{name}:{target}"),
            None => format!("http://{name}:{}", service.and_then(mentioned_port).unwrap_or(80)),
        };
        let is_backend = project.services.values().any(|other| other.depends_on.contains_key(name));
        let is_foreign_tool = service.is_none() && definition.build.is_none() && definition.depends_on.is_empty();
        let has_no_port = port.is_none() && service.and_then(mentioned_port).is_none();
        let is_internal = port.is_none_or(|port| port.published.is_none());
        let has_no_check = service.is_none_or(|service| service.health_check.is_none());
        Some(([has_no_port, is_foreign_tool, is_internal, is_backend, has_no_check], origin, name))
    });
    candidates.min_by_key(|(rank, ..)| *rank).map(|(_, origin, name)| (origin, name.clone()))
}

/// Returns the port in the variable `PORT`, the command or the health check of a service.
fn mentioned_port(service: &Service) -> Option<u16> {
    let text = service.commands().map(|command| command.join(" ")).collect::<Vec<_>>().join(" ");
    let mentions = ["0.0.0.0:", "--port ", "--port=", "localhost:"]
        .into_iter()
        .filter_map(|prefix| Some(text.split_once(prefix)?.1));
    let mut candidates = service.environment.get("PORT").map(String::as_str).into_iter().chain(mentions);
    candidates.find_map(|text| text.split(|character: char| !character.is_ascii_digit()).next()?.parse().ok())
}
