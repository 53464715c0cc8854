//! A service of an application, after its Compose file, Dockerfile and image have been resolved.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use serde::{Deserialize, Serialize};

/// A service and everything that is needed to start it.
///
/// The strings contain no placeholders and no variables. Paths in the project are relative to the project directory, so
/// that a plan does not depend on the location of the checkout.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Service {
    /// The number of nodes that run the service.
    pub replicas: usize,
    /// The program and its arguments.
    pub command: Vec<String>,
    /// A setup command that runs to completion before a node's first start. Empty if there is no setup command.
    pub prepare: Vec<String>,
    /// The environment variables of the program.
    pub environment: BTreeMap<String, String>,
    /// The contents of the files to create before the first start, keyed by absolute path.
    pub files: BTreeMap<String, String>,
    /// The absolute path in which the program starts. Defaults to the project directory.
    pub working_dir: Option<String>,
    /// The project files and directories that the service sees, keyed by the absolute path at which it sees them.
    pub mounts: BTreeMap<String, String>,
    /// The absolute paths of the directories to create if they do not exist, such as the targets of named volumes.
    pub directories: Vec<String>,
    /// The directories that the service shares with other nodes, keyed by the absolute path at which it sees them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub shared_volumes: BTreeMap<String, SharedVolume>,
    /// The numbers of the volumes that Docker would share but of which each node has its own copy, keyed by the absolute
    /// path at which the service sees them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub volume_copies: BTreeMap<String, u32>,
    /// The Compose settings that have no effect, although the service may not work without them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ignored_settings: Vec<String>,
    /// The host names that resolve to the service, in addition to its own name.
    pub aliases: Vec<String>,
    /// The fixed IP addresses at which the service can also be reached.
    pub addresses: Vec<Ipv4Addr>,
    /// The ports that the service listens on, as far as they are declared.
    pub ports: Vec<Port>,
    /// The conditions that other services must meet before this service starts, keyed by service name.
    pub depends_on: BTreeMap<String, StartCondition>,
    /// The command that tests whether the service is healthy.
    pub health_check: Option<HealthCheck>,
    /// Whether the program is restarted after it exits on its own.
    pub restart: RestartPolicy,
    /// The number of restarts after which the restart policy gives up.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_restarts: Option<u32>,
    /// The Linux number of the signal that stops the program gracefully. Defaults to `SIGTERM`.
    pub stop_signal: Option<i32>,
    /// The time between the stop signal and `SIGKILL`, in milliseconds. Defaults to 10 seconds.
    pub stop_grace_ms: Option<u64>,
    /// Whether the service is known to be a one-shot job, even if no other service waits for its completion.
    pub job: bool,
    /// The container image that a locally installed program replaces, such as `postgres:16`.
    pub image: Option<String>,
    /// The settings with which netsplit connects to the service if the service is a database.
    pub database: Option<DatabaseAccess>,
}

impl Default for Service {
    fn default() -> Service {
        Service {
            replicas: 1,
            command: Vec::new(),
            prepare: Vec::new(),
            environment: BTreeMap::new(),
            files: BTreeMap::new(),
            working_dir: None,
            mounts: BTreeMap::new(),
            directories: Vec::new(),
            shared_volumes: BTreeMap::new(),
            volume_copies: BTreeMap::new(),
            ignored_settings: Vec::new(),
            aliases: Vec::new(),
            addresses: Vec::new(),
            ports: Vec::new(),
            depends_on: BTreeMap::new(),
            health_check: None,
            restart: RestartPolicy::No,
            max_restarts: None,
            stop_signal: None,
            stop_grace_ms: None,
            job: false,
            image: None,
            database: None,
        }
    }
}

impl Service {
    /// Returns the names of the nodes that run the service called `name`: the name itself for a single replica, and
    /// otherwise `NAME-1`, `NAME-2` and so on.
    pub fn node_names(&self, name: &str) -> Vec<String> {
        if self.replicas == 1 {
            return vec![name.to_owned()];
        }
        (1..=self.replicas).map(|number| format!("{name}-{number}")).collect()
    }

    /// Returns the port that requests use by default: the database's port, the first published port or the first port.
    pub fn default_port(&self) -> Option<u16> {
        let declared_port = self.ports.iter().find(|port| port.published.is_some()).or(self.ports.first());
        self.database.as_ref().map(|database| database.port).or(declared_port.map(|port| port.target))
    }

    /// Returns the commands that the service runs on this machine.
    pub fn commands(&self) -> impl Iterator<Item = &Vec<String>> {
        let health_check = self.health_check.as_ref().map(|check| &check.command);
        [&self.command, &self.prepare].into_iter().chain(health_check).filter(|command| !command.is_empty())
    }
}

/// A directory that several nodes share. It exists only during a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SharedVolume {
    /// The number that identifies the volume among all services.
    pub number: u32,
    /// The project directory that is copied into the volume if the volume is empty when the service first starts.
    pub initial_contents: Option<String>,
}

/// A TCP port of a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Port {
    /// The port that the program listens on.
    pub target: u16,
    /// The port that Compose publishes on the host, if any.
    pub published: Option<u16>,
}

/// The state that a dependency must reach before a service starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StartCondition {
    /// The dependency has started.
    Started,
    /// The dependency has passed its health check.
    Healthy,
    /// The dependency has exited with status 0.
    Completed,
}

/// A command that runs on a service's node and exits with status 0 if the service is healthy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HealthCheck {
    /// The program and its arguments.
    pub command: Vec<String>,
    /// The time between two attempts, in milliseconds.
    pub interval_ms: u64,
    /// The time limit of one attempt, in milliseconds.
    pub timeout_ms: u64,
}

/// Whether a program is restarted after it exits on its own. A program that a fault has stopped is always restarted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RestartPolicy {
    /// The program is not restarted.
    #[default]
    No,
    /// The program is restarted if its exit status is not 0.
    OnFailure,
    /// The program is always restarted.
    Always,
}

/// The protocol, port and credentials of a database service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DatabaseAccess {
    /// The wire protocol.
    pub protocol: DatabaseProtocol,
    /// The TCP port.
    pub port: u16,
    /// The user name, if the server requires one.
    pub user: Option<String>,
    /// The password, if the server requires one.
    pub password: Option<String>,
    /// The database that queries use by default.
    pub name: Option<String>,
}

/// A database protocol that netsplit implements.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DatabaseProtocol {
    /// The protocol of PostgreSQL.
    Postgres,
    /// The protocol of MySQL and compatible servers.
    Mysql,
    /// The protocol of Redis and Valkey.
    Redis,
}
