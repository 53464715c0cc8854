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
    KnownServer { names: &["postgres", "postgresql"], default_port: 5432, protocol: Some(DatabaseProtocol::Postgres) },
    KnownServer {
        names: &["mysql", "mysqld", "mariadb", "mariadbd"],
        default_port: 3306,
        protocol: Some(DatabaseProtocol::Mysql),
    },
    KnownServer {
        names: &["redis", "redis-server", "valkey", "valkey-server"],
        default_port: 6379,
        protocol: Some(DatabaseProtocol::Redis),
    },
    KnownServer { names: &["mongo", "mongodb", "mongod"], default_port: 27017, protocol: None },
    KnownServer { names: &["rabbitmq", "rabbitmq-server"], default_port: 5672, protocol: None },
    KnownServer { names: &["nats", "nats-server"], default_port: 4222, protocol: None },
    KnownServer { names: &["etcd"], default_port: 2379, protocol: None },
    KnownServer { names: &["memcached"], default_port: 11211, protocol: None },
    KnownServer { names: &["beanstalkd"], default_port: 11300, protocol: None },
    KnownServer { names: &["mosquitto"], default_port: 1883, protocol: None },
];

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
