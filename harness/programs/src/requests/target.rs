//! Finds the service and the port that a request is sent to. A request never goes to any other host.

use std::sync::Arc;

use super::KeyError;
use crate::config_types::{DatabaseProtocol, Login, ProgramCluster, RequestKeys, ServiceInfo};

/// The host names under which a user reaches a published port outside netsplit.
const LOCAL_HOSTS: [&str; 3] = ["localhost", "127.0.0.1", "0.0.0.0"];

const DEFAULT_HTTP_PORT: u16 = 80;

/// The services and the nodes of a run.
pub(crate) struct ServiceDirectory {
    pub(crate) cluster: ProgramCluster,
    nodes: Vec<String>,
}

/// The nodes and the port that can receive a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Target {
    pub(crate) nodes: Vec<Arc<str>>,
    pub(super) port: u16,
    /// The value of the `Host` header.
    pub(super) authority: String,
}

impl ServiceDirectory {
    pub(crate) fn new(cluster: &ProgramCluster, nodes: &[String]) -> Arc<ServiceDirectory> {
        Arc::new(ServiceDirectory { cluster: cluster.clone(), nodes: nodes.to_vec() })
    }

    /// Returns the service that the config key `key` names, or an error if no running service has the name `host`.
    pub(crate) fn find(&self, key: &'static str, host: &str) -> Result<ServiceInfo, KeyError> {
        match self.cluster.find_service(host) {
            None => Err(KeyError::new(key, self.cluster.unknown_service_message(host))),
            Some(service) if service.is_job => {
                Err(KeyError::new(key, format!("`{host}` is a one-shot job; name a service that keeps running")))
            }
            Some(service) => Ok(service),
        }
    }

    /// Returns the nodes of a service, or the single node that `host` names.
    pub(crate) fn nodes_of(&self, host: &str) -> Vec<Arc<str>> {
        self.cluster.service_nodes(host, &self.nodes).into_iter().map(Arc::from).collect()
    }

    /// Finds the target of an HTTP request whose URL is in the config key `key`.
    pub(super) fn http_target(
        &self,
        key: &'static str,
        authority: Option<&str>,
        keys: &RequestKeys,
    ) -> Result<Target, KeyError> {
        match (authority, &keys.service, keys.port) {
            (Some(_), Some(_), _) => Err(KeyError::new("service", "the URL already names a host; remove `service`")),
            (Some(authority), _, Some(_)) if authority.contains(':') => {
                Err(KeyError::new("port", "the URL already has a port; remove `port`"))
            }
            (Some(authority), _, Some(port)) => self.resolve_authority(key, &format!("{authority}:{port}")),
            (Some(authority), _, None) => self.resolve_authority(key, authority),
            (None, Some(host), port) => self.service_target("service", host, port),
            (None, None, port) => match self.cluster.client_service() {
                Some(host) => self.service_target(key, host, port),
                None => {
                    Err(KeyError::new(key, "the URL names no service; write a URL such as \"http://api:8000/orders\""))
                }
            },
        }
    }

    /// Finds the target for the host and the optional port of a URL.
    pub(super) fn resolve_authority(&self, key: &'static str, authority: &str) -> Result<Target, KeyError> {
        if authority.is_empty() || authority.ends_with(':') {
            return Err(KeyError::new(key, "the host and the port cannot be empty or a placeholder; write them out"));
        }
        if authority.contains('@') {
            return Err(KeyError::new(key, "the URL contains credentials; use the keys `user` and `password`"));
        }
        let invalid_port = |_| KeyError::new(key, format!("invalid port in `{authority}`; use a number up to 65535"));
        let (host, port) = match authority.split_once(':') {
            Some((host, port)) => (host, Some(port.parse::<u16>().map_err(invalid_port)?)),
            None => (authority, None),
        };
        let target = if LOCAL_HOSTS.contains(&host) && self.cluster.find_service(host).is_none() {
            let (service, port) = self.find_published_port(port.unwrap_or(DEFAULT_HTTP_PORT)).ok_or_else(|| {
                let reason =
                    format!("no service publishes `{authority}`; name the service, as in \"http://api:8000/\"");
                KeyError::new(key, reason)
            })?;
            self.service_target(key, &service, Some(port))?
        } else {
            self.service_target(key, host, port)?
        };
        Ok(Target { authority: authority.to_owned(), ..target })
    }

