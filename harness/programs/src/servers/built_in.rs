//! The description of a built-in server.

use netsplit_core::judge::guarantee::{DURABILITY, SERIALIZABILITY, STRICT_SERIALIZABILITY};
use netsplit_runtime::system::description::SystemDescription;

use super::BUILT_IN_CLUSTERS;
use crate::config_types::clients::ClientProgram;
use crate::config_types::template::{NodeContext, Template};
use crate::config_types::words::Words;
use crate::config_types::{ProgramCluster, find_installed_program};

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
    /// Parses and returns the server's config, with the scripts embedded. Panics if the config is invalid.
    pub fn cluster(&self) -> ProgramCluster {
        let text = self
            .instead
            .iter()
            .fold(self.text.to_owned(), |text, (pattern, replacement)| text.replacen(pattern, replacement, 1));
        let cluster =
            crate::config::parse(&text).unwrap_or_else(|(line, reason)| panic!("{}, line {line}: {reason}", self.name));
        let client =
            cluster.client.map(|client| ClientProgram { command: self.inline_scripts(client.command), ..client });
        let prepare = cluster.prepare.map(|command| self.inline_scripts(command));
        ProgramCluster { prepare, client, ..cluster }
    }

    /// Replaces each script name in `command` with `-c` and the source of the script.
    fn inline_scripts(&self, command: Words<NodeContext>) -> Words<NodeContext> {
        command.flat_map(|argument| match self.scripts.iter().find(|(name, _)| *name == argument.as_str()) {
            Some((_, source)) => vec![Template::literal("-c"), Template::literal(source)],
            None => vec![argument],
        })
    }

    /// Returns the built-in server called `name`, if it is the same server as `self` with different settings.
    pub fn variant(&self, name: &str) -> Option<&'static BuiltInServer> {
        BUILT_IN_CLUSTERS.iter().find(|server| server.name == name && server.text == self.text)
    }

    /// Returns the guarantees that the server's documentation denies for this configuration.
    pub(crate) fn disclaimed_guarantees(&self) -> &'static [&'static str] {
        let entry = DISCLAIMED_GUARANTEES.iter().find(|(servers, _)| servers.contains(&self.name));
        entry.map_or(&[], |(_, guarantees)| guarantees)
    }

    /// Returns the first program or file of the server that is not installed.
    pub fn first_missing_dependency(&self) -> Option<String> {
        let cluster = self.cluster();
        // The version command also names ZooKeeper's JAR file, which can be missing although `java` is installed.
        let required_files = self.server.version.iter().copied().filter(|word| word.starts_with('/'));
        let programs = cluster.all_commands().map(|command| command[0].as_str());
        let mut required_paths = programs.chain(self.server.version.first().copied()).chain(required_files);
        required_paths.find(|path| find_installed_program(path).is_none()).map(str::to_owned)
    }

    /// Returns a message with the install command if the server is not installed.
    pub fn install_hint(&self) -> Option<String> {
        let program = self.first_missing_dependency()?;
        let install_command = if program == PYTHON { "`apt-get install python3`" } else { self.server.install };
        Some(format!("`{program}` is not installed; install it with {install_command}"))
    }
}

/// The interpreter of the built-in client programs.
const PYTHON: &str = "/usr/bin/python3";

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
