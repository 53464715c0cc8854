//! Reads the config of a built-in server, and finds the programs that it needs.

use super::parse;
use crate::config_types::clients::ClientProgram;
use crate::config_types::words::Words;
use crate::config_types::{NodeContext, ProgramCluster, Template, find_installed_program};
use crate::servers::BuiltInServer;

/// The interpreter of the built-in client programs.
const PYTHON: &str = "/usr/bin/python3";

impl BuiltInServer {
    /// Parses and returns the server's config, with the scripts embedded. Panics if the config is invalid.
    pub fn cluster(&self) -> ProgramCluster {
        let text = self
            .instead
            .iter()
            .fold(self.text.to_owned(), |text, (pattern, replacement)| text.replacen(pattern, replacement, 1));
        let cluster = parse(&text).unwrap_or_else(|(line, reason)| panic!("{}, line {line}: {reason}", self.name));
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
