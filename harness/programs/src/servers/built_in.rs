//! The description of a built-in server.

use netsplit_core::judge::guarantee::{DURABILITY, SERIALIZABILITY, STRICT_SERIALIZABILITY};
use netsplit_runtime::system::description::SystemDescription;

use super::BUILT_IN_CLUSTERS;
use crate::config_types::ProgramCluster;

/// A built-in server, which can be tested without writing a config file.
#[derive(Clone, Copy, Debug)]
pub struct BuiltInServer {
    /// The name to pass to a command, as in `netsplit run etcd`. It matches the name in the config file.
    pub name: &'static str,
    /// A summary of the setup and of the behavior to look for.
    pub about: &'static str,
    /// The trade-off that this configuration makes.
    pub gives_up: &'static str,
    /// The contents of the config file.
    pub(crate) text: &'static str,
    /// Replacements to apply to `text`, as pairs of a substring and its replacement.
    pub(crate) instead: &'static [(&'static str, &'static str)],
    /// The name and Python source of each netsplit script that `text` refers to. The sources are embedded in the plan,
    /// so that the plan runs on any machine.
    pub(crate) scripts: &'static [(&'static str, &'static str)],
    /// A description of how the system works and how it can fail.
    pub story: SystemDescription,
    /// The third-party server software that this config runs.
    pub server: Server,
    /// The guarantees that the upstream project documents.
    pub promised: Citation,
    /// Published findings about the server, from upstream or from third parties. `None` if there are no findings.
    pub published: Option<Citation>,
}

/// A third-party server program.
#[derive(Clone, Copy, Debug)]
pub struct Server {
    /// The commonly used name of the server.
    pub name: &'static str,
    /// The command that prints the server's version.
    pub version: &'static [&'static str],
    /// Installation instructions, in Markdown.
    pub install: &'static str,
}

/// A statement and a link to its source.
#[derive(Clone, Copy, Debug)]
pub struct Citation {
    /// The statement, in Markdown. Text in quotation marks is a verbatim quote.
    pub says: &'static str,
    /// The URL of the page that makes the statement.
    pub link: &'static str,
}

impl BuiltInServer {
    /// Returns the built-in server called `name`, if it is the same server as `self` with different settings.
    pub fn variant(&self, name: &str) -> Option<&'static BuiltInServer> {
        BUILT_IN_CLUSTERS.iter().find(|server| server.name == name && server.text == self.text)
    }

    /// Returns the guarantees that the server's documentation denies for this configuration.
    pub(crate) fn disclaimed_guarantees(&self) -> &'static [&'static str] {
        let entry = DISCLAIMED_GUARANTEES.iter().find(|(servers, _)| servers.contains(&self.name));
        entry.map_or(&[], |(_, guarantees)| guarantees)
    }
}

impl ProgramCluster {
    /// Returns the config of the built-in server `name`, if it is the same server as this one with different settings.
    pub fn variant(&self, name: &str) -> Option<ProgramCluster> {
        let variant_config = self.built_in_server()?.variant(name)?.cluster();
        (variant_config.nodes == self.nodes && !self.real_time)
            .then(|| ProgramCluster { date: self.date.clone(), ..variant_config })
    }

    /// Returns the built-in server that this config describes. Returns `None` for a user's config file, regardless of
    /// its name.
    pub fn built_in_server(&self) -> Option<&'static BuiltInServer> {
        let name = self.name.as_ref().filter(|_| self.file.is_none() && self.maelstrom.is_none())?;
        BUILT_IN_CLUSTERS.iter().find(|server| server.name == name)
    }
}

/// Guarantees that netsplit checks but that a built-in server's documentation disclaims. Each entry lists the servers
/// and then the guarantees.
const DISCLAIMED_GUARANTEES: &[(&[&str], &[&str])] = &[
    (&["mongodb", "redis-cluster", "redis-sentinel", "redis-server-everysec"], &[DURABILITY, "linearizability"]),
    (
        &["etcd-serializable", "mongodb-local-reads", "mongodb-majority-reads", "postgres-standby", "zookeeper"],
        &["linearizability"],
    ),
    (&["postgres-read-committed"], &[SERIALIZABILITY, STRICT_SERIALIZABILITY]),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_disclaimer_belongs_to_a_built_in_server() {
        for name in DISCLAIMED_GUARANTEES.iter().flat_map(|(servers, _)| *servers) {
            assert!(BUILT_IN_CLUSTERS.iter().any(|server| server.name == *name), "{name}");
        }
    }
}