    /// Returns the service that publishes `port` on the host, and the port that the service listens on.
    fn find_published_port(&self, port: u16) -> Option<(String, u16)> {
        let published = self.cluster.application.services.iter().find_map(|(name, service)| {
            Some((name.clone(), service.ports.iter().find(|mapping| mapping.published == Some(port))?.target))
        });
        published
            .or_else(|| Some((self.cluster.services().into_iter().find(|info| info.port == Some(port))?.name, port)))
    }

    fn service_target(&self, key: &'static str, host: &str, port: Option<u16>) -> Result<Target, KeyError> {
        let port = port.or(self.find(key, host)?.port).unwrap_or(DEFAULT_HTTP_PORT);
        let authority = if port == DEFAULT_HTTP_PORT { host.to_owned() } else { format!("{host}:{port}") };
        Ok(Target { nodes: self.nodes_of(host), port, authority })
    }

    /// Finds the target, the protocol and the credentials for the config key `key`, which is `sql` or `redis`.
    pub(super) fn database_target(
        &self,
        key: &'static str,
        keys: &RequestKeys,
    ) -> Result<(Target, DatabaseProtocol, Login), KeyError> {
        let fits_key = |protocol: DatabaseProtocol| (protocol == DatabaseProtocol::Redis) == (key == "redis");
        let kind = if key == "redis" { "Redis" } else { "PostgreSQL or MySQL" };
        if keys.protocol.is_some_and(|protocol| !fits_key(protocol)) {
            return Err(KeyError::new("protocol", format!("`{key}` needs {kind}; change or remove `protocol`")));
        }
        let mut candidates = self.cluster.services();
        candidates.retain(|service| service.database.as_ref().is_some_and(|access| fits_key(access.protocol)));
        let names: Vec<&str> = candidates.iter().map(|service| service.name.as_str()).collect();
        let host = match (&keys.service, names.as_slice()) {
            (Some(host), _) => host.as_str(),
            (None, [host]) => host,
            (None, []) => {
                return Err(KeyError::new(key, format!("no service is known to run {kind}; name one with `service`")));
            }
            (None, _) => {
                let reason = format!("several services run {kind}; set `service` to one of: {}", names.join(", "));
                return Err(KeyError::new(key, reason));
            }
        };
        let service = self.find("service", host)?;
        let access = service.database.as_ref();
        let implied_protocol = (key == "redis").then_some(DatabaseProtocol::Redis);
        let protocol = keys.protocol.or(access.map(|access| access.protocol)).or(implied_protocol);
        let Some(protocol) = protocol.filter(|protocol| fits_key(*protocol)) else {
            let fix = if access.is_some() { "" } else { ", or set `protocol` to \"postgres\" or \"mysql\"" };
            return Err(KeyError::new(
                "service",
                format!("`{host}` is not known to run {kind}; name another service{fix}"),
            ));
        };
        let standard_port = match protocol {
            DatabaseProtocol::Postgres => 5432,
            DatabaseProtocol::Mysql => 3306,
            DatabaseProtocol::Redis => 6379,
        };
        let port = keys.port.or(access.map(|access| access.port)).or(service.port).unwrap_or(standard_port);
        let default_login = access.map(|access| Login {
            user: access.user.clone(),
            password: access.password.clone(),
            database: access.name.clone(),
        });
        let login = Login { user: keys.user.clone(), password: keys.password.clone(), database: keys.database.clone() };
        Ok((
            self.service_target(key, host, Some(port))?,
            protocol,
            login.with_defaults(&default_login.unwrap_or_default()),
        ))
    }
}
