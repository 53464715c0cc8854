//! Recognizes well-known databases and message brokers by their image or by their command.

use super::service::{DatabaseAccess, DatabaseProtocol};

/// A database or message broker.
pub(super) struct KnownServer {
    /// The names of its images and programs.
    names: &'static [&'static str],
    default_port: u16,
    /// The wire protocol, if netsplit implements it.
    protocol: Option<DatabaseProtocol>,
}

const KNOWN_SERVERS: &[KnownServer] = &[
    server(&["postgres", "postgresql"], 5432, Some(DatabaseProtocol::Postgres)),
    server(&["mysql", "mysqld", "mariadb", "mariadbd"], 3306, Some(DatabaseProtocol::Mysql)),
    server(&["redis", "redis-server", "valkey", "valkey-server"], 6379, Some(DatabaseProtocol::Redis)),
    server(&["mongo", "mongodb", "mongod"], 27017, None),
    server(&["rabbitmq", "rabbitmq-server"], 5672, None),
    server(&["nats", "nats-server"], 4222, None),
    server(&["etcd"], 2379, None),
    server(&["memcached"], 11211, None),
    server(&["beanstalkd"], 11300, None),
    server(&["mosquitto"], 1883, None),
];

const fn server(names: &'static [&'static str], default_port: u16, protocol: Option<DatabaseProtocol>) -> KnownServer {
    KnownServer { names, default_port, protocol }
}

impl KnownServer {
    /// Finds the server that an image reference such as `docker.io/library/redis:7` names.
    pub(super) fn from_image(reference: &str) -> Option<&'static KnownServer> {
        let repository = reference.split('@').next()?.rsplit('/').next()?;
        KnownServer::from_name(repository.split(':').next()?)
    }

    /// Finds the server that a command starts, either directly or through `exec` in a shell script.
    pub(super) fn from_command(words: &[&str]) -> Option<&'static KnownServer> {
        let script_words: Vec<&str> = words.iter().flat_map(|word| word.split_whitespace()).collect();
        let executed_programs = script_words.windows(2).filter(|pair| pair[0] == "exec").map(|pair| &pair[1]);
        let mut programs = words.first().into_iter().chain(executed_programs);
        programs.find_map(|program| KnownServer::from_name(program.rsplit('/').next()?))
    }

    fn from_name(name: &str) -> Option<&'static KnownServer> {
        KNOWN_SERVERS.iter().find(|server| server.names.contains(&name))
    }

    /// Returns the port that a command sets with `-p` or `--port`, or else the server's default port.
    pub(super) fn port_in(&self, words: &[&str]) -> u16 {
        let tokens: Vec<&str> = words.iter().flat_map(|word| word.split([' ', '\n', '='])).collect();
        let port_options = tokens.windows(2).filter(|pair| ["-p", "--port", "port"].contains(&pair[0]));
        port_options.filter_map(|pair| pair[1].parse().ok()).next_back().unwrap_or(self.default_port)
    }

    /// Returns the settings for connecting to the server on `port` without credentials.
    pub(super) fn database_access(&self, port: u16) -> Option<DatabaseAccess> {
        Some(DatabaseAccess { protocol: self.protocol?, port, user: None, password: None, name: None })
    }
}
