//! Connects the command-line clients of databases to the services of a run, so that `psql` works without arguments.

use super::service::DatabaseAccess;
use super::service::DatabaseProtocol::{Mysql, Postgres, Redis};
use crate::config_types::ProgramCluster;

/// Returns the command that opens a prompt for the database on `node`. It is empty if the node runs no known database.
pub fn command(cluster: &ProgramCluster, node: &str) -> Vec<String> {
    let Some(database) = cluster.find_service(node).and_then(|service| service.database) else { return Vec::new() };
    match database.protocol {
        Postgres => vec!["psql".into()],
        Mysql => {
            let user = database.user.map(|user| format!("--user={user}"));
            let name = database.name.map(|name| format!("--database={name}"));
            ["mysql".to_owned()].into_iter().chain(user).chain(name).collect()
        }
        Redis if database.port == 6379 => vec!["redis-cli".into()],
        Redis => vec!["redis-cli".into(), "-p".into(), database.port.to_string()],
    }
}

/// Returns the environment variables that point the clients on `node` to the databases. For each protocol, the node's
/// own database takes precedence over the first service with that protocol.
pub fn variables(cluster: &ProgramCluster, nodes: &[String], node: &str) -> Vec<(&'static str, String)> {
    let candidates = nodes.iter().filter(|host| *host == node).chain(nodes);
    let (mut protocols, mut variables) = (Vec::new(), Vec::new());
    for host in candidates {
        let database = cluster.find_service(host).and_then(|service| service.database);
        let Some(DatabaseAccess { protocol, port, user, password, name }) = database else { continue };
        if protocols.contains(&protocol) {
            continue;
        }
        protocols.push(protocol);
        let is_image = cluster.service_definition(host).is_some_and(|service| service.image.is_some());
        let (address, port) = (if host == node { "127.0.0.1" } else { host.as_str() }, Some(port.to_string()));
        let values = match protocol {
            Postgres => {
                // The image trusts its Unix socket, so that any user can connect without a password.
                let address = (host != node || !is_image).then(|| address.to_owned());
                vec![
                    ("PGHOST", address),
                    ("PGPORT", port),
                    ("PGUSER", user),
                    ("PGPASSWORD", password),
                    ("PGDATABASE", name),
                ]
            }
            Mysql => {
                vec![("MYSQL_HOST", Some(address.to_owned())), ("MYSQL_TCP_PORT", port), ("MYSQL_PWD", password)]
            }
            Redis => vec![("REDISCLI_AUTH", password)],
        };
        variables.extend(values.into_iter().filter_map(|(variable, value)| Some((variable, value?))));
    }
    variables
}
