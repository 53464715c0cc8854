//! The description of a built-in server. The crate `netsplit-programs` has the list of these servers.

use netsplit_runtime::system::description::SystemDescription;

use super::clients::ClientProgram;
use super::template::{NodeContext, Template};
use super::words::Words;
use super::{ProgramCluster, find_installed_program};
use crate::cluster::plugin;

/// A cluster that needs no file.
#[derive(Clone, Copy, Debug)]
pub struct BuiltInServer {
    /// What `--system` calls it; its file says the same.
    pub name: &'static str,
    /// What runs, and what to look for.
    pub about: &'static str,
    /// What it gives up.
    pub gives_up: &'static str,
    /// The config file.
    #[doc(hidden)]
    pub text: &'static str,
    /// Parts of the text, and what stands there instead.
    #[doc(hidden)]
    pub instead: &'static [(&'static str, &'static str)],
    /// Programs of ours that the text names, each with its source in Python: a plan has all of them, and so runs anywhere.
    #[doc(hidden)]
    pub scripts: &'static [(&'static str, &'static str)],
    /// How it works, and how that fails.
    pub story: SystemDescription,
    /// The server that it runs.
    pub server: Server,
    /// What the makers of the server promise.
    pub promised: Citation,
    /// What was found in it, by others or by its makers; `None` where nothing was.
    pub published: Option<Citation>,
}

/// A program that somebody else made.
#[derive(Clone, Copy, Debug)]
pub struct Server {
    /// As people call it.
    pub name: &'static str,
    /// The command that prints its version.
    pub version: &'static [&'static str],
    /// How to install it, in Markdown.
    pub install: &'static str,
}

/// What somebody says, and where.
#[derive(Clone, Copy, Debug)]
pub struct Citation {
    /// In Markdown. What stands in quotation marks is quoted.
    pub says: &'static str,
    /// The page that says it.
    pub link: &'static str,
}

impl BuiltInServer {
    /// What its file describes.
    pub fn cluster(&self) -> ProgramCluster {
        let text = self
            .instead
            .iter()
            .fold(self.text.to_owned(), |text, (pattern, replacement)| text.replacen(pattern, replacement, 1));
        let cluster = plugin::program_support()
            .parse(&text)
            .unwrap_or_else(|(line, reason)| panic!("{}, line {line}: {reason}", self.name));
        let client =
            cluster.client.map(|client| ClientProgram { command: self.inline_scripts(client.command), ..client });
        let prepare = cluster.prepare.map(|command| self.inline_scripts(command));
        ProgramCluster { prepare, client, ..cluster }
    }

    /// A command with the source of a script in the place of its name.
    fn inline_scripts(&self, command: Words<NodeContext>) -> Words<NodeContext> {
        command.flat_map(|word| match self.scripts.iter().find(|(name, _)| *name == word.as_str()) {
            Some((_, source)) => vec![Template::literal("-c"), Template::literal(source)],
            None => vec![word],
        })
    }

    /// The one of this name, if that is the same server with other settings.
    pub fn variant(&self, name: &str) -> Option<&'static BuiltInServer> {
        plugin::built_in_servers().iter().find(|server| server.name == name && server.text == self.text)
    }

    /// Returns the first program or file of the server that is not installed.
    pub fn first_missing_dependency(&self) -> Option<String> {
        let cluster = self.cluster();
        // The version command also names ZooKeeper's JAR file, which can be missing although `java` is installed.
        let files = self.server.version.iter().copied().filter(|word| word.starts_with('/'));
        let programs = cluster.all_commands().map(|command| command[0].as_str());
        let mut required_paths = programs.chain(self.server.version.first().copied()).chain(files);
        required_paths.find(|program| find_installed_program(program).is_none()).map(str::to_owned)
    }

    /// Returns a message with the install command if the server is not installed.
    pub fn install_hint(&self) -> Option<String> {
        let program = self.first_missing_dependency()?;
        let install = if program == PYTHON { "`apt-get install python3`" } else { self.server.install };
        Some(format!("`{program}` is not installed; install it with {install}"))
    }
}

/// The interpreter of the built-in client programs.
const PYTHON: &str = "/usr/bin/python3";

impl ProgramCluster {
    /// Returns the config of the built-in server `name`, if it is the same server as this one with different settings.
    pub(crate) fn variant(&self, name: &str) -> Option<ProgramCluster> {
        let variant_config = self.built_in_server()?.variant(name)?.cluster();
        (variant_config.nodes == self.nodes && !self.real_time)
            .then(|| ProgramCluster { date: self.date.clone(), ..variant_config })
    }

    /// The well-known server that it is; a file of somebody's own describes none, whatever its name.
    #[doc(hidden)]
    pub fn built_in_server(&self) -> Option<&'static BuiltInServer> {
        let name = self.name.as_ref().filter(|_| self.file.is_none() && self.maelstrom.is_none())?;
        plugin::built_in_servers().iter().find(|server| server.name == name)
    }
}
